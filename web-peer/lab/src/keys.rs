//! Keyboard shortcuts.

use crate::model::Model;
use crate::{Ui, tools};
use trace::Weight;
use web_sys::Element;
use yew::prelude::*;

pub const HELP: [(&str, &str); 7] = [
    ("Space", "Play or pause"),
    ("← →", "Previous or next step"),
    ("Shift ← →", "The same, with heartbeats"),
    ("Page Up, Page Down", "Previous or next milestone"),
    ("Home, End", "Start or end"),
    ("1 to 7", "Select a server"),
    ("C, F, X, W, R", "Crash or restart, freeze or thaw, cut off, write, read"),
];

/// Whether the key is meant for the browser or for a form control.
fn is_taken(event: &KeyboardEvent) -> bool {
    let tag = event.target_dyn_into::<Element>().map(|target| target.tag_name()).unwrap_or_default();
    let is_control = matches!(tag.as_str(), "INPUT" | "SELECT" | "TEXTAREA");
    let is_click = matches!(tag.as_str(), "BUTTON" | "SUMMARY") && event.key() == " ";
    event.ctrl_key() || event.alt_key() || event.meta_key() || is_control || is_click
}

fn handler(ui: &Ui, handle: fn(&mut Model, &KeyboardEvent) -> Option<()>) -> Callback<KeyboardEvent> {
    ui.on(move |model, event: KeyboardEvent| {
        if !is_taken(&event) && handle(model, &event).is_some() {
            event.prevent_default();
        }
    })
}

/// The keys of a presenter's remote. They work wherever the focus is, and at a lesson's question on a projector they show the solution.
pub fn remote(ui: &Ui) -> Callback<KeyboardEvent> {
    let is_show = ui.layout == crate::Layout::Show;
    let step = |model: &mut Model, event: &KeyboardEvent| {
        match event.key().as_str() {
            "PageUp" => model.navigate(|player| player.back(Weight::Milestone)),
            "PageDown" => model.navigate(|player| player.forward(Weight::Milestone)),
            _ => return None,
        }
        Some(())
    };
    let (step, reveal) = (
        handler(ui, step),
        ui.on(|model, ()| {
            model.answer();
            model.navigate(|_| {});
        }),
    );
    let is_asking = ui.model.player.as_ref().is_some_and(|player| player.barrier == Some(player.step));
    Callback::from(move |event: KeyboardEvent| match event.key() == "PageDown" && is_show && is_asking {
        true => reveal.emit(()),
        false => step.emit(event),
    })
}

/// These work while the focus is on the stage.
pub fn stage(ui: &Ui) -> Callback<KeyboardEvent> {
    handler(ui, |model, event| {
        let weight = if event.shift_key() { Weight::Routine } else { Weight::News };
        match event.key().as_str() {
            " " => model.player.as_mut()?.play_or_pause(),
            "ArrowLeft" => model.navigate(|player| player.back(weight)),
            "ArrowRight" => model.navigate(|player| player.forward(weight)),
            "Home" => model.navigate(|player| player.go(0)),
            "End" => model.navigate(|player| player.seek(player.end())),
            key @ ("1" | "2" | "3" | "4" | "5" | "6" | "7") => {
                let (member, player) = (key.parse::<usize>().ok()? - 1, model.player.as_mut()?);
                player.announcement = format!("{} is selected.", player.trace().members.get(member)?.name);
                model.selected = [member].into();
            }
            key => {
                let offered = tools::offered(model.player.as_ref()?, &model.selected);
                model.act(&offered.iter().find(|tool| tool.key.eq_ignore_ascii_case(key))?.action);
            }
        }
        Some(())
    })
}
