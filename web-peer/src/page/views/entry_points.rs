//! What each lazily loaded part of the page shows. Nothing else may use these components.

use super::{cluster, keys, texts};
use crate::page::state::adding::AddFiles;
use crate::page::state::loading::Render;
use crate::page::state::model::ModelProps;
use crate::page::state::upkeep::use_upkeep;
use yew::prelude::*;

const ADD_FILES: AddFiles = |controller, files, mode| Box::pin(controller.read_and_upload(files, mode));

impl Render {
    pub const FILES: Render = Render(|props| props.piece.view(&props.model), Some(ADD_FILES));
    pub const TEXTS: Render = Render(|props| html! { <texts::Explorer model={props.model.clone()} /> }, None);
    pub const CLUSTER: Render =
        Render(|props| html! { <cluster::Cluster model={props.model.clone()} /> }, None);
    pub const KEYS: Render = Render(|props| html! { <keys::Keys is_open={props.is_open} /> }, None);
    pub const ROOMS: Render = Render(|props| props.panel.view(&props.model), None);
    pub const SITE: Render = Render(|props| html! { <Site model={props.model.clone()} /> }, None);
}

#[component]
fn Site(ModelProps { model }: &ModelProps) -> Html {
    use_upkeep(model);
    Html::default()
}
