//! The panel behind *Invite*: the join code, links with their QR codes, the form that revokes one, and the command for servers.

use super::projector::Projector;
use super::rounds::Rounds;
use super::{Dialog, use_work};
use crate::page::browser::address::{self, Address, RoomAddress};
use crate::page::browser::http::send;
use crate::page::state::controller::use_controller;
use crate::page::state::model::{Action, ModelProps};
use crate::page::state::sharing::{self, use_addresses, use_passes};
use crate::page::widgets::copyable::{CopyButton, Copyable};
use crate::page::widgets::markup::{menu, value_in};
use crate::page::widgets::qr::qr_code;
use api::Revocation;
use node::wire::fragment::Pass;
use node::wire::invitation::{Invitation, Permission};
use yew::prelude::*;

/// In days.
const LIFETIMES: [[&str; 2]; 4] =
    [["7", "in a week"], ["30", "in 30 days"], ["180", "in half a year"], ["", "never"]];

/// The dialog for the projector.
#[derive(Clone, Copy, Default)]
struct Projection {
    /// How often it was asked for. As its key, this reopens a dialog that was closed.
    clicks: u32,
    screen: Screen,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Screen {
    #[default]
    Attendance,
    Code,
    HandIns,
}

#[component]
pub fn Invite(ModelProps { model }: &ModelProps) -> Html {
    let addresses = use_addresses(model);
    let chosen = use_state(|| 0);
    let days = use_state(|| "30".to_owned());
    let passes = use_passes(model, &days);
    let projection = use_state(Projection::default);
    let Some(address) = addresses.get(*chosen).or(addresses.first()) else { return Html::default() };
    let manages = address::permission() == Permission::Manage;

    let link = |permission, heading: &str, what| {
        let Some(pass) = passes.as_ref().and_then(|passes| passes.only(permission)) else {
            return Html::default();
        };
        let link = address.link(Some(&pass));
        html! {
            <>
                <h3>{ heading }</h3>
                <p>{ sharing::promise(Some(&pass)) }</p>
                // This panel is on the way to the projector, where anyone could copy down a link that reads all texts.
                <div class="copyable">
                    <details>
                        <summary>{ "Show the link" }</summary>
                        <code>{ &link }</code>
                        if !address.is_of_this_machine() && permission < Permission::Manage {
                            { qr_code(&link) }
                        }
                    </details>
                    <CopyButton text={link.clone()} {what} />
                </div>
            </>
        }
    };

    let Projection { clicks, screen } = *projection;
    let project = Callback::from(move |screen| projection.set(Projection { clicks: clicks + 1, screen }));
    html! {
        <>
            <h2>{ "Invite people" }</h2>
            if address.is_of_this_machine() && manages {
                <p>
                    { "The code and the links work only on this computer. To invite others, start the relay with " }
                    <code>{ format!("--listen 0.0.0.0:{}", address.port().unwrap_or(3000)) }</code>{ "." }
                </p>
            }
            if manages {
                <p class="choices project">
                    <button id="project" class="primary" onclick={project.reform(|_| Screen::Code)}>{ "Show a join code" }</button>
                    <button id="hand-ins" onclick={project.reform(|_| Screen::HandIns)}>{ "Collect hand-ins" }</button>
                    <button id="attendance" onclick={project.reform(|_| Screen::Attendance)}>{ "See who has joined" }</button>
                </p>
            }
            if clicks > 0 {
                <Dialog key={clicks} id="projector" title={model.room_name()}>
                    if screen == Screen::HandIns {
                        <Rounds model={model.clone()} origin={address.origin().to_owned()} />
                    } else {
                        <Projector opens={screen == Screen::Code} model={model.clone()} origin={address.origin().to_owned()} />
                    }
                </Dialog>
            }
            { address_menu(&addresses, chosen) }
            if passes.is_none() {
                <p class="quiet">{ "The links appear when the server answers." }</p>
            }
            { link(Permission::Contribute, "To contribute", "link to contribute") }
            { link(Permission::View, "View-only", "view-only link") }
            <details id="more-links">
                <summary>{ "More links and settings" }</summary>
                if manages {
                    { menu("lifetime-of-links", "These links expire", LIFETIMES.map(|it| it.map(String::from)).into(), &days.clone(), Callback::from(move |chosen| days.set(chosen))) }
                }
                { link(Permission::Read, "Read-only", "read-only link") }
                { link(Permission::Manage, "To manage", "link to manage") }
                if manages && passes.as_ref().is_some_and(|passes| passes.at_most(Permission::Manage).is_some()) {
                    <RevocationForm />
                }
                if address::is_operator() && model.kept_as.is_none() {
                    <Server address={address.clone()} />
                }
            </details>
        </>
    }
}

#[component]
fn RevocationForm() -> Html {
    let controller = use_controller();
    let field = use_node_ref();
    let is_done = use_state(|| false);
    let work = use_work();

    let pasted = field.clone();
    let done = is_done.setter();
    let onsubmit = work.on(async move || {
        done.set(false);
        let invitation = Invitation::in_link(&value_in(&pasted))
            .ok_or("this isn’t an invitation. Paste the whole link")?;
        let place = RoomAddress::here()?;
        let own = place.token().and_then(|token| token.validity());
        let ends_own_link = own.is_some_and(|own| own.lineage.contains(invitation.validity().id));
        if ends_own_link
            && !address::confirm("Your own link ends with this one, so you will be locked out too.")
        {
            return Ok(());
        }

        let request = serde_json::to_string(&Revocation { invitation: invitation.to_string() }).ok();
        send(&place, "POST", "revocations", request).await?;
        controller.dispatch(Action::LinkRevoked);
        done.set(true);
        Ok(())
    });
    html! {
        <form id="revoke" {onsubmit}>
            <h3><label for="revoked-link">{ "Revoke a link" }</label></h3>
            <p>{ "Paste the link. It stops working at once, and so do the links that were made from it." }</p>
            <p class="choices">
                <input ref={field} id="revoked-link" type="search" required=true autocomplete="off" autocapitalize="off" spellcheck="false" />
                <button>{ "Revoke" }</button>
            </p>
            <p role="status">{ if *is_done { "The link is revoked." } else { "" } }</p>
            { work.problem() }
        </form>
    }
}

#[derive(PartialEq, Properties)]
struct ServerProps {
    address: Address,
}

/// The only control by which the relay's secret leaves the page.
#[component]
fn Server(ServerProps { address }: &ServerProps) -> Html {
    let is_shown = use_state(|| false);
    let secret: Option<Pass> = RoomAddress::here().ok().and_then(|place| place.pass().cloned());
    let shown = *is_shown;
    html! {
        <>
            <h3>{ "To add a server" }</h3>
            if secret.is_some() {
                <p>{ "The command contains the relay’s secret, which gives full access to every room and never expires." }</p>
                <button id="show-secret" onclick={move |_| is_shown.set(!shown)}>{ if shown { "Hide" } else { "Show" } }{ " the relay’s secret" }</button>
            }
            if shown || secret.is_none() {
                // An argument would expose the secret in the process list.
                <Copyable text={format!("WORDRAFT_RELAY='{}' wordraft node", address.link(secret.as_ref()))} what="command" />
            }
        </>
    }
}

/// A machine in several networks has an address in each.
fn address_menu(addresses: &[Address], chosen: UseStateHandle<usize>) -> Html {
    if addresses.len() < 2 {
        return Html::default();
    }
    let current = *chosen;
    let choose = Callback::from(move |event: Event| {
        let index = event.target_unchecked_into::<web_sys::HtmlSelectElement>().selected_index();
        chosen.set(usize::try_from(index).unwrap_or_default());
    });
    let option = |(index, address): (usize, &Address)| {
        html! { <option selected={index == current}>{ address.origin().to_owned() }</option> }
    };
    html! {
        <p><label>
            { "Relay’s address " }
            <select onchange={choose}>{ for addresses.iter().enumerate().map(option) }</select>
        </label></p>
    }
}
