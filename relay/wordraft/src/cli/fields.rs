//! Sets the metadata fields of texts, from options, file names or a table.

use super::client::Client;
use super::failure::Failure;
use super::name_fields;
use super::output::Output;
use super::reading::first_text;
use api::client::{Method, Request};
use api::{Described, DescribedText, Description};
use local::{Input, NamePattern};
use node::state_machine::{TextFields, check_fields};
use serde_json::json;
use server::intake;
use std::path::Path;

/// The field that names the group of a text.
pub const GROUP: &str = "group";

/// Accepted headers of the column that identifies the text.
const NAMES: [&str; 5] = ["text", "name", "file", "document", "id"];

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

    /// The fields in a text's path, and the `given` ones, which take precedence.
    pub fn with_path(&self, path: &str, given: TextFields) -> TextFields {
        self.pattern.iter().flat_map(|pattern| name_fields::fields(pattern, path)).chain(given).collect()
    }

    /// All fields, with the input's folder as the group.
    pub fn with_folder(&self, input: &Input) -> TextFields {
        let group = input.folder().map(|folder| (GROUP.to_owned(), folder));
        group.into_iter().chain(self.all()).collect()
    }
}

pub fn check(fields: &TextFields) -> Result<(), Failure> {
    check_fields(fields).map_err(Failure::usage)
}

/// The size of one request, half of the API's limit. The server goes over all texts for each, so there should be few.
const REQUEST_BYTES: usize = 1 << 20;

pub async fn describe(client: &Client, texts: Vec<DescribedText>) -> Result<Described, Failure> {
    let (mut described, mut bytes) = (0, 0);
    let fits = |text: &DescribedText, _: &DescribedText| {
        bytes += serde_json::to_vec(text).map_or(0, |json| json.len());
        bytes = if bytes < REQUEST_BYTES { bytes } else { 0 };
        bytes > 0
    };
    for texts in texts.chunk_by(fits) {
        let description = Description { texts: texts.to_vec() };
        let told: Described =
            client.fetch(Request::new(Method::PATCH, "documents").json(&description)).await?;
        described += told.described;
    }
    Ok(Described { described })
}

/// Sets fields from a table with one row per text and one column per field.
pub async fn take_table(client: &Client, path: &Path, output: &mut Output) -> Result<(), Failure> {
    let texts = read_table(path)?;
    let Described { described } = describe(client, texts).await?;
    match output.is_json() {
        true => output.json(&json!({ "described": described })),
        false => output.line(summary(described)),
    }
}

pub fn summary(texts: usize) -> String {
    format!("fields set for {}", super::size::counted(texts as u64, "text"))
}

fn read_table(path: &Path) -> Result<Vec<DescribedText>, Failure> {
    let name = path.display().to_string();
    // The first sheet or file is the table.
    let text = first_text(path)?;
    let rows = intake::rows(&String::from_utf8_lossy(&text))
        .map_err(|why| Failure::usage(format!("{name} cannot be read: {why}")).hint(why.hint()))?;
    texts_of(rows).ok_or_else(|| {
        Failure::usage(format!("{name} has no column with the names of texts"))
            .hint("add a first row such as: text, author, year")
    })
}

fn texts_of(rows: Vec<Vec<String>>) -> Option<Vec<DescribedText>> {
    let mut rows = rows.into_iter();
    let header = rows.next()?;
    let is_called = |name: &str| header.iter().position(|cell| cell.to_lowercase() == *name);
    let at = NAMES.iter().find_map(|name| is_called(name))?;
    let text = |row: Vec<String>| {
        let text = row.get(at).filter(|text| !text.is_empty())?.clone();
        let cells = header.iter().zip(row).enumerate();
        let fields = cells.filter(|(column, (name, _))| *column != at && !name.is_empty());
        Some(DescribedText { text, fields: fields.map(|(_, (name, value))| (name.clone(), value)).collect() })
    };
    Some(rows.filter_map(text).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(text: &str) -> Option<String> {
        let texts = texts_of(intake::rows(text).expect("a table"))?;
        Some(texts.iter().map(|DescribedText { text, fields }| format!("{text}{fields:?}")).collect())
    }

    #[test]
    fn a_table_says_something_about_each_text() {
        let expected =
            r#"emma.txt{"author": "Jane Austen", "year": "1815"}dubliners.txt{"author": "", "year": "1914"}"#;
        for spelling in [
            "text,author,year\nemma.txt,Jane Austen,1815\ndubliners.txt,,1914\n",
            "year;Name;author\r\n1815;emma.txt;Jane Austen\r\n\r\n1914;dubliners.txt\r\n",
            "file\tauthor\tyear\t\nemma.txt\tJane Austen\t1815\t\n\t\t\ndubliners.txt\t\t1914\t\n",
        ] {
            let expected = if spelling.starts_with("year") {
                expected.replace(r#""author": "", "#, "")
            } else {
                expected.to_owned()
            };
            assert_eq!(table(spelling), Some(expected), "{spelling}");
        }
        assert_eq!(table("author,year\nJane Austen,1815\n"), None);
    }
}
