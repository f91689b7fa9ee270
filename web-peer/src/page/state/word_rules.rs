//! The word rules (tokenisation mode) for all counts and questions on the page.

use super::question::mode_of_address;
use crate::page::browser::address;
use words::Mode;
use yew::html::ChildrenProps;
use yew::prelude::*;

/// Provides the mode to its children: from the address, or as last chosen on this device.
#[component]
pub fn Provider(props: &ChildrenProps) -> Html {
    let remembered = || address::remembered_mode().and_then(|mode| mode.parse().ok());
    let mode = use_state(|| mode_of_address().or_else(remembered).unwrap_or_default());
    html! {
        <ContextProvider<UseStateHandle<Mode>> context={mode}>{ props.children.clone() }</ContextProvider<UseStateHandle<Mode>>>
    }
}

#[hook]
pub fn use_mode() -> UseStateHandle<Mode> {
    use_context().expect("the page provides the mode")
}
