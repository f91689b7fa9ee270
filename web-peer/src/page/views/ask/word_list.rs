//! The word list: frequency, range and dispersion of each word.

use super::class::use_revision;
use super::figures::{formulas, shown, without};
use super::keywords::has_short_essays;
use super::phrases::use_texts;
use crate::page::browser::address;
use crate::page::browser::format::{count, plural, rate};
use crate::page::charts::ranking::{Entry, Ranking, use_ranking};
use crate::page::state::controller::use_controller;
use crate::page::state::model::Model;
use crate::page::state::request::{use_asked, use_options};
use crate::page::state::rows::Selected;
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::views::texts::{OtherTotals, Totals};
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::{HiddenWords, filters, use_waits_for_language};
use crate::page::widgets::typing::use_typed;
use node::state_machine::{Job, JobKind, JobState};
use questions::word_list::{self, FrequencyList, Order};
use questions::{Answer as _, Answered};
use std::cell::Cell;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_word: Callback<String>,
}

#[component]
pub fn WordList(props: &Props) -> Html {
    let Props { model, texts, among, on_word } = props;
    let controller = use_controller();
    let (prefix, on_input) = use_typed();
    let ranking = use_ranking();
    let revision = use_revision(model);

    let mut options = use_options(texts);
    if !prefix.is_empty() {
        // A search finds hidden words too.
        options.common.stop_words.clear();
        options.common.without.clear();
    }
    let question = word_list::WordList { prefix: (*prefix).clone(), min: 0, order: Order::Count };
    let fetched = use_asked(options.ask(&question).page(ranking.limit() as u64, "").into_path(), revision);
    let waits = use_waits_for_language(fetched.is_some() && prefix.is_empty());
    let answer = fetched.filter(|_| !waits).map(|fetched| fetched.answer::<Answered<FrequencyList>>());

    let mode = options.common.word_rules();
    let selected = use_texts(model, texts, revision);
    let job = selected
        .as_deref()
        .and_then(|ids| ids.as_ref().ok())
        .and_then(|ids| model.count_of(ids, (mode, JobKind::Words)));
    // The earlier totals stay while new texts are counted. Rows get no count, so the totals would stay for good.
    let done = use_memo((texts.clone(), mode), |_| Cell::new(None));
    done.update(|done| job.filter(|job| matches!(job.state, JobState::Done(_))).map(|job| job.id).or(done));
    let awaits_count = job.is_some() || !model.has_tables();
    let job = done.get().filter(|_| awaits_count).and_then(|id| model.jobs.get(&id)).or(job);

    let all = job.filter(|_| texts.is_empty() && model.follows_texts() && !address::hides_texts()).map(|job| {
        html! { <span class="among">{ format!(" · {}", plural(Selected::of_ids(model, &job.documents).len() as u64, "text", "texts")) }</span> }
    });
    // The word list of rows comes from no count.
    let found = answer.as_deref().and_then(|answer| answer.as_ref().ok()).filter(|_| model.has_tables());
    let totals = match job {
        Some(job) => Some(html! { <Totals job={job.clone()} texts={model.texts_of(job)} name={model.title_of(job)} /> }),
        None => found.map(|found| html! { <dl class="totals"><div><dt>{ "Words" }</dt><dd id="total-words">{ count(found.answer.total) }</dd></div></dl> }),
    };
    let id = job.map(|job| job.id);
    let show_count = controller.on_click(move |controller| {
        if let Some(id) = id {
            controller.select(id);
        }
        controller.open(None);
    });

    // Rates per million and dispersion say nothing about a few pages.
    let is_projected = has_short_essays(model);
    let words = match answer.as_deref() {
        Some(Ok(found)) => list(
            found,
            job.filter(|job| job.documents.len() == 1).map(|job| model.title_of(job)),
            &sentences::starting(&prefix, true),
            job,
            is_projected,
            &ranking,
            on_word,
        ),
        pending => without(pending),
    };
    html! {
        <div id="frequent" class={classes!("counted", is_projected.then_some("projected"))}>
            <h2 class="asked">{ "Frequent words" }{ among.clone() }{ all }</h2>
            <div class="headline">{ totals }</div>
            <div class="awaited">
                if prefix.is_empty() {
                    <HiddenWords />
                }
                { words }
            </div>
            { filters("begins", "Words starting with", on_input) }
            if let Some(job) = job {
                <OtherTotals job={job.clone()} texts={model.texts_of(job)} />
            }
            <button id="totals" class="link" onclick={show_count}>{ "Totals by text, and other counts" }</button>
        </div>
    }
}

fn list(
    found: &Answered<FrequencyList>,
    only_text: Option<String>,
    starting: &str,
    job: Option<&Rc<Job>>,
    is_projected: bool,
    ranking: &Ranking,
    on_word: &Callback<String>,
) -> Html {
    let FrequencyList { words, texts, .. } = &found.answer;
    let shown_columns = match texts {
        _ if is_projected => 1..2,
        0 | 1 => 0..1,
        _ => 0..3,
    };
    let columns = &["Per million", "Texts", "DP"][shown_columns.clone()];
    let entries = words.iter().map(|word| Entry {
        bar: WordCount { label: word.word.clone(), value: word.count },
        forms: found.members(&word.word),
        figures: [rate(word.per_million), count(word.texts), shown(word.dp)][shown_columns.clone()].to_vec(),
    });
    html! {
        <>
            { ranking.view(&(only_text.unwrap_or_else(|| plural(*texts, "text", "texts")) + starting), job, columns, &entries.collect::<Vec<_>>(), on_word) }
            if *texts > 1 && !is_projected {
                <p class="quiet">{ sentences::spread_of_words(*texts) }</p>
            }
            <details><summary>{ "Formulas" }</summary>{ formulas(&found.answer.formulas) }</details>
            { export::table(&format!("the first {} words{starting}", words.len()), found.sheet()) }
        </>
    }
}
