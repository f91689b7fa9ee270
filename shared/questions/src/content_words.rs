//! Finds the stop words of one language that are content words of another: German "war" is "was", but English texts may be about a war.
//!
//! No list can say which these are, so the texts do. Each sentence is in the language whose list has most of its words.

use crate::report::{Block, row};
use crate::{Answer, Corpus, Error, Options, Question};
use base::ids::Hash;
use corpus::Scan;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tables::Sheet;
use words::{Mode, WordOptions, for_each_token};

/// Of larger corpora, only the beginning of each segment is examined. Every tab of a room asks, and a word that is missing from half a
/// million is no topic.
const SAMPLE_BYTES: u64 = 3 << 20;
/// A sample has this much of each segment at least, so that short texts are read whole.
const SAMPLED_BYTES_MIN: usize = 4 << 10;
/// In a corpus with more texts than this, the short ones are sampled too.
const WHOLE_TEXTS_MAX: usize = 2_000;

/// The different stop words that tell the language of a sentence.
const VOTES_MIN: usize = 2;

/// Names and quotations bring a few stop words into every other language. A content word is at most this much rarer there.
const RARITY_MAX: f64 = 20.0;
/// With fewer uses, a rate says nothing.
const USES_MIN: u64 = 3;

/// Find the stop words that are content words in another of these languages
///
/// Pass them as 'keep_words' together with the same 'stop_words', and no list hides a topic of the texts in another language.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args))]
pub struct ContentWords {}

no_parameters!(ContentWords);

/// The stop words that the texts use in a language whose list lacks them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct ContentWordList {
    /// The words as they are counted, in byte order.
    pub words: Vec<String>,
}

impl Question for ContentWords {
    type Answer = ContentWordList;
    const NAME: &str = "content-words";
    const OPERATION: &str = "list_content_words";
    const QUOTES_TEXTS: bool = false;
    const HIDES_WORDS: bool = true;

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<ContentWordList, Error> {
        if options.stop_lists.len() < 2 {
            return Ok(ContentWordList::default());
        }

        let lists = Lists::new(corpus.mode(), &options.stop_lists);
        let tally = Mutex::new(Tally::new(&lists));
        let stride = corpus.bytes().unwrap_or(0).div_ceil(SAMPLE_BYTES).max(1) as usize;
        let has_many_texts = stride > 1 && corpus.texts()?.len() > WHOLE_TEXTS_MAX;
        corpus.read(
            &Scan::all_words(corpus.mode()),
            None,
            &|| (),
            &|(), segment| {
                let text = segment.own();
                if has_many_texts && text.len() <= SAMPLED_BYTES_MIN && !is_drawn(text, stride) {
                    return Ok(());
                }

                let sampled = (text.len() / stride).max(SAMPLED_BYTES_MIN).min(text.len());
                let sentences = lists.sentences(&text[..sampled]);
                tally.lock().add(&sentences);
                Ok(())
            },
            &Ok,
        )?;

        Ok(ContentWordList { words: tally.into_inner().content_words(&lists) })
    }

    fn report<'a>(&self, list: &'a ContentWordList) -> Result<Vec<Block<'a>>, Error> {
        Ok(vec![Block::table(list.sheet(), &[0], "no words")])
    }
}

impl Answer for ContentWordList {
    fn sheet(&self) -> Sheet<'_> {
        Sheet {
            name: "Content words",
            head: vec!["word"],
            rows: self.words.iter().map(|word| row![word.as_str()]).collect(),
        }
    }
}

/// Chooses one text in `stride` by its hash, so that the order of reading does not matter.
fn is_drawn(text: &[u8], stride: usize) -> bool {
    let [a, b, c, d, ..] = *Hash::of(text).as_bytes();
    (u32::from_le_bytes([a, b, c, d]) as usize).is_multiple_of(stride)
}

/// The stop lists, with a number for each word. A language is the position of its list.
struct Lists {
    mode: Mode,
    languages: usize,
    numbers: BTreeMap<Vec<u8>, usize>,
    /// By the number of a word: the languages that list it.
    languages_of: Vec<Vec<usize>>,
    /// By language: the characters of its words.
    alphabets: Vec<BTreeSet<char>>,
}

/// A sentence whose language is known.
struct Sentence {
    language: usize,
    words: u64,
    /// The numbers of the words that any list has.
    listed: Vec<usize>,
}

impl Lists {
    fn new(mode: Mode, published: &[&str]) -> Lists {
        // Stop words are hidden with and without capitals.
        let mode = if mode.has(WordOptions::CASE) { mode.toggled(WordOptions::CASE) } else { mode };
        let mut published = published.to_vec();
        published.sort_unstable();
        published.dedup();

        let mut numbers = BTreeMap::new();
        let mut languages_of: Vec<Vec<usize>> = Vec::new();
        let mut alphabets = vec![BTreeSet::new(); published.len()];
        for (language, list) in published.iter().enumerate() {
            for_each_token(mode, list.as_bytes(), |word, _| {
                alphabets[language].extend(String::from_utf8_lossy(word).chars());
                let number = *numbers.entry(word.to_vec()).or_insert(languages_of.len());
                if number == languages_of.len() {
                    languages_of.push(Vec::new());
                }
                if !languages_of[number].contains(&language) {
                    languages_of[number].push(language);
                }
            });
        }
        Lists { mode, languages: published.len(), numbers, languages_of, alphabets }
    }

    /// Leaves out the sentences whose language is unknown.
    fn sentences(&self, text: &[u8]) -> Vec<Sentence> {
        let is_end = |byte: &u8| matches!(byte, b'.' | b'!' | b'?') || byte.is_ascii_control();
        let mut sentences: Vec<Sentence> = Vec::new();
        for sentence in text.split(is_end).filter(|sentence| !sentence.is_empty()) {
            let mut words = 0;
            let mut listed = Vec::new();
            for_each_token(self.mode, sentence, |word, _| {
                words += 1;
                listed.extend(self.numbers.get(word));
            });

            let previous = sentences.last().map(|sentence| sentence.language);
            if let Some(language) = self.language_of(&listed, previous) {
                sentences.push(Sentence { language, words, listed });
            }
        }
        sentences
    }

    /// A short sentence such as "The war began" fits two lists, and continues in the `previous` language if that is one of them.
    fn language_of(&self, listed: &[usize], previous: Option<usize>) -> Option<usize> {
        let mut different = listed.to_vec();
        different.sort_unstable();
        different.dedup();

        let mut votes = vec![0; self.languages];
        for language in different.iter().flat_map(|word| &self.languages_of[*word]) {
            votes[*language] += 1;
        }

        let most = *votes.iter().max()?;
        let is_clear = most >= VOTES_MIN && votes.iter().filter(|votes| **votes == most).count() == 1;
        // "The man dies" has two German stop words, so a lead of one does not end the previous language.
        let is_near_previous = previous.is_some_and(|language| votes[language] + 1 == most);
        if is_clear && !is_near_previous {
            return votes.iter().position(|votes| *votes == most);
        }
        previous.filter(|language| votes[*language] == most)
    }
}

/// What the sentences of each language contain.
struct Tally {
    /// By language: the number of all words.
    sizes: Vec<u64>,
    /// By language, and then by the number of a listed word.
    uses: Vec<Vec<u64>>,
}

impl Tally {
    fn new(lists: &Lists) -> Tally {
        Tally {
            sizes: vec![0; lists.languages],
            uses: vec![vec![0; lists.languages_of.len()]; lists.languages],
        }
    }

    fn add(&mut self, sentences: &[Sentence]) {
        for Sentence { language, words, listed } in sentences {
            self.sizes[*language] += words;
            for word in listed {
                self.uses[*language][*word] += 1;
            }
        }
    }

    fn content_words(&self, lists: &Lists) -> Vec<String> {
        let words = lists.numbers.iter().map(|(word, number)| (String::from_utf8_lossy(word), *number));
        let found = words.filter(|(word, number)| self.is_content_word(lists, word, *number));
        found.map(|(word, _)| word.into_owned()).collect()
    }

    /// Whether a language whose list lacks the word uses it more than names and quotations explain. That language must have its script:
    /// people who mix English into Hindi or Russian do not make "the" a topic.
    fn is_content_word(&self, lists: &Lists, spelling: &str, word: usize) -> bool {
        let own = &lists.languages_of[word];
        let own_uses = own.iter().map(|language| self.uses[*language][word]).sum::<u64>() as f64;
        let own_size = own.iter().map(|language| self.sizes[*language]).sum::<u64>() as f64;

        let can_spell =
            |language: &usize| spelling.chars().any(|it| lists.alphabets[*language].contains(&it));
        (0..self.sizes.len()).filter(|language| !own.contains(language) && can_spell(language)).any(
            |language| {
                let uses = self.uses[language][word];
                let has_share = uses > 0 && uses as f64 * RARITY_MAX >= own_uses;
                let has_rate = uses >= USES_MIN
                    && uses as f64 * RARITY_MAX * own_size >= own_uses * self.sizes[language] as f64;
                has_share || has_rate
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENGLISH: &str = "the\nand\nit\nwas\na\nin\nto\nnot";
    const GERMAN: &str = "der\ndie\nund\nes\nwar\nwas\nin\nist\ngroß";

    fn content_words(text: &str) -> Vec<String> {
        let lists = Lists::new(Mode::Words, &[ENGLISH, GERMAN]);
        let mut tally = Tally::new(&lists);
        tally.add(&lists.sentences(text.as_bytes()));
        tally.content_words(&lists)
    }

    #[test]
    fn a_stop_word_of_one_language_stays_if_the_other_uses_it() {
        let english = "It was a long war, and the men did not want to die. ";
        let german = "Es war kalt, und die Not der Leute war groß. ";
        for (english_times, german_times) in [(1, 1), (200, 1), (3, 200)] {
            let text = english.repeat(english_times) + &german.repeat(german_times);
            let found = content_words(&text);
            assert!(found.contains(&"war".to_owned()) && found.contains(&"die".to_owned()), "{found:?}");
            assert!(found.iter().all(|word| ["die", "not", "war"].contains(&word.as_str())), "{found:?}");
        }
        assert_eq!(content_words(&[english, german].concat()), ["die", "not", "war"]);
    }

    #[test]
    fn a_stop_word_is_no_topic_in_a_language_of_another_script() {
        let lists = Lists::new(Mode::Words, &[ENGLISH, "и\nне\nна\nэто"]);
        let mut tally = Tally::new(&lists);
        tally.add(&lists.sentences("Это не the best и не на час. It was not a дом и the end. ".as_bytes()));
        assert_eq!(tally.content_words(&lists), [""; 0]);
    }

    #[test]
    fn a_sample_has_one_of_so_many_texts() {
        let drawn = (0..8000).filter(|number| is_drawn(format!("review {number}").as_bytes(), 8)).count();
        assert!((900..1100).contains(&drawn), "{drawn}");
    }

    #[test]
    fn a_short_sentence_continues_in_the_language_before_it() {
        assert_eq!(content_words("It was a cold day. The war began."), ["war"]);
    }

    #[test]
    fn a_name_from_another_language_frees_no_stop_word() {
        let english = "The ferry was late, and it was a long way to the harbour. ".repeat(100);
        let german = "Es ist spät, und die Fähre ist weg. ".repeat(100);
        let names = "It was in the magazine Der Spiegel. Es ist die Platte der Band The Who. ";
        let of_german = "Der Hafen ist leer. ".repeat(100);
        assert_eq!(content_words(&[&*english, &german, names, &of_german].concat()), [""; 0]);
    }
}
