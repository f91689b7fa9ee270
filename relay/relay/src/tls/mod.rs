//! The relay's certificate ([`certificates`]): by an authority of its own ([`authority`]), which programs trust by the fingerprint
//! in a link ([`trust`]), or by one that everybody trusts ([`acme`]).

mod acme;
mod addresses;
mod authority;
mod certificates;
mod shown;
pub mod trust;

pub use acme::AcmeOptions;
pub use addresses::is_local;
pub use authority::covers as own_authority_covers;
pub use certificates::{Certificates, Source, TlsError};

use rustls::crypto::{CryptoProvider, ring};
use std::sync::Arc;

fn provider() -> Arc<CryptoProvider> {
    ring::default_provider().into()
}
