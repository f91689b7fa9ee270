//! The relay that the page is connected to, and sends its requests to. It need not be the one that has served the page.

use super::address::RoomAddress;
use std::cell::{Cell, RefCell};

thread_local! {
    static CURRENT: RefCell<Option<String>> = const { RefCell::new(None) };
    static IS_AWAY: Cell<bool> = const { Cell::new(false) };
}

/// The origin of the relay that the page uses, once it is known.
pub fn current() -> Option<String> {
    CURRENT.with_borrow(Clone::clone)
}

pub fn set_current(origin: &str) {
    CURRENT.set(Some(origin.to_owned()));
}

/// The relay that the page uses, if that is not the one that has served it.
pub fn moved_to() -> Option<String> {
    current().filter(|current| RoomAddress::here().is_ok_and(|place| place.origin != *current))
}

/// Whether the tab's node has lost all relays.
pub fn is_away() -> bool {
    IS_AWAY.get()
}

pub fn set_away(is_away: bool) {
    IS_AWAY.set(is_away);
}
