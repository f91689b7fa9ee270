//! Prepares the static site for a search in many texts.
//!
//! The first search fetches the texts from storage, measures them and loads their word list, which takes several times as long as the
//! search itself. The page therefore runs one search ahead of the user, and drops its answer.

use super::model::Model;
use super::request::Options;
use super::word_rules::use_mode;
use crate::page::browser::address::{RoomAddress, is_hidden};
use crate::site::is_site;
use gloo_timers::callback::Timeout;
use node::state_machine::JobState;
use questions::dispersion::Dispersion;
use questions::matches::Listed;
use std::ops::RangeInclusive;
use words::Mode;
use yew::platform::spawn_local;
use yew::prelude::*;

/// A search in less is quick anyway, and more would take much memory for a search that may never come.
const BYTES: RangeInclusive<u64> = 4 << 20..=256 << 20;

/// The questions of the view on show go first.
const PAUSE_MS: u32 = 800;

/// A rare word, which leaves little to do besides the preparation.
const WORD: &str = "wordraft";

/// Preloads the selected texts whenever they have changed. The callback does it again, since an idle worker frees them.
#[hook]
pub fn use_preloading(model: &Model, texts: &str) -> Callback<()> {
    let mode = use_mode();
    let path = is_worthwhile(model).then(|| search_path(*mode, texts));
    use_effect_with((path.clone(), model.texts_changed), |(path, _)| {
        let pause = path.clone().map(|path| Timeout::new(PAUSE_MS, move || preload(path)));
        move || drop(pause)
    });
    Callback::from(move |()| _ = path.clone().map(preload))
}

fn is_worthwhile(model: &Model) -> bool {
    let is_idle = model.files_added == 0
        && model.importing.is_none()
        && model.jobs.values().all(|job| job.state != JobState::Running);
    is_site() && is_idle && BYTES.contains(&model.documents.values().map(|text| text.bytes).sum())
}

fn search_path(mode: Mode, texts: &str) -> String {
    let mut options = Options::default().among(texts);
    options.common.mode = Some(mode);
    options.common.matches = Listed::Always;
    options.ask(&Dispersion { phrase: WORD.to_owned(), by: None }).into_path()
}

fn preload(path: String) {
    if let Some(room) = RoomAddress::here().ok().filter(|_| !is_hidden()) {
        spawn_local(async move { _ = room.fetch(&path, None).await });
    }
}
