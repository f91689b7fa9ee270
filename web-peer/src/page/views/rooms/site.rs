//! On the static site: where the texts are, and how to take them elsewhere.

use super::use_work;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::state::model::ModelProps;
use crate::page::state::own_answers::use_own_answers;
use crate::page::state::{sentences, sharing};
use bridge::StoragePlace;
use gloo_timers::callback::Timeout;
use js_sys::Reflect;
use wasm_bindgen_futures::JsFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

/// The service worker answers this address itself: see `offline.js`.
const OFFLINE_COPY: &str = "offline-copy";
const REFRESH_MS: u32 = 2000;

#[component]
pub fn Sharing(ModelProps { model }: &ModelProps) -> Html {
    html! {
        <div id="sharing">
            <h2>{ "Sharing needs a relay" }</h2>
            <p>{ "Your texts are only in this browser, so a link would show others nothing. A relay is a small program that keeps a room for several people." }</p>
            <ol>
                <li><a href="manual/install.html" target="_blank">{ "Install wordraft" }</a>{ ", and " }<a href="manual/teaching.html" target="_blank">{ "start a relay" }</a>{ " on your computer." }</li>
                <li>{ "Download your texts here, and drop the file on the relay’s page." }</li>
            </ol>
            <Download model={model.clone()} />
        </div>
    }
}

#[component]
pub fn Storage(ModelProps { model }: &ModelProps) -> Html {
    let may_be_deleted =
        model.storage.as_ref().is_some_and(|it| it.place == StoragePlace::Disk { persistent: false });
    let is_saved = use_is_saved();
    let offline = if is_saved {
        "This page works without a connection."
    } else {
        "This page is not saved for use without a connection yet."
    };
    html! {
        <div id="storage">
            <p><strong>{ sentences::readers() }</strong></p>
            { model.storage.as_ref().map(|storage| html! { <p>{ sentences::storage(storage) }{ "." }</p> }) }
            if may_be_deleted {
                <p>
                    <button id="keep-storage" class="link" onclick={|_| address::ask_to_keep_storage()}>{ "Ask the browser to keep them" }</button>
                    { ". It is more likely to agree if you bookmark this page." }
                </p>
            }
            <p>{ "Clearing the browser’s data deletes them, and so does closing a private window." }</p>
            <Download model={model.clone()} />
            <p class="quiet">{ "The file has the texts and their fields, but no saved answers. Drop it on any wordraft page to get them back." }</p>
            <p id="offline">{ offline }</p>
            <p id="installing">{ "Your browser’s menu can install it as an app. On an iPhone, an iPad or in Safari, that app starts empty: download your texts first, and add the file there." }</p>
        </div>
    }
}

/// Whether all files are in the browser's cache now. Another site of the same host name may have deleted them.
#[hook]
fn use_is_saved() -> bool {
    let is_saved = use_state_eq(|| false);
    let refreshes = use_state(|| 0);
    let set = is_saved.setter();
    use_effect_with(*refreshes, move |&done| {
        spawn_local(async move { set.set(ask_service_worker().await.is_some_and(|copy| copy == "whole")) });
        let timer = Timeout::new(REFRESH_MS, move || refreshes.set(done + 1));
        move || drop(timer)
    });
    *is_saved
}

async fn ask_service_worker() -> Option<String> {
    let window = web_sys::window()?;
    let workers = Reflect::get(&window.navigator(), &"serviceWorker".into()).ok()?;
    Reflect::get(&workers, &"controller".into()).ok().filter(|worker| worker.is_truthy())?;

    let answer: web_sys::Response = JsFuture::from(window.fetch_with_str(OFFLINE_COPY)).await.ok()?.into();
    JsFuture::from(answer.text().ok()?).await.ok()?.as_string()
}

#[component]
fn Download(ModelProps { model }: &ModelProps) -> Html {
    use_own_answers(false);
    let work = use_work();
    let onclick = work.on(async || sharing::download(&RoomAddress::here()?, "My texts").await);
    html! {
        <div>
            <button class="primary download" disabled={model.documents.is_empty() || work.is_busy()} {onclick}>{ "Download all texts" }</button>
            { work.problem() }
        </div>
    }
}
