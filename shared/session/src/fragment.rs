//! The URL fragment of a room link: the secret or invitation, the expected certificate authority, and on the page a question
//! about the texts.
//!
//! Clients do not send fragments, so no server logs them. Only a token derived from the secret is transmitted.

use super::identity::RoomToken;
use super::invitation::{Credential, Invitation};
use percent_encoding::percent_decode_str;
use std::fmt::{self, Write as _};

/// Separates the pass from the fingerprint.
const AUTHORITY: &str = "&ca=";

/// Introduces a question about the texts, which always ends with the word rules.
const QUESTION: &str = "&?";
pub const RULES: &str = "rules";

/// Percent-encoded: the escape character, and characters at which chat programs end a link.
const ENCODED: [char; 7] = ['%', ' ', '"', '<', '>', '\'', '`'];

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Fragment {
    pub pass: Option<Pass>,
    /// `None` means an authority that the system already trusts.
    pub authority: Option<Fingerprint>,
}

/// Grants access to a room.
#[derive(Clone, PartialEq, Eq)]
pub enum Pass {
    Secret(String),
    Invitation(Invitation),
}

/// Names a certificate: the first half of its SHA-256.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint([u8; 16]);

impl Fragment {
    /// `PASS`, `PASS&ca=FINGERPRINT` or `&ca=FINGERPRINT`, with or without a question.
    pub fn parse(text: &str) -> Fragment {
        let (text, _) = split_question(text);
        let parts = text.rsplit_once(AUTHORITY);
        let known = parts.and_then(|(pass, authority)| Some((pass, Fingerprint::from_text(authority)?)));
        let (pass, authority) = match known {
            Some((pass, authority)) => (pass, Some(authority)),
            None => (text, None),
        };
        let readable = percent_decode_str(pass).decode_utf8();
        Fragment { pass: Pass::parse(readable.as_deref().unwrap_or(pass)), authority }
    }
}

/// The question is in query string syntax: `NAME=VALUE&…`.
pub fn split_question(text: &str) -> (&str, Option<&str>) {
    match text.rsplit_once(QUESTION) {
        Some((rest, question)) if question.contains(RULES) => (rest, Some(question)),
        _ => (text, None),
    }
}

impl Invitation {
    /// Finds the invitation in a whole link, or in its part after the `#`.
    pub fn in_link(text: &str) -> Option<Invitation> {
        let fragment = text.split_once('#').map_or(text, |(_, fragment)| fragment);
        match Fragment::parse(fragment.trim()).pass? {
            Pass::Invitation(invitation) => Some(invitation),
            Pass::Secret(_) => None,
        }
    }
}

impl Pass {
    /// Users choose secrets freely, so any text that is not an invitation is a secret. Returns `None` for an empty text.
    pub fn parse(text: &str) -> Option<Pass> {
        let secret = || Some(text.to_owned()).filter(|text| !text.is_empty()).map(Pass::Secret);
        Invitation::from_text(text).map(Pass::Invitation).or_else(secret)
    }

    /// Returns the credential to present. The secret itself is never sent.
    pub fn credential(&self) -> Credential {
        match self {
            Pass::Secret(secret) => Credential::Member(RoomToken::member(secret)),
            Pass::Invitation(invitation) => Credential::Invitation(invitation.clone()),
        }
    }
}

impl fmt::Display for Pass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pass::Secret(secret) => f.write_str(secret),
            Pass::Invitation(invitation) => write!(f, "{invitation}"),
        }
    }
}

/// Includes the leading `#`.
impl fmt::Display for Fragment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self != Fragment::default() {
            f.write_str("#")?;
        }
        match &self.pass {
            Some(Pass::Secret(secret)) => secret.chars().try_for_each(|letter| match letter {
                letter if ENCODED.contains(&letter) => write!(f, "%{:02X}", u32::from(letter)),
                letter => f.write_char(letter),
            })?,
            Some(Pass::Invitation(invitation)) => write!(f, "{invitation}")?,
            None => {}
        }
        self.authority.map_or(Ok(()), |authority| write!(f, "{AUTHORITY}{authority}"))
    }
}

impl Fragment {
    /// Formats the fragment with a question about the texts.
    pub fn with_question(&self, question: &str) -> String {
        let text = self.to_string();
        format!("{}{QUESTION}{question}", if text.is_empty() { "#" } else { &text })
    }
}

/// Redacts the pass.
impl fmt::Debug for Fragment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Fragment").field("authority", &self.authority).finish_non_exhaustive()
    }
}

impl Fingerprint {
    pub fn new(sha256: [u8; 32]) -> Fingerprint {
        let mut half = [0; 16];
        half.copy_from_slice(&sha256[..16]);
        Fingerprint(half)
    }

    fn from_text(text: &str) -> Option<Fingerprint> {
        base::digits::from_hex(text).map(Fingerprint)
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&base::digits::hex(&self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::super::invitation::Permission;
    use super::super::minute::Minute;
    use super::*;
    use base::ids::RoomName;

    #[test]
    fn a_fragment_reads_back() {
        let authority = Some(Fingerprint::new([7; 32]));
        let until = Minute::from_text("20270131T1800Z");
        let invitation =
            Invitation::new(&RoomToken::member("secret"), &RoomName::default(), Permission::View, until);
        let secret = Pass::Secret("100 % \u{fc}, %41 <&ca=".to_owned());
        let passes = [None, Some(secret), Some(Pass::Invitation(invitation))];
        for fragment in passes
            .into_iter()
            .flat_map(|pass| [None, authority].map(|authority| Fragment { pass: pass.clone(), authority }))
        {
            let text = fragment.to_string();
            assert_eq!(Fragment::parse(text.trim_start_matches('#')), fragment, "{text}");
            assert!(!text.contains([' ', '<']), "{text}");
            let question = "word=sea%3F&rules=words";
            let asks = fragment.with_question(question);
            let asks = asks.strip_prefix('#').unwrap();
            assert_eq!((Fragment::parse(asks), split_question(asks).1), (fragment, Some(question)), "{asks}");
        }
        for typed in ["open sesame 100%", "open%20sesame 100%"] {
            assert!(Pass::Secret("open sesame 100%".to_owned()) == Fragment::parse(typed).pass.unwrap());
        }
    }
}
