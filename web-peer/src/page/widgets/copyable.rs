//! Text with a button that copies it.

use gloo_timers::callback::Timeout;
use wasm_bindgen::JsCast as _;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{HtmlDocument, HtmlElement, HtmlTextAreaElement, window};
use yew::prelude::*;

const CONFIRMATION_MS: u32 = 10_000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub text: String,
    pub what: &'static str,
    #[prop_or("Copy")]
    pub label: &'static str,
    #[prop_or_default]
    pub on_copy: Callback<()>,
}

#[component]
pub fn Copyable(props: &Props) -> Html {
    html! {
        <p class="copyable">
            <code>{ props.text.clone() }</code>
            <CopyButton text={props.text.clone()} what={props.what} label={props.label} />
        </p>
    }
}

#[component]
pub fn CopyButton(props: &Props) -> Html {
    let copied = use_state(|| None);
    // Reset the label when the text changes.
    use_effect_with(props.text.clone(), {
        let copied = copied.clone();
        move |_| copied.set(None)
    });
    use_effect_with(*copied == Some(true), {
        let copied = copied.setter();
        move |is_copied| {
            let timer = is_copied.then(|| Timeout::new(CONFIRMATION_MS, move || copied.set(None)));
            move || drop(timer)
        }
    });
    let onclick = {
        let text = props.text.clone();
        let copied = copied.clone();
        let on_copy = props.on_copy.clone();
        Callback::from(move |_: MouseEvent| {
            on_copy.emit(());
            let text = text.clone();
            let copied = copied.clone();
            spawn_local(async move { copied.set(Some(copy(&text).await)) });
        })
    };
    let label = match *copied {
        None => props.label,
        Some(true) => "Copied",
        Some(false) => "Copy it by hand",
    };
    html! { <button {onclick} aria-label={format!("{label}: {}", props.what)}>{ label }</button> }
}

/// Returns whether copying succeeded.
async fn copy(text: &str) -> bool {
    let Some(window) = window() else { return false };
    let clipboard = window.navigator().clipboard();
    // The Clipboard API requires a secure context.
    if !clipboard.is_undefined() && JsFuture::from(clipboard.write_text(text)).await.is_ok() {
        return true;
    }
    window.document().is_some_and(|document| copy_selected(document.unchecked_into(), text).unwrap_or(false))
}

/// The fallback: `execCommand` on a temporary selection.
fn copy_selected(document: HtmlDocument, text: &str) -> Option<bool> {
    let focused: HtmlElement = document.active_element()?.dyn_into().ok()?;
    let area: HtmlTextAreaElement = document.create_element("textarea").ok()?.dyn_into().ok()?;
    area.set_value(text);
    area.set_class_name("unseen");
    // Selecting moves the focus, and a popover closes when the focus leaves it.
    let parent = focused.closest(".popover, dialog, body").ok()??;
    parent.append_child(&area).ok()?;
    area.select();
    let copied = document.exec_command("copy");
    _ = focused.focus();
    area.remove();
    copied.ok()
}
