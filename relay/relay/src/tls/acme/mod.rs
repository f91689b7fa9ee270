//! Keeps an ACME certificate for a public name valid: schedules renewals, backs off after failures, and saves it.

mod order;

use super::certificates::TlsError;
use super::{Resolver, provider};
use crate::os;
use order::{Http, OrderError};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const LOG: &str = "relay::tls::acme";

const FILE_NAME: &str = "acme-certificate.pem";

/// Polling copes with clock changes and suspended machines, unlike one long sleep.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// The first back-off, doubled after each failure. Let's Encrypt allows five failed validations an hour.
const PAUSE_MIN: Duration = Duration::from_secs(5 * 60);
const PAUSE_MAX: Duration = Duration::from_secs(12 * 60 * 60);

/// Shorter, because attempts that never reach the authority do not count towards its rate limits.
const PAUSE_MAX_UNREACHABLE: Duration = Duration::from_secs(15 * 60);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcmeOptions {
    pub name: String,
    /// The URL of the authority's ACME directory.
    pub directory: String,
    /// The account's contact address.
    pub email: Option<String>,
    /// A PEM file with the root certificates for the authority's own server. `None`: the system's.
    pub root: Option<PathBuf>,
}

/// Keeps the certificate for one name from one authority.
pub struct Acme {
    options: AcmeOptions,
    directory: PathBuf,
    http: Http,
    /// Consecutive failures.
    failures: u32,
}

impl Acme {
    /// The certificate and the ACME account are saved in `directory`.
    pub fn open(options: AcmeOptions, directory: &Path) -> Result<Acme, TlsError> {
        let http = Http::new(options.root.as_deref())?;
        Ok(Acme { options, directory: directory.to_owned(), http, failures: 0 })
    }

    /// The saved certificate, if it is for this name and from this authority.
    pub fn saved(&self) -> Option<Arc<CertifiedKey>> {
        let text = fs::read_to_string(self.directory.join(FILE_NAME)).ok()?;
        let pem = text.strip_prefix(&self.title())?;
        certified(pem).ok().map(Arc::new)
    }

    /// The first line of the file. PEM allows text outside its blocks.
    fn title(&self) -> String {
        let AcmeOptions { name, directory, .. } = &self.options;
        format!("{name} by {directory}\n")
    }

    /// Orders a certificate if one is due. Returns the time until the next check.
    pub async fn renew(&mut self, resolver: &Resolver) -> Duration {
        if let Some(left) = time_left(resolver) {
            return left.min(CHECK_INTERVAL);
        }
        let AcmeOptions { name, directory, .. } = &self.options;
        tracing::info!(target: LOG, name, authority = directory, "asking for a certificate");
        let obtained = self.obtain(resolver).await;
        // If the authority could not be reached, the next attempt resumes the order, also after a restart.
        if !matches!(obtained, Err(OrderError::Unreachable(_))) {
            self.forget_order();
        }
        resolver.set_challenge(None);
        match obtained {
            Ok(()) => {
                tracing::info!(target: LOG, name, "certificate obtained");
                self.failures = 0;
                Duration::ZERO
            }
            Err(error) => {
                let mut pause = pause(self.failures);
                self.failures += 1;
                if matches!(error, OrderError::Unreachable(_)) {
                    pause = pause.min(PAUSE_MAX_UNREACHABLE);
                }
                let minutes = pause.as_secs() / 60;
                tracing::warn!(target: LOG, name, next_attempt_in_minutes = minutes, "no new certificate: {error}");
                pause
            }
        }
    }

    async fn obtain(&self, resolver: &Resolver) -> Result<(), OrderError> {
        let pem = self.order(resolver).await?;
        resolver.set_certificate(certified(&pem)?.into());
        self.save(&pem);
        // A new certificate that is already due would cause an endless loop of orders.
        time_left(resolver).map(|_| ()).ok_or(OrderError::Clock)
    }

    fn save(&self, pem: &str) {
        let text = self.title() + pem;
        if let Err(error) = os::replace_file(&self.directory, FILE_NAME, text.as_bytes()) {
            let directory = self.directory.display();
            tracing::warn!(target: LOG, %directory, %error, "cannot save the certificate: the next start will order a new one");
        }
    }
}

fn pause(failures: u32) -> Duration {
    PAUSE_MIN.saturating_mul(1 << failures.min(16)).min(PAUSE_MAX)
}

/// Parses a certificate chain and its key.
fn certified(pem: &str) -> Result<CertifiedKey, OrderError> {
    let chain = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<_, _>>()?;
    let key = PrivateKeyDer::from_pem_slice(pem.as_bytes())?;
    Ok(CertifiedKey::from_der(chain, key, &provider())?)
}

/// The time until renewal. `None` if it is due.
fn time_left(resolver: &Resolver) -> Option<Duration> {
    let certificate = resolver.certificate()?;
    let renewal = renewal(certificate.cert.first()?)?;
    renewal.duration_since(SystemTime::now()).ok().filter(|left| !left.is_zero())
}

/// A certificate is renewed when a third of its lifetime is left.
fn renewal(certificate: &CertificateDer<'_>) -> Option<SystemTime> {
    let (_, certificate) = x509_parser::parse_x509_certificate(certificate).ok()?;
    let validity = certificate.validity();
    let [begin, end] = [validity.not_before, validity.not_after]
        .map(|time| Duration::from_secs(time.timestamp().try_into().unwrap_or_default()));
    Some(UNIX_EPOCH + end - end.saturating_sub(begin) / 3)
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    const DAY: Duration = Duration::from_secs(24 * 60 * 60);

    fn made(name: &str, days: std::ops::Range<i64>) -> String {
        let mut parameters = CertificateParams::new([name.to_owned()]).unwrap();
        let today = date_time_ymd(1970, 1, 1) + SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let at = |days: i64| if days < 0 { today - DAY * (-days) as u32 } else { today + DAY * days as u32 };
        (parameters.not_before, parameters.not_after) = (at(days.start), at(days.end));
        let key = KeyPair::generate().unwrap();
        parameters.self_signed(&key).unwrap().pem() + &key.serialize_pem()
    }

    #[test]
    fn a_certificate_is_renewed_when_a_third_of_its_time_is_left() {
        let days_left = |days| {
            let resolver = Resolver::default();
            resolver.set_certificate(certified(&made("words.example", days)).unwrap().into());
            time_left(&resolver).map(|left| (left.as_secs_f64() / DAY.as_secs_f64()).round())
        };
        assert_eq!(days_left(0..90), Some(60.0));
        assert_eq!(days_left(-59..31), Some(1.0));
        assert_eq!(days_left(-61..29), None);
        assert_eq!(days_left(-90..-1), None);
        assert_eq!(days_left(-2..4), Some(2.0), "the short ones too");
        assert_eq!(time_left(&Resolver::default()), None);
    }

    #[test]
    fn a_kept_certificate_is_used_for_its_name_and_authority_alone() {
        let directory = tempfile::tempdir().unwrap();
        let acme = |name: &str, authority: &str| {
            let options = AcmeOptions {
                name: name.to_owned(),
                directory: authority.to_owned(),
                email: None,
                root: None,
            };
            Acme::open(options, directory.path()).unwrap()
        };
        let staging = "https://staging.example/directory";
        assert!(acme("words.example", staging).saved().is_none());
        acme("words.example", staging).save(&made("words.example", 0..90));
        assert!(acme("words.example", staging).saved().is_some());
        assert!(acme("words.example", "https://authority.example/directory").saved().is_none());
        assert!(acme("other.example", staging).saved().is_none());
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt as _;
            let mode = fs::metadata(directory.path().join(FILE_NAME)).unwrap().permissions().mode();
            assert_eq!(mode & 0o077, 0, "nobody else reads the key");
        }
    }

    #[test]
    fn after_failures_the_authority_is_left_alone_for_longer_and_longer() {
        let minutes: Vec<u64> = [0, 1, 2, 3, 100].map(|failures| pause(failures).as_secs() / 60).into();
        assert_eq!(minutes, [5, 10, 20, 40, 720]);
    }
}
