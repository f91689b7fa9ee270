//! The driver in a tab: carries out what a [`Node`](node::Node) asks for, with OPFS, workers, timers and a WebSocket.
//!
//! It decides nothing. Its parts mirror those of the native driver and of the simulator: `transport`, `storage`, `clock`,
//! `counting`.

mod blocks;
mod calls;
mod clock;
mod counting;
mod driver;
mod home;
mod line;
mod port;
mod recording;
mod sightings;
mod signal;
mod slots;
mod socket;
mod storage;
#[cfg(all(test, target_arch = "wasm32"))]
mod tests;
mod transport;
mod upload;

use base::time::Duration;
use bridge::failure::report_panics;
use bridge::{Attachment, FormerSlot, READY, SLOTS_MAX, Start, ToPage, ToWorker, from_value, post};
use clock::scope;
use driver::{Driver, End};
use futures_channel::mpsc::UnboundedReceiver;
use futures_util::StreamExt as _;
use node::wire::session::Profile;
use signal::{Signal, Signals};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

/// A disk that fails again within this time is not opened a third time.
const DISK_TRUSTED_AFTER_MS: f64 = 60_000.0;

/// A worker that outlives its page by this long closes itself. Not sooner: Chromium 148 crashes, along with the next
/// page, if a worker does so while its page is closing.
const PAGE_CLOSES_WITHIN: Duration = Duration::from_millis(250);

/// Starts listening to the page, and runs a node from its first message on.
pub fn run() {
    report_panics(|message| {
        recording::hand_over();
        tell_page(&ToPage::Failed {
            message: format!("an internal error has stopped this tab's node: {message}"),
        });
    });
    let (signals, page) = signal::queue();
    listen(signals);
    spawn_local(async move {
        let outcome = match serve(page).await {
            Ok(()) => ToPage::Stopped,
            Err(message) => ToPage::Failed { message },
        };
        // The driver has been dropped, so its files are closed and the slot is free.
        tell_page(&outcome);
        // A closed page can no longer terminate the worker.
        scope().unchecked_into::<DedicatedWorkerGlobalScope>().close();
    });
}

fn listen(signals: Signals) {
    let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| {
        match from_value::<ToWorker>(&event.data()) {
            Ok((ToWorker::Close, _)) => {
                let signals = signals.clone();
                let stop = move || signals.send(Signal::Page(ToWorker::Stop, Attachment::None));
                clock::after(PAGE_CLOSES_WITHIN, stop).forget();
            }
            Ok((ToWorker::Attach, Attachment::Port(port))) => port::serve(&port, signals.clone()),
            Ok((message, attachment)) => signals.send(Signal::Page(message, attachment)),
            Err(error) => tell_page(&ToPage::Failed {
                message: format!(
                    "the page and its worker do not understand each other ({error}): reload the page"
                ),
            }),
        }
    });
    let scope: DedicatedWorkerGlobalScope = scope().unchecked_into();
    scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    on_message.forget();
    let _torn_down = scope.post_message(&READY.into());
}

/// Runs the node, and restarts it after a storage failure or a change of cluster.
async fn serve(mut page: UnboundedReceiver<Signal>) -> Result<(), String> {
    let mut start = loop {
        match page.next().await {
            Some(Signal::Page(ToWorker::Start(start), _)) => break start,
            Some(Signal::Page(ToWorker::Stop, _)) | None => return Ok(()),
            Some(_) => {}
        }
    };
    let mut slots = 0..SLOTS_MAX;
    let (mut failed_at, mut disk_failure) = (f64::NEG_INFINITY, None);
    let mut has_voted = false;
    loop {
        let (signals, inbox) = signal::queue();
        let driver = Driver::assemble(&start, &slots, disk_failure.as_deref(), signals).await?;
        let (slot, named) = (driver.slot(), driver.name());
        if start.stands_in.is_some() && (!driver.has_disk() || slots.start > 0) {
            return Ok(());
        }
        // A voter must not silently become a new node: the cluster may need its vote.
        if has_voted && !driver.has_disk() {
            return Err(
                "this tab's storage failed, and the cluster may need its data: reload the page".to_owned()
            );
        }
        let (end, Profile { name, hidden, votes, .. }) = driver.run(inbox, &mut page).await;
        has_voted |= votes;
        if name != named {
            start.name = Some(name);
        }
        recording::end();
        recording::hand_over();
        match end {
            End::Stopped => return Ok(()),
            End::Fatal(reason) => return Err(reason),
            End::Disk(error) if disk_failure.is_some() => {
                return Err(format!("this tab's storage failed, and its node has stopped: {error}"));
            }
            // Writes can fail after a long sleep, and reopening the files may help. Otherwise continue in memory, as a
            // new node.
            End::Disk(error) => {
                let before = std::mem::replace(&mut failed_at, js_sys::Date::now());
                disk_failure = (failed_at - before < DISK_TRUSTED_AFTER_MS).then(|| error.to_string());
                let former_slot = Some(FormerSlot { number: slot, is_closed: true });
                start = Start { former_slot, hidden, ..start };
            }
            // What the slot holds stays there, in case its cluster comes back.
            End::OtherCluster => {
                slots.start = slot + 1;
                has_voted = false;
                start = Start { former_slot: None, hidden, ..start };
            }
        }
    }
}

fn tell_page(message: &ToPage) {
    let _torn_down = post(&scope(), message);
}
