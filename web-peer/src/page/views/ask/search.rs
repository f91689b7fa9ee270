//! The search field, the filter bar, and the tabs. All tabs share the same words and texts.

use super::TABLES;
use super::about::use_selected;
use super::filter_bar::FilterBar;
use super::is_phone;
use super::reader::{Start, use_first_hit};
use super::saved::use_saved;
use super::tabs::{Tab, concordance_of, is_list, marking};
use crate::page::state::analysis::use_analysis;
use crate::page::state::controller::use_controller;
use crate::page::state::mentioning::{Mentioning, use_mentioning};
use crate::page::state::model::{Action, Model};
use crate::page::state::preloading::use_preloading;
use crate::page::state::question::{ALL_TEXTS, Question, filter_of_address};
use crate::page::state::selection::still_there;
use crate::page::widgets::markup::value_in;
use crate::page::widgets::popover::Popover;
use gloo_timers::callback::Timeout;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The answer follows the selection of texts after this delay, because each selection may start a count.
const CHOOSING_PAUSE_MS: u32 = 600;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub chosen: UseStateHandle<String>,
    pub on_ask: Callback<Question>,
    /// The menus next to the search field, and at the end of the tabs.
    pub options: Html,
    pub share: Html,
}

/// The selected texts, as a parameter. They follow the question, and the question follows them.
#[hook]
pub fn use_chosen(model: &Model) -> UseStateHandle<String> {
    let controller = use_controller();
    let texts_asked = model.asked.as_ref().and_then(|asked| asked.texts().map(str::to_owned));
    let chosen = use_state_eq(|| texts_asked.clone().unwrap_or_else(filter_of_address));
    // Until they have followed a new question, it must not follow them: a slow render can outlast the pause.
    let followed = use_mut_ref(|| texts_asked.clone());
    let has_followed = texts_asked.is_none() || *followed.borrow() == texts_asked;
    use_effect_with((texts_asked, model.asked.is_none().then_some(model.repeats)), {
        let chosen = chosen.setter();
        move |(texts, count)| {
            followed.replace(texts.clone());
            if texts.is_some() || count.is_some() {
                chosen.set(texts.clone().unwrap_or_default());
            }
        }
    });

    let there = still_there(&chosen, |id| !model.deleted.contains_key(id));
    use_effect_with((there != *chosen).then_some(there), {
        let chosen = chosen.setter();
        move |there| {
            if let Some(there) = there {
                chosen.set(there.clone());
            }
        }
    });

    let shown = model.asked.clone().unwrap_or(Question::word_list(""));
    let changed = shown.among(&chosen).filter(|_| has_followed).map(|changed| (model.asked.clone(), changed));
    use_effect_with(changed, move |changed| {
        // The pause can end between a click on another question and the render that would cancel it.
        let refine = |(shown, question)| move || controller.dispatch(Action::Refine { shown, question });
        let pause = changed.clone().map(|changed| Timeout::new(CHOOSING_PAUSE_MS, refine(changed)));
        move || drop(pause)
    });
    chosen
}

/// Sets the filter's search, and asks another question if the one on show does not fit that.
#[hook]
fn use_mention_setter(
    model: &UseReducerHandle<Model>,
    chosen: &str,
    on_ask: &Callback<Question>,
) -> Callback<String> {
    let mentioning = use_mentioning().setter();
    // A count has no filter.
    use_effect_with(model.asked.is_none().then_some(model.repeats), {
        let mentioning = mentioning.clone();
        move |count| {
            if count.is_some() {
                mentioning.set(Mentioning::default());
            }
        }
    });

    let model = model.clone();
    let chosen = chosen.to_owned();
    let on_ask = on_ask.clone();
    Callback::from(move |search: String| {
        match &model.asked {
            None => on_ask.emit(Question::word_list(&chosen)),
            Some(Question::Comparison { a, .. }) if a == ALL_TEXTS && search.is_empty() => {
                on_ask.emit(Tab::Keywords.question(&model, "", &chosen, false));
            }
            Some(_) => {}
        }
        mentioning.set(Mentioning(search));
    })
}

/// The search of a question, if its tab has one.
fn search_of(question: &Question) -> Option<&str> {
    match question {
        Question::Word { phrase: search, .. }
        | Question::Trend { words: search, .. }
        | Question::Rows { search, .. } => Some(search),
        Question::Read { phrase, .. } if !phrase.is_empty() => Some(phrase),
        Question::Table { index, values, .. } if TABLES[*index].has_list() && !values[0].is_empty() => {
            Some(&values[0])
        }
        _ => None,
    }
}

#[component]
pub fn Search(props: &Props) -> Html {
    let Props { model, chosen, on_ask, options, share } = props;
    let input = use_node_ref();
    let is_edited = use_state_eq(|| false);
    let mentioning = use_mentioning();
    let on_mention = use_mention_setter(model, chosen, on_ask);
    let is_regex = use_analysis().regex;
    let remaining = use_selected(model, chosen, &mentioning.0, model.texts_changed).map(|ids| ids.len());
    let read_hit = use_first_hit(on_ask.clone(), true);
    let saved = use_saved().count();
    let preload = use_preloading(model, chosen);
    // A table has its own form, which keeps the line ends of a pasted list.
    let searched = model.asked.as_ref().filter(|asked| !matches!(asked, Question::Table { .. }));
    let words = searched.and_then(search_of).map(str::to_owned);
    // Set only when the question changes, so that cluster events do not overwrite typing.
    use_effect_with(
        (words, matches!(model.asked, Some(Question::Word { .. } | Question::Read { .. })), input.clone()),
        |(words, needs_words, input)| {
            if let (Some(words), Some(input)) = (words, input.cast::<HtmlInputElement>()) {
                // The reader marks a list as one search, and leaves the list for the other tabs.
                if !needs_words || marking(&input.value()) != *words {
                    input.set_value(words);
                }
                if words.is_empty() && *needs_words {
                    _ = input.focus();
                }
            }
        },
    );

    let typed = {
        let input = input.clone();
        move || {
            // People also name a row with a colon: `war: battle|army`.
            let named = |row: &str| {
                if row.contains('|') && !row.contains('=') {
                    row.replacen(": ", " = ", 1)
                } else {
                    row.to_owned()
                }
            };
            value_in(&input).trim().split(',').map(named).collect::<Vec<_>>().join(",")
        }
    };
    let submit = on_ask.reform({
        let typed = typed.clone();
        let texts = chosen.clone();
        let asked = model.asked.clone();
        let input = input.clone();
        let is_edited = is_edited.setter();
        move |event: SubmitEvent| {
            is_edited.set(false);
            // The keyboard would cover the answer.
            _ = input.cast::<HtmlInputElement>().filter(|_| is_phone()).map(|input| input.blur());
            event.prevent_default();
            let words = typed();
            let texts = (*texts).clone();
            match &asked {
                Some(Question::Trend { by, group, is_share, .. }) => Question::Trend {
                    words,
                    by: by.clone(),
                    group: group.clone(),
                    is_share: *is_share,
                    texts,
                },
                Some(Question::Table { index, values, .. }) if TABLES[*index].has_list() => {
                    Question::Table { index: *index, values: [&[words], &values[1..]].concat(), texts }
                }
                Some(Question::Rows { .. }) => Question::Rows { search: words, texts },
                Some(Question::Word { .. }) => concordance_of(&words, &texts),
                _ if is_list(&words) => Question::trend(&words, &texts),
                Some(Question::Read { text, at, .. }) => Question::reading(text, *at, &words),
                _ => concordance_of(&words, &texts),
            }
        }
    });

    let current = model.asked.clone().unwrap_or(Question::word_list(""));
    let has_mentioning = !mentioning.0.is_empty();
    let tab = |tab: Tab| {
        let is_current = tab == Tab::of(&current);
        let model = model.clone();
        let typed = typed.clone();
        let chosen = chosen.clone();
        let again = is_current.then(|| current.clone());
        let on_ask = on_ask.clone();
        let read_hit = read_hit.clone();
        let open = move |_| {
            let typed = typed();
            let again = again.clone().and_then(|current| with_words(current, &typed));
            let is_new = again.is_none();
            match again.unwrap_or_else(|| tab.question(&model, &typed, &chosen, has_mentioning)) {
                // The first text may have no hit.
                Question::Read { text, phrase, .. } if is_new && !phrase.is_empty() => {
                    read_hit.emit(Start { texts: (*chosen).clone(), text, at: 0, phrase });
                }
                question => on_ask.emit(question),
            }
        };
        let (id, label) = tab.names();
        html! { <button id={format!("tab-{id}")} aria-current={is_current.then_some("true")} onclick={open}>{ label }</button> }
    };
    let offered =
        Tab::offered(model, saved > 0 || matches!(current, Question::Saved { .. } | Question::Shared { .. }));
    let (rare, usual): (Vec<Tab>, Vec<Tab>) = offered.into_iter().partition(|tab| tab.is_rare());
    let rare_current = Some(Tab::of(&current)).filter(|tab| tab.is_rare());
    let oninput = {
        let is_edited = is_edited.setter();
        move |_: InputEvent| is_edited.set(true)
    };
    let all = model.number_of_texts();
    // The filter reads no regular expressions.
    let offered_search =
        search_of(&current).filter(|search| !search.is_empty() && !is_regex && *search != mentioning.0);
    html! {
        <>
            <div class="search">
                <form id="ask-word" role="search" onsubmit={submit}>
                    <input id="phrase" type="search" placeholder="e.g. sea, ship*, go|went" aria-label="A word or phrase, or several with commas"
                        autocomplete="off" autocapitalize="off" spellcheck="false" required={!matches!(current, Question::Rows { .. })} ref={input} onfocus={preload.reform(drop)} {oninput} />
                    <button type="submit" class="link" hidden={!*is_edited}>{ "Search" }</button>
                </form>
                { options.clone() }
                if all > 1 || !chosen.is_empty() || has_mentioning {
                    <FilterBar fields={model.fields_of_texts()} texts={model.texts()} {all} chosen={(**chosen).clone()} {remaining}
                        offered_search={offered_search.map(str::to_owned)} {on_mention} on_choose={let chosen = chosen.setter(); move |texts| chosen.set(texts)} />
                }
            </div>
            <div class="tab-bar">
                <nav class="tabs" aria-label="Questions">
                    { for usual.into_iter().map(&tab) }
                    <Popover id="more-tabs" class={classes!(rare_current.map(|_| "chosen"))} label={rare_current.map_or("More", |tab| tab.names().1)} is_menu=true>
                        <div class="menu">{ for rare.into_iter().map(&tab) }</div>
                    </Popover>
                </nav>
                { share.clone() }
            </div>
        </>
    }
}

/// The question on show with what has been typed since, or `None` if the reader has to look for that.
fn with_words(mut question: Question, typed: &str) -> Option<Question> {
    match &mut question {
        Question::Word { phrase, texts, .. } if typed != phrase => return Some(concordance_of(typed, texts)),
        Question::Read { phrase, .. } if typed != phrase && marking(typed) != *phrase => return None,
        Question::Trend { words, .. } | Question::Rows { search: words, .. } => typed.clone_into(words),
        Question::Table { index, values, .. } if TABLES[*index].has_list() => {
            typed.clone_into(&mut values[0])
        }
        _ => {}
    }
    Some(question)
}
