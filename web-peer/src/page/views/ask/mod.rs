//! The questions about texts, and their answers. The relay computes the answers; their types and export tables come from the crate `questions`.

mod about;
mod changes;
mod class;
mod collocates;
mod comparison;
mod concordance;
mod counted;
mod date_order;
mod dispersion;
mod excerpt;
mod figures;
mod filter_bar;
mod grouped;
mod hits;
mod keywords;
mod narrowing;
mod passage;
mod reader;
mod remarks;
mod rows;
mod saved;
mod search;
mod share;
mod sides;
mod tabs;
mod tabular;
mod trend;
mod variety;
mod word;
mod word_list;
mod word_lists;

pub use tabular::LINKS;
use tabular::TABLES;

use super::texts::Jobs;
use crate::page::browser::{address, lifecycle};
use crate::page::state::analysis::{self, use_analysis};
use crate::page::state::basis::{Basis, BasisReporter};
use crate::page::state::controller::use_controller;
use crate::page::state::fields::{Field, Value, written};
use crate::page::state::hidden_words::{Hidden, use_hidden};
use crate::page::state::mentioning::{Mentioning, use_mentioning, with_search};
use crate::page::state::model::{Model, ModelProps};
use crate::page::state::question::{
    ALL_TEXTS, Question, filter_in_address, filter_of_address, mode_of_address,
};
use crate::page::state::selection::Chosen;
use crate::page::state::sentences;
use crate::page::state::warnings::{Reporter, Warnings};
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::analysis_form::Controls;
use crate::page::widgets::copyable::Copyable;
use crate::page::widgets::delay::Later;
use crate::page::widgets::export;
use crate::page::widgets::popover::Popover;
use crate::page::widgets::rules_form::Rules;
use crate::page::widgets::work::work_line;
use about::{Described, use_about, use_selection};
use base::ids::{DocumentId, JobId};
use filter_bar::{CurrentFilter, use_filter};
use node::state_machine::{Job, JobState};
use questions::Analysis;
use saved::{SaveForm, SavedAnswers, use_saved_answers};
use search::Search;
use std::collections::BTreeSet;
use std::rc::Rc;
use yew::prelude::*;

/// The most texts that a question names one by one.
const LISTED_MAX: usize = 1000;

/// A longer list of values does not fit into a heading.
const LABEL_BYTES_MAX: usize = 60;

/// Keeps the question and the address in step.
#[hook]
fn use_question_in_address(asked: Option<Question>, settings: Vec<String>, filter: UseStateSetter<String>) {
    let controller = use_controller();
    let mode = use_mode();
    let analysis = use_analysis();
    let hidden = use_hidden();
    let mentioning = use_mentioning().setter();
    let latest = use_mut_ref(|| hidden.clone());
    latest.replace(hidden);
    let latest_mode = use_mut_ref(|| mode.clone());
    latest_mode.replace(mode.clone());
    let shown = use_mut_ref(|| None);
    shown.replace(asked.clone());
    use_effect_with((asked, *mode, settings), |(asked, mode, settings)| {
        Question::put_into_address(asked.as_ref(), *mode, settings)
    });
    use_effect_with((), move |()| {
        let follow = move |event: Event| {
            let asked = Question::of_address();
            // A step between views keeps its question.
            if asked != *shown.borrow() {
                controller.open(asked);
            }
            if let Some(asked) = mode_of_address() {
                let mode = latest_mode.borrow().clone();
                mode.set(asked);
            }
            if let Some(asked) = analysis::of_address() {
                analysis.set(asked);
                filter.set(filter_of_address());
                mentioning.set(Mentioning::of_address());
            }
            // Only a saved answer brings its hidden words. After *Back*, the user's latest choice holds.
            let hidden = latest.borrow().clone();
            let is_other = |asked: &Hidden| (&asked.lists, &asked.own) != (&hidden.lists, &hidden.own);
            if let Some(asked) = Hidden::of_address().filter(|asked| is_other(asked) && !event.is_trusted()) {
                hidden.set(asked);
            }
        };
        let listener =
            web_sys::window().map(|window| lifecycle::Listener::new(window.into(), "popstate", follow));
        move || drop(listener)
    });
}

#[component]
pub fn Ask(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let mode = use_mode();
    let analysis = use_analysis();
    let on_ask = use_callback((), move |asked, ()| controller.open(Some(asked)));
    let filter = search::use_chosen(model);
    let hidden = use_hidden();
    let mentioning = use_mentioning();
    let job = model.shown_job().filter(|_| model.asked.is_none());
    let length = job.map_or(analysis.length, |job| job.kind.sequence());
    let settings = vec![
        hidden.in_address(),
        analysis::in_address(&Analysis { length, ..(*analysis).clone() }),
        mentioning.in_address(),
        filter_in_address(model.asked.as_ref(), &filter),
    ];
    use_question_in_address(model.asked.clone(), settings.clone(), filter.setter());
    class::use_return_to_class(model);
    class::use_asking_again(model);
    class::use_settling(model);
    let saved = use_saved_answers(model);

    let counted_in = job.map_or(*mode, |job| job.options.mode);
    let counted = use_memo((job.map(|job| job.id), model.texts_changed), |_| texts_of(model, job));
    let counted = (*counted).clone();

    // A finished count keeps its rules and has no groups, so those need a question.
    let former = use_mut_ref(|| (*mode, analysis.forms.is_some()));
    use_effect_with((*mode, analysis.forms.is_some() || analysis.lemmas.is_some(), job.is_some()), {
        let on_ask = on_ask.clone();
        let texts = counted.clone();
        move |&(mode, is_grouped, is_count)| {
            let (former_mode, was_grouped) = former.replace((mode, is_grouped));
            if is_count && (former_mode != mode || is_grouped && !was_grouped) {
                on_ask.emit(Question::word_list(&texts));
            } else if is_count {
                analysis.set(Analysis { forms: None, lemmas: None, length, ..(*analysis).clone() });
            }
        }
    });

    let basis = use_reducer(Basis::default);
    let Described { about, question: title, citation, selection, selected, texts, requests, fingerprints } =
        use_about(model, counted_in, &filter, &counted, &basis);
    let frame = use_node_ref();
    use_effect_with((model.asked.clone(), frame.clone()), |(asked, frame)| {
        if asked.is_some() {
            reveal(frame);
        }
    });

    // The dialog of an import takes the focus with it when it closes.
    use_effect_with(model.arrived.first().copied(), |arrived| _ = arrived.and_then(|_| recover_focus()));

    let shared = model.shown_question().unwrap_or_else(|| Question::word_list(&counted));
    let warnings = use_reducer(Warnings::default);
    let has_figures = !matches!(
        model.asked,
        Some(
            Question::Read { .. } | Question::Rows { .. } | Question::Saved { .. } | Question::Shared { .. }
        )
    );
    let query = shared.query(counted_in, &settings);
    let options = html! {
        if model.asked.as_ref().is_none_or(is_analysed) {
            <Controls model={model.clone()} />
        }
    };
    let is_savable = has_figures && address::is_for_manager();
    let answer = is_savable.then(|| saved::Answer {
        model: model.clone(),
        title,
        query,
        selection,
        selected,
        texts,
        citation: citation.clone(),
        requests,
        fingerprints,
    });
    let share = html! {
        <div id="save">
            <Popover id="export" label="Share">
                // Others could not open a link to the static site.
                if !crate::site::is_site() {
                    <share::Share model={model.clone()} question={shared} mode={counted_in} {settings} answer={answer.clone()} />
                }
                <export::Menu ..about />
                if let Some(answer) = answer {
                    <SaveForm ..answer />
                }
            </Popover>
        </div>
    };

    let has_split_links =
        matches!(model.asked, None | Some(Question::WordList { .. })) && model.has_split_links();
    // A trend's chart and a concordance fill the screen, so their remarks follow them.
    let mut above = html! { <remarks::Remarks warnings={(*warnings).clone()} asked={model.asked.clone()} {has_split_links} on_ask={&on_ask} /> };
    let is_tall = matches!(model.asked, Some(Question::Trend { .. } | Question::Word { .. }));
    let remarks = if is_tall { std::mem::take(&mut above) } else { Html::default() };
    let is_done =
        job.is_some_and(|job| matches!(job.state, JobState::Done(_)) && job.is_whole() && !job.is_slow());
    let menus = html! {
        if is_done && !model.documents.is_empty() {
            <word_list::Menus model={model.clone()} by="" texts={counted.clone()} on_ask={&on_ask} />
        }
    };
    let content = html! {
        <div id="ask" ref={frame} tabindex="-1">
            <Search model={model.clone()} chosen={filter.clone()} on_ask={&on_ask} {options} {share} />
            <Later>
                <div class={classes!("answers", length.map(|_| "phrases"))}>
                    { above }
                    <ContextProvider<Reporter> context={warnings.dispatcher()}>
                        if let Some(question) = model.shown_question() {
                            <Answers key={model.repeats.to_string()} model={model.clone()} {question} {remarks} {on_ask} />
                        } else {
                            <Jobs model={model.clone()} {menus} on_word={on_ask.reform(move |word: String| in_context(&word, &counted))}
                                on_all={on_ask.reform(|_| Question::word_list(""))} />
                        }
                    </ContextProvider<Reporter>>
                </div>
                if let Some((_, work)) = basis.work.as_ref().filter(|_| model.shown_question().is_some()) {
                    { work_line(work, work.summary()) }
                }
                <details id="method">
                    <summary>{ format!("Counted with {}. Change the rules, or cite this", sentences::mode(counted_in)) }</summary>
                    <Rules />
                    <Copyable text={citation} what="citation" />
                </details>
            </Later>
        </div>
    };
    html! {
        <ContextProvider<SavedAnswers> context={saved}>
            <ContextProvider<BasisReporter> context={basis.dispatcher()}>
                <ContextProvider<CurrentFilter> context={CurrentFilter((*filter).clone())}>{ content }</ContextProvider<CurrentFilter>>
            </ContextProvider<BasisReporter>>
        </ContextProvider<SavedAnswers>>
    }
}

fn recover_focus() -> Option<()> {
    let document = web_sys::window()?.document()?;
    document.active_element().filter(|element| element.tag_name() == "BODY")?;
    // Focusing would scroll the header out of view.
    let window = web_sys::window()?;
    let top = window.scroll_y().ok()?;
    address::focus("ask")?;
    window.scroll_to_with_x_and_y(0.0, top);
    Some(())
}

/// Selects the texts of a count for the questions that follow from it. Empty for all texts, or too many to list.
fn texts_of(model: &Model, job: Option<&Rc<Job>>) -> String {
    let stored = job.iter().flat_map(|job| &job.documents).filter(|id| model.documents.contains_key(id));
    let stored: BTreeSet<DocumentId> = stored.copied().collect();
    if stored.is_empty() || model.texts().iter().all(|text| stored.contains(&text.id)) {
        return String::new();
    }

    let fields = model.fields_of_texts();
    let tables = fields.iter().filter(|field| field.is_table()).flat_map(Field::every);
    let grouped = stored.first().filter(|_| stored.len() == 1).and_then(|id| model.rows_of(*id));
    let is_counted = |table: &&Value| match grouped {
        Some(grouped) => table.label == grouped.label && table.len() == grouped.rows,
        None => table.rows == 0 && table.texts == stored,
    };
    let table = tables.filter(is_counted).find_map(|table| table.condition.clone());
    table.unwrap_or_else(|| if stored.len() > LISTED_MAX { String::new() } else { written(&stored) })
}

/// Whether word forms apply to a question.
fn is_analysed(question: &Question) -> bool {
    match question {
        Question::Variety { .. }
        | Question::Rows { .. }
        | Question::Saved { .. }
        | Question::Shared { .. } => false,
        Question::Table { index, .. } => TABLES[*index].signature.analysis.contains(&"forms"),
        _ => true,
    }
}

/// Whether the length of phrases applies to a question.
fn has_length(question: &Question) -> bool {
    match question {
        Question::WordList { .. } | Question::Keywords { .. } | Question::Comparison { .. } => true,
        Question::Trend { words, .. } => words.is_empty(),
        _ => false,
    }
}

/// Scrolls to a new answer if its start is out of sight.
fn reveal(element: &NodeRef) -> Option<()> {
    let element = element.cast::<web_sys::Element>()?;
    if element.get_bounding_client_rect().top() < 0.0 {
        web_sys::window()?.scroll_to_with_x_and_y(0.0, 0.0);
    }
    Some(())
}

/// Scrolls an element to the middle of the window, unless it is well in sight.
fn centre(selector: &str) -> Option<()> {
    let window = web_sys::window()?;
    let top = window.document()?.query_selector(selector).ok()??.get_bounding_client_rect().top();
    let height = window.inner_height().ok()?.as_f64()?;
    (!(0.1..0.7).contains(&(top / height))).then(|| window.scroll_by_with_x_and_y(0.0, top - height / 2.0))
}

/// As in the style sheet.
fn is_phone() -> bool {
    web_sys::window()
        .and_then(|window| window.inner_width().ok()?.as_f64())
        .is_some_and(|width| width <= 760.0)
}

fn in_context(word: &str, texts: &str) -> Question {
    Question::Word { phrase: literally(word), is_list: false, by: String::new(), texts: texts.to_owned() }
}

#[derive(PartialEq, Properties)]
struct AnswersProps {
    model: UseReducerHandle<Model>,
    question: Question,
    /// Those that belong below the chart or the concordance.
    remarks: Html,
    on_ask: Callback<Question>,
}

#[component]
fn Answers(props: &AnswersProps) -> Html {
    let AnswersProps { model, question, remarks, on_ask } = props;
    let texts = question.texts().unwrap_or_default().to_owned();
    let known = model.texts();
    let fields = model.fields_of_texts();
    let filter = use_filter();
    // Part of each heading, where it is not all.
    let mentioning = use_mentioning();
    let search = mentioning.of(question).to_owned();
    let selection = use_selection(model, &texts, &search);
    let selected = selection.ids.clone();
    let among = with_search(selection.name, &search)
        .map(|name| html! { <span class="among">{ " · " }<bdi>{ name }</bdi></span> })
        .unwrap_or_default();
    let on_word = on_ask.reform({
        let texts = texts.clone();
        move |word: String| in_context(&word, &texts)
    });

    let is_empty = selected.as_ref().is_some_and(|ids| ids.is_empty())
        && !Chosen::read(&texts, &fields).clauses().is_empty()
        && search.is_empty();
    match question.clone() {
        Question::Saved { .. } => html! { <saved::SavedList model={model.clone()} /> },
        Question::Shared { id } => html! { <saved::SharedAnswer {id} /> },
        _ if is_empty => {
            html! { <p class="hint">{ "No text passes this filter. Widen it, or choose Clear." }</p> }
        }
        Question::Rows { search: marked, .. } => {
            html! { <rows::Rows model={model.clone()} mentioning={search} {marked} {texts} {among} {on_ask} /> }
        }
        Question::Word { phrase, .. } if phrase.is_empty() => {
            html! { <><p class="hint">{ sentences::WILDCARDS }</p>{ remarks.clone() }</> }
        }
        Question::Trend { words, by, group, is_share, .. } => {
            html! { <trend::Trend model={model.clone()} {selected} {words} {by} {group} {is_share} {texts} {fields} {among} remarks={remarks.clone()} {on_ask} /> }
        }
        Question::Word { phrase, is_list, by, .. } => {
            let on_by = on_ask.reform({
                let phrase = phrase.clone();
                let texts = texts.clone();
                move |by| Question::Word { phrase: phrase.clone(), is_list, by, texts: texts.clone() }
            });
            html! { <word::Word model={model.clone()} {phrase} {is_list} {by} {texts} {among} remarks={remarks.clone()} {on_by} {on_word} /> }
        }
        Question::Variety { window, .. } => {
            let on_window = on_ask.reform({
                let texts = texts.clone();
                move |window| Question::Variety { window, texts: texts.clone() }
            });
            html! { <variety::Variety {window} {texts} {among} {on_window} /> }
        }
        Question::Table { index, values, .. } => {
            let fields: Vec<_> = fields.iter().flat_map(Field::groupings).collect();
            html! { <tabular::TableAnswer {index} {values} {texts} {fields} {among} {on_ask} /> }
        }
        Question::WordList { by, .. } => {
            html! { <word_list::WordList model={model.clone()} {by} {texts} {selected} {among} {on_ask} /> }
        }
        Question::Read { text, phrase, .. }
            if text.parse().is_ok_and(|id| model.table_of(id).is_some_and(|it| it.id == id)) =>
        {
            html! { <reader::FirstRow model={model.clone()} table={text} {phrase} {on_ask} /> }
        }
        Question::Read { text, at, phrase } => {
            html! { <reader::Reader key={text.clone()} model={model.clone()} text={text.clone()} {at} {phrase} {on_ask} /> }
        }
        Question::Keywords { by, .. } => {
            html! { <keywords::Keywords model={model.clone()} {by} {texts} {fields} {among} {on_ask} /> }
        }
        Question::Comparison { a, b } => {
            let is_list = b.parse().is_ok_and(|id| model.word_lists.contains_key(&id));
            let is_alone = model.number_of_texts() < 2 && !is_list;
            let label = |side: &str| {
                let id = match &known[..] {
                    [one, other] | [other, one] if side.is_empty() && one.id.to_string() == a => other.id,
                    _ => side.parse().ok()?,
                };
                model.labels().get(&id).cloned()
            };
            let names = [&a, &b].map(|side| label(side).or_else(|| Chosen::read(side, &fields).groups()));
            let narrowing::Narrowed { sides: [first, second], remark } =
                narrowing::narrowed(model, [&a, &b], &filter);
            let is_narrowed = first != a || second != b || !search.is_empty();
            let is_split = a == ALL_TEXTS && b.is_empty();
            let of_search =
                (!is_split && !search.is_empty()).then(|| format!("Only texts that mention “{search}”."));
            let remark = remark.into_iter().chain(of_search).reduce(|one, other| format!("{one} {other}"));
            let [name, other] = names;
            let name = name.or_else(|| (a == ALL_TEXTS).then(|| sentences::mentioning(&search)));
            let own = Chosen::read(&a, &fields);
            let rest = if let [clause] = own.clauses() { clause.others() } else { None };

            // Where the relay chooses the others by their fields, it also names them.
            let is_named_by_relay = second.is_empty() && !own.clauses().is_empty();
            let is_rest = b.is_empty() && !is_named_by_relay && (name.is_some() || !second.is_empty());
            let label = rest.as_ref().filter(|rest| b.is_empty() && rest.label.len() <= LABEL_BYTES_MAX);
            let label = label.map(|rest| rest.label.clone());
            let names = [name, other.or(label).or(is_rest.then(|| "the other texts".to_owned()))];
            // The quotes are those of the keyword's own side.
            let counts = model.clone();
            // The other rows have no count that could select them.
            let others = match own.clauses() {
                [clause] => rest.and_then(|rest| rest.condition).or_else(|| clause.negated()),
                _ => None,
            };
            let on_word = on_ask.reform(move |(word, side, job): (String, String, Option<JobId>)| {
                // No selection has the texts without a hit, so their words are shown in all texts.
                if is_split && side.is_empty() {
                    mentioning.set(Mentioning::default());
                }
                if is_split {
                    return in_context(&word, "");
                }
                let is_count = side.is_empty() || job.is_some_and(|job| job.to_string() == side);
                let texts = job
                    .and_then(|job| counts.jobs.get(&job))
                    .map(|job| (job.id, texts_of(&counts, Some(job))));
                let counted =
                    texts.map(|(job, texts)| if texts.is_empty() { job.to_string() } else { texts });
                let texts = counted.filter(|_| is_count).or(others.clone().filter(|_| side.is_empty()));
                in_context(&word, &texts.unwrap_or(side))
            });
            let sides = html! {
                if !address::only_watches() {
                    <sides::Sides model={model.clone()} texts={known} {fields} a={a.clone()} b={b.clone()} {is_narrowed} {on_ask} />
                }
            };
            if is_alone {
                let hint = "Add a second text to compare with, or a frequency list: a table with a word and its frequency in each row.";
                return html! { <><p class="hint">{ hint }</p>{ sides }</> };
            }
            html! { <comparison::Comparison a={first} b={second} {is_list} {names} {remark} {sides} {on_word} /> }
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
