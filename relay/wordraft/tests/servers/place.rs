//! Where a test puts a server that has TLS.

use node::wire::fragment::Fingerprint;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use sha2::{Digest as _, Sha256};
use std::path::{Path, PathBuf};
use tempfile::TempDir;
use testkit::reserve_port;

/// The name in the files of the manual.
pub const NAME: &str = "words.example";

/// A reserved port, and a certificate for what listens there.
pub struct Place {
    pub port: u16,
    pub directory: TempDir,
    /// In PEM.
    pub authority: String,
    pub fingerprint: Fingerprint,
}

impl Place {
    pub fn new() -> Place {
        let directory = tempfile::tempdir().unwrap();
        let (authority, fingerprint) = certify(directory.path());
        Place { port: reserve_port(), directory, authority, fingerprint }
    }

    pub fn url(&self) -> String {
        format!("https://{NAME}:{}", self.port)
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }
}

/// Writes a certificate with its authority's, and returns that one.
fn certify(directory: &Path) -> (String, Fingerprint) {
    let key = KeyPair::generate().unwrap();
    let mut parameters = CertificateParams::default();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    let authority = parameters.self_signed(&key).unwrap();
    let issuer = Issuer::new(parameters, key);
    let key = KeyPair::generate().unwrap();
    let names = vec![NAME.to_owned(), "127.0.0.1".to_owned()];
    let certificate = CertificateParams::new(names).unwrap().signed_by(&key, &issuer).unwrap();
    std::fs::write(directory.join(format!("{NAME}.crt")), certificate.pem() + &authority.pem()).unwrap();
    std::fs::write(directory.join(format!("{NAME}.key")), key.serialize_pem()).unwrap();
    (authority.pem(), Fingerprint::new(Sha256::digest(authority.der()).into()))
}
