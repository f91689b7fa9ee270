//! Asks `trend`, `mentions` and `changes` about generated tables. Noise must give few claims, and planted changes must be found.

use crate::changes::{ChangeList, Changes, Direction};
use crate::mentions::Mentions;
use crate::testing::{Memory, Row, Strings};
use crate::trend::Trend;
use crate::{Options, Question};
use base::ids::{DocumentId, Hash};
use base::rng::Rng;
use corpus::storage::RowList;
use std::sync::Arc;
use words::Mode;

/// The share of answers that may claim something in noise.
const CLAIMS_MAX: f64 = 0.06;

const VOCABULARY: usize = 1000;

/// A step, and a text.
type Post = (usize, String);

/// A table with the field `step`.
struct Posts(Memory);

impl Posts {
    fn new(posts: &[Post]) -> Posts {
        let row = |(step, text): &Post| Row { name: None, cells: vec![step.to_string()], text: text.clone() };
        let rows: Vec<Row> = posts.iter().map(row).collect();

        let mut store = Memory { selected: vec![true; rows.len()], ..Memory::default() };
        let table = store.table(DocumentId::from_bytes([1; 10]), "posts.csv", &["step"], &rows, 1 << 20);
        store.list = Arc::new(RowList::new(vec![table]));
        Posts(store)
    }

    /// The headline of each word in a trend, and in its mentions.
    fn headlines(&self, words: &[String]) -> [Vec<String>; 2] {
        let trend = Trend { words: words.to_vec(), by: Some("step".into()), group: None };
        let mentions = Mentions::new(trend.clone()).ask(&self.0, &Options::default()).unwrap();
        let tables = [trend.ask(&self.0, &Options::default()).unwrap(), mentions.table];
        tables.map(|table| table.rows.into_iter().map(|row| row.headline).collect())
    }

    fn changes(&self) -> ChangeList {
        Changes::by("step").ask(&self.0, &Options::default()).unwrap()
    }
}

#[derive(Clone, Copy, Debug)]
struct Shape {
    texts: usize,
    steps: usize,
    /// The typical length of the first texts.
    words: f64,
}

const fn shape(texts: usize, steps: usize, words: f64) -> Shape {
    Shape { texts, steps, words }
}

/// All texts draw their words from one distribution.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Noise {
    /// The lengths differ fourfold.
    Steady,
    /// The texts also get eight times as long.
    Drift,
    /// They get twice as long, and those of one time have the same length.
    ExactDrift,
    /// Some texts are repeated soon after, up to 64 times.
    Repeats,
}

const NOISES: [Noise; 4] = [Noise::Steady, Noise::Drift, Noise::ExactDrift, Noise::Repeats];

fn uniform(rng: &mut Rng) -> f64 {
    rng.next_u64() as f64 / u64::MAX as f64
}

fn word(rank: usize) -> String {
    format!("w{rank}")
}

fn noise(rng: &mut Rng, shape: Shape, noise: Noise) -> Vec<Post> {
    let vocabulary: Vec<String> = (0..=VOCABULARY).map(word).collect();
    let mut posts = Vec::new();
    for number in 0..shape.texts {
        let time = number as f64 / shape.texts as f64;
        let doublings = match noise {
            Noise::Steady | Noise::Repeats => 2.0 * uniform(rng) - 1.0,
            Noise::Drift => 2.0 * uniform(rng) - 1.0 + 3.0 * time,
            Noise::ExactDrift => time,
        };

        // These ranks follow Zipf's law.
        let mut text = String::new();
        for _ in 0..(shape.words * doublings.exp2()) as usize {
            text += &vocabulary[(VOCABULARY as f64).powf(uniform(rng)) as usize];
            text += " ";
        }

        let step = number * shape.steps / shape.texts;
        let is_repeated = noise == Noise::Repeats && rng.below(50.min(shape.texts as u64 / 5)) == 0;
        for _ in 0..if is_repeated { 2 << rng.below(6) } else { 0 } {
            posts.push(((step + rng.below(3) as usize).min(shape.steps - 1), text.clone()));
        }
        posts.push((step, text));
    }
    posts
}

#[derive(Clone, Copy, Default)]
struct Claims {
    made: usize,
    answers: usize,
}

impl Claims {
    fn add(&mut self, made: usize, answers: usize) {
        self.made += made;
        self.answers += answers;
    }

    /// Few answers can exceed the limit by chance, so the limit is raised by this many standard deviations.
    fn are_within(self, deviations: f64) -> bool {
        let allowed = CLAIMS_MAX * self.answers as f64;
        self.made as f64 <= allowed + deviations * allowed.sqrt()
    }
}

impl std::fmt::Display for Claims {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{:4.1} % of {:5}", 100.0 * self.made as f64 / self.answers as f64, self.answers)
    }
}

/// The claims of `trend`, `mentions` and `changes` in this many tables.
fn claims(rng: &mut Rng, shape: Shape, kind: Noise, tables: usize) -> [Claims; 3] {
    // The first word is in most texts, and the last in few.
    let words: Vec<String> = (0..25).map(|at| word(1 + at + at * at * at / 32)).collect();

    let mut claims = [Claims::default(); 3];
    for _ in 0..tables {
        let posts = Posts::new(&noise(rng, shape, kind));
        for (claims, mut headlines) in claims.iter_mut().zip(posts.headlines(&words)) {
            headlines.retain(|headline| !headline.contains("not occur"));
            claims.add(headlines.iter().filter(|it| !it.contains("no clear")).count(), headlines.len());
        }
        claims[2].add(usize::from(!posts.changes().changes.is_empty()), 1);
    }
    claims
}

/// Takes each shape with its number of tables for each kind of noise.
fn calibrate(seed: u64, shapes: &[(Shape, usize)]) {
    let rng = &mut Rng::from_u64(seed);
    let mut all = [Claims::default(); 3];
    let mut excessive = Vec::new();
    println!("claims with seed {seed}: trend | mentions | changes");
    for &(shape, tables) in shapes {
        for kind in NOISES {
            let claims = claims(rng, shape, kind, tables);
            let [trend, mentions, changes] = claims;
            let name = format!("{} texts, {} steps, {kind:?}", shape.texts, shape.steps);
            println!("{name:40} {trend} | {mentions} | {changes}");

            all.iter_mut().zip(claims).for_each(|(all, own)| all.add(own.made, own.answers));
            if !claims.iter().all(|claims| claims.are_within(3.0)) {
                excessive.push(name);
            }
        }
    }

    println!("{:40} {} | {} | {}", "all", all[0], all[1], all[2]);
    assert!(excessive.is_empty(), "{excessive:?}");
    assert!(all.iter().all(|claims| claims.are_within(0.0)));
}

/// Plants a rise, a strong peak and a weak one, whose word is the first in the alphabet.
fn check_planted_changes(rng: &mut Rng, shape: Shape, kind: Noise) {
    let mut posts = noise(rng, shape, kind);
    let peak = shape.steps * 2 / 5..shape.steps * 3 / 5;
    for (step, text) in &mut posts {
        let is_peak = f64::from(peak.contains(step));
        let time = *step as f64 / shape.steps as f64;
        // The copies of a text get the same words.
        let rng = &mut Rng::new(*Hash::of(text.as_bytes()).as_bytes());
        let planted = text.split_whitespace().enumerate().map(|(place, own)| {
            let (word, chance) = match place {
                0 => ("zika", 0.9 * is_peak),
                1 => ("airport", 0.3 * is_peak),
                _ => ("rising", 0.08 * time),
            };
            if uniform(rng) < chance { word } else { own }
        });
        *text = planted.collect::<Vec<_>>().join(" ");
    }

    let posts = Posts::new(&posts);
    for headlines in posts.headlines(&["rising".into(), "zika".into()]) {
        assert!(headlines[0].contains("rises"), "{shape:?}, {kind:?}: {headlines:?}");
        assert!(headlines[1].contains(" frequent "), "{shape:?}, {kind:?}: {headlines:?}");
    }

    let list = posts.changes();
    let change_of = |word: &str| list.changes.iter().find(|it| it.word == word).map(|it| it.change);
    let expected = [Direction::Peaks, Direction::Peaks, Direction::Rises].map(Some);
    assert_eq!(["zika", "airport", "rising"].map(change_of), expected, "{shape:?}, {kind:?}");
    assert!(list.headline.starts_with("“zika” peaks"), "{shape:?}, {kind:?}: {}", list.headline);
}

#[test]
fn noise_gives_few_claims() {
    calibrate(1, &[(shape(30, 5, 60.0), 3), (shape(190, 10, 30.0), 2), (shape(1500, 300, 8.0), 1)]);
}

#[test]
fn planted_changes_are_found_with_the_strongest_first() {
    for kind in NOISES {
        check_planted_changes(&mut Rng::from_u64(1), shape(3000, 10, 8.0), kind);
    }
}

#[test]
#[ignore = "slow: cargo xtask test calibration"]
#[allow(clippy::disallowed_methods)]
fn tables_of_all_sizes_are_calibrated() {
    let number_in = |name, default| std::env::var(name).map_or(default, |number| number.parse().unwrap());
    let seed = number_in("SEED", 1);
    let rounds = number_in("ROUNDS", 1) as usize;
    let shapes = [
        (shape(30, 5, 200.0), 20),
        (shape(190, 10, 100.0), 10),
        (shape(2000, 24, 15.0), 5),
        (shape(20_000, 120, 10.0), 2),
        (shape(50_000, 10_000, 8.0), 1),
        (shape(200_000, 5, 8.0), 1),
        (shape(200_000, 3650, 8.0), 1),
    ];
    calibrate(seed, &shapes.map(|(shape, tables)| (shape, tables * rounds)));

    let rng = &mut Rng::from_u64(seed);
    for shape in [shape(20_000, 120, 10.0), shape(50_000, 10_000, 8.0)] {
        NOISES.into_iter().for_each(|kind| check_planted_changes(rng, shape, kind));
    }
}

/// 600 different texts in 12 steps, and this text in each of these steps.
fn with_repeated(text: &str, steps: impl Iterator<Item = usize>) -> Vec<Post> {
    let mut posts = noise(&mut Rng::from_u64(1), shape(600, 12, 8.0), Noise::Steady);
    posts.extend(steps.map(|step| (step, text.to_owned())));
    posts
}

#[test]
fn copies_are_counted_but_prove_nothing() {
    let long = "claim your free crypto bonus today before midnight";
    for (text, steps) in [(long, 7..8), (long, 6..12), ("crypto bonus today ok", 7..9)] {
        let posts = Posts::new(&with_repeated(text, steps.cycle().take(60)));
        assert_eq!(posts.headlines(&["bonus".into()]).concat(), ["“bonus” has no clear peak"; 2]);
        let list = posts.changes();
        assert_eq!((list.texts, list.changes), (660, Vec::new()));
    }
}

#[test]
fn equal_files_count_once_too() {
    let answers = |last_word: fn(usize) -> usize| {
        let mut posts = with_repeated("", 0..0);
        posts.extend((0..40).map(|at| (7, format!("claim your free crypto bonus before {}", last_word(at)))));
        let files: Vec<String> = posts.iter().map(|(step, text)| format!("{step}\t{text}")).collect();
        let files: Vec<&str> = files.iter().map(String::as_str).collect();
        let files = Strings(Mode::Words, &files);

        let trend = Trend { words: vec!["bonus".into()], by: Some("key".into()), group: None };
        let table = trend.ask(&files, &Options::default()).unwrap();
        assert_eq!(table.rows[0].hits[7], 40);
        (table.headline, Changes::by("key").ask(&files, &Options::default()).unwrap().changes.is_empty())
    };

    assert_eq!(answers(|_| 12), ("“bonus” has no clear peak".to_owned(), true));
    assert_eq!(answers(|at| at), ("“bonus” is most frequent in key 7".to_owned(), false));
}

#[test]
fn a_short_answer_that_many_give_is_evidence() {
    let steps = (0..12).flat_map(|step| std::iter::repeat_n(step, 3 * step));
    let posts = Posts::new(&with_repeated("it is far too expensive", steps));
    let rises = "“expensive” rises from step 0 to step 11";
    assert_eq!(posts.headlines(&["expensive".into()]).concat(), [rises; 2]);
    assert!(posts.changes().headline.contains("“expensive” rises"));
}

#[test]
fn changes_whose_p_is_too_small_for_a_number_are_still_ranked() {
    let post = |number: usize| {
        let (step, place) = (number / 1000, number % 1000);
        let words = [("airport", 700), ("zika", 1000)]
            .map(|(word, texts)| if step == 4 && place < texts { word } else { "the" });
        (step, format!("{} post number {number}", words.join(" ")))
    };
    let list = Posts::new(&(0..10_000).map(post).collect::<Vec<_>>()).changes();

    let peaks = list.changes.iter().filter(|it| it.change == Direction::Peaks && it.word != "the");
    assert_eq!(peaks.map(|it| (&*it.word, it.p)).collect::<Vec<_>>(), [("zika", 0.0), ("airport", 0.0)]);
}

#[test]
fn a_word_is_found_although_it_makes_its_texts_longer() {
    let post = |number: usize| {
        let step = number / 100;
        let more = if step == 4 && number.is_multiple_of(2) { "zika" } else { "" };
        (step, format!("this post of exactly eight words is {number} {more}"))
    };
    let posts = Posts::new(&(0..1000).map(post).collect::<Vec<_>>());
    assert_eq!(posts.headlines(&["zika".into()]).concat(), ["“zika” is most frequent in step 4"; 2]);
    assert!(posts.changes().headline.starts_with("“zika” peaks in step 4"));
}
