use super::*;
use crate::collocates::Collocates;
use crate::frequencies::Frequencies;
use crate::keywords::{Compare, Compared, Reference};
use crate::testing::{answer, ask, seeded};
use crate::word_list::{Order, WordList};
use crate::{Analysis, Common, Options};
use corpus::Unlimited;
use proptest::prelude::*;

fn english() -> Analysis {
    Analysis { forms: Some("english".into()), lemma_list: Some("go -> went".into()), ..Analysis::default() }
}

fn word_list() -> WordList {
    WordList { min: 1, order: Order::Count, ..WordList::default() }
}

const FAMILIES: [&[&str]; 5] =
    [&["free", "frees", "freed"], &["go", "going", "went"], &["city", "cities"], &["seed"], &["see"]];

fn rules_of(language: &str) -> std::sync::Arc<Rules> {
    let analysis = Analysis { forms: Some(language.into()), ..Analysis::default() };
    Rules::of(&analysis, Mode::Words, &Unlimited).unwrap().unwrap()
}

proptest! {
    #![proptest_config(seeded(64))]

    #[test]
    fn grouped_counts_are_the_sums_of_their_forms(
        texts in prop::collection::vec(prop::collection::vec(prop::sample::select(FAMILIES.concat()), 1..40), 1..4),
        padding in prop::sample::select(&["", ",a,b,c,d,e,f,g,h"][..]),
    ) {
        let joined: Vec<String> = texts.iter().map(|words| words.join(" ")).collect();
        let joined: Vec<&str> = joined.iter().map(String::as_str).collect();
        let list = ask(word_list(), english(), &joined).unwrap().answer;
        let question = Collocates { word: "*".into(), left: 0, right: 1, min: 1, sort: Default::default(), explain: None };
        let collocates = ask(question, english(), &joined).unwrap().answer.collocates;
        for family in FAMILIES {
            let count = |words: &[&str]| words.iter().filter(|word| family.contains(word)).count() as u64;
            let hits: Vec<u64> = texts.iter().map(|words| count(words)).collect();
            let question = Frequencies { words: vec![format!("{}{padding}", family[0])], list: None, by: None, counts: true };
            prop_assert_eq!(&ask(question, english(), &joined).unwrap().answer.rows[0].hits, &hits);

            let sum = hits.iter().sum::<u64>();
            let range = hits.iter().filter(|hits| **hits > 0).count() as u64;
            let uses = |form: &str| texts.iter().flatten().filter(|word| **word == form).count();
            let most = family.iter().map(|form| uses(form)).max().unwrap();
            let rows = list.words.iter().filter(|row| family.contains(&&*row.word));
            let rows: Vec<_> = rows.map(|row| (row.count, row.texts.unwrap(), uses(&row.word))).collect();
            prop_assert_eq!(rows, Vec::from_iter((sum > 0).then_some((sum, range, most))));

            let together = texts.iter().map(|words| count(&words[1..])).sum::<u64>();
            let rows = collocates.iter().filter(|row| family.contains(&&*row.word));
            let rows: Vec<_> = rows.map(|row| (row.together, row.count)).collect();
            prop_assert_eq!(rows, Vec::from_iter((together > 0).then_some((together, sum))));
        }
    }

    #[test]
    fn every_stemmer_takes_any_word(words in prop::collection::vec("[a-zà-žά-ώа-яء-ْஅ-்'😀]{1,9}", 20)) {
        for language in languages() {
            let rules = rules_of(language);
            prop_assert!(words.iter().all(|word| !rules.key(word.as_bytes()).is_empty()));
        }
    }
}

#[test]
fn lists_of_lemmas_are_read_as_tools_save_them() {
    let members = |list: &str| {
        let analysis = Analysis { lemma_list: Some(list.into()), ..Analysis::default() };
        ask(word_list(), analysis, &["Went, went, goes."]).map(|list| list.members("went"))
    };
    for list in [
        "\u{FEFF}; by me\r\nGo -> goes,went\r\nwend -> went",
        "go\t->\tgo\tgoes\twent",
        "go\tgoes\ngo\twent\n",
        "go/2271 -> goes,went",
        "goes\tVBZ\tgo\nwent\tVBD\tgo\n",
        "My lemmas\n,token,pos,lemma\n0,goes,verb,go\n1,went,verb,go\n",
        "be,is\ngo,gone,goes,went\nsea\nman,men",
    ] {
        assert_eq!(members(list).unwrap().unwrap(), "went 2, goes 1", "{list}");
    }
    assert!(members("go -> goes\nbe is are").unwrap_err().message.ends_with("be is are"));
    assert!(members("the,12\nof,7").unwrap_err().message.contains("no word forms"));
}

#[test]
fn keywords_group_the_forms_of_a_text_and_of_a_frequency_list() {
    let target = words::count_all(Mode::Words, ["the cities, the city ".repeat(10)]).unwrap();
    let list = Reference::List("the 1000\ncity 3\ncities 1".into());
    let question = Compare { min: 2, explain: None };
    let options = Options { limit: 1, ..Options::default() };
    let compared = question.ask_with(("a".into(), target), ("b".into(), list), &english(), &options).unwrap();
    let Compared::Words(report) = &compared.answer else { panic!("no word was to be explained") };
    assert_eq!((&*report.typical.a[0].word, report.typical.a[0].count), ("city", [20, 4]));
    assert_eq!(compared.members("city").unwrap(), "city 13, cities 11");
}

#[test]
#[ignore = "needs Snowball's vocabularies: cargo xtask test stems"]
#[allow(clippy::disallowed_methods)]
fn stems_agree_with_the_published_vocabularies() {
    for language in ["english", "german", "spanish", "italian", "portuguese", "dutch", "swedish"] {
        let read =
            |name| std::fs::read_to_string(format!("/usr/share/snowball/data/{language}/{name}")).unwrap();
        let words = read("voc.txt");
        let stems = read("output.txt");
        let rules = rules_of(language);
        assert!(words.lines().count() > 20_000);

        // Snowball has corrected some stems since Debian packaged these files. Another algorithm would differ far more.
        let pairs = words.lines().zip(stems.lines());
        let changed = pairs.filter(|(word, stem)| rules.stem(word.as_bytes()) != stem.as_bytes()).count();
        println!("{language}: {changed} of {}", words.lines().count());
        assert!(20 * changed < words.lines().count(), "{language}");
    }
}

/// The consonants and vowels of a language, or at least those of its endings.
fn letters_of(language: &str) -> [&'static str; 2] {
    match language {
        "arabic" => ["بتسفكلمنهة", "اوي"],
        "danish" | "norwegian" | "swedish" => ["dghklmnrstv", "aeioåøö"],
        "finnish" => ["hjklmnpst", "aeiouäö"],
        "french" => ["cdlmnqrstvxz", "aeiouéè"],
        "greek" => ["δθκμνρστς", "αεηιουωά"],
        "hungarian" => ["bgjklmnrstvz", "aeiouáéö"],
        "italian" | "portuguese" | "spanish" => ["bcdlmnrstvz", "aeiouáí"],
        "romanian" => ["clmnrstzșț", "aeiouă"],
        "russian" => ["вгйлмнстхшщ", "аеиоуыьюя"],
        "tamil" => ["கடதனபமயரலளவ", "்ாிுேை"],
        "turkish" => ["cdklmnrstyzş", "aeiuıü"],
        _ => ["cdghklmnrstz", "aeiouy"],
    }
}

/// Published figures depend on the groups of forms, so a corrected stemmer needs a new name.
#[test]
fn every_stemmer_gives_its_released_stems() {
    let mut digests = String::new();
    for language in languages() {
        let rules = rules_of(language);
        let letters = letters_of(language).map(|letters| Vec::from_iter(letters.chars()));
        let mut rng = base::rng::Rng::from_u64(1);
        let mut stems = Vec::new();
        let mut changed = 0;
        for _ in 0..10_000 {
            let mut word = String::new();
            for _ in 0..3 + rng.below(8) {
                let kind = &letters[rng.below(2) as usize];
                word.push(kind[rng.below(kind.len() as u64) as usize]);
            }
            let stem = rules.key(word.as_bytes());
            changed += usize::from(stem != word.as_bytes());
            stems.push(stem);
        }
        assert!(changed > 500, "the words of {language} have too few endings: {changed}");

        stems.extend(irregular::list(rules::algorithm_of(language).unwrap()).map(String::into_bytes));
        digests += &format!("{language} {:.16}\n", base::ids::Hash::of(&stems.join(&b' ')).to_string());
    }
    assert!(
        digests.lines().eq(include_str!("stemmers.digests").lines()),
        "the stemmers now have:\n{digests}"
    );
}

#[test]
fn spanish_plurals_join_their_singular() {
    let rules = rules_of("spanish");
    assert_ne!(rules.key(b"casa"), rules.key(b"caso"));
    for pair in [
        "casa casas",
        "libertad libertades",
        "mujer mujeres",
        "joven jóvenes",
        "padre padres",
        "nación naciones",
        "comunidad comunidades",
        "generación generaciones",
    ] {
        let (one, several) = pair.split_once(' ').unwrap();
        assert_eq!(rules.key(one.as_bytes()), rules.key(several.as_bytes()), "{pair}");
    }
}

#[test]
fn irregular_forms_are_grouped_and_a_hidden_form_hides_its_group() {
    let mut words = vec![("effi", 9), ("effis", 2), ("kreis", 1), ("kreise", 2)];
    words.extend("sagen sagte gesagt kam kommt seien seite".split(' ').map(|word| (word, 1)));
    let mut groups =
        Groups::new(rules_of("german"), &Table::of_counts(Mode::Words, words), &Unlimited).unwrap();
    assert_eq!(
        ["effis", "kreis", "sagen", "kommen", "seite"].map(|word| groups.count(word.as_bytes())),
        [11, 3, 3, 2, 1]
    );
    let mut options = Options::default();
    options.hidden.add(Mode::Words, b"kreis");
    groups.hide(&mut options.hidden, &Unlimited).unwrap();
    assert!(options.hidden.hides(b"kreise") && !options.hidden.hides(b"effi"));
}

#[test]
fn a_stop_word_hides_no_other_form() {
    let french = Analysis { forms: Some("french".into()), ..Analysis::default() };
    let common = Common { stop_words: "tant".into(), ..Common::default() };
    let list = answer(word_list(), french, common, &["tant tant tant tante tante tantes"]).unwrap().answer;
    assert_eq!(list.words.iter().map(|row| (&*row.word, row.count)).collect::<Vec<_>>(), [("tante", 3)]);
}

#[test]
fn a_lemma_that_is_the_form_of_another_gets_a_warning() {
    let analysis =
        Analysis { lemma_list: Some("it -> its, they\nthey -> them".into()), ..Analysis::default() };
    let question = crate::concordance::Find { phrase: "they".into(), ..Default::default() };
    let warnings = answer(question, analysis, Common::default(), &["they saw them"]).unwrap().warnings;
    assert!(warnings[0].starts_with("“they” counts as a form of “it”"), "{warnings:?}");
}

#[test]
fn a_rare_greek_ending_is_stemmed() {
    assert!(rules_of("greek").stem("αντίθετε".as_bytes()).starts_with("αν".as_bytes()));
}

#[test]
fn citations_name_the_version_of_the_stemmer() {
    let version = STEMMER.rsplit(' ').next().unwrap();
    assert!(
        include_str!("../../../../Cargo.toml").contains(&format!("frostem = {{ version = \"={version}\""))
    );
}
