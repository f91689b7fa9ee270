//! New public types must be `#[non_exhaustive]`, so that they can grow. Adding that attribute to a released type would be a break,
//! so clippy's findings are compared with a list instead of being denied.

use super::listing::Listing;
use crate::packages::CRATES;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The exhaustive types of the offered crates, from clippy's messages.
pub fn list(messages: &[Value]) -> Listing {
    let mut listing = Listing::default();
    for package in CRATES {
        let line = listing.add(&[], package);
        let id = format!("#{package}@");
        let is_own = |message: &&Value| {
            message["package_id"].as_str().is_some_and(|own| own.contains(&id))
                && message["target"]["kind"][0] == "lib"
        };
        let declarations: BTreeSet<_> = messages.iter().filter(is_own).filter_map(declaration).collect();

        // Types of one name are numbered, since their files may be renamed.
        let mut seen = BTreeMap::<&str, usize>::new();
        for (name, _file) in declarations {
            let number = seen.entry(name).or_default();
            *number += 1;
            let suffix = if *number > 1 { format!(" ({number})") } else { String::new() };
            listing.add(&line, format!("! {name}{suffix} lacks #[non_exhaustive]"));
        }
    }
    listing
}

/// Such as `enum Mode`, with its file. `None` in a module that the promise does not cover.
fn declaration(message: &Value) -> Option<(&str, &str)> {
    if !crate::test::lints::is_about_exhaustive_type(message) {
        return None;
    }
    let span = &message["message"]["spans"][0];
    let source = span["text"][0]["text"].as_str()?;
    let name = source.split(['<', '(', '{', ';']).next()?.trim().trim_start_matches("pub ");
    let file = span["file_name"].as_str()?;
    let is_internal = file.split(['/', '\\', '.']).any(|part| part == super::INTERNAL);
    if is_internal { None } else { Some((name, file)) }
}
