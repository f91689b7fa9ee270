//! Asks those who manage a project's room what the project could not decide by itself.

use crate::page::browser::format::plural;
use crate::page::browser::http::call;
use crate::page::state::controller::use_controller;
use crate::page::state::model::ModelProps;
use api::{DoubtAnswer, DoubtAnswered, DoubtList, DoubtReason, DoubtView};
use base::ids::DocumentId;
use gloo_timers::callback::Interval;
use yew::platform::spawn_local;
use yew::prelude::*;

const ROUTE: &str = "project/doubts";

/// More would push the answers off the screen.
const SHOWN_MAX: usize = 3;

/// Some doubts begin or end without a change of any text, so the page of a project also looks this often.
const INTERVAL_MS: u32 = 10_000;

/// The label of each button, with its answer.
fn choices(doubt: &DoubtView) -> Vec<(String, DoubtAnswer)> {
    let choice = |label: &str, yes: bool, successor: Option<DocumentId>| {
        (label.to_owned(), DoubtAnswer { id: doubt.id, yes, successor })
    };
    match (doubt.kind, &doubt.candidates[..]) {
        (DoubtReason::SecondExport, _) => {
            vec![choice("Replace", true, None), choice("Keep both", false, None)]
        }
        (DoubtReason::DeletedTable, _) => {
            vec![choice("Count all rows", true, None), choice("Leave it out", false, None)]
        }
        (DoubtReason::MissingFile, [only]) => {
            vec![choice("Yes, pass on the fields", true, Some(only.id)), choice("No", false, None)]
        }
        (DoubtReason::MissingFile, several) => {
            let files = several.iter().map(|file| choice(&file.name, true, Some(file.id)));
            files.chain([choice("No", false, None)]).collect()
        }
    }
}

/// Shows the first open doubts with their buttons, and nothing if there are none.
#[component]
pub fn ProjectDoubts(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let list = use_state_eq(DoubtList::default);
    let answers = use_state(|| 0u32);
    let is_sending = use_state(|| false);

    // Other rooms are asked only once, in case a project has lost all its texts.
    let revision = model.has_project_texts().then_some(model.texts_changed);
    use_effect_with((revision, *answers), {
        let list = list.setter();
        move |_| {
            let load = move || {
                let list = list.clone();
                spawn_local(async move {
                    call("GET", ROUTE, None).await.into_iter().for_each(|new| list.set(new))
                });
            };
            load();
            let timer = revision.map(|_| Interval::new(INTERVAL_MS, load));
            move || drop(timer)
        }
    });

    let button = |label: String, method: &'static str, body: Option<String>| {
        let answers = answers.clone();
        let set_sending = is_sending.setter();
        let onclick = controller.on_click(move |controller| {
            let body = body.clone();
            let answers = answers.clone();
            let set_sending = set_sending.clone();
            set_sending.set(true);
            controller.spawn(async move |controller| {
                match call::<DoubtAnswered>(method, ROUTE, body).await {
                    Ok(answered) => answered
                        .notes
                        .into_iter()
                        .for_each(|note| controller.report(format!("Note: {note}."))),
                    Err(why) => controller.report(format!("The answer was not saved: {why}")),
                }
                set_sending.set(false);
                answers.set(*answers + 1);
            });
        });
        html! { <button {onclick} disabled={*is_sending}>{ label }</button> }
    };
    let choice =
        |(label, answer): (String, DoubtAnswer)| button(label, "PATCH", serde_json::to_string(&answer).ok());
    let ask = |doubt: &DoubtView| {
        html! {
            <div class="suggestion">
                <p>{ &doubt.question }</p>
                { for choices(doubt).into_iter().map(choice) }
            </div>
        }
    };

    let more = list.total.saturating_sub(SHOWN_MAX) as u64;
    html! {
        if !list.doubts.is_empty() {
            <section id="project-doubts" aria-label="Questions about the folder">
                { for list.doubts.iter().take(SHOWN_MAX).map(ask) }
                if more > 0 {
                    <div class="suggestion">
                        <p>{ format!("{} will follow.", plural(more, "more question", "more questions")) }</p>
                        if list.doubts.iter().any(|doubt| doubt.kind == DoubtReason::MissingFile) {
                            { button("No to all missing files".to_owned(), "DELETE", None) }
                        }
                    </div>
                }
            </section>
        }
    }
}
