//! The word list: frequency, range and dispersion of each word.

use super::super::answer::{parameters, use_answer};
use super::super::chart::{Bar, Row, RowsPicture};
use super::super::cloud::Cloud;
use super::super::controller::use_controller;
use super::super::export;
use super::super::format::{count, plural};
use super::super::hiding::use_hidden;
use super::super::markup::{filters, headings, numbers};
use super::super::model::Model;
use super::super::rules::use_mode;
use super::super::text;
use super::super::top::use_typed;
use super::figures::{frequency, shown, without};
use super::phrases::use_texts;
use node::state_machine::JobKind;
use questions::Answer as _;
use questions::word_list::{FrequencyList, FrequencyView};
use yew::prelude::*;

/// Words on the page at first, and after a click.
const LIMITS: [&str; 3] = ["25", "100", "1000"];

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_word: Callback<String>,
}

#[component]
pub fn Frequent(props: &Props) -> Html {
    let Props { model, texts, among, on_word } = props;
    let (mode, hidden, (prefix, on_input), limit) = (use_mode(), use_hidden(), use_typed(), use_state(|| 0));
    // A search finds hidden words too.
    let [stop_words, own] = if prefix.is_empty() { hidden.parameters() } else { Default::default() };
    let asked = [
        ("documents", texts.as_str()),
        ("mode", mode.as_str()),
        ("prefix", &prefix),
        ("stop_words", &stop_words),
        ("without", &own),
        ("limit", LIMITS[*limit]),
    ];
    let answer = use_answer::<FrequencyList>(format!("words?{}", parameters(&asked)));
    let (controller, selected) = (use_controller(), use_texts(texts));
    let show_count = {
        let (model, mode) = (model.clone(), *mode);
        move |_: MouseEvent| {
            let ids =
                selected.as_deref().and_then(|selected| selected.as_ref().ok()).map(|texts| texts.ids());
            ids.and_then(|ids| model.count_of(&ids, (mode, JobKind::Words)))
                .inspect(|job| controller.select(job.id));
            controller.open(None);
        }
    };
    let has_more = *limit + 1 < LIMITS.len();
    let more = move |_: MouseEvent| limit.set(*limit + 1);
    let words = match answer.as_deref() {
        Some(Ok(answer)) if answer.words.is_empty() => html! { <p class="quiet">{ text::NO_WORDS }</p> },
        Some(Ok(answer)) => html! {
            <>
                { charts(answer, on_word, (has_more && answer.cursor.is_some()).then(|| more.into())) }
                <details>
                    <summary>{ "Formulas" }</summary>
                    { for answer.formulas.iter().map(|formula| html! { <p>{ formula.clone() }</p> }) }
                </details>
            </>
        },
        _ => without(answer.as_deref()),
    };
    html! {
        <div id="frequent">
            <h2 class="asked">{ "Frequent words" }{ among.clone() }</h2>
            <button id="totals" class="link" onclick={show_count}>{ "Totals, all words as a file, and other counts" }</button>
            { filters("begins", "Words starting with", on_input) }
            { words }
        </div>
    }
}

fn charts(answer: &FrequencyList, on_word: &Callback<String>, on_more: Option<Callback<MouseEvent>>) -> Html {
    let bars: Vec<Bar> =
        answer.words.iter().map(|word| Bar { label: word.word.clone(), value: word.count }).collect();
    let of = plural(answer.texts, "text", "texts");
    html! {
        <div class="charts">
            <div>
                { table(answer, on_word) }
                <p class="saves">
                    if let Some(onclick) = on_more {
                        <button class="link" {onclick}>{ "More words" }</button>
                    }
                    { export::table("words", answer.sheet()) }
                    <RowsPicture title={format!("Frequent words in {of}")} caption="Number of uses." rows={bars.iter().map(Row::from).collect::<Vec<_>>()} />
                </p>
            </div>
            <Cloud {of} {on_word} {bars} />
        </div>
    }
}

fn table(answer: &FrequencyList, on_word: &Callback<String>) -> Html {
    let most = answer.words.iter().map(|word| word.count).max().unwrap_or_default() as f64;
    let has_texts = answer.texts > 1;
    let row = |word: &FrequencyView| {
        html! {
            <tr key={word.word.clone()}>
                { frequency(&word.word, word.count, most, word.per_million, on_word) }
                if has_texts {
                    { numbers(&[count(word.texts), shown(word.dp)]) }
                }
            </tr>
        }
    };
    html! {
        <>
            if has_texts {
                <p class="quiet">{ text::spread_of_words(answer.texts) }</p>
            }
            <table class="phrases">
                <thead>
                    <tr>
                        { headings(&["Word"], &["Times", "Per million"]) }
                        if has_texts {
                            { headings(&[], &["Texts", "DP"]) }
                        }
                    </tr>
                </thead>
                <tbody>{ for answer.words.iter().map(row) }</tbody>
            </table>
        </>
    }
}
