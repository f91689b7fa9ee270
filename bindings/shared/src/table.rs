//! Flattens answers into tables with one value per cell, as data frames and plotting libraries expect.

use local::Fields;
use questions::word_list::FrequencyList;
use questions::{Answer, Answered};
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};
use std::borrow::Cow;
use std::collections::BTreeSet;
use tables::{Cell, Sheet};
use texts::Preview;
use words::{ByCount, CountReport, Entry, Mode};

/// The result of a call.
#[derive(Debug, Default, Serialize)]
pub struct Table {
    pub columns: Vec<String>,
    pub rows: Rows,
    /// The rest of the answer, such as totals.
    pub summary: Map<String, Value>,
    /// Files that were left out, and anything else that the user should know.
    pub warnings: Vec<String>,
}

#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum Rows {
    Cells(Vec<Vec<Value>>),
    Counts(Counts),
}

impl Default for Rows {
    fn default() -> Rows {
        Rows::Cells(Vec::new())
    }
}

/// Rows of a word and its count. There may be millions, and an allocation for each would take longer than counting.
#[derive(Debug)]
pub struct Counts {
    pub(crate) words: ByCount,
    pub(crate) limit: usize,
}

impl Counts {
    pub fn iter(&self) -> impl Iterator<Item = (Cow<'_, str>, u64)> {
        // Validating first is several times faster than `from_utf8_lossy` alone.
        let text = |word| str::from_utf8(word).map_or_else(|_| String::from_utf8_lossy(word), Cow::Borrowed);
        self.words.iter().take(self.limit).map(move |(word, count)| (text(word), count))
    }
}

impl Serialize for Counts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl Table {
    /// Flattens the answer to a request, and keeps its warnings.
    pub(crate) fn of_answer(function: &str, answer: &Answered<impl Serialize>) -> Table {
        let found = Answered { forms: answer.forms.clone(), ..Answered::plain(&answer.answer, Vec::new()) };
        let mut table = Table::of(function, json!(found)).after(answer.warnings.clone());
        if !answer.searches.is_empty() {
            table.summary.insert("searches".to_owned(), json!(answer.searches));
        }
        table
    }

    /// A question has the table that it exports, unless the packages have released other columns for it.
    pub(crate) fn of_question(function: &str, answer: &Answered<impl Answer>) -> Table {
        let mut table = Table::of_answer(function, answer);
        if table.columns.is_empty() {
            let Sheet { head, rows, .. } = answer.sheet();
            table.columns = head.into_iter().map(str::to_owned).collect();
            table.rows = Rows::Cells(rows.iter().map(|row| row.iter().map(value_of).collect()).collect());
        }
        table
    }

    /// A word list, or one for each group.
    pub(crate) fn of_words(mut answer: Answered<FrequencyList>) -> Table {
        if !answer.answer.grouped {
            return Table::of_answer("words", &answer);
        }

        // A document-term matrix has millions of rows, which would take several times as much memory as JSON objects.
        let words = std::mem::take(&mut answer.answer.words);
        let rows = words.into_iter().map(|it| vec![it.group.into(), it.word.into(), it.count.into()]);
        let Table { summary, warnings, .. } = Table::of_answer("words", &answer);
        Table { summary, warnings, ..Table::new("group word count", rows.collect()) }
    }

    /// Takes the numbers of all words or phrases, and of different ones.
    pub(crate) fn of_counts(counts: Counts, mode: Mode, [total, unique]: [u64; 2]) -> Table {
        let summary = [("mode", json!(mode)), ("total", total.into()), ("unique", unique.into())];
        let summary = summary.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        Table { rows: Rows::Counts(counts), summary, ..Table::new("word count", Vec::new()) }
    }

    pub(crate) fn of_report(report: &CountReport) -> Table {
        let mut words = ByCount::new();
        for row in &report.top {
            words.add(Entry { word: row.word.as_bytes(), count: row.count, offset: 0 });
        }
        Table::of_counts(Counts { words, limit: usize::MAX }, report.mode, [report.total, report.unique])
    }

    /// Takes the name, the fields and the content of each text. `total` includes those beyond the limit.
    pub(crate) fn of_texts(texts: impl Iterator<Item = (String, Fields, String)>, total: u64) -> Table {
        let object = |(name, fields, content)| {
            let mut text = json!({ "name": name, "fields": fields });
            text["text"] = Value::String(content);
            text
        };
        let summary = Map::from_iter([("total".to_owned(), total.into())]);
        Table { summary, ..Table::pick(texts.map(object).collect(), "name text") }
    }

    /// Flattens the answer of a function into its released columns.
    pub(crate) fn of(function: &str, answer: Value) -> Table {
        let Value::Object(mut summary) = answer else { return Table::default() };
        summary.remove("cursor");
        let [by, group] =
            ["by", "group"].map(|name| summary.get(name).and_then(Value::as_str).map(str::to_owned));
        let mut take = |name: &str| list(summary.remove(name).unwrap_or_default());
        let table = match function {
            "words" => Table::pick(take("words"), "word count per_million texts dp"),
            "find" => Table::pick(take("lines"), "name at left match right"),
            "collocates" => {
                Table::pick(take("collocates"), "word together left right count log_dice mi g2 t")
            }
            "dispersion" if by.is_some() => {
                Table::pick(take("groups"), "value texts total hits per_million").rename(0, by)
            }
            "dispersion" => Table::pick(take("texts"), "name total hits per_million places"),
            "variety" => {
                Table::pick(take("texts"), "name total different once ttr standardised_ttr moving_ttr")
            }
            "frequencies" => frequencies(&take("columns"), &take("rows")).rename(1, by),
            "trend" => trend(["rows", "points", "steps", "groups"].map(take)).rename(1, by).rename(2, group),
            "keywords" => {
                Table::pick(take("keywords"), "name word count elsewhere g2 log_ratio texts").rename(0, by)
            }
            "parts" => Table::pick(take("parts"), "name title at total"),
            "passage" => Table::new("at text hits", take("paragraphs").iter().map(paragraph).collect()),
            "compare" => keywords(&summary.remove("typical").unwrap_or_default()),
            "documents" => documents(take("documents")),
            _ => Table::default(),
        };
        Table { summary, ..table }
    }

    /// A row for each column of the files' tables. The summary has all the rest.
    pub(crate) fn of_previews(previews: &[Preview]) -> Table {
        let mut rows = Vec::new();
        for text in previews.iter().flat_map(|preview| &preview.texts) {
            for (table, number) in text.tables.iter().zip(0..) {
                rows.extend(table.columns.iter().enumerate().map(|(at, column)| {
                    let is_text = number == 0 && table.text_column == Some(at);
                    let (name, label, examples) = (&column.name, &column.label, column.examples.join(" | "));
                    list(json!([
                        text.name,
                        table.name,
                        name,
                        label,
                        column.filled,
                        is_text,
                        examples,
                        column.field_type
                    ]))
                }));
            }
        }
        let summary = Map::from_iter([("files".to_owned(), json!(previews))]);
        Table { summary, ..Table::new("name table column label filled is_text examples type", rows) }
    }

    /// Puts earlier warnings first.
    pub fn after(self, warnings: Vec<String>) -> Table {
        Table { warnings: [warnings, self.warnings].concat(), ..self }
    }

    fn new(columns: &str, rows: Vec<Vec<Value>>) -> Table {
        let columns = columns.split(' ').map(str::to_owned).collect();
        Table { columns, rows: Rows::Cells(rows), ..Table::default() }
    }

    /// Takes these properties of each object, followed by the fields of its text.
    fn pick(objects: Vec<Value>, columns: &str) -> Table {
        let fields = objects.iter().filter_map(|object| object["fields"].as_object()).flat_map(Map::keys);
        let fields: BTreeSet<String> = fields.cloned().collect();
        let row = |mut object: Value| {
            let take = |name: &str| object.get_mut(name).map(Value::take).unwrap_or_default();
            let mut row: Vec<Value> = columns.split(' ').map(take).collect();
            row.extend(fields.iter().map(|name| object["fields"][name].clone()));
            row
        };
        let mut table = Table::new(columns, objects.into_iter().map(row).collect());
        fields.into_iter().for_each(|name| table.columns.push(table.unused(name)));
        table
    }

    /// Names a column after the field whose values it has.
    fn rename(mut self, column: usize, field: Option<String>) -> Table {
        if let Some(field) = field {
            self.columns[column].clear();
            self.columns[column] = self.unused(field);
        }
        self
    }

    /// Users name fields freely, so `name` may become `name_`.
    fn unused(&self, mut name: String) -> String {
        while self.columns.contains(&name) {
            name.push('_');
        }
        name
    }
}

fn value_of(cell: &Cell) -> Value {
    match cell {
        Cell::Text(text) | Cell::Before(text) => json!(text),
        Cell::Number(number) if number.fract() == 0.0 => json!(*number as i64),
        Cell::Number(number) => json!(number),
        Cell::Empty => Value::Null,
    }
}

/// Only an earlier version has `replaced_by`, and only a table has `rows`.
fn documents(texts: Vec<Value>) -> Table {
    let mut columns = vec!["id", "name", "kind", "bytes"];
    let is_used = |column: &&str| texts.iter().any(|text| !text[column].is_null());
    columns.extend(["replaced_by", "rows"].into_iter().filter(is_used));
    Table::pick(texts, &columns.join(" "))
}

fn list(value: Value) -> Vec<Value> {
    if let Value::Array(items) = value { items } else { Vec::new() }
}

/// One row for each word in each text or group.
fn frequencies(groups: &[Value], words: &[Value]) -> Table {
    let rows = words.iter().flat_map(|word| {
        groups.iter().enumerate().map(move |(at, group)| {
            let row =
                [&word["word"], &group["name"], &group["total"], &word["hits"][at], &word["per_million"][at]];
            row.map(Value::clone).into()
        })
    });
    Table::new("word name total hits per_million", rows.collect())
}

/// One row for each word at each point.
fn trend([words, points, steps, groups]: [Vec<Value>; 4]) -> Table {
    let name = |names: &[Value], at: &Value| names.get(at.as_u64()? as usize).cloned();
    let mut rows = Vec::new();
    for word in &words {
        for (at, point) in points.iter().enumerate() {
            let (step, group) = (name(&steps, &point["step"]), name(&groups, &point["group"]));
            let (total, hits) = (&point["total"], &word["hits"][at]);
            let rate = hits.as_f64().zip(total.as_f64()).map(|(hits, total)| hits * 1e6 / total);
            rows.push(list(json!([word["word"], step, group, total, hits, rate])));
        }
    }
    Table::new("word name group total hits per_million", rows)
}

fn paragraph(paragraph: &Value) -> Vec<Value> {
    let runs = || paragraph["runs"].as_array().into_iter().flatten();
    let text: String = runs().filter_map(|run| run["text"].as_str()).collect();
    list(json!([paragraph["at"], text, runs().filter_map(|run| run["hit"].as_u64()).collect::<Vec<_>>()]))
}

/// The keywords of A, then those of B.
fn keywords(sides: &Value) -> Table {
    let rows = ["a", "b"].into_iter().flat_map(|side| {
        sides[side].as_array().into_iter().flatten().map(move |word| {
            let (side, count, rate) = (&side.into(), &word["count"], &word["per_million"]);
            let row = [
                side,
                &word["word"],
                &count[0],
                &count[1],
                &rate[0],
                &rate[1],
                &word["g2"],
                &word["log_ratio"],
            ];
            row.map(Value::clone).into()
        })
    });
    Table::new("side word count_a count_b per_million_a per_million_b g2 log_ratio", rows.collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[derive(Serialize, serde::Deserialize)]
    struct Rhymes {
        total: u64,
    }

    impl Answer for Rhymes {
        fn sheet(&self) -> Sheet<'_> {
            let row = vec![Cell::Text("sea".into()), self.total.into(), Cell::Number(0.5), Cell::Empty];
            Sheet { name: "rhymes", head: vec!["word", "times", "share", "year"], rows: vec![row] }
        }
    }

    #[test]
    fn a_new_question_has_the_table_that_it_exports() {
        let table = Table::of_question("rhymes", &Answered::plain(Rhymes { total: 3 }, Vec::new()));
        assert_eq!(
            json!([table.columns, table.rows, table.summary]),
            json!([["word", "times", "share", "year"], [["sea", 3, 0.5, null]], {"total": 3}])
        );
    }
}
