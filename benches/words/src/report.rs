//! Runs rounds in which each program counts the same text in turn, and summarises the results.

use crate::contenders::{Answer, Programs, Question, Who};
use crate::corpora::Corpus;
use anyhow::{Context, ensure};
use others::measure::{self, Cost};
use std::path::Path;

pub struct Options {
    pub rounds: usize,
    /// Of smaller texts, start-up times would be too large a part.
    pub judges: bool,
}

struct Contender {
    who: Who,
    question: Question,
    /// One of each round.
    costs: Vec<Cost>,
}

/// A least ratio to a contender, in speed; of ours on two threads or in another mode, to ours.
fn goal(corpus: Corpus, question: Question, who: Who) -> Option<f64> {
    match (corpus, question, who) {
        (_, _, Who::WordraftOnTwoThreads) => Some(1.8),
        (Corpus::Kjv, _, Who::WordraftInWords) => Some(0.95),
        (Corpus::Languages, _, Who::WordraftInWords) => Some(0.9),
        (Corpus::Languages, Question::Unicode, Who::HashMap) => Some(8.0),
        (Corpus::Kjv, Question::Ascii, Who::Polars) => Some(20.0),
        (Corpus::Kjv, Question::Unicode, Who::HashMap) => Some(15.0),
        (Corpus::Kjv, Question::Totals, Who::WcLines) => Some(1.0 / 1.05),
        _ => None,
    }
}

/// The limit for wordraft on one thread.
fn goal_bytes(corpus: Corpus) -> Option<u64> {
    match corpus {
        Corpus::Kjv => Some(8_000_000),
        Corpus::English => Some(90_000_000),
        Corpus::Zipf | Corpus::Languages => None,
    }
}

/// Measures and prints a corpus. Contenders have to agree.
pub fn report(corpus: Corpus, text: &Path, programs: &Programs, options: &Options) -> anyhow::Result<()> {
    let bytes = text.metadata()?.len();
    let mut contenders = Vec::new();
    for question in Question::ALL {
        for who in question.asked(corpus).iter().copied() {
            match programs.ensure(who, question) {
                Ok(()) => contenders.push(Contender { who, question, costs: Vec::new() }),
                Err(reason) => println!("left out: {} ({}): {reason:#}", who.name(question), question.name()),
            }
        }
    }
    let mut answers = Answers::default();
    for round in 1..=options.rounds {
        eprintln!("round {round} of {}", options.rounds);
        for Contender { who, question, costs } in &mut contenders {
            let (cost, printed) = measure::run(&mut programs.command(*who, *question, text)?)?;
            let answer = who.answer(corpus, &printed);
            answers.check(*who, *question, answer.with_context(|| format!("{who:?} printed {printed:?}"))?);
            costs.push(cost);
        }
    }
    let Answers { ascii, unicode, wrong } = answers;
    println!(
        "\n{}: {:.0} MB, {} words in the mode `ascii`, of which {} different; {} and {} in `unicode`\n",
        corpus.title(),
        bytes as f64 / 1e6,
        ascii.total.unwrap_or_default(),
        ascii.unique.unwrap_or_default(),
        unicode.total.unwrap_or_default(),
        unicode.unique.unwrap_or_default(),
    );
    println!("| | | MB/s | wall s | peak MB | ours / theirs | lowest | highest | goals |");
    println!("|---|---|--:|--:|--:|--:|--:|--:|---|");
    for contender in &contenders {
        let is_ours = |other: &&Contender| other.who == Who::Wordraft && other.question == contender.question;
        print(contender, contenders.iter().find(is_ours), corpus, bytes, options.judges);
    }
    ensure!(wrong.is_empty(), "they do not agree about {}:\n{}", corpus.name(), wrong.join("\n"));
    Ok(())
}

/// The first result of wordraft, and the programs that disagree.
#[derive(Default)]
struct Answers {
    ascii: Answer,
    unicode: Answer,
    wrong: Vec<String>,
}

impl Answers {
    fn check(&mut self, who: Who, question: Question, answer: Answer) {
        let ours = if question == Question::Unicode { &mut self.unicode } else { &mut self.ascii };
        if ours.total.is_none() {
            *ours = answer;
        } else if answer.contradicts(ours) {
            let name = who.name(question);
            self.wrong.push(format!("{name} ({}): {answer:?}, wordraft: {ours:?}", question.name()));
        }
    }
}

fn print(contender: &Contender, ours: Option<&Contender>, corpus: Corpus, bytes: u64, judges: bool) {
    let Contender { who, question, costs } = contender;
    let mut verdicts = Vec::new();
    let peak = median(costs.iter().map(|cost| cost.peak_bytes as f64));
    let mut ratios = "| | |".to_owned();
    let compared = ours.filter(|_| *who != Who::Wordraft);
    if let Some(ours) = compared {
        let each = ours.costs.iter().zip(costs).map(|(ours, theirs)| match who {
            // Two threads take no less processor time, but less time.
            Who::WordraftOnTwoThreads => ours.wall_seconds / theirs.wall_seconds,
            Who::WordraftInWords => ours.cpu_seconds / theirs.cpu_seconds,
            _ => theirs.cpu_seconds / ours.cpu_seconds,
        });
        let each: Vec<f64> = each.collect();
        let ratio = median(each.iter().copied());
        let lowest = each.iter().copied().fold(f64::INFINITY, f64::min);
        let highest = each.iter().copied().fold(0.0, f64::max);
        ratios = format!("{ratio:.2} | {lowest:.2} | {highest:.2} |");
        verdicts
            .extend(goal(corpus, *question, *who).map(|goal| verdict(ratio >= goal, format!("{goal:.2}"))));
    } else if *who == Who::Wordraft && *question != Question::Totals {
        let goal = goal_bytes(corpus);
        verdicts.extend(goal.map(|goal| verdict(peak <= goal as f64, format!("{} MB", goal / 1_000_000))));
    }
    println!(
        "| {} | {} | {:.0} | {:.2} | {:.1} | {ratios} {} |",
        question.name(),
        who.name(*question),
        bytes as f64 / 1e6 / median(costs.iter().map(|cost| cost.cpu_seconds)),
        median(costs.iter().map(|cost| cost.wall_seconds)),
        peak / 1e6,
        if judges { verdicts.concat() } else { String::new() },
    );
}

fn verdict(is_met: bool, goal: String) -> String {
    format!("{} ({goal})", if is_met { "PASS" } else { "miss" })
}

/// Of at least one figure.
fn median(figures: impl Iterator<Item = f64>) -> f64 {
    let mut sorted: Vec<f64> = figures.collect();
    sorted.sort_by(f64::total_cmp);
    sorted[(sorted.len() - 1) / 2]
}
