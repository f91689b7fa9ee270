//! Says how an answer was made, for its files and its citation: what a reader needs to repeat it.

use super::phrases::SelectedTexts;
use super::{TABLES, class, is_analysed, trend};
use crate::page::browser::format::{count, plural, shorten};
use crate::page::browser::http::{parameters, use_answer};
use crate::page::state::analysis::{grouping, use_analysis};
use crate::page::state::fields::fields_of;
use crate::page::state::hidden_words::use_hidden;
use crate::page::state::model::Model;
use crate::page::state::question::{BY_PART, BY_TEXT, Question};
use crate::page::state::selection::Chosen;
use crate::page::state::table_questions::Input;
use crate::page::state::word_lists;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::export::About;
use words::Mode;
use yew::prelude::*;

/// The name of a selection unless it is all texts, and its number of texts. Like an answer, they ignore texts that are added later.
#[hook]
pub fn use_selection(model: &Model, which: &str) -> (Option<String>, usize) {
    // The word list of a class does follow them.
    let revision = class::use_revision(model);
    let revision = matches!(model.shown_question(), Some(Question::WordList { .. })).then_some(revision);
    let settings = (use_mode(), use_analysis(), use_hidden(), revision);
    let known =
        use_memo((which.to_owned(), model.asked.clone(), model.repeats, model.is_loaded, settings), |_| {
            let stored = model.texts();
            let fields = if which.is_empty() { Vec::new() } else { fields_of(&stored, &model.fields) };
            let chosen = Chosen::read(which, &fields);
            (
                chosen.name(&stored),
                chosen.texts().map(|texts| texts.len()).or(which.is_empty().then_some(stored.len())),
            )
        });
    let (name, texts) = (*known).clone();
    let job = which.parse().ok().and_then(|id| model.jobs.get(&id));
    let path = (job.is_none() && texts.is_none())
        .then(|| format!("documents?copies=false&{}", parameters(&[("documents", which)])));
    let listed = use_answer::<SelectedTexts>(path.unwrap_or_default());
    let texts = texts.or_else(|| Some(listed.as_deref()?.as_ref().ok()?.ids().len()));
    match job {
        Some(job) => (Some(model.title_of(job)).filter(|_| !model.is_of_all_texts(job)), job.documents.len()),
        None => (name, texts.unwrap_or_default()),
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
        Question::Trend { words, by: axis, group, is_share, .. } => {
            format!(
                "{} “{words}”{}{}{}",
                if *is_share == Some(true) { "share of texts with" } else { "trend of" },
                by(axis),
                if group.is_empty() { "" } else { ", split" },
                by(group)
            )
        }
        Question::Keywords { by: field, .. } => format!("keywords{}", by(field)),
        Question::Phrases { length, .. } => format!("phrases of {length} words"),
        Question::Variety { window, .. } => format!("vocabulary richness in windows of {window} words"),
        Question::Table { index, values, .. } => {
            let table = &TABLES[*index];
            let mut described = table.route.to_owned();
            for ((_, input), value) in table.inputs.iter().zip(values) {
                match input {
                    Input::List(_) => described += &format!(" of “{}”", shorten(value, 2000)),
                    Input::Field => described += &by(value),
                    Input::Flag(_) => {}
                }
            }
            described
        }
        Question::WordList { .. } => "frequent words".to_owned(),
        Question::Comparison { .. } => "keywords".to_owned(),
    }
}

#[hook]
pub fn use_about(model: &Model, mode: Mode) -> About {
    let analysis = use_analysis();
    let hidden = use_hidden();
    let stored = model.texts();
    let mut question = model.asked.clone().unwrap_or_else(|| {
        let texts = model.shown_job().map(|job| job.id.to_string()).unwrap_or_default();
        match model.shown_job().and_then(|job| job.kind.sequence()) {
            Some(length) => Question::Phrases { length, texts },
            None => Question::WordList { texts },
        }
    });

    let (which, beside) = match &question {
        Question::Comparison { a, b } => (&**a, Some(&**b)),
        Question::Read { text, .. } => (&**text, None),
        other => (other.texts().unwrap_or_default(), None),
    };
    let (filter, texts) = use_selection(model, which);
    let (other, others) = use_selection(model, beside.unwrap_or_default());
    let reference = beside.map(|beside| match (word_lists::name_of(model, beside), other) {
        (Some(list), _) => format!("the frequency list {list}"),
        (None, Some(name)) => format!("{name}, {}", plural(others as u64, "text", "texts")),
        (None, None) if !beside.is_empty() => format!("all {others} texts"),
        (None, None) => plural(others.saturating_sub(texts) as u64, "other text", "other texts"),
    });

    // A side that is a count brings its own word rules.
    let mode = [Some(which), beside]
        .into_iter()
        .find_map(|side| beside.and(model.jobs.get(&side?.parse().ok()?)))
        .map_or(mode, |job| job.options.mode);
    if let Question::Trend { by, group, is_share, .. } = &mut question {
        [*by, *group] = trend::axes(model, &fields_of(&stored, &model.fields), [by, group], texts);
        *is_share = Some(trend::shows_share(model, by, *is_share));
    }

    let described = describe(&question);
    let filter = filter.or_else(|| (stored.len() == 1).then(|| stored[0].name.clone()));
    let hides = match question {
        Question::Trend { .. } | Question::Variety { .. } | Question::Read { .. } => false,
        Question::Table { index, .. } => TABLES[index].signature.takes("without"),
        _ => true,
    };
    let is_analysed = is_analysed(&question) && model.shown_question().is_some();
    let today = String::from(js_sys::Date::new_0().to_iso_string());
    let facts = [
        ("question", Some(described.clone())),
        ("syntax", (described.contains('“') && analysis.regex).then(|| "regular expressions".to_owned())),
        (
            "headings",
            analysis.headings.clone().filter(|it| described.ends_with(" by part") && !it.is_empty()),
        ),
        ("texts", Some(count(texts as u64))),
        ("filter", Some(filter.clone().unwrap_or_else(|| "none".to_owned()))),
        ("compared with", reference),
        ("word rules", Some(if mode == Mode::Words { "standard".to_owned() } else { mode.to_string() })),
        (
            "word forms",
            grouping(&analysis, model).filter(|_| is_analysed).map(|by| format!("grouped by {by}")),
        ),
        ("stemmer", (is_analysed && analysis.forms.is_some()).then(|| questions::forms::STEMMER.to_owned())),
        (
            if matches!(question, Question::Word { .. }) { "hidden among collocates" } else { "hidden" },
            hidden.description().filter(|_| hides),
        ),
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
