//! The search field, the selection of texts, and the tabs. All tabs share the same words and texts.

use super::TABLES;
use super::sides::first_comparison;
use super::text_picker::Texts;
use super::{is_phone, keywords};
use crate::page::browser::address;
use crate::page::state::fields::fields_of;
use crate::page::state::model::Model;
use crate::page::state::question::{self, BY_PART, Question, WINDOWS};
use crate::page::state::selection::{Chosen, still_there};
use crate::page::state::table_questions::Input;
use crate::page::widgets::markup::value_in;
use gloo_timers::callback::Timeout;
use node::wire::invitation::Permission;
use std::mem::discriminant;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The default length of n-grams.
const LENGTH: u8 = 3;

/// The answer follows the selection of texts after this delay, because each selection may start a count.
const CHOOSING_PAUSE_MS: u32 = 600;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub on_ask: Callback<Question>,
}

/// The selected texts, as a parameter. They follow the question, and the question follows them.
#[hook]
fn use_chosen(model: &Model, on_ask: Callback<Question>) -> UseStateHandle<String> {
    let texts_asked = model.asked.as_ref().and_then(|asked| asked.texts().map(str::to_owned));
    let chosen = use_state_eq(|| texts_asked.clone().unwrap_or_default());
    use_effect_with((texts_asked, model.asked.is_none().then_some(model.repeats)), {
        let chosen = chosen.setter();
        move |(texts, count)| {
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

    let shown = model.asked.clone().unwrap_or(Question::WordList { texts: String::new() });
    use_effect_with(shown.among(&chosen), move |changed| {
        let pause =
            changed.clone().map(|changed| Timeout::new(CHOOSING_PAUSE_MS, move || on_ask.emit(changed)));
        move || drop(pause)
    });
    chosen
}

#[component]
pub fn Search(props: &Props) -> Html {
    let Props { model, on_ask } = props;
    let input = use_node_ref();
    let chosen = use_chosen(model, on_ask.clone());
    let words = match &model.asked {
        Some(Question::Word { phrase: words, .. } | Question::Trend { words, .. }) => Some(words.clone()),
        Some(Question::Read { phrase, .. }) if !phrase.is_empty() => Some(phrase.clone()),
        _ => None,
    };
    // Set only when the question changes, so that cluster events do not overwrite typing.
    use_effect_with(
        (words, matches!(model.asked, Some(Question::Word { .. } | Question::Read { .. })), input.clone()),
        |(words, is_one, input)| {
            if let (Some(words), Some(input)) = (words, input.cast::<HtmlInputElement>()) {
                // A tab for one word shows one of a list, and leaves the list for the other tabs.
                if !is_one || input.value().split(',').all(|row| first_of(row) != words) {
                    input.set_value(words);
                }
                if words.is_empty() {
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
        move |event: SubmitEvent| {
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
                _ if words.contains([',', '=']) && first_of(&words) != words => {
                    Question::trend(&words, &texts)
                }
                Some(Question::Read { text, at, .. }) => Question::reading(text, *at, &words),
                _ => Question::Word { phrase: words, by: String::new(), texts },
            }
        }
    });

    let current = model.asked.clone().unwrap_or(Question::WordList { texts: String::new() });
    let tab = |(at, (id, label, question)): (usize, (&'static str, &'static str, Question))| {
        let is_current = match (&question, &current) {
            (Question::Table { index, .. }, Question::Table { index: shown, .. }) => index == shown,
            (
                Question::Comparison { .. } | Question::Keywords { .. },
                Question::Comparison { .. } | Question::Keywords { .. },
            ) => true,
            _ => discriminant(&question) == discriminant(&current),
        };
        let model = model.clone();
        let typed = typed.clone();
        let chosen = chosen.clone();
        let again = is_current.then(|| current.clone());
        let open = on_ask.reform(move |_| {
            again.clone().unwrap_or_else(|| tabs(&model, &typed(), &chosen).swap_remove(at).2)
        });
        html! { <button id={format!("tab-{id}")} aria-current={is_current.then_some("true")} onclick={open}>{ label }</button> }
    };
    let tabs: Html = tabs(model, "", "").into_iter().enumerate().map(tab).collect();
    let texts = model.texts();
    html! {
        <>
            <div class="search">
                <form id="ask-word" role="search" onsubmit={submit}>
                    <input id="phrase" type="search" placeholder="e.g. sea, ship*, go|went" aria-label="A word or phrase, or several with commas"
                        autocomplete="off" autocapitalize="off" spellcheck="false" required=true ref={input} />
                    <button type="submit" class="link">{ "Search" }</button>
                </form>
                if texts.len() > 1 && current.texts().is_some() {
                    <Texts fields={fields_of(&texts, &model.fields)} {texts} chosen={(*chosen).clone()} on_choose={move |texts| chosen.set(texts)} />
                }
            </div>
            <nav class="tabs" aria-label="Questions">{ tabs }</nav>
        </>
    }
}

/// The pattern of the first row.
fn first_of(words: &str) -> &str {
    let first = questions::list_patterns([words].into_iter(), true).first().copied().unwrap_or_default();
    questions::named_row(first).map_or(first, |(_, pattern)| pattern)
}

/// The longest window that fits into the shortest text that has been counted.
fn window(model: &Model) -> u32 {
    match model.words().into_values().min() {
        Some(words) => WINDOWS.into_iter().rfind(|window| u64::from(*window) <= words).unwrap_or(WINDOWS[0]),
        None => WINDOWS[2],
    }
}

/// Each tab's id and label, and the question that it opens.
fn tabs(model: &Model, typed: &str, chosen: &str) -> Vec<(&'static str, &'static str, Question)> {
    let texts = || chosen.to_owned();
    let by = String::new;
    let first = first_of(typed);
    let known = model.texts();
    let fields = fields_of(&known, &model.fields);
    let selected = Chosen::read(chosen, &fields).texts();
    let mut selected = known.iter().filter(|text| selected.as_ref().is_none_or(|ids| ids.contains(&text.id)));
    let text = selected.next().map(|text| text.id.to_string()).unwrap_or_default();
    let is_one = selected.next().is_none();
    let keywords = if is_one {
        Question::Keywords { by: BY_PART.to_owned(), texts: texts() }
    } else if keywords::has_short_essays(model) {
        Question::Keywords { by: question::BY_TEXT.to_owned(), texts: texts() }
    } else {
        first_comparison(&known, &fields, chosen)
    };

    let mut tabs = vec![
        ("words", "Words", Question::WordList { texts: texts() }),
        ("context", "In context", Question::Word { phrase: first.to_owned(), by: by(), texts: texts() }),
        ("read", "Read", Question::reading(text, 0, first)),
        ("trend", "Trend", Question::trend(typed, chosen)),
        ("keywords", "What sets apart", keywords),
        ("phrases", "Phrases", Question::Phrases { length: LENGTH, texts: texts() }),
        ("variety", "Vocabulary", Question::Variety { window: window(model), texts: texts() }),
    ];
    for (index, table) in TABLES.iter().enumerate() {
        if table.quotes_texts && address::hides_texts() {
            continue;
        }
        let value = |(_, input): &(_, Input)| {
            if matches!(input, Input::List(_)) { typed.to_owned() } else { String::new() }
        };
        tabs.push((
            table.route,
            table.tab,
            Question::Table { index, values: table.inputs.iter().map(value).collect(), texts: texts() },
        ));
    }

    // A view-only link can neither read texts nor start counts.
    let is_refused =
        |id| ["read", "phrases"].contains(&id) || id == "keywords" && (is_one || !model.may_count());
    // Pupils are not shown how their vocabulary ranks.
    let is_pupil = model.kept_as.is_some() && address::permission() == Permission::Contribute;
    tabs.retain(|(id, ..)| !(address::hides_texts() && is_refused(*id) || is_pupil && *id == "variety"));
    tabs
}
