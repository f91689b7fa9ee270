//! The links that this page can give to others, and what they allow. The relay makes their invitations, so none contains its secret.

use super::model::Model;
use super::sentences;
use crate::page::browser::address::{self, Address, LinksOfRelay, RoomAddress};
use crate::page::browser::http::{send, use_revised};
use crate::page::browser::saving::save;
use api::InvitationList;
use node::wire::fragment::Pass;
use node::wire::invitation::{Invitation, Permission};
use wasm_bindgen::JsCast as _;
use wasm_bindgen_futures::JsFuture;
use yew::prelude::*;

/// Fetches once the page has connected, and again after each interruption and for each `revision`.
#[hook]
fn use_of_relay<T: serde::de::DeserializeOwned + Clone + 'static>(
    model: &Model,
    path: String,
    revision: u32,
) -> Option<T> {
    let answer = use_revised::<T>(if model.is_connected() { path } else { String::new() }, revision);
    answer.and_then(|answer| (*answer).clone().ok())
}

/// The room's addresses for others, the best first.
#[hook]
pub fn use_addresses(model: &Model) -> Vec<Address> {
    // A view-only page may not ask, and passes on its own.
    let known =
        use_of_relay::<LinksOfRelay>(model, if address::only_watches() { "" } else { "links" }.to_owned(), 0);
    RoomAddress::here().map(|place| place.addresses(&known.unwrap_or_default())).unwrap_or_default()
}

/// One for each permission that this page has, the weakest first.
pub struct Passes(Vec<Invitation>);

/// They expire after so many `days`, if that is not empty, and with the page's own link at the latest.
#[hook]
pub fn use_passes(model: &Model, days: &str) -> Option<Passes> {
    let path = if days.is_empty() { "invitations".to_owned() } else { format!("invitations?days={days}") };
    // A revocation may have ended one of the invitations that the page has, and so may the removal of a member.
    let removals = model.cluster.as_ref().map_or(0, |view| view.blocked.len() as u32);
    let list = use_of_relay::<InvitationList>(model, path, model.revocations + removals);
    list.map(|list| Passes(list.invitations.iter().filter_map(|text| Invitation::from_text(text)).collect()))
}

impl Passes {
    /// The best that allows no more than this.
    pub fn at_most(&self, permission: Permission) -> Option<Pass> {
        self.0.iter().rfind(|invitation| invitation.permission() <= permission).cloned().map(Pass::Invitation)
    }

    /// `None` if there is no such link.
    pub fn only(&self, permission: Permission) -> Option<Pass> {
        self.at_most(permission).filter(|pass| pass.credential().permission() == permission)
    }
}

/// What a link allows, and until when.
pub fn promise(pass: Option<&Pass>) -> String {
    let Some(Pass::Invitation(invitation)) = pass else {
        return "Anyone with this link can read, add and delete texts, in every room.".to_owned();
    };
    let may = match invitation.permission() {
        Permission::View => {
            "see this room’s results and the titles and authors of its long texts, but can’t read or change them"
        }
        Permission::Read => "read all texts in this room, but can’t change anything",
        Permission::Contribute => {
            "read all texts in this room and add more, but can’t change or delete those of others"
        }
        Permission::Manage => "read, change and delete everything in this room",
    };
    format!("Anyone with this link can {may}.{}", sentences::expiry(invitation))
}

/// Saves a room's texts and fields.
pub async fn download(place: &RoomAddress, name: &str) -> Result<(), String> {
    let broken = |_| "the download was interrupted: try again".to_owned();
    let answer = send(place, "GET", "download?partial=true", None).await?;
    let file: web_sys::Blob =
        JsFuture::from(answer.blob().map_err(broken)?).await.map_err(broken)?.unchecked_into();
    save(&format!("{name}.zip"), &file);

    // A zip file ends with the names of its entries, and those of texts are in a folder.
    let end = file.slice_with_f64_and_f64(-400.0, file.size()).map_err(broken)?;
    let end = JsFuture::from(end.text()).await.map_err(broken)?.as_string().unwrap_or_default();
    let last = end.split("PK\u{1}\u{2}").last().unwrap_or_default();
    if last.contains("MISSING.txt") && !last.contains("texts/") {
        return Err("the download lacks damaged texts: its file MISSING.txt names them".to_owned());
    }
    Ok(())
}
