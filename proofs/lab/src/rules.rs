//! The rules that a scene can break, each with a scene in which a checker notices. They are the simulator's sabotages.

use node::NodeConfig;
use raft::Mutation;

#[derive(Debug, PartialEq)]
pub struct Rule {
    pub name: &'static str,
    /// What the members do instead.
    pub bug: &'static str,
    /// The scene, without the line that breaks the rule. With the rule intact, nothing is violated.
    pub scene: &'static str,
    /// The property that is then violated.
    pub violates: &'static str,
    switch: Switch,
}

#[derive(Debug, PartialEq)]
enum Switch {
    Raft(Mutation),
    Node(node::Mutation),
}

impl Rule {
    pub fn apply(&self, config: &mut NodeConfig) {
        match self.switch {
            Switch::Raft(mutation) => config.raft.mutation = Some(mutation),
            Switch::Node(mutation) => config.mutation = Some(mutation),
        }
    }

    /// The scene with the rule broken.
    pub fn broken_scene(&self) -> String {
        format!("break {}\n{}", self.name, self.scene)
    }
}

pub static RULES: [Rule; 11] = [
    Rule {
        name: "vote-not-persisted",
        bug: "Vote before the vote is on disk",
        scene: "100 crash A
            100 slow disk B 500
            375 timeout E
            when E leads: crash B
            600 restart B",
        violates: "durability",
        switch: Switch::Raft(Mutation::VoteNotPersisted),
    },
    Rule {
        name: "vote-for-any-log",
        bug: "Vote for a candidate whose log is behind",
        scene: "100 cut D E
            150 write x=1 at A
            300 crash A B C
            350 heal
            700 restart C
            710 timeout E",
        violates: "leader completeness",
        switch: Switch::Raft(Mutation::VoteForAnyLog),
    },
    Rule {
        name: "half-is-majority",
        bug: "Win an election with half of the votes",
        scene: "servers 4
            100 cut A B",
        violates: "election safety",
        switch: Switch::Raft(Mutation::HalfIsMajority),
    },
    Rule {
        name: "append-not-persisted",
        bug: "Acknowledge entries before they are on disk",
        scene: "100 slow disk B 500
            150 write x=1 at A
            300 crash B
            400 restart B",
        violates: "durability",
        switch: Switch::Raft(Mutation::AppendNotPersisted),
    },
    Rule {
        name: "leader-counts-unwritten",
        bug: "Count the leader's copy before it is on disk",
        scene: "100 cut D E
            100 slow disk A 500
            150 write x=1 at A
            300 crash A B C
            350 heal
            400 restart A",
        violates: "leader completeness",
        switch: Switch::Raft(Mutation::LeaderCountsUnwritten),
    },
    Rule {
        name: "commit-prior-term",
        bug: "Commit an earlier term's entry by counting its copies",
        scene: "off batching
            log A 2
            log B 2
            log E 3
            0 crash D E
            10 timeout A
            when A knows that C has term 2: crash A B
            500 restart D E
            510 timeout E",
        violates: "leader completeness",
        switch: Switch::Raft(Mutation::CommitPriorTerm),
    },
    Rule {
        name: "keep-conflicting-tail",
        bug: "Keep entries that conflict with the leader's",
        scene: "clients wait 500
            100 cut A B
            150 write x=7 at A
            1500 heal",
        violates: "state machine safety",
        switch: Switch::Raft(Mutation::KeepConflictingTail),
    },
    Rule {
        name: "read-without-round",
        bug: "Answer a read without asking a majority",
        scene: "off check-quorum
            100 cut A
            1200 write x=2 at B
            1500 read x at A",
        violates: "linearizability",
        switch: Switch::Raft(Mutation::ReadWithoutRound),
    },
    Rule {
        name: "read-before-own-commit",
        bug: "Answer a read before committing in the new term",
        scene: "100 write x=1 at A
            when the write has succeeded: crash A C D E
            200 restart C D E
            210 timeout B
            when B leads: slow disk C 300
            when B leads: slow disk D 300
            when B leads: read x at B",
        violates: "linearizability",
        switch: Switch::Raft(Mutation::ReadBeforeOwnCommit),
    },
    Rule {
        name: "retry-applied-twice",
        bug: "Treat a retry as a new request",
        scene: "on notifications
            100 add 1 to n at B
            when A has committed n+1: crash A",
        violates: "linearizability",
        switch: Switch::Node(node::Mutation::RetryIsAnotherCall),
    },
    Rule {
        name: "own-clock-expires-keys",
        bug: "Let each server expire keys by its own clock",
        scene: "clock B ahead 3600 s
            100 write x=1 at A for 60000
            300 read x at B
            500 read x at A",
        violates: "linearizability",
        switch: Switch::Node(node::Mutation::OwnClockExpiresKeys),
    },
];
