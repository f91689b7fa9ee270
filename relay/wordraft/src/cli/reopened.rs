//! People open the same folder every day, and edit its files in between.

use super::client::Client;
use super::failure::Failure;
use super::output::printable;
use super::{documents, versions};
use api::client::StatusCode;
use api::{AddedDocument, DocumentView};
use base::paths::{are_alike, last_part};
use std::collections::{HashMap, HashSet};

/// Lets the `added` texts replace their earlier versions. Takes back those that were already stored, and returns their number.
pub async fn tidy(client: &Client, added: &mut Vec<AddedDocument>) -> Result<usize, Failure> {
    if added.is_empty() {
        return Ok(0);
    }

    // A relay of version 0.3.0 lacks the route, so its earlier versions are only reported.
    let has_versions = match versions::replace(client, added).await {
        Err(error)
            if matches!(error.status(), Some(StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED)) =>
        {
            false
        }
        replaced => replaced.map(|()| true)?,
    };

    let new_ids: HashSet<_> = added.iter().map(|added| added.document.id).collect();
    let distinct: HashSet<_> = documents::chosen_once(client, "").await?.iter().map(|text| text.id).collect();
    let all = documents::chosen(client, "", Some(true)).await?;
    let mut by_name = HashMap::<_, Vec<&DocumentView>>::new();
    for text in all.iter().filter(|text| text.expires_at.is_none() && text.replaced_by.is_none()) {
        by_name.entry(last_part(&text.name)).or_default().push(text);
    }

    let mut repeated = HashSet::new();
    for new in all.iter().filter(|text| new_ids.contains(&text.id)) {
        let namesakes = by_name.get(last_part(&new.name)).map_or(&[][..], Vec::as_slice);
        let versions: Vec<_> = namesakes.iter().filter(|text| distinct.contains(&text.id)).collect();
        let mut earlier =
            namesakes.iter().filter(|text| !new_ids.contains(&text.id) && are_alike(&text.name, &new.name));

        let was_edited = versions.iter().filter(|text| text.name == new.name).count() > 1;
        if was_edited && !has_versions {
            let same_name = earlier.filter(|text| text.name == new.name);
            report_versions(&new.name, same_name.map(|text| text.id.to_string()).collect());
            continue;
        }

        // The relay compares the contents: if it leaves one text of this name and size, the others are copies of it.
        let are_copies = versions.iter().filter(|text| text.bytes == new.bytes).count() == 1;
        if are_copies && earlier.any(|old| old.bytes == new.bytes && makes_redundant(old, new)) {
            repeated.insert(new.id);
        }
    }

    documents::delete_all(client, &repeated, false).await?;
    added.retain(|added| !repeated.contains(&added.document.id));
    Ok(repeated.len())
}

fn report_versions(name: &str, earlier_ids: Vec<String>) {
    if !earlier_ids.is_empty() {
        print_message!("An earlier version of {} is still counted. To delete it, run:", printable(name));
        print_message!("  wordraft documents rm {}", earlier_ids.join(" "));
    }
}

/// For two copies of a text: whether `new` adds neither a missing part nor a field.
fn makes_redundant(old: &DocumentView, new: &DocumentView) -> bool {
    // Otherwise, two commands that run at once could each give up their copy for the other's.
    old.added_at < new.added_at
        && old.incomplete.is_none()
        && new.fields.iter().all(|(name, value)| old.fields.get(name) == Some(value))
}
