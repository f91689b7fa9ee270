//! Asks what to do with files that may be versions of stored texts. The relay has decided that they are in doubt.

use super::failure::Failure;
use super::fields::Place;
use super::output::{self, printable};
use api::Replace;
use local::Input;
use std::io::{self, IsTerminal as _};

/// The most files that a question names.
const NAMED_MAX: usize = 10;

// A doc comment here would replace the command's description.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
#[group(multiple = false)]
pub struct Answer {
    /// Let each text take the place and the fields of its earlier version
    #[arg(long)]
    replace: bool,
    /// Count a text beside a stored one of which it may be a version
    #[arg(long)]
    keep_both: bool,
}

/// The command for which files are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Add,
    /// Each file replaces its own earlier text without a question.
    Open,
}

impl Answer {
    /// `is_named` says that the user has given the text another name than that of its file.
    pub fn place_of(self, input: &Input, purpose: Purpose, is_named: bool) -> Place {
        let source = input.source_id().filter(|_| !is_named);
        let replace = match purpose {
            _ if self.replace => Some(Replace::Name),
            Purpose::Open if source.is_some() => Some(Replace::File),
            // A pipe has no source, so only its name can say what it replaces.
            Purpose::Open if !self.keep_both => Some(Replace::Name),
            Purpose::Open | Purpose::Add => None,
        };

        // All texts from the standard input have one name, which therefore says nothing.
        let is_unnamed_input = input.is_standard_input() && !is_named && replace.is_none();
        Place { replace, keep_both: self.keep_both || is_unnamed_input, source, folder: None }
    }
}

/// Asks once for all `inputs`, which the relay has refused with these `doubts`. Fails if nobody can answer, or the user cancels.
pub async fn ask(doubts: &[api::Error], inputs: &[Input]) -> Result<Answer, Failure> {
    let mut lines: Vec<String> = doubts.iter().take(NAMED_MAX).map(|doubt| doubt.message.clone()).collect();
    if doubts.len() > NAMED_MAX {
        lines.push(format!("the same holds for {} more files", doubts.len() - NAMED_MAX));
    }
    let can_replace =
        doubts.iter().flat_map(|doubt| &doubt.candidates).all(|candidate| candidate.can_replace);
    let unanswered = || {
        let hint = if can_replace {
            "it was not stored. Add --replace if it is a new version, or --keep-both"
        } else {
            "it was not stored. Add --keep-both, or delete what is outdated and add --replace"
        };
        Failure::from(api::Error { message: lines.join("; "), ..doubts[0].clone() }).hint(hint)
    };

    // A pipe cannot be sent again.
    let are_files = inputs.iter().all(|input| input.size().is_some());
    if !(are_files && io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Err(unanswered());
    }

    for line in &lines {
        print_message!("{}.", printable(line));
    }
    loop {
        output::prompt(if can_replace {
            "Replace, keep both or cancel? [r/k/c] "
        } else {
            "Keep both or cancel? [k/c] "
        });
        match read_line().await.trim().to_lowercase().as_str() {
            "r" | "replace" if can_replace => return Ok(Answer { replace: true, keep_both: false }),
            "k" | "keep" | "keep both" => return Ok(Answer { replace: false, keep_both: true }),
            "c" | "cancel" | "" => return Err(unanswered()),
            _ => {}
        }
    }
}

/// Reads on its own thread, because `open` runs a relay meanwhile, which Ctrl-C must be able to stop. The line is empty after an error.
async fn read_line() -> String {
    let (sender, line) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || sender.send(io::stdin().lines().next().and_then(Result::ok)));
    line.await.ok().flatten().unwrap_or_default()
}
