//! Reads what the page of release 0.5.0 has stored for a pupil.

use super::pupil::{Draft, Pupil};
use crate::page::browser::address::session;

/// That page kept one draft in each tab. One with a name is saved for its pupil, and one without is returned for the form.
pub fn take_draft(pupil: &Pupil) -> Option<Draft> {
    let session = session()?;
    let key = pupil.storage_key() + " draft";
    let draft = Draft::parse(&session.get_item(&key).ok()??)?;
    session.remove_item(&key).ok()?;

    if draft.name.is_empty() {
        return Some(draft);
    }
    pupil.named(&draft.name).keep_draft(Some(&draft));
    None
}
