//! The panel behind *Invite*: links, their QR codes, and the command for servers.

use super::copyable::Copyable;
use super::place::{Address, LinksOfRelay, RoomAddress};
use super::qr::qr_code;
use super::text;
use base::time::{Duration, Time};
use node::wire::fragment::Pass;
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use node::wire::minute::Minute;
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// The relay's addresses are requested only once connected.
    pub connected: bool,
}

#[component]
pub fn Invite(props: &Props) -> Html {
    let (known, chosen) = (use_links(props.connected), use_state(|| 0));
    // Computed once, so that a link does not change after it was copied.
    let until = use_state(end_of_invitations);
    let Ok(place) = RoomAddress::here() else { return Html::default() };
    let addresses = place.addresses(&known);
    let Some(address) = addresses.get(*chosen).or(addresses.first()) else { return Html::default() };
    let links = links(&place, *until);
    // An argument would expose the secret in the process list.
    let command =
        |pass: &Option<Pass>| format!("WORDRAFT_RELAY='{}' wordraft node", address.link(pass.as_ref()));
    let server = links.manage.as_ref().map(command);
    let for_phones = !address.is_of_this_machine();
    html! {
        <>
            <h2>{ "Invite people" }</h2>
            if !for_phones && server.is_some() {
                <p>
                    { "These links work only on this computer. To invite others, start the relay with " }
                    <code>{ format!("--listen 0.0.0.0:{}", address.port().unwrap_or(3000)) }</code>{ "." }
                </p>
            }
            { address_menu(&addresses, chosen) }
            if let Some(contribute) = links.contribute {
                <h3>{ "To contribute" }</h3>
                <p>{ text::invitation(contribute.as_ref()) }</p>
                { invited(&address.link(contribute.as_ref()), "link to contribute", for_phones) }
            }
            if let Some(view) = links.view {
                <h3>{ "View-only" }</h3>
                <p>{ "Anyone with this link sees results and figures, but not the texts." }</p>
                { invited(&address.link(Some(&view)), "view-only link", for_phones) }
            }
            if let Some(server) = server {
                <details>
                    <summary>{ "Managers and servers" }</summary>
                    if let Some(pass) = links.manage.flatten() {
                        <p>{ "Anyone with this link can change and delete everything. It does not expire." }</p>
                        <Copyable text={address.link(Some(&pass))} what="link to manage" />
                    }
                    <p>{ "To add a server, run:" }</p>
                    <Copyable text={server} what="command" />
                </details>
            }
        </>
    }
}

/// Fetches the relay's addresses.
#[hook]
pub fn use_links(connected: bool) -> UseStateHandle<LinksOfRelay> {
    let known = use_state(LinksOfRelay::default);
    use_effect_with(connected, {
        let known = known.clone();
        move |connected| {
            if let Some(place) = RoomAddress::here().ok().filter(|_| *connected) {
                // On failure, the page's own address is used.
                spawn_local(async move { known.set(place.links_of_relay().await.unwrap_or_default()) });
            }
        }
    });
    known
}

const DAYS: u64 = 7;

fn end_of_invitations() -> Option<Minute> {
    let now = Time::from_millis(js_sys::Date::now() as u64);
    Minute::from_time(now + Duration::from_secs(DAYS * 24 * 60 * 60))
}

/// The links that this page can share. The inner `None` means that the room has no secret.
#[derive(Default)]
struct Links {
    contribute: Option<Option<Pass>>,
    view: Option<Pass>,
    manage: Option<Option<Pass>>,
}

/// New invitations need the secret. A page opened with an invitation can only pass that on.
fn links(place: &RoomAddress, until: Option<Minute>) -> Links {
    match place.pass() {
        None => Links { contribute: Some(None), view: None, manage: Some(None) },
        Some(pass @ Pass::Secret(secret)) => {
            let token = RoomToken::member(secret);
            let invitation =
                |permission, until| Pass::Invitation(Invitation::new(&token, &place.room, permission, until));
            Links {
                contribute: Some(Some(invitation(Permission::Contribute, until))),
                view: Some(invitation(Permission::View, None)),
                manage: Some(Some(pass.clone())),
            }
        }
        Some(pass @ Pass::Invitation(invitation)) => match invitation.permission() {
            Permission::Manage => Links { manage: Some(Some(pass.clone())), ..Links::default() },
            _ => Links { contribute: Some(Some(pass.clone())), ..Links::default() },
        },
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

fn invited(link: &str, what: &'static str, for_phones: bool) -> Html {
    html! {
        <>
            <Copyable text={link.to_owned()} {what} />
            if for_phones {
                <details>
                    <summary>{ "QR code for phones" }</summary>
                    { qr_code(link) }
                </details>
            }
        </>
    }
}
