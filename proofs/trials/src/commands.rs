//! Fuzzes the state machine with encoded commands and snapshots.

use base::ids::NodeId;
use node::state_machine::{Stamped, StateMachine};

/// The input is a snapshot, or commands with two-byte length prefixes.
pub fn run(bytes: &[u8]) {
    let mut machine = StateMachine::default();
    let (mut rest, mut changes) = (bytes, Vec::new());
    while let Some((length, after)) = rest.split_first_chunk() {
        let (command, after) = after.split_at(after.len().min(u16::from_le_bytes(*length).into()));
        if let Ok(stamped) = Stamped::decode(command) {
            assert_eq!(Stamped::decode(&stamped.encode()).as_ref(), Ok(&stamped));
            let _outcome = machine.apply(stamped, &mut changes);
        }
        rest = after;
    }
    check_snapshot(machine);
    if let Ok(machine) = StateMachine::restore(bytes) {
        check_snapshot(machine);
    }
}

fn check_snapshot(mut machine: StateMachine) {
    machine.convert_alone(NodeId::from_bytes([0; 10]));
    let restored = StateMachine::restore(&machine.snapshot()).expect("our own snapshot");
    assert_eq!((restored.digest(), &restored), (machine.digest(), &machine));
}

pub fn seeds() -> Vec<Vec<u8>> {
    let commands = crate::seeds::commands();
    let lined_up = commands.chunks(8).map(|commands| {
        let behind_length =
            |command: &Vec<u8>| [&(command.len() as u16).to_le_bytes(), &command[..]].concat();
        commands.iter().flat_map(behind_length).collect()
    });
    lined_up.collect()
}
