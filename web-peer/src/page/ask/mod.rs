//! The card *Ask the texts*. The relay computes the answers; their types and export tables come from the crate `questions`.

mod chosen;
mod collocates;
mod concordance;
mod dispersion;
mod figures;
mod forms;
mod frequent;
mod passage;
mod phrases;
mod question;
mod sides;
mod tabular;
mod trend;
mod typical;
mod variety;
mod word;

pub use chosen::Chosen;
pub use question::mode_of_address;

use super::answer::ADDRESS_BYTES_MAX;
use super::copyable::CopyButton;
use super::fields::fields_of;
use super::invite::use_links;
use super::lifecycle;
use super::model::Model;
use super::place::{self, RoomAddress};
use super::rules::use_mode;
use forms::Forms;
use question::Question;
use web_sys::Element;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub connected: bool,
}

#[component]
pub fn Ask(props: &Props) -> Html {
    let (question, mode) = (use_state(Question::of_address), use_mode());
    // A view-only page does not know them, and passes on its own.
    let links = use_links(props.connected && !place::only_watches());
    let answers = use_node_ref();
    let model = &props.model;
    // Input and answers stay while the connection is lost.
    let was_connected = use_mut_ref(|| false);
    *was_connected.borrow_mut() |= props.connected;
    let is_ready = *was_connected.borrow() && !model.documents.is_empty();
    use_effect_with((question.as_ref().map(Question::subject), is_ready), {
        let answers = answers.clone();
        move |(question, _)| {
            if let (Some(_), Some(answers)) = (question, answers.cast::<Element>()) {
                answers.scroll_into_view();
            }
        }
    });
    use_effect_with(((*question).clone(), *mode), |(question, mode)| {
        question.iter().for_each(|question| question.put_into_address(*mode));
    });
    use_effect_with((), {
        let (question, mode) = (question.clone(), mode.clone());
        move |()| {
            lifecycle::on_history(move || {
                question.set(Question::of_address());
                mode_of_address().into_iter().for_each(|asked| mode.set(asked));
            });
        }
    });
    let on_ask = {
        let question = question.clone();
        Callback::from(move |asked: Question| question.set(Some(asked)))
    };
    // Repeating a question fetches it again, because the texts may have changed.
    let times = use_state(|| 0_u32);
    let on_form = {
        let (times, on_ask) = (times.clone(), on_ask.clone());
        Callback::from(move |asked: Question| {
            times.set(*times + 1);
            on_ask.emit(asked);
        })
    };
    if !is_ready {
        return Html::default();
    }
    let query = question.as_ref().map(|question| question.query(*mode));
    let query = query.filter(|query| query.len() <= ADDRESS_BYTES_MAX);
    let link = RoomAddress::here().ok().zip(query).and_then(|(place, query)| {
        let address = place.addresses(&links).into_iter().next()?;
        Some(address.link_to(&query, place.pass()))
    });
    html! {
        <section class="card wide" id="ask" aria-labelledby="ask-title">
            <div class="title">
                <h2 id="ask-title">{ "Ask the texts" }</h2>
                <p>{ "Words in context, phrases, keywords and vocabulary." }</p>
                if let Some(link) = link {
                    <CopyButton text={link} what="link to this result" label="Copy link" />
                }
            </div>
            <Forms model={model.clone()} asked={(*question).clone()} on_ask={on_form} on_change={on_ask.clone()} />
            if let Some(question) = &*question {
                <div class="answers" ref={answers}>
                    <Answers key={times.to_string()} model={model.clone()} question={question.clone()} {on_ask} />
                </div>
            }
        </section>
    }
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
        move |word: String| Question::Word {
            phrase: literally(&word),
            by: String::new(),
            texts: texts.clone(),
        }
    });
    match question.clone() {
        Question::Word { phrase, by, .. } => {
            let on_by = on_ask.reform({
                let (phrase, texts) = (phrase.clone(), texts.clone());
                move |by| Question::Word { phrase: phrase.clone(), by, texts: texts.clone() }
            });
            html! { <word::Word model={model.clone()} {phrase} {by} {texts} {among} {on_by} {on_word} /> }
        }
        Question::Phrases { length, .. } => {
            html! { <phrases::Phrases model={model.clone()} {length} {texts} {among} {on_word} /> }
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
        Question::Frequent { .. } => html! { <frequent::Frequent {texts} {among} {on_word} /> },
        Question::Typical { a, b } => {
            let names = [&a, &b].map(|side| Chosen::read(side, &fields).groups());
            html! { <typical::Typical {a} {b} {names} {on_word} /> }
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
