//! `wordraft words`, `find`, `collocates`, `dispersion` and `variety`: questions about words in texts, which are files here or stored on the
//! cluster.

mod collocates;
mod concordance;
mod dispersion;
mod find;
mod local;
mod variety;
mod words;

pub use collocates::{Collocates, collocates};
pub use dispersion::{Dispersion, dispersion};
pub use find::{Find, find};
pub use variety::{Variety, variety};
pub use words::{Words, words};

use super::client::Client;
use super::count::mode_parser;
use super::failure::{Failure, Kind};
use super::input::{self, Input};
use super::output::{Output, printable};
use super::reading::Reading;
use super::table_file::TableFile;
use super::upload;
use ::search::{Query, QueryError};
use ::words::Mode;
use serde::Serialize;
use server::api::RefusedFile;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use tables::Sheet;

/// What is searched.
#[derive(Debug, clap::Args)]
pub struct Texts {
    /// Files, directories, or patterns such as 'docs/**/*.txt'; - reads standard input. The cluster stores them for a day. Without files, all
    /// stored texts are searched
    #[arg(value_name = "FILE", help_heading = None)]
    files: Vec<PathBuf>,
    /// Search only these stored texts: ids, names, or conditions such as 'author=Jane Austen & year<1815'
    #[arg(long, value_name = "TEXTS", conflicts_with_all = ["files", "local"])]
    documents: Option<String>,
    /// Search files in this process, without a cluster
    #[arg(long, requires = "files")]
    pub local: bool,
    /// Number of threads for --local [default: one per core]
    #[arg(long, value_name = "N", requires = "local")]
    threads: Option<NonZeroUsize>,
    /// Word rules, as for `wordraft count`
    #[arg(long, default_value_t, value_parser = mode_parser())]
    mode: Mode,
    #[command(flatten)]
    reading: Reading,
}

/// Texts that one question can name: more of them would not fit into its address.
const NAMED_MAX: usize = 3_000;

impl Texts {
    fn inputs(&self) -> Result<Vec<Input>, Failure> {
        input::all(self.files.clone()).map_err(|failure| match failure.kind() {
            Kind::NotFound => failure.hint("check the path, or use --documents for stored texts"),
            _ => failure,
        })
    }

    fn query(&self, phrase: &str) -> Result<Query, Failure> {
        Query::new(self.mode, phrase).map_err(|error| {
            Failure::usage(error.to_string()).hint(match error {
                QueryError::NoWord => {
                    "use one or more words. '*' matches any letters, '?' one letter, and '|' either side"
                }
                QueryError::TooLong { .. } => "search for a shorter phrase",
            })
        })
    }

    /// The parameters that name the texts on the cluster. Files are sent there first.
    async fn on_cluster(
        &self,
        client: &Client,
    ) -> Result<(Vec<(&'static str, String)>, Vec<RefusedFile>), Failure> {
        let mut parameters = vec![("mode", self.mode.to_string())];
        if self.files.is_empty() {
            if let [(option, _), ..] = self.reading.parameters()[..] {
                return Err(Failure::usage(format!("--{option} is for files, but there are none"))
                    .hint("it has no effect on stored texts. Add files to search them instead"));
            }
            parameters.extend(self.documents.clone().map(|documents| ("documents", documents)));
            return Ok((parameters, Vec::new()));
        }
        let inputs = self.inputs()?;
        check_number(inputs.len())?;
        let (names, mut sent) = (input::document_names(&inputs), Vec::new());
        let refused = upload::all(client, &inputs, names, &self.reading, false, |_, document| {
            sent.push(document.document.id.to_string());
            Ok(())
        })
        .await?;
        if sent.is_empty() {
            super::reading::check_refused(&refused)?;
        }
        // Archives have several.
        check_number(sent.len())?;
        parameters.push(("documents", sent.join(",")));
        Ok((parameters, refused))
    }
}

/// A table goes into the file that was asked for, and otherwise to whoever reads the standard output. JSON is printed in any case.
fn answer<L: Serialize>(
    list: &L,
    file: Option<TableFile>,
    sheet: impl FnOnce(&L) -> Sheet<'_>,
    write: impl FnOnce(&L, &mut Output) -> Result<(), Failure>,
    output: &mut Output,
) -> Result<(), Failure> {
    let is_for_people = file.is_none() && !output.is_json();
    file.map_or(Ok(()), |file| file.write_sheet(&sheet(list), list))?;
    match is_for_people {
        true => write(list, output),
        false if output.is_json() => output.json(list),
        false => Ok(()),
    }
}

const NO_WORDS: &str = "these texts have no words";

fn nowhere(phrase: &str) -> String {
    format!("\"{}\" does not occur in these texts", printable(phrase))
}

fn check_number(texts: usize) -> Result<(), Failure> {
    if texts <= NAMED_MAX {
        return Ok(());
    }
    Err(Failure::usage(format!("{texts} texts are too many for one question, which can have {NAMED_MAX}"))
        .hint("search all stored texts, or files with --local"))
}
