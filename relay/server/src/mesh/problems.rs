//! What the status says about the relays' settings, secrets, links and certificate authority. View-only links see these texts, too.

use super::rejection::Rejection;
use super::{LOG, Mesh};
use base::ids::RelayId;
use node::api::{Problem, ProblemCode};
use relay::broker::Caller;
use std::collections::{BTreeMap, BTreeSet};

/// The known relays, with their addresses, or else their ids.
type Names = BTreeMap<RelayId, String>;

pub(crate) fn unsafe_setting(message: impl Into<String>, remedy: &str) -> Problem {
    problem(ProblemCode::UnsafeSetting, message, remedy)
}

pub(crate) fn problem(code: ProblemCode, message: impl Into<String>, remedy: &str) -> Problem {
    Problem { code, member: None, message: message.into(), remedy: Some(remedy.to_owned()) }
}

pub(super) fn log(Problem { message, remedy, .. }: &Problem) {
    tracing::warn!(target: LOG, "{message} {}", remedy.as_deref().unwrap_or_default());
}

impl Mesh {
    /// This relay's problems apart from its nodes, and those that the linked relays report.
    pub fn problems(&self) -> Vec<Problem> {
        let names = self.names();
        let settings = self.reported_settings();
        let mut problems = self.rejections();
        if self.options.secrets.is_outdated() {
            let message =
                "The secret of this relay has been revoked, but old links work here until it restarts.";
            let remedy = "Restart it with the new link in --join, or the new secret in its --secret-file.";
            problems.push(problem(ProblemCode::OtherSecret, message, remedy));
        }
        for (relay, peer) in self.linked_peers() {
            let name = names.get(&relay).cloned().unwrap_or_else(|| relay.to_string());
            if !peer.has_same_secret && peer.far_user == Caller::Stranger {
                let message = format!(
                    "The relay {name} has another secret than this one. They can link for only 24 hours after the change."
                );
                problems.push(problem(ProblemCode::OtherSecret, message, Rejection::OtherSecret.remedy()));
            }
            // Relays often run the same command, and one mention of its faults is enough.
            for theirs in peer.problems().into_iter().filter(|theirs| !settings.contains(theirs)) {
                problems
                    .push(Problem { message: format!("At the relay {name}: {}", theirs.message), ..theirs });
            }
        }
        problems.extend(self.authority_at_risk(&names));
        problems.extend(settings);
        problems
    }

    pub fn names(&self) -> Names {
        let relays = self.hub.mesh_status(&self.options.room).relays;
        relays.into_iter().map(|it| (it.relay, it.address.unwrap_or_else(|| it.relay.to_string()))).collect()
    }

    fn rejections(&self) -> Vec<Problem> {
        let answers = self.answers.lock();
        answers.iter().filter_map(|(address, answer)| rejected(address, answer.as_ref().err()?)).collect()
    }

    fn authority_at_risk(&self, names: &Names) -> Option<Problem> {
        if !self.uses_authority() || self.admits_own_user() || names.len() < 2 {
            return None;
        }
        let has_key = |relay: RelayId| self.details(relay).is_some_and(|details| details.has_authority);
        let holders: Vec<&String> =
            names.iter().filter(|(relay, _)| has_key(**relay)).map(|it| it.1).collect();
        let who = match holders.as_slice() {
            [] => "No linked relay is".to_owned(),
            [only] => format!("Only the relay {only} is"),
            _ => return None,
        };
        let message = format!(
            "{who} known to have the key of the certificate authority. Without the key, no relay can get or renew a certificate."
        );
        let remedy = "Start all relays with the same link in --join, with https:// and &ca=. They then pass the key on.";
        Some(problem(ProblemCode::AuthorityAtRisk, message, remedy))
    }

    pub(super) fn unsafe_settings(&self) -> Vec<Problem> {
        self.options.unsafe_settings.iter().cloned().chain(self.risk_of_join()).collect()
    }

    /// A relay without a cluster has nothing to lose by its `--join`, and its status says whom it waits for.
    pub(super) fn reported_settings(&self) -> Vec<Problem> {
        match self.hub.cluster_of(&self.options.room) {
            Some(_) => self.unsafe_settings(),
            None => self.options.unsafe_settings.clone(),
        }
    }

    fn risk_of_join(&self) -> Option<Problem> {
        // A replaced relay is listed twice for a moment.
        let relays = self.names().into_values().collect::<BTreeSet<String>>().len();
        let answers = self.answers.lock();
        let leads_here = |address: &str| match answers.get(address) {
            Some(Ok(relay)) => *relay == self.me(),
            Some(Err(rejection)) => *rejection == Rejection::SharedAddress,
            None => false,
        };
        let join = &self.options.join;
        let others = join.iter().filter(|address| !leads_here(address)).count();
        risk_of_join(!join.is_empty(), others, relays)
    }
}

fn rejected(address: &str, rejection: &Rejection) -> Option<Problem> {
    let cannot_link = format!("This relay cannot link to {address}: {rejection}.");
    let (code, message) = match rejection {
        // That is a `--join` that names only this relay.
        Rejection::SharedAddress => return None,
        Rejection::OtherSecret => (ProblemCode::OtherSecret, cannot_link),
        Rejection::RevokedSecret => (
            ProblemCode::OtherSecret,
            format!("The secret of this relay has been revoked, so {address} refuses it."),
        ),
        _ => (ProblemCode::LinkRefused, cannot_link),
    };
    Some(problem(code, message, rejection.remedy()))
}

/// An empty relay waits only for those in its `--join`. Unless they and the relay are a majority, they may all have lost their disks while
/// the cluster continues. `others`: the other relays in `--join`; `relays`: all known ones.
fn risk_of_join(has_join: bool, others: usize, relays: usize) -> Option<Problem> {
    let remedy = "Restart it with all relays in --join: `wordraft link --all` prints that link.";
    if has_join && others == 0 {
        let message = "--join names only this relay itself. With an empty folder, it waits until another relay links to it.";
        let remedy = format!("{remedy} If it is the only relay, leave --join out.");
        return Some(unsafe_setting(message, &remedy));
    }
    let with_itself = others + 1;
    if 2 * with_itself > relays {
        return None;
    }
    let message = match others {
        0 => "This relay is one of several, and has no --join. If it lost its disk, it would found a second cluster.".to_owned(),
        _ => format!(
            "--join names only {others} of the {} other relays. If this relay and those lost their disks, they could found a second cluster.",
            relays - 1
        ),
    };
    Some(unsafe_setting(message, remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_join_is_safe_if_it_names_a_majority_together_with_the_relay() {
        for (has_join, others, relays, expected) in [
            (false, 0, 1, None),
            (false, 0, 2, Some("has no --join")),
            (true, 0, 1, Some("only this relay itself")),
            (true, 0, 3, Some("only this relay itself")),
            (true, 2, 1, None),
            (true, 1, 3, None),
            (true, 1, 4, Some("only 1 of the 3")),
            (true, 1, 5, Some("only 1 of the 4")),
            (true, 2, 5, None),
        ] {
            let message = risk_of_join(has_join, others, relays).map(|problem| problem.message);
            assert_eq!(message.is_some(), expected.is_some(), "{others} of {relays}: {message:?}");
            assert!(message.unwrap_or_default().contains(expected.unwrap_or_default()));
        }
    }
}
