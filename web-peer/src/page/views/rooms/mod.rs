//! The ways into a room: invitations, the join code, hand-ins, the list of rooms, and a new one.

mod entrance;
mod hand_in;
mod hand_in_form;
mod invite;
mod list;
mod migrate;
mod new;
mod projector;
mod pupil;
mod rounds;
mod site;
mod visit;

use crate::page::browser::address;
use crate::page::browser::format::{capitalised, sentence};
use crate::page::state::loading::Panel;
use crate::page::state::model::Model;
use crate::page::widgets::markup::warning;
use crate::site::is_site;
use web_sys::HtmlDialogElement;
use yew::platform::spawn_local;
use yew::prelude::*;

impl Panel {
    pub fn view(self, model: &UseReducerHandle<Model>) -> Html {
        let content = match self {
            Panel::Invite if is_site() => html! { <site::Sharing model={model.clone()} /> },
            Panel::List if is_site() => {
                html! { <Dialog id="rooms" title="Storage and download"><site::Storage model={model.clone()} /></Dialog> }
            }
            Panel::Invite => html! { <invite::Invite model={model.clone()} /> },
            Panel::Entrance => html! { <entrance::Entrance model={model.clone()} /> },
            Panel::List => {
                html! { <Dialog id="rooms" title="My rooms"><list::Rooms is_inside=true /></Dialog> }
            }
            Panel::New => html! { <Dialog id="create" title="New room"><new::NewRoom /></Dialog> },
        };
        html! { <><style>{ include_str!("rooms.css") }</style>{ content }</> }
    }
}

#[derive(PartialEq, Properties)]
struct DialogProps {
    id: &'static str,
    title: AttrValue,
    children: Html,
}

/// It opens when it is first rendered, and drops its content when it is closed.
#[component]
fn Dialog(DialogProps { id, title, children }: &DialogProps) -> Html {
    let dialog = use_node_ref();
    let is_open = use_state(|| true);
    use_effect_with(dialog.clone(), |dialog| {
        dialog.cast::<HtmlDialogElement>().inspect(|dialog| _ = dialog.show_modal());
        address::focus("room-name");
    });
    let content = is_open.then(|| children.clone());
    let onclose = move |event: Event| {
        is_open.set(false);
        // The links of *Invite* must not be left on the projector.
        let popover = event.target_unchecked_into::<web_sys::Element>().closest(".popover");
        popover.ok().flatten().map(|popover| popover.remove_attribute("open"));
    };
    html! {
        <dialog id={*id} class="rooms" ref={dialog} aria-label={title} {onclose}>
            <form method="dialog" class="title"><h2>{ title }</h2><button>{ "Back to the room" }</button></form>
            { content }
        </dialog>
    }
}

/// The request behind a control.
#[derive(Clone, PartialEq)]
struct Work {
    /// `None` while it runs.
    outcome: UseStateHandle<Option<Result<(), String>>>,
    /// How many have ended. Lists are fetched again when this changes.
    ended: UseStateHandle<u32>,
}

#[hook]
fn use_work() -> Work {
    Work { outcome: use_state(|| Some(Ok(()))), ended: use_state(|| 0) }
}

impl Work {
    fn is_busy(&self) -> bool {
        self.outcome.is_none()
    }

    fn run(&self, work: impl Future<Output = Result<(), String>> + 'static) {
        let Work { outcome, ended } = self.clone();
        if !self.is_busy() {
            outcome.set(None);
            spawn_local(async move {
                outcome.set(Some(work.await));
                ended.set(*ended + 1);
            });
        }
    }

    /// The handler of a click or a form.
    fn on<E: AsRef<Event>>(
        &self,
        work: impl AsyncFnOnce() -> Result<(), String> + Clone + 'static,
    ) -> Callback<E> {
        let this = self.clone();
        Callback::from(move |event: E| {
            event.as_ref().prevent_default();
            this.run(work.clone()());
        })
    }

    fn problem(&self) -> Html {
        // Always one node: otherwise Yew would rebuild the fields before it, and lose their values.
        (*self.outcome)
            .clone()
            .and_then(Result::err)
            .map(|why| warning(&capitalised(&sentence(why))))
            .unwrap_or_default()
    }
}
