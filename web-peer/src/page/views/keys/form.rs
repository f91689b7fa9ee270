//! The form that creates or edits a key.

use super::editor::{Refusal, apply, text_of};
use crate::page::state::controller::use_controller;
use crate::page::widgets::markup::{value_in, warning};
use base::time::Duration;
use node::api::KeyView;
use node::state_machine::{Condition, Key, KeyChange, KeyOperation};
use std::cell::RefCell;
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

const EXISTS: &str = "This key exists already. Choose another name, or edit it.";
const CHANGED: &str = "Someone else has changed this key in the meantime, so your change was not saved. Replace their value with yours, or cancel to keep theirs.";

/// The unsaved input of a form.
#[derive(Clone)]
pub struct Draft {
    /// The key as it was when the user began. `None` for a new key.
    pub before: Option<KeyView>,
    name: String,
    value: String,
    lifetime: String,
}

thread_local! {
    /// Drafts outlive their forms, so that the user can look at another key meanwhile.
    static DRAFTS: RefCell<Vec<Draft>> = const { RefCell::new(Vec::new()) };
}

impl Draft {
    fn new(before: Option<KeyView>) -> Draft {
        let value = before.as_ref().and_then(text_of).unwrap_or_default().to_owned();
        let lifetime = before.as_ref().and_then(|view| view.ttl).map(|ttl| (ttl.as_secs() + 1).to_string());
        Draft { before, name: String::new(), value, lifetime: lifetime.unwrap_or_default() }
    }

    fn is_of(&self, key: Option<&Key>) -> bool {
        self.before.as_ref().map(|view| &view.key) == key
    }

    pub fn of(key: Option<&Key>) -> Option<Draft> {
        DRAFTS.with_borrow(|drafts| drafts.iter().find(|draft| draft.is_of(key)).cloned())
    }

    fn discard(before: Option<&KeyView>) {
        DRAFTS.with_borrow_mut(|drafts| drafts.retain(|draft| !draft.is_of(before.map(|view| &view.key))));
    }

    fn keep(self) {
        Draft::discard(self.before.as_ref());
        DRAFTS.with_borrow_mut(|drafts| drafts.push(self));
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub before: Option<KeyView>,
    /// Gets the key if it was saved.
    pub on_done: Callback<Option<Key>>,
}

#[component]
pub fn Form(props: &Props) -> Html {
    let controller = use_controller();
    let name = use_node_ref();
    let value = use_node_ref();
    let lifetime = use_node_ref();
    let problem = use_state(|| None::<String>);
    // After a conflict: the condition that replaces the other change.
    let overwrite = use_state(|| None::<Condition>);
    // It takes a separate button, so that a double click on *Save* replaces nothing.
    let confirmed = use_mut_ref(|| None::<Condition>);
    let confirm = overwrite.map(|condition| {
        let confirmed = confirmed.clone();
        move |_: MouseEvent| _ = confirmed.replace(Some(condition))
    });
    let inputs = [name.clone(), lifetime.clone()];
    use_effect_with((props.before.clone(), value.clone(), inputs.clone()), |(before, area, inputs)| {
        let Draft { name, value, lifetime, .. } =
            Draft::of(before.as_ref().map(|view| &view.key)).unwrap_or_else(|| Draft::new(before.clone()));
        for (input, text) in inputs.iter().zip([name, lifetime]) {
            input.cast::<HtmlInputElement>().inspect(|input| input.set_value(&text));
        }
        if let Some(area) = area.cast::<HtmlTextAreaElement>() {
            area.set_value(&value);
            before.as_ref().inspect(|_| _ = area.focus());
        }
    });
    let typed = {
        let before = props.before.clone();
        let area = value.clone();
        move || {
            let [name, lifetime] = inputs.each_ref().map(value_in);
            Draft { before: before.clone(), name, value: value_in(&area), lifetime }
        }
    };
    let on_done = props.on_done.reform({
        let before = props.before.clone();
        move |key| {
            Draft::discard(before.as_ref());
            key
        }
    });
    let submit = {
        let typed = typed.clone();
        let problem = problem.setter();
        let on_done = on_done.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            let Draft { before, name, value, lifetime } = typed();
            let is_new = before.is_none();
            let (key, condition) = match (before, name.parse::<Key>()) {
                (Some(before), _) => {
                    (before.key, confirmed.take().unwrap_or(Condition::Version(before.version)))
                }
                (None, Ok(key)) => (key, Condition::Absent),
                (None, Err(error)) => return problem.set(Some(error.to_string())),
            };
            let value = value.into_bytes().into();
            let ttl = lifetime.parse::<f64>().ok().map(|seconds| Duration::from_secs(seconds as u64));
            let change =
                KeyChange { key: key.clone(), condition, operation: KeyOperation::Put { value, ttl } };
            let problem = problem.clone();
            let on_done = on_done.clone();
            let overwrite = overwrite.setter();
            controller.spawn(async move |controller| match apply(&controller, change).await {
                Ok(()) => on_done.emit(Some(key)),
                Err(Refusal::Conflict(_)) if is_new => problem.set(Some(EXISTS.to_owned())),
                Err(Refusal::Conflict(current)) => {
                    overwrite.set(Some(current.map_or(Condition::Absent, Condition::Version)));
                    problem.set(Some(CHANGED.to_owned()));
                }
                Err(Refusal::Other(reason)) => problem.set(Some(reason)),
            });
        }
    };
    html! {
        <form id="key-form" onsubmit={submit} oninput={move |_| typed().keep()} autocomplete="off" spellcheck="false">
            if props.before.is_none() {
                <label>{ "Name" }<input id="key-name" ref={name} required=true placeholder="class/reading-list" autocapitalize="off" /></label>
            }
            <label>{ "Value" }<textarea id="key-text" ref={value} rows="8" /></label>
            <label>{ "Expires after (seconds)" }<input id="key-ttl" ref={lifetime} type="number" min="1" max="1000000000" placeholder="never" /></label>
            <p class="choices">
                <button class="primary" type="submit">{ "Save" }</button>
                if props.before.is_some() {
                    <button type="button" onclick={on_done.reform(|_| None)}>{ "Cancel" }</button>
                }
                if let Some(onclick) = confirm {
                    <button id="replace-key" class="danger" {onclick}>{ "Replace their value" }</button>
                }
            </p>
            if let Some(problem) = &*problem {
                { warning(problem) }
            }
        </form>
    }
}
