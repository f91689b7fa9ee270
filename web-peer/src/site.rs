//! Whether the page comes from a static host instead of a relay. See `docs/decisions/0020-the-static-site.md`.

use std::cell::LazyCell;

/// The site's only room. A relay at the same address has other names for its own.
pub const ROOM: &str = "my-texts";

thread_local! {
    /// The folder of this version's files, relative to the page, whose path never changes there.
    static FILES: LazyCell<Option<String>> =
        LazyCell::new(|| web_sys::window()?.document()?.get_element_by_id("site")?.get_attribute("content"));
}

pub fn is_site() -> bool {
    FILES.with(|files| files.is_some())
}

/// The URL of one of the page's own files. A relay has them at its root, and the page under `/r/ROOM`.
pub fn url_of(file: &str) -> String {
    FILES.with(|files| format!("{}{file}", files.as_deref().unwrap_or("/")))
}
