//! The page's location (relay, room and credentials), and its settings in web storage.

use super::navigation::View;
use super::{link, relays};
use crate::site::{self, is_site};
use base::ids::{Hash, NodeId, RoomName};
use bridge::FormerSlot;
use futures_util::future::LocalBoxFuture;
use node::friendly_name;
use node::wire::fragment::{Fingerprint, Fragment, Pass};
use node::wire::host::is_loopback;
use node::wire::invitation::{Credential, Invitation, Permission};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use wasm_bindgen::{JsCast as _, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{AbortSignal, Headers, HtmlElement, RequestInit, Response, window};

/// Session storage: the slot that this tab held before it was reloaded.
const SLOT_KEY: &str = "wordraft slot";

/// Session storage: when the previous page closed, in milliseconds. A duplicated tab has the slot, but not this.
const CLOSED_KEY: &str = "wordraft closed";

/// After this time, another tab may have taken the slot.
const CLOSED_AGE_MAX_MS: f64 = 30_000.0;

/// Session storage: this tab was reloaded because its page was too old.
const RELOADED_KEY: &str = "wordraft reloaded";

/// Local storage: see [`change_closed_slots`].
const CLOSED_SLOTS_KEY: &str = "wordraft closed slots";

/// In the address of a tab that asks to lead.
const LEAD_FLAG: &str = "lead";

thread_local! {
    static VOTES: Cell<bool> = const { Cell::new(false) };
}

/// Has this tab answer a request to the room's API. `None` if it cannot.
pub type OwnAnswers = Rc<dyn Fn(&str, Option<&AbortSignal>) -> LocalBoxFuture<'static, Option<Response>>>;

thread_local! {
    /// It is set by the parts of the page that ask, which keeps its code out of the first download.
    pub static OWN_ANSWERS: RefCell<Option<OwnAnswers>> = const { RefCell::new(None) };
}

/// Local storage: the theme that was chosen.
const THEME_KEY: &str = "wordraft theme";

#[derive(Clone, Debug, PartialEq)]
pub struct RoomAddress {
    pub origin: String,
    pub room: RoomName,
    /// `?record`: whether the node records its inputs.
    pub record: bool,
    fragment: Fragment,
}

impl RoomAddress {
    /// From `http://HOST:PORT/r/ROOM#SECRET`; the bare address is the lobby.
    pub fn here() -> Result<RoomAddress, String> {
        let location = window().ok_or("there is no window")?.location();
        let text = |part: Result<String, _>| part.map_err(|_| "the address cannot be read".to_owned());
        let path = text(location.pathname())?;
        let room = match path.strip_prefix("/r/").map(|path| View::split(path).0) {
            _ if is_site() => site::ROOM.parse().map_err(|error| format!("{error}"))?,
            Some(room) => room.parse().map_err(|error| format!("{error}"))?,
            None => RoomName::default(),
        };
        let record = has_flag("record");
        let fragment = if is_site() { Fragment::default() } else { link::fragment() };
        Ok(RoomAddress { origin: text(location.origin())?, room, record, fragment })
    }

    /// The fragment of the link that opened this page.
    pub fn fragment(&self) -> &Fragment {
        &self.fragment
    }

    pub fn pass(&self) -> Option<&Pass> {
        self.fragment.pass.as_ref()
    }

    pub fn token(&self) -> Option<Credential> {
        self.pass().map(Pass::credential)
    }

    /// The invitation, if it is view-only or read-only.
    pub fn watches(&self) -> Option<&Invitation> {
        self.invitation().filter(|invitation| invitation.permission() < Permission::Contribute)
    }

    /// Whether the invitation has expired.
    pub fn has_ended(&self) -> bool {
        let end = self.invitation().and_then(Invitation::until);
        end.is_some_and(|end| end.time().as_millis() as f64 <= js_sys::Date::now())
    }

    fn invitation(&self) -> Option<&Invitation> {
        match self.pass()? {
            Pass::Invitation(invitation) => Some(invitation),
            Pass::Secret(_) => None,
        }
    }

    pub fn socket_url(&self) -> String {
        format!("{}/ws/{}", self.origin.replacen("http", "ws", 1), self.room)
    }

    /// The relay that the page uses: its own, until that fails.
    pub fn relay(&self) -> String {
        relays::current().unwrap_or_else(|| self.origin.clone())
    }

    /// This room at a relay.
    pub fn at(&self, origin: &str) -> Address {
        self.address_of(origin, self.room.as_str())
    }

    fn address_of(&self, origin: &str, room: &str) -> Address {
        Address { page: format!("{origin}/r/{room}"), authority: self.fragment.authority }
    }

    /// An unused room on the same relay. An invitation is for its own room only.
    pub fn link_to_new_room(&self) -> Option<String> {
        (self.invitation().is_none() && !is_site())
            .then(|| self.address_of(&self.relay(), &unused_room()).link(self.pass()))
    }

    /// Another room on the same relay.
    pub fn other(&self, room: &str, pass: Option<Pass>) -> Option<RoomAddress> {
        Some(RoomAddress {
            room: room.parse().ok()?,
            fragment: Fragment { pass, ..self.fragment.clone() },
            ..self.clone()
        })
    }

    /// The view *Cluster* of this room, for a tab that asks to lead: see [`take_request_to_lead`].
    pub fn link_to_leading_tab(&self) -> String {
        if is_site() {
            return format!("{}&{LEAD_FLAG}", View::Cluster.path());
        }
        self.address_of(&self.relay(), &format!("{}/cluster?{LEAD_FLAG}", self.room)).link(self.pass())
    }

    /// The addresses to share, best first. The page's own is known to work, and wins unless it is loopback or the relay
    /// has a public URL.
    pub fn addresses(&self, relay: &LinksOfRelay) -> Vec<Address> {
        let own = self.at(&self.relay());
        let others = relay.links.iter().map(|link| Address::of(link));
        let mut addresses: Vec<Address> = others.filter(|address| !address.is_of_this_machine()).collect();
        if addresses.is_empty() || !(relay.public || own.is_of_this_machine()) {
            // Prefer the relay's version of this address, which has the right TLS settings.
            let known = addresses.iter().position(|address| address.host() == own.host());
            let best = known.map_or(own, |at| addresses.remove(at));
            addresses.insert(0, best);
        }
        addresses
    }

    /// Fetches a path of the room's API, or of the relay if it begins with a slash.
    pub async fn fetch(&self, path: &str, stop: Option<&AbortSignal>) -> Result<Response, JsValue> {
        let request = RequestInit::new();
        request.set_signal(stop);
        let is_here = RoomAddress::here().is_ok_and(|here| here.room == self.room);
        // A download could not say that it may be out of date.
        let is_answerable = is_here && !path.starts_with('/') && (is_site() || !path.starts_with("download"));
        let own = OWN_ANSWERS.with_borrow(Clone::clone).filter(|_| is_answerable);
        let ask_tab = async || own.as_ref()?(path, stop).await;

        if is_site() {
            let file = path.strip_prefix('/').map(site::url_of);
            let Some(file) = file else { return ask_tab().await.ok_or(JsValue::NULL) };
            return JsFuture::from(window().ok_or(JsValue::NULL)?.fetch_with_str(&file)).await?.dyn_into();
        }
        if relays::is_away()
            && let Some(answer) = ask_tab().await
        {
            return Ok(answer);
        }

        // The relay does not know which member asks, so it hides a contributor's own earlier versions and temporary texts.
        let answer = self.send(path, request).await?;
        if answer.status() == 404
            && permission() == Permission::Contribute
            && let Some(own) = ask_tab().await.filter(Response::ok)
        {
            return Ok(own);
        }
        Ok(answer)
    }

    /// The token is sent in a header, because URLs get logged.
    pub async fn send(&self, path: &str, request: RequestInit) -> Result<Response, JsValue> {
        // The static host must not see what people ask.
        if is_site() {
            return Err(JsValue::NULL);
        }

        let headers: Headers = request.get_headers().dyn_into().or_else(|_| Headers::new())?;
        if let Some(token) = self.token() {
            headers.set("authorization", &format!("Bearer {}", token.to_text()))?;
        }
        request.set_headers(&headers);
        let url = match path.chars().next() {
            Some('/') => format!("{}{path}", self.relay()),
            first => format!(
                "{}{}/{}{}{path}",
                self.relay(),
                api::ROOMS_PATH,
                self.room,
                first.map_or("", |_| "/")
            ),
        };
        let window = window().ok_or("there is no window")?;
        JsFuture::from(window.fetch_with_str_and_init(&url, &request)).await?.dyn_into()
    }
}

#[derive(Clone, Default, serde::Deserialize)]
pub struct LinksOfRelay {
    links: Vec<String>,
    /// The relay has a public URL, which is the only one to share.
    public: bool,
}

/// The URL of a room's page, with its pinned certificate authority.
#[derive(Clone, PartialEq)]
pub struct Address {
    /// `http://HOST:PORT/r/ROOM`
    page: String,
    authority: Option<Fingerprint>,
}

impl Address {
    fn of(link: &str) -> Address {
        let (page, fragment) = link.split_once('#').unwrap_or((link, ""));
        Address { page: page.to_owned(), authority: Fragment::parse(fragment).authority }
    }

    pub fn link(&self, pass: Option<&Pass>) -> String {
        format!("{}{}", self.page, self.fragment(pass))
    }

    /// A link that opens a question.
    pub fn link_to(&self, question: &str, pass: Option<&Pass>) -> String {
        format!("{}{}", self.page, self.fragment(pass).with_question(question))
    }

    fn fragment(&self, pass: Option<&Pass>) -> Fragment {
        Fragment { pass: pass.cloned(), authority: self.authority }
    }

    pub fn origin(&self) -> &str {
        self.page.split_once("/r/").map_or(&self.page, |(origin, _)| origin)
    }

    /// With the port, if it has one.
    fn host(&self) -> &str {
        self.origin().split_once("://").map_or("", |(_, host)| host)
    }

    pub fn port(&self) -> Option<u16> {
        self.host().rsplit_once(':')?.1.parse().ok()
    }

    pub fn is_of_this_machine(&self) -> bool {
        is_loopback(self.host())
    }
}

fn has_flag(flag: &str) -> bool {
    let search = window().and_then(|window| window.location().search().ok()).unwrap_or_default();
    search.trim_start_matches('?').split('&').any(|word| word == flag)
}

/// Whether this tab was opened in order to lead. The address then forgets it, so that a reload causes no election.
pub fn take_request_to_lead() -> bool {
    let Some(window) = window().filter(|_| has_flag(LEAD_FLAG)) else { return false };
    replace_address(&(View::Cluster.path() + &window.location().hash().unwrap_or_default()));
    true
}

/// Changes the address bar without a step in the browser's history. The page also works if that fails.
pub fn replace_address(address: &str) -> Option<()> {
    window()?.history().ok()?.replace_state_with_url(&JsValue::NULL, "", Some(address)).ok()
}

pub fn permission() -> Permission {
    let place = RoomAddress::here().ok();
    place.and_then(|place| Some(place.pass()?.credential().permission())).unwrap_or(Permission::Manage)
}

/// A random name for a room that only browsers store.
pub fn unused_room() -> String {
    let random = |_| (js_sys::Math::random() * 256.0) as u8;
    let name = friendly_name(NodeId::from_bytes(std::array::from_fn(random))).to_ascii_lowercase();
    format!("{}-{}", name.replace(' ', "-"), (js_sys::Math::random() * 1e9) as u32)
}

/// Whether the page's link opens every room.
pub fn is_operator() -> bool {
    RoomAddress::here().is_ok_and(|place| place.invitation().is_none())
}

/// Whether only this computer can reach the room. A relay for others always asks for a secret or an invitation.
pub fn is_alone() -> bool {
    is_site()
        || RoomAddress::here()
            .is_ok_and(|place| place.pass().is_none() && place.at(&place.relay()).is_of_this_machine())
}

/// Whether this is the page at which people enter a join code.
pub fn is_entrance() -> bool {
    !is_site()
        && window()
            .is_some_and(|window| window.location().pathname().is_ok_and(|path| path.starts_with("/join")))
}

pub fn confirm(question: &str) -> bool {
    window().is_some_and(|window| window.confirm_with_message(question).unwrap_or(false))
}

/// Whether the page is view-only.
pub fn hides_texts() -> bool {
    permission() == Permission::View
}

/// Whether the page is view-only or read-only, and so has no node.
pub fn only_watches() -> bool {
    RoomAddress::here().is_ok_and(|place| place.watches().is_some())
}

/// Whether this is a secure context (HTTPS or loopback), which disk storage requires.
pub fn is_secure() -> bool {
    window().is_some_and(|window| window.is_secure_context())
}

pub fn former_slot() -> Option<FormerSlot> {
    let session = session()?;
    let take = |key: &str| {
        let value = session.get_item(key).ok()?;
        let _refused = session.remove_item(key);
        value
    };
    let closed_at = take(CLOSED_KEY).and_then(|time| time.parse::<u64>().ok());
    let is_closed = closed_at.is_some_and(|time| js_sys::Date::now() - time as f64 <= CLOSED_AGE_MAX_MS);
    match session.get_item(SLOT_KEY).ok()? {
        Some(number) => Some(FormerSlot { number: number.parse().ok()?, is_closed }),
        None => {
            let mut number = None;
            change_closed_slots(|slots| number = slots.pop());
            Some(FormerSlot { number: number?, is_closed: false })
        }
    }
}

/// The slots of this room's voting tabs, in the order in which they were closed. A new tab takes the last: closing tabs hand their votes to those
/// that stay, so these are the members that the cluster waits for.
fn change_closed_slots(change: impl FnOnce(&mut Vec<u32>)) -> Option<()> {
    // A hash keeps the room's name off the disk.
    let hash = Hash::of(RoomAddress::here().ok()?.room.as_str().as_bytes());
    let local = local()?;
    let key = format!("{CLOSED_SLOTS_KEY} {}", base::digits::hex(&hash.as_bytes()[..3]));
    let stored = local.get_item(&key).ok()?.unwrap_or_default();
    let mut slots = stored.split(' ').filter_map(|slot| slot.parse().ok()).collect();
    change(&mut slots);
    match slots.iter().map(u32::to_string).collect::<Vec<_>>().join(" ").as_str() {
        "" => local.remove_item(&key).ok(),
        slots => local.set_item(&key, slots).ok(),
    }
}

/// Lets the next page in this tab know that the slot is being released.
pub fn remember_closing() {
    if let Some(session) = session() {
        // Writing and parsing a float would add 18 kB to the first load.
        let now = js_sys::Date::now() as u64;
        let _refused = session.set_item(CLOSED_KEY, &now.to_string());
        let slot = session.get_item(SLOT_KEY).ok().flatten().and_then(|slot| slot.parse().ok());
        if let Some(slot) = slot.filter(|_| VOTES.get()) {
            change_closed_slots(|slots| slots.push(slot));
        }
    }
}

pub fn remember_voting(votes: bool) {
    VOTES.set(votes);
}

pub fn remember_slot(slot: u32) {
    change_closed_slots(|slots| slots.retain(|closed| *closed != slot));
    if let Some(session) = session() {
        // Without session storage, a reload just takes any free slot.
        let _refused = session.set_item(SLOT_KEY, &slot.to_string());
    }
}

pub fn focus(id: &str) -> Option<()> {
    window()?.document()?.get_element_by_id(id)?.dyn_ref::<HtmlElement>()?.focus().ok()
}

/// The address of the page, without a room.
pub fn home() -> &'static str {
    if is_site() { "./" } else { "/" }
}

pub fn go_home() {
    if let Some(window) = window() {
        let _gone = window.location().replace(home());
    }
}

pub fn reload() {
    if let Some(window) = window() {
        // A page that cannot be reloaded is being torn down.
        let _gone = window.location().reload();
    }
}

/// Reloads a page that is older than the relay. Does so only once, to avoid a reload loop.
pub fn reload_outdated() {
    if let Some(session) = session()
        && let Ok(None) = session.get_item(RELOADED_KEY)
        && session.set_item(RELOADED_KEY, "").is_ok()
    {
        reload();
    }
}

/// Re-arms [`reload_outdated`] after the relay has accepted this page.
pub fn is_up_to_date() {
    if let Some(session) = session() {
        let _refused = session.remove_item(RELOADED_KEY);
    }
}

/// `light`, `dark` or, for the system's choice, `auto`.
pub fn remembered_theme() -> String {
    let stored = local().and_then(|local| local.get_item(THEME_KEY).ok()?);
    stored.unwrap_or_else(|| "auto".to_owned())
}

pub fn set_theme(theme: &str) {
    remember(THEME_KEY, theme);
    if let Some(root) = window().and_then(|window| window.document()?.document_element()) {
        // Fails only for invalid attribute names.
        let _never = root.set_attribute("data-theme", theme);
    }
}

fn remember(key: &str, value: &str) {
    if let Some(local) = local() {
        let _refused = local.set_item(key, value);
    }
}

pub fn is_hidden() -> bool {
    window().and_then(|window| window.document()).is_some_and(|document| document.hidden())
}

/// Asks the browser not to evict this origin's data. Some browsers prompt the user, so this is called only when a text
/// is added. The worker polls for the outcome.
pub fn ask_to_keep_storage() {
    if let Some(window) = window() {
        let storage = window.navigator().storage();
        // The Storage API requires a secure context.
        if !storage.is_undefined() {
            let _answered_elsewhere = storage.persist();
        }
    }
}

pub fn session() -> Option<web_sys::Storage> {
    window()?.session_storage().ok()?
}

pub fn local() -> Option<web_sys::Storage> {
    window()?.local_storage().ok()?
}

/// Whether the reader could act on a message about voters, disks or commands.
pub fn is_for_manager() -> bool {
    permission() == Permission::Manage
}
