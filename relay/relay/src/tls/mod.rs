//! TLS for the relay ([`certificates`]). The certificate comes from files, from a public authority ([`acme`]), or from
//! the relay's own ([`authority`]), which clients pin by the fingerprint in a link ([`trust`]). That one also signs for
//! the relays that join it ([`issued`]), until they have its key ([`shared_authority`]).

mod acme;
mod addresses;
mod authority;
mod certificates;
mod issued;
mod shared_authority;
pub mod trust;

pub use acme::AcmeOptions;
pub use addresses::is_local;
pub use authority::{Authority, covers as own_authority_covers};
pub use certificates::{Certificates, Source, TlsError};
pub use issued::{CERTIFICATE_PATH, Issue, Issuers, MARK_HEADER, REVOKED_CODE, source_for};
pub use shared_authority::SharedAuthority;

use parking_lot::RwLock;
use rustls::crypto::{CryptoProvider, ring};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::fmt;
use std::sync::Arc;

/// The cryptography of all TLS connections.
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but it builds for all our targets without more tools"
)]
pub fn provider() -> Arc<CryptoProvider> {
    ring::default_provider().into()
}

/// The root cause, which is the part that a user can act on.
fn cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), cause)
}

/// The ALPN protocol of an ACME challenge (RFC 8737). The authority offers no other with it.
const ACME_TLS_ALPN: &[u8] = b"acme-tls/1";

/// Picks the certificate for each handshake. Both can be replaced while the relay runs.
#[derive(Default)]
pub(crate) struct Resolver {
    certificate: RwLock<Option<Arc<CertifiedKey>>>,
    challenge: RwLock<Option<Arc<CertifiedKey>>>,
}

impl Resolver {
    fn set_certificate(&self, certificate: Arc<CertifiedKey>) {
        *self.certificate.write() = Some(certificate);
    }

    /// Sets or clears the certificate for an ACME challenge.
    fn set_challenge(&self, challenge: Option<Arc<CertifiedKey>>) {
        *self.challenge.write() = challenge;
    }

    fn certificate(&self) -> Option<Arc<CertifiedKey>> {
        self.certificate.read().clone()
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let is_challenge = client.alpn().is_some_and(|offered| offered.eq([ACME_TLS_ALPN]));
        if is_challenge { self.challenge.read().clone() } else { self.certificate() }
    }
}

/// Omits the keys.
impl fmt::Debug for Resolver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shown").finish_non_exhaustive()
    }
}
