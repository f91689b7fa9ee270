//! The texts of a question: files that this process reads on all cores, or texts on the cluster.

use super::client::Client;
use super::cluster_job::check_number;
use super::failure::Failure;
use super::fields::{Fields, Place};
use super::reading::Reading;
use super::table_file::TableFile;
use super::{input, name_fields, upload};
use api::client::Upload;
use api::{Options, RefusedFile, Submission};
use local::{Files, Input, NamePattern};
use questions::Common;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use words::Mode;

#[derive(Debug, clap::Args)]
pub struct CorpusArguments {
    /// Files, directories, or patterns such as 'docs/**/*.txt'; - reads standard input. The cluster stores them for a day. Without files, all
    /// stored texts are searched
    #[arg(value_name = "FILE", help_heading = None)]
    pub files: Vec<PathBuf>,
    /// Search files in this process, without a cluster
    #[arg(long, requires = "files")]
    pub local: bool,
    /// Number of threads for --local [default: one per core]
    #[arg(long, value_name = "N", requires = "local")]
    threads: Option<NonZeroUsize>,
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
        for (name, value) in self.reading.parameters() {
            file.note(name, &value);
        }
        file.note(
            "files",
            &self.files.iter().map(|path| path.to_string_lossy()).collect::<Vec<_>>().join(", "),
        );
    }

    /// Runs `ask` on the files in this process.
    pub fn locally<T>(
        &self,
        mode: Mode,
        ask: impl FnOnce(&Files) -> Result<T, local::Error>,
    ) -> Result<(T, Vec<RefusedFile>), Failure> {
        let settings = self.reading.local(mode, self.threads, self.fields.clone())?;
        tokio::task::block_in_place(|| input::read("searching", self.inputs()?, settings, ask))
    }

    /// Sends any files to the cluster, and makes them the selection. Returns the unreadable ones.
    pub async fn on_cluster(
        &self,
        client: &Client,
        common: &mut Common,
    ) -> Result<Vec<RefusedFile>, Failure> {
        check_selection(&self.files, common)?;
        if self.files.is_empty() {
            self.reading.check_unused()?;
            return Ok(Vec::new());
        }

        let inputs = self.inputs()?;
        check_number(inputs.len())?;
        let names = local::document_names(&inputs);
        let mut sent = Vec::new();
        let fields = Fields::of_names(self.fields.clone());
        let send =
            async |input: &Input, file: Upload<'_>| fields.store(client, input, file, Place::default()).await;
        let refused = upload::all(send, &inputs, names, &self.reading, false, |added| {
            sent.extend(added.into_documents().iter().map(|text| text.document.id));
            Ok(())
        })
        .await?
        .refused_only()?;
        if sent.is_empty() {
            super::reading::check_refused(&refused)?;
        }

        // An archive can contain many texts.
        check_number(sent.len())?;
        let which = if sent.len() <= NAMED_MAX {
            sent.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
        } else {
            let options = Options { mode: common.mode, top: 0, verify: 1, sequence: 1 };
            client.submit(&Submission { documents: sent, options }).await?.to_string()
        };
        common.documents = Some(which.as_str().into());
        Ok(refused)
    }
}

/// A cluster selects among all its texts, not among those of one upload.
pub fn check_selection(files: &[PathBuf], common: &Common) -> Result<(), Failure> {
    if !files.is_empty() && common.documents.is_some() {
        return Err(Failure::usage("--documents cannot be used with files that go to the cluster")
            .hint("add --local to select among the files, or leave them out to select stored texts"));
    }
    Ok(())
}
