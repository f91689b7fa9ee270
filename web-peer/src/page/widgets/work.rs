//! The line under an answer that says who has done the work. It opens to the part of each member.

use super::markup::{headings, numbers};
use crate::page::browser::format::{bytes, percent};
use questions::Work;
use yew::prelude::*;

pub fn work_line(work: &Work, line: String) -> Html {
    if work.counted_by.is_empty() {
        return html! { <p id="work" class="quiet"><bdi>{ line }</bdi></p> };
    }

    let all = work.counted_by.iter().map(|worker| worker.bytes).sum();
    html! {
        <details id="work">
            <summary><bdi>{ line }</bdi></summary>
            <table id="workers">
                <thead><tr>{ headings(&["Member"], &["Tasks", "Text", "Share"]) }</tr></thead>
                <tbody>
                    { for work.counted_by.iter().map(|worker| html! {
                        <tr data-kind={worker.kind.clone()}>
                            <th scope="row">
                                <bdi>{ worker.name.clone() }</bdi><span class="quiet">{ format!(" {}", worker.kind) }</span>
                            </th>
                            { numbers(&[worker.tasks.to_string(), bytes(worker.bytes), percent(worker.bytes, all)]) }
                        </tr>
                    }) }
                </tbody>
            </table>
        </details>
    }
}
