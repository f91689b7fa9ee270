//! "What changed?": the words that rise, fall and peak. The tab *Trend* shows them until something is searched for.

use super::literally;
use crate::page::browser::format::{count, rate};
use crate::page::widgets::export;
use measures::per_million;
use questions::Answer as _;
use questions::changes::{ChangeList, ChangedWord, Direction, WordInPeriod};
use yew::prelude::*;

const DIRECTIONS: [(Direction, &str); 3] =
    [(Direction::Rises, "Rising"), (Direction::Falls, "Falling"), (Direction::Peaks, "Peaking")];

/// The words of the headline, as a search.
pub fn leading_words(list: &ChangeList) -> String {
    list.leading().into_iter().map(|word| literally(&word.word)).collect::<Vec<_>>().join(",")
}

pub fn has_peaks(list: &ChangeList) -> bool {
    list.leading().iter().any(|word| word.change == Direction::Peaks)
}

/// A list for each direction. A click on a word draws its trend.
pub fn lists(list: &ChangeList, on_word: &Callback<String>) -> Html {
    let item = |word: &ChangedWord| {
        let ChangedWord { within, elsewhere, .. } = word;
        let pattern = literally(&word.word);
        let figures = |it: &WordInPeriod| {
            format!(
                "in {} of {} texts, {} per million words",
                count(it.mentions),
                count(it.texts),
                rate(per_million(it.hits, it.total))
            )
        };
        let figures = format!("{}: {}. Elsewhere: {}.", word.period(), figures(within), figures(elsewhere));
        html! {
            <li>
                <button class="link word" onclick={on_word.reform(move |_| pattern.clone())}><bdi>{ &word.word }</bdi></button>
                <small>{ figures }</small>
            </li>
        }
    };
    let card = |(direction, title): (Direction, &'static str)| {
        let words: Vec<Html> =
            list.changes.iter().filter(|word| word.change == direction).map(item).collect();
        html! {
            if !words.is_empty() {
                <div><h3>{ title }</h3><ul>{ for words }</ul></div>
            }
        }
    };

    html! {
        <div id="changed">
            <div class="cards">{ for DIRECTIONS.map(card) }</div>
            <p class="quiet">{ format!("Tested against chance: {}.", list.method()) }</p>
            { export::table("words that changed", list.sheet()) }
        </div>
    }
}
