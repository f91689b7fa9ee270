//! `wordraft documents`: lists, adds, prints, renames and deletes stored texts.

use super::ask::ExportArguments;
use super::client::{self, Client};
use super::doubts::{self, Answer, Purpose};
use super::failure::Failure;
use super::fields::{Fields, Place};
use super::output::{Output, printable};
use super::project::doubts::{self as project_doubts, YesOrNo};
use super::reading::{Reading, check_refused, left_out};
use super::shared_options::print_warnings;
use super::size::{counted, thousands};
use super::text_table::{self, left, right};
use super::upload::Unsent;
use super::{Global, fields, input, time, upload, versions};
use api::client::{Method, Request, Upload};
use api::{
    AddedDocument, AddedFile, Deleted, Deletion, DescribedText, DocumentList, DocumentView, MissingChunks,
    OtherVersions, Renaming,
};
use base::ids::DocumentId;
use local::Input;
use server::service::{some_of, sort_key};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// List, add, read, export, rename and delete stored texts
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List stored texts
    Ls {
        /// Only these texts: ids, names, or conditions such as 'author=Jane Austen & year<1815'
        #[arg(value_name = "TEXTS")]
        which: Option<String>,
        /// List each row of a table. Otherwise a table stands for its rows if all of them are selected
        #[arg(long)]
        rows: bool,
    },
    /// Store texts permanently
    Add {
        /// Files, directories, or patterns such as 'docs/**/*.txt'; - reads standard input
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Name of the text [default: the file's name]
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        answer: Answer,
        #[command(flatten)]
        storing: Storing,
    },
    /// Set fields of stored texts, such as author or year
    Describe {
        /// Ids, names, or conditions such as 'group=novels'
        #[arg(value_name = "TEXTS", required_unless_present = "table")]
        which: Option<String>,
        #[command(flatten)]
        fields: Fields,
        /// Read the fields from a table (CSV, Excel): one row per text, with its name in one of the columns
        #[arg(long, value_name = "FILE", conflicts_with_all = ["which", "fields", "group", "pattern"])]
        table: Option<PathBuf>,
    },
    /// Print a text
    Get {
        /// Id, name or condition
        #[arg(value_name = "TEXT")]
        which: String,
        /// Put back what was left out of a transcript: its title, its speakers' labels and its stage directions
        #[arg(long)]
        labels: bool,
    },
    /// Write whole texts as a table, with their names and fields
    ///
    /// Each row of a stored table is a text. Without --output or --json, the table is printed as CSV.
    Export(ExportArguments),
    /// Rename a text. It keeps its id, fields and results
    Rename {
        /// Id, name or condition
        #[arg(value_name = "TEXT")]
        which: String,
        /// The new name
        name: String,
    },
    /// Let an earlier version of a text count again, instead of the current one
    Restore {
        /// Its id, as `documents ls` shows it
        id: DocumentId,
    },
    /// Delete texts with their earlier versions, and the results of their counts
    ///
    /// Here, = matches a value as it is written, and a name must belong to one text.
    #[command(aliases = ["remove", "delete"])]
    Rm {
        /// Ids, names, or conditions such as 'group=novels'. '*' means all texts
        #[arg(required = true, value_name = "TEXTS")]
        which: Vec<String>,
        /// Keep the results of their counts, which still show their words
        #[arg(long)]
        keep_results: bool,
    },
    /// List what a project could not decide by itself, such as whether a new file continues a missing one
    Doubts {
        /// Answer no to all doubts about missing files
        #[arg(long)]
        dismiss: bool,
    },
    /// Answer one of those doubts
    Answer {
        /// The id of the doubt, as `documents doubts` shows it
        id: DocumentId,
        /// The answer to its question
        reply: YesOrNo,
        /// The new version of a missing file, if several files are new: its name or id
        #[arg(long, value_name = "TEXT")]
        successor: Option<String>,
    },
}

// How files become stored texts. A doc comment here would replace the command's description.
#[derive(Debug, clap::Args)]
pub struct Storing {
    #[command(flatten)]
    fields: Fields,
    /// Set the field "group" to the name of each file's folder
    #[arg(long, conflicts_with = "group")]
    by_folder: bool,
    #[command(flatten)]
    pub reading: Reading,
}

impl Storing {
    /// Expands the files, and checks the fields that they would get.
    pub fn inputs(&self, files: Vec<PathBuf>) -> Result<Vec<Input>, Failure> {
        let inputs = input::all(files)?;
        for input in &inputs {
            let group = self.folder_of(input).map(|folder| (fields::GROUP.to_owned(), folder));
            fields::check(&group.into_iter().chain(self.fields.all()).collect())?;
        }
        Ok(inputs)
    }

    /// Checks the fields that every text would get.
    pub fn check(&self) -> Result<(), Failure> {
        self.reading.check()?;
        fields::check(&self.fields.all())
    }

    fn folder_of(&self, input: &Input) -> Option<String> {
        input.folder().filter(|_| self.by_folder)
    }

    /// Sends a file with its fields.
    pub async fn send(
        &self,
        client: &Client,
        input: &Input,
        file: Upload<'_>,
        place: Place,
    ) -> Result<AddedFile, api::Error> {
        self.fields.store(client, input, file, Place { folder: self.folder_of(input), ..place }).await
    }

    /// The ids of these options.
    pub fn ids() -> Vec<clap::Id> {
        let command = <Storing as clap::Args>::augment_args(clap::Command::new(""));
        command.get_arguments().map(|argument| argument.get_id().clone()).collect()
    }
}

/// The texts that a message names.
const NAMED_MAX: usize = 5;

/// This many ids fit into a request.
const DELETED_AT_ONCE: usize = 50_000;

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    match arguments.command {
        Command::Export(export) => export.run(global, output).await,
        Command::Ls { which, rows } => list(&client, which.as_deref(), rows, output).await,
        Command::Add { files, name, answer, storing } => {
            add(&client, files, name, answer, &storing, output).await
        }
        Command::Restore { id } => versions::restore(&client, id, output).await,
        Command::Describe { table: Some(table), .. } => fields::take_table(&client, &table, output).await,
        Command::Describe { which, fields, .. } => {
            describe(&client, which.as_deref().unwrap_or_default(), &fields, output).await
        }
        Command::Get { which, labels } => get(&client, &which, labels, output).await,
        Command::Rename { which, name } => rename(&client, &which, name, output).await,
        Command::Rm { which, keep_results } => {
            remove(&client, &Deletion { documents: which, keep_results }, output).await
        }
        Command::Doubts { dismiss: false } => project_doubts::list(&client, output).await,
        Command::Doubts { dismiss: true } => project_doubts::dismiss(&client, output).await,
        Command::Answer { id, reply, successor } => {
            project_doubts::answer(&client, id, reply, successor.as_deref(), output).await
        }
    }
}

/// `copies` is the API's parameter: whether to include duplicates of a text.
fn selecting(which: &str, copies: Option<bool>) -> Request {
    let which = Some(which).filter(|which| !which.is_empty());
    Request::get("documents").query(&[("copies", copies)]).query(&[("documents", which)])
}

/// The selected texts, with each row of a table.
pub async fn chosen(
    client: &Client,
    which: &str,
    copies: Option<bool>,
) -> Result<Vec<DocumentView>, Failure> {
    Ok(client.list_all(selecting(which, copies)).await?.documents)
}

/// The selected texts, without duplicates. A table stands for its rows.
pub async fn chosen_once(client: &Client, which: &str) -> Result<Vec<DocumentView>, Failure> {
    Ok(client.list_all(selecting(which, Some(false)).query(&[("tables", true)])).await?.documents)
}

async fn list(
    client: &Client,
    which: Option<&str>,
    has_rows: bool,
    output: &mut Output,
) -> Result<(), Failure> {
    let request = selecting(which.unwrap_or_default(), None).query(&[("tables", !has_rows)]);
    let DocumentList { mut documents, warnings, .. } = client.list_all(request).await?;
    print_warnings(&warnings);
    if output.is_json() {
        return output.json(&DocumentList { documents, total: None, warnings });
    }

    documents.sort_by_cached_key(|document| sort_key(&document.name));
    let rows = documents.into_iter().map(|document| {
        let DocumentView { id, name, bytes, chunks, added_at, expires_at, incomplete, .. } = document;
        let missing = match incomplete {
            None => String::new(),
            Some(MissingChunks { lost: 0, missing, members }) => {
                format!(", {} with {}", thousands(missing.into()), members.join(" and "))
            }
            Some(MissingChunks { lost, .. }) => format!(", {} lost", thousands(lost.into())),
        };
        let kept = expires_at.map_or_else(|| "for good".to_owned(), |at| format!("for {}", time::until(at)));
        let kept = if document.replaced_by.is_some() { "as an earlier version".to_owned() } else { kept };
        let name =
            document.rows.map_or_else(|| name.clone(), |rows| format!("{name} ({})", counted(rows, "row")));
        let fields: Vec<_> = document.fields.iter().map(|(name, value)| format!("{name}={value}")).collect();
        [
            left("id", id),
            right("bytes", thousands(bytes)),
            right("chunks", thousands(chunks) + &missing),
            left("added", time::ago(added_at)),
            left("kept", kept),
            left("kind", document.kind.unwrap_or_default()),
            left("name", name),
            left("fields", fields.join(", ")),
        ]
    });
    text_table::write(rows, "No texts are stored. `wordraft documents add FILE` stores one.", output)
}

async fn add(
    client: &Client,
    files: Vec<PathBuf>,
    name: Option<String>,
    answer: Answer,
    storing: &Storing,
    output: &mut Output,
) -> Result<(), Failure> {
    let inputs = storing.inputs(files)?;
    if name.is_some() && inputs.len() > 1 {
        return Err(Failure::usage("--name is for one file").hint("add the files one by one"));
    }

    let mut documents = Vec::with_capacity(inputs.len());
    let end = store(client, &inputs, name, storing, (Purpose::Add, answer), |document| {
        if !output.is_json() {
            let DocumentView { id, name, rows, .. } = &document.document;
            let rows = rows.map(|rows| format!(" ({})", counted(rows, "row"))).unwrap_or_default();
            match output.is_terminal() {
                true => output.line(format_args!("{id}  {}{rows}", printable(name)))?,
                false => output.line(id)?,
            }
            output.flush()?;
        }
        documents.push(document);
        Ok(())
    })
    .await;

    output.flush()?;

    // A script learns which texts were stored, even if a later one failed.
    output.json_if_wanted(BTreeMap::from([("documents", &documents)]))?;
    end
}

/// Stores the inputs permanently with their fields, and calls `stored` for each text. Says which texts they have replaced.
pub async fn store(
    client: &Client,
    inputs: &[Input],
    name: Option<String>,
    storing: &Storing,
    (purpose, mut answer): (Purpose, Answer),
    mut stored: impl FnMut(AddedDocument) -> Result<(), Failure>,
) -> Result<(), Failure> {
    // Scripts write one file again and again, and give each text its own name.
    let is_named = name.is_some();
    let mut names = name.map_or_else(|| local::document_names(inputs), |name| vec![name]);
    let mut inputs = inputs.to_vec();

    let mut refused = Vec::new();
    while !inputs.is_empty() {
        let send = async |input: &Input, file: Upload<'_>| {
            storing.send(client, input, file, answer.place_of(input, purpose, is_named)).await
        };
        let mut others = OtherVersions::default();
        let unsent = upload::all(send, &inputs, names.clone(), &storing.reading, true, |mut added| {
            others.append(added.versions.take().unwrap_or_default());
            added.into_documents().into_iter().try_for_each(&mut stored)
        })
        .await;
        versions::report(&others);

        let Unsent { refused: unreadable, in_doubt } = unsent?;
        refused.extend(unreadable);
        (inputs, names) = in_doubt.iter().map(|(at, _)| (inputs[*at].clone(), names[*at].clone())).unzip();
        if !in_doubt.is_empty() {
            let doubts: Vec<api::Error> = in_doubt.into_iter().map(|(_, doubt)| doubt).collect();
            answer =
                doubts::ask(&doubts, &inputs).await.inspect_err(|_| print_warnings(&left_out(&refused)))?;
        }
    }
    check_refused(&refused)
}

async fn describe(client: &Client, which: &str, fields: &Fields, output: &mut Output) -> Result<(), Failure> {
    if fields.all().is_empty() && fields.pattern.is_none() {
        return Err(
            Failure::usage("no field is given").hint("add --field 'author=Jane Austen' or --group NAME")
        );
    }
    fields::check(&fields.all())?;

    // A pattern takes fields from the name of each row.
    let tables = if fields.pattern.is_some() { "false" } else { "true" };
    let query = [("documents", which), ("copies", "true"), ("strict", "true"), ("tables", tables)];
    let DocumentList { documents, warnings, .. } =
        client.list_all(Request::get("documents").query(&query)).await?;
    print_warnings(&warnings);

    let texts = documents
        .into_iter()
        .map(|text| DescribedText { text: text.id.to_string(), fields: fields.with_path(&text.name) });
    let texts = texts.filter(|text| !text.fields.is_empty());
    let described = client.describe(&texts.collect::<Vec<_>>()).await?;
    match output.is_json() {
        true => output.json(&described),
        false => output.line(fields::summary(described.described)),
    }
}

async fn only_one(client: &Client, which: &str) -> Result<DocumentId, Failure> {
    if let Ok(document) = which.parse() {
        return Ok(document);
    }

    let first = selecting(which, Some(false)).query(&[("limit", NAMED_MAX)]);
    let DocumentList { documents, total, .. } = client.fetch(first).await?;
    if let [document] = &documents[..] {
        return Ok(document.id);
    }
    let total = total.unwrap_or_default();
    let names = some_of(documents.iter().map(|text| text.name.as_str()));
    let more = if total > documents.len() as u64 { " and more" } else { "" };
    Err(Failure::usage(format!("these are {total} texts: {names}{more}"))
        .hint("name one of them, or use its id"))
}

async fn rename(client: &Client, which: &str, name: String, output: &mut Output) -> Result<(), Failure> {
    let document = only_one(client, which).await?;
    let renaming = Renaming { name };
    let rename = async |id: DocumentId| {
        let request = Request::new(Method::PATCH, format!("documents/{id}")).json(&renaming);
        client.fetch::<DocumentView>(request).await
    };

    // A copy that kept its name would count as another text.
    let copies = chosen(client, which, Some(which.parse::<DocumentId>().is_err())).await?;
    let renamed = rename(document).await?;
    for copy in copies.iter().filter(|copy| copy.id != document) {
        rename(copy.id).await?;
    }
    match output.is_json() {
        true => output.json(&renamed),
        false => output.line(format_args!("Renamed to {}", printable(&renamed.name))),
    }
}

async fn get(client: &Client, which: &str, has_labels: bool, output: &mut Output) -> Result<(), Failure> {
    let document = only_one(client, which).await?;
    let request = Request::get(format!("documents/{document}/content"))
        .query(&[("labels", has_labels.then_some(true))]);
    client::copy(client.send(request).await?, output).await
}

/// Deletes the texts of one file, and the results of their counts unless they are to be kept.
pub async fn delete(client: &Client, texts: &[DocumentId], keep_results: bool) -> Result<(), api::Error> {
    // The route for one text does not list the room, which is slow in a large one.
    if let [text] = texts {
        let query = if keep_results { "?keep_results=true" } else { "" };
        return client.delete(&format!("documents/{text}{query}")).await;
    }

    for some in texts.chunks(DELETED_AT_ONCE) {
        let deletion = Deletion { documents: some.iter().map(ToString::to_string).collect(), keep_results };
        client.send(Request::new(Method::POST, "deletions").json(&deletion)).await?;
    }
    Ok(())
}

async fn remove(client: &Client, deletion: &Deletion, output: &mut Output) -> Result<(), Failure> {
    let Deleted { removed, texts, warnings } =
        client.fetch(Request::new(Method::POST, "deletions").json(deletion)).await?;
    print_warnings(&warnings);
    match (output.is_json(), texts) {
        (true, _) => output.json(&serde_json::json!({"removed": removed})),
        (false, 1) => output.line("1 text is deleted"),
        (false, number) => output.line(format_args!("{number} texts are deleted")),
    }
}
