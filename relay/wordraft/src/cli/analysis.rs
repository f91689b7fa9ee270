//! The options for word forms, regular expressions and parts, of which each question takes some.

use super::failure::Failure;
use clap::{ArgMatches, Args as _, Command};
use local::{Input, read_list, stop_list};
use questions::Analysis;

/// Adds the options with these names.
pub fn augment(command: Command, names: &[&str]) -> Command {
    let all = Analysis::augment_args(Command::new("analysis"));
    command.args(all.get_arguments().filter(|option| names.contains(&option.get_id().as_str())).cloned())
}

/// Reads those options.
pub fn parsed(matches: &ArgMatches, names: &[&str]) -> Analysis {
    let [forms, lemmas, parts, headings] = ["forms", "lemmas", "parts", "headings"]
        .map(|name| names.contains(&name).then(|| matches.get_one::<String>(name).cloned()).flatten());
    let [regex, names] = ["regex", "names"].map(|name| names.contains(&name) && matches.get_flag(name));
    Analysis { forms, lemmas, lemma_list: None, unstemmed: None, regex, names, parts, headings }
}

/// Loads its lists.
pub fn loaded(analysis: Analysis) -> Result<Analysis, Failure> {
    let lemma_list = analysis.lemmas.as_ref().map(|path| read_list(Input::file(path.into()))).transpose()?;
    Ok(Analysis { lemma_list, unstemmed: analysis.forms.as_deref().and_then(stop_list), ..analysis })
}
