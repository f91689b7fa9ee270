//! Links between the views.

use crate::page::browser::navigation::View;
use web_sys::window;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub to: View,
    #[prop_or_default]
    pub id: Option<AttrValue>,
    /// Runs when the view opens.
    #[prop_or_default]
    pub on_open: Callback<()>,
    pub children: Html,
}

/// A link that opens a view in place. With a modifier key, the browser handles it.
#[component]
pub fn ViewLink(props: &Props) -> Html {
    let view = use_context::<UseStateHandle<View>>().expect("the page provides its view");
    let to = props.to;
    let is_current = *view == props.to;
    let on_open = props.on_open.clone();
    let open = move |event: MouseEvent| {
        if event.ctrl_key() || event.meta_key() || event.shift_key() {
            return;
        }
        event.prevent_default();
        if !is_current {
            to.put_into_address();
            view.set(to);
            window().inspect(|window| window.scroll_to_with_x_and_y(0.0, 0.0));
        }
        on_open.emit(());
    };
    html! {
        <a id={props.id.clone()} href={to.path()} aria-current={is_current.then_some("page")} onclick={open}>{ props.children.clone() }</a>
    }
}
