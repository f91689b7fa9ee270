//! Lists and answers the doubts that a project leaves open in its room, by commands and in the project's own terminal.

use crate::cli::client::Client;
use crate::cli::documents;
use crate::cli::failure::Failure;
use crate::cli::link::Link;
use crate::cli::output::{self, Output, printable};
use crate::cli::size::counted;
use crate::cli::text_table::{self, left};
use api::client::{Method, Request};
use api::{DoubtAnswer, DoubtAnswered, DoubtList, DoubtReason, DoubtView};
use base::ids::DocumentId;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal as _};
use std::sync::mpsc::{self, Receiver, TryRecvError};

const ROUTE: &str = "project/doubts";

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum YesOrNo {
    /// The file continues or replaces the stored text, or a deleted table counts again
    Yes,
    /// They are different texts, or a deleted table stays out
    No,
}

pub async fn list(client: &Client, output: &mut Output) -> Result<(), Failure> {
    let list: DoubtList = client.get(ROUTE).await?;
    if output.is_json() {
        return output.json(&list);
    }

    let rows =
        list.doubts.iter().map(|doubt| [left("id", doubt.id), left("question", printable(&doubt.question))]);
    text_table::write(rows, "The project has no open doubts.", output)?;
    if list.total > list.doubts.len() {
        print_message!("{} more are listed once these have been answered.", list.total - list.doubts.len());
    }
    Ok(())
}

pub async fn dismiss(client: &Client, output: &mut Output) -> Result<(), Failure> {
    let done: DoubtAnswered = client.fetch(Request::new(Method::DELETE, ROUTE)).await?;
    if output.is_json() {
        return output.json(&done);
    }
    output.line(format_args!("Dismissed {}", counted(done.answered as u64, "doubt")))
}

/// `successor` is the id or the name of a missing file's new version.
pub async fn answer(
    client: &Client,
    id: DocumentId,
    reply: YesOrNo,
    successor: Option<&str>,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut answer = DoubtAnswer { id, yes: reply == YesOrNo::Yes, successor: None };
    if let Some(which) = successor {
        answer.successor = Some(find_successor(client, id, which).await?);
    }

    let answered = send(client, &answer).await?;
    if output.is_json() { output.json(&answered) } else { Ok(()) }
}

/// A candidate comes first, since a selection would take the name of a table for its rows.
async fn find_successor(client: &Client, doubt: DocumentId, which: &str) -> Result<DocumentId, Failure> {
    let list: DoubtList = client.get(ROUTE).await?;
    let mut candidates = list.doubts.iter().filter(|open| open.id == doubt).flat_map(|open| &open.candidates);
    if let Some(id) = candidates.find(|text| text.name == which).map(|text| text.id).or(which.parse().ok()) {
        return Ok(id);
    }

    match &documents::chosen_once(client, which).await?[..] {
        [only] => Ok(only.id),
        _ => Err(Failure::usage(format!("\"{}\" is not one text", printable(which))).hint("give its id")),
    }
}

async fn send(client: &Client, answer: &DoubtAnswer) -> Result<DoubtAnswered, Failure> {
    let answered: DoubtAnswered = client.fetch(Request::new(Method::PATCH, ROUTE).json(answer)).await?;
    for note in &answered.notes {
        print_message!("Note: {}", printable(note));
    }
    Ok(answered)
}

/// Asks in the terminal of a running project, without holding that up.
#[derive(Default)]
pub struct Asking {
    /// The open doubts that have been printed.
    shown: BTreeSet<DocumentId>,
    /// The doubts that the user has put off, or whose answers have failed.
    put_off: BTreeSet<DocumentId>,
    /// The doubt whose prompt is on the screen, with the line that will answer it.
    prompted: Option<(DoubtView, Receiver<String>)>,
    /// Whether a table was waiting at the last look. An answer on the page then gives the project work.
    pub has_waiting_table: bool,
}

impl Asking {
    /// Prints the doubts that are new, and prompts for one if somebody can answer.
    pub async fn ask(&mut self, client: &Client, link: &Link) -> Result<(), Failure> {
        let DoubtList { doubts, .. } = client.get(ROUTE).await?;
        let can_prompt = can_prompt();
        for doubt in doubts.iter().filter(|doubt| !can_prompt && !self.shown.contains(&doubt.id)) {
            print_message!("{}", printable(&doubt.question));
            print_how_to_answer(doubt, link);
        }
        self.shown = doubts.iter().map(|doubt| doubt.id).collect();
        self.has_waiting_table = doubts.iter().any(|doubt| doubt.kind != DoubtReason::MissingFile);

        let is_current = |(prompted, _): &(DoubtView, _)| doubts.contains(prompted);
        if !can_prompt || self.prompted.as_ref().is_some_and(is_current) {
            return Ok(());
        }
        if let Some(next) = doubts.into_iter().find(|doubt| !self.put_off.contains(&doubt.id)) {
            // One thread at a time reads the terminal. A line that it has read already was meant for another prompt, and is dropped.
            let reading =
                self.prompted.take().filter(|(_, line)| line.try_recv() == Err(TryRecvError::Empty));
            let line = reading.map_or_else(read_line, |(_, line)| line);
            prompt(&next);
            self.prompted = Some((next, line));
        }
        Ok(())
    }

    /// Sends the answer that the user has typed, if there is one. Returns whether the prompt has ended.
    pub async fn take_answer(&mut self, client: &Client, link: &Link) -> bool {
        let Some((doubt, receiver)) = self.prompted.take() else { return false };
        let line = match receiver.try_recv() {
            Ok(line) => line,
            Err(TryRecvError::Disconnected) => String::new(),
            Err(TryRecvError::Empty) => {
                self.prompted = Some((doubt, receiver));
                return false;
            }
        };
        if !self.shown.contains(&doubt.id) {
            return true;
        }

        let Some(answer) = answer_in(&line, &doubt) else {
            self.put_off.insert(doubt.id);
            print_how_to_answer(&doubt, link);
            return true;
        };
        if let Err(failure) = send(client, &answer).await {
            self.put_off.insert(doubt.id);
            failure.report(false);
        }
        true
    }
}

fn has_choice(doubt: &DoubtView) -> bool {
    doubt.kind == DoubtReason::MissingFile && doubt.candidates.len() != 1
}

fn print_how_to_answer(doubt: &DoubtView, link: &Link) {
    let yes = if has_choice(doubt) { "yes --successor FILE" } else { "yes" };
    print_message!(
        "Answer on the page, or run: wordraft documents answer --room {} {} {yes} (or no)",
        link.room(),
        doubt.id
    );
}

fn prompt(doubt: &DoubtView) {
    print_message!("{}", printable(&doubt.question));
    if !has_choice(doubt) {
        return output::prompt("Yes, no or later? [y/n/l] ");
    }
    for (number, candidate) in (1..).zip(&doubt.candidates) {
        print_message!("  {number}: {}", printable(&candidate.name));
    }
    output::prompt("Its number, no or later? [number/n/l] ");
}

/// `None` if the user puts it off. A line that is not understood decides nothing either.
fn answer_in(line: &str, doubt: &DoubtView) -> Option<DoubtAnswer> {
    let mut answer = DoubtAnswer { id: doubt.id, yes: true, successor: None };
    let candidate = match line.trim().to_lowercase().as_str() {
        "n" | "no" => return Some(DoubtAnswer { yes: false, ..answer }),
        "y" | "yes" if !has_choice(doubt) => 0,
        number if has_choice(doubt) => number.parse::<usize>().ok()?.checked_sub(1)?,
        _ => return None,
    };

    // Other files may have appeared since the prompt, so the answer names the one that it has shown.
    if doubt.kind == DoubtReason::MissingFile {
        answer.successor = Some(doubt.candidates.get(candidate)?.id);
    }
    Some(answer)
}

/// The system stops a program that reads its terminal from the background.
fn can_prompt() -> bool {
    #[cfg(unix)]
    if rustix::termios::tcgetpgrp(io::stdin()).ok() != Some(rustix::process::getpgrp()) {
        return false;
    }
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

fn read_line() -> Receiver<String> {
    let (sender, line) = mpsc::channel();
    std::thread::spawn(move || {
        sender.send(io::stdin().lines().next().and_then(Result::ok).unwrap_or_default())
    });
    line
}

#[cfg(test)]
mod tests {
    use super::*;
    use api::DoubtCandidate;

    fn id(number: u8) -> DocumentId {
        DocumentId::from_bytes([number; 10])
    }

    fn doubt(kind: DoubtReason, candidates: u8) -> DoubtView {
        let candidate = |number| DoubtCandidate { id: id(number), name: String::new() };
        let candidates = (1..=candidates).map(candidate).collect();
        DoubtView { id: id(0), kind, question: String::new(), name: String::new(), candidates }
    }

    #[test]
    fn only_a_clear_line_is_an_answer() {
        let one = doubt(DoubtReason::MissingFile, 1);
        let two = doubt(DoubtReason::MissingFile, 2);
        let export = doubt(DoubtReason::SecondExport, 1);
        for (line, doubt, expected) in [
            (" Y", &one, Some((true, Some(id(1))))),
            ("no", &two, Some((false, None))),
            ("2", &two, Some((true, Some(id(2))))),
            ("yes", &export, Some((true, None))),
            ("y", &two, None),
            ("0", &two, None),
            ("3", &two, None),
            ("1", &export, None),
            ("", &one, None),
        ] {
            assert_eq!(
                answer_in(line, doubt).map(|answer| (answer.yes, answer.successor)),
                expected,
                "{line}"
            );
        }
    }
}
