//! Corpus setup for the fuzz targets.

use std::path::Path;
use trials::TRIALS;

/// Writes a trial's seed inputs to libFuzzer's corpus directory.
pub fn plant(name: &str) {
    let Some(corpus) = std::env::args().skip(1).find(|argument| Path::new(argument).is_dir()) else { return };
    let trial =
        TRIALS.into_iter().find(|trial| trial.name == name).expect("a target has the name of its trial");
    for (number, seed) in (trial.seeds)().into_iter().enumerate() {
        let path = Path::new(&corpus).join(format!("seed-{number}"));
        std::fs::write(path, seed).expect("the corpus can be written");
    }
}
