//! What each lazily loaded part of the page shows. Nothing else may use these components.

use super::{cluster, keys, texts};
use crate::page::state::loading::{FileTools, Render};
use crate::page::state::model::ModelProps;
use crate::page::state::table_import::pair_rows;
use crate::page::state::upkeep::use_upkeep;
use yew::prelude::*;

const FILE_TOOLS: FileTools = FileTools {
    is_plain: ::texts::is_plain,
    remove_clutter: |files| ::texts::remove_clutter(files, |file| &file.name, &mut |_| None),
    pair_rows,
};

impl Render {
    pub const FILES: Render = Render(|props| props.piece.view(&props.model), Some(FILE_TOOLS));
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
