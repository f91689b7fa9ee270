use super::*;
use crate::concordance::{Find, LineList};
use crate::testing::{answer, seeded};
use crate::{Analysis, Answered, Common};
use proptest::prelude::*;

fn search(phrase: &str, mode: &str, regex: bool, text: &str) -> Answered<LineList> {
    let question = Find { phrase: phrase.into(), width: 0, ..Find::default() };
    let common = Common { mode: Some(mode.parse().unwrap()), matches: Listed::Always, ..Common::default() };
    answer(question, Analysis { regex, ..Analysis::default() }, common, &[text]).unwrap()
}

#[test]
fn brackets_group_and_the_answer_lists_what_matched() {
    let found =
        search("it (is|was (|not) late)|he", "words", false, "It is. It was late, he was wet, it is.");
    assert!(found.searches[0].summary().unwrap().ends_with("matches it is 2, he 1, it was late 1"));
    assert_eq!((found.answer.hits, found.warnings), (Some(4), vec![]));
    assert!(
        Syntax::plain(Mode::Words).query(&"(a|b) ".repeat(9)).unwrap_err().message.contains("alternatives")
    );
}

#[test]
fn near_misses_come_with_a_way_to_include_them() {
    let text = "L'argent, d'argent, l'argent de Léon. Son cœur. Un argent vif, l'argent vif. وَعَلَاءُ الدِّينِ";
    for (phrase, missed, mode) in [
        ("argent", 4, Some("words,elision")),
        ("arg* vif", 1, Some("words,elision")),
        ("leon", 1, Some("words,no-accents")),
        ("coeur NEAR/1 son", 1, None),
        ("علاء الدين", 1, None),
    ] {
        let found = search(phrase, "words", false, text);
        let matches = &found.searches[0];
        assert_eq!(
            (matches.missed, matches.wider_mode.as_deref(), found.warnings.len()),
            (missed, mode, 1),
            "{phrase}"
        );

        let wider = search(matches.wider_pattern.as_ref().unwrap(), "words", false, text);
        assert_eq!(wider.answer.hits, found.answer.hits.map(|hits| hits + missed), "{phrase}");
    }
}

#[test]
fn the_other_side_of_near_has_near_misses_too() {
    let warnings = search("emma NEAR/3 leon", "words", false, "Emma aime Léon.").warnings;
    assert!(warnings[0].starts_with("after NEAR, “leon”: 1 more in léon"), "{warnings:?}");
}

#[test]
fn a_sign_that_is_dropped_or_cannot_match_gets_a_warning() {
    let warns = |phrase, mode, regex| {
        !search(phrase, mode, regex, "").warnings.iter().all(|it| it.contains("stands for"))
    };
    for phrase in ["c++", "ship,map", "pay -attention", "colo(u)r", "sea NEAR ship", "l'*"] {
        assert!(warns(phrase, "words,elision", false), "{phrase}");
    }
    for expression in [r"Mr\. \w+", "[A-Z][a-z]+", "l'.*"] {
        assert!(warns(expression, "words,elision", true), "{expression}");
    }
    for phrase in ["don’t", "well-known", "3.1*", "(a|b) c"] {
        assert!(!warns(phrase, "words", false), "{phrase}");
    }
    for expression in [r"\d+\.\d+", "[A-Za-z]+'s", "e-?mail"] {
        assert!(!warns(expression, "words", true), "{expression}");
    }
}

#[test]
fn expressions_follow_the_word_rules() {
    assert_eq!(
        search("caf[éè]s?|ÉCOLES?", "words,no-accents", true, "café cafes école").answer.hits,
        Some(3)
    );
    assert_eq!(search("İzmir.*|I.ık", "words,turkish", true, "İzmirli ışık").answer.hits, Some(2));
}

#[test]
fn each_hit_has_the_same_chance_to_be_sampled() {
    let sample = |seed| {
        let common = Common { sample: Some(2), seed: Some(seed), ..Common::default() };
        let question = Find { phrase: "a".into(), ..Find::default() };
        answer(question, Analysis::default(), common, &["a", "a", "a a a a a a"]).unwrap().answer.lines
    };
    assert_eq!(sample(7), sample(7));

    let mut times = std::collections::BTreeMap::<_, u32>::new();
    for line in (0..400).flat_map(sample) {
        *times.entry((line.name, line.at)).or_default() += 1;
    }
    assert!(times.len() == 8 && times.values().all(|times| (70..130).contains(times)), "{times:?}");
}

proptest! {
    #![proptest_config(seeded(128))]

    #[test]
    fn near_and_not_near_divide_the_hits(words in prop::collection::vec("[abxy]", 0..60), distance in 1..6usize) {
        let is_near = |at: &usize| (0..words.len()).any(|other| words[other] == "b" && other.abs_diff(*at) <= distance);
        let (near, far): (Vec<_>, Vec<_>) = (0..words.len()).filter(|at| words[*at] == "a").partition(is_near);
        for (operator, expected) in [("NEAR", near), ("NOT NEAR", far)] {
            let lines = search(&format!("a {operator}/{distance} b"), "words", false, &words.join(" ")).answer.lines;
            prop_assert_eq!(lines.iter().map(|line| line.at as usize / 2).collect::<Vec<_>>(), expected);
        }
    }
}
