//! Authenticates a node's `Hello` and validates its frames, so that the broker sees only checked input.

use super::{Admitted, Evidence, protocol};
use crate::os;
use base::codec::DecodeError;
use base::ids::{RelayId, RoomName};
use base::limits;
use session::frames::{ClientFrame, Eligibility, Profile, Refusal, Statement};
use session::identity::RoomToken;
use session::invitation::{Credential, Denial, Permission};

/// The system user at the far end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller {
    /// The system user who runs the server, if the server lets that user in without a secret.
    OwnUser,
    Stranger,
}

/// Authenticates connecting nodes.
#[derive(Clone, Debug)]
pub struct Gate {
    token: RoomToken,
    pub relay: RelayId,
}

#[cfg(test)]
impl Default for Gate {
    fn default() -> Gate {
        Gate::new(RoomToken::member("sesame"), RelayId::from_bytes([0; 10]))
    }
}

impl Gate {
    pub fn new(token: RoomToken, relay: RelayId) -> Gate {
        Gate { token, relay }
    }

    /// Verifies the first message of a connection that was sent the [`Evidence::challenge`] for `salt`. The relay's own
    /// user needs no credential, but one that it shows is checked like any other.
    pub fn check(
        &self,
        room: &RoomName,
        salt: &[u8; 32],
        message: &[u8],
        caller: Caller,
    ) -> Result<Admitted, Refusal> {
        if message.len() > limits::HELLO_BYTES_MAX {
            return Err(protocol("the first message is over its limit"));
        }
        let hello = match decode(message)? {
            ClientFrame::Hello(hello) => hello,
            _ => return Err(protocol("the first frame is not a Hello")),
        };
        let shown = hello.token.as_ref();
        let permission = match (shown, caller) {
            (Some(shown), Caller::OwnUser | Caller::Stranger) => member_permission(&self.token, shown, room)?,
            (None, Caller::OwnUser) => Permission::Manage,
            (None, Caller::Stranger) => return Err(Refusal::SecretNeeded),
        };
        let is_named = hello.profile.eligibility == Eligibility::AtOnce;
        // The listener adds the address.
        let profile = hello.profile.with(Statement {
            permission,
            eligibility: Eligibility::of(shown, is_named),
            address: None,
        });
        let node = hello.public_key.id();
        let evidence = Evidence { public_key: hello.public_key, salt: *salt, proof: hello.proof };
        if !evidence.proves(self.relay, room, node) {
            return Err(Refusal::BadProof);
        }
        check_profile(&profile)?;
        let invitation = shown.and_then(Credential::validity);
        Ok(Admitted {
            node,
            claim: hello.claim,
            profile,
            attempt: hello.attempt,
            evidence: Some(evidence),
            invitation,
        })
    }
}

/// A view-only link does not admit a member: the relay does not read frames, so it could not enforce the restriction.
fn member_permission(token: &RoomToken, shown: &Credential, room: &RoomName) -> Result<Permission, Refusal> {
    match token.permission_of(shown, room, os::now()) {
        Ok(Permission::View | Permission::Read) => Err(Refusal::OnlyWatches),
        Ok(permission) => Ok(permission),
        Err(Denial::Expired(until)) => Err(Refusal::Expired { until }),
        Err(Denial::Wrong) => Err(Refusal::WrongSecret),
    }
}

/// Decodes and validates a frame from a node. On a refusal, the caller closes the connection.
pub fn decode(message: &[u8]) -> Result<ClientFrame, Refusal> {
    checked(ClientFrame::decode(message))
}

pub fn checked(decoded: Result<ClientFrame, DecodeError>) -> Result<ClientFrame, Refusal> {
    let frame = decoded.map_err(|error| match error {
        DecodeError::Version { ours, theirs } => Refusal::Version { relay: ours, node: theirs },
        other => protocol(&other.to_string()),
    })?;
    match &frame {
        ClientFrame::Send { frame, .. } if frame.head.len() > limits::FRAME_HEAD_BYTES_MAX => {
            Err(protocol("the head of a frame is over its limit"))
        }
        ClientFrame::Send { frame, .. } if frame.bulk.len() > limits::FRAME_BULK_BYTES_MAX => {
            Err(protocol("the bulk of a frame is over its limit"))
        }
        ClientFrame::Profile(profile) => check_profile(profile).map(|()| frame),
        _ => Ok(frame),
    }
}

pub(super) fn check_profile(profile: &Profile) -> Result<(), Refusal> {
    if profile.name.len() > limits::MEMBER_NAME_BYTES_MAX {
        return Err(protocol("the name is too long"));
    }
    if profile.name.chars().any(char::is_control) {
        return Err(protocol("the name has control characters in it: choose one without"));
    }
    let version = &profile.program.version;
    if version.len() > limits::PROGRAM_VERSION_BYTES_MAX || version.chars().any(char::is_control) {
        return Err(protocol("the program's version is invalid"));
    }
    if !profile.program.speaks(profile.level) {
        return Err(protocol("the program does not support the cluster level that it reports"));
    }
    if profile.host.len() > limits::HOST_NAME_BYTES_MAX || profile.host.chars().any(char::is_control) {
        return Err(protocol("the host name is invalid"));
    }
    if profile.http.as_ref().is_some_and(|address| address.len() > limits::ADDRESS_BYTES_MAX) {
        return Err(protocol("the HTTP address is too long"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::ids::{ClusterId, NodeId};
    use session::SESSION_VERSION;
    use session::frames::{Claim, Frame, Hello, Kind};
    use session::identity::Identity;
    use session::invitation::Invitation;
    use session::minute::Minute;

    const SALT: [u8; 32] = [5; 32];

    fn profile() -> Profile {
        Profile::new("Ada", Kind::Server)
    }

    fn hello(secret: Option<&str>) -> Hello {
        let identity = Identity::from_seed([1; 32]);
        Hello {
            public_key: identity.public_key(),
            proof: identity.prove(&RoomName::default(), &Evidence::challenge(Gate::default().relay, &SALT)),
            token: secret.map(RoomToken::member).map(Credential::Member),
            claim: Claim::Fresh { proposed: ClusterId::from_bytes([1; 10]) },
            profile: profile(),
            attempt: Default::default(),
        }
    }

    /// The relay's secret is "sesame".
    fn check(caller: Caller, hello: Hello) -> Result<Admitted, Refusal> {
        Gate::default().check(&RoomName::default(), &SALT, &ClientFrame::Hello(hello).encode(), caller)
    }

    #[test]
    fn only_the_relays_own_user_needs_no_secret() {
        assert!(check(Caller::OwnUser, hello(None)).is_ok());
        assert_eq!(check(Caller::OwnUser, hello(Some("Sesame"))), Err(Refusal::WrongSecret));
        assert!(
            check(Caller::Stranger, hello(Some("sesame")))
                .is_ok_and(|admitted| admitted.profile.eligibility == Eligibility::AtOnce)
        );
        assert_eq!(check(Caller::Stranger, hello(None)), Err(Refusal::SecretNeeded));
        assert_eq!(check(Caller::Stranger, hello(Some("Sesame"))), Err(Refusal::WrongSecret));
    }

    #[test]
    fn an_invitation_to_take_part_opens_the_room_until_its_end() {
        let invited = |right, until| {
            let invitation =
                Invitation::new(&RoomToken::member("sesame"), &RoomName::default(), right, until);
            check(Caller::Stranger, Hello { token: Some(Credential::Invitation(invitation)), ..hello(None) })
        };
        let over = Minute::from_text("20200101T0000Z").unwrap();
        for until in [None, Some(Minute::LAST)] {
            assert!(
                invited(Permission::Manage, until)
                    .is_ok_and(|admitted| admitted.profile.eligibility == Eligibility::Never)
            );
            assert_eq!(invited(Permission::View, until), Err(Refusal::OnlyWatches));
        }
        for right in [Permission::Manage, Permission::View] {
            assert_eq!(invited(right, Some(over)), Err(Refusal::Expired { until: over }));
        }
    }

    #[test]
    fn another_nodes_key_is_refused() {
        let stolen = Hello { public_key: Identity::from_seed([2; 32]).public_key(), ..hello(None) };
        assert_eq!(check(Caller::OwnUser, stolen), Err(Refusal::BadProof));
    }

    #[test]
    fn versions_and_garbage_are_told_apart() {
        let gate = Gate::default();
        let room = RoomName::default();
        let mut bytes = ClientFrame::Hello(hello(None)).encode();
        bytes[0] = 77;
        assert_eq!(
            gate.check(&room, &SALT, &bytes, Caller::OwnUser),
            Err(Refusal::Version { relay: SESSION_VERSION, node: 77 })
        );
        for garbage in [
            &[][..],
            &[SESSION_VERSION],
            &[SESSION_VERSION, 255, 255, 255, 255],
            &ClientFrame::Founded.encode(),
        ] {
            let refusal = gate.check(&room, &SALT, garbage, Caller::OwnUser).expect_err("garbage");
            assert!(matches!(refusal, Refusal::Protocol { .. }), "{garbage:?}: {refusal}");
        }
    }

    #[test]
    fn the_first_message_is_short() {
        let gate = Gate::default();
        let padded = |bytes: usize| {
            let mut message = ClientFrame::Founded.encode();
            message.resize(bytes, 0);
            gate.check(&RoomName::default(), &SALT, &message, Caller::OwnUser)
        };
        let over = Err(protocol("the first message is over its limit"));
        assert_ne!(padded(limits::HELLO_BYTES_MAX), over);
        assert_eq!(padded(limits::HELLO_BYTES_MAX + 1), over);
        let address = Some("a".repeat(limits::ADDRESS_BYTES_MAX));
        let name = "n".repeat(limits::MEMBER_NAME_BYTES_MAX);
        let longest =
            Hello { profile: Profile { name, http: address, ..profile() }, ..hello(Some("sesame")) };
        assert!(check(Caller::Stranger, longest).is_ok());
    }

    #[test]
    fn every_limit_of_a_frame_holds() {
        let send = |head: usize, bulk: usize| {
            let frame = Frame { head: vec![0; head].into(), bulk: vec![0; bulk].into() };
            let to = NodeId::from_bytes([0; 10]);
            decode(&ClientFrame::Send { to, class: session::frames::Class::Bulk, frame }.encode())
        };
        assert!(send(limits::FRAME_HEAD_BYTES_MAX, limits::FRAME_BULK_BYTES_MAX).is_ok());
        assert!(send(limits::FRAME_HEAD_BYTES_MAX + 1, 0).is_err());
        assert!(send(0, limits::FRAME_BULK_BYTES_MAX + 1).is_err());
        assert!(matches!(named(&"n".repeat(limits::MEMBER_NAME_BYTES_MAX)), (Ok(_), Ok(_))));
        assert!(matches!(named(&"n".repeat(limits::MEMBER_NAME_BYTES_MAX + 1)), (Err(_), Err(_))));
    }

    /// Whether a name is accepted in a `Hello`, and in a later profile update.
    fn named(name: &str) -> (Result<Admitted, Refusal>, Result<ClientFrame, Refusal>) {
        let profile = Profile { name: name.to_owned(), ..profile() };
        (
            check(Caller::OwnUser, Hello { profile: profile.clone(), ..hello(None) }),
            decode(&ClientFrame::Profile(profile).encode()),
        )
    }

    #[test]
    fn a_name_commands_no_terminal() {
        assert!(matches!(named("Zoë 中 👍🏽"), (Ok(_), Ok(_))));
        for name in ["\x1b[31mred", "two\nlines", "\u{9b}2J"] {
            assert!(matches!(named(name), (Err(_), Err(_))), "{name:?}");
        }
    }
}
