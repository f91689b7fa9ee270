//! On the static site: where the texts are, and how to take them elsewhere.

use super::use_work;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::state::model::ModelProps;
use crate::page::state::{sentences, sharing};
use bridge::StoragePlace;
use js_sys::Reflect;
use yew::prelude::*;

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
    let offline = if is_saved_for_offline_use() {
        "This page works without a connection. Your browser’s menu can install it as an app."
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
                    { ". It is more likely to agree if you install or bookmark this page." }
                </p>
            }
            <p>{ "Clearing the browser’s data deletes them, and so does closing a private window." }</p>
            <Download model={model.clone()} />
            <p class="quiet">{ "The file has the texts and their fields, but no saved answers. Drop it on any wordraft page to get them back." }</p>
            <p id="offline">{ offline }</p>
        </div>
    }
}

/// The service worker takes control once it has all files.
fn is_saved_for_offline_use() -> bool {
    let workers =
        web_sys::window().and_then(|window| Reflect::get(&window.navigator(), &"serviceWorker".into()).ok());
    workers
        .and_then(|workers| Reflect::get(&workers, &"controller".into()).ok())
        .is_some_and(|it| it.is_truthy())
}

#[component]
fn Download(ModelProps { model }: &ModelProps) -> Html {
    let work = use_work();
    let onclick = work.on(async || sharing::download(&RoomAddress::here()?, "My texts").await);
    html! {
        <div>
            <button class="primary download" disabled={model.documents.is_empty() || work.is_busy()} {onclick}>{ "Download all texts" }</button>
            { work.problem() }
        </div>
    }
}
