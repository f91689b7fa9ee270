//! The name that a person gives. It names this tab's member, and is the author of what they add.

use super::address::{RoomAddress, session};
use super::{link, storage, visits};
use crate::client::Client;
use base::limits::MEMBER_NAME_BYTES_MAX;
use std::cell::RefCell;

/// Session storage, so that the next person at a shared computer does not inherit it.
const NAME_KEY: &str = "wordraft name";

thread_local! {
    static NAME: RefCell<String> = const { RefCell::new(String::new()) };
    static MEMBER: RefCell<Option<Client>> = const { RefCell::new(None) };
}

pub fn name() -> Option<String> {
    Some(NAME.with_borrow(Clone::clone)).filter(|name| !name.is_empty())
}

/// A blank name restores the member's generated one.
pub async fn set_name(name: &str) {
    let name = tidy(name);
    if NAME.replace(name.clone()) == name {
        return;
    }
    MEMBER.with_borrow(|member| member.iter().for_each(|member| member.rename(name.clone())));
    if let Some(session) = session() {
        // The tabs of one browser can have different names.
        let file = format!("name {}", js_sys::Math::random().to_bits());
        let _until_reloaded = storage::store(&session, NAME_KEY, &file, &name).await;
    }
}

/// Restores the name after a page load. Call it before the node starts.
pub async fn recall() {
    if let Some(session) = session() {
        // A visitor who returns to one of "my rooms" without a link or a code keeps the name.
        let here = RoomAddress::here().ok().filter(|_| link::fragment_of_address().pass.is_none());
        let visit = visits::visited()
            .await
            .into_iter()
            .find(|visit| here.as_ref().is_some_and(|here| here.room.as_str() == visit.room));
        NAME.set(
            storage::load(&session, NAME_KEY).await.or(visit.map(|visit| visit.person)).unwrap_or_default(),
        );
    }
}

/// Passes later names on to this tab's node.
pub fn follow(member: Client) {
    MEMBER.set(Some(member));
}

/// Without the start of its id, which a member gets if another has the same name.
pub fn as_typed(name: &str, node: base::ids::NodeId) -> &str {
    name.rsplit_once('-')
        .filter(|(_, end)| node.to_string().starts_with(end))
        .map_or(name, |(typed, _)| typed)
}

/// One line that fits a member's name.
pub fn tidy(name: &str) -> String {
    let name: String = name.trim().chars().filter(|letter| !letter.is_control()).collect();
    name[..name.floor_char_boundary(MEMBER_NAME_BYTES_MAX)].trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn a_name_is_cut_to_what_a_member_may_have() {
        assert_eq!(tidy(" Ana\u{7} Ruiz\n"), "Ana Ruiz");
        assert_eq!(tidy(&"語".repeat(30)), "語".repeat(21));
    }
}
