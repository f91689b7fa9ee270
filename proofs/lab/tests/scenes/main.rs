//! Plays scenes natively. The browser tests compare the lessons' fingerprints with those in Chromium.

mod language;
mod lessons;
mod properties;
mod recordings;
mod simulated;

use lab::{Run, Scene};

fn play(text: &str) -> Run {
    Run::of(text.parse::<Scene>().unwrap_or_else(|error| panic!("{error} in\n{text}")))
}

/// Plays a scene whose expectations must all hold. A violation must be one of them.
fn check(text: &str) -> Run {
    let run = play(text);
    let is_unexpected = run.verdict().is_some() && !text.contains("is violated");
    assert!(run.unmet().is_empty() && !is_unexpected, "{:?} in\n{text}\n\n{}", run.unmet(), story(&run));
    run
}

fn story(run: &Run) -> String {
    let news = run.trace().steps.iter().filter(|step| step.weight > trace::Weight::Routine);
    news.map(|step| format!("{} {}\n", step.at / 1_000, step.text)).collect()
}
