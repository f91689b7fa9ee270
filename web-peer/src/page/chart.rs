//! A table of counts with a bar in each row.

use super::format::count;
use yew::prelude::*;

#[derive(Clone, Debug, PartialEq)]
pub struct Bar {
    pub label: String,
    pub value: u64,
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// A description for screen readers.
    pub title: AttrValue,
    pub bars: Vec<Bar>,
    /// Makes each label a link.
    #[prop_or_default]
    pub on_word: Option<Callback<String>>,
}

/// A table whose last column is a bar.
#[component]
pub fn BarTable(props: &Props) -> Html {
    let highest = props.bars.iter().map(|bar| bar.value).max().unwrap_or(0).max(1);
    let row = |bar: &Bar| {
        let share = bar.value as f64 / highest as f64 * 100.0;
        let word = bar.label.clone();
        html! {
            <tr>
                <th scope="row" class="word">
                    if let Some(on_word) = &props.on_word {
                        <button class="link" onclick={on_word.reform(move |_| word.clone())}>{ bar.label.clone() }</button>
                    } else {
                        { word }
                    }
                </th>
                <td class="number">{ count(bar.value) }</td>
                <td class="share" aria-hidden="true">
                    <svg viewBox="0 0 100 10" preserveAspectRatio="none">
                        <rect class="bar" width={format!("{share:.1}")} height="10" rx="1" />
                    </svg>
                </td>
            </tr>
        }
    };
    html! {
        <table class="bars">
            <caption class="unseen">{ props.title.clone() }</caption>
            <thead class="unseen">
                <tr><th scope="col">{ "Word" }</th><th scope="col">{ "Count" }</th><td /></tr>
            </thead>
            <tbody>{ for props.bars.iter().map(row) }</tbody>
        </table>
    }
}
