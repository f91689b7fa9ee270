//! The authority of a cluster, as one relay has it. Linked relays pass its key on, so that certificates depend on no single machine.
//!
//! The key is encrypted with the room's secret for this. The token would not do: clients send it, some of them without TLS.

use super::authority::{self, Authority, fingerprint_of};
use super::certificates::TlsError;
use crate::os;
use bytes::Bytes;
use data_encoding::BASE64;
use parking_lot::Mutex;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use session::fragment::Fingerprint;
use sha2::{Digest as _, Sha256};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::Notify;
use url::Host;

const LOG: &str = "relay::tls::authority";

pub struct SharedAuthority {
    directory: PathBuf,
    /// In DER.
    certificate: Bytes,
    /// `None` until a relay that has joined receives the key.
    signer: Mutex<Option<Arc<Authority>>>,
    received: Notify,
}

impl SharedAuthority {
    pub(super) fn with_key(authority: Authority, directory: &Path) -> SharedAuthority {
        let shared = SharedAuthority::without_key(authority.certificate().to_vec(), directory);
        *shared.signer.lock() = Some(Arc::new(authority));
        shared
    }

    pub(super) fn without_key(certificate: Vec<u8>, directory: &Path) -> SharedAuthority {
        SharedAuthority {
            directory: directory.to_owned(),
            certificate: certificate.into(),
            signer: Mutex::default(),
            received: Notify::new(),
        }
    }

    /// Clients pin this.
    pub fn fingerprint(&self) -> Fingerprint {
        fingerprint_of(&self.certificate)
    }

    /// In DER, for users to install.
    pub fn certificate(&self) -> Bytes {
        self.certificate.clone()
    }

    /// `None` if this relay does not have the key.
    pub fn signer(&self) -> Option<Arc<Authority>> {
        self.signer.lock().clone()
    }

    /// Whether its constraints allow this name or address.
    pub fn may_certify(&self, host: &Host<String>) -> bool {
        authority::covers(host)
            && authority::address_of(host).is_none_or(|ip| authority::permits(&self.certificate, ip))
    }

    /// The key, encrypted for a relay that has `secret`. `None` if this relay does not have it.
    pub fn seal(&self, secret: &str) -> Option<String> {
        let mut text = self.signer()?.pem().as_bytes().to_vec();
        let nonce: [u8; NONCE_LEN] = os::random_bytes();
        let cipher = cipher(secret);
        cipher.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut text).ok()?;
        Some(BASE64.encode(&[nonce.as_slice(), text.as_slice()].concat()))
    }

    /// Saves the key from another relay's [`SharedAuthority::seal`], unless this one has it already.
    pub fn receive(&self, sealed: &str, secret: &str) -> Result<(), TlsError> {
        let mut signer = self.signer.lock();
        if signer.is_some() {
            return Ok(());
        }
        let received = unseal(sealed, secret).and_then(|pem| Authority::parse(&self.directory, pem).ok());
        let received = received.filter(|it| it.fingerprint() == self.fingerprint() && it.has_matching_key());
        let received = received.ok_or(TlsError::OtherKey)?;
        received.save()?;
        *signer = Some(Arc::new(received));
        self.received.notify_one();
        tracing::info!(target: LOG, "received the key of the certificate authority");
        Ok(())
    }

    pub(super) async fn until_received(&self) {
        self.received.notified().await;
    }
}

fn cipher(secret: &str) -> LessSafeKey {
    let key: [u8; 32] = Sha256::digest(format!("wordraft 2026 authority key: {secret}")).into();
    LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &key).expect("the cipher's keys have 32 bytes"))
}

fn unseal(sealed: &str, secret: &str) -> Option<String> {
    let mut bytes = BASE64.decode(sealed.as_bytes()).ok()?;
    let (nonce, text) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
    let pem = cipher(secret).open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), text).ok()?;
    String::from_utf8(pem.to_vec()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_right_key_under_the_right_secret_is_saved() {
        let folders = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let found = |path: &Path| SharedAuthority::with_key(Authority::open(path, None).unwrap(), path);
        let (first, stranger) = (found(folders[0].path()), found(folders[1].path()));
        let joined = SharedAuthority::without_key(first.certificate().to_vec(), folders[2].path());
        assert_eq!(joined.seal("open-sesame"), None);

        let sealed = first.seal("open-sesame").unwrap();
        assert!(joined.receive(&sealed, "open-barley").is_err());
        assert!(joined.receive(&stranger.seal("open-sesame").unwrap(), "open-sesame").is_err());
        assert!(joined.receive("", "open-sesame").is_err());
        assert!(joined.signer().is_none());

        joined.receive(&sealed, "open-sesame").unwrap();
        assert!(joined.signer().is_some());
        assert_eq!(Authority::read_from(folders[2].path()).unwrap().fingerprint(), first.fingerprint());
    }

    #[test]
    fn a_relay_keeps_a_copy_of_the_authority_that_it_gives_up() {
        let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let [first, own] = [0, 1].map(|at| Authority::open(folders[at].path(), None).unwrap());
        let first = SharedAuthority::with_key(first, folders[0].path());
        let joined = SharedAuthority::without_key(first.certificate().to_vec(), folders[1].path());
        joined.receive(&first.seal("open-sesame").unwrap(), "open-sesame").unwrap();
        let copy = std::fs::read_to_string(folders[1].path().join("former-authority.pem")).unwrap();
        assert!(copy == own.pem());
    }
}
