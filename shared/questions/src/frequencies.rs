//! The frequencies of given words, by text or by the value of a field: a term-document matrix.
//!
//! Each figure is the one that [`dispersion`](crate::dispersion) gives for that word, but the texts are read only once.

use crate::budget::{Budget, Pace};
use crate::corpus::{Searched, WORD_BYTES, check_field, search};
use crate::fields::Field;
use crate::list;
use crate::report::{Block, row};
use crate::row_groups::{self, Items, Task};
use crate::survey::{Aim, Lookup, Search, count_hits};
use crate::syntax::PortableQuery;
use crate::{Answer, Content, Corpus, Error, ErrorKind, Options, Question, Scan, Syntax, Text, is_phrase};
use base::ids::Hash;
use base::limits;
use measures::per_million;
use search::{Query, Segment};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tables::{Cell, Sheet};
use words::{Mode, Table, WordMap, for_each_token, is_pair};

/// A search skips most of a text, so a few searches are faster than looking at every word once.
const SEARCHED_WORDS_MAX: usize = 8;

/// Texts count as equal if they agree in their size, and in this much of each segment. Hashing all of it would slow a search down.
const HASHED_BYTES_MAX: usize = 8 << 10;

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
    /// The ids of its stored texts, or the path of its file.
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
    const ANALYSIS: &[&str] = &["forms", "lemmas", "regex", "names", "parts", "headings"];
    const QUOTES_TEXTS: bool = false;

    fn read_files<E>(&mut self, read: impl Fn(&Path) -> Result<String, E>) -> Result<(), E> {
        let list = self.list.take().as_deref().map(read).transpose()?.unwrap_or_default();
        self.words.extend(list::lines(&list).map(String::from));
        Ok(())
    }

    fn patterns(&self, syntax: &Syntax) -> Vec<&str> {
        split(&self.words, syntax.regex).into_iter().map(|row| syntax.row(row).1).collect()
    }

    fn check_with(&self, syntax: &Syntax) -> Result<(), Error> {
        Matcher::new(syntax, &split(&self.words, syntax.regex)).map(drop)
    }

    fn reveals_order(&self, mode: Mode) -> bool {
        self.reveals_order_with(&Syntax::plain(mode))
    }

    fn reveals_order_with(&self, syntax: &Syntax) -> bool {
        let mut rows = split(&self.words, false).into_iter();
        rows.any(|row| is_phrase(syntax.mode, syntax.row(row).1))
    }

    fn takes_rows(&self) -> bool {
        self.by.is_some()
    }

    fn ask<C: Corpus>(&self, corpus: &C, _: &Options) -> Result<FrequencyTable, C::Error> {
        let mode = corpus.mode();
        let syntax = corpus.syntax();
        let words = split(&self.words, syntax.regex);
        check_field(corpus, self.by.as_deref())?;
        let tally = Matcher::new(&syntax, &words)?.tally(corpus, true)?;
        let items = &tally.items;
        let groups = match &self.by {
            Some(field) => Field::read(corpus, field)?.indexes(),
            None => (0..items.len()).map(|index| (Some(items.name(index)), vec![index])).collect(),
        };
        check_cells(corpus, groups.len() * words.len())?;

        let classes = items.classes(groups.iter().map(|(_, indexes)| indexes));
        let column = |(name, indexes): (Option<String>, Vec<usize>)| FrequencyColumn {
            name,
            documents: items.ids(&indexes),
            total: indexes.iter().map(|index| tally.words[*index]).sum(),
        };
        let columns: Vec<FrequencyColumn> = groups.into_iter().map(column).collect();

        let mut rows = Vec::new();
        for (term, word) in words.iter().enumerate() {
            let hits = tally.sums(term, &classes, columns.len());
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

/// Counts the hits of all rows in a segment.
pub(crate) struct Matcher {
    scan: Scan,
    rows: Vec<Term>,
    /// The words of all [`Term::Word`]s.
    words: WordMap,
}

type RowHits = (Text, Searched<Vec<u64>>);

/// The figures of all texts, by their indexes.
pub(crate) struct Tally<'a> {
    pub items: Items<'a>,
    pub words: Vec<u64>,
    /// By term: the texts that have hits, each with their number.
    pub hits: Vec<Vec<(usize, u64)>>,
}

impl Tally<'_> {
    /// The hits of a term in each of this many classes.
    pub fn sums(&self, term: usize, classes: &[u32], number: usize) -> Vec<u64> {
        let mut sums = vec![0; number];
        for (index, hits) in &self.hits[term] {
            if let Some(sum) = sums.get_mut(classes[*index] as usize) {
                *sum += hits;
            }
        }
        sums
    }
}

/// Bounds the figures of one answer, and reserves their memory.
pub(crate) fn check_cells<C: Corpus>(corpus: &C, cells: usize) -> Result<(), Error> {
    let max = limits::FREQUENCY_CELLS_MAX;
    if C::LIMITS_MEMORY && cells > max {
        let message = format!("the number of words times the number of texts exceeds {max}");
        return Err(ErrorKind::TooLarge.error(message, "ask about fewer words or texts"));
    }
    corpus.budget().reserve(cells.saturating_mul(CELL_BYTES))
}

fn content_of(segment: &Segment) -> Content {
    let own = segment.own();
    let mut content = Content::default();
    if !own.is_empty() {
        content.add(segment.start(), Hash::of(&own[..own.len().min(HASHED_BYTES_MAX)]), own.len() as u64);
    }
    content
}

enum Term {
    /// Takes a search of its own.
    Pattern(Query, PortableQuery),
    /// The forms of a word. All of these are counted in one pass.
    Word(Vec<Vec<u8>>),
}

impl Matcher {
    pub fn new(syntax: &Syntax, given: &[&str]) -> Result<Matcher, Error> {
        let mode = syntax.mode;
        let too_many = |what, max| {
            ErrorKind::Invalid.error(format!("a table can have at most {max} {what}"), "split the list")
        };
        match given.len() {
            0 => return Err(ErrorKind::Invalid.error("the list of words is empty", "give at least one word")),
            1..=limits::FREQUENCY_WORDS_MAX => {}
            _ => return Err(too_many("words", limits::FREQUENCY_WORDS_MAX)),
        }
        let mut scan = Scan::all_words(mode);
        let mut rows = Vec::new();
        let mut words = WordMap::default();
        for pattern in given.iter().map(|row| syntax.row(row).1) {
            let query = syntax
                .query(pattern)
                .map_err(|error| Error { message: format!("\"{pattern:.40}\": {error}"), ..error })?;
            if query.words() > scan.query.words() {
                scan.query = query.clone();
            }
            scan.span.left = scan.span.left.max(query.reach());
            scan.span.right = scan.span.left;
            let mut tokens = Vec::new();
            if given.len() > SEARCHED_WORDS_MAX && !syntax.regex && !pattern.contains(['*', '?', '|', '\\']) {
                for_each_token(mode, pattern.as_bytes(), |word, _| tokens.push(word.to_vec()));
            }
            rows.push(match <[_; 1]>::try_from(tokens) {
                Ok([word]) => {
                    let forms = syntax.groups.as_ref().and_then(|groups| groups.search(&word));
                    let forms =
                        forms.map_or(vec![word], |forms| forms.into_iter().map(String::into_bytes).collect());
                    forms.iter().for_each(|form| words.add(form, 1));
                    Term::Word(forms)
                }
                Err(_) => Term::Pattern(query, syntax.portable(pattern)?),
            });
            if rows.iter().filter(|row| matches!(row, Term::Pattern(..))).count()
                > limits::FREQUENCY_PATTERNS_MAX
            {
                return Err(too_many("phrases or words with wildcards", limits::FREQUENCY_PATTERNS_MAX));
            }
        }
        Ok(Matcher { scan, rows, words })
    }

    /// Unless it `needs_sizes`, the rows of tables may have 0 for their numbers of words.
    pub fn tally<'a, C: Corpus>(&self, corpus: &'a C, needs_sizes: bool) -> Result<Tally<'a>, C::Error> {
        let (texts, searched): (Vec<Text>, Vec<_>) = self.search(corpus)?.into_iter().unzip();
        let items = Items { texts, rows: corpus.rows() };
        let mut tally = Tally { words: vec![0; items.len()], hits: vec![Vec::new(); self.rows.len()], items };
        for (text, Searched { hits, words, .. }) in searched.into_iter().enumerate() {
            let index = tally.items.index_of_text(text);
            tally.words[index] = words;
            for (all, hits) in tally.hits.iter_mut().zip(hits).filter(|(_, hits)| *hits > 0) {
                all.push((index, hits));
            }
        }

        let mut patterns = Vec::new();
        let mut words = Vec::new();
        for (row, term) in self.rows.iter().zip(0..) {
            match row {
                Term::Pattern(_, portable) => patterns.push((portable.clone(), term)),
                Term::Word(forms) => words.extend(forms.iter().map(|form| (form.clone(), term))),
            }
        }
        let findings = row_groups::run(corpus, &Task::Tally { patterns, words, needs_sizes }, None)?;
        for (index, words) in findings.sizes {
            tally.words[index as usize] = words.into();
        }
        for (term, rows) in findings.hits {
            tally.hits[term as usize]
                .extend(rows.into_iter().map(|(index, hits)| (index as usize, hits.into())));
        }
        Ok(tally)
    }

    /// The hits of each row in each text that is not in a group.
    fn search<C: Corpus>(&self, corpus: &C) -> Result<Vec<RowHits>, C::Error> {
        let cells = AtomicUsize::new(0);
        let is_over = |cells: usize| C::LIMITS_MEMORY && cells > limits::FREQUENCY_CELLS_MAX;
        check_cells(corpus, corpus.texts().map_or(0, <[_]>::len) * self.rows.len())?;

        if let Some(texts) = self.survey(corpus)? {
            return Ok(texts);
        }

        // The number of parts is not known in advance.
        let add = |(sums, content): &mut (Vec<u64>, Content), (hits, piece): (Vec<u64>, Content)| {
            if sums.is_empty() && !is_over(cells.fetch_add(hits.len(), Relaxed)) {
                sums.resize(hits.len(), 0);
            }
            sums.iter_mut().zip(hits).for_each(|(sum, hits)| *sum += hits);
            content.join(piece);
        };
        let count = |segment: &Segment| {
            corpus.budget().reserve(cells.load(Relaxed).saturating_mul(CELL_BYTES))?;
            Ok((self.count(segment, corpus.budget())?, content_of(segment)))
        };
        let texts = search(corpus, &self.scan, count, add)?;
        check_cells(corpus, cells.into_inner())?;

        let identified =
            texts.into_iter().map(|(mut text, Searched { hits: (hits, content), bytes, words })| {
                text.content.get_or_insert(content);
                (text, Searched { hits, bytes, words })
            });
        Ok(identified.collect())
    }

    /// Looks up single words in the word tables, and searches only for phrases. `None` if the corpus has to be scanned instead.
    fn survey<C: Corpus>(&self, corpus: &C) -> Result<Option<Vec<RowHits>>, C::Error> {
        let mut words = Vec::new();
        let mut patterns = Vec::new();
        let mut phrases = Vec::new();
        for (row, term) in self.rows.iter().enumerate() {
            match term {
                Term::Word(forms) => words.extend_from_slice(forms),
                Term::Pattern(query, portable) if !query.is_one_word() => {
                    phrases.push((row, portable.clone()))
                }
                Term::Pattern(query, portable) => match query.plain_words().concat().into_iter().collect() {
                    Some(mut plain) => words.append(&mut plain),
                    None => patterns.push(portable.clone()),
                },
            }
        }
        let lookup = Lookup::searched(words, patterns);
        let Some(mut texts) = lookup.searched_texts(corpus, |table| self.count_in(table, corpus.budget()))?
        else {
            return Ok(None);
        };
        if phrases.is_empty() {
            return Ok(Some(texts));
        }

        let (rows, queries): (Vec<usize>, _) = phrases.into_iter().unzip();
        let Some(found) = Search { queries, aim: Aim::Hits }.run(corpus, (0, 0))? else { return Ok(None) };
        for ((text, query), hits) in found.hits {
            texts[text].1.hits[rows[query]] = hits;
        }
        Ok(Some(texts))
    }

    /// The hits of each row in a text's table, with 0 for phrases.
    fn count_in(&self, table: &Table, budget: &dyn Budget) -> Result<Vec<u64>, Error> {
        budget.reserve(table.totals().unique as usize * WORD_BYTES)?;
        let found: BTreeMap<Vec<u8>, u64> = table.iter().filter(|(word, _)| !is_pair(word)).collect();

        let pace = Pace::new(budget);
        let count = |row: &Term| match row {
            Term::Word(forms) => Ok(forms.iter().filter_map(|form| found.get(form)).sum()),
            Term::Pattern(query, _) if !query.is_one_word() => Ok(0),
            Term::Pattern(query, _) => {
                let mut hits = 0;
                for (word, count) in &found {
                    pace.step()?;
                    if query.matches_word(word) {
                        hits += count;
                    }
                }
                Ok(hits)
            }
        };
        self.rows.iter().map(count).collect()
    }

    fn count(&self, segment: &Segment, budget: &dyn Budget) -> Result<Vec<u64>, Error> {
        let mut found = WordMap::default();
        if !self.words.is_empty() {
            for_each_token(self.scan.query.mode(), segment.own(), |word, _| {
                if self.words.count(word) > 0 {
                    found.add(word, 1);
                }
            });
        }
        let count = |row: &Term| match row {
            Term::Word(forms) => Ok(forms.iter().map(|form| found.count(form)).sum()),
            Term::Pattern(query, _) => {
                budget.checkpoint()?;
                Ok(count_hits(query, segment))
            }
        };
        self.rows.iter().map(count).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dispersion::Dispersion;
    use crate::testing::Strings;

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

    /// A shared corpus of empty texts.
    struct Listed(Vec<Text>);

    impl Corpus for Listed {
        type Error = Error;
        type Count = words::Table;
        const LIMITS_MEMORY: bool = true;

        fn mode(&self) -> Mode {
            Mode::Words
        }

        fn texts(&self) -> Option<&[Text]> {
            Some(&self.0)
        }

        fn scan<S, T>(
            &self,
            _: &Scan,
            _: impl Fn(Option<usize>) -> S,
            _: impl Fn(&S, &Segment) -> Result<(), Error>,
            _: impl Fn(S) -> Result<T, Error>,
        ) -> Result<Vec<(Text, T)>, Error> {
            Ok(Vec::new())
        }
    }

    #[test]
    fn a_shared_corpus_limits_the_number_of_cells() {
        let words = question(&(0..1000).map(|number| format!("w{number},")).collect::<String>());
        let ask = |texts| words.ask(&Listed(vec![Text::default(); texts]), &Options::default());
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
