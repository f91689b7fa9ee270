//! Words that a table leaves out, such as stop words. They are hidden only from display: totals and measures include them.

use crate::{Syntax, list};
use search::Query;
use std::borrow::Cow;
use std::collections::BTreeSet;
use words::{Mode, NgramLength, WordOptions, as_counted, for_each_token, lacks_dictionaries};

/// The stop words that reverse a statement, by language: `no` does so in Spanish, but means "in the" in Portuguese. English ones with
/// `n't` are recognised by that.
const NEGATIONS: [(&str, &str); 34] = [
    ("afrikaans", "nie geen niks nooit"),
    ("arabic", "لا لم لن ليس ليست"),
    ("chinese", "不 没 没有 沒 沒有 不是 无 無"),
    ("croatian", "ne ni nije nisam nisi nismo niste nisu neće neću nikad bez"),
    ("czech", "ne není nejsou nic nikdy bez"),
    ("danish", "ikke ingen intet aldrig uden"),
    ("dutch", "niet geen niets nooit zonder"),
    ("english", "no not nor neither never nothing none cannot without"),
    ("estonian", "ei pole ära"),
    ("finnish", "ei en et emme ette eivät"),
    ("french", "ne pas non ni jamais rien aucun sans"),
    ("galician", "non nin sen"),
    ("german", "nicht nichts kein keine keinen keinem keiner keines nie ohne"),
    ("greek", "δεν μη μην όχι χωρίς"),
    ("hindi", "नहीं न ना"),
    ("hungarian", "nem ne sem nincs semmi nélkül"),
    ("irish", "ní níl níor nach gan"),
    ("italian", "non né niente mai senza"),
    ("japanese", "ない なく ず ません"),
    ("korean", "안 못"),
    ("latin", "non ne nec neque"),
    ("latvian", "ne nē nav bez"),
    ("norwegian", "ikke ikkje ingen aldri uten"),
    ("polish", "nie ani nic nigdy bez"),
    ("portuguese", "não nem nada nunca sem"),
    ("romanian", "nu nici nimic fără"),
    ("russian", "не нет ни ничего никогда нельзя без"),
    ("slovak", "nie ani nič nikdy bez"),
    ("slovenian", "ne ni nisem niso nič nikoli brez"),
    ("spanish", "no ni nada nunca ninguna sin"),
    ("swedish", "inte ej icke ingen inget aldrig utan"),
    ("thai", "ไม่"),
    ("turkish", "değil yok hiç"),
    ("ukrainian", "не ні нема немає ніколи без"),
];

/// Lists such as `english-extended` add these function words to those of their language. They would otherwise lead the word list of any novel.
pub const EXTENDED_STOP_WORDS: [(&str, &str); 4] = [
    (
        "english-extended",
        "across almost along already also although always among another anything around away can cannot could either else enough even ever every \
         hath however indeed less let like many may might mr mrs much must neither never none nothing often one ought perhaps quite rather said \
         say says several shall since something sometimes soon still thee therefore thou though thus thy till toward towards two unto upon us well whether \
         whose will within without would ye yes yet",
    ),
    (
        "french-extended",
        "a ainsi alors après assez aussi autre autres avant avoir bien c'est c'était car cela celle celui cependant cet cette ceux chaque chez comme \
         contre d'un d'une depuis deux devant dit donc dont déjà elles encore enfin entre faire fait ils j'ai jamais leurs là moins n'est n'était ni non \
         oui où parce pendant peu peut plus puis qu'elle qu'il qu'ils qu'on quand quelque quelques rien s'en s'il sans si sous tant toujours tous tout \
         toute toutes trop très vers ça être",
    ),
    (
        "german-extended",
        "ab beim bloß dabei darauf dass daß deren eben eigentlich erst etwa fast ganz gar gerade gleich hast hätte immer ins ja kaum konnte mal mehr \
         musste muß mußte müssen nein nie oft sagte schon sehr sei seit sogar vielleicht viele warum wer wohl worden wurde wurden wäre zwei",
    ),
    (
        "spanish-extended",
        "además ahora alguna alguno algún allí aquel aquella aquellos aquí así aun aunque aún bien cada casi cómo cualquier después dijo dos entonces \
         hacer hacia luego menos mientras misma mismo muchas ninguna puede pues según ser si sido siempre sino solo sólo tal tan toda todas tras vez",
    ),
];

/// A set of words to leave out of tables.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hidden {
    /// Words, and phrases with single spaces.
    entries: BTreeSet<Vec<u8>>,
    /// The stop words that hide no phrase.
    negations: BTreeSet<Vec<u8>>,
    /// The phrases as they were written.
    phrases: Vec<String>,
    /// See [`Hidden::split_entries`].
    split: Vec<String>,
    /// The words of the phrases that were written without a space, such as `e-mail`.
    compound_words: BTreeSet<Vec<u8>>,
    patterns: Vec<Query>,
    /// Those that come from a stop list.
    stop_words: Option<Box<Hidden>>,
}

impl Hidden {
    /// Adds all words of a text, normalised by the mode. If that keeps capitals, `the` also hides `The` and `THE`.
    pub fn add(&mut self, mode: Mode, text: &[u8]) {
        for_each_token(mode, text, |word, _| self.insert(mode, word));
    }

    fn insert(&mut self, mode: Mode, entry: &[u8]) {
        self.entries.insert(with_one_apostrophe(entry).into_owned());
        if mode.has(WordOptions::CASE) {
            let entry = String::from_utf8_lossy(entry);
            let (first, rest) = entry.split_at(entry.ceil_char_boundary(1));
            self.entries.extend([first.to_uppercase() + rest, entry.to_uppercase()].map(String::into_bytes));
        }
    }

    /// Adds a user's list, which can have comments, phrases and wildcards.
    ///
    /// Spaces separate words, as in `the and of`, unless at least half of the entries are single words. Then `New York` is a phrase,
    /// and hides neither of its words. `e-mail` was meant as a word, so it also hides `e` and `mail` in tables of single words.
    pub fn add_list(&mut self, mode: Mode, text: &str) {
        let words = |entry: &str| word_count(mode, entry);
        let entries = entries_of(mode, text);

        let has_phrases = entries.iter().filter(|entry| words(entry) == 1).count() * 2 >= entries.len();
        for entry in entries {
            // Published lists have `*` and `?` among their punctuation.
            let is_pattern = entry.contains(['*', '?', '|']) && entry.contains(char::is_alphanumeric);
            // No table has a longer phrase.
            let may_be_phrase = (2..=usize::from(NgramLength::MAX)).contains(&words(entry));
            if let Some(pattern) = is_pattern.then(|| Syntax::plain(mode).query(entry).ok()).flatten() {
                self.patterns.push(pattern);
            } else if may_be_phrase && has_phrases {
                self.insert(mode, &as_counted(mode, entry));
                self.phrases.push(entry.to_owned());
                if !entry.contains(char::is_whitespace) {
                    self.add_compound(mode, entry);
                }
            } else {
                self.add(mode, entry.as_bytes());
                if may_be_phrase {
                    self.split.push(entry.to_owned());
                }
            }
        }
    }

    /// Takes the words so far for stop words, which hide no other forms.
    pub(crate) fn take_as_stop_words(&mut self) {
        self.stop_words = (!self.is_empty()).then(|| Box::new(self.clone()));
    }

    pub(crate) fn stop_words(&self) -> Hidden {
        self.stop_words.as_deref().cloned().unwrap_or_default()
    }

    fn add_compound(&mut self, mode: Mode, entry: &str) {
        let mut words = Hidden::default();
        words.add(mode, entry.as_bytes());
        self.compound_words.extend(words.entries);
    }

    /// The entries of a user's list that have several words. Those with a space hide no single word.
    pub fn phrases(&self) -> &[String] {
        &self.phrases
    }

    /// The entries of a user's list that could be phrases, but hide each of their words.
    pub fn split_entries(&self) -> &[String] {
        &self.split
    }

    /// Says how entries of several words were understood.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let (phrases, compounds): (Vec<_>, Vec<_>) =
            self.phrases.iter().cloned().partition(|entry| entry.contains(char::is_whitespace));

        let mut warnings = Vec::new();
        for (entries, effect) in [
            (&phrases, "that phrase, but none of its words"),
            (&compounds, "each of them in a word list"),
            (&self.split, "each of them, because most entries have several"),
        ] {
            let [first, others @ ..] = entries.as_slice() else { continue };
            let others =
                if others.is_empty() { String::new() } else { format!(" (and {} more)", others.len()) };
            warnings.push(format!(
                "the entry \"{}\"{others} has several words, and hides {effect}",
                first.trim()
            ));
        }
        warnings
    }

    /// Shows the words of this text, if they were added so far.
    pub(crate) fn show(&mut self, mode: Mode, words: &str) {
        let mut shown = Hidden::default();
        shown.add(mode, words.replace(',', " ").as_bytes());
        self.entries.retain(|word| !shown.entries.contains(word));
    }

    /// Lets the negations among the words that were added so far hide no phrase. Otherwise a list of complaints would lack
    /// "not working", and show "working properly". `lists` has names such as `english-extended`.
    pub(crate) fn keep_negations_in_phrases(&mut self, mode: Mode, lists: &[&str]) {
        let is_listed = |language: &str| {
            lists
                .iter()
                .filter_map(|list| list.trim().split('-').next())
                .any(|name| name.eq_ignore_ascii_case(language))
        };
        let words = NEGATIONS
            .iter()
            .filter(|(language, _)| is_listed(language))
            .flat_map(|(_, words)| words.split(' '));

        let mut negations = Hidden::default();
        // A browser that has not loaded the dictionaries has no stop words that need them.
        for word in words.filter(|word| !lacks_dictionaries(word.as_bytes())) {
            negations.insert(mode, &as_counted(mode, word));
        }

        let is_negation =
            |word: &Vec<u8>| negations.entries.contains(word) || word.to_ascii_lowercase().ends_with(b"n't");
        self.negations = self.entries.iter().filter(|word| is_negation(word)).cloned().collect();
        self.entries.retain(|word| !is_negation(word));
    }

    /// Shows those negations as single words too. They are often what sets complaints apart.
    pub(crate) fn show_negations(&mut self) {
        self.negations.clear();
    }

    /// Whether it is a word that is hidden only where it stands alone.
    pub(crate) fn is_negation(&self, entry: &[u8]) -> bool {
        !self.negations.is_empty() && self.negations.contains(&*with_one_apostrophe(entry))
    }

    /// Whether nothing is hidden.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty() && self.patterns.is_empty() && self.negations.is_empty()
    }

    /// Whether any entry has wildcards. Each of those is tried on each word.
    pub fn has_patterns(&self) -> bool {
        !self.patterns.is_empty()
    }

    /// A phrase is hidden if it begins or ends with a hidden word or phrase, other than a negation of a stop list.
    pub fn hides(&self, entry: &[u8]) -> bool {
        if self.is_empty() {
            return false;
        }
        if !self.compound_words.is_empty() && self.compound_words.contains(&*with_one_apostrophe(entry)) {
            return true;
        }

        if self.is_negation(entry) {
            return true;
        }

        let has = |part: &[u8]| self.entries.contains(&*with_one_apostrophe(part));
        let mut spaces = (0..entry.len()).filter(|at| entry[*at] == b' ');
        let is_listed = if self.phrases.is_empty() {
            // Only the first and the last word can match, which saves most lookups.
            entry.split(|byte| *byte == b' ').next().is_some_and(has)
                || spaces.next_back().is_some_and(|at| has(&entry[at + 1..]))
        } else {
            has(entry) || spaces.any(|at| has(&entry[..at]) || has(&entry[at + 1..]))
        };
        is_listed || self.patterns.iter().any(|pattern| pattern.is_at_an_end_of(entry))
    }
}

fn word_count(mode: Mode, entry: &str) -> usize {
    as_counted(mode, entry).split(|byte| *byte == b' ').count()
}

/// The entries of a user's list, without its comments.
fn entries_of(mode: Mode, text: &str) -> Vec<&str> {
    let has_lines = text.contains('\n');
    let comment_signs: &[char] = if list::is_snowball_list(text) { &['|'] } else { &[] };
    let lines = list::lines(text).filter_map(|line| line.split(comment_signs).next());

    let mut entries = Vec::new();
    for line in lines.filter(|line| !line.is_empty()) {
        // In a list of lines, a comma can be part of a word: `1,000`.
        if has_lines && word_count(mode, line) == 1 && !line.contains(['*', '?']) {
            entries.push(line);
        } else {
            entries.extend(list::entries(std::iter::once(line)));
        }
    }
    entries
}

/// Lists use straight and curly apostrophes interchangeably.
fn with_one_apostrophe(word: &[u8]) -> Cow<'_, [u8]> {
    match std::str::from_utf8(word) {
        Ok(text) if text.contains('’') => Cow::Owned(text.replace('’', "'").into_bytes()),
        _ => Cow::Borrowed(word),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Analysis, Ask, Common};

    #[test]
    fn words_are_hidden_in_any_form_and_phrases_by_their_ends() {
        for mode in Mode::ALL {
            let mut hidden = Hidden::default();
            assert!(!hidden.hides(b"the"));
            hidden.add(mode, b"the of don't");
            hidden.add(mode, "Ship\nBOAT".as_bytes());
            for (entry, is_hidden) in [
                ("the", true),
                ("ship", true),
                ("boat", true),
                ("don't", true),
                ("don’t", true),
                ("sea", false),
                ("the sea", true),
                ("sea of", true),
                ("sea of stones", false),
                ("", false),
            ] {
                assert_eq!(hidden.hides(entry.as_bytes()), is_hidden, "{mode}: {entry}");
            }
        }
    }

    #[test]
    fn an_own_list_has_comments_phrases_and_wildcards() {
        let mut hidden = Hidden::default();
        hidden.add_list(
            Mode::Words,
            "# sea words\nthe # and more\nNew York; ferr*\n*\n?\n1,000\na b c d e f\n",
        );
        for entry in ["the", "new york", "to new york", "ferry", "late ferries", "1,000", "c"] {
            assert!(hidden.hides(entry.as_bytes()), "{entry}");
        }
        for entry in ["sea", "more", "new", "york", "new ferry times", "1", "x"] {
            assert!(!hidden.hides(entry.as_bytes()), "{entry}");
        }
        assert_eq!(hidden.phrases(), ["New York"]);
    }

    #[test]
    fn spaces_separate_the_words_of_a_list_that_has_few_other_separators() {
        for list in ["the and of", "the and of\n\n\n", "the a\nand in\nof\n"] {
            let mut hidden = Hidden::default();
            hidden.add_list(Mode::Words, list);
            assert_eq!(
                ["the", "and", "of", "sea"].map(|it| hidden.hides(it.as_bytes())),
                [true, true, true, false]
            );
            assert!(hidden.phrases().is_empty() && !hidden.split_entries().is_empty(), "{list}");
        }
    }

    #[test]
    fn a_bar_separates_alternatives_except_in_a_snowball_list() {
        for (list, hides_both) in [
            ("herring|steam\n|\n", true),
            ("|,herring,steam", true),
            (" | A list.\nherring   | steam\n", false),
        ] {
            let mut hidden = Hidden::default();
            hidden.add_list(Mode::Words, list);
            assert_eq!(
                ["herring", "steam", "list"].map(|word| hidden.hides(word.as_bytes())),
                [true, hides_both, false]
            );
        }
    }

    /// The entries that a request leaves visible. All its lists have the same words.
    fn shown(common: Common, entries: &str) -> String {
        let lists = |_: &str| Ok("the\nis\nnot\nno\ndon't\nwar");
        let hidden = Ask::new((), common, Analysis::default(), lists).unwrap().hidden(Mode::Words);
        entries.split(',').filter(|entry| !hidden.hides(entry.as_bytes())).collect::<Vec<_>>().join(",")
    }

    fn stop_words(lists: &str) -> Common {
        Common { stop_words: lists.to_owned(), ..Common::default() }
    }

    #[test]
    fn phrases_keep_their_negations_unless_the_user_lists_them() {
        let entries = "not,don’t,the,not working,don’t like,is not,not the,the app";
        let english = || stop_words("English-extended");
        assert_eq!(shown(english(), entries), "not working,don’t like");
        assert_eq!(
            shown(Common { keep_negations: true, ..english() }, entries),
            "not,don’t,not working,don’t like"
        );
        assert_eq!(shown(Common { without: "not".to_owned(), ..english() }, entries), "don’t like");
    }

    #[test]
    fn a_word_is_a_negation_only_in_its_own_languages() {
        assert_eq!(shown(stop_words("spanish"), "no funciona"), "no funciona");
        assert_eq!(shown(stop_words("portuguese"), "no brasil"), "");
    }

    #[test]
    fn kept_words_are_shown_alone_and_in_phrases() {
        let common = Common { keep_words: "War,no".to_owned(), ..stop_words("english,german") };
        assert_eq!(shown(common, "war,long war,the war,no,not"), "war,long war,no");
    }

    #[test]
    fn stop_words_are_hidden_with_capitals_too() {
        let mut hidden = Hidden::default();
        hidden.add(Mode::WordsWith(WordOptions::CASE), b"the Bill");
        assert_eq!(
            ["the", "The", "THE", "Bill", "bill"].map(|it| hidden.hides(it.as_bytes())),
            [true, true, true, true, false]
        );
    }

    #[test]
    fn an_entry_without_a_space_hides_its_words_but_no_other_phrase() {
        let mut hidden = Hidden::default();
        hidden.add_list(Mode::Words, "the\nof\nwell-known\ne-mail\n");
        for entry in ["well", "known", "e", "mail", "well known", "by e mail"] {
            assert!(hidden.hides(entry.as_bytes()), "{entry}");
        }
        assert!(!hidden.hides(b"royal mail"));
        assert_eq!(hidden.phrases(), ["well-known", "e-mail"]);
    }
}
