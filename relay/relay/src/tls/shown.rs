//! What those see who connect with TLS.

use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};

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
        *self.certificate.write().unwrap_or_else(PoisonError::into_inner) = Some(certificate);
    }

    /// Sets or clears the certificate for an ACME challenge.
    pub fn prove(&self, proof: Option<Arc<CertifiedKey>>) {
        *self.proof.write().unwrap_or_else(PoisonError::into_inner) = proof;
    }

    pub fn certificate(&self) -> Option<Arc<CertifiedKey>> {
        read(&self.certificate)
    }
}

fn read(shown: &RwLock<Option<Arc<CertifiedKey>>>) -> Option<Arc<CertifiedKey>> {
    shown.read().unwrap_or_else(PoisonError::into_inner).clone()
}

impl ResolvesServerCert for Shown {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let asks_for_proof = client.alpn().is_some_and(|offered| offered.eq([PROOF_PROTOCOL]));
        read(if asks_for_proof { &self.proof } else { &self.certificate })
    }
}

/// Omits the keys.
impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shown").finish_non_exhaustive()
    }
}
