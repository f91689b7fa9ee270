//! The form for a pasted text.

use crate::page::browser::address::session;
use crate::page::browser::reading::InputFile;
use crate::page::browser::{person, storage};
use crate::page::state::adding::Files;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Action, Model, ModelProps};
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::markup::{value_in, value_of};
use std::cell::RefCell;
use web_sys::HtmlInputElement;
use yew::platform::spawn_local;
use yew::prelude::*;

/// A text without a title is named by this and a number. A view-only link sees names, so they must have no words of the text.
const UNTITLED: &str = "Pasted text";

pub const PASTED_TABLE: &str = "pasted table.tsv";

/// It outlives the form, which moves when the room gets its first text.
#[derive(Clone, Default)]
struct Draft {
    /// Name, title and text, once they have been edited.
    values: [Option<String>; 3],
    focused: Option<usize>,
}

thread_local! {
    static DRAFT: RefCell<Draft> = RefCell::default();
    static FILE: String = format!("draft {}", js_sys::Math::random().to_bits());
}

/// Session storage: the title, a line break, and the text. A phone may reload the page while its owner is in another app.
const DRAFT_KEY: &str = "wordraft draft";

pub fn has_draft() -> bool {
    session().is_some_and(|session| matches!(session.get_item(DRAFT_KEY), Ok(Some(_))))
}

async fn save() -> Option<()> {
    let [_, title, text] = DRAFT.with_borrow(|draft| draft.values.clone()).map(Option::unwrap_or_default);
    if text.is_empty() {
        storage::forget(&session()?, DRAFT_KEY).await;
        return None;
    }
    storage::store(&session()?, DRAFT_KEY, &FILE.with(Clone::clone), &format!("{title}\n{text}")).await.ok()
}

async fn recall() -> Option<()> {
    let saved = storage::load(&session()?, DRAFT_KEY).await?;
    let (title, text) = saved.split_once('\n').filter(|(_, text)| !text.is_empty())?;
    DRAFT.with_borrow_mut(|Draft { values, .. }| {
        values[2].is_none().then(|| [values[1], values[2]] = [title, text].map(|it| Some(it.to_owned())))
    })
}

fn restore(controls: &[NodeRef; 3]) -> Option<()> {
    let Draft { values: [name, title, text], focused } = DRAFT.with_borrow(Clone::clone);
    for (control, value) in controls.iter().zip([name.or_else(person::name), title, text]) {
        control.cast::<HtmlInputElement>()?.set_value(&value.unwrap_or_default());
    }
    controls[focused.unwrap_or(person::name().is_some().into())].cast::<HtmlInputElement>()?.focus().ok()
}

#[component]
pub fn Paste(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let mode = *use_mode();
    let controls = [use_node_ref(), use_node_ref(), use_node_ref()];
    use_effect_with(controls.clone(), |controls| {
        restore(controls);
        let controls = controls.clone();
        spawn_local(async move {
            recall().await.map(|()| restore(&controls));
        });
    });
    let [name, title, text] = controls.clone();
    let model = model.clone();
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        let [name, title, text] = controls.each_ref().map(value_in);
        if text.trim().is_empty() {
            return;
        }
        let file = file_of(&model, &title, &text);
        let is_named = DRAFT.with_borrow(|draft| draft.values[0].is_some());
        controller.dispatch(Action::Pasting(false));
        let draft = DRAFT.replace(Draft { values: [None, None, Some(String::new())], focused: None });
        controller.spawn(async move |controller| {
            if is_named {
                person::set_name(&name).await;
            }
            if controller.add(Files::Made(vec![file], Vec::new()), mode).await {
                save().await;
            } else {
                DRAFT.set(draft);
                controller.dispatch(Action::Pasting(true));
            }
        });
    };
    let keep = |at: usize| {
        move |event: InputEvent| {
            DRAFT.with_borrow_mut(|draft| draft.values[at] = Some(value_of(&event)));
            spawn_local(async { _ = save().await });
        }
    };
    let enter = |at: usize| move |_: FocusEvent| DRAFT.with_borrow_mut(|draft| draft.focused = Some(at));
    // The cluster then knows the member's name by the time that the text is added.
    let onchange = |event: Event| spawn_local(async move { person::set_name(&value_of(&event)).await });
    html! {
        <form class="paste" autocomplete="off" {onsubmit}>
            <label>{ "Your name" }<input id="pasted-by" ref={name} maxlength="64" oninput={keep(0)} onfocus={enter(0)} {onchange} /></label>
            <label>{ "Title" }<input id="pasted-title" ref={title} maxlength="200" oninput={keep(1)} onfocus={enter(1)} /></label>
            <label>{ "Text" }<textarea id="pasted" ref={text} rows="6" required=true oninput={keep(2)} onfocus={enter(2)} /></label>
            <button type="submit" class="primary">{ "Add and count" }</button>
        </form>
    }
}

fn file_of(model: &Model, title: &str, text: &str) -> InputFile {
    // The title is not the file's name, since one that ends in `.html` would choose a format.
    let name = if is_table(text) { PASTED_TABLE.to_owned() } else { next_name(model) };

    // An ASCII slash would make a folder of the title's beginning.
    let title = title.replace(char::is_control, " ").replace('/', "∕");
    let title = Some(title.trim()).filter(|title| !title.is_empty()).unwrap_or(&name).to_owned();
    InputFile { title: Some(title), ..InputFile::of(&name, text.as_bytes()) }
}

/// Spreadsheets copy rows as lines of tab-separated values. Indented paragraphs begin with their tab.
fn is_table(text: &str) -> bool {
    text.lines().nth(1).is_some() && text.lines().take(20).all(|line| line.trim_start().contains('\t'))
}

/// A name that no text has, since a namesake would raise the question whether to replace it.
fn next_name(model: &Model) -> String {
    let number_in = |name: &str| name.strip_prefix(UNTITLED)?.trim_start().parse::<u32>().ok();
    let latest = model.documents.values().filter_map(|text| number_in(&text.name)).max();
    format!("{UNTITLED} {}", latest.map_or(1, |latest| u64::from(latest) + 1))
}
