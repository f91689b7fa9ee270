//! The frequencies of given words, by text or by the value of a field: a term-document matrix.
//!
//! Each figure is the one that [`dispersion`](crate::dispersion) gives for that word, but the texts are read only once.

use crate::list;
use crate::report::{Block, row};
use crate::{Answer, Corpus, Error, ErrorKind, Options, Question, Syntax, is_phrase};
use base::limits;
use corpus::tasks::{Measure, Tally};
use measures::per_million;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::path::{Path, PathBuf};
use tables::{Cell, Sheet};
use words::{Mode, for_each_token};

/// A search skips most of a text, so a few searches are faster than looking at every word once.
const SEARCHED_WORDS_MAX: usize = 8;

/// What a cell costs in an answer.
const CELL_BYTES: usize = 64;

/// Tabulate how often given words occur in each text, or by year, author or another field
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Frequencies {
    /// Words or phrases, with wildcards as for `find`. Commas also separate them
    #[cfg_attr(feature = "describe", arg(value_name = "WORD", required_unless_present = "list"))]
    #[cfg_attr(feature = "describe", param(value_type = String, example = "sea,ship*"))]
    #[serde(serialize_with = "join", deserialize_with = "single")]
    pub words: Vec<String>,
    /// Read the words from this file, one per line, without a header
    #[cfg_attr(feature = "describe", arg(long = "words", value_name = "FILE"))]
    #[serde(skip)]
    pub list: Option<PathBuf>,
    /// Show one column for each value of this field of the texts
    #[cfg_attr(feature = "describe", arg(long, value_name = "FIELD"), param(example = "year"))]
    pub by: Option<String>,
    /// Show counts instead of frequencies per million words
    #[cfg_attr(feature = "describe", arg(long))]
    #[serde(default)]
    pub counts: bool,
}

pub(crate) fn join<S: Serializer>(words: &[String], serializer: S) -> Result<S::Ok, S::Error> {
    // The receiver splits again, and knows whether these are regular expressions.
    serializer.serialize_str(&split(words, true).join(","))
}

pub(crate) fn single<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    Ok(vec![String::deserialize(deserializer)?])
}

pub(crate) fn split(lists: &[String], is_regex: bool) -> Vec<&str> {
    list::patterns(lists.iter().map(String::as_str), is_regex)
}

/// A table with a row for each word, and a column for each text or group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct FrequencyTable {
    /// The word rules.
    pub mode: Mode,
    /// The field that the texts are grouped by.
    pub by: Option<String>,
    /// Whether counts were requested. The rows always have both units.
    pub counts: bool,
    /// In the order of their names.
    pub columns: Vec<FrequencyColumn>,
    /// In the order in which the words were given.
    pub rows: Vec<FrequencyRow>,
}

/// A text, or all texts with the same value of a field.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct FrequencyColumn {
    /// The name of the text, or the value. `null` for the texts without the field.
    pub name: Option<String>,
    /// The ids of its stored texts, or the path of its file. A table stands for its rows.
    pub documents: Vec<String>,
    /// The number of words.
    pub total: u64,
}

/// The frequencies of one word or phrase.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct FrequencyRow {
    /// As it was given.
    pub word: String,
    /// The number of hits in each column.
    pub hits: Vec<u64>,
    /// The same per million words. `null` for a column without words.
    pub per_million: Vec<Option<f64>>,
}

impl Question for Frequencies {
    type Answer = FrequencyTable;
    const NAME: &str = "frequencies";
    const OPERATION: &str = "show_frequencies";
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "names", "parts", "headings", "by_text"];
    const QUOTES_TEXTS: bool = false;

    fn read_files<E>(&mut self, read: impl Fn(&Path) -> Result<String, E>) -> Result<(), E> {
        let list = self.list.take().as_deref().map(read).transpose()?.unwrap_or_default();
        self.words.extend(list::lines(&list).map(String::from));
        Ok(())
    }

    fn patterns(&self, syntax: &Syntax) -> Vec<&str> {
        split(&self.words, syntax.is_regex()).into_iter().map(|row| syntax.row(row).1).collect()
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        tally_of(syntax, &split(&self.words, syntax.is_regex()), Measure::Always).map(drop)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        self.reveals_order_with(&Syntax::plain(mode))
    }

    fn reveals_order_with(&self, syntax: &Syntax) -> bool {
        let mut rows = split(&self.words, false).into_iter();
        rows.any(|row| is_phrase(syntax.mode(), syntax.row(row).1))
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<FrequencyTable, Error> {
        let mode = corpus.mode();
        let syntax = options.syntax(corpus);
        let words = split(&self.words, syntax.is_regex());
        corpus.check_field(self.by.as_deref())?;
        let tallied = corpus.run(&tally_of(&syntax, &words, Measure::Always)?)?;

        let texts = corpus.texts()?;
        let groups = options.groups(corpus, self.by.as_deref())?;
        check_cells(corpus, groups.len() * words.len())?;
        let classes = texts.classes(groups.iter().map(|(_, indexes)| indexes));
        let totals = classes.sums(tallied.sizes(corpus)?.iter().copied().enumerate());
        let column = |((name, indexes), total): (corpus::Group, u64)| FrequencyColumn {
            name,
            documents: options.ids(texts, &indexes),
            total,
        };
        let columns: Vec<FrequencyColumn> = groups.into_iter().zip(totals).map(column).collect();

        let mut rows = Vec::new();
        for (term, word) in words.iter().enumerate() {
            let hits = tallied.sums(term, &classes);
            let rate = |(hits, column): (&u64, &FrequencyColumn)| {
                (column.total > 0).then(|| per_million(*hits, column.total))
            };
            let per_million = hits.iter().zip(&columns).map(rate).collect();
            rows.push(FrequencyRow { word: syntax.row(word).0.into(), hits, per_million });
        }
        Ok(FrequencyTable { mode, by: self.by.clone(), counts: self.counts, columns, rows })
    }

    fn warning(&self, table: &FrequencyTable) -> Option<&'static str> {
        let has_name = table
            .rows
            .iter()
            .any(|row| list::named(&row.word).is_some() && row.hits.iter().all(|hits| *hits == 0));
        has_name.then_some("a row with = was searched as a phrase. To name rows, use the option names")
    }

    fn report<'a>(&self, table: &'a FrequencyTable) -> Result<Vec<Block<'a>>, Error> {
        if table.columns.iter().all(|column| column.total == 0) {
            return Ok(vec![Block::no_words()]);
        }
        let (decimals, unit) = match self.counts {
            true => (0, "counts; to compare texts of different lengths, leave out --counts"),
            false => (1, "per million words; --counts shows the counts"),
        };
        let decimals = vec![decimals; table.columns.len() + 1];
        Ok(vec![Block::Table(table.sheet(), decimals), Block::Gap, Block::Note(unit.into())])
    }
}

impl Answer for FrequencyTable {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self.rows.iter().map(|word| {
            let mut row = row![&*word.word];
            match self.counts {
                true => row.extend(word.hits.iter().copied().map(Cell::from)),
                false => row.extend(word.per_million.iter().copied().map(Cell::from)),
            }
            row
        });
        let names = self.columns.iter().map(|column| column.name.as_deref().unwrap_or("(without)"));
        let name = if self.counts { "counts" } else { "per million words" };
        Sheet { name, head: ["word"].into_iter().chain(names).collect(), rows: rows.collect() }
    }
}

/// Bounds the figures of one answer, and reserves their memory.
pub(crate) fn check_cells(corpus: &Corpus<'_>, cells: usize) -> Result<(), Error> {
    let max = limits::FREQUENCY_CELLS_MAX;
    if corpus.limits_memory() && cells > max {
        let message = format!("the number of words times the number of texts exceeds {max}");
        return Err(ErrorKind::TooLarge.error(message, "ask about fewer words or texts"));
    }
    corpus.budget().reserve(cells.saturating_mul(CELL_BYTES))
}

/// The task that counts the hits of each of these rows.
pub(crate) fn tally_of(syntax: &Syntax, rows: &[&str], measure: Measure) -> Result<Tally, Error> {
    let too_many = |what, max| {
        ErrorKind::Invalid.error(format!("a table can have at most {max} {what}"), "split the list")
    };
    match rows.len() {
        0 => return Err(ErrorKind::Invalid.error("the list of words is empty", "give at least one word")),
        1..=limits::FREQUENCY_WORDS_MAX => {}
        _ => return Err(too_many("words", limits::FREQUENCY_WORDS_MAX)),
    }

    let mut tally = Tally::new(measure);
    let mut searches = 0;
    for written in rows.iter().map(|row| syntax.row(row).1) {
        let pattern =
            syntax.pattern(written).map_err(|error| error.about(format_args!("\"{written:.40}\"")))?;
        let mut words = Vec::new();
        if rows.len() > SEARCHED_WORDS_MAX && !syntax.is_regex() && !written.contains(['*', '?', '|', '\\']) {
            for_each_token(syntax.mode(), written.as_bytes(), |word, _| words.push(word.to_vec()));
        }

        if let [word] = &words[..] {
            tally.add_words(syntax.forms_of(word).iter().map(Vec::as_slice));
            continue;
        }
        searches += 1;
        if searches > limits::FREQUENCY_PATTERNS_MAX {
            return Err(too_many("phrases or words with wildcards", limits::FREQUENCY_PATTERNS_MAX));
        }
        tally.add_search(vec![pattern]);
    }
    Ok(tally)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dispersion::Dispersion;
    use crate::testing::{Memory, Strings};

    fn question(words: &str) -> Frequencies {
        Frequencies { words: vec![words.into()], list: None, by: None, counts: false }
    }

    #[test]
    fn the_table_has_a_row_for_each_word_and_a_column_for_each_text() {
        let corpus = Strings(Mode::Words, &["The sea, the ships.", "A ship", ""]);
        let table = question("\"sea\";\r\n ship* ,sea\n").ask(&corpus, &Options::default()).unwrap();
        assert_eq!(table.sheet().head, ["word", "0", "1", "2"]);
        assert_eq!(
            table.sheet().rows,
            [row!["sea", 250e3, 0.0, Cell::Empty], row!["ship*", 250e3, 500e3, Cell::Empty]]
        );
        let counts = FrequencyTable { counts: true, ..table };
        assert_eq!(counts.sheet().rows, [row!["sea", 1, 0, 0], row!["ship*", 1, 1, 0]]);
    }

    #[test]
    fn short_and_long_lists_agree_with_dispersion() {
        let texts = [
            "The deep SEA, don’t cata-\nlogue the deep sea 3.14",
            "se\u{ad}a cafe\u{301} well-known 中国 Straße sea",
        ];
        let long = "sea,the deep sea,Sea,don't,café,well-known,cata,catalogue,3.14,中国,straße,s?a,sea|the,*";
        for (mode, words) in Mode::ALL.into_iter().flat_map(|mode| [(mode, long), (mode, "sea,the deep sea")])
        {
            let corpus = Strings(mode, &texts);
            let options = Options::default();
            let table = question(words).ask(&corpus, &options).unwrap();
            assert_eq!(table.rows.len(), words.split(',').count());
            for FrequencyRow { word, hits, per_million } in table.rows {
                let alone = Dispersion { phrase: word.clone(), by: None }.ask(&corpus, &options).unwrap();
                let expected = alone.texts.iter().map(|text| (text.hits, Some(text.per_million))).unzip();
                assert_eq!((hits, per_million), expected, "{word} in {mode}");
            }
        }
    }

    #[test]
    fn a_shared_corpus_limits_the_number_of_cells() {
        let words = question(&(0..1000).map(|number| format!("w{number},")).collect::<String>());
        let empty = |texts| Memory { singles: vec![Default::default(); texts], ..Memory::default() };
        let ask = |texts| words.ask(&empty(texts), &Options::default());
        assert!(ask(limits::FREQUENCY_CELLS_MAX / 1000).is_ok());
        assert_eq!(ask(limits::FREQUENCY_CELLS_MAX / 1000 + 1).unwrap_err().kind, ErrorKind::TooLarge);
    }

    #[test]
    fn lists_are_checked() {
        let check = |words: &str| question(words).check(Mode::Words).map_err(|error| error.message);
        for (max, end) in [(limits::FREQUENCY_WORDS_MAX, ","), (limits::FREQUENCY_PATTERNS_MAX, "*,")] {
            let list = |length| (0..length).map(|number| format!("w{number}{end}")).collect::<String>();
            assert_eq!(check(&list(max)), Ok(()));
            assert!(check(&list(max + 1)).unwrap_err().contains(&format!("at most {max}")));
        }
        assert_eq!(check(" ,\n").unwrap_err(), "the list of words is empty");
        assert!(check("sea,--").unwrap_err().starts_with("\"--\": "));
    }
}
