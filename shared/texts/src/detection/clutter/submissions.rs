//! The files that learning platforms add to a download of submissions.

use super::split;
use crate::readers::receipt;
use std::collections::BTreeSet;

const ATTEMPTS: [&str; 5] = ["_attempt_", "_Versuch_", "_poging_", "_intento_", "_tentative_"];
/// Blackboard ends the name of an attempt with its time.
const TIME: &str = "_0000-00-00-00-00-00";

pub struct Submissions<'a> {
    /// The paths of Blackboard's attempts that have files.
    attempts: BTreeSet<&'a str>,
    /// The folders that Brightspace has filled.
    with_index: BTreeSet<&'a str>,
}

impl<'a> Submissions<'a> {
    pub fn of(paths: &[&'a str]) -> Self {
        let mut found = Submissions { attempts: BTreeSet::new(), with_index: BTreeSet::new() };
        for path in paths {
            let ends = path.match_indices('_').map(|(at, _)| at);
            found.attempts.extend(ends.map(|at| &path[..at]).filter(|attempt| {
                ends_like(attempt, TIME) && ATTEMPTS.iter().any(|word| attempt.contains(word))
            }));

            // `12345-67890 - Mira Holt - …` is a file or a folder.
            if let Some((start, _)) = path.split_once(" - ")
                && let (folder, ids) = split(start)
                && ids.split_once('-').is_some_and(|(user, folder)| is_id(user) && is_id(folder))
            {
                found.with_index.insert(folder);
            }
        }
        found
    }

    /// A receipt stays if it has a typed essay, as one without files must have.
    pub fn has_as_receipt(&self, path: &str, read: &mut dyn FnMut(&str) -> Option<Vec<u8>>) -> bool {
        let (folder, name) = split(path);
        // For a link, Canvas writes a page that only redirects.
        let is_link = name
            .strip_suffix("_link.html")
            .and_then(|rest| rest.rsplit_once('_'))
            .is_some_and(|(_, id)| is_id(id));
        path.strip_suffix(".txt").is_some_and(|attempt| self.attempts.contains(attempt))
            && !read(path).is_some_and(|it| receipt::has_text(&crate::input::bytes::lossy(&it)))
            || name == "index.html" && self.with_index.contains(folder)
            || is_link
    }
}

/// Longer than a year.
fn is_id(text: &str) -> bool {
    text.len() > 4 && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// In `pattern`, 0 stands for any digit.
fn ends_like(text: &str, pattern: &str) -> bool {
    let fits = |(own, wanted): (u8, u8)| own == wanted || wanted == b'0' && own.is_ascii_digit();
    text.len() > pattern.len() && text.bytes().rev().zip(pattern.bytes().rev()).all(fits)
}
