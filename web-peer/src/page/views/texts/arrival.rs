//! Confirms that someone's texts are stored, and lets them correct the guess at who wrote them.

use crate::page::browser::format::count;
use crate::page::browser::{address, person};
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Action, ModelProps};
use node::authorship::{AUTHOR, author_in};
use node::state_machine::TextFields;
use node::wire::invitation::Permission;
use yew::prelude::*;

#[component]
pub fn Arrival(ModelProps { model }: &ModelProps) -> Html {
    let controller = use_controller();
    let name = person::name();
    // For someone who explores texts alone, the count says enough.
    let is_wanted = model.asked.is_none()
        && (name.is_some() || model.is_class() || address::permission() == Permission::Contribute);
    let texts: Vec<_> = model
        .arrived
        .iter()
        .filter(|_| is_wanted)
        .filter_map(|id| model.documents.get(id))
        .filter(|text| !text.is_table())
        .collect();
    let rows: usize = model.arrived.iter().filter_map(|id| Some(model.rows_of(*id)?.rows)).sum();
    // This scrolls to it, and screen readers read it.
    use_effect_with(texts.first().map(|text| text.id), |_| _ = address::focus("arrival"));
    let author = |id| model.fields.get(id).and_then(author_in);
    let Some(first) = texts.first() else {
        let is_awaited = address::permission() == Permission::Contribute
            && model.asked.is_none()
            && !model.is_pasting
            && model.files_added == 0;
        let mut own = model.documents.values().filter(|text| {
            name.is_some() && author(&text.id) == name.as_deref()
                || text.by.as_ref().is_some_and(|by| model.is_me(by.id))
        });
        return html! {
            if let Some(text) = is_awaited.then(|| own.next()).flatten() {
                <p class="suggestion"><strong>{ "✓ Your text is here:" }</strong><bdi>{ &text.name }</bdi></p>
            } else if is_awaited {
                <div class="suggestion">
                    <p><strong>{ "You’re in." }</strong></p>
                    <button class="primary" onclick={controller.on_click(|it| it.dispatch(Action::Pasting(true)))}>{ "Add your text" }</button>
                </div>
            }
        };
    };
    let correction = name.and_then(|name| {
        let are_by = |by| texts.iter().all(|text| author(&text.id) == by);
        let (label, value) = match are_by(Some(&*name)) {
            true => ("Remove my name", ""),
            false => are_by(None).then_some(("I’m the author", &*name))?,
        };
        let fields = TextFields::from([(AUTHOR.to_owned(), value.to_owned())]);
        let ids: Vec<_> = texts.iter().map(|text| text.id).collect();
        let onclick = controller.on_click(move |controller| {
            let texts = ids.iter().map(|id| (*id, fields.clone())).collect();
            controller.spawn(async move |controller| controller.set_fields(texts).await);
        });
        Some(html! { <button id="authorship" class="link" {onclick}>{ label }</button> })
    });
    html! {
        <div id="arrival" class="suggestion" role="status" tabindex="-1">
            <p>
                if texts.len() + rows == 1 {
                    <strong>{ "✓ Your text was added" }</strong><br />
                    <bdi>{ &first.name }</bdi>{ author(&first.id).map(|author| html! { <>{ ", by " }<bdi>{ author }</bdi></> }) }
                } else {
                    <strong>{ format!("✓ Your {} texts were added", count((texts.len() + rows) as u64)) }</strong>
                }
            </p>
            <button onclick={controller.on_click(|it| it.dispatch(Action::Arrived(Vec::new())))}>{ "OK" }</button>
            { correction }
        </div>
    }
}
