//! Decides which words are forms of each other.

use super::irregular;
use super::lemma_list::{self, invalid_list};
use crate::{Analysis, Error, ErrorKind};
use base::ids::Hash;
use corpus::{Budget, Pace, build_once, cache_key};
use frostem::{Algorithm, Stemmer};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use words::{Mode, as_counted};

macro_rules! stemmers {
    ($($name:literal $algorithm:ident),*) => {
        const STEMMERS: &[(&str, Algorithm)] = &[$(($name, Algorithm::$algorithm)),*];
        const CHOICES: &str = concat!("choose ", $($name, ", ",)* "or give a list of lemmas");
    };
}

stemmers! {
    "arabic" Arabic, "danish" Danish, "dutch" DutchPorter, "english" English, "finnish" Finnish, "french" French,
    "german" German, "greek" Greek, "hungarian" Hungarian, "italian" Italian, "norwegian" Norwegian,
    "portuguese" Portuguese, "romanian" Romanian, "russian" Russian, "spanish" Spanish, "swedish" Swedish,
    "tamil" Tamil, "turkish" Turkish
}

/// The stemmer and its version, for citations.
pub const STEMMER: &str = "Snowball, frostem 3.20261223.1";

/// The stemmers copy a word at each step, and nothing longer is inflected.
const STEMMED_BYTES_MAX: usize = 128;

const FORMS_MAX: usize = 2_000_000;

/// A list takes about this many times its size once it is parsed.
const PARSED_SIZE: usize = 10;

/// The languages that have a stemmer.
pub fn languages() -> impl Iterator<Item = &'static str> {
    STEMMERS.iter().map(|(name, _)| *name)
}

pub struct Rules {
    /// Equal for equal rules.
    pub(super) id: Hash,
    /// Those of the user's list that have forms.
    pub(super) own_lemmas: BTreeSet<Vec<u8>>,
    stemmer: Option<Stemmer>,
    algorithm: Option<Algorithm>,
    unstemmed: BTreeSet<Vec<u8>>,
    /// The lemma of each form.
    lemmas: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Rules {
    /// `None` unless word forms are grouped. With a stemmer and a list, the list is applied first, and its lemmas are stemmed.
    pub fn of(analysis: &Analysis, mode: Mode, budget: &dyn Budget) -> Result<Option<Arc<Rules>>, Error> {
        let list = analysis.lemma_list.as_deref();
        let algorithm = analysis.forms.as_deref().map(algorithm_of).transpose()?;
        if algorithm.is_none() && list.is_none() {
            return Ok(None);
        }

        let built_in = algorithm.and_then(irregular::list);
        let lists: Vec<&str> = list.into_iter().chain(built_in.as_deref()).collect();
        let stop_words = analysis.unstemmed.unwrap_or_default();
        let settings = format!("{mode:?} {algorithm:?}");
        let inputs: Vec<&[u8]> =
            [&settings, stop_words].iter().chain(&lists).map(|input| input.as_bytes()).collect();
        let id = cache_key(&inputs);
        let bytes = inputs.iter().map(|input| input.len()).sum::<usize>().saturating_mul(PARSED_SIZE);

        let build = || {
            let mut unstemmed: Vec<&str> = stop_words.lines().collect();
            if algorithm == Some(Algorithm::English) {
                // These are on the extended list, and would hide `evening`, `quit`, `severe` and `willing`.
                unstemmed.extend(["even", "quite", "several", "will"]);
            }
            let mut rules = Rules {
                id,
                own_lemmas: BTreeSet::new(),
                stemmer: algorithm.map(Stemmer::new),
                algorithm,
                unstemmed: unstemmed.iter().map(|word| as_counted(mode, word)).collect(),
                lemmas: BTreeMap::new(),
            };
            if let Some(list) = list {
                rules.read(mode, list, &Pace::new(budget))?;
                rules.own_lemmas = rules.lemmas.values().cloned().collect();
            }
            if let Some(list) = &built_in {
                rules.read(mode, list, &Pace::new(budget))?;
            }
            Ok(rules)
        };
        build_once(budget, id, bytes, build).map(Some)
    }

    pub(super) fn lists(&self, form: &[u8]) -> bool {
        self.lemmas.contains_key(form)
    }

    /// The other lemma, if a word is a lemma but also a form of that, as `found` is.
    pub(super) fn rival_of(&self, word: &[u8]) -> Option<&Vec<u8>> {
        self.lemmas.get(word).filter(|_| self.own_lemmas.contains(word))
    }

    fn read(&mut self, mode: Mode, list: &str, pace: &Pace<'_>) -> Result<(), Error> {
        let mut has_forms = false;
        lemma_list::for_each(list, &mut |written, forms| {
            pace.step()?;
            let lemma = as_counted(mode, written);
            if lemma.len() > STEMMED_BYTES_MAX {
                return Err(invalid_list(format!("a lemma is too long: {written:.40}")));
            }
            for form in forms.filter(|_| !lemma.is_empty()) {
                pace.step()?;
                has_forms |= form.contains(char::is_alphabetic);
                self.add_form(mode, form, &lemma)?;
            }
            Ok(())
        })?;

        if !has_forms {
            return Err(invalid_list("the list of lemmas has no word forms".into()));
        }
        Ok(())
    }

    /// A form belongs to the first lemma that lists it.
    fn add_form(&mut self, mode: Mode, written: &str, lemma: &[u8]) -> Result<(), Error> {
        if self.lemmas.len() > FORMS_MAX {
            let message = format!("the list of lemmas has more than {FORMS_MAX} forms");
            return Err(ErrorKind::TooLarge.error(message, "leave out its rarest lemmas"));
        }
        // Without its apostrophe, a clitic such as `'s` would claim the letter.
        if written.starts_with(['\'', '’']) {
            return Ok(());
        }

        let form = as_counted(mode, written);
        if form != lemma {
            self.lemmas.entry(form).or_insert_with(|| lemma.to_vec());
        }
        Ok(())
    }

    /// What all forms of a word or phrase have in common.
    pub fn key(&self, entry: &[u8]) -> Vec<u8> {
        let keys = entry.split(|byte| *byte == b' ').map(|word| self.key_of_word(word));
        keys.collect::<Vec<_>>().join(&b' ')
    }

    /// Another word whose group this one belongs to, judging by how often the texts have related forms.
    pub fn base(&self, word: &[u8], count: impl Fn(&str) -> u64) -> Option<String> {
        let is_open = self.algorithm == Some(Algorithm::German) && !self.lemmas.contains_key(word);
        irregular::german_base(str::from_utf8(word).ok().filter(|_| is_open)?, count)
    }

    fn key_of_word(&self, word: &[u8]) -> Vec<u8> {
        // Lists of lemmas have no possessives.
        let bare = word.strip_suffix(b"'s").unwrap_or(word);
        let word = self.lemmas.get(word).or(self.lemmas.get(bare)).map_or(bare, Vec::as_slice);
        if self.unstemmed.contains(word) {
            // Unlike any stem.
            return [word, b"\0"].concat();
        }
        match (word, self.stem(word)) {
            (_, stem) if self.algorithm != Some(Algorithm::Spanish) => stem,
            // Snowball takes `libertad` and `mujer` for verbs, and so cuts more off them than off their plurals.
            ([.., b'a' | b'e', b'd' | b'n' | b'r', b'e', b's'], _) => self.stem(&word[..word.len() - 2]),
            // Three letters would join `casa` with `caso`, and `paro` with `pared`.
            ([_, _, _, b'a' | b'o'] | [_, _, _, b'a' | b'o', b's'], _) => word[..4].to_vec(),
            (_, stem) => stem,
        }
    }

    pub(super) fn stem(&self, word: &[u8]) -> Vec<u8> {
        let text = str::from_utf8(word).ok().filter(|_| word.len() <= STEMMED_BYTES_MAX);
        let stem = self.stemmer.as_ref().zip(text).map(|(stemmer, word)| stemmer.stem(word));
        stem.filter(|stem| !stem.is_empty())
            .map_or_else(|| word.to_vec(), |stem| stem.into_owned().into_bytes())
    }
}

pub(super) fn algorithm_of(language: &str) -> Result<Algorithm, Error> {
    match STEMMERS.iter().find(|(name, _)| name.eq_ignore_ascii_case(language.trim())) {
        Some((_, algorithm)) => Ok(*algorithm),
        None => Err(ErrorKind::Invalid.error(format!("there is no stemmer for \"{language:.40}\""), CHOICES)),
    }
}
