//! The TLS options of `wordraft relay`: its own authority, a given certificate, or ACME.

use super::failure::Failure;
use rustls::pki_types::DnsName;
use server::http::origin::PublicUrl;
use std::path::PathBuf;
use url::{Host, Url};
use wordraft_relay::tls::{AcmeOptions, Source, own_authority_covers};

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

#[derive(Debug, clap::Args)]
pub struct TlsChoice {
    /// Also accept TLS connections, with the relay's own certificate authority. Browsers give disk storage only to pages with TLS
    #[arg(long, conflicts_with = "tls_cert")]
    tls: bool,
    /// Accept TLS connections with this certificate chain (PEM). Set --public-url to its name
    #[arg(long, value_name = "FILE", requires_all = ["tls_key", "public_url"])]
    tls_cert: Option<PathBuf>,
    /// The certificate's private key (PEM)
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// Accept TLS connections with a certificate from Let's Encrypt for this public name, and accept their terms. Let's Encrypt must reach the
    /// relay on port 443 of NAME: use --listen 0.0.0.0:443, or forward that port
    #[arg(long, value_name = "NAME", value_parser = public_name, conflicts_with_all = ["tls", "tls_cert"])]
    acme: Option<String>,
    /// Use another ACME server instead of Let's Encrypt: the URL of its directory
    #[arg(long, value_name = "URL", requires = "acme", value_parser = directory, default_value = LETS_ENCRYPT)]
    acme_directory: String,
    /// Contact address for the certificate authority
    #[arg(long, value_name = "ADDRESS", requires = "acme")]
    acme_email: Option<String>,
    /// Trust the ACME server's certificate if this authority issued it (PEM)
    #[arg(long, value_name = "FILE", requires = "acme")]
    acme_root: Option<PathBuf>,
}

impl TlsChoice {
    /// The certificate source and the public URL, which defaults to the name given to `--acme`.
    pub fn with(self, public_url: Option<PublicUrl>) -> Result<(Option<Source>, Option<PublicUrl>), Failure> {
        self.warn_of_ignored_options();
        let TlsChoice { tls, tls_cert, tls_key, acme, acme_directory, acme_email, acme_root } = self;
        let public_url = match (&acme, public_url) {
            (Some(name), None) => format!("https://{name}").parse().ok(),
            (Some(name), Some(url)) if url.host() != Some(Host::Domain(name.clone())) => {
                let message = format!("the certificate is for {name}, but --public-url is {}", url.as_str());
                return Err(Failure::usage(message).hint("use the same name for both, or omit --public-url"));
            }
            (_, public_url) => public_url,
        };
        let source = match (acme, tls_cert.zip(tls_key)) {
            (Some(name), _) => Some(Source::Acme(AcmeOptions {
                name,
                directory: acme_directory,
                email: acme_email,
                root: acme_root,
            })),
            (None, Some((certificate, key))) => Some(Source::Files { certificate, key }),
            (None, None) => tls.then_some(Source::Own),
        };
        if source.is_some() && public_url.as_ref().is_some_and(|url| url.as_str().starts_with("http://")) {
            let message = "--public-url begins with http://, and the relay has a certificate";
            return Err(Failure::usage(message).hint("it must begin with https://"));
        }
        Ok((source, public_url))
    }

    /// clap waives `requires` if the required option conflicts with one that is given.
    fn warn_of_ignored_options(&self) {
        if self.tls_key.is_some() && self.tls_cert.is_none() {
            tracing::warn!("--tls-key is ignored without --tls-cert: leave it out");
        }
        let has_acme_options =
            self.acme_email.is_some() || self.acme_root.is_some() || self.acme_directory != LETS_ENCRYPT;
        if has_acme_options && self.acme.is_none() {
            tracing::warn!(
                "--acme-directory, --acme-email and --acme-root are ignored without --acme: leave them out"
            );
        }
    }
}

/// Validates and normalises a public DNS name.
fn public_name(text: &str) -> Result<String, String> {
    let is_public = |name: &str| {
        name.rsplit_once('.').is_some_and(|(_, zone)| !zone.is_empty()) && DnsName::try_from(name).is_ok()
    };
    match Host::parse(text).ok().filter(|host| !own_authority_covers(host)) {
        Some(Host::Domain(name)) if is_public(&name) => Ok(name),
        _ => Err("expected a public name, such as words.example.com. For IP addresses and .local, use --tls"
            .to_owned()),
    }
}

fn directory(text: &str) -> Result<String, String> {
    match Url::parse(text) {
        Ok(url) if url.scheme() == "https" => Ok(url.into()),
        _ => Err("expected an address with https://".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_name_is_a_name_alone() {
        assert_eq!(public_name("Words.example.com").as_deref(), Ok("words.example.com"));
        assert_eq!(public_name("wörter.example").as_deref(), Ok("xn--wrter-jua.example"));
        for wrong in [
            "",
            "words",
            "localhost",
            "relay.local",
            "words.example.",
            "*.words.example",
            "203.0.113.7",
            "[::1]",
            "words.example:443",
            "https://words.example",
        ] {
            assert!(public_name(wrong).is_err(), "{wrong}");
        }
    }
}
