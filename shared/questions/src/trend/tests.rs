use super::*;
use crate::Analysis;
use crate::chance::strata::{Strata, Test};
use crate::testing::{Memory, ask};
use base::rng::Rng;
use corpus::tasks::Tallied;
use corpus::{Open as _, Text, Unlimited};

/// One text a year from 1900 on, with its words and hits. With `parties`, the texts take turns.
fn trend(texts: &[(u64, u64)], parties: Option<usize>) -> TrendTable {
    let question =
        Trend { words: vec!["w".into()], by: Some("year".into()), group: parties.map(|_| "party".into()) };
    let text = |at: usize| {
        let party = parties.map(|parties| ("party".to_owned(), ["A", "B", "C"][at % parties].to_owned()));
        let fields = party.into_iter().chain([("year".to_owned(), (1900 + at).to_string())]).collect();
        (Text { fields: std::sync::Arc::new(fields), ..Text::default() }, String::new())
    };
    let store = Memory { singles: (0..texts.len()).map(text).collect(), ..Memory::default() };

    // Writing the texts out would take most of the time, so the search is left out.
    let hits = texts.iter().map(|(_, hits)| *hits).enumerate().collect();
    let tallied = Tallied::new(vec![hits], texts.iter().map(|(words, _)| *words).collect());
    let table = |corpus: &Corpus<'_>| {
        let sizes = tallied.sizes(corpus)?.into();
        let all = Searched { corpus, texts: corpus.texts()?, tallied: &tallied, unit: Unit::Words, sizes };
        let fields = question.fields().map(|name| name.map(|name| Field::read(corpus, name).unwrap()));
        question.table(&all, &Options::default(), &fields)
    };
    store.open(table).unwrap()
}

/// Texts of very different lengths, whose rates differ up to a hundredfold by chance.
fn bursty(rng: &mut Rng, factor: impl Fn(u64) -> u64) -> Vec<(u64, u64)> {
    let text = |at| {
        let words = 1000 << rng.below(5);
        (words, words * factor(at) * (1 << rng.below(4)) * (1 << rng.below(4)) / 8000)
    };
    (0..36).map(text).collect()
}

#[test]
fn at_most_one_headline_in_twenty_claims_an_effect_that_is_not_there() {
    let mut rng = Rng::from_u64(1);
    for parties in [None, Some(3)] {
        let claims = (0..500)
            .filter(|_| !trend(&bursty(&mut rng, |_| 1), parties).headline.contains("no clear"))
            .count();
        // 25 are allowed, and their standard deviation is 5.
        assert!((5..=35).contains(&claims), "{claims}");
    }
}

#[test]
fn a_rise_or_fall_comes_before_a_peak() {
    let mut rng = Rng::from_u64(1);
    assert_eq!(trend(&bursty(&mut rng, |at| 1 << (at / 5)), None).headline, "“w” rises from 1900 to 1935");
    assert_eq!(trend(&bursty(&mut rng, |at| 128 >> (at / 5)), None).headline, "“w” falls from 1900 to 1935");

    let spike: Vec<_> = (0..36).map(|at| (1000, if (24..33).contains(&at) { 20 } else { 0 })).collect();
    assert_eq!(trend(&spike, None).headline, "“w” is more frequent from 1924 to 1932");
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

/// Whether a word with this chance in each step, per thousand, gets a claim. Each step has this many texts.
fn is_claimed(rng: &mut Rng, [steps, texts]: [usize; 2], chance: impl Fn(u64) -> u64) -> bool {
    let indexes: Vec<Vec<usize>> =
        (0..steps).map(|step| (step * texts..(step + 1) * texts).collect()).collect();
    let mut shown = vec![Part { words: texts as u64, hits: 0 }; steps];
    let mut hits = Vec::new();
    for text in (0..steps * texts).filter(|text| rng.below(1000) < chance((text / texts) as u64)) {
        hits.push((text, 1));
        shown[text / texts].hits += 1;
    }
    let strata = Strata::of_steps(&indexes, vec![1; steps * texts]);
    permutation::test(&strata, &hits, &shown, true, &Unlimited).unwrap().is_some()
}

#[test]
fn many_texts_are_tested_as_strictly_as_few() {
    let rng = &mut Rng::from_u64(1);
    // The more frequent word is dealt out in pieces.
    for usual in [50, 300] {
        // 10 are allowed, and their standard deviation is 3.
        let claims = (0..200).filter(|_| is_claimed(rng, [12, 1000], |_| usual)).count();
        assert!((2..=19).contains(&claims), "{claims}");
    }
    assert!((0..20).all(|_| is_claimed(rng, [12, 1000], |month| 50 + 4 * month)));
}

#[test]
fn pieces_are_used_only_if_the_steps_span_many() {
    let uses_pieces = |steps: usize| {
        let texts = 20_000 / steps;
        let indexes: Vec<Vec<usize>> =
            (0..steps).map(|step| (step * texts..(step + 1) * texts).collect()).collect();
        let strata = Strata::of_steps(&indexes, vec![1; 20_000]);
        let scores =
            strata.scores(&(0..20_000).map(|text| (text, 1)).collect::<Vec<_>>(), Test::Permutations);
        matches!(deck::decks(&strata, &scores, &mut Rng::from_u64(1))[..], [deck::Deck::Pieces { .. }])
    };
    assert_eq!([20, 4000].map(uses_pieces), [true, false]);
}
