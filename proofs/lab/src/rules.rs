//! The rules that can be broken. They are the simulator's sabotages except those of slow runs and of tables, each with a run in which a checker notices.

use crate::words::Parsed;
use simulator::Sabotage;

#[derive(Clone, Debug, PartialEq)]
pub struct Rule {
    pub name: &'static str,
    /// What the members do instead.
    pub bug: &'static str,
    /// The property that is then violated.
    pub violates: &'static str,
    /// A scene, without the line that breaks the rule. With the rule intact, nothing is violated. `None` if the rule concerns what only
    /// the simulator has, such as texts, tabs or several relays.
    pub scene: Option<&'static str>,
    /// The search for a violation in the simulator starts at this seed. It saves time if the seed has one.
    pub seed: u64,
    /// The events that lead to the violation, for a rule without a scene.
    pub cause: Option<&'static str>,
}

impl Rule {
    pub(crate) fn named(name: &str) -> Parsed<&'static Rule> {
        let unknown = || format!("the rules are {}", trace::list(RULES.iter().map(|rule| rule.name)));
        RULES.iter().find(|rule| rule.name == name).ok_or_else(unknown)
    }

    pub(crate) fn sabotage(&self) -> Sabotage {
        Sabotage::named(self.name).expect("a test compares the names")
    }

    /// The scene with the rule broken.
    pub fn broken_scene(&self) -> Option<String> {
        self.scene.map(|scene| format!("break {}\n{scene}", self.name))
    }
}

const fn simulated(
    name: &'static str,
    bug: &'static str,
    violates: &'static str,
    seed: u64,
    cause: &'static str,
) -> Rule {
    Rule { name, bug, violates, scene: None, seed, cause: Some(cause) }
}

pub static RULES: [Rule; 49] = [
    Rule {
        name: "vote-not-persisted",
        bug: "Vote before the vote is on disk",
        violates: "durability",
        scene: Some(
            "100 crash A
            100 slow disk B 500
            375 timeout E
            when E leads: crash B
            600 restart B",
        ),
        seed: 13,
        cause: None,
    },
    Rule {
        name: "vote-for-any-log",
        bug: "Vote for a candidate whose log is behind",
        violates: "leader completeness",
        scene: Some(
            "100 cut D E
            150 write x=1 at A
            300 crash A B C
            350 heal
            700 restart C
            710 timeout E",
        ),
        seed: 2,
        cause: None,
    },
    Rule {
        name: "half-is-majority",
        bug: "Win an election with half of the votes",
        violates: "election safety",
        scene: Some(
            "servers 4
            100 cut A B",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "append-not-persisted",
        bug: "Acknowledge entries before they are on disk",
        violates: "durability",
        scene: Some(
            "100 slow disk B 500
            150 write x=1 at A
            300 crash B
            400 restart B",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "leader-counts-unwritten",
        bug: "Count the leader's copy before it is on disk",
        violates: "leader completeness",
        scene: Some(
            "100 cut D E
            100 slow disk A 500
            150 write x=1 at A
            300 crash A B C
            350 heal
            400 restart A",
        ),
        seed: 5,
        cause: None,
    },
    Rule {
        name: "commit-prior-term",
        bug: "Commit an earlier term's entry by counting its copies",
        violates: "leader completeness",
        scene: Some(
            "off batching
            log A 2
            log B 2
            log E 3
            0 crash D E
            10 timeout A
            when A knows that C has term 2: crash A B
            500 restart D E
            510 timeout E",
        ),
        seed: 16,
        cause: None,
    },
    Rule {
        name: "keep-conflicting-tail",
        bug: "Keep entries that conflict with the leader's",
        violates: "state machine safety",
        scene: Some(
            "clients wait 500
            100 cut A B
            150 write x=7 at A
            1500 heal",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "read-without-round",
        bug: "Answer a read without asking a majority",
        violates: "linearizability",
        scene: Some(
            "off check-quorum
            100 cut A
            1200 write x=2 at B
            1500 read x at A",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "read-before-own-commit",
        bug: "Answer a read before committing in the new term",
        violates: "linearizability",
        scene: Some(
            "100 write x=1 at A
            when the write has succeeded: crash A C D E
            200 restart C D E
            210 timeout B
            when B leads: slow disk C 300
            when B leads: slow disk D 300
            when B leads: read x at B",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "retry-applied-twice",
        bug: "Treat a retry as a new request",
        violates: "linearizability",
        scene: Some(
            "on notifications
            100 add 1 to n at B
            when A has committed n+1: crash A",
        ),
        seed: 1,
        cause: None,
    },
    Rule {
        name: "own-clock-expires-keys",
        bug: "Let each server expire keys by its own clock",
        violates: "linearizability",
        scene: Some(
            "clock B ahead 3600 s
            100 write x=1 at A for 60000
            300 read x at B
            500 read x at A",
        ),
        seed: 8,
        cause: None,
    },
    simulated(
        "no-reassignment",
        "Never assign a lost member's tasks again",
        "liveness",
        1,
        "A member crashes or freezes while it counts. Its task is never done, so the job never ends.",
    ),
    simulated(
        "first-opinion-is-believed",
        "Accept the first result of a task that must be verified",
        "correctness",
        3,
        "One member has a faulty counter. A second result would have exposed it.",
    ),
    simulated(
        "reads-not-verified",
        "Trust what a disk returns",
        "correctness",
        96,
        "A bit flips in a block. Later, a task counts that block without comparing it with its hash.",
    ),
    simulated(
        "no-scrub",
        "Never check the blocks that no client reads",
        "liveness",
        5,
        "A bit flips in a block that no client reads again, so the damage stays until the good copies are needed.",
    ),
    simulated(
        "converts-alone",
        "Convert old data without a log entry",
        "state machine safety",
        2,
        "Each member converts the snapshot of an earlier release by itself, at another index, so their states differ.",
    ),
    simulated(
        "memory-votes",
        "Let a tab without a disk vote",
        "voter eligibility",
        3,
        "A member with a disk has joined, but the leader changes the voters to a set that includes a tab without one.",
    ),
    simulated(
        "memory-keeps",
        "Count a block in memory as a stored copy",
        "liveness",
        9,
        "The leader counts the copies in tabs without a disk, and so makes too few copies on disks.",
    ),
    simulated(
        "guests-vote",
        "Let invited members vote",
        "liveness",
        8,
        "Invited members become voters. When they leave together, the others no longer have a majority.",
    ),
    simulated(
        "index-not-replaced",
        "Keep using the block index after a failed sync",
        "durability",
        6,
        "After a failed sync, the content of the index file is uncertain. The loss shows at a later restart.",
    ),
    simulated(
        "index-name-not-synced",
        "Rename the block index without syncing its folder",
        "durability",
        1,
        "A crash undoes the renaming, so the member restarts with an old index that lacks its latest blocks.",
    ),
    simulated(
        "rows-before-bytes",
        "Index a block before its bytes are on disk",
        "durability",
        1,
        "A crash comes after the index was synced, but before the block's bytes were.",
    ),
    simulated(
        "not-written-again",
        "Trust the page cache after a failed sync",
        "durability",
        16,
        "After a failed sync, the system still shows data that is not on disk. A power failure then loses it.",
    ),
    simulated(
        "stores-unreserved",
        "Store data before the room is reserved",
        "room ownership",
        1,
        "The first member stores data at once. If it disappeared now, the relay would let another cluster start in the room.",
    ),
    simulated(
        "founds-unasked",
        "Let a relay give a room away without asking the others",
        "room ownership",
        28,
        "A relay that cannot reach the others lets a second cluster start in the same room.",
    ),
    simulated(
        "confirms-unrecorded",
        "Reserve a room before most relays have recorded it",
        "room ownership",
        4,
        "If the few relays that know of the reservation failed now, the others would give the room away again.",
    ),
    simulated(
        "older-seat-wins",
        "Prefer a member's older connection",
        "connection order",
        10,
        "A member loses its connection, and moves to another relay before the first one has noticed.",
    ),
    simulated(
        "links-speak-for-all",
        "Let a relay send in any member's name",
        "authenticity",
        17,
        "A faulty relay makes up messages, and another relay passes them on.",
    ),
    simulated(
        "votes-in-one-process",
        "Give one machine a majority of the votes",
        "liveness",
        21,
        "Several servers share the machine of one relay. If that machine failed, the rest could not elect a leader.",
    ),
    simulated(
        "copies-ignored",
        "Call it safe to wipe a machine while copies are missing",
        "redundancy",
        12,
        "New members get their votes before their copies. The operator then empties the machine that has the last ones.",
    ),
    simulated(
        "offline-machines-ignored",
        "Spread the votes only over the machines that are online",
        "redundancy",
        27,
        "One of three machines is away for a few seconds. Its vote goes to a second server on one of the others.",
    ),
    simulated(
        "adopts-any-successor",
        "Let a relay switch to any recovered cluster",
        "room ownership",
        1,
        "The operator recovers a machine that is only cut off. When its links return, the others drop their working cluster.",
    ),
    simulated(
        "links-unrecorded",
        "Link a new relay before it has recorded its own cluster",
        "linearizability",
        17,
        "The operator restores a backup on one machine. That is cut off just after linking, and the empty ones found a cluster.",
    ),
    simulated(
        "serves-unsettled",
        "Serve an empty cluster while its room may belong to another",
        "linearizability",
        3,
        "The only relay is replaced, and one voter is late. Meanwhile the new relay's empty node answers reads.",
    ),
    simulated(
        "own-link-founds",
        "Let an empty relay that has reached only itself found a cluster",
        "linearizability",
        9,
        "Every machine was given the first one's link. That machine loses its disk, and starts without reaching the others.",
    ),
    simulated(
        "leftovers-stay",
        "Keep the blocks found at startup until a node has run for hours",
        "liveness",
        8,
        "An essay is deleted in a kept room that has slept. The room sleeps again, and the essay stays on the disks.",
    ),
    simulated(
        "tolerance-ignores-rooms",
        "Judge what a cluster can lose by its main room alone",
        "kept rooms",
        17,
        "A new machine has yet to copy the sleeping rooms. The status says that one machine can fail, and a disk is lost.",
    ),
    simulated(
        "failed-copies-count",
        "Count a room's copy although its node does not start",
        "kept rooms",
        11,
        "A room's log is damaged on one relay. The operator is then allowed to empty a second machine.",
    ),
    simulated(
        "writes-alone",
        "Let a room with one voter accept writes among three relays",
        "kept rooms",
        2,
        "A room has not yet given votes to the other relays. Its only voter acknowledges an essay.",
    ),
    simulated(
        "denies-unasked",
        "Deny a room without asking the other relays",
        "kept rooms",
        5,
        "A relay is new, or was cut off while a room was created. A client asks it for that room.",
    ),
    simulated(
        "trusts-other-cluster",
        "Accept the deletions of a relay that has another cluster",
        "kept rooms",
        28,
        "The operator recovers a machine by mistake, and deletes a room there. Then its links return.",
    ),
    simulated(
        "sleepers-are-lost",
        "Take the voters of a sleeping room for lost",
        "kept rooms",
        55,
        "The operator recovers one copy of a healthy room. It claims the room before the other copies have woken.",
    ),
    simulated(
        "deletes-alone",
        "Let one relay delete a room",
        "kept rooms",
        23,
        "A relay that is cut off acknowledges a deletion, while the others still serve the room.",
    ),
    simulated(
        "commits-in-two-steps",
        "Add a new version, and retire the old one afterwards",
        "correctness",
        9,
        "An author corrects an essay. A reader lists the texts between the two commands.",
    ),
    simulated(
        "fields-follow-names",
        "Take a renamed file for an edited one",
        "correctness",
        4,
        "Two files of a project swap their names. Each gets the field that was typed for the other.",
    ),
    simulated(
        "project-erases",
        "Erase the text of a missing file",
        "correctness",
        1,
        "A file leaves its folder for a moment. It returns without its fields and its earlier versions.",
    ),
    simulated(
        "trash-is-garbage",
        "Collect the blocks of the trash as garbage",
        "liveness",
        7,
        "A file leaves its folder. The members delete the blocks of its text, which could still be restored.",
    ),
    simulated(
        "counts-follow-ids",
        "Reuse a count for any texts with the same ids",
        "correctness",
        1,
        "A script deletes a text and keeps its count. Later it stores and counts another text under the same key.",
    ),
    simulated(
        "replaces-unasked",
        "Replace a text of the same name without asking",
        "correctness",
        1,
        "A person uploads a text with the name of a stored one. It replaces that, although it may come from another file.",
    ),
];
