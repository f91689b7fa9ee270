use super::*;
use base::rng::Rng;

const TESTED: usize = 500;

/// Tests a word whose hits in a text depend on its step. The texts' lengths differ sixteenfold.
fn finding(
    rng: &mut Rng,
    [steps, texts]: [usize; 2],
    tested: usize,
    hits: impl Fn(&mut Rng, usize, u64) -> u64,
) -> Option<Finding> {
    let words: Vec<u64> = (0..steps * texts).map(|_| 100 << rng.below(5)).collect();
    let hits: Vec<_> =
        words.iter().enumerate().map(|(text, words)| (text, hits(rng, text / texts, *words))).collect();
    timeline(steps, words).test(&hits, tested)
}

/// Each step has the same number of texts.
fn timeline(steps: usize, words: Vec<u64>) -> Timeline {
    let texts = words.len() / steps;
    let steps: Vec<Vec<usize>> =
        (0..steps).map(|step| (step * texts..(step + 1) * texts).collect()).collect();
    Timeline::new(Strata::of_steps(&steps, words))
}

fn chance(rng: &mut Rng, per_thousand: u64) -> u64 {
    u64::from(rng.below(1000) < per_thousand)
}

#[test]
fn a_rise_a_fall_and_a_peak_are_found() {
    let rng = &mut Rng::from_u64(1);
    let mut found = |shape, hits: &dyn Fn(&mut Rng, usize, u64) -> u64| {
        finding(rng, shape, TESTED, hits).map(|it| (it.direction, it.steps))
    };

    assert_eq!(
        found([12, 1000], &|rng, step, _| chance(rng, 5 + 3 * step as u64)),
        Some((Direction::Rises, 6..12))
    );
    assert_eq!(
        found([30, 1], &|_, step, words| words * (30 - step as u64) / 100),
        Some((Direction::Falls, 0..15))
    );
    assert_eq!(
        found([12, 1000], &|rng, step, _| chance(rng, if step == 8 { 20 } else { 1 })),
        Some((Direction::Peaks, 8..9))
    );
}

#[test]
fn one_text_that_is_full_of_a_word_is_no_change() {
    let hits = |_: &mut Rng, step, words| if step == 29 { words / 2 } else { 0 };
    assert!(finding(&mut Rng::from_u64(1), [30, 1], 1, hits).is_none());
}

#[test]
fn chance_passes_for_a_change_at_most_one_time_in_twenty() {
    let rng = &mut Rng::from_u64(2);
    let rare = |rng: &mut Rng, _, _| chance(rng, 20);
    let bursty = |rng: &mut Rng, _, words: u64| words * (1 << rng.below(4)) * rng.below(3) / 100;
    for (shape, hits) in
        [([8, 1], &bursty as &dyn Fn(&mut Rng, usize, u64) -> u64), ([12, 3], &bursty), ([12, 30], &rare)]
    {
        let claims = (0..100).filter(|_| finding(rng, shape, 1, hits).is_some()).count();
        assert!(claims <= 5, "{claims} of 100 for {shape:?}");
    }
}

#[test]
fn a_word_does_not_rise_because_the_texts_get_longer() {
    let rng = &mut Rng::from_u64(3);
    let words: Vec<u64> = (0..1500).map(|text| 8 + text / 150 * 5 + rng.below(4)).collect();
    let timeline = timeline(10, words.clone());

    for _ in 0..50 {
        let mut draw = |words: &u64| (0..*words).map(|_| chance(rng, 10)).sum();
        let hits: Vec<(usize, u64)> = words.iter().map(&mut draw).enumerate().collect();
        assert!(timeline.test(&hits, 50).is_none());
    }
}

#[test]
fn a_peak_at_a_small_number_names_its_field() {
    let peak = |from: &str, to: &str| ChangedWord {
        word: "god".to_owned(),
        change: Direction::Peaks,
        from: from.to_owned(),
        to: to.to_owned(),
        within: WordInPeriod::default(),
        elsewhere: WordInPeriod::default(),
        p: 0.0,
    };

    assert_eq!(peak("3", "3").verb("act"), "peaks in act 3");
    assert_eq!(peak("2", "3").verb("act"), "peaks from act 2 to 3");
    assert_eq!(peak("1895", "1895").verb("year"), "peaks in 1895");
}
