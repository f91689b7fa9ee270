//! Reader for corpora with one token per line: CoNLL-U, and the vertical files of Sketch Engine, CWB and TreeTagger.
//!
//! By default it restores the running text. A selected column yields its values, separated by spaces.

use crate::input::refusal::unwrapped;
use crate::input::{Kind, Refusal, Remark};
use crate::records::Name;
use crate::records::preview::Annotations;
use crate::records::writer::TextWriter;
use base::limits;
use quick_xml::escape::unescape;
use std::io::{self, BufRead as _, BufReader, Read};

struct Corpus<'a, 'b> {
    out: &'a mut TextWriter<'b>,
    /// The column names, separated by spaces.
    names: String,
    column: Option<usize>,
    /// The last word of the current multiword token, such as "zum" for "zu dem".
    covered: u32,
    needs_space: bool,
}

pub fn read(
    kind: Kind,
    text: impl Read,
    wanted: Option<&Name>,
    out: &mut TextWriter<'_>,
) -> Result<Vec<Remark>, Refusal> {
    let names = default_names(kind).to_owned();
    let mut corpus = Corpus { out, names, column: None, covered: 0, needs_space: false };
    let (mut text, mut buffer) = (BufReader::new(text), Vec::new());
    while text
        .by_ref()
        .take(limits::CORPUS_LINE_BYTES_MAX as u64 + 1)
        .read_until(b'\n', &mut buffer)
        .map_err(unwrapped)?
        > 0
    {
        if buffer.len() > limits::CORPUS_LINE_BYTES_MAX {
            return Err(Refusal::damaged(
                "corpus",
                format!("a line is longer than {} MB", limits::CORPUS_LINE_BYTES_MAX >> 20),
            ));
        }
        for line in String::from_utf8_lossy(buffer.trim_ascii()).split('\r') {
            let Some(cells) = cells(kind, line) else {
                corpus.structure(line)?;
                continue;
            };
            if let Some(wanted) = wanted.filter(|_| corpus.column.is_none()) {
                corpus.column = Some(corpus.find(wanted, cells.len())?);
            }
            if kind == Kind::Conllu {
                corpus.conllu(&cells)?;
            } else if let Some(cell) = cells.get(corpus.column.unwrap_or(0)) {
                corpus.token(&unescape(cell).unwrap_or((*cell).into()))?;
            }
        }
        buffer.clear();
    }
    out.end_line()?;
    Ok(Vec::from_iter(wanted.is_none().then_some(Remark::Annotations)))
}

/// The columns of a sample, apart from the words themselves and their positions in the sentence.
pub fn annotations(kind: Kind, sample: &[u8]) -> Annotations {
    let (mut found, mut names) = (Annotations::default(), default_names(kind).to_owned());
    for line in String::from_utf8_lossy(sample).split(['\n', '\r']).map(str::trim_ascii) {
        let Some(cells) = cells(kind, line) else {
            names = declared_names(line).unwrap_or(names);
            continue;
        };
        let names = names.split_whitespace().map(Some).chain(std::iter::repeat(None));
        for ((number, cell), name) in (1..).zip(cells).zip(names).skip(1) {
            if cell != "_" && !matches!(name, Some("form" | "head" | "deps" | "misc")) {
                found.add(name.unwrap_or(&number.to_string()), &unescape(cell).unwrap_or(cell.into()));
            }
        }
    }
    found
}

fn default_names(kind: Kind) -> &'static str {
    if kind == Kind::Conllu { "id form lemma upos xpos feats head deprel deps misc" } else { "word" }
}

fn declared_names(line: &str) -> Option<String> {
    Some(line.split_once("positional-attributes:")?.1.trim_end_matches("-->").replace('/', ""))
}

/// Returns `None` for a blank line, a comment or a tag.
fn cells(kind: Kind, line: &str) -> Option<Vec<&str>> {
    let has_tabs = line.contains('\t');
    let is_comment = line.starts_with('#') && (kind == Kind::Conllu || line.len() > 1 && !has_tabs);
    let is_tag = line.starts_with('<') && line.ends_with('>') && !has_tabs;
    (!line.is_empty() && !is_comment && !is_tag)
        .then(|| line.split(if has_tabs { '\t' } else { ' ' }).collect())
}

impl Corpus<'_, '_> {
    fn find(&self, wanted: &Name, columns: usize) -> Result<usize, Refusal> {
        let names: Vec<&str> = self.names.split_whitespace().take(columns).collect();
        let at = names.iter().position(|name| wanted.is(name));
        at.or(wanted.index().filter(|at| *at < columns)).ok_or_else(|| Refusal::NoColumn {
            name: wanted.to_string(),
            others: format!("{}, or by number 1 to {columns}", names.join(", ")),
        })
    }

    /// Handles a blank line, a comment or a tag.
    fn structure(&mut self, line: &str) -> io::Result<()> {
        if let Some(names) = declared_names(line) {
            self.names = names;
        }
        match line.split(['<', '>', '/', '#', ' ']).find(|name| !name.is_empty()).unwrap_or_default() {
            "g" if self.column.is_none() => self.needs_space = false,
            "newdoc" | "doc" | "text" | "u" | "sp" | "speech" => {
                self.out.end_record();
                self.end_sentence()?;
            }
            "" | "s" | "sentence" | "p" => self.end_sentence()?,
            _ => {}
        }
        Ok(())
    }

    fn end_sentence(&mut self) -> io::Result<()> {
        (self.covered, self.needs_space) = (0, false);
        self.out.end_line()
    }

    fn conllu(&mut self, cells: &[&str]) -> Result<(), Refusal> {
        let [id, form, ..] = cells else {
            return Err(Refusal::damaged("CoNLL-U file", "a line has no columns"));
        };
        let word = id.parse::<u32>().ok();
        let range_end = id.split_once('-').and_then(|(_, end)| end.parse().ok());
        if let Some(at) = self.column {
            if let Some(cell) = cells.get(at).filter(|cell| word.is_some() && **cell != "_") {
                self.token(cell)?;
            }
        } else if range_end.is_some() || word > Some(self.covered) {
            self.covered = range_end.unwrap_or(0);
            self.token(form)?;
            self.needs_space =
                !cells.get(9).is_some_and(|misc| misc.split('|').any(|item| item == "SpaceAfter=No"));
        }
        Ok(())
    }

    fn token(&mut self, token: &str) -> io::Result<()> {
        if std::mem::replace(&mut self.needs_space, true) {
            self.out.push_collapsed(" ")?;
        }
        self.out.push(token)
    }
}
