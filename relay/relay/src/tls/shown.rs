//! What those see who connect with TLS.

use parking_lot::RwLock;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::fmt;
use std::sync::Arc;

/// The ALPN protocol of an ACME challenge (RFC 8737). The authority offers no other with it.
pub const PROOF_PROTOCOL: &[u8] = b"acme-tls/1";

/// Picks the certificate for each handshake. Both can be replaced while the relay runs.
#[derive(Default)]
pub struct Shown {
    certificate: RwLock<Option<Arc<CertifiedKey>>>,
    proof: RwLock<Option<Arc<CertifiedKey>>>,
}

impl Shown {
    pub fn show(&self, certificate: Arc<CertifiedKey>) {
        *self.certificate.write() = Some(certificate);
    }

    /// Sets or clears the certificate for an ACME challenge.
    pub fn prove(&self, proof: Option<Arc<CertifiedKey>>) {
        *self.proof.write() = proof;
    }

    pub fn certificate(&self) -> Option<Arc<CertifiedKey>> {
        self.certificate.read().clone()
    }
}

impl ResolvesServerCert for Shown {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let asks_for_proof = client.alpn().is_some_and(|offered| offered.eq([PROOF_PROTOCOL]));
        if asks_for_proof { self.proof.read().clone() } else { self.certificate() }
    }
}

/// Omits the keys.
impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shown").finish_non_exhaustive()
    }
}
