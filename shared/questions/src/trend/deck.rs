//! Deals the scores of one stratum out to its steps at random, in a time that grows slower than the number of texts.

use crate::chance::strata::{Score, Strata, Stratum};
use base::rng::Rng;
use std::iter::repeat_n;
use std::ops::Range;

/// Texts that share a piece stay together in all permutations. Those are independent enough only with this many pieces in all, …
const PIECES_MIN: usize = 2048;
/// … in each stratum, and in each step.
const STRATUM_PIECES_MIN: usize = 32;
const STEP_PIECES_MIN: usize = 16;

/// Smaller steps may have one in this many texts. They get other texts each time, since they cover so few of them.
const SMALL_STEPS_RATIO: usize = 200;

pub enum Deck<'a> {
    /// Each text with hits draws a place. That is a full shuffle, since the other texts have the score 0.
    Hits {
        scores: &'a [Score],
        /// The step of each text.
        places: Vec<u32>,
    },
    /// The scores are shuffled once, and cut into pieces. Each permutation shuffles those.
    Pieces {
        stratum: &'a Stratum,
        /// The sum of the scores before each, and at last of all.
        before: Vec<f64>,
        pieces: Vec<Range<usize>>,
    },
}

/// Returns a deck for each stratum that has hits.
pub fn decks<'a>(strata: &'a Strata, scores: &'a [Vec<Score>], rng: &mut Rng) -> Vec<Deck<'a>> {
    let piece_texts = (small_step(strata) / STEP_PIECES_MIN).min(strata.texts() / PIECES_MIN);
    let with_hits = strata.each.iter().zip(scores).filter(|(_, scores)| !scores.is_empty());
    with_hits.map(|(stratum, scores)| Deck::new(stratum, scores, piece_texts, rng)).collect()
}

/// The number of texts in the smallest step, apart from a few that hardly count.
fn small_step(strata: &Strata) -> usize {
    let mut sizes: Vec<usize> = strata.before.windows(2).map(|ends| ends[1] - ends[0]).collect();
    sizes.sort_unstable();

    let mut texts = 0;
    for size in sizes {
        texts += size;
        if texts > strata.texts() / SMALL_STEPS_RATIO {
            return size;
        }
    }
    0
}

impl<'a> Deck<'a> {
    fn new(stratum: &'a Stratum, scores: &'a [Score], piece_texts: usize, rng: &mut Rng) -> Deck<'a> {
        let piece_texts = piece_texts.min(stratum.texts / STRATUM_PIECES_MIN).max(1);
        let are_pieces_faster = stratum.texts / piece_texts + stratum.cells.len() < scores.len();
        if !are_pieces_faster {
            let places = stratum.cells.iter().flat_map(|(step, texts)| repeat_n(*step as u32, *texts));
            return Deck::Hits { scores, places: places.collect() };
        }

        let mut places: Vec<u32> = (1..=stratum.texts as u32).collect();
        rng.draw(&mut places, scores.len());
        let mut before = vec![0.0; stratum.texts + 1];
        scores.iter().zip(places).for_each(|(score, place)| before[place as usize] = score.value);
        for text in 0..stratum.texts {
            before[text + 1] += before[text];
        }

        let starts = (0..stratum.texts).step_by(piece_texts);
        let pieces = starts.map(|start| start..(start + piece_texts).min(stratum.texts)).collect();
        Deck::Pieces { stratum, before, pieces }
    }

    /// Adds the scores that each step gets in a new permutation to its sum.
    pub fn deal(&mut self, sums: &mut [f64], rng: &mut Rng) {
        match self {
            Deck::Hits { scores, places } => {
                rng.draw(places, scores.len());
                for (score, step) in scores.iter().zip(places) {
                    sums[*step as usize] += score.value;
                }
            }
            Deck::Pieces { stratum, before, pieces } => {
                let all = pieces.len();
                rng.draw(pieces, all);
                let mut pieces = pieces.iter().cloned();
                let mut rest = 0..0;

                for &(step, mut missing) in &stratum.cells {
                    while missing > 0 {
                        if rest.is_empty() {
                            rest = pieces.next().expect("the steps have as many texts as the pieces");
                        }
                        let taken = missing.min(rest.len());
                        sums[step] += before[rest.start + taken] - before[rest.start];
                        rest.start += taken;
                        missing -= taken;
                    }
                }
            }
        }
    }
}
