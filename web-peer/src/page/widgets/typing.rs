//! Waits until the user pauses before it passes on what is typed.

use super::markup::value_of;
use gloo_timers::future::TimeoutFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

/// The debounce delay of search fields.
const TYPING_PAUSE_MS: u32 = 150;

/// The debounced value of an input field, and its event handler.
#[hook]
pub fn use_typed() -> (UseStateHandle<String>, Callback<InputEvent>) {
    let typed = use_state(String::new);
    let latest = use_mut_ref(String::new);
    let on_input = {
        let typed = typed.clone();
        Callback::from(move |event: InputEvent| {
            let text = value_of(&event).trim().to_owned();
            latest.replace(text.clone());
            let typed = typed.clone();
            let latest = latest.clone();
            spawn_local(async move {
                TimeoutFuture::new(TYPING_PAUSE_MS).await;
                if *latest.borrow() == text {
                    typed.set(text);
                }
            });
        })
    };
    (typed, on_input)
}
