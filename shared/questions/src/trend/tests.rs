use super::*;
use crate::corpus::Searched;
use crate::testing::{ask, seeded};
use crate::{Analysis, Text};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;

/// One text a year from 1900 on, with its words and hits. With `parties`, the texts take turns.
fn trend(texts: &[(u64, u64)], parties: Option<usize>) -> TrendTable {
    let question =
        Trend { words: vec!["w".into()], by: Some("year".into()), group: parties.map(|_| "party".into()) };
    let years = (0..texts.len()).map(|at| Some((1900 + at).to_string())).collect();
    let parties = parties
        .map(|parties| (0..texts.len()).map(|at| Some(["A", "B", "C"][at % parties].into())).collect());
    let text =
        |&(words, hits): &(u64, u64)| (Text::default(), Searched { hits: vec![hits], bytes: 0, words });
    question.table(
        Mode::Words,
        &split(&question.words, false),
        &texts.iter().map(text).collect::<Vec<_>>(),
        [Some(years), parties],
    )
}

/// The binomial tail by Pascal's triangle, which shares no code with the headlines.
fn chance((words, hits): (u64, u64), all: (u64, u64)) -> f64 {
    let share = words as f64 / all.0 as f64;
    let mut exactly = vec![1.0];
    for _ in 0..all.1 {
        exactly.resize(exactly.len() + 1, 0.0);
        for at in (0..exactly.len()).rev() {
            exactly[at] = exactly[at] * (1.0 - share) + if at > 0 { exactly[at - 1] * share } else { 0.0 };
        }
    }
    exactly[hits as usize..].iter().sum()
}

/// Checks the sentence itself, and returns its verb.
fn check_headline(texts: &[(u64, u64)], parties: Option<usize>) -> String {
    let sum = |texts: &[(u64, u64)]| texts.iter().fold((0, 0), |sum, it| (sum.0 + it.0, sum.1 + it.1));
    let step = parties.unwrap_or(texts.len());
    let samples: Vec<_> =
        (0..step).map(|at| sum(&texts[at..].iter().step_by(step).copied().collect::<Vec<_>>())).collect();
    let headline = trend(texts, parties).headline;
    let all = sum(texts);
    let index = |name: &str| "ABC".find(name).unwrap_or_else(|| name.parse::<usize>().unwrap() - 1900);
    let is_real = |sample| chance(sample, all) * (step as f64) < 0.05;
    let words: Vec<&str> = headline
        .split(' ')
        .skip(1)
        .filter(|word| !["the", "texts", "is", "one", "text"].contains(word))
        .collect();
    let is_true = match words[..] {
        ["does", "not", "occur"] => all.1 == 0,
        ["most", "frequent", "in", name] => {
            let top = samples[index(name)];
            is_real(top) && samples.iter().filter(|it| it.1 * top.0 >= top.1 * it.0).count() == 1
        }
        ["stands", "out", "in", name] => is_real(samples[index(name)]),
        ["more", "frequent", "before", name] => chance(sum(&samples[..index(name)]), all) < 0.0125,
        ["more", "frequent", "from", name, "on"] => chance(sum(&samples[index(name)..]), all) < 0.0125,
        ["more", "frequent", "from", first, "to", last] => is_real(sum(&samples[index(first)..=index(last)])),
        ["has", "no", "clear", "peak"] => samples.iter().all(|it| chance(*it, all) * step as f64 >= 0.02),
        ["shows", "no", "clear", "lead", "for", "any", "party"] => all.1 > 0,
        _ => false,
    };
    assert!(is_true, "{headline}: {texts:?}");
    words[0].to_owned()
}

#[test]
fn the_headlines_of_1000_random_trends_are_true_of_the_exact_figures() {
    let sizes = prop::collection::vec(prop_oneof![1 => 100..200u64, 6 => 1000..5000u64], 3..24);
    let trends = (sizes, prop::collection::vec(0.0..1.0f64, 0..100), prop::option::weighted(0.3, 2..4usize));
    let mut runner = TestRunner::new(seeded(1));
    let mut verbs = BTreeSet::new();
    let mut false_claims = 0;
    for round in 0..1000 {
        let (sizes, positions, parties) = trends.new_tree(&mut runner).unwrap().current();
        let mut texts = sizes.iter().map(|words| (*words, 0)).collect::<Vec<_>>();
        let total = sizes.iter().sum::<u64>();
        for position in positions {
            // Half of the trends are even. The others fall or rise.
            let word = (position.powf([1.0, 1.8, 1.0, 0.5][round % 4]) * total as f64) as u64;
            texts[(0..sizes.len()).find(|at| sizes[..=*at].iter().sum::<u64>() > word).unwrap()].1 += 1;
        }
        let verb = check_headline(&texts, parties);
        false_claims += usize::from(round % 2 == 0 && ["most", "stands", "more"].contains(&&*verb));
        verbs.insert(verb);
    }
    assert_eq!(verbs.len(), 6, "{verbs:?}");
    assert!(false_claims <= 500 / 20, "{false_claims}");
}

#[test]
fn one_speech_does_not_speak_for_its_party() {
    let headline = |hits: [u64; 8]| trend(&hits.map(|hits| (2000, hits)), Some(2)).headline;
    assert_eq!(headline([40, 2, 1, 2, 2, 1, 1, 2]), "“w” shows no clear lead for any party");
    assert_eq!(headline([11, 2, 10, 2, 12, 1, 11, 2]), "“w” is most frequent in the A texts");
    let many = [200, 0, 2, 0, 1, 0, 3, 0, 2, 0, 1, 0, 2, 0].map(|hits| (2000, hits));
    assert_eq!(trend(&many, Some(2)).headline, "“w” is most frequent in the A texts");
}

#[test]
fn rows_have_names_and_chapters_an_order() {
    let novel = format!(
        "Title\n\nChapter 1\n\n{}\n\nChapter 2\n\n{}",
        "Army, fighting. ".repeat(20),
        "Calm sea. ".repeat(30)
    );
    let question =
        Trend { words: vec!["fog, mist, title, war = army|fight*, sea".into()], by: None, group: None };
    let chapters = Analysis { parts: Some("chapters".into()), ..Analysis::default() };
    let table = ask(question, chapters, &[&novel]).unwrap().answer;
    assert_eq!(
        table.headline,
        "“war” is most frequent in Chapter 1, “sea” in Chapter 2; “fog” and “mist” do not occur; “title” occurs only in the front matter"
    );
    assert_eq!((table.ordered, &table.rows[3].hits[..]), (true, &[0, 40, 0][..]));
}

#[test]
fn a_broad_peak_is_named_as_a_period() {
    let texts: Vec<_> = (0..30).map(|at| (300, if (10..20).contains(&at) { 4 } else { 0 })).collect();
    assert_eq!(trend(&texts, None).headline, "“w” is more frequent from 1910 to 1919");
}
