//! The questions about texts, and their answers. The relay computes the answers; their types and export tables come from the crate `questions`.

mod chosen;
mod collocates;
mod concordance;
mod dispersion;
mod figures;
mod frequent;
mod grouped;
mod passage;
mod phrases;
mod question;
mod search;
mod sides;
mod tabular;
mod trend;
mod typical;
mod variety;
mod word;

pub use chosen::Chosen;
pub use question::{Question, hidden_of_address, mode_of_address};

use super::controller::use_controller;
use super::copyable::{CopyButton, Copyable};
use super::delay::Later;
use super::fields::{fields_of, written};
use super::format::plural;
use super::hiding::{Hidden, use_hidden};
use super::invite::use_links;
use super::model::{Model, ModelProps};
use super::place::{self, RoomAddress};
use super::rules::{Rules, use_mode};
use super::texts::Jobs;
use super::{lifecycle, text};
use base::ids::{DocumentId, JobId};
use node::state_machine::Job;
use search::Search;
use std::collections::BTreeSet;
use std::rc::Rc;
use words::Mode;
use yew::prelude::*;

/// The most texts that a question names one by one.
const LISTED_MAX: usize = 1000;

/// Keeps the question and the address in step.
#[hook]
pub fn use_question_in_address(asked: Option<Question>) {
    let controller = use_controller();
    let (mode, [hidden, _], shown) = (use_mode(), use_hidden().parameters(), use_mut_ref(|| None));
    shown.replace(asked.clone());
    use_effect_with((asked, *mode, hidden), |(asked, mode, hidden)| {
        Question::put_into_address(asked.as_ref(), *mode, hidden)
    });
    use_effect_with((), move |()| {
        lifecycle::on_history(move || {
            let asked = Question::of_address();
            // A step between views keeps its question.
            if asked != *shown.borrow() {
                controller.open(asked);
            }
            mode_of_address().into_iter().for_each(|asked| mode.set(asked));
        });
    });
}

#[component]
pub fn Ask(props: &ModelProps) -> Html {
    let controller = use_controller();
    let (model, mode, hidden) = (&props.model, use_mode(), use_hidden());
    // A view-only page does not know them, and passes on its own.
    let links = use_links(model.is_connected() && !place::only_watches());
    let on_ask = Callback::from(move |asked| controller.open(Some(asked)));
    let query = model.asked.as_ref().map(|question| question.query(*mode, &hidden.parameters()[0]));
    let query = query.filter(|query| query.len() <= api::PATH_BYTES_MAX);
    let link = RoomAddress::here().ok().zip(query).and_then(|(place, query)| {
        let address = place.addresses(&links).into_iter().next()?;
        Some(address.link_to(&query, place.pass()))
    });
    let job = model.shown_job().filter(|_| model.asked.is_none());
    let (counted_in, counted) = (job.map_or(*mode, |job| job.options.mode), texts_of(model, job));
    // A finished count keeps its rules, so new rules need a question.
    let former_mode = use_mut_ref(|| *mode);
    use_effect_with(*mode, {
        let recount = job.map(|_| (on_ask.clone(), Question::Frequent { texts: counted.clone() }));
        move |mode| {
            if let Some((on_ask, question)) = recount.filter(|_| former_mode.replace(*mode) != *mode) {
                on_ask.emit(question);
            }
            former_mode.replace(*mode);
        }
    });
    html! {
        <div id="ask">
            <Search model={model.clone()} on_ask={&on_ask} />
            <Later>
                <div class="answers">
                    if let Some(link) = link {
                        <p class="share"><CopyButton text={link} what="link to this result" label="Copy link" /></p>
                    }
                    if let Some(question) = &model.asked {
                        <Answers key={model.repeats.to_string()} model={model.clone()} question={question.clone()} {on_ask} />
                    } else {
                        <Jobs model={model.clone()} on_word={on_ask.reform(move |word: String| in_context(&word, &counted))}
                            on_all={on_ask.reform(|_| Question::Frequent { texts: String::new() })} />
                    }
                </div>
                <details id="method">
                    <summary>{ format!("Counted with {}. Change the rules, or cite this", text::mode(counted_in)) }</summary>
                    <Rules />
                    <Copyable text={citation(model, counted_in, &hidden)} what="citation" />
                </details>
            </Later>
        </div>
    }
}

/// Selects the texts of a count for the questions that follow from it. Empty for all texts, or too many to list.
fn texts_of(model: &Model, job: Option<&Rc<Job>>) -> String {
    let stored = job.iter().flat_map(|job| &job.documents).filter(|id| model.documents.contains_key(id));
    let stored: BTreeSet<DocumentId> = stored.copied().collect();
    if stored.len() > LISTED_MAX || model.texts().iter().all(|text| stored.contains(&text.id)) {
        String::new()
    } else {
        written(&stored)
    }
}

/// Names the program, the date, the texts and the rules: what a reader needs to repeat the count.
fn citation(model: &Model, mode: Mode, hidden: &Hidden) -> String {
    let (today, version) = (String::from(js_sys::Date::new_0().to_iso_string()), env!("CARGO_PKG_VERSION"));
    let stored = model.texts();
    let selected = model
        .asked
        .as_ref()
        .and_then(Question::texts)
        .and_then(|texts| Chosen::read(texts, &[]).name(&stored));
    let counted = model.shown_job().filter(|_| model.asked.is_none()).map(|job| model.title_of(job));
    let selection = selected.or(counted).map(|texts| format!(" Selection: {texts}.")).unwrap_or_default();
    let hides = !matches!(
        model.asked,
        Some(Question::Trend { .. } | Question::Variety { .. } | Question::Table { .. })
    );
    format!(
        "Counted with wordraft {version} on {}. Corpus: {}.{selection} Word rules “{mode}”: {}.{}",
        &today[..10],
        plural(stored.len() as u64, "text", "texts"),
        mode.description(),
        hidden.description().filter(|_| hides).map(|hidden| format!(" {hidden}")).unwrap_or_default()
    )
}

fn in_context(word: &str, texts: &str) -> Question {
    Question::Word { phrase: literally(word), by: String::new(), texts: texts.to_owned() }
}

#[derive(PartialEq, Properties)]
struct AnswersProps {
    model: UseReducerHandle<Model>,
    question: Question,
    on_ask: Callback<Question>,
}

#[component]
fn Answers(props: &AnswersProps) -> Html {
    let AnswersProps { model, question, on_ask } = props;
    let texts = question.texts().unwrap_or_default().to_owned();
    let known = model.texts();
    let fields = fields_of(&known, &model.fields);
    // Part of each heading, where it is not all.
    let among = Chosen::read(&texts, &fields).name(&known);
    let among = among
        .map(|name| html! { <span class="among">{ " · " }<bdi>{ name }</bdi></span> })
        .unwrap_or_default();
    let on_word = on_ask.reform({
        let texts = texts.clone();
        move |word: String| in_context(&word, &texts)
    });
    match question.clone() {
        Question::Word { phrase, .. } if phrase.is_empty() => {
            html! { <p class="hint">{ text::WILDCARDS }</p> }
        }
        Question::Trend { words, by, .. } => {
            html! { <trend::Trend model={model.clone()} stored={known.len()} {words} {by} {texts} {fields} {among} {on_ask} /> }
        }
        Question::Word { phrase, by, .. } => {
            let on_by = on_ask.reform({
                let (phrase, texts) = (phrase.clone(), texts.clone());
                move |by| Question::Word { phrase: phrase.clone(), by, texts: texts.clone() }
            });
            html! { <word::Word model={model.clone()} {phrase} {by} {texts} {among} {on_by} {on_word} /> }
        }
        Question::Phrases { length, .. } => {
            let on_length = on_ask.reform({
                let texts = texts.clone();
                move |length| Question::Phrases { length, texts: texts.clone() }
            });
            html! { <phrases::Phrases model={model.clone()} {length} {texts} {among} {on_word} {on_length} /> }
        }
        Question::Variety { window, .. } => {
            let on_window = on_ask.reform({
                let texts = texts.clone();
                move |window| Question::Variety { window, texts: texts.clone() }
            });
            html! { <variety::Variety {window} {texts} {among} {on_window} /> }
        }
        Question::Table { index, values, .. } => {
            let fields: Vec<_> = fields.into_iter().map(|field| field.name).collect();
            html! { <tabular::TableAnswer {index} {values} {texts} {fields} {among} {on_ask} /> }
        }
        Question::Frequent { .. } => {
            html! { <frequent::Frequent model={model.clone()} {texts} {among} {on_word} /> }
        }
        Question::Typical { .. } if known.len() < 2 => {
            html! { <p class="hint">{ "Add a second text to compare with." }</p> }
        }
        Question::Typical { a, b } => {
            let names = [&a, &b].map(|side| Chosen::read(side, &fields).groups());
            // The quotes are those of the keyword's own side.
            let counts = model.clone();
            let on_word = on_ask.reform(move |(word, side, job): (String, String, Option<JobId>)| {
                let is_count = side.is_empty() || job.is_some_and(|job| job.to_string() == side);
                let texts = job
                    .and_then(|job| counts.jobs.get(&job))
                    .map(|job| (job.id, texts_of(&counts, Some(job))));
                let counted =
                    texts.map(|(job, texts)| if texts.is_empty() { job.to_string() } else { texts });
                in_context(&word, &counted.filter(|_| is_count).unwrap_or(side))
            });
            html! {
                <>
                    if !place::only_watches() {
                        <sides::Sides model={model.clone()} texts={known} {fields} a={a.clone()} b={b.clone()} {on_ask} />
                    }
                    <typical::Typical {a} {b} {names} {on_word} />
                </>
            }
        }
    }
}

/// Escapes the wildcards in a word.
fn literally(word: &str) -> String {
    word.chars()
        .flat_map(|letter| SIGNS.contains(&letter).then_some('\\').into_iter().chain([letter]))
        .collect()
}

const SIGNS: [char; 4] = ['*', '?', '|', '\\'];
