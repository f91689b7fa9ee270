//! Prints a count's report in the terminal.

use super::failure::Failure;
use super::output::{Output, first_columns, printable};
use super::size::{counted, show, thousands};
use super::text_table::WORD_COLUMNS_MAX;
use base::limits;
use unicode_width::UnicodeWidthStr as _;
use words::{CountReport, ReportWord};

/// The width of the longest bar, in columns.
const BAR_COLUMNS: u64 = 30;

const DOCUMENTS_SHOWN: usize = 20;

/// Validates `--top` before contacting the relay.
pub fn check_top(top: u32) -> Result<(), Failure> {
    let max = limits::REPORT_TOP_MAX;
    if top > max {
        return Err(Failure::usage(format!("--top {top} is too large: a report shows at most {max} words"))
            .hint("`wordraft count --csv` and `wordraft jobs words JOB --csv` have no limit"));
    }
    Ok(())
}

/// Set `has_ranks` only if no words are hidden, since the ranks would be wrong.
pub fn write(report: &CountReport, has_ranks: bool, output: &mut Output) -> Result<(), Failure> {
    write_totals(report, output)?;
    write_top(report, has_ranks, output)?;
    write_documents(report, output)?;
    write_workers(report, output)
}

fn write_totals(report: &CountReport, output: &mut Output) -> Result<(), Failure> {
    let CountReport { mode, bytes, seconds, .. } = report;
    let speed = (*bytes as f64 / seconds.max(1e-6)) as u64;
    let done = format!("Counted {} in {seconds:.2} s", output.bold(show(*bytes)));
    let verified = report.verify.map(|k| format!(", verified by {k} members"));
    output.line(format!("{done} ({}/s){}", show(speed), verified.unwrap_or_default()))?;
    output.line(output.dim(format!("{mode}: {}", report.description())))?;
    output.line("")?;

    let figures = [
        (entries(report), Some(report.total), None),
        ("by space", report.total_by_space, Some("as word processors count")),
        ("different", Some(report.unique), None),
        ("characters", report.characters.map(|counts| counts.with_spaces), Some("with spaces")),
        ("characters", report.characters.map(|counts| counts.without_spaces), Some("without spaces")),
        ("lines", Some(report.lines), None),
        ("bytes", Some(*bytes), None),
    ];
    for (name, number, note) in figures {
        let Some(number) = number.map(thousands) else { continue };
        let note = note.map(|note| format!("  {}", output.dim(note))).unwrap_or_default();
        output.line(format!("  {name:<10} {}{note}", output.bold(format!("{number:>18}"))))?;
    }

    for (name, word) in [("most", &report.max), ("least", &report.min)] {
        if let Some(word) = word {
            let count = thousands(word.count);
            output.line(format!("  {name:<10} {count:>18}  {}", output.bold(shown(word))))?;
        }
    }
    Ok(())
}

fn write_top(report: &CountReport, has_ranks: bool, output: &mut Output) -> Result<(), Failure> {
    let words: Vec<String> = report.top.iter().map(shown).collect();
    let (Some(first), Some(columns)) = (report.top.first(), words.iter().map(|word| word.width()).max())
    else {
        return Ok(());
    };
    output.line("")?;
    let rank_columns = words.len().to_string().len();
    let count_columns = thousands(first.count).len();
    for (rank, (shown, word)) in (1..).zip(words.iter().zip(&report.top)) {
        let gap = " ".repeat(columns.saturating_sub(shown.width()));
        let share = 100.0 * word.count as f64 / report.total.max(1) as f64;
        let bar = "█".repeat((word.count * BAR_COLUMNS).div_ceil(first.count.max(1)) as usize);
        let rank = if has_ranks { format!("{rank:>rank_columns$}") } else { String::new() };
        let rank = output.dim(rank);
        let count = thousands(word.count);
        let shown = output.bold(shown);
        output.line(format!(
            "  {rank}  {shown}{gap}  {count:>count_columns$} {share:>5.2} %  {}",
            output.dim(bar)
        ))?;
    }
    Ok(())
}

/// Returns the label for what was counted.
fn entries(report: &CountReport) -> &'static str {
    if report.sequence.is_some() { "phrases" } else { "words" }
}

fn write_documents(report: &CountReport, output: &mut Output) -> Result<(), Failure> {
    let documents = &report.per_document;
    if documents.is_empty() {
        return Ok(());
    }
    output.line("")?;
    let has_characters = documents.iter().any(|document| document.characters.is_some());
    let row = |[total, unique, with, without, lines, bytes]: [&str; 6]| {
        let characters = if has_characters { format!(" {with:>13} {without:>13}") } else { String::new() };
        format!("  {total:>13} {unique:>13}{characters} {lines:>13} {bytes:>9}")
    };
    output.line(output.dim(row([
        entries(report),
        "different",
        "characters",
        "no spaces",
        "lines",
        "bytes",
    ])))?;

    for document in documents.iter().take(DOCUMENTS_SHOWN) {
        let [total, unique, lines] = [document.total, document.unique, document.lines].map(thousands);
        let characters = document.characters.map(|of| [of.with_spaces, of.without_spaces].map(thousands));
        let [with, without] = characters.unwrap_or_default();
        let figures = row([&total, &unique, &with, &without, &lines, &show(document.bytes)]);
        let name = document.name.as_deref().map_or("(deleted)".to_owned(), printable);
        output.line(format!("{figures}  {}", output.bold(name)))?;
    }

    match documents.len().saturating_sub(DOCUMENTS_SHOWN) {
        0 => Ok(()),
        more => output.line(format!("  and {} more: --json has all", thousands(more as u64))),
    }
}

fn write_workers(report: &CountReport, output: &mut Output) -> Result<(), Failure> {
    if report.workers.is_empty() {
        return Ok(());
    }
    output.line("")?;
    let columns =
        report.workers.iter().map(|worker| printable(&worker.name).width()).max().unwrap_or_default();
    for worker in &report.workers {
        let name = printable(&worker.name);
        let gap = " ".repeat(columns.saturating_sub(name.width()));
        let bytes = show(worker.bytes);
        let tasks = counted(worker.tasks, "task");
        output.line(format!("  {name}{gap}  {:<6}  {bytes:>9} in {tasks}", worker.kind))?;
    }
    Ok(())
}

fn shown(word: &ReportWord) -> String {
    let text = printable(&word.word);
    match word.length {
        // The report has only a prefix of the word.
        Some(_) => first_columns(&(text + "…"), WORD_COLUMNS_MAX),
        None => first_columns(&text, WORD_COLUMNS_MAX),
    }
}
