//! Loads the parts of the page that not every visitor opens.
//!
//! The released page is split into a main module and one module per [`Part`] (`bin/app_split.rs`). The splitter puts code into a
//! part's module if nothing but that part's [`Render`] refers to it, so the rest of the page must not use a part's components.

use super::adding::AddFiles;
use super::model::Model;
use futures_util::future::LocalBoxFuture;
use std::sync::OnceLock;
use yew::platform::spawn_local;
use yew::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The view *Texts* of a room that has texts.
    Texts,
    Cluster,
    Keys,
    /// *Invite*, the entrance, and the list of rooms.
    Rooms,
    /// All that adds texts: reading and uploading files, their progress, the form for pasting, and the preview of tables.
    Files,
    /// What only the static site needs. It shows nothing.
    Site,
}

impl Part {
    /// Those of a page that a relay has served.
    pub const ALL: [Part; 5] = [Part::Texts, Part::Cluster, Part::Keys, Part::Rooms, Part::Files];
}

/// Downloads a part's code. The result is `None` if that fails.
pub type Loader = fn(Part) -> LocalBoxFuture<'static, Option<Render>>;

pub static LOADER: OnceLock<Loader> = OnceLock::new();

pub fn load(part: Part) -> LocalBoxFuture<'static, Option<Render>> {
    LOADER.get().expect("it is set before the page is shown")(part)
}

/// Loads parts ahead of their use, once `is_needed` holds.
#[hook]
pub fn use_preload(parts: &'static [Part], is_needed: bool) {
    use_effect_with(is_needed, move |is_needed| {
        if *is_needed {
            parts.iter().for_each(|part| spawn_local(async move { _ = load(*part).await }));
        }
    });
}

/// Renders a part. [`Part::Files`] also has the code that adds files.
#[derive(Clone, Copy)]
pub struct Render(pub(crate) fn(&Props) -> Html, pub(crate) Option<AddFiles>);

#[derive(PartialEq, Properties)]
pub struct Props {
    pub part: Part,
    pub model: UseReducerHandle<Model>,
    #[prop_or(true)]
    pub is_open: bool,
    #[prop_or_default]
    pub panel: Panel,
    #[prop_or_default]
    pub piece: Piece,
}

/// What [`Part::Rooms`] can show.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Panel {
    #[default]
    Invite,
    /// For visitors without a valid link.
    Entrance,
    List,
    New,
}

/// What [`Part::Files`] can show. The first view of an empty room needs none of it.
#[derive(Clone, Copy, Default, PartialEq)]
pub enum Piece {
    #[default]
    Uploads,
    Paste,
    Rules,
}
