//! Lets the user add a list of lemmas or frequencies.

use crate::page::browser::dropped::files_of;
use crate::page::state::controller::Controller;
use crate::page::state::word_lists::store;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// A button that stores a file, and reports its id.
pub fn chooser(id: &'static str, label: &str, controller: Controller, on_stored: Callback<String>) -> Html {
    let onchange = move |event: Event| {
        let input = event.target_unchecked_into::<HtmlInputElement>();
        let on_stored = on_stored.clone();
        let Some(file) = files_of(input.files()).pop() else { return };
        input.set_value("");
        controller.spawn(async move |controller| match store(&controller, file.clone()).await {
            Ok(id) => on_stored.emit(id),
            Err(why) => controller.report(format!("{} was not added: {why}", file.name)),
        });
    };
    html! { <label class="link">{ label }<input {id} class="unseen" type="file" {onchange} /></label> }
}
