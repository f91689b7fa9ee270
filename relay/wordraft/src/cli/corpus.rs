//! The texts of a question: files that this process reads on all cores, or texts on the cluster.

use super::client::Client;
use super::cluster_job::{self, check_number};
use super::count::{all_texts, mode_parser};
use super::failure::{Failure, Kind};
use super::input::{self, Input};
use super::name_fields::{self, NamePattern};
use super::pieces::Pieces;
use super::reading::Reading;
use super::{fields, local, progress, texts, upload};
use indicatif::ProgressBar;
use node::state_machine::TextFields;
use node::storage::ReadBuffer;
use parking_lot::Mutex;
use questions::{Corpus, Error, Scan, Text};
use search::{Segment, Segmenter};
use server::api::{DescribedText, Options, RefusedFile, Submission};
use server::service::{sort_key, value_of};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use words::{Mode, Table};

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
    #[arg(long, default_value_t, value_parser = mode_parser())]
    pub mode: Mode,
    #[command(flatten)]
    reading: Reading,
    #[arg(long, value_name = "PATTERN", requires = "files", help = name_fields::HELP)]
    fields: Option<NamePattern>,
}

/// The ids of more texts would not fit into a URL, so they are counted, and the id of that job stands for them.
const NAMED_MAX: usize = 3_000;

impl CorpusArguments {
    fn inputs(&self) -> Result<Vec<Input>, Failure> {
        input::all(self.files.clone()).map_err(|failure| match failure.kind() {
            Kind::NotFound => failure.hint("check the path, or use --documents for stored texts"),
            _ => failure,
        })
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
        let (names, mut sent, mut described) = (input::document_names(&inputs), Vec::new(), Vec::new());
        let refused = upload::all(client, &inputs, names, &self.reading, false, |input, uploaded| {
            let (id, path) = (uploaded.document.id, input.path_of(&uploaded.document.name));
            let fields = self.fields.iter().map(|pattern| pattern.fields(path));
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
            cluster_job::submit(client, &Submission { documents: sent, options }).await?.to_string()
        };
        parameters.push(("documents", which));
        Ok((parameters, refused))
    }
}

/// The corpus of `--local`.
pub struct Files<'a> {
    pub arguments: &'a CorpusArguments,
    /// Files that a scan skipped because they have no readable text.
    pub refused: Mutex<Vec<RefusedFile>>,
    /// The fields of each text of the last scan.
    pub fields: Mutex<Vec<Arc<TextFields>>>,
}

impl Corpus for Files<'_> {
    type Error = Failure;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.arguments.mode
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, Failure> {
        let (CorpusArguments { threads, reading, .. }, inputs) = (self.arguments, self.arguments.inputs()?);
        let threads = local::threads(*threads);
        let progress = &progress::bytes("searching", inputs.iter().map(Input::bytes).sum());
        let results = local::for_each(&inputs, threads, |input, threads| {
            let search = |pieces: &Pieces, threads| {
                let (state, segmenter) = (begin(None), Some(Segmenter::new(&scan.query, scan.span)));
                let source = Source { input, pieces, segmenter, buffer: ReadBuffer::new(), progress };
                source.for_each(threads, &|segment| add(&state, segment))?;
                Ok(state)
            };
            texts::for_each(input, reading, threads, search, &end)
        });
        progress.finish_and_clear();
        let (mut results, refused) = all_texts(&inputs, results?);
        *self.refused.lock() = refused;
        results.sort_by_cached_key(|(name, _)| sort_key(name));
        let (mut texts, mut all_fields) = (Vec::new(), Vec::new());
        for (name, text) in results {
            let named = self.arguments.fields.iter().flat_map(|pattern| pattern.fields(&text.name));
            let fields: Arc<TextFields> = Arc::new(text.about.fields.into_iter().chain(named).collect());
            all_fields.push(fields.clone());
            texts.push((Text { id: text.name, name, fields }, text.made?));
        }
        *self.fields.lock() = all_fields;
        Ok(texts)
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Failure> {
        let values: Vec<_> =
            self.fields.lock().iter().map(|fields| value_of(fields, name).cloned()).collect();
        if !values.is_empty() && values.iter().all(Option::is_none) {
            return Err(Failure::usage(format!("none of these texts has the field \"{name}\" for --by"))
                .hint("take fields from the file names, as with --fields 'author year'"));
        }
        Ok(values)
    }
}

/// A text, which threads read in turn.
struct Source<'a> {
    input: &'a Input,
    pieces: &'a Pieces,
    /// `None` once the text has ended.
    segmenter: Option<Segmenter>,
    buffer: Box<ReadBuffer>,
    progress: &'a ProgressBar,
}

impl Source<'_> {
    fn for_each(
        self,
        threads: usize,
        add: &(dyn Fn(&Segment) -> Result<(), Error> + Sync),
    ) -> Result<(), Failure> {
        let (input, pieces, source) = (self.input, self.pieces, Mutex::new(self));
        let work = || loop {
            let Some(segment) = source.lock().next()? else { return Ok(()) };
            add(&segment).inspect_err(|_| pieces.end()).map_err(|error| unsearchable(input, &error))?;
        };
        std::thread::scope(|scope| {
            let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
            work()?;
            others.into_iter().try_for_each(|other| other.join().expect("searching does not panic"))
        })
    }

    fn next(&mut self) -> Result<Option<Segment>, Failure> {
        while let Some(segmenter) = &mut self.segmenter {
            let piece = self.pieces.next(&mut self.buffer);
            let piece = piece.map_err(|error| Failure::input(self.input.name(), &error))?;
            let Some((_, bytes)) = piece else { return Ok(self.segmenter.take().map(Segmenter::finish)) };
            self.progress.inc(bytes.len() as u64);
            if let Some(segment) = segmenter.push(bytes).map_err(|error| unsearchable(self.input, &error))? {
                return Ok(Some(segment));
            }
        }
        Ok(None)
    }
}

fn unsearchable(input: &Input, error: &impl std::fmt::Display) -> Failure {
    Failure::failed(format!("{} cannot be searched: {error}", input.name()))
}
