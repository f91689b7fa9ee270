//! TLS for the relay ([`certificates`]). The certificate comes from files, from a public authority ([`acme`]), or from
//! the relay's own ([`authority`]), which clients pin by the fingerprint in a link ([`trust`]).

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
