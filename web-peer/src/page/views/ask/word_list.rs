//! The word list: frequency, range and dispersion of each word.

use super::class::use_revision;
use super::figures::{formulas, shown, without};
use super::in_context;
use super::keywords::has_short_essays;
use super::remarks::LinkRules;
use super::sides::{group_noun, groups_of_fields};
use super::word_lists::WordLists;
use crate::page::browser::address;
use crate::page::browser::format::{capitalised, count, percent, plural, rate};
use crate::page::charts::ranking::{Entry, Ranking, use_ranking};
use crate::page::state::analysis::use_analysis;
use crate::page::state::basis::Ids;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Model, begins_with_split_links};
use crate::page::state::question::{BY_TEXT, Question};
use crate::page::state::request::{Options, use_asked, use_options};
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::views::texts::{OtherTotals, Totals};
use crate::page::widgets::analysis_form::Length;
use crate::page::widgets::export::{self, Pages};
use crate::page::widgets::hiding_form::{HiddenWords, filters, use_waits_for_language};
use crate::page::widgets::markup::{bare_menu, progress_bar};
use crate::page::widgets::typing::use_typed;
use node::state_machine::{Job, JobKind, JobState};
use questions::word_list::{self, FrequencyList};
use questions::{Answer as _, Answered};
use std::cell::Cell;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    /// The field whose values each get a list, [`BY_TEXT`], or empty for one list.
    pub by: String,
    pub texts: String,
    /// `None` until the relay has said which they are.
    pub selected: Option<Ids>,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn WordList(Props { model, by, texts, selected, among, on_ask }: &Props) -> Html {
    let entries = sentences::entries(use_analysis().length() > 1);
    let each = if by.is_empty() { String::new() } else { format!(" of each {}", group_noun(by)) };
    let follows_texts = texts.is_empty() && model.follows_texts() && !address::hides_texts();
    let all = selected.as_ref().filter(|_| follows_texts).map(|selected| {
        html! { <span class="among">{ format!(" · {}", plural(selected.len() as u64, "text", "texts")) }</span> }
    });

    // Rates per million and dispersion say nothing about a few pages.
    let is_projected = has_short_essays(model);
    html! {
        <div id="frequent" class={classes!("counted", is_projected.then_some("projected"))}>
            <div class="title">
                <h2 class="asked">{ format!("Frequent {entries}{each}") }{ among.clone() }{ all }</h2>
                <Menus model={model.clone()} by={by.clone()} texts={texts.clone()} {on_ask} />
            </div>
            if by.is_empty() {
                <OneList model={model.clone()} texts={texts.clone()} selected={selected.clone()} {is_projected} {on_ask} />
            } else {
                <WordLists model={model.clone()} by={by.clone()} texts={texts.clone()} {on_ask} />
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub struct MenusProps {
    pub model: UseReducerHandle<Model>,
    pub by: String,
    pub texts: String,
    pub on_ask: Callback<Question>,
}

/// Chooses the length of phrases, and the groups that each get a list.
#[component]
pub fn Menus(MenusProps { model, by, texts, on_ask }: &MenusProps) -> Html {
    let texts = texts.clone();
    let ask = on_ask.reform(move |by| Question::WordList { by, texts: texts.clone() });
    // A count keeps its length, and only a question has a place in the address.
    let on_change = if model.asked.is_none() { ask.reform(|()| String::new()) } else { Callback::noop() };

    let mut options = vec![["", "All texts together"].map(String::from)];
    options.extend(
        groups_of_fields(&model.fields_of_texts()).into_iter().map(|[by, name]| [by, format!("By {name}")]),
    );
    options.push([BY_TEXT, "By text"].map(String::from));
    // A link can have any field. Without an entry for it, the menu would show another.
    if options.iter().all(|[value, _]| value != by) {
        options.push([by.clone(), format!("By {}", group_noun(by))]);
    }
    html! {
        <span class="choices">
            <Length {on_change} />
            if model.number_of_texts() > 1 {
                { bare_menu("words-by", "Groups", options, by, ask) }
            }
        </span>
    }
}

#[derive(PartialEq, Properties)]
struct OneListProps {
    model: UseReducerHandle<Model>,
    texts: String,
    selected: Option<Ids>,
    is_projected: bool,
    on_ask: Callback<Question>,
}

#[component]
fn OneList(OneListProps { model, texts, selected, is_projected, on_ask }: &OneListProps) -> Html {
    let controller = use_controller();
    let (prefix, on_input) = use_typed();
    let ranking = use_ranking();
    let revision = use_revision(model);

    let options = use_options(texts);
    // A search finds hidden words too.
    let listed = if prefix.is_empty() { options.clone() } else { options.clone().with_all_words() };
    let question = word_list::WordList { prefix: (*prefix).clone(), ..Default::default() };
    let fetched = use_asked(listed.ask(&question).page(ranking.limit() as u64, "").into_path(), revision);
    let waits = use_waits_for_language(fetched.is_some() && prefix.is_empty());
    let answer = fetched.filter(|_| !waits).map(|fetched| fetched.answer::<Answered<FrequencyList>>());

    let has_phrases = options.analysis.length() > 1;
    let rules =
        (options.common.word_rules(), JobKind::of_sequence(options.analysis.length()).unwrap_or_default());
    let job = selected.as_ref().and_then(|selected| model.count_of(&selected.as_counted(model)?, rules));
    let running = job.filter(|job| job.state == JobState::Running);
    // The earlier totals stay while new texts are counted. Rows get no count, so the totals would stay for good.
    let done = use_memo((texts.clone(), options.common.mentioning.clone(), rules), |_| Cell::new(None));
    done.update(|done| job.filter(|job| matches!(job.state, JobState::Done(_))).map(|job| job.id).or(done));
    let awaits_count = job.is_some() || !model.has_tables();
    let job = done.get().filter(|_| awaits_count).and_then(|id| model.jobs.get(&id)).or(job);

    // The word list of rows comes from no count.
    let found = answer.as_deref().and_then(|answer| answer.as_ref().ok()).filter(|_| model.has_tables());
    let words = found.iter().flat_map(|found| &found.answer.words).map(|it| it.word.as_bytes());
    // The remarks above the answer know only the words of counts.
    let has_split_links = prefix.is_empty() && begins_with_split_links(words) && !model.has_split_links();
    let totals = match job {
        Some(job) => Some(
            html! { <Totals job={job.clone()} texts={model.texts_of(job)} name={model.title_of(job)} /> },
        ),
        None => found.map(|found| totals_without_count(found.answer.total, &options)),
    };
    let id = job.map(|job| job.id);
    let show_count = controller.on_click(move |controller| {
        if let Some(id) = id {
            controller.select(id);
        }
        controller.open(None);
    });

    let on_word = on_ask.reform({
        let texts = texts.clone();
        move |word: String| in_context(&word, &texts)
    });
    let words = match (answer.as_deref(), running) {
        (Some(Ok(found)), _) => {
            let is_single = |job: &&Rc<Job>| job.documents.len() == 1;
            let only_text = job.filter(is_single).map(|job| model.document_name(job.documents[0]));
            let starting = sentences::starting(&prefix, true);
            let shape = Shape { only_text, starting, has_phrases, is_projected: *is_projected };
            list(found, shape, job, &ranking, &on_word)
        }
        (None, Some(job)) => progress(model, job),
        (pending, _) => without(pending),
    };
    html! {
        <>
            <div class="headline">{ totals }</div>
            <div class="awaited">
                if prefix.is_empty() {
                    <HiddenWords />
                }
                if has_split_links {
                    <LinkRules />
                }
                { words }
            </div>
            { filters("begins", if has_phrases { "Phrases starting with" } else { "Words starting with" }, on_input) }
            if let Some(job) = job {
                <OtherTotals job={job.clone()} texts={model.texts_of(job)} />
            }
            if job.or(model.shown_job()).is_some() {
                <button id="totals" class="link" onclick={show_count}>{ "Totals by text, and other counts" }</button>
            }
        </>
    }
}

fn totals_without_count(total: u64, options: &Options) -> Html {
    let entries = capitalised(sentences::entries(options.analysis.length() > 1));
    let all_words = Pages::of(&options.clone().with_all_words(), &word_list::WordList::default());
    html! {
        <dl class="totals">
            <div><dt>{ entries }</dt><dd id="total-words">{ count(total) }</dd></div>
            if !address::hides_texts() {
                { export::whole_table("the whole count", all_words) }
            }
        </dl>
    }
}

fn progress(model: &Model, job: &Job) -> Html {
    let progress = model.progress.get(&job.id);
    let [done, all] = progress.map_or([0, 0], |progress| [progress.bytes_done, progress.bytes]);
    let label = html! { <>{ sentences::job_state(job, progress.map(Rc::as_ref)) }<span>{ percent(done, all) }</span></> };
    progress_bar("words-progress", label, Some([done, all]))
}

/// How a list is named and laid out.
struct Shape {
    /// The name of its text, if it has only one.
    only_text: Option<String>,
    /// Says with what its words start.
    starting: String,
    has_phrases: bool,
    is_projected: bool,
}

fn list(
    found: &Answered<FrequencyList>,
    Shape { only_text, starting, has_phrases, is_projected }: Shape,
    job: Option<&Rc<Job>>,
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
        figures: [rate(word.per_million), count(word.texts.unwrap_or(0)), shown(word.dp)]
            [shown_columns.clone()]
        .to_vec(),
    });
    html! {
        <>
            { ranking.view(&(only_text.unwrap_or_else(|| plural(*texts, "text", "texts")) + &starting), has_phrases, job, columns, &entries.collect::<Vec<_>>(), on_word) }
            if *texts > 1 && !is_projected {
                <p class="quiet">{ sentences::spread_of_words(*texts) }</p>
            }
            <details><summary>{ "Formulas" }</summary>{ formulas(&found.answer.formulas) }</details>
            { export::table(&format!("the first {} {}{starting}", words.len(), sentences::entries(has_phrases)), found.sheet()) }
        </>
    }
}
