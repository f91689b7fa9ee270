//! A room that has texts: their list next to the questions about them.

use super::{arrival, documents, intake, names, tables, versions};
use crate::page::browser::address;
use crate::page::browser::format::plural;
use crate::page::state::folder::Folder;
use crate::page::state::model::ModelProps;
use crate::page::state::own_answers::use_own_answers;
use crate::page::state::rows::use_summary_of_room;
use crate::page::state::{analysis, hidden_words, mentioning, sentences};
use crate::page::views::ask::Ask;
use crate::page::widgets::delay::Later;
use yew::prelude::*;

#[component]
pub fn Explorer(props: &ModelProps) -> Html {
    let model = &props.model;
    use_own_answers(model.is_connected());
    use_summary_of_room(model);
    let is_listed = use_state(|| false);
    let texts = plural(model.number_of_texts() as u64, "text", "texts");
    let expanded = *is_listed;
    let toggle = move |_: MouseEvent| is_listed.set(!*is_listed);
    let folder = use_memo(model.texts_changed, |_| {
        Folder::of(model.documents.values()).with_titles(model.documents.values(), &model.fields)
    });

    let content = html! {
        <div class="split">
            <style>{ include_str!("texts.css") }</style>
            <div class={classes!("side", expanded.then_some("expanded"))}>
                // Each text in an editable list has several tab stops.
                if !address::only_watches() {
                    <button class="skip" onclick={|_| _ = address::focus("phrase")}>{ "Skip to the search field" }</button>
                }
                <div class="title">
                    <h2>{ texts.clone() }</h2>
                    <button class="link unfold" aria-expanded={expanded.to_string()} onclick={toggle}>{ texts }</button>
                    if !address::only_watches() {
                        <intake::Intake model={model.clone()} is_compact=true />
                    }
                </div>
                if !address::only_watches() {
                    <p class="quiet" id="readers">{ sentences::readers() }{ " " }<span>{ sentences::lifetime(model) }</span></p>
                }
                <Later><documents::Documents model={model.clone()} /></Later>
                if address::is_for_manager() {
                    <super::trash::Trash model={model.clone()} />
                }
            </div>
            <div class="work">
                if !address::only_watches() {
                    <button class="skip" onclick={|_| _ = address::focus("to-texts")}>{ "Skip back to the header" }</button>
                    <arrival::Arrival model={model.clone()} />
                    <versions::Replaced model={model.clone()} />
                    <names::Suggestion model={model.clone()} />
                }
                if address::is_for_manager() && (model.kept_as.is_some() || model.has_project_texts()) {
                    <super::project_doubts::ProjectDoubts model={model.clone()} />
                }
                <tables::Incomplete model={model.clone()} />
                <hidden_words::Provider model={model.clone()}>
                    <mentioning::Provider>
                        <analysis::Provider><Later><Ask model={model.clone()} /></Later></analysis::Provider>
                    </mentioning::Provider>
                </hidden_words::Provider>
            </div>
        </div>
    };
    html! { <ContextProvider<Folder> context={(*folder).clone()}>{ content }</ContextProvider<Folder>> }
}
