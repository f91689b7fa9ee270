//! The certificate of a relay that joins one with its own authority. That authority signs it, so that a device trusts all relays once it
//! trusts one. The relay needs it until it has linked to the others, and has received the authority's key from them.

use super::authority::{Authority, fingerprint_of};
use super::certificates::{Source, TlsError};
use super::shared_authority::SharedAuthority;
use super::{addresses, cause, provider, trust};
use crate::os;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use rcgen::KeyPair;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use session::fragment::Fingerprint;
use session::identity::RoomToken;
use std::error::Error;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use url::{Host, Url};

const LOG: &str = "relay::tls::issued";

/// The route at which a relay with an authority certifies the P-256 public key in the body, for the address that the request comes from.
pub const CERTIFICATE_PATH: &str = "/relays/certificate";

/// The header with [`Issuers::mark`].
pub const MARK_HEADER: &str = "wordraft-secret-mark";

/// The error code for a request with a revoked secret.
pub const REVOKED_CODE: &str = "secret_revoked";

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
    /// Lets a relay recognise the secret if it has been revoked.
    pub mark: RoomToken,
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
    authority: Fingerprint,
}

/// Where a relay gets its certificate. If none was given, and it joins or has joined by a link with an authority, this waits until it has
/// a certificate from that authority, unless it has the key.
pub async fn source_for(
    chosen: Option<Source>,
    issuers: Issuers,
    directory: &Path,
) -> Result<Option<Source>, TlsError> {
    let saved = std::fs::read(directory.join(AUTHORITY_FILE_NAME)).ok().map(|der| fingerprint_of(&der));
    let authority = match chosen {
        None => issuers.authority,
        Some(Source::Own) => issuers.authority.or(saved),
        Some(_) => None,
    };
    let Some(authority) = authority else { return Ok(chosen) };
    let issued = Issued { issuers, directory: directory.to_owned(), authority };
    let is_ready = issued.saved_key().is_some() || saved == Some(authority) && issued.read().is_ok();
    if !is_ready {
        issued.wait_for_certificate().await?;
    }
    Ok(Some(Source::Issued(issued)))
}

impl Issued {
    fn saved_key(&self) -> Option<Authority> {
        Authority::read_from(&self.directory).ok().filter(|own| own.fingerprint() == self.authority)
    }

    fn authority_certificate(&self) -> std::io::Result<Vec<u8>> {
        std::fs::read(self.directory.join(AUTHORITY_FILE_NAME))
    }

    pub(super) fn shared_authority(&self) -> Result<SharedAuthority, TlsError> {
        if let Some(authority) = self.saved_key() {
            return Ok(SharedAuthority::with_key(authority, &self.directory));
        }
        let path = self.directory.join(AUTHORITY_FILE_NAME);
        let certificate = self.authority_certificate().map_err(|error| TlsError::file(&path, error))?;
        Ok(SharedAuthority::without_key(certificate, &self.directory))
    }

    /// The hosts at which this relay may be reached, besides the addresses of its interfaces. Behind a forwarded port, it cannot tell which host in
    /// `--join` is its own.
    pub(super) fn hosts(&self) -> Vec<Host<String>> {
        let listen = Some(self.issuers.from).filter(|from| !from.is_unspecified());
        let addresses = listen.into_iter().chain(self.first_line().map(|(_, address)| address));
        let addresses = addresses.map(|address| match address {
            IpAddr::V4(ip) => Host::Ipv4(ip),
            IpAddr::V6(ip) => Host::Ipv6(ip),
        });
        let urls = self.issuers.origins.iter().filter_map(|origin| Url::parse(origin).ok());
        addresses.chain(urls.filter_map(|url| url.host().map(|host| host.to_owned()))).collect()
    }

    pub(super) fn read(&self) -> Result<Arc<CertifiedKey>, TlsError> {
        let path = self.directory.join(FILE_NAME);
        let read = || -> Result<CertifiedKey, Box<dyn Error>> {
            let pem = std::fs::read(&path)?;
            let chain = vec![CertificateDer::from_pem_slice(&pem)?, self.authority_certificate()?.into()];
            Ok(CertifiedKey::from_der(chain, PrivateKeyDer::from_pem_slice(&pem)?, &provider())?)
        };
        read().map(Arc::new).map_err(|error| TlsError::file(&path, error))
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
            tracing::warn!(target: LOG, %error, "cannot renew the certificate: is a relay with the authority's key running?");
        }
    }

    /// Fails only if waiting cannot help.
    async fn wait_for_certificate(&self) -> Result<(), TlsError> {
        let mut last_error = None;
        loop {
            let error = match self.obtain().await {
                Err(TlsError::NotIssued(error)) => error,
                result => return result,
            };
            if last_error.as_ref() != Some(&error) {
                tracing::warn!(target: LOG, error, "waiting for a certificate: --join must name a running relay that has the authority. If no relay is left, start the first one with --tls and without &ca=");
            }
            last_error = Some(error);
            tokio::time::sleep(RETRY_DELAY).await;
        }
    }

    /// Asks all relays at once, since `--join` may name lost ones, and this one, which does not answer yet.
    async fn obtain(&self) -> Result<(), TlsError> {
        let mut origins = self.issuers.origins.clone();
        origins.extend(self.first_line().map(|(origin, _)| origin));
        origins.retain(|origin| origin.starts_with("https://"));
        origins.sort();
        origins.dedup();
        if origins.is_empty() {
            return Err(TlsError::NoIssuer);
        }
        let mut answers: FuturesUnordered<_> = origins.into_iter().map(|origin| self.ask(origin)).collect();
        let mut errors = Vec::new();
        while let Some(answer) = answers.next().await {
            match answer {
                Err(TlsError::NotIssued(error)) => errors.push(error),
                result => return result,
            }
        }
        errors.sort();
        Err(TlsError::NotIssued(errors.join("; ")))
    }

    async fn ask(&self, origin: String) -> Result<(), TlsError> {
        let Err(error) = self.obtain_from(&origin).await else { return Ok(()) };
        if matches!(error.downcast_ref::<TlsError>(), Some(TlsError::RevokedSecret)) {
            return Err(TlsError::RevokedSecret);
        }
        Err(TlsError::NotIssued(format!("{origin}: {}", cause(&*error))))
    }

    async fn obtain_from(&self, origin: &str) -> Result<(), Box<dyn Error + Send + Sync>> {
        let Issuers { token, mark, from, .. } = &self.issuers;
        let client = reqwest::Client::builder().no_proxy().timeout(ANSWER_TIME_MAX);
        let client = client.local_address(Some(*from).filter(|from| !from.is_unspecified()));
        let client = client.tls_backend_preconfigured(trust::client_config(self.authority)).build()?;
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let request = client.post(format!("{origin}{CERTIFICATE_PATH}")).body(key.public_key_raw().to_vec());
        let request = request.header(MARK_HEADER, mark.to_text());
        let answer =
            request.bearer_auth(token.as_ref().map(RoomToken::to_text).unwrap_or_default()).send().await?;
        if !answer.status().is_success() {
            let body: serde_json::Value = answer.json().await?;
            if body["error"]["code"] == REVOKED_CODE {
                return Err(TlsError::RevokedSecret.into());
            }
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
