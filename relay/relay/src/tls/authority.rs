//! The relay's own certificate authority, which users install once. Name constraints limit what it can certify.

use super::addresses::{self, LOCAL};
use super::certificates::TlsError;
use super::issued::Issue;
use crate::{entrance, os};
use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, NameConstraints, PublicKeyData, SignatureAlgorithm,
};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use session::fragment::Fingerprint;
use sha2::{Digest as _, Sha256};
use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use url::Host;
use x509_parser::extensions::GeneralName;

const LOG: &str = "relay::tls::authority";

const FILE_NAME: &str = "authority.pem";
const CERTIFICATE_FILE_NAME: &str = "certificate.pem";

/// The authority that this relay had before it joined relays with another one.
const FORMER_FILE_NAME: &str = "former-authority.pem";

/// Starts the first line of the certificate file, which lists the names.
const NAMES: &str = "for ";

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const AUTHORITY_LIFETIME: Duration = Duration::from_secs(10 * 365 * 24 * 60 * 60);

/// Apple's systems reject certificates valid for more than 825 days, even from a user-installed authority.
const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(397 * 24 * 60 * 60);

/// The authority can certify only names in these zones, local addresses, and the relay's public address. Trusting it
/// gives it no power over other sites.
const ZONES: [&str; 2] = ["local", "localhost"];

pub struct Authority {
    directory: PathBuf,
    issuer: Issuer<'static, KeyPair>,
    certificate: CertificateDer<'static>,
    /// The key and the certificate.
    pem: String,
}

impl Authority {
    /// The one in `directory`, created on first use. `host`: the address in `--public-url`. If the authority may not certify it, a new
    /// authority replaces it.
    pub fn open(directory: &Path, host: Option<IpAddr>) -> Result<Authority, TlsError> {
        let path = directory.join(FILE_NAME);
        if !path.exists() {
            Authority::renew(directory, host)?;
        }
        let authority = Authority::read_from(directory)?;
        if host.is_none_or(|host| authority.may_certify(host)) {
            return Ok(authority);
        }
        tracing::warn!(
            target: LOG,
            ?host,
            "new certificate authority for a new public address: use the new link, and trust it in browsers again"
        );
        Authority::renew(directory, host)?;
        Authority::read_from(directory)
    }

    fn renew(directory: &Path, host: Option<IpAddr>) -> Result<(), TlsError> {
        let made = make(host.or_else(entrance::outward)).map_err(|error| unusable(directory, error))?;
        write(directory, &made).map_err(|error| unusable(directory, error))
    }

    pub(super) fn read_from(directory: &Path) -> Result<Authority, TlsError> {
        let pem = fs::read_to_string(directory.join(FILE_NAME));
        Authority::parse(directory, pem.map_err(|error| unusable(directory, error))?)
    }

    /// `directory`: where it and its certificates are saved.
    pub(super) fn parse(directory: &Path, pem: String) -> Result<Authority, TlsError> {
        let key = KeyPair::from_pem(&pem).map_err(|error| unusable(directory, error))?;
        let certificate = CertificateDer::from_pem_slice(pem.as_bytes());
        let certificate = certificate.map_err(|error| unusable(directory, error))?;
        let issuer = Issuer::new(parameters(&key), key);
        Ok(Authority { directory: directory.to_owned(), issuer, certificate, pem })
    }

    /// Replaces the authority in its directory. That one is kept as a copy, since devices may trust it.
    pub(super) fn save(&self) -> Result<(), TlsError> {
        let path = self.directory.join(FILE_NAME);
        let former = fs::read(&path).ok();
        let kept = former.map_or(Ok(()), |pem| os::replace_file(&self.directory, FORMER_FILE_NAME, &pem));
        let saved = kept.and_then(|()| write(&self.directory, &self.pem));
        saved.map_err(|error| TlsError::file(&path, error))
    }

    pub(super) fn pem(&self) -> &str {
        &self.pem
    }

    /// Whether the key belongs to the certificate.
    pub(super) fn has_matching_key(&self) -> bool {
        let Ok((_, certificate)) = x509_parser::parse_x509_certificate(&self.certificate) else {
            return false;
        };
        let certified: &[u8] = &certificate.public_key().subject_public_key.data;
        certified == self.issuer.key().public_key_raw()
    }

    pub fn fingerprint(&self) -> Fingerprint {
        fingerprint_of(&self.certificate)
    }

    pub fn certificate(&self) -> &CertificateDer<'static> {
        &self.certificate
    }

    /// Whether its constraints allow this address.
    pub fn may_certify(&self, ip: IpAddr) -> bool {
        permits(&self.certificate, ip)
    }

    /// Names and addresses of this machine that it may certify.
    pub fn names(&self) -> Vec<String> {
        let addresses = addresses::stable().into_iter().filter(|ip| self.may_certify(*ip));
        let names = [os::local_name(), "localhost".to_owned()];
        names.into_iter().chain(addresses.map(|ip| ip.to_string())).collect()
    }

    /// Reuses the saved certificate if it covers these names and has half its lifetime left, or else issues a new one.
    /// Reuse matters because a browser's security exception applies to one exact certificate.
    pub fn certify(&self, names: &[String]) -> Result<Certified, TlsError> {
        let path = self.directory.join(CERTIFICATE_FILE_NAME);
        if let Some(known) = self.read(&path).filter(|known| known.holds_for(names)) {
            return Ok(known);
        }
        let made = self.make(names)?;
        let unusable = |error: io::Error| TlsError::file(&path, error);
        os::replace_file(&self.directory, CERTIFICATE_FILE_NAME, made.as_bytes()).map_err(unusable)?;
        self.read(&path).ok_or_else(|| unusable(io::ErrorKind::InvalidData.into()))
    }

    fn read(&self, path: &Path) -> Option<Certified> {
        let text = fs::read_to_string(path).ok()?;
        let names = text.lines().next()?.strip_prefix(NAMES)?.split(' ').map(str::to_owned).collect();
        let certificate = CertificateDer::from_pem_slice(text.as_bytes()).ok()?;
        let key = PrivateKeyDer::from_pem_slice(text.as_bytes()).ok()?;
        let since = path.metadata().ok()?.modified().ok()?;
        // The chain includes the authority, so that clients can check its fingerprint.
        Some(Certified { names, since, chain: vec![certificate, self.certificate.clone()], key })
    }

    /// Issues a certificate, and returns the contents of its file: names, certificate and key.
    fn make(&self, names: &[String]) -> Result<String, rcgen::Error> {
        let key = KeyPair::generate()?;
        Ok(format!("{NAMES}{}\n{}{}", names.join(" "), self.sign(names, &key)?, key.serialize_pem()))
    }

    /// Certifies another relay's P-256 public key for its address.
    pub fn issue(&self, address: IpAddr, key: &[u8]) -> Result<Issue, rcgen::Error> {
        let certificate = self.sign(&[address.to_string()], &P256(key))?;
        Ok(Issue { address, certificate, authority: data_encoding::BASE64.encode(&self.certificate) })
    }

    /// Returns the certificate in PEM.
    fn sign(&self, names: &[String], key: &impl PublicKeyData) -> Result<String, rcgen::Error> {
        let mut parameters = CertificateParams::new(names)?;
        parameters.distinguished_name.push(DnType::CommonName, names.first().cloned().unwrap_or_default());
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.use_authority_key_identifier_extension = true;
        set_validity(&mut parameters, CERTIFICATE_LIFETIME);
        Ok(parameters.signed_by(key, &self.issuer)?.pem())
    }
}

fn unusable(directory: &Path, reason: impl ToString) -> TlsError {
    TlsError::Authority { path: directory.join(FILE_NAME), reason: reason.to_string() }
}

fn write(directory: &Path, pem: &str) -> io::Result<()> {
    // The previous authority signed it.
    let _removed = fs::remove_file(directory.join(CERTIFICATE_FILE_NAME));
    os::replace_file(directory, FILE_NAME, pem.as_bytes())
}

struct P256<'a>(&'a [u8]);

impl PublicKeyData for P256<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &rcgen::PKCS_ECDSA_P256_SHA256
    }
}

/// `certificate` is in DER.
pub(super) fn fingerprint_of(certificate: &[u8]) -> Fingerprint {
    Fingerprint::new(Sha256::digest(certificate).into())
}

/// An issued certificate and its key.
pub struct Certified {
    names: Vec<String>,
    since: SystemTime,
    pub chain: Vec<CertificateDer<'static>>,
    pub key: PrivateKeyDer<'static>,
}

impl Certified {
    fn holds_for(&self, names: &[String]) -> bool {
        let age = self.since.elapsed().unwrap_or_default();
        age < CERTIFICATE_LIFETIME / 2 && names.iter().all(|name| self.names.contains(name))
    }
}

/// Whether the constraints of an authority's certificate, in DER, allow this address. Those of earlier releases have none for addresses.
pub(super) fn permits(certificate: &[u8], ip: IpAddr) -> bool {
    let Ok((_, certificate)) = x509_parser::parse_x509_certificate(certificate) else {
        return false;
    };
    let constraints = certificate.name_constraints().ok().flatten();
    let permitted = constraints.and_then(|constraints| constraints.value.permitted_subtrees.as_ref());
    let networks = permitted.into_iter().flatten().filter_map(|subtree| match subtree.base {
        GeneralName::IPAddress(network) => Some(network),
        _ => None,
    });
    let mut networks = networks.peekable();
    networks.peek().is_none() || networks.any(|network| is_in(ip, network))
}

/// Whether `ip` is in `network`, which is an address followed by a mask, as in X.509.
fn is_in(ip: IpAddr, network: &[u8]) -> bool {
    let ip = match ip {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let (address, mask) = network.split_at(network.len() / 2);
    let is_same = |((ip, address), mask): ((&u8, &u8), &u8)| ip & mask == address & mask;
    ip.len() == address.len() && ip.iter().zip(address).zip(mask).all(is_same)
}

/// Creates an authority's key and certificate in PEM. `host`: the relay's address, which may be public.
fn make(host: Option<IpAddr>) -> Result<String, rcgen::Error> {
    let key = KeyPair::generate()?;
    let mut parameters = parameters(&key);
    let host = host.map(|host| (host, if host.is_ipv4() { 32 } else { 128 }));
    let networks = LOCAL.into_iter().chain(host);
    let networks =
        networks.map(|(ip, bits)| GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(ip, bits)));
    let names = ZONES.map(|zone| GeneralSubtree::DnsName(zone.to_owned()));
    parameters.name_constraints = Some(NameConstraints {
        permitted_subtrees: names.into_iter().chain(networks).collect(),
        excluded_subtrees: Vec::new(),
    });
    set_validity(&mut parameters, AUTHORITY_LIFETIME);
    Ok(key.serialize_pem() + &parameters.self_signed(&key)?.pem())
}

/// Depends only on the key, so that the issuer's name stays the same across restarts.
fn parameters(key: &KeyPair) -> CertificateParams {
    let mut parameters = CertificateParams::default();
    let number = data_encoding::HEXLOWER.encode(&Sha256::digest(key.public_key_raw())[..4]);
    parameters.distinguished_name.push(DnType::CommonName, format!("wordraft relay {number}"));
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    parameters
}

fn set_validity(parameters: &mut CertificateParams, time: Duration) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let beginning = rcgen::date_time_ymd(1970, 1, 1) + now;
    // Clocks of other machines may be behind.
    parameters.not_before = beginning - DAY;
    parameters.not_after = beginning + time;
}

/// Whether the relay's own authority can certify this host.
pub fn covers(host: &Host<String>) -> bool {
    match host {
        Host::Domain(name) => name.rsplit('.').next().is_some_and(|zone| ZONES.contains(&zone)),
        Host::Ipv4(_) | Host::Ipv6(_) => true,
    }
}

pub(super) fn address_of(host: &Host<String>) -> Option<IpAddr> {
    match host {
        Host::Domain(_) => None,
        Host::Ipv4(ip) => Some(IpAddr::V4(*ip)),
        Host::Ipv6(ip) => Some(IpAddr::V6(*ip)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_kept_as_long_as_it_has_all_names() {
        let directory = tempfile::tempdir().unwrap();
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let certify = |wanted: &[&str]| {
            let authority = Authority::open(directory.path(), None).unwrap();
            authority.certify(&names(wanted)).unwrap().chain
        };
        let first = certify(&["a.local", "192.168.1.5"]);
        assert!(certify(&["192.168.1.5"]) == first);
        let second = certify(&["a.local", "10.0.0.1"]);
        assert!(second != first && certify(&["a.local", "10.0.0.1"]) == second);
    }

    #[test]
    fn it_certifies_local_addresses_and_where_the_relay_is_and_nothing_else() {
        let directory = tempfile::tempdir().unwrap();
        let ip = |text: &str| text.parse::<IpAddr>().unwrap();
        let open = |host: Option<&str>| Authority::open(directory.path(), host.map(ip)).unwrap();
        let public = open(Some("203.0.113.7"));
        for (address, expected) in [
            ("192.168.1.5", true),
            ("fd00::5", true),
            ("203.0.113.7", true),
            ("203.0.113.8", false),
            ("1.1.1.1", false),
            ("2001:db8::7", false),
        ] {
            assert_eq!(public.may_certify(ip(address)), expected, "{address}");
        }
        assert!(open(None).certificate() == public.certificate(), "it is kept");
        assert!(open(Some("10.0.0.7")).certificate() == public.certificate());
        let moved = open(Some("203.0.113.8"));
        assert!(moved.may_certify(ip("203.0.113.8")) && !moved.may_certify(ip("203.0.113.7")));
    }
}
