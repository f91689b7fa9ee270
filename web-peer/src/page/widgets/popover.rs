//! A button with a floating panel. It is a `<details>` element, which works in all supported browsers and with the keyboard.

use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlElement, Node};
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    #[prop_or_default]
    pub id: Option<AttrValue>,
    #[prop_or_default]
    pub class: Classes,
    pub label: AttrValue,
    /// For screen readers, if the label is a symbol.
    #[prop_or_default]
    pub name: Option<AttrValue>,
    /// Whether a click on a link or button inside closes it.
    #[prop_or_default]
    pub is_menu: bool,
    pub children: Html,
}

/// It closes on Escape, when the focus moves elsewhere, and on a click outside: the style sheet stretches the open summary
/// over the page. Except for menus, the content is rendered when it is first opened, which shortens the page's first render.
#[component]
pub fn Popover(props: &Props) -> Html {
    let details = use_node_ref();
    let summary = use_node_ref();
    let was_opened = use_state_eq(|| props.is_menu);
    let content = was_opened.then(|| props.children.clone());
    let open = move |_: MouseEvent| was_opened.set(true);
    let close = {
        let details = details.clone();
        move || _ = details.cast::<Element>().map(|details| details.remove_attribute("open"))
    };
    let on_key = {
        let close = close.clone();
        let summary = summary.clone();
        move |event: KeyboardEvent| {
            if event.key() == "Escape" {
                close();
                summary.cast::<HtmlElement>().map(|summary| summary.focus());
            }
        }
    };
    let on_click = props.is_menu.then(|| {
        let close = close.clone();
        Callback::from(move |event: MouseEvent| {
            if event
                .target_dyn_into::<Element>()
                .is_some_and(|target| matches!(target.closest("a, button"), Ok(Some(_))))
            {
                close();
            }
        })
    });
    let done = (!props.is_menu).then(|| {
        let close = close.clone();
        html! { <button type="button" class="done" onclick={move |_| close()}>{ "Done" }</button> }
    });
    let on_focus_out = {
        let details = details.clone();
        move |event: FocusEvent| {
            let next = event.related_target().and_then(|next| next.dyn_into::<Node>().ok());
            if next.is_some() && details.get().is_some_and(|details| !details.contains(next.as_ref())) {
                close();
            }
        }
    };
    html! {
        <details id={props.id.clone()} class={classes!("popover", props.class.clone())} ref={details} onkeydown={on_key} onfocusout={on_focus_out}>
            <summary ref={summary} aria-label={props.name.clone()} onclick={open}>{ props.label.clone() }</summary>
            <div class="panel" tabindex="-1" onclick={on_click}>{ content }{ done }</div>
        </details>
    }
}

/// Closes the menu in which something has happened, and keeps the keyboard's focus near it.
pub fn close_menu(event: &Event) -> Option<()> {
    let menu = event.target_dyn_into::<Element>()?.closest(".popover").ok()??;
    menu.remove_attribute("open").ok()?;
    menu.first_element_child()?.dyn_into::<HtmlElement>().ok()?.focus().ok()
}
