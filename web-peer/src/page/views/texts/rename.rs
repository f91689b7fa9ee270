//! The form that renames a text.

use crate::page::state::controller::{Controller, use_controller};
use crate::page::widgets::markup::{value_in, warning};
use base::ids::DocumentId;
use node::api::Request;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct Props {
    pub name: String,
    /// A copy that kept its name would count as another text.
    pub copies: Vec<DocumentId>,
    pub on_close: Callback<()>,
}

#[component]
pub fn Rename(props: &Props) -> Html {
    let controller = use_controller();
    let input = use_node_ref();
    let refusal = use_state(|| None::<String>);
    use_effect_with((input.clone(), props.name.clone()), |(input, name)| {
        if let Some(input) = input.cast::<HtmlInputElement>() {
            input.set_value(name);
            _ = input.focus();
            input.select();
        }
    });
    let onsubmit = {
        let props = props.clone();
        let input = input.clone();
        let refusal = refusal.setter();
        move |event: SubmitEvent| {
            event.prevent_default();
            let props = props.clone();
            let refusal = refusal.clone();
            let name = value_in(&input).trim().to_owned();
            controller
                .spawn(async move |controller| refusal.set(rename(&controller, props, name).await.err()));
        }
    };
    let escape = props.on_close.filter_reform(|event: KeyboardEvent| (event.key() == "Escape").then_some(()));
    html! {
        <form class="rename choices" {onsubmit} onkeydown={move |event| _ = escape.emit(event)}>
            <input ref={input} required=true autocomplete="off" aria-label="New name" />
            <button type="submit" class="primary">{ "Rename" }</button>
            <button type="button" onclick={props.on_close.reform(drop)}>{ "Cancel" }</button>
            { refusal.as_deref().map(warning) }
        </form>
    }
}

async fn rename(controller: &Controller, props: Props, name: String) -> Result<(), String> {
    if name.is_empty() {
        return Err("A name cannot be empty.".to_owned());
    }
    for document in props.copies {
        controller.change(Request::RenameDocument { document, name: name.clone() }).await?;
    }
    props.on_close.emit(());
    Ok(())
}
