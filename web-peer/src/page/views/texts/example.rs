//! The example: thirty invented texts, offered through the questions that they answer. They are in `example.txt`, which is
//! loaded on request.

use crate::example::{ExampleText, parse};
use crate::page::browser::address::RoomAddress;
use crate::page::browser::reading::InputFile;
use crate::page::state::adding::Files;
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::question::Question;
use crate::page::state::word_rules::use_mode;
use node::state_machine::TextFields;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;
use yew::prelude::*;

#[component]
pub fn Example() -> Html {
    let controller = use_controller();
    let mode = use_mode();
    let is_opening = use_state(|| false);
    let offer = |id: &'static str, title: &'static str, teaser: Html, question: Option<Question>| {
        let controller = controller.clone();
        let mode = *mode;
        let opening = is_opening.clone();
        let open = move |_: MouseEvent| {
            let opening = opening.clone();
            let question = question.clone();
            opening.set(true);
            controller.spawn(async move |controller| {
                match load().await {
                    Ok(example) => controller.open_example(&example, question, mode).await,
                    Err(_) => controller
                        .report("The example could not be loaded: the relay cannot be reached.".to_owned()),
                }
                opening.set(false);
            });
        };
        html! { <li><button {id} class="link" disabled={*is_opening} onclick={open}>{ title }</button>{ teaser }</li> }
    };
    let [texts, by] = [String::new(), String::new()];
    let word = Question::Word { phrase: "light".to_owned(), is_list: false, by, texts: texts.clone() };
    let trend = Question::Trend {
        is_share: None,
        words: "sail, steam, herring".to_owned(),
        by: "year".to_owned(),
        group: String::new(),
        texts,
    };
    let keywords = Question::Comparison { a: "author=Flett".to_owned(), b: String::new() };
    let teaser = |text: &'static str| html! { <p class="quiet">{ text }</p> };
    let hits = html! {
        <table class="lines" aria-hidden="true">
            { for HITS.map(|[left, right]| html! {
                <tr><td class="before"><div><bdi>{ left }</bdi></div></td><td class="place">{ "light" }</td><td class="after"><div>{ right }</div></td></tr>
            }) }
        </table>
    };
    html! {
        <div class="example">
            <h3>{ "Or start with an example" }</h3>
            <p class="quiet">{ "30 invented texts about an invented harbour, by six writers over sixty years. Pick a question to add them to this room." }</p>
            <ul>
                { offer("example-word", "How is a word used?", hits, Some(word)) }
                { offer("example-trend", "When was it common?", teaser("Watch “steam” overtake “sail”, and “herring” disappear."), Some(trend)) }
                { offer("example-keywords", "What sets one writer apart?", teaser("Compare the lighthouse keeper with everyone else."), Some(keywords)) }
                { offer("example-words", "Which words are frequent?", teaser("See them as a list, and as a word cloud."), None) }
            </ul>
        </div>
    }
}

/// The start of the names of its texts.
pub const FOLDER: &str = "Invented example/";

/// The context of three hits in the example.
const HITS: [[&str; 2]; 3] = [
    ["says the north pier", "is to burn gas"],
    ["a gentleman may not", "his cigar upon the"],
    ["I must pass from", "matters to a grave"],
];

async fn load() -> Result<String, JsValue> {
    let response = RoomAddress::here()?.fetch("/example.txt", None).await?;
    JsFuture::from(response.text()?).await?.as_string().filter(|_| response.ok()).ok_or(JsValue::NULL)
}

impl Controller {
    async fn open_example(&self, example: &str, question: Option<Question>, mode: words::Mode) {
        let texts = parse(example).map(|ExampleText { title, author, year, text }| {
            let fields =
                [("author", author), ("year", year)].map(|(name, value)| (name.to_owned(), value.to_owned()));
            (InputFile::of(&format!("{FOLDER}{title}"), text.as_bytes()), TextFields::from(fields))
        });
        let (files, fields) = texts.unzip();
        self.add(Files::Made(files, fields), mode).await;
        self.open(question);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn the_example_matches_its_description() {
        let example = include_str!("../../../../example.txt");
        let authors: std::collections::BTreeSet<_> = parse(example).map(|text| text.author).collect();
        assert_eq!((parse(example).count(), authors.len()), (30, 6));
        for [left, right] in HITS {
            assert!(example.contains(&format!("{left} light {right}")), "{left} light {right}");
        }
    }
}
