//! A visit lasts from the moment a pupil enters a name until the page is left. Only a reload continues it.
//!
//! Browsers restore session storage with a tab that was closed, so the name is stored only while the page reloads.

use super::pupil::{Draft, Pupil};
use crate::channel::Channel;
use crate::page::browser::address::session;
use crate::page::browser::lifecycle::Listener;
use js_sys::{Date, Reflect, Uint8Array};
use std::rc::Rc;
use web_sys::window;
use yew::prelude::*;

/// Each message is the name of the pupil who now uses this browser. It is empty once that pupil has left.
const CHANNEL: &str = "wordraft/pupil";

/// A slow phone needs a while to load the page again.
const RELOAD_MS_MAX: f64 = 60_000.0;

fn storage_key(pupil: &Pupil) -> String {
    pupil.storage_key() + " reloading"
}

fn was_reloaded() -> Option<bool> {
    let navigation = window()?.performance()?.get_entries_by_type("navigation").get(0);
    Some(Reflect::get(&navigation, &"type".into()).ok()? == "reload")
}

/// What the form had when the page was reloaded. It can be taken only once.
pub fn take_over(pupil: &Pupil) -> Option<Draft> {
    let session = session()?;
    let stored = session.get_item(&storage_key(pupil)).ok()??;
    session.remove_item(&storage_key(pupil)).ok()?;

    let (left_at, draft) = stored.split_once('\n')?;
    let age_ms = Date::now() - left_at.parse::<u64>().ok()? as f64;
    let is_continued = was_reloaded()? && (0.0..RELOAD_MS_MAX).contains(&age_ms);
    Draft::parse(draft).filter(|_| is_continued)
}

fn hand_over(pupil: &Pupil, draft: &Draft) -> Option<()> {
    session()?.set_item(&storage_key(pupil), &format!("{}\n{draft}", Date::now() as u64)).ok()
}

/// Ends the visit when the page is left, and when another tab signs out or has another pupil. Returns what ends it in all tabs.
#[hook]
pub fn use_visit(pupil: &Pupil, draft: Option<&Draft>, on_end: Callback<()>) -> Callback<()> {
    let latest = use_mut_ref(Draft::default);
    latest.replace(Draft { name: pupil.name.clone(), ..draft.cloned().unwrap_or_default() });

    let channel = use_memo((), {
        let latest = latest.clone();
        let on_end = on_end.clone();
        move |()| {
            let take = move |message| {
                let other = String::from_utf8_lossy(&Uint8Array::new(&message).to_vec()).into_owned();
                let own = latest.borrow().name.clone();
                if !own.is_empty() && !catalogue::Pupil::is_same_name(&own, &other) {
                    on_end.emit(());
                }
            };
            Channel::open(CHANNEL, take).ok()
        }
    });
    use_effect_with(pupil.name.clone(), {
        let channel = Rc::clone(&channel);
        move |name| {
            if let Some(channel) = &*channel
                && !name.is_empty()
            {
                channel.send(name.as_bytes());
            }
        }
    });

    // The button *Back* may bring this very page back, so it must not keep the text.
    use_effect_with((), {
        let pupil = pupil.clone();
        let on_end = on_end.clone();
        move |()| {
            let leave = move |_| {
                hand_over(&pupil, &latest.borrow());
                on_end.emit(());
            };
            let listener = window().map(|window| Listener::new(window.into(), "pagehide", leave));
            move || drop(listener)
        }
    });

    Callback::from(move |()| {
        if let Some(channel) = &*channel {
            channel.send(b"");
        }
        on_end.emit(());
    })
}
