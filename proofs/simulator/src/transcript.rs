//! A readable transcript of all members' steps, in the format of `wordraft replay`.

use base::ids::NodeId;
use base::time::Time;
use node::recording::{Transcriber, TranscriptLine};
use node::wire::session::Profile;
use node::{Input, Inspection, Ready};
use simulation::START;
use std::fmt::Write as _;

#[derive(Default)]
pub struct Transcript {
    wanted: bool,
    lines: String,
    /// In order of joining.
    nodes: Vec<(NodeId, Profile)>,
    tellers: Vec<Transcriber>,
}

impl Transcript {
    pub fn new(wanted: bool) -> Transcript {
        Transcript { wanted, ..Transcript::default() }
    }

    pub fn is_wanted(&self) -> bool {
        self.wanted
    }

    /// What the next member will be called.
    pub fn next_name(&self) -> String {
        format!("n{}", self.nodes.len() + 1)
    }

    pub fn meet(&mut self, node: NodeId, profile: &Profile) {
        self.nodes.push((node, profile.clone()));
        self.tellers.push(Transcriber::default());
        for teller in &mut self.tellers {
            self.nodes.iter().for_each(|(node, profile)| teller.meet(*node, profile));
        }
    }

    pub fn name(&self, node: NodeId) -> String {
        let known = self.nodes.iter().find(|(known, _)| *known == node);
        known.map_or_else(|| node.to_string(), |(_, profile)| profile.name.clone())
    }

    /// Replaces node ids with names.
    pub fn with_names(&self, text: &str) -> String {
        let name = |text: String, (node, profile): &(NodeId, Profile)| {
            text.replace(&node.to_string(), &profile.name).replace(&format!("{node:?}"), &profile.name)
        };
        self.nodes.iter().fold(text.to_owned(), name)
    }

    fn teller(&mut self, node: NodeId) -> Option<&mut Transcriber> {
        let at = self.nodes.iter().position(|(known, _)| *known == node)?;
        self.tellers.get_mut(at)
    }

    /// Describes an input.
    pub fn hears(&mut self, node: NodeId, input: &Input) -> Vec<TranscriptLine> {
        let told = self.wanted.then(|| self.teller(node).map(|teller| teller.input(input)));
        told.flatten().into_iter().collect()
    }

    /// Describes the resulting output.
    pub fn does(&mut self, node: NodeId, ready: &Ready, told: &mut Vec<TranscriptLine>) {
        if self.wanted
            && let Some(teller) = self.teller(node)
        {
            told.extend(teller.output(ready));
        }
    }

    /// Writes the step with the node's new state. Routine inputs without effect are omitted.
    pub fn stands(&mut self, at: Time, node: NodeId, seen: &Inspection, mut told: Vec<TranscriptLine>) {
        if !self.wanted {
            return;
        }
        told.extend(self.teller(node).and_then(|teller| teller.standing(seen)));
        if told.iter().all(|told| told.is_routine) {
            return;
        }
        let name = self.name(node);
        let lines = told.into_iter().enumerate().filter(|(line, told)| *line == 0 || !told.is_routine);
        for (line, told) in lines {
            match line {
                0 => self.line(at, || format!("{name}  {}", told.text)),
                _ => self.lines.push_str(&format!("{:>20}{}\n", "", told.text)),
            }
        }
    }

    pub fn line(&mut self, at: Time, text: impl FnOnce() -> String) {
        if self.wanted {
            let micros = at.since(START).as_micros();
            let text = self.with_names(&text());
            let _infallible =
                writeln!(self.lines, "{:>4}.{:06}  {text}", micros / 1_000_000, micros % 1_000_000);
        }
    }

    pub fn take(self) -> String {
        self.lines
    }
}
