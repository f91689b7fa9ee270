use super::*;
use MemberPolicy::{Blocked, NonVoter, Voter};

const OTHER: NodeId = NodeId::from_bytes([2; 10]);

fn set(node: NodeId, policy: Option<MemberPolicy>) -> Command {
    SetPolicy { node, policy }
}

#[test]
fn a_policy_stays_until_it_is_reset() {
    let mut machine = StateMachine::empty();
    let before = machine.digest();
    for policy in [Voter, NonVoter, Blocked] {
        assert_eq!(run(&mut machine, vec![set(OTHER, Some(policy))]), Outcome::Done);
        let gone = ForgetMember { node: OTHER };
        run(&mut machine, vec![gone]);
        assert_eq!(machine.state().policies.get(OTHER), Some(policy));
        let restored = StateMachine::restore(&machine.snapshot()).unwrap();
        assert_eq!((&restored, restored.digest()), (&machine, machine.digest()));
    }
    let names: Vec<&str> = machine.state().policies.blocked().map(|(_, record)| &*record.by.name).collect();
    assert_eq!(names.len(), 1);
    let mut changes = Vec::new();
    let at = machine.state().now;
    let again = Stamped { at, by: ME, command: set(OTHER, Some(Blocked)) };
    assert_eq!((machine.apply(again, &mut changes), changes), (Outcome::Done, vec![]));
    run(&mut machine, vec![set(OTHER, None)]);
    assert_eq!((machine.state().policies.get(OTHER), machine.digest()), (None, before));
}

#[test]
fn no_member_blocks_itself() {
    assert_eq!(
        run(&mut StateMachine::empty(), vec![set(ME, Some(Blocked))]),
        Outcome::Rejected(Rejection::OwnBlock)
    );
    assert_eq!(run(&mut StateMachine::empty(), vec![set(ME, Some(NonVoter))]), Outcome::Done);
}

#[test]
fn policies_are_bounded() {
    let mut machine = StateMachine::empty();
    let node = |number: usize| {
        let mut bytes = [3; 10];
        bytes[..8].copy_from_slice(&number.to_be_bytes());
        NodeId::from_bytes(bytes)
    };
    let all = (0..limits::POLICIES_MAX).map(|number| set(node(number), Some(Blocked))).collect();
    assert_eq!(run(&mut machine, all), Outcome::Done);
    let more = run(&mut machine, vec![set(node(limits::POLICIES_MAX), Some(Blocked))]);
    assert!(matches!(more, Outcome::Rejected(Rejection::Invalid(_))), "{more:?}");
    assert_eq!(run(&mut machine, vec![set(node(0), Some(Voter))]), Outcome::Done, "one that has a policy");
}
