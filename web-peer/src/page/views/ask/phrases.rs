//! The list of n-grams, from a finished count. If there is none, a member starts one.

use super::figures::{frequency, without};
use crate::page::browser::address;
use crate::page::browser::format::percent;
use crate::page::browser::http::{Answer, Fetched, parameters, use_fetched};
use crate::page::charts::rows::Row;
use crate::page::charts::{Chart, offer};
use crate::page::state::controller::{counting, use_controller};
use crate::page::state::hidden_words::use_hidden;
use crate::page::state::model::Model;
use crate::page::state::question::LENGTHS;
use crate::page::state::rows::Selected;
use crate::page::state::sentences;
use crate::page::state::top_words::{SHOWN, Top, WordCount, use_top};
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::filters;
use crate::page::widgets::markup::{headings, progress_bar, value_of, warning};
use crate::page::widgets::typing::use_typed;
use api::TableSummary;
use base::ids::DocumentId;
use bridge::files::TextsOfJob;
use measures::per_million;
use node::state_machine::{Job, JobKind, JobResult, JobState};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::rc::Rc;
use tables::Sheet;
use yew::platform::spawn_local;
use yew::prelude::*;

/// Rows added by each click.
const MORE: u64 = 100;

/// The maximum of one request. The exported file has all rows.
const MOST: u64 = 10_000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub length: u8,
    pub texts: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_word: Callback<String>,
    pub on_length: Callback<u8>,
}

#[component]
pub fn Phrases(props: &Props) -> Html {
    let controller = use_controller();
    let mode = use_mode();
    let Props { model, length, texts, among, on_word, on_length } = props;
    let answer = use_texts(model, texts, 0);
    let attempts = use_state(|| 0);
    let trouble = use_state(|| None::<String>);
    let documents = answer.as_deref().and_then(|answer| answer.as_ref().ok()).cloned();
    let kind = JobKind::of_sequence(*length).unwrap_or_default();
    let job = documents.as_ref().and_then(|documents| model.count_of(documents, (*mode, kind))).cloned();
    // A read-only link cannot count again when texts are added, so it shows the count of the earlier ones.
    let earlier = documents.as_ref().filter(|_| job.is_none() && address::only_watches()).and_then(|all| {
        let fits = |job: &&Rc<Job>| {
            model.has_rules(job, (*mode, kind)) && job.documents.iter().all(|id| all.contains(id))
        };
        model.jobs.values().filter(fits).max_by_key(|job| job.documents.len()).cloned()
    });
    let documents = earlier.as_ref().map(|job| job.documents.iter().copied().collect()).or(documents);
    let job = job.or(earlier);
    let state = job.as_ref().map(|job| &job.state);
    let is_wanted = !matches!(state, Some(JobState::Running | JobState::Done(_))) && !address::only_watches();
    let to_count = documents.clone().filter(|_| model.is_loaded);
    use_effect_with((to_count, *mode, kind, *attempts), {
        // A failed or cancelled job keeps its id.
        let trouble = trouble.clone();
        // So does the count of a table's earlier rows.
        let is_first = job.is_none() && !model.has_tables();
        move |(documents, mode, kind, _)| {
            trouble.set(None);
            if let Some(documents) = documents.clone().filter(|_| is_wanted) {
                let mode = *mode;
                let kind = *kind;
                let id = is_first.then(|| Job::common_id(&documents, mode, kind));
                let request = counting(id, documents.into_iter().collect(), mode, kind);
                spawn_local(async move { trouble.set(controller.change(request).await.err()) });
            }
        }
    });
    let again = move |_: MouseEvent| attempts.set(*attempts + 1);
    let again = html! { <p><button onclick={again}>{ "Count them again" }</button></p> };
    let phrases = match (&job, state) {
        _ if address::hides_texts() => html! { <p class="quiet">{ sentences::NO_LINES }</p> },
        (None, _) if address::only_watches() && documents.is_some() => {
            html! { <p class="hint">{ "Nobody has counted these phrases yet, and a read-only link can’t." }</p> }
        }
        (Some(job), Some(JobState::Done(result))) => html! {
            <Table key={job.id.to_string()} job={job.clone()} result={Rc::new((**result).clone())}
                name={model.title_of(job)} texts={model.texts_of(job)} {on_word} />
        },
        (Some(job), Some(JobState::Running)) => running(model, job),
        _ if documents.is_none() => without(answer.as_deref()),
        (Some(job), _) => html! { <>{ warning(&sentences::job_state(job, None)) }{ again }</> },
        (None, _) => match &*trouble {
            Some(trouble) => html! { <>{ warning(trouble) }{ again }</> },
            None => html! { <p class="quiet" role="status">{ "Asking for a count …" }</p> },
        },
    };
    let texts = documents.map_or(0, |documents| Selected::of_ids(model, &Vec::from_iter(documents)).len());
    html! {
        <div id="phrases">
            <div class="title">
                <h2 class="asked">{ sentences::phrases(*length, texts) }{ among.clone() }</h2>
                { lengths(*length, on_length) }
            </div>
            { phrases }
        </div>
    }
}

fn lengths(chosen: u8, on_length: &Callback<u8>) -> Html {
    let choose = on_length.reform(move |event: Event| value_of(&event).parse().unwrap_or(chosen));
    html! {
        <select id="length" ~value={chosen.to_string()} aria-label="Length of phrases" onchange={choose}>
            { for LENGTHS.map(|length| html! { <option value={length.to_string()} selected={length == chosen}>{ format!("{length} words") }</option> }) }
        </select>
    }
}

fn running(model: &Model, job: &Job) -> Html {
    let progress = model.progress.get(&job.id);
    let [done, all] = progress.map_or([0, 0], |progress| [progress.bytes_done, progress.bytes]);
    let label = html! { <>{ sentences::job_state(job, progress.map(Rc::as_ref)) }<span>{ percent(done, all) }</span></> };
    progress_bar("phrases-progress", label, Some([done, all]))
}

#[derive(PartialEq, Properties)]
struct TableProps {
    job: Rc<Job>,
    result: Rc<JobResult>,
    name: String,
    texts: TextsOfJob,
    on_word: Callback<String>,
}

#[component]
fn Table(props: &TableProps) -> Html {
    let controller = use_controller();
    let TableProps { job, result, name, texts, on_word } = props;
    let hidden = use_hidden();
    let (prefix, on_input) = use_typed();
    let limit = use_state(|| SHOWN);
    let top = use_top(job.id, result, &prefix, &hidden, *limit);
    let total = result.summary.totals.total;
    let download = {
        let name = format!("phrases of {name}");
        let job = job.clone();
        let texts = texts.clone();
        Callback::from(move |format| controller.download(format, name.clone(), job.clone(), texts.clone()))
    };
    let phrases = match top {
        None => without::<()>(None),
        Some(Err(reason)) => warning(&reason),
        Some(Ok(Top { bars, .. })) if bars.is_empty() => {
            html! { <p class="quiet">{ sentences::NO_WORDS }</p> }
        }
        Some(Ok(Top { bars, has_more })) => {
            let most = bars.first().map_or(0.0, |first| first.value as f64);
            let rows = bars.iter().map(|WordCount { label, value }| {
                let cells = frequency(label, *value, most, per_million(*value, total), on_word);
                html! { <tr key={label.clone()}>{ cells }</tr> }
            });
            let title = format!("Frequent phrases{}", sentences::starting(&prefix, false));
            let export = {
                let row = |WordCount { label, value }: &WordCount| {
                    vec![label.as_str().into(), (*value).into(), per_million(*value, total).into()]
                };
                let head = vec!["phrase", "times", "per million"];
                let rows = bars.iter().map(row).collect();
                export::table(&title, Sheet { name: "phrases", head, rows })
            };
            let shown = *limit;
            let limit = limit.clone();
            let more = move |_: MouseEvent| limit.set(if shown < MORE { MORE } else { shown + MORE });
            html! {
                <>
                    <table class="phrases">
                        <thead><tr>{ headings(&["Phrase"], &["Times", "Per million"]) }</tr></thead>
                        <tbody>{ for rows }</tbody>
                    </table>
                    <p>
                        if has_more && shown < MOST {
                            <button class="link more" onclick={more}>{ "More phrases" }</button>
                        }
                        { export }
                        { offer("bar chart", &Chart::of_rows(&title, "Number of uses.", bars.iter().map(Row::from).collect()), "") }
                        if !address::only_watches() {
                            { export::files("the whole count", &download) }
                        }
                    </p>
                </>
            }
        }
    };
    html! {
        <>
            <div class="awaited">{ phrases }</div>
            { filters("begin", "Phrases starting with", on_input) }
            <p class="quiet">{ sentences::PHRASES }</p>
        </>
    }
}

#[derive(PartialEq, Eq, Deserialize)]
pub struct SelectedTexts {
    documents: Vec<SelectedText>,
}

#[derive(PartialEq, Eq, Deserialize)]
struct SelectedText {
    id: DocumentId,
}

impl SelectedTexts {
    pub fn ids(&self) -> BTreeSet<DocumentId> {
        self.documents.iter().map(|text| text.id).collect()
    }
}

/// The texts as the relay selects them, and as a count names them: copies count once, and a table stands for all its rows.
#[hook]
pub fn use_texts(model: &Model, which: &str, revision: u32) -> Option<Answer<BTreeSet<DocumentId>>> {
    let has_tables = model.has_tables();
    let path = if has_tables {
        format!("tables?{}", parameters(&[("countable", "true"), ("documents", which)]))
    } else {
        format!("documents?{}", parameters(&[("copies", "false"), ("documents", which)]))
    };
    let fetched = use_fetched(path.clone(), revision).filter(|fetched| fetched.path == path);

    let ids = |fetched: &Rc<Fetched>| {
        if has_tables {
            fetched.parse().map(|summary: TableSummary| summary.documents.into_iter().collect())
        } else {
            fetched.parse().map(|listed: SelectedTexts| listed.ids())
        }
    };
    (*use_memo(fetched, |fetched| fetched.as_ref().map(ids).map(Rc::new))).clone()
}
