//! Which servers a client trusts: those of a relay's own authority, if the link has its fingerprint, or those that the system trusts.

use super::authority::fingerprint_of;
use super::provider;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use session::fragment::Fingerprint;
use std::sync::{Arc, OnceLock};

/// A configuration that trusts only this authority.
pub fn client_config(authority: Fingerprint) -> ClientConfig {
    config(Roots::Pinned(authority))
}

/// A configuration that trusts the system's authorities. They are loaded for the first handshake: that takes longer than most
/// requests without TLS, and a container may have none.
pub fn system_client_config() -> ClientConfig {
    config(Roots::System(OnceLock::new()))
}

fn config(roots: Roots) -> ClientConfig {
    let provider = provider();
    let builder = ClientConfig::builder_with_provider(provider.clone()).with_safe_default_protocol_versions();
    let builder = builder.expect("the provider has ciphers for these versions");
    let verifier = Arc::new(Verifier { roots, provider });
    builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth()
}

#[derive(Debug)]
enum Roots {
    Pinned(Fingerprint),
    System(OnceLock<Result<Arc<dyn ServerCertVerifier>, Error>>),
}

#[derive(Debug)]
struct Verifier {
    roots: Roots,
    provider: Arc<CryptoProvider>,
}

impl Verifier {
    /// Finds the pinned authority in the chain, and makes it the only root.
    fn pinned(
        &self,
        authority: Fingerprint,
        chain: &[CertificateDer<'_>],
    ) -> Result<Arc<dyn ServerCertVerifier>, Error> {
        let Some(root) = chain.iter().find(|certificate| fingerprint_of(certificate) == authority) else {
            return Err(Error::InvalidCertificate(CertificateError::UnknownIssuer));
        };
        let mut roots = RootCertStore::empty();
        roots.add(root.clone().into_owned())?;
        let verifier =
            WebPkiServerVerifier::builder_with_provider(roots.into(), self.provider.clone()).build();
        Ok(verifier.map_err(|error| Error::General(error.to_string()))?)
    }

    fn system(&self) -> Result<Arc<dyn ServerCertVerifier>, Error> {
        Ok(Arc::new(rustls_platform_verifier::Verifier::new(self.provider.clone())?))
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let verifier = match &self.roots {
            Roots::Pinned(authority) => self.pinned(*authority, chain)?,
            Roots::System(loaded) => loaded.get_or_init(|| self.system()).clone()?,
        };
        verifier.verify_server_cert(certificate, chain, name, ocsp, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
