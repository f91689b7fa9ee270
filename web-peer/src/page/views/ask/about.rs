//! Says how an answer was made, for its files and its citation: what a reader needs to repeat it.

use super::narrowing::narrowed;
use super::{TABLES, class, is_analysed, trend};
use crate::page::browser::format::{count, plural, shorten};
use crate::page::browser::http::{parameters, use_revised};
use crate::page::state::analysis::{grouping, use_analysis};
use crate::page::state::basis::{Basis, Ids};
use crate::page::state::fields::written;
use crate::page::state::hidden_words::use_hidden;
use crate::page::state::mentioning::{use_mentioning, with_search};
use crate::page::state::model::Model;
use crate::page::state::question::{ALL_TEXTS, BY_PART, BY_TEXT, Question};
use crate::page::state::request::use_options;
use crate::page::state::rows::{Selected, summary_path};
use crate::page::state::selection::Chosen;
use crate::page::state::table_questions::Input;
use crate::page::state::word_lists;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::export::About;
use api::TableSummary;
use base::ids::DocumentId;
use bridge::files::OwnedSheet;
use questions::Subject as _;
use questions::selection::has_condition;
use questions::word_list::WordList;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::rc::Rc;
use tables::{Cell, Sheet};
use words::Mode;
use yew::prelude::*;

/// A citation names this many texts. The export has the list of all.
const CITED_MAX: usize = 60;

#[derive(PartialEq, Deserialize)]
struct ListedTexts {
    documents: Vec<ListedText>,
}

#[derive(PartialEq, Deserialize)]
struct ListedText {
    id: DocumentId,
}

impl From<&ListedTexts> for Selected {
    fn from(listed: &ListedTexts) -> Selected {
        listed.documents.iter().map(|text| text.id).collect::<BTreeSet<_>>().into()
    }
}

/// The texts of a selection that have a hit of `mentioning`, unless that is empty, as of a `revision`. `None` while the relay is being asked.
#[hook]
pub fn use_selected<R: Clone + PartialEq + 'static>(
    model: &Model,
    which: &str,
    mentioning: &str,
    revision: R,
) -> Option<Ids> {
    let asked = use_mut_ref(|| 0);
    let mode = *use_mode();
    let has_tables = model.has_tables();
    let has_search = !mentioning.is_empty();
    // With tables, all texts and those of a count are known from the summary, which follows the room.
    let job = which.parse().ok().and_then(|id| model.jobs.get(&id));
    let summary = model.summary.clone().filter(|_| has_tables && (which.is_empty() || job.is_some()));
    let known = use_memo(
        (which.to_owned(), revision, model.is_loaded, has_tables, has_search, summary),
        |(.., summary)| {
            *asked.borrow_mut() += 1;
            let selected = match job {
                _ if has_search => return None,
                Some(job) => Selected::of_ids(model, &job.documents),
                None if has_tables => Selected::from(summary.as_deref()?),
                None => singles_of(model, which)?.into(),
            };
            Some(Rc::new(selected))
        },
    );

    let is_asked = known.is_none() && (has_search || !which.is_empty());
    let is_summarised = has_tables || has_search;
    let revision = *asked.borrow();
    let path = (is_asked && !is_summarised)
        .then(|| format!("documents?copies=false&{}", parameters(&[("documents", which)])));
    let listed = use_revised::<ListedTexts>(path.unwrap_or_default(), revision);
    let path = (is_asked && is_summarised).then(|| {
        let counted = job.map(|job| written(&job.documents.iter().copied().collect()));
        summary_path(counted.as_deref().unwrap_or(which), mentioning, mode, "")
    });
    let summarised = use_revised::<TableSummary>(path.unwrap_or_default(), revision);

    // The relay refuses a selection that has no texts.
    let fetched = use_memo((listed, summarised), |(listed, summarised)| {
        let selected = match summarised.as_deref() {
            Some(summary) => summary.as_ref().map(Selected::from),
            None => listed.as_deref()?.as_ref().map(Selected::from),
        };
        Some(Rc::new(selected.unwrap_or_default()))
    });
    (*known).clone().or_else(|| (*fetched).clone())
}

/// The texts of a selection in a room without tables, unless only the relay can tell.
fn singles_of(model: &Model, which: &str) -> Option<BTreeSet<DocumentId>> {
    match Chosen::read(which, &model.fields_of_texts()) {
        Chosen::All => Some(model.texts().iter().map(|text| text.id).collect()),
        Chosen::Texts(ids) => Some(ids.into_iter().filter(|id| model.documents.contains_key(id)).collect()),
        chosen => chosen.texts(),
    }
}

pub struct Selection {
    /// `None` for all texts. It does not name the search.
    pub name: Option<String>,
    pub ids: Option<Ids>,
}

impl Selection {
    pub fn len(&self) -> usize {
        self.ids.as_ref().map_or(0, |ids| ids.len())
    }
}

/// Like an answer, it ignores texts that are added later.
#[hook]
pub fn use_selection(model: &Model, which: &str, mentioning: &str) -> Selection {
    // The word list of a class does follow them.
    let revision = class::use_revision(model);
    let revision = matches!(model.shown_question(), Some(Question::WordList { .. })).then_some(revision);
    let settings = (use_mode(), use_analysis(), use_hidden(), revision);
    let asked = (model.shown_question(), model.repeats, settings);

    let ids = use_selected(model, which, mentioning, asked.clone());
    let name =
        use_memo((which.to_owned(), asked, model.is_loaded, model.summary.is_some()), |_| {
            match which.parse().ok().and_then(|id| model.jobs.get(&id)) {
                Some(job) => (!model.is_of_all_texts(job)).then_some(model.title_of(job)),
                None => Chosen::read(which, &model.fields_of_texts()).name(&model.texts()),
            }
        });
    Selection { name: (*name).clone(), ids }
}

/// Of these texts as this tab has them now.
pub fn fingerprint(model: &Model, texts: &Selected) -> String {
    let mut singles = texts.singles.iter().filter_map(|id| Some(&**model.documents.get(id)?));
    texts.fingerprint.clone().unwrap_or_else(|| node::fingerprint(&mut singles, &model.fields))
}

/// The ids and the names of these texts. A table stands for its selected rows.
pub fn names_of(model: &Model, texts: &Selected) -> Vec<(DocumentId, String)> {
    let tables = texts
        .tables
        .iter()
        .map(|it| (it.id, format!("{} of {}", plural(it.rows as u64, "row", "rows"), it.label)));
    texts.singles.iter().map(|id| (*id, model.document_name(*id))).chain(tables).collect()
}

fn list_of_texts(model: &Model, texts: &Selected) -> OwnedSheet {
    let row = |(id, name): (DocumentId, String)| {
        let fields: Vec<String> = model
            .fields
            .get(&id)
            .into_iter()
            .flatten()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        [name, id.to_string(), fields.join("; ")].map(Cell::Text).into()
    };
    let rows = names_of(model, texts).into_iter().map(row).collect();
    Sheet { name: "texts", head: vec!["text", "version", "fields"], rows }.into()
}

/// The names of the texts, if they are few.
fn cited(model: &Model, texts: &Selected) -> String {
    if texts.singles.len() + texts.tables.len() > CITED_MAX {
        return "The menu Share has the list of the texts.".to_owned();
    }
    let mut names: Vec<String> = names_of(model, texts).into_iter().map(|(_, name)| name).collect();
    names.sort();
    format!("The texts are: {}.", names.join("; "))
}

/// What there is to say about the answer on show.
pub struct Described {
    pub about: About,
    pub question: String,
    pub citation: String,
    /// The selection whose changes would change the answer, and its texts.
    pub selection: String,
    pub selected: Option<Ids>,
    /// The number of those that the answer is about.
    pub texts: usize,
    /// What a command would ask.
    pub requests: Vec<String>,
    /// Those that the answers on show give for the selection.
    pub fingerprints: Vec<String>,
}

fn describe(question: &Question, length: u8) -> String {
    let entries = if length > 1 { format!("{length}-word phrases") } else { "words".to_owned() };
    let keywords = if length > 1 { format!("typical {entries}") } else { "keywords".to_owned() };
    let by = |field: &str| match field {
        "" => String::new(),
        BY_TEXT => " by text".to_owned(),
        BY_PART => " by part".to_owned(),
        field => format!(" by {field}"),
    };
    match question {
        Question::Word { phrase, .. } | Question::Read { phrase, .. } => format!("uses of “{phrase}”"),
        Question::Trend { words, by: axis, .. } if words.is_empty() => {
            format!("{entries} that change{}", by(axis))
        }
        Question::Trend { words, by: axis, group, is_share, .. } => {
            format!(
                "{} “{words}”{}{}{}",
                if *is_share == Some(true) { "share of texts with" } else { "trend of" },
                by(axis),
                if group.is_empty() { "" } else { ", split" },
                by(group)
            )
        }
        Question::Keywords { by: field, .. } => format!("{keywords}{}", by(field)),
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
        Question::WordList { by: field, .. } => format!("frequent {entries}{}", by(field)),
        Question::Comparison { .. } => keywords,
        Question::Rows { .. } => "rows".to_owned(),
        Question::Saved { .. } | Question::Shared { .. } => "saved answers".to_owned(),
    }
}

/// `counted` selects the texts of the count that is shown in the absence of a question.
#[hook]
pub fn use_about(
    model: &UseReducerHandle<Model>,
    mode: Mode,
    filter: &str,
    counted: &str,
    basis: &Basis,
) -> Described {
    let analysis = use_analysis();
    let hidden = use_hidden();
    let stored = model.texts();
    let job = model.shown_job().filter(|_| model.asked.is_none());
    let length = job.map_or(analysis.length, |job| job.kind.sequence());
    let of_count = || Question::word_list(&job.map(|job| job.id.to_string()).unwrap_or_default());
    let mut question = model.asked.clone().unwrap_or_else(of_count);

    if let Question::Comparison { a, b } = &mut question {
        [*a, *b] = narrowed(model, [a, b], filter).sides;
    }

    let (which, beside) = match &question {
        Question::Comparison { a, b } => (&**a, Some(&**b)),
        Question::Read { text, .. } => (&**text, None),
        other => (other.texts().unwrap_or_default(), None),
    };
    let mentioning = use_mentioning().of(&question).to_owned();
    let is_split = which == ALL_TEXTS && beside == Some("");
    let which = if is_split { "" } else { which };
    let own = use_selection(model, which, &mentioning);
    let other = use_selection(model, beside.unwrap_or_default(), if is_split { "" } else { &mentioning });
    let texts = own.len();
    let others = other.len();

    // A comparison rests on the texts of both sides, and a trend leaves out those that have no place on its axis.
    let both =
        use_memo(
            (own.ids.clone(), other.ids.clone().filter(|_| beside.is_some())),
            |(own, other)| match other {
                Some(other) => Some(Rc::new(Selected::from(&own.as_ref()?.singles | &other.singles))),
                None => own.clone(),
            },
        );
    let is_job = |side: &str| side.parse().is_ok_and(|id| model.jobs.contains_key(&id));
    let selection = match beside {
        _ if model.asked.is_none() => counted.to_owned(),
        Some(b) if word_lists::name_of(model, b).is_some() && !is_job(which) => which.to_owned(),
        Some(b) if !b.is_empty() && !is_job(which) && !is_job(b) => format!("{which},{b}"),
        Some(_) => String::new(),
        None => which.to_owned(),
    };
    // A text that has no hit today may have one tomorrow, so a saved answer rests on all that were searched.
    let selected = use_selection(model, &selection, "").ids;
    let with_hits = use_selection(model, &selection, if is_split { "" } else { &mentioning }).ids;

    // Only the relay can join two selections of rows.
    let has_rows = with_hits.as_ref().is_some_and(|selected| selected.rows() > 0);
    let used = if has_rows { with_hits.clone() } else { basis.texts.clone().or_else(|| (*both).clone()) };
    let names = use_memo(used.clone(), |used| {
        used.as_ref().map(|used| (fingerprint(model, used), cited(model, used)))
    });

    // A count comes from a job, which the page asks for in its own way.
    let mut options = use_options(&selection);
    options.analysis.length = length;
    let mut requests = basis.requests.clone();
    requests.retain(|path| !path.contains("limit=1&") && !path.ends_with("limit=1"));
    if model.shown_question().is_none() {
        requests = vec![options.request("words", WordList::SIGNATURE).into_path()];
    }

    let reference = beside.map(|beside| match (word_lists::name_of(model, beside), other.name) {
        (Some(list), _) => format!("the frequency list {list}"),
        (None, Some(name)) => format!("{name}, {}", plural(others as u64, "text", "texts")),
        (None, None) if !beside.is_empty() => format!("all {others} texts"),
        (None, None) if has_condition(which) => format!("the other texts that have the fields of {which}"),
        (None, None) => plural(others.saturating_sub(texts) as u64, "other text", "other texts"),
    });

    // A side that is a count brings its own word rules.
    let mode = [Some(which), beside]
        .into_iter()
        .find_map(|side| beside.and(model.jobs.get(&side?.parse().ok()?)))
        .map_or(mode, |job| job.options.mode);
    if let Question::Trend { by, group, is_share, texts, .. } = &mut question {
        [*by, *group] = trend::axes(model, [by, group], texts, own.ids.as_ref());
        *is_share = Some(trend::shows_share(model, by, *is_share));
    }

    let described = describe(&question, length.unwrap_or(1));
    let filter =
        with_search(own.name, &mentioning).or_else(|| (stored.len() == 1).then(|| stored[0].name.clone()));
    let hides = match question {
        Question::Trend { ref words, .. } => words.is_empty(),
        Question::Variety { .. } | Question::Read { .. } | Question::Rows { .. } => false,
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
        // A count of some rows does not keep which.
        (
            "texts",
            job.is_none_or(|job| job.is_whole())
                .then(|| count(basis.texts.as_ref().map_or(texts, |used| used.len()) as u64)),
        ),
        ("incomplete", incomplete(model, used.as_ref().map(|used| &used.singles))),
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
        ("fingerprint of the texts", names.as_ref().as_ref().map(|(fingerprint, _)| fingerprint.clone())),
        ("program", Some(format!("wordraft {}, {}", env!("CARGO_PKG_VERSION"), &today[..10]))),
    ];

    let search = if let Question::Word { phrase, .. } | Question::Trend { words: phrase, .. } = question {
        phrase
    } else {
        String::new()
    };
    let known = model.clone();
    let about = About {
        search,
        filter,
        facts: facts.into_iter().filter_map(|(label, value)| Some([label.to_owned(), value?])).collect(),
        texts: used.map(|used| Callback::from(move |()| list_of_texts(&known, &used))),
    };
    let cited = names.as_ref().as_ref().map_or("", |(_, cited)| cited);
    let citation = format!("{} The word rules are: {}. {cited}", about.sentences(), mode.description());
    let fingerprints = basis.fingerprints_of(&selection);
    let question = if mentioning.is_empty() {
        described
    } else {
        format!("{described}, in texts that mention “{mentioning}”")
    };
    let texts = with_hits.map_or(0, |texts| texts.len());
    Described { about, question, citation, selection, selected, texts, requests, fingerprints }
}

/// The tables among these texts whose import has not finished.
fn incomplete(model: &Model, texts: Option<&BTreeSet<DocumentId>>) -> Option<String> {
    let tables = model.tables().into_iter().filter(|table| table.is_incomplete);
    let used =
        tables.filter(|table| texts.is_none_or(|texts| table.rows.iter().any(|row| texts.contains(row))));
    let sources: Vec<String> = used.map(|table| table.source.clone()).collect();
    (!sources.is_empty()).then(|| format!("rows are missing from {}", sources.join("; ")))
}
