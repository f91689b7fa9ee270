//! The texts of a question: files that this process reads on all cores, or texts on the cluster.

use super::client::Client;
use super::cluster_job::check_number;
use super::count::ModeParser;
use super::failure::Failure;
use super::name_fields;
use super::reading::Reading;
use super::table_file::TableFile;
use super::{fields, input, upload};
use api::{DescribedText, Options, RefusedFile, Submission};
use local::{Files, Input, NamePattern};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use words::Mode;

#[derive(Debug, clap::Args)]
pub struct CorpusArguments {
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
    #[arg(long, default_value_t, value_parser = ModeParser)]
    pub mode: Mode,
    #[command(flatten)]
    reading: Reading,
    #[arg(long, value_name = "PATTERN", requires = "files", help = name_fields::HELP, value_parser = name_fields::parse)]
    fields: Option<NamePattern>,
}

/// The ids of more texts would not fit into a URL, so they are counted, and the id of that job stands for them.
const NAMED_MAX: usize = 3_000;

impl CorpusArguments {
    fn inputs(&self) -> Result<Vec<Input>, Failure> {
        input::all_or_suggest(self.files.clone(), "--documents")
    }

    /// Notes which texts these are, and how they are read.
    pub fn describe(&self, file: &mut TableFile) {
        file.note("word rules", &self.mode);
        file.note("filter", &self.documents);
        self.reading.parameters().iter().for_each(|(name, value)| file.note(name, value));
        file.note(
            "files",
            &self.files.iter().map(|path| path.to_string_lossy()).collect::<Vec<_>>().join(", "),
        );
    }

    /// Runs `ask` on the files in this process.
    pub fn locally<T>(
        &self,
        ask: impl FnOnce(&Files) -> Result<T, local::Error>,
    ) -> Result<(T, Vec<RefusedFile>), Failure> {
        let mut settings = self.reading.settings(self.mode, self.threads);
        settings.0.fields.clone_from(&self.fields);
        tokio::task::block_in_place(|| input::read("searching", self.inputs()?, settings, ask))
    }

    /// The parameters that name the texts on the cluster. Files are sent there first.
    pub async fn on_cluster(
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
        let (names, mut sent, mut described) = (local::document_names(&inputs), Vec::new(), Vec::new());
        let refused = upload::all(client, &inputs, names, &self.reading, false, |input, uploaded| {
            let (id, path) = (uploaded.document.id, input.path_of(&uploaded.document.name));
            let fields = self.fields.iter().map(|pattern| name_fields::fields(pattern, path));
            described.extend(fields.map(|fields| DescribedText { text: id.to_string(), fields }));
            sent.push(id);
            Ok(())
        })
        .await?;
        if sent.is_empty() {
            super::reading::check_refused(&refused)?;
        }
        fields::describe(client, described).await?;
        // An archive can contain many texts.
        check_number(sent.len())?;
        let which = if sent.len() <= NAMED_MAX {
            sent.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
        } else {
            let options = Options { mode: self.mode, top: 0, verify: 1, sequence: 1 };
            client.submit(&Submission { documents: sent, options }).await?.to_string()
        };
        parameters.push(("documents", which));
        Ok((parameters, refused))
    }
}
