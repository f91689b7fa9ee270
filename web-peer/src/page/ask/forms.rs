//! The forms of all questions, which share one selection of texts.

use super::super::fields::fields_of;
use super::super::model::Model;
use super::super::rules::use_mode;
use super::super::{place, text};
use super::chosen::{Texts, still_there};
use super::question::{LENGTHS, Question};
use super::sides::Sides;
use super::tabular::{TABLES, TableForm};
use gloo_timers::callback::Timeout;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

/// The default lengths of n-grams and of windows.
const LENGTH: u8 = 3;
const WINDOW: u32 = 1000;

/// The answer on show follows the choice of texts after this: each text that is ticked may mean a count.
const CHOOSING_PAUSE_MS: u32 = 600;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub asked: Option<Question>,
    pub on_ask: Callback<Question>,
    /// The same question, about other texts.
    pub on_change: Callback<Question>,
}

#[component]
pub fn Forms(props: &Props) -> Html {
    let Props { model, asked, on_ask, on_change } = props;
    let mode = use_mode();
    let texts_asked = asked.as_ref().and_then(|asked| asked.texts().map(str::to_owned));
    let chosen = use_state(|| texts_asked.clone().unwrap_or_default());
    use_effect_with(texts_asked, {
        let chosen = chosen.clone();
        move |texts| texts.iter().for_each(|texts| chosen.set(texts.clone()))
    });
    use_effect_with(still_there(&chosen, |id| !model.deleted.contains_key(id)), {
        let chosen = chosen.clone();
        move |there| {
            if *there != *chosen {
                chosen.set(there.clone());
            }
        }
    });
    use_effect_with(asked.as_ref().and_then(|asked| asked.among(&chosen)), {
        let on_change = on_change.clone();
        move |changed| {
            let changed = changed.clone();
            let pause =
                changed.map(|changed| Timeout::new(CHOOSING_PAUSE_MS, move || on_change.emit(changed)));
            move || drop(pause)
        }
    });
    let length = match asked {
        Some(Question::Phrases { length, .. }) => *length,
        _ => LENGTH,
    };
    let ask_phrases = on_ask.reform({
        let texts = chosen.clone();
        move |length| Question::Phrases { length, texts: (*texts).clone() }
    });
    let ask_variety = on_ask.reform({
        let texts = chosen.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            Question::Variety { window: WINDOW, texts: (*texts).clone() }
        }
    });
    let ask_frequent = on_ask.reform({
        let texts = chosen.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            Question::Frequent { texts: (*texts).clone() }
        }
    });
    let texts = model.texts();
    let fields = fields_of(&texts, &model.fields);
    let is_one = texts.len() < 2;
    html! {
        <>
            <div class="forms">
                <WordForm asked={asked.clone()} texts={(*chosen).clone()} on_ask={on_ask.clone()} />
                <PhrasesForm {length} on_ask={ask_phrases} />
                <form id="ask-frequent" onsubmit={ask_frequent}>
                    <label for="most">{ "Which words are frequent?" }</label>
                    <div class="choices left"><button id="most" type="submit">{ "List" }</button></div>
                </form>
                <form id="ask-variety" onsubmit={ask_variety}>
                    <label for="rich">{ "Vocabulary richness" }</label>
                    <div class="choices left"><button id="rich" type="submit">{ "Show" }</button></div>
                </form>
                { for (0..TABLES.len()).map(|index| html! { <TableForm {index} asked={asked.clone()} texts={(*chosen).clone()} {on_ask} /> }) }
            </div>
            if let Some(rules) = text::rules(*mode) {
                <p class="quiet">{ rules }</p>
            }
            if !is_one {
                <Texts texts={texts.clone()} fields={fields.clone()} chosen={(*chosen).clone()} on_choose={move |texts| chosen.set(texts)} />
            }
            if !is_one && !place::only_watches() {
                <div class="forms">
                    <Sides model={model.clone()} {texts} {fields} asked={asked.clone()} on_ask={on_ask.clone()} />
                </div>
            }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct WordProps {
    asked: Option<Question>,
    texts: String,
    on_ask: Callback<Question>,
}

#[component]
fn WordForm(props: &WordProps) -> Html {
    let input = use_node_ref();
    let phrase = match &props.asked {
        Some(Question::Word { phrase, .. }) => phrase.clone(),
        _ => String::new(),
    };
    // Set only when the question changes, so that cluster events do not overwrite typing.
    use_effect_with(phrase, {
        let input = input.clone();
        move |phrase| {
            if let Some(input) = input.cast::<HtmlInputElement>() {
                input.set_value(phrase);
            }
        }
    });
    let submit = {
        let (input, texts, on_ask) = (input.clone(), props.texts.clone(), props.on_ask.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let phrase = input.cast::<HtmlInputElement>().map(|input| input.value()).unwrap_or_default();
            if !phrase.trim().is_empty() {
                let (phrase, by) = (phrase.trim().to_owned(), String::new());
                on_ask.emit(Question::Word { phrase, by, texts: texts.clone() });
            }
        })
    };
    html! {
        <form id="ask-word" onsubmit={submit}>
            <label for="phrase">{ "A word or phrase" }</label>
            <div class="choices left">
                <input id="phrase" type="search" autocomplete="off" spellcheck="false" required=true aria-describedby="phrase-hint" ref={input} />
                <button class="primary" type="submit">{ "Ask" }</button>
            </div>
            <p class="quiet" id="phrase-hint">{ text::WILDCARDS }</p>
        </form>
    }
}

#[derive(PartialEq, Properties)]
struct PhrasesProps {
    length: u8,
    on_ask: Callback<u8>,
}

#[component]
fn PhrasesForm(props: &PhrasesProps) -> Html {
    let select = use_node_ref();
    let submit = {
        let (select, on_ask) = (select.clone(), props.on_ask.clone());
        move |event: SubmitEvent| {
            event.prevent_default();
            let length = select.cast::<HtmlSelectElement>().and_then(|select| select.value().parse().ok());
            on_ask.emit(length.unwrap_or(LENGTH));
        }
    };
    html! {
        <form id="ask-phrases" onsubmit={submit}>
            <label for="length">{ "Frequent phrases of" }</label>
            <div class="choices left">
                <select id="length" ref={select}>
                    { for LENGTHS.iter().map(|length| html! {
                        <option value={length.to_string()} selected={*length == props.length}>{ format!("{length} words") }</option>
                    }) }
                </select>
                <button type="submit">{ "Show" }</button>
            </div>
        </form>
    }
}
