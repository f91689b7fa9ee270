//! The certificate of a relay that joins one with its own authority. That authority signs it, so that a device trusts all relays once it
//! trusts one. Neither relay's private key leaves its machine.

use super::authority::{Authority, fingerprint_of};
use super::certificates::{Source, TlsError};
use super::{addresses, provider, trust};
use crate::os;
use node::wire::fragment::Fingerprint;
use node::wire::identity::RoomToken;
use rcgen::KeyPair;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use std::error::Error;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

const LOG: &str = "relay::tls::issued";

/// The route at which a relay with an authority certifies the P-256 public key in the body, for the address that the request comes from.
pub const CERTIFICATE_PATH: &str = "/relays/certificate";

/// Its first line has the relay that issued the certificate, and the certified address. The certificate and its key follow.
const FILE_NAME: &str = "issued.pem";
const AUTHORITY_FILE_NAME: &str = "issuer.der";

const RENEW_AFTER: Duration = Duration::from_secs(180 * 24 * 60 * 60);
const ANSWER_TIME_MAX: Duration = Duration::from_secs(5);
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// How often to check whether the certificate needs to be replaced.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(6 * 60 * 60);

/// The relays that may have the authority.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issuers {
    pub origins: Vec<String>,
    /// From the link.
    pub authority: Option<Fingerprint>,
    pub token: Option<RoomToken>,
    /// The address that this relay listens on.
    pub from: IpAddr,
}

/// A relay's answer at [`CERTIFICATE_PATH`].
#[derive(Debug, serde::Serialize, serde::Deserialize)]
pub struct Issue {
    pub address: IpAddr,
    /// In PEM.
    pub certificate: String,
    /// The authority's certificate, in DER and base 64.
    pub authority: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    issuers: Issuers,
    directory: PathBuf,
    pub(super) authority: Fingerprint,
}

/// Where a relay gets its certificate. If none was given, and it joins or has joined by a link with another relay's authority, this
/// waits until that one has issued it.
pub async fn source_for(chosen: Option<Source>, issuers: Issuers, directory: &Path) -> Option<Source> {
    let saved = std::fs::read(directory.join(AUTHORITY_FILE_NAME)).ok().map(|der| fingerprint_of(&der));
    let authority = match chosen {
        None => issuers.authority,
        Some(Source::Own) => issuers.authority.or(saved),
        Some(_) => None,
    };
    let Some(authority) = authority else { return chosen };
    if Authority::read_from(directory).is_ok_and(|own| own.fingerprint() == authority) {
        return Some(Source::Own);
    }
    let issued = Issued { issuers, directory: directory.to_owned(), authority };
    let mut last_error = None;
    while saved != Some(authority) || issued.read().is_err() {
        let Err(error) = issued.obtain().await else { break };
        if last_error.replace(error.clone()).as_ref() != Some(&error) {
            tracing::warn!(target: LOG, error, "waiting for a certificate: --join must name the relay that has the authority");
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
    Some(Source::Issued(issued))
}

impl Issued {
    pub(super) fn authority_certificate(&self) -> std::io::Result<Vec<u8>> {
        std::fs::read(self.directory.join(AUTHORITY_FILE_NAME))
    }

    pub(super) fn read(&self) -> Result<Arc<CertifiedKey>, TlsError> {
        let path = self.directory.join(FILE_NAME);
        let read = || -> Result<CertifiedKey, Box<dyn Error>> {
            let pem = std::fs::read(&path)?;
            let chain = vec![CertificateDer::from_pem_slice(&pem)?, self.authority_certificate()?.into()];
            Ok(CertifiedKey::from_der(chain, PrivateKeyDer::from_pem_slice(&pem)?, &provider())?)
        };
        read().map(Arc::new).map_err(|error| TlsError::File { path: path.clone(), reason: error.to_string() })
    }

    /// The relay that issued the saved certificate, and the address in it.
    fn first_line(&self) -> Option<(String, IpAddr)> {
        let text = std::fs::read_to_string(self.directory.join(FILE_NAME)).ok()?;
        let (origin, address) = text.lines().next()?.split_once(' ')?;
        Some((origin.to_owned(), address.parse().ok()?))
    }

    /// Replaces a certificate that is old, or for an address that this machine no longer has.
    pub(super) async fn renew(&self) {
        let age = self.directory.join(FILE_NAME).metadata().and_then(|file| file.modified());
        let is_young = age.is_ok_and(|since| since.elapsed().unwrap_or_default() < RENEW_AFTER);
        let is_mine =
            |address: IpAddr| address == self.issuers.from || addresses::stable().contains(&address);
        if !(is_young && self.first_line().is_some_and(|(_, address)| is_mine(address)))
            && let Err(error) = self.obtain().await
        {
            tracing::warn!(target: LOG, error, "cannot renew the certificate: is the relay that has the authority running?");
        }
    }

    async fn obtain(&self) -> Result<(), String> {
        let mut errors = Vec::new();
        let origins = self.issuers.origins.iter().cloned().chain(self.first_line().map(|(origin, _)| origin));
        for origin in origins.filter(|origin| origin.starts_with("https://")) {
            let Err(error) = self.obtain_from(&origin).await else { return Ok(()) };
            let cause = std::iter::successors(Some(&*error as &dyn Error), |error| (*error).source()).last();
            errors.extend(cause.map(|cause| format!("{origin}: {cause}")));
        }
        Err(errors.join("; "))
    }

    async fn obtain_from(&self, origin: &str) -> Result<(), Box<dyn Error + Send + Sync>> {
        let Issuers { token, from, .. } = &self.issuers;
        let client = reqwest::Client::builder().no_proxy().timeout(ANSWER_TIME_MAX);
        let client = client.local_address(Some(*from).filter(|from| !from.is_unspecified()));
        let client = client.tls_backend_preconfigured(trust::client_config(self.authority)).build()?;
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let request = client.post(format!("{origin}{CERTIFICATE_PATH}")).body(key.public_key_raw().to_vec());
        let answer =
            request.bearer_auth(token.as_ref().map(RoomToken::to_text).unwrap_or_default()).send().await?;
        if !answer.status().is_success() {
            let body: serde_json::Value = answer.json().await?;
            return Err(body["error"]["message"].as_str().unwrap_or("it has refused").into());
        }
        let Issue { address, certificate, authority } = answer.json().await?;
        let authority = data_encoding::BASE64.decode(authority.as_bytes())?;
        if fingerprint_of(&authority) != self.authority {
            return Err("it has another authority than the link".into());
        }
        let text = format!("{origin} {address}\n{certificate}{}", key.serialize_pem());
        os::replace_file(&self.directory, FILE_NAME, text.as_bytes())?;
        Ok(os::replace_file(&self.directory, AUTHORITY_FILE_NAME, &authority)?)
    }
}
