//! Sets the metadata fields of texts, from options, file names or a table.

use super::client::Client;
use super::failure::Failure;
use super::output::Output;
use super::reading::remark_on;
use super::{documents, name_fields};
use api::client::{Details, Upload};
use api::naming::NameIndex;
use api::{AddedFile, Described, DescribedText, DocumentView, Replace};
use base::ids::DocumentId;
use base::paths::are_alike;
use local::{Input, NamePattern};
use node::state_machine::{TextFields, check_fields};
use serde_json::json;
use std::path::Path;
use texts::{Extraction, Table};
use unicode_normalization::UnicodeNormalization as _;

/// The field that names the group of a text.
pub const GROUP: &str = "group";

/// The usual headers of the column that identifies the text, in order of preference.
const NAMES: [&str; 6] = ["text", "name", "file", "filename", "document", "id"];

/// Said of each text
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Fields {
    /// Set a field of each text, such as 'author=Jane Austen'. An empty value removes the field
    #[arg(long = "field", value_name = "NAME=VALUE", value_parser = field)]
    fields: Vec<(String, String)>,
    /// Short for --field group=NAME
    #[arg(long, value_name = "NAME")]
    group: Option<String>,
    #[arg(long = "fields", value_name = "PATTERN", help = name_fields::HELP, value_parser = name_fields::parse)]
    pub pattern: Option<NamePattern>,
}

fn field(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write it as NAME=VALUE, such as 'author=Jane Austen'")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

impl Fields {
    pub fn all(&self) -> TextFields {
        let group = self.group.iter().map(|group| (GROUP.to_owned(), group.clone()));
        self.fields.iter().cloned().chain(group).collect()
    }

    pub fn of_names(pattern: Option<NamePattern>) -> Fields {
        Fields { pattern, ..Fields::default() }
    }

    /// The fields in a text's path, and the given ones, which take precedence.
    pub fn with_path(&self, path: &str) -> TextFields {
        self.pattern.iter().flat_map(|pattern| name_fields::fields(pattern, path)).chain(self.all()).collect()
    }

    /// Uploads a file with these fields, and warns of each text whose name does not match the pattern.
    pub async fn store(
        &self,
        client: &Client,
        input: &Input,
        file: Upload<'_>,
        place: Place,
    ) -> Result<AddedFile, api::Error> {
        let Place { replace, keep_both, source, folder } = place;
        let mut path_fields = input.path_fields(input.name(), self.pattern.as_ref());
        path_fields.extend(folder.map(|folder| (GROUP.to_owned(), folder)));
        let name_fields = self.pattern.as_ref().map(ToString::to_string);
        let details = Details {
            replace,
            keep_both,
            source,
            bytes: input.size(),
            fields: self.all(),
            path_fields,
            name_fields,
        };
        let added = client.store(file, &details).await?;

        if let Some(pattern) = &self.pattern {
            for text in added.clone().into_documents().iter().filter(|text| text.document.rows.is_none()) {
                name_fields::fields(pattern, input.path_of(&text.document.name));
            }
        }
        Ok(added)
    }
}

/// Where a file comes from, and what it replaces.
#[derive(Default)]
pub struct Place {
    pub replace: Option<Replace>,
    pub keep_both: bool,
    pub source: Option<String>,
    /// Its texts' group.
    pub folder: Option<String>,
}

pub fn check(fields: &TextFields) -> Result<(), Failure> {
    check_fields(fields).map_err(Failure::usage)
}

/// Sets fields from a table with one row per text and one column per field.
pub async fn take_table(client: &Client, path: &Path, output: &mut Output) -> Result<(), Failure> {
    let tables = read_tables(path)?;
    let texts = texts_of(&tables, &documents::chosen(client, "", None).await?).ok_or_else(|| {
        Failure::usage(format!("{} has no column with the names of texts", path.display()))
            .hint("add a first row such as: text, author, year")
    })?;
    let Described { described } = client.describe(&texts).await?;
    match output.is_json() {
        true => output.json(&json!({ "described": described })),
        false => output.line(summary(described)),
    }
}

pub fn summary(texts: usize) -> String {
    format!("fields set for {}", super::size::counted(texts as u64, "text"))
}

fn read_tables(path: &Path) -> Result<Vec<Table>, Failure> {
    super::written::check_input(path)?;
    let name = path.display().to_string();
    let file = std::fs::read(path).map_err(|error| Failure::input(&name, &error))?;
    let read = |name: &str| {
        Extraction::default()
            .preview(name, &file[..], usize::MAX)
            .map(|preview| preview.texts.into_iter().next())
    };
    let mut text = read(&name);
    // A plain text of any name is meant as a table here.
    if matches!(&text, Ok(Some(text)) if text.tables.is_empty() && text.kind == texts::Kind::Plain.as_str()) {
        text = read(&format!("{name}.csv"));
    }
    let text =
        text.map_err(|why| Failure::usage(format!("{name} cannot be read: {why}")).hint(why.hint()))?;
    let (tables, notes) = text.map(|text| (text.tables, text.notes)).unwrap_or_default();
    remark_on(&name, None, &notes);
    Ok(tables)
}

/// Takes the column that names the most `stored` texts, on any sheet. A usual header counts more than any number of names.
fn texts_of(tables: &[Table], stored: &[DocumentView]) -> Option<Vec<DescribedText>> {
    let index = NameIndex::new(stored.iter().map(|text| text.name.as_str()), |name| name.nfc().collect());
    let columns = tables.iter().flat_map(|table| (0..table.columns.len()).map(move |at| (table, at)));
    let scored = columns.map(|(table, at)| {
        let header = NAMES.iter().rev().position(|name| table.columns[at].name.eq_ignore_ascii_case(name));
        let has_ids = table.rows.iter().any(|row| row[at].parse::<DocumentId>().is_ok());
        let matches = index.matches(&table.rows, at) + usize::from(has_ids);
        ((matches > 0, header, matches), table, at)
    });
    let (_, table, at) = scored
        .filter(|((has_names, header, _), ..)| *has_names || header.is_some())
        .rev()
        .max_by_key(|(score, ..)| *score)?;
    // A second header row names no text, and has no number.
    let is_header = |row: &&Vec<String>| {
        !row.iter().any(|cell| cell.contains(char::is_numeric)) && index.find(&row[at]).is_empty()
    };
    let has_second_header = table.rows.len() > 1
        && table.rows.first().iter().all(is_header)
        && !table.rows.get(1).iter().all(is_header);
    let text = |row: &Vec<String>| {
        let is_exact =
            |cell: &str| index.find(cell).iter().all(|found| are_alike(&stored[*found].name, cell));
        let text = if is_exact(&row[at]) { &row[at] } else { &stored[index.find(&row[at])[0]].name };
        let cells = table.columns.iter().zip(row).enumerate();
        // A column without a header is named by its number.
        let fields =
            cells.filter(|(number, (column, _))| *number != at && column.name != (number + 1).to_string());
        DescribedText {
            text: text.clone(),
            fields: fields.map(|(_, (column, value))| (column.name.clone(), value.clone())).collect(),
        }
    };
    Some(
        table
            .rows
            .iter()
            .skip(has_second_header.into())
            .filter(|row| !row[at].is_empty())
            .map(text)
            .collect(),
    )
}
