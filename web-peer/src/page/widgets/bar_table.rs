//! Tables with a bar in each row.

use crate::page::browser::format::count;
use crate::page::state::top_words::WordCount;
use yew::prelude::*;

/// A cell with a bar.
pub fn share(value: u64, highest: u64) -> Html {
    html! {
        <td class="share" aria-hidden="true">
            <svg viewBox="0 0 100 10" preserveAspectRatio="none">
                <rect class="bar" width={format!("{:.1}", value as f64 / highest as f64 * 100.0)} height="10" />
            </svg>
        </td>
    }
}

/// A table whose last column is a bar. `title` is for screen readers, and `on_word` makes each label a link.
pub fn bar_table(title: &'static str, bars: &[WordCount], on_word: Option<&Callback<String>>) -> Html {
    let highest = bars.iter().map(|bar| bar.value).max().unwrap_or(0).max(1);
    let row = |bar: &WordCount| {
        let word = bar.label.clone();
        html! {
            <tr>
                <th scope="row" class="word">
                    if let Some(on_word) = on_word {
                        <button class="link" onclick={on_word.reform(move |_| word.clone())}>{ bar.label.clone() }</button>
                    } else {
                        { word }
                    }
                </th>
                <td class="number">{ count(bar.value) }</td>
                { share(bar.value, highest) }
            </tr>
        }
    };
    html! {
        <table class="bars">
            <caption class="unseen">{ title }</caption>
            <thead class="unseen">
                <tr><th scope="col">{ "Word" }</th><th scope="col">{ "Count" }</th><td /></tr>
            </thead>
            <tbody>{ for bars.iter().map(row) }</tbody>
        </table>
    }
}
