//! Says in plain words what a member did in one step.

use crate::content::{ClientRequest, Content, entries};
use crate::observer::{Cause, Observation};
use crate::{Entry, MemberId, Role, State, Trace, Weight};
use base::ids::NodeId;
use raft::Refusal;
use std::collections::BTreeMap;

/// Joins items as in a sentence: "A, B and C".
pub fn list(items: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut items: Vec<String> = items.into_iter().map(|item| item.as_ref().to_owned()).collect();
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last } else { format!("{} and {last}", items.join(", ")) }
}

/// The text of a step without its subject, for one member and for several.
#[derive(Debug, PartialEq)]
pub(crate) struct Sentence {
    pub singular: String,
    pub plural: String,
    pub weight: Weight,
    pub caption: Option<String>,
}

pub(crate) struct Change<'a> {
    pub trace: &'a Trace,
    pub ids: &'a BTreeMap<NodeId, MemberId>,
    pub member: MemberId,
    pub before: &'a State,
    pub after: &'a State,
    pub observation: &'a Observation,
}

#[derive(Default)]
struct Clauses {
    all: Vec<[String; 2]>,
    caption: Option<String>,
}

impl Clauses {
    /// A word of the template may give both numbers, as in "writes|write". `{}` stands for `detail`, which may be any text.
    fn add(&mut self, template: &str, detail: &str) {
        let words = template.split(' ').map(|word| word.split_once('|').unwrap_or((word, word)));
        let (singular, plural): (Vec<&str>, Vec<&str>) = words.unzip();
        self.all.push([singular, plural].map(|words| words.join(" ").replace("{}", detail)));
    }

    fn milestone(&mut self, caption: String) {
        self.caption.get_or_insert(caption);
    }

    fn finish(self, weight: Weight) -> Option<Sentence> {
        let join = |number: usize, pronoun: &str| {
            let clauses: Vec<&str> = self.all.iter().map(|clause| clause[number].as_str()).collect();
            clauses.join(&format!(". {pronoun} ")) + "."
        };
        let weight = if self.caption.is_some() { Weight::Milestone } else { weight };
        let (singular, plural) = (join(0, "It"), join(1, "They"));
        (!self.all.is_empty()).then_some(Sentence { singular, plural, weight, caption: self.caption })
    }
}

impl Change<'_> {
    pub fn sentence(&self) -> Option<Sentence> {
        let mut clauses = Clauses::default();
        // A batch of messages would make a paragraph, so only the last of them is described.
        let causes = &self.observation.causes;
        let is_news = |cause: &&Cause| !matches!(cause, Cause::Message(_, content) if content.is_routine());
        let cause = causes.iter().rfind(is_news);
        cause.into_iter().for_each(|cause| self.cause(cause, &mut clauses));
        self.role(&mut clauses);
        self.log(&mut clauses);
        if let Some((to, Content::Forward(what))) =
            self.sent(|content| matches!(content, Content::Forward(_)))
            && !matches!(cause, Some(Cause::Left(node)) if node == to)
        {
            clauses.add("passes|pass {}", &format!("{what} to the leader, {}", self.name(*to)));
        }
        self.commit(&mut clauses);
        if !self.observation.answers.is_empty() {
            clauses.add(
                "tells|tell its|their client|clients that {}",
                &list(self.observation.answers.iter().take(3)),
            );
            clauses.milestone("answer".to_owned());
        }
        if !clauses.all.is_empty() {
            return clauses.finish(Weight::News);
        }
        match (causes.last(), self.observation.sent.first()) {
            (Some(Cause::Message(from, content)), _) => {
                let what = match content {
                    Content::Heartbeat => "a heartbeat",
                    Content::Append(..) => "a log check",
                    _ => "a response",
                };
                clauses.add("receives|receive {}", &format!("{what} from {}", self.name(*from)));
            }
            _ if self.after.saved > self.before.saved => clauses.add("finishes|finish writing to disk", ""),
            (_, Some((_, Content::Heartbeat))) => clauses.add("sends|send heartbeats", ""),
            (_, Some(_)) => clauses.add("sends|send a message again", ""),
            _ => {}
        }
        clauses.finish(Weight::Routine)
    }

    fn name(&self, node: NodeId) -> &str {
        &self.trace.members[self.ids[&node]].name
    }

    fn sent(&self, is_wanted: impl Fn(&Content) -> bool) -> Option<&(NodeId, Content)> {
        self.observation.sent.iter().find(|(_, content)| is_wanted(content))
    }

    fn cause(&self, cause: &Cause, clauses: &mut Clauses) {
        match cause {
            Cause::Message(from, content) => self.message(*from, content, clauses),
            Cause::Left(node) => {
                clauses.add("hears|hear from the relay that {} has disconnected", self.name(*node))
            }
            Cause::Request(request) => {
                let (asked, caption, waits) = match request {
                    ClientRequest::Write(write) => (format!("write {write}"), write.clone(), true),
                    ClientRequest::Read { key, is_stale: false } => {
                        (format!("read {key}"), format!("read {key}"), true)
                    }
                    ClientRequest::Read { key, .. } => {
                        (format!("read its own copy of {key}"), format!("read {key}"), false)
                    }
                };
                clauses.add("is|are asked by a client to {}", &asked);
                clauses.milestone(caption);
                let is_read = matches!(request, ClientRequest::Read { .. });
                if waits && self.after.leader.is_none() {
                    clauses.add("knows|know no leader, so the request waits", "");
                } else if waits && is_read && self.after.leads() && self.observation.answers.is_empty() {
                    clauses.add("sends|send heartbeats, to confirm that it is still the leader", "");
                }
            }
        }
    }

    fn message(&self, from: NodeId, content: &Content, clauses: &mut Clauses) {
        let (name, after) = (self.name(from), self.after);
        let response = self.observation.sent.iter().find(|(to, _)| *to == from).map(|(_, content)| content);
        let is_counted =
            after.role == self.before.role && after.role != Role::Leader && after.votes != self.before.votes;
        let tally = format!("{name}: {} of {}, counting itself", after.votes.len(), after.voters);
        match (content, response) {
            (Content::PreVote, Some(Content::PreVoteResponse { refusal: None })) => {
                clauses.add("would vote for {}", name)
            }
            (Content::PreVote, Some(Content::PreVoteResponse { refusal: Some(refusal) })) => {
                let rest = match refusal {
                    Refusal::VoteGiven => "would not vote for {}, which has not heard of the latest term",
                    Refusal::LeaderAlive => "would not vote for {}, because a leader was active a moment ago",
                    Refusal::LogBehind => "would not vote for {}, whose log is behind",
                    Refusal::Stands => {
                        "would not vote for {}, because it|they is|are asking too, and only one of them may go ahead"
                    }
                };
                clauses.add(rest, name);
            }
            (Content::Vote, Some(Content::VoteResponse { granted: true })) => {
                clauses.add("votes|vote for {}", &format!("{name} in term {}", after.term));
            }
            (Content::Vote, _) => clauses.add("does|do not vote for {}", name),
            (Content::PreVoteResponse { .. }, _) if is_counted => {
                clauses.add("has|have the support of {}", &tally)
            }
            (Content::VoteResponse { .. }, _) if is_counted => clauses.add("has|have the vote of {}", &tally),
            (Content::PreVoteResponse { .. }, _)
                if after.term > self.before.term && after.votes.is_empty() =>
            {
                clauses
                    .add("learns|learn that term {} has begun, and will try again", &after.term.to_string());
            }
            (_, Some(Content::StaleTerm)) => {
                clauses.add("rejects|reject the entries from {}, whose term is over", name)
            }
            (Content::Append(..), Some(Content::Rejected)) => {
                clauses.add("rejects|reject the entries from {}, which do not fit its|their log|logs", name);
            }
            (Content::Rejected, Some(Content::Append(..))) => {
                clauses.add("goes|go back to earlier entries, to find where the log of {} matches", name);
            }
            (Content::Accepted, _) => self.acknowledgement(self.ids[&from], clauses),
            (Content::Forward(what), _) => clauses.add("receives|receive {}", &format!("{what} from {name}")),
            (Content::TimeoutNow, _) => clauses.add("is|are asked by {} to take over", name),
            (Content::Snapshot, _) if !after.leads() => {
                clauses.add("receives|receive a snapshot from {}", name)
            }
            _ => {}
        }
    }

    /// Acknowledgements of entries that are already committed are routine.
    fn acknowledgement(&self, from: MemberId, clauses: &mut Clauses) {
        let matched =
            |state: &State| state.matched.iter().find(|(it, _)| *it == from).map(|(_, index)| *index);
        let index = matched(self.after)
            .filter(|index| Some(*index) > matched(self.before) && *index > self.before.commit);
        let Some(entry) = index.and_then(|index| self.after.entry(index)) else { return };
        let copies = 1 + self.after.matched.iter().filter(|(_, index)| *index >= entry.index).count();
        let (name, voters) = (&self.trace.members[from].name, self.after.voters);
        clauses.add(
            "learns|learn that {}",
            &format!("{name} has {}: {copies} of {voters} copies", entries([entry])),
        );
    }

    fn role(&self, clauses: &mut Clauses) {
        let (before, after, name) = (self.before, self.after, &self.trace.members[self.member].name);
        let term = after.term.to_string();
        if before.role == Role::Leader && (after.role != Role::Leader || after.term > before.term) {
            let why = if after.term > before.term {
                ", because term {} has begun"
            } else if self.observation.is_disk_stalled {
                ", because its|their disk has stalled"
            } else {
                ", because it|they has|have not heard from a majority"
            };
            clauses.add(&format!("steps|step down{why}"), &term);
            clauses.milestone(format!("{name} steps down"));
        }
        if self.sent(|content| *content == Content::PreVote).is_some() {
            clauses
                .add("hears|hear from no leader, so it|they asks|ask who would support it|them in an election (a pre-vote)", "");
        } else if self.sent(|content| *content == Content::Vote).is_some() {
            let rest = if before.role == Role::PreCandidate {
                "has|have the support of a majority, and starts|start the election for term {}"
            } else {
                "starts|start the election for term {}"
            };
            clauses.add(rest, &term);
        }
        if after.role == Role::Leader && (before.role != Role::Leader || after.term > before.term) {
            let how = match after.voters {
                1 => "as the only voter".to_owned(),
                _ => format!("with the votes of {}", self.trace.names(&after.votes)),
            };
            clauses.add("wins|win term {}", &format!("{term} {how}"));
            clauses.milestone(format!("{name} leads"));
        } else if let Some(leader) =
            after.leader.filter(|leader| (Some(*leader), after.term) != (before.leader, before.term))
        {
            clauses.add("follows|follow {}", &format!("{} in term {term}", self.trace.members[leader].name));
        }
    }

    fn log(&self, clauses: &mut Clauses) {
        let (before, after) = (&self.before.log, &self.after.log);
        if std::rc::Rc::ptr_eq(before, after) {
            return;
        }
        let lacks = |log: &[Entry], entry: &Entry| {
            !log.iter().any(|it| (it.index, it.term) == (entry.index, entry.term))
        };
        // Older entries are only out of view.
        let first = after.first().map_or(u64::MAX, |entry| entry.index);
        let removed: Vec<&Entry> =
            before.iter().filter(|entry| entry.index >= first && lacks(after, entry)).collect();
        if let Some(entry) = removed.first() {
            clauses.milestone(format!("{} removed", entry.label));
            clauses.add("removes|remove {}, which the leader does not have", &entries(removed));
        }
        let added: Vec<&Entry> = after.iter().filter(|entry| lacks(before, entry)).collect();
        if !added.is_empty() {
            let again = if added.iter().all(|entry| entry.is_duplicate) { " again" } else { "" };
            let sends = match (self.after.leads(), added.len()) {
                (false, _) => "",
                (true, 1) => ", and sends|send it to the others",
                (true, _) => ", and sends|send them to the others",
            };
            clauses.add(&format!("writes|write {{}} to its|their log|logs{again}{sends}"), &entries(added));
        }
    }

    fn commit(&self, clauses: &mut Clauses) {
        let is_new = |entry: &&Entry| (self.before.commit + 1..=self.after.commit).contains(&entry.index);
        let committed: Vec<&Entry> = self.after.log.iter().filter(is_new).collect();
        if committed.is_empty() {
            return;
        }
        if !self.after.leads() {
            return clauses.add("marks|mark {} as committed", &entries(committed));
        }
        if let Some(write) = committed.iter().rfind(|entry| entry.is_write()) {
            clauses.milestone(format!("{} committed", write.label));
        }
        clauses.add("commits|commit {}", &entries(committed));
    }
}
