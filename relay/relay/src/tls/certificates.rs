//! Provides the relay's certificate, and replaces it without a restart when it is renewed or the addresses change.

use super::acme::{Acme, AcmeOptions};
use super::authority::{self, Authority, Certified};
use super::issued::{self, Issued};
use super::shared_authority::SharedAuthority;
use super::{ACME_TLS_ALPN, Resolver, provider};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use session::fragment::Fingerprint;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use url::Host;

const LOG: &str = "relay::tls::certificates";

const CHECK_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The relay's own authority.
    Own,
    /// Files managed by another tool, such as certbot.
    Files { certificate: PathBuf, key: PathBuf },
    /// A public authority.
    Acme(AcmeOptions),
    /// The authority that a link names: see [`super::source_for`].
    Issued(Issued),
}

#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("the authority in {} cannot be used: {reason}. If you remove the file, the relay creates a new authority, which every device then has to trust", path.display())]
    Authority { path: PathBuf, reason: String },
    #[error(
        "the relay's own authority certifies addresses, and names that end with .local: use one of those, --acme {0} if the name is public, or --tls-cert with a certificate for it"
    )]
    PublicName(String),
    #[error("cannot create a certificate: {0}")]
    NotMade(#[from] rcgen::Error),
    #[error("the certificate that the relay made cannot be used: {0}")]
    Own(String),
    #[error("{} cannot be used: {reason}", path.display())]
    File { path: PathBuf, reason: String },
    #[error("{} and {} do not belong together, or cannot be used: {source}", certificate.display(), key.display())]
    Pair { certificate: PathBuf, key: PathBuf, source: rustls::Error },
    #[error(
        "cannot order a certificate, because this machine has no root certificates: {0}. Install the package ca-certificates, or name a file with --acme-root"
    )]
    NoRoots(String),
    #[error(
        "this relay needs a certificate from another one, and --join has no address with https://: use the link that a running relay has printed"
    )]
    NoIssuer,
    #[error("{0}")]
    NotIssued(String),
    #[error("the secret of this relay has been revoked: use the link that a running relay has printed")]
    RevokedSecret,
    #[error("the key that was received does not belong to this relay's authority")]
    OtherKey,
}

impl TlsError {
    pub(super) fn file(path: &Path, reason: impl ToString) -> TlsError {
        TlsError::File { path: path.to_owned(), reason: reason.to_string() }
    }
}

pub struct Certificates {
    supplier: Supplier,
    resolver: Arc<Resolver>,
}

enum Supplier {
    Own {
        authority: Arc<SharedAuthority>,
        /// Names and addresses to certify besides this machine's.
        hosts: Vec<String>,
        /// Supplies the certificate while this relay lacks the authority's key.
        issued: Option<Box<Issued>>,
    },
    Files {
        certificate: PathBuf,
        key: PathBuf,
    },
    Acme(Box<Acme>),
}

impl Certificates {
    /// `host`: the host of the public URL, if any. Generated keys and certificates are saved in `directory`.
    pub fn open(
        source: Source,
        host: Option<Host<String>>,
        directory: &Path,
    ) -> Result<Certificates, TlsError> {
        let supplier = match source {
            Source::Own => {
                if let Some(host) = host.as_ref().filter(|host| !authority::covers(host)) {
                    return Err(TlsError::PublicName(host.to_string()));
                }
                let authority = Authority::open(directory, host.as_ref().and_then(authority::address_of))?;
                let authority = Arc::new(SharedAuthority::with_key(authority, directory));
                Supplier::Own { authority, hosts: host.into_iter().map(plain).collect(), issued: None }
            }
            Source::Files { certificate, key } => Supplier::Files { certificate, key },
            Source::Acme(options) => Supplier::Acme(Acme::open(options, directory)?.into()),
            // Other relays depend on this authority, so it is never replaced for a host that it may not certify.
            Source::Issued(issued) => {
                let authority = Arc::new(issued.shared_authority()?);
                let hosts = host.into_iter().chain(issued.hosts());
                let hosts = hosts.filter(|host| authority.may_certify(host)).map(plain).collect();
                Supplier::Own { authority, hosts, issued: Some(Box::new(issued)) }
            }
        };
        let resolver = Arc::new(Resolver::default());
        supplier.make()?.into_iter().for_each(|made| resolver.set_certificate(made));
        Ok(Certificates { supplier, resolver })
    }

    /// Starts a task that renews the certificate. The relay must already be listening, to answer ACME challenges.
    pub fn keep_up(mut self) {
        let resolver = Arc::downgrade(&self.resolver);
        let authority = self.authority();
        drop(self.resolver);
        tokio::spawn(async move {
            while let Some(resolver) = resolver.upgrade() {
                let pause = self.supplier.renew(&resolver).await;
                drop(resolver);
                if let Some(authority) = &authority {
                    let _no_key = tokio::time::timeout(pause, authority.until_received()).await;
                } else {
                    tokio::time::sleep(pause).await;
                }
            }
        });
    }

    pub fn server_config(&self) -> Arc<ServerConfig> {
        let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions();
        let builder = builder.expect("the provider has ciphers for these versions");
        let mut config = builder.with_no_client_auth().with_cert_resolver(self.resolver.clone());
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        if matches!(self.supplier, Supplier::Acme(_)) {
            config.alpn_protocols.push(ACME_TLS_ALPN.to_vec());
        }
        config.into()
    }

    /// The fingerprint of the relays' own authority, which clients pin.
    pub fn fingerprint(&self) -> Option<Fingerprint> {
        self.authority().map(|authority| authority.fingerprint())
    }

    /// The relays' own authority.
    pub fn authority(&self) -> Option<Arc<SharedAuthority>> {
        match &self.supplier {
            Supplier::Own { authority, .. } => Some(authority.clone()),
            Supplier::Files { .. } | Supplier::Acme(_) => None,
        }
    }
}

/// Formats a host for a certificate: IPv6 addresses have no brackets.
fn plain(host: Host<String>) -> String {
    authority::address_of(&host).map_or_else(|| host.to_string(), |ip| ip.to_string())
}

impl Supplier {
    /// Replaces the certificate if necessary. Returns the time until the next check.
    async fn renew(&mut self, resolver: &Resolver) -> Duration {
        let pause = match self {
            Supplier::Acme(acme) => return acme.renew(resolver).await,
            Supplier::Own { authority, issued: Some(issued), .. } if authority.signer().is_none() => {
                issued.renew().await;
                issued::CHECK_INTERVAL
            }
            Supplier::Own { .. } | Supplier::Files { .. } => CHECK_INTERVAL,
        };
        self.reload(resolver);
        pause
    }

    fn reload(&self, resolver: &Resolver) {
        match self.make() {
            Ok(Some(made)) if resolver.certificate().is_none_or(|known| known.cert != made.cert) => {
                tracing::info!(target: LOG, "certificate replaced");
                resolver.set_certificate(made);
            }
            Ok(_) => {}
            // The certificate file may have been replaced before its key, or the reverse.
            Err(error) => tracing::warn!(target: LOG, %error, "keeping the current certificate"),
        }
    }

    /// `None` if the certificate has yet to be ordered.
    fn make(&self) -> Result<Option<Arc<CertifiedKey>>, TlsError> {
        match self {
            Supplier::Own { authority, hosts, issued } => {
                let Some(signer) = authority.signer() else {
                    return issued.as_ref().map(|issued| issued.read()).transpose();
                };
                let mut names = signer.names();
                for host in hosts {
                    if !names.contains(host) {
                        names.push(host.clone());
                    }
                }
                let Certified { chain, key, .. } = signer.certify(&names)?;
                let pair = CertifiedKey::from_der(chain, key, &provider());
                Ok(Some(pair.map_err(|error| TlsError::Own(error.to_string()))?.into()))
            }
            Supplier::Acme(acme) => Ok(acme.saved()),
            Supplier::Files { certificate, key } => {
                let chain: Vec<CertificateDer<'static>> = CertificateDer::pem_file_iter(certificate)
                    .and_then(Iterator::collect)
                    .map_err(|error| TlsError::file(certificate, error))?;
                if chain.is_empty() {
                    return Err(TlsError::file(certificate, "it has no certificate in PEM"));
                }
                let private =
                    PrivateKeyDer::from_pem_file(key).map_err(|error| TlsError::file(key, error))?;
                let pair = CertifiedKey::from_der(chain, private, &provider()).map_err(|source| {
                    TlsError::Pair { certificate: certificate.clone(), key: key.clone(), source }
                })?;
                Ok(Some(pair.into()))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::client::verify_server_name;
    use rustls::server::ParsedCertificate;

    #[test]
    fn files_that_were_renewed_are_shown_once_they_fit_together() {
        let directory = tempfile::tempdir().unwrap();
        let [certificate, key] = ["certificate", "key"].map(|name| directory.path().join(name));
        let write = |path: &Path, text: String| std::fs::write(path, text).unwrap();
        let [old, new] =
            [(); 2].map(|()| rcgen::generate_simple_self_signed(["a.example".to_owned()]).unwrap());
        write(&certificate, old.cert.pem());
        write(&key, old.signing_key.serialize_pem());
        let source = Source::Files { certificate: certificate.clone(), key: key.clone() };
        let certificates = Certificates::open(source, None, directory.path()).unwrap();
        let is_shown = |of: &rcgen::Certificate| {
            certificates.supplier.reload(&certificates.resolver);
            certificates.resolver.certificate().unwrap().cert == [of.der().clone()]
        };
        assert!(is_shown(&old.cert));
        write(&certificate, new.cert.pem());
        assert!(is_shown(&old.cert), "the new key is still to come");
        write(&key, new.signing_key.serialize_pem());
        assert!(is_shown(&new.cert));
    }

    #[test]
    fn unusable_certificate_files_are_named() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str| directory.path().join(name);
        std::fs::write(file("empty"), "").unwrap();
        for (certificate, key) in [("none", "empty"), ("empty", "none")] {
            let files = Supplier::Files { certificate: file(certificate), key: file(key) };
            let error = files.make().map(|_| ()).expect_err("there is no certificate").to_string();
            assert!(error.contains(certificate), "{error}");
        }
    }

    #[test]
    fn the_own_authority_certifies_only_permitted_names() {
        let directory = tempfile::tempdir().unwrap();
        let open = |host: &str| Certificates::open(Source::Own, Host::parse(host).ok(), directory.path());
        for host in ["203.0.113.7", "[2001:db8::7]", "words.local", "words.localhost"] {
            let certificates = open(host).unwrap();
            let resolver = certificates.resolver.certificate().unwrap();
            let name = host.trim_matches(['[', ']']).to_owned().try_into().unwrap();
            let certificate = ParsedCertificate::try_from(&resolver.cert[0]).unwrap();
            assert_eq!(verify_server_name(&certificate, &name), Ok(()), "{host}");
        }
        for host in ["words.example", "local.example"] {
            let error = open(host).map(|_| ()).unwrap_err().to_string();
            assert!(error.contains(&format!("--acme {host}")) && error.contains("--tls-cert"), "{error}");
        }
    }
}
