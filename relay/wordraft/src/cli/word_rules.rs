//! `wordraft word-rules`.

use super::failure::Failure;
use super::output::Output;
use super::shared_options::ModeParser;
use super::{Global, client};
use api::WordRules;
use api::client::{Method, Request};
use words::Mode;

/// Show or set the word rules of the room
///
/// The page, commands, routes and packages use them unless they are given others, as with --mode. Finished counts keep their own.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The new rules, such as 'words,elision' for French. A room starts with 'words'
    #[arg(value_parser = ModeParser)]
    mode: Option<Mode>,
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let request = match arguments.mode {
        Some(mode) => Request::new(Method::PUT, "word-rules").json(&WordRules { mode }),
        None => Request::get("word-rules"),
    };
    let rules: WordRules = client::of(&global.relay)?.fetch(request).await?;
    if output.is_json() { output.json(&rules) } else { output.line(rules.mode) }
}
