//! Finds the words in which a reader would see a search word, although the word rules do not.

use crate::Error;
use corpus::Pace;
use search::Query;
use std::collections::BTreeSet;
use words::{Mode, Table, WordOptions, as_counted};

/// Letters that people type in another way, after accents and vowel marks are removed. The Arabic tatweel only stretches a word.
const SPELLINGS: [(char, &str); 16] = [
    ('œ', "oe"),
    ('æ', "ae"),
    ('ß', "ss"),
    ('ø', "o"),
    ('ł', "l"),
    ('ı', "i"),
    ('ſ', "s"),
    ('أ', "ا"),
    ('إ', "ا"),
    ('آ', "ا"),
    ('ٱ', "ا"),
    ('ى', "ي"),
    ('ی', "ي"),
    ('ک', "ك"),
    ('ة', "ه"),
    ('\u{640}', ""),
];

/// Arabic and Hebrew attach a conjunction, a preposition and the article to a word, in this order.
const PROCLITICS: [&[&str]; 3] =
    [&["و", "ف", "ו"], &["ب", "ل", "ك", "لل", "ב", "ל", "כ", "מ", "ש"], &["ال", "ה"]];
/// Arabic attaches these pronouns, and the alef of the accusative.
const ENCLITICS: [&str; 9] = ["ه", "ها", "هم", "هما", "ك", "كم", "نا", "ي", "ا"];
/// A shorter rest is more likely a part of another root.
const STEM_LETTERS_MIN: usize = 3;

pub type Counted = (Vec<u8>, u64);

pub struct Vocabulary<'a> {
    table: &'a Table,
    /// The words that are more than ASCII letters and digits, each with what it may stand for.
    unusual: Vec<(Counted, Vec<String>)>,
}

impl<'a> Vocabulary<'a> {
    pub fn new(table: &'a Table, pace: &Pace<'_>) -> Result<Vocabulary<'a>, Error> {
        let mut unusual = Vec::new();
        let mut entries = table.entries();
        while let Some(entry) = entries.next_entry() {
            pace.step()?;
            if !is_usual(entry.word) {
                unusual.push((
                    (entry.word.to_vec(), entry.count),
                    readings(&String::from_utf8_lossy(entry.word)),
                ));
            }
        }
        Ok(Vocabulary { table, unusual })
    }

    /// The words that a query of one word matches, and those that it nearly does. Both are sorted.
    pub fn look_up(&self, query: &Query, pace: &Pace<'_>) -> Result<(Vec<Counted>, Vec<Counted>), Error> {
        let typed = query.plain_words().concat().into_iter().flatten();
        let mut wanted: BTreeSet<Vec<u8>> =
            typed.map(|word| folded(&String::from_utf8_lossy(&word)).into_bytes()).collect();
        for ((word, _), _) in &self.unusual {
            pace.step()?;
            if query.matches_word(word) {
                wanted.insert(folded(&String::from_utf8_lossy(word)).into_bytes());
            }
        }

        let mut matched = Vec::new();
        let mut near = Vec::new();
        let mut unusual = self.unusual.iter();
        let mut entries = self.table.entries();
        while let Some(entry) = entries.next_entry() {
            pace.step()?;
            let readings = if is_usual(entry.word) { None } else { unusual.next() };
            let mut readings = readings.iter().flat_map(|(_, readings)| readings).map(String::as_bytes);
            if query.matches_word(entry.word) {
                matched.push((entry.word.to_vec(), entry.count));
            } else if wanted.contains(entry.word)
                || readings.any(|it| wanted.contains(it) || query.matches_word(it))
            {
                near.push((entry.word.to_vec(), entry.count));
            }
        }
        Ok((matched, near))
    }
}

fn is_usual(word: &[u8]) -> bool {
    word.iter().all(u8::is_ascii_alphanumeric)
}

fn folded(word: &str) -> String {
    if word.is_ascii() {
        return word.to_owned();
    }
    let mode = Mode::WordsWith(WordOptions::NO_ACCENTS).toggled(WordOptions::CASE);
    let mut folded = String::new();
    for letter in String::from_utf8_lossy(&as_counted(mode, word)).chars() {
        match SPELLINGS.iter().find(|(known, _)| *known == letter) {
            Some((_, plain)) => folded.push_str(plain),
            None => folded.push(letter),
        }
    }
    folded
}

/// The word and its parts, as they are written and folded, and without what is attached to them.
fn readings(word: &str) -> Vec<String> {
    // The `s` of `Emma's` and the `l` of `l'école` are not what anyone looks for.
    let parts = word
        .split(['\'', '’', '-', '.', ':', '_'])
        .filter(|part| part.chars().nth(1).is_some() && part.contains(char::is_alphabetic));
    let mut readings: Vec<String> =
        parts.chain([word]).flat_map(|part| [part.to_owned(), folded(part)]).collect();

    for prefixes in PROCLITICS {
        add_stems(&mut readings, prefixes, |word, prefix| word.strip_prefix(prefix));
    }
    add_stems(&mut readings, &ENCLITICS, |word, suffix| word.strip_suffix(suffix));
    // After the preposition ل, the article loses its alef.
    let with_article: Vec<String> =
        readings.iter().filter_map(|it| Some(["ال", it.strip_prefix("لل")?].concat())).collect();
    readings.extend(with_article);

    readings.retain(|reading| reading != word);
    readings.sort();
    readings.dedup();
    readings.shrink_to_fit();
    readings
}

fn add_stems(
    readings: &mut Vec<String>,
    affixes: &[&str],
    strip: for<'a> fn(&'a str, &str) -> Option<&'a str>,
) {
    let stems = readings.iter().flat_map(|word| affixes.iter().filter_map(move |affix| strip(word, affix)));
    let stems: Vec<String> =
        stems.filter(|stem| stem.chars().count() >= STEM_LETTERS_MIN).map(str::to_owned).collect();
    readings.extend(stems);
}
