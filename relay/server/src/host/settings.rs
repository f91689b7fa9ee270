//! Finds options of a relay that work, but not as an operator would expect. They are logged at the start, and shown in the status.

use super::RelayOptions;
use crate::http::origin::PublicUrl;
use crate::mesh::unsafe_setting;
use crate::secret::Secrets;
use node::api::Problem;
use relay::tls::SharedAuthority;

/// How the relay is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Security {
    Plain,
    /// A proxy in front of it has the certificate.
    Proxy,
    OwnAuthority,
    PublicCertificate,
}

/// How the link in `--join` reaches the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Joins {
    Plain,
    Tls,
    /// With `&ca=`.
    Pinned,
}

/// `authority`: that of the relay's certificate, unless it is a public one.
pub(super) fn check(
    options: &RelayOptions,
    secrets: &Secrets,
    authority: Option<&SharedAuthority>,
) -> Vec<Problem> {
    let public_url = options.public_url.as_ref();
    let security = match authority {
        Some(_) => Security::OwnAuthority,
        None if options.tls.is_some() => Security::PublicCertificate,
        None if public_url.is_some_and(|url| url.as_str().starts_with("https://")) => Security::Proxy,
        None => Security::Plain,
    };
    let joins = options.join.origins.first().map(|origin| match options.join.authority {
        _ if origin.starts_with("http://") => Joins::Plain,
        Some(_) => Joins::Pinned,
        None => Joins::Tls,
    });
    let mut problems: Vec<Problem> = joins.and_then(|joins| of_tls(security, joins)).into_iter().collect();
    if let (Some(authority), Some(host)) = (authority, public_url.and_then(PublicUrl::host))
        && !authority.may_certify(&host)
    {
        problems.push(unsafe_setting(
            format!("The relays' certificate authority may not certify {host}, so the link with --public-url does not work."),
            "Use a local address or a name that ends in .local, or start all relays with --acme or --tls-cert.",
        ));
    }
    problems.extend(of_secrets(secrets));
    problems
}

fn of_tls(security: Security, joins: Joins) -> Option<Problem> {
    let (message, remedy) = match (security, joins) {
        (Security::OwnAuthority, Joins::Plain) => (
            "This relay has TLS, but --join begins with http://, so its links to the others are not encrypted.",
            "Choose one relay, and restart all with its link in --join: that begins with https://, and ends with &ca= and a fingerprint.",
        ),
        (Security::PublicCertificate, Joins::Plain) => (
            "This relay has TLS, but --join begins with http://, so its links to the others are not encrypted.",
            "Restart it with https:// and the names of the relays' certificates in --join.",
        ),
        (Security::OwnAuthority, Joins::Tls) => (
            "--join has no &ca=. With --tls and an empty folder, each relay then creates its own certificate authority, and they never link.",
            "Choose one relay, and restart all with its link in --join: that ends with &ca= and a fingerprint.",
        ),
        (Security::PublicCertificate, Joins::Pinned) => (
            "This relay has a public certificate, but &ca= in --join names another authority. Relays and members with that link cannot connect to it.",
            "Give all relays public certificates and remove &ca=, or start this one without --acme and --tls-cert.",
        ),
        (Security::Plain, Joins::Tls) => (
            "--join begins with https://, but this relay has no TLS, so connections to it are not encrypted.",
            "Use the whole link if it ends with &ca=. Otherwise add --acme, --tls-cert, or the --public-url of a proxy.",
        ),
        _ => return None,
    };
    Some(unsafe_setting(message, remedy))
}

fn of_secrets(secrets: &Secrets) -> Vec<Problem> {
    let remedy = "Restart it with the current link in --join, or the current secret in its --secret-file, and without --new-secret.";
    if secrets.is_temporary {
        let message = "This relay was started with a revoked secret, so it refuses old and new links alike.";
        return vec![unsafe_setting(message, remedy)];
    }
    let ignored = |option: &&str| {
        let message = format!(
            "The secret in {option} is revoked, so this relay uses its saved one. It could not return after losing its disk."
        );
        unsafe_setting(message, remedy)
    };
    secrets.ignored.iter().map(ignored).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relay_and_its_join_must_agree_about_tls() {
        for (security, joins, expected) in [
            (Security::Plain, Joins::Plain, None),
            (Security::Plain, Joins::Tls, Some("has no TLS")),
            (Security::Proxy, Joins::Plain, None),
            (Security::Proxy, Joins::Tls, None),
            (Security::OwnAuthority, Joins::Plain, Some("not encrypted")),
            (Security::OwnAuthority, Joins::Tls, Some("no &ca=")),
            (Security::OwnAuthority, Joins::Pinned, None),
            (Security::PublicCertificate, Joins::Plain, Some("not encrypted")),
            (Security::PublicCertificate, Joins::Tls, None),
            (Security::PublicCertificate, Joins::Pinned, Some("another authority")),
        ] {
            let message = of_tls(security, joins).map(|problem| problem.message);
            assert_eq!(message.is_some(), expected.is_some(), "{security:?}, {joins:?}: {message:?}");
            assert!(message.unwrap_or_default().contains(expected.unwrap_or_default()));
        }
    }
}
