//! Why a link between two relays fails, and what an operator can do about it.

/// The text of an unknown rejection comes from a stranger, and is shown in the status.
const TEXT_CHARS_MAX: usize = 300;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum MeshError {
    #[error("{0}")]
    Unreachable(String),
    #[error("it does not answer in time")]
    Late,
    #[error("the connection broke")]
    Broken,
    #[error("{0}")]
    Malformed(String),
    #[error("{0}. {remedy}", remedy = .0.remedy())]
    Rejected(#[from] Rejection),
}

/// A failure that lasts until an operator acts.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Rejection {
    // Relays recognise these two by their text.
    #[error("the two relays have different secrets")]
    OtherSecret,
    #[error("the dialling relay has a revoked secret")]
    RevokedSecret,
    #[error("its main room is {theirs}, and this relay's is {ours}")]
    OtherRoom { ours: String, theirs: String },
    #[error("one of the two runs on a copy of the other's data folder")]
    CopiedFolder,
    #[error("it speaks version {theirs} of the protocol between relays, and this relay version {ours}")]
    Version { ours: u8, theirs: u8 },
    #[error("its program is too old")]
    TooOld,
    #[error("its certificate comes from an unknown authority")]
    UnknownAuthority,
    #[error("its certificate is not valid ({0})")]
    Certificate(String),
    #[error("it does not speak TLS")]
    NoTls,
    #[error("it does not answer like a relay ({0})")]
    NoRelay(String),
    #[error("it leads to this relay, and may lead to others too")]
    SharedAddress,
    #[error("{0}")]
    Other(String),
}

impl MeshError {
    /// Classifies why a WebSocket could not be opened. The libraries pass that on only as text.
    pub fn of_dialling(text: String) -> MeshError {
        let after = |phrase: &str| text.split_once(phrase).map(|(_, rest)| shortened(rest));
        match (after("invalid peer certificate: "), after(" answers with ")) {
            (Some(reason), _) if reason.starts_with("UnknownIssuer") => Rejection::UnknownAuthority.into(),
            (Some(reason), _) => Rejection::Certificate(reason).into(),
            // A proxy answers with 5xx while its relay is down.
            (_, Some(status)) if !status.starts_with('5') => Rejection::NoRelay(status).into(),
            _ if text.contains("received corrupt message") => Rejection::NoTls.into(),
            _ => MeshError::Unreachable(text),
        }
    }
}

impl Rejection {
    /// The rejection that another relay has sent as text.
    pub fn from_text(text: &str) -> Rejection {
        let mut known = [Rejection::OtherSecret, Rejection::RevokedSecret].into_iter();
        known
            .find(|it| text.starts_with(&it.to_string()))
            .unwrap_or_else(|| Rejection::Other(shortened(text)))
    }

    pub fn remedy(&self) -> &'static str {
        match self {
            Rejection::OtherSecret | Rejection::RevokedSecret => {
                "Restart the relay that lacks the current secret, with the whole current link in --join, or the secret in its --secret-file."
            }
            Rejection::OtherRoom { .. } => "Start all relays with the same room.",
            Rejection::CopiedFolder => "Stop the copy, and start it with an empty folder.",
            Rejection::Version { .. } => "Update the older one.",
            Rejection::TooOld => "Upgrade that relay, and start it with the same folder.",
            Rejection::UnknownAuthority => {
                "Choose the relay whose link is in use. Restart the others with that link in --join, including the part from &ca= on."
            }
            Rejection::Certificate(_) => {
                "Check both clocks. Then restart that relay with this address in its --join or --public-url, or with a certificate for it."
            }
            Rejection::NoTls => {
                "Restart that relay with the whole link in --join, including the part from &ca= on."
            }
            Rejection::NoRelay(_) => {
                "Check the address, that a proxy forwards WebSockets, and that the relay's program is up to date."
            }
            Rejection::SharedAddress => {
                "Name another relay's own address in --join, or leave --join out on the first machine."
            }
            Rejection::Other(_) => "See the log of that relay.",
        }
    }
}

fn shortened(text: &str) -> String {
    text.chars().take(TEXT_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::{CertificateError, Error, InvalidMessage};

    #[test]
    fn only_failures_that_need_an_operator_are_rejections() {
        let of = |text: &str| match MeshError::of_dialling(format!("https://a:1: {text}")) {
            MeshError::Rejected(rejection) => Some(rejection),
            _ => None,
        };
        let of_tls = |error: Error| of(&format!("IO error: {error}"));
        assert_eq!(of_tls(CertificateError::UnknownIssuer.into()), Some(Rejection::UnknownAuthority));
        assert!(matches!(of_tls(CertificateError::Expired.into()), Some(Rejection::Certificate(_))));
        assert_eq!(of_tls(Error::InvalidMessage(InvalidMessage::InvalidContentType)), Some(Rejection::NoTls));
        assert!(matches!(of("it answers with 404 Not Found"), Some(Rejection::NoRelay(_))));
        assert_eq!(of("it answers with 502 Bad Gateway"), None);
        assert_eq!(of("IO error: Connection refused"), None);
    }

    #[test]
    fn a_rejection_of_the_secret_is_recognised_by_its_text() {
        for rejection in [Rejection::OtherSecret, Rejection::RevokedSecret] {
            assert_eq!(Rejection::from_text(&MeshError::from(rejection.clone()).to_string()), rejection);
        }
        let long = Rejection::from_text(&"x".repeat(TEXT_CHARS_MAX + 1));
        assert_eq!(long, Rejection::Other("x".repeat(TEXT_CHARS_MAX)));
    }
}
