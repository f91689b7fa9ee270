use super::*;
use base::rng::Rng;

/// CI runs no fuzzers, so this runs their harnesses on randomly mutated seeds.
#[test]
fn every_trial_accepts_arbitrary_input() {
    for Trial { name, run, seeds } in TRIALS {
        let seeds = seeds();
        assert!(seeds.len() >= 20, "{name}: {} seeds", seeds.len());
        seeds.iter().for_each(|seed| run(seed));
        let mut rng = Rng::from_u64(1);
        for _ in 0..rounds("INPUTS", 2000) {
            let mut bytes = seeds[rng.below(seeds.len() as u64) as usize].clone();
            for _ in 0..=rng.below(3) {
                spoil(&mut bytes, &mut rng);
            }
            run(&bytes);
        }
    }
}

fn spoil(bytes: &mut Vec<u8>, rng: &mut Rng) {
    let at = rng.below(bytes.len() as u64 + 1) as usize;
    match rng.below(4) {
        0 => bytes.truncate(at),
        1 => bytes.insert(at, rng.next_u64() as u8),
        2 => bytes.extend_from_within(at..),
        _ => bytes.iter_mut().skip(at).take(1).for_each(|byte| *byte = rng.next_u64() as u8),
    }
}

#[test]
fn random_texts_have_one_table_each() {
    equality::check_digest(rounds("TEXTS", equality::DIGESTS[0].0));
}

fn rounds(variable: &str, default: u64) -> u64 {
    std::env::var(variable).map_or(default, |rounds| rounds.parse().expect("a number"))
}
