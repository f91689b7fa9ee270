//! Records client operations for the linearizability checker.

use super::EXPIRING;
use super::version_check::VersionCheck;
use base::time::{Duration, Time};
use linearizability::{Answer, Condition, Operation, Request, Unproven, Violation, check_within};
use node::state_machine::Version;
use std::collections::BTreeMap;

/// Histories of one run take a few steps for each operation. One that takes many more is left without a verdict.
const STEPS_MAX: usize = 200_000;

#[derive(Default)]
pub struct History {
    operations: Vec<Operation>,
}

pub enum Judgement {
    Linearizable,
    Violation(Box<Violation>),
    Undecided,
}

impl History {
    pub fn add(&mut self, operation: Operation) {
        // An unanswered read carries no information.
        if operation.request != Request::Get || operation.answered.is_some() {
            self.operations.push(operation);
        }
    }

    /// Values of the expiring key must live for at least `ttl`, minus the clock skew `apart`.
    pub fn judge(&self, check: &VersionCheck, ttl: Duration, apart: Duration) -> Judgement {
        let mut operations = self.operations.clone();
        operations.extend(self.expiries(check, ttl.saturating_sub(apart)));
        match check_within(&operations, STEPS_MAX) {
            Ok(()) => Judgement::Linearizable,
            Err(Unproven::Violation(violation)) => Judgement::Violation(violation),
            Err(Unproven::TooHard { .. }) => Judgement::Undecided,
        }
    }

    /// Models each expiry as an unanswered conditional delete, called when the TTL ends.
    fn expiries(&self, check: &VersionCheck, stays: Duration) -> Vec<Operation> {
        let passing = super::key(EXPIRING).to_string();
        let mut written: BTreeMap<u64, Time> = BTreeMap::new();
        let mut versions: BTreeMap<u64, Time> = BTreeMap::new();
        for operation in self.operations.iter().filter(|operation| operation.key == passing) {
            let called_at = Time::from_micros(operation.called_at);
            if let Request::Put(value, _) = operation.request {
                // After a retry, the first attempt may be the one that wrote the value.
                written.entry(value).or_insert(called_at);
            }
            let seen = match operation.answered {
                Some((_, Answer::Written(version) | Answer::Conflict(Some(version)))) => version,
                Some((_, Answer::Found(Some((_, version))))) => version,
                _ => continue,
            };
            versions.entry(seen).or_insert(Time::ZERO);
        }
        for (version, from) in &mut versions {
            let value = check.value_at(Version::new(*version));
            *from = value.and_then(|value| written.get(&value)).copied().unwrap_or_default();
        }
        let expiry = |(version, from): (u64, Time)| Operation {
            client: u32::MAX,
            key: passing.clone(),
            called_at: (from + stays).as_micros(),
            request: Request::Delete(Condition::Version(version)),
            answered: None,
        };
        versions.into_iter().map(expiry).collect()
    }
}
