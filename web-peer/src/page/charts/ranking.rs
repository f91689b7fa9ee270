//! The most frequent words as a cloud and a list, whether they come from a count or from a question.

use super::cloud::CloudFigure;
use super::rows::Row;
use super::{Chart, offer};
use crate::page::browser::format::count;
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::widgets::bar_table;
use crate::page::widgets::markup::{headings, members, numbers};
use node::state_machine::Job;
use std::rc::Rc;
use yew::prelude::*;

/// The number of rows at first, and after each click.
const SHOWN: [usize; 3] = [20, 100, 1000];

/// A cloud of more phrases would be too small to read.
const CLOUD_PHRASES_MAX: usize = 24;

pub struct Entry {
    pub bar: WordCount,
    pub forms: Option<String>,
    /// One for each further column.
    pub figures: Vec<String>,
}

pub struct Ranking(UseStateHandle<usize>);

#[hook]
pub fn use_ranking() -> Ranking {
    Ranking(use_state(|| 0))
}

impl Ranking {
    /// The number of words to load, which also fill the cloud.
    pub fn limit(&self) -> usize {
        SHOWN[*self.0].max(SHOWN[1])
    }

    /// `of` names the texts.
    pub fn view(
        &self,
        of: &str,
        has_phrases: bool,
        job: Option<&Rc<Job>>,
        columns: &[&str],
        entries: &[Entry],
        on_word: &Callback<String>,
    ) -> Html {
        let Some(first) = entries.first() else {
            return html! { <p class="quiet">{ sentences::NO_WORDS }</p> };
        };
        let step = self.0.clone();
        let entries_are = sentences::entries(has_phrases);
        let title = format!("Frequent {entries_are}: {of}");
        let shown = &entries[..entries.len().min(SHOWN[*step])];
        let chart = Chart::of_rows(
            &title,
            "Number of uses.",
            shown.iter().map(|entry| Row::from(&entry.bar)).collect(),
        );

        let in_cloud = entries.iter().take(if has_phrases { CLOUD_PHRASES_MAX } else { usize::MAX });

        let row = |Entry { bar, forms, figures }: &Entry| {
            let word = bar.label.clone();
            html! {
                <tr>
                    <th scope="row" class="word"><button class="link" onclick={on_word.reform(move |_| word.clone())}>{ &bar.label }</button>{ members(forms.clone()) }</th>
                    <td class="number">{ count(bar.value) }</td>
                    { bar_table::share(bar.value, first.bar.value) }
                    { numbers(figures) }
                </tr>
            }
        };
        html! {
            <div class="charts">
                <CloudFigure title={title.clone()} bars={in_cloud.map(|entry| entry.bar.clone()).collect::<Vec<_>>()} job={job.cloned()} {on_word} />
                <div>
                    <table class="bars ranking">
                        <thead><tr>{ headings(&[if has_phrases { "Phrase" } else { "Word" }], &["Times"]) }<td />{ headings(&[], columns) }</tr></thead>
                        <tbody>{ for shown.iter().map(row) }</tbody>
                    </table>
                    if *step + 1 < SHOWN.len() && (shown.len() < entries.len() || shown.len() == self.limit()) {
                        <button class="link more" onclick={move |_| step.set(*step + 1)}>{ format!("More {entries_are}") }</button>
                    }
                    { offer("bar chart", &chart, "") }
                </div>
            </div>
        }
    }
}
