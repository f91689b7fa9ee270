//! Says how an answer was made, for its files and its citation: what a reader needs to repeat it.

use super::super::analysis::{grouping, use_analysis};
use super::super::answer::{parameters, use_answer};
use super::super::export::About;
use super::super::fields::fields_of;
use super::super::format::{count, plural, shorten};
use super::super::hiding::use_hidden;
use super::super::model::Model;
use super::super::word_lists;
use super::phrases::SelectedTexts;
use super::question::{BY_PART, BY_TEXT};
use super::{Chosen, Question};
use words::Mode;
use yew::prelude::*;

/// The name of a selection unless it is all texts, and its number of texts.
#[hook]
pub fn use_selection(model: &Model, which: &str) -> (Option<String>, usize) {
    let stored = model.texts();
    let fields = if which.is_empty() { Vec::new() } else { fields_of(&stored, &model.fields) };
    let (chosen, job) = (Chosen::read(which, &fields), which.parse().ok().and_then(|id| model.jobs.get(&id)));
    let path = (job.is_none() && matches!(chosen, Chosen::Written(_)))
        .then(|| format!("documents?copies=false&{}", parameters(&[("documents", which)])));
    let listed = use_answer::<SelectedTexts>(path.unwrap_or_default());
    let texts = chosen.texts().or_else(|| Some(listed.as_deref()?.as_ref().ok()?.ids()));
    match job {
        Some(job) => (Some(model.title_of(job)).filter(|_| !model.is_of_all_texts(job)), job.documents.len()),
        None => (chosen.name(&stored), texts.map_or(stored.len(), |texts| texts.len())),
    }
}

fn describe(question: &Question) -> String {
    let by = |field: &str| match field {
        "" => String::new(),
        BY_TEXT => " by text".to_owned(),
        BY_PART => " by part".to_owned(),
        field => format!(" by {field}"),
    };
    match question {
        Question::Word { phrase, .. } | Question::Read { phrase, .. } => format!("uses of “{phrase}”"),
        Question::Trend { words, by: axis, group, .. } => {
            format!("trend of “{words}”{}{}", by(axis), by(group))
        }
        Question::Distinctive { by: field, .. } => format!("keywords{}", by(field)),
        Question::Phrases { length, .. } => format!("phrases of {length} words"),
        Question::Variety { window, .. } => format!("vocabulary richness in windows of {window} words"),
        Question::Table { values, .. } => {
            format!("frequencies of “{}”{}", shorten(&values[0], 2000), by(&values[1]))
        }
        Question::Frequent { .. } => "frequent words".to_owned(),
        Question::Typical { .. } => "keywords".to_owned(),
    }
}

#[hook]
pub fn use_about(model: &Model, mode: Mode) -> About {
    let (analysis, hidden, stored) = (use_analysis(), use_hidden(), model.texts());
    let counted =
        || Question::Frequent { texts: model.shown_job().map(|job| job.id.to_string()).unwrap_or_default() };
    let question = model.asked.clone().unwrap_or_else(counted);
    let (which, beside) = match &question {
        Question::Typical { a, b } => (&**a, Some(&**b)),
        Question::Read { text, .. } => (&**text, None),
        other => (other.texts().unwrap_or_default(), None),
    };
    let ((filter, texts), (other, others)) =
        (use_selection(model, which), use_selection(model, beside.unwrap_or_default()));
    let reference = beside.map(|beside| match (word_lists::name_of(model, beside), other) {
        (Some(list), _) => format!("the frequency list {list}"),
        (None, Some(name)) => format!("{name}, {}", plural(others as u64, "text", "texts")),
        (None, None) => plural(stored.len().saturating_sub(texts) as u64, "other text", "other texts"),
    });
    let filter = filter.or_else(|| (stored.len() == 1).then(|| stored[0].name.clone()));
    let hides = !matches!(
        question,
        Question::Trend { .. } | Question::Variety { .. } | Question::Table { .. } | Question::Read { .. }
    );
    let is_analysed = super::is_analysed(&question) && model.asked.is_some();
    let today = String::from(js_sys::Date::new_0().to_iso_string());
    let facts = [
        ("question", Some(describe(&question))),
        ("syntax", (is_analysed && analysis.regex).then(|| "regular expressions".to_owned())),
        ("headings", analysis.headings.clone().filter(|it| is_analysed && !it.is_empty())),
        ("texts", Some(count(texts as u64))),
        ("filter", Some(filter.clone().unwrap_or_else(|| "none".to_owned()))),
        ("compared with", reference),
        ("word rules", Some(if mode == Mode::Words { "standard".to_owned() } else { mode.to_string() })),
        (
            "word forms",
            grouping(&analysis, model).filter(|_| is_analysed).map(|by| format!("grouped by {by}")),
        ),
        ("hidden", hidden.description().filter(|_| hides)),
        ("program", Some(format!("wordraft {}, {}", env!("CARGO_PKG_VERSION"), &today[..10]))),
    ];
    let search = if let Question::Word { phrase, .. } | Question::Trend { words: phrase, .. } = question {
        phrase
    } else {
        String::new()
    };
    About {
        search,
        filter,
        facts: facts.into_iter().filter_map(|(label, value)| Some([label.to_owned(), value?])).collect(),
    }
}
