//! Looks up texts by name or path suffix.

use crate::{ServiceResult, request_error};
use base::paths::{are_alike, is_end, last_part};
use node::api::ErrorCode;
use node::state_machine::Document;
use questions::fields::normalised;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The most names listed in one message.
const NAMED_MAX: usize = 5;

/// No edit distance is computed for longer names.
const COMPARED_BYTES_MAX: usize = 64;

/// Texts by the last part of their names, which are paths. Names match in any Unicode normalisation.
pub struct Names<'a>(BTreeMap<Cow<'a, str>, Vec<&'a Document>>);

fn composed(name: &str) -> Cow<'_, str> {
    if name.is_ascii() { name.into() } else { normalised(name).into() }
}

impl<'a> Names<'a> {
    pub fn of(texts: impl IntoIterator<Item = &'a Document>) -> Names<'a> {
        let mut names: BTreeMap<Cow<str>, Vec<&Document>> = BTreeMap::new();
        texts
            .into_iter()
            .for_each(|text| names.entry(composed(last_part(&text.name))).or_default().push(text));
        Names(names)
    }

    pub(crate) fn with_end(&self, name: &str) -> impl Iterator<Item = &'a Document> {
        self.0.get(&*composed(last_part(name))).into_iter().flatten().copied()
    }

    pub fn exactly(&self, name: &str) -> Vec<&'a Document> {
        let mut named: Vec<&Document> =
            self.with_end(name).filter(|text| composed(&text.name) == composed(name)).collect();
        // A deletion must not reach a text whose name only looks the same.
        if named.iter().any(|text| text.name == name) {
            named.retain(|text| text.name == name);
        }
        named
    }

    pub fn is_known(&self, name: &str) -> bool {
        self.with_end(name).any(|text| is_end(&composed(name), &composed(&text.name)))
    }

    /// The texts whose paths end with `written`. Fails if that is ambiguous.
    pub fn by_end(&self, written: &str) -> ServiceResult<Vec<&'a Document>> {
        one_of(
            written,
            self.with_end(written).filter(|text| is_end(&composed(written), &composed(&text.name))).collect(),
        )
    }

    /// Like [`Names::by_end`], but `written` may also have more leading folders than the name.
    pub fn by_path(&self, written: &str) -> ServiceResult<Vec<&'a Document>> {
        one_of(
            written,
            self.with_end(written)
                .filter(|text| are_alike(&composed(written), &composed(&text.name)))
                .collect(),
        )
    }

    /// The closest name, for a suggestion: tolerates case, a missing extension and typos.
    pub fn nearest(&self, written: &str) -> Option<&'a str> {
        let wanted = last_part(written).to_lowercase();
        let far = wanted.len() / 4;
        let distance = |name: &str| {
            let is_near = wanted.len() <= COMPARED_BYTES_MAX && name.len().abs_diff(wanted.len()) <= far;
            if is_near { strsim::levenshtein(&wanted, name) } else { usize::MAX }
        };
        let all = self.0.iter().map(|(end, texts)| {
            let end = end.to_lowercase();
            let without_ending = end.rsplit_once('.').map_or(usize::MAX, |(stem, _)| distance(stem));
            (distance(&end).min(without_ending), texts)
        });
        let (distance, texts) = all.min_by_key(|(distance, _)| *distance)?;
        texts.first().filter(|_| distance <= far).map(|text| text.name.as_str())
    }
}

fn one_of<'a>(written: &str, found: Vec<&'a Document>) -> ServiceResult<Vec<&'a Document>> {
    let is_same = |text: &&Document| {
        text.name == found[0].name || text.blocks == found[0].blocks && are_alike(&text.name, &found[0].name)
    };
    if found.iter().all(is_same) {
        return Ok(found);
    }
    let names: BTreeSet<&str> = found.iter().map(|text| text.name.as_str()).collect();
    let message = format!("several texts are called \"{written}\": {}", some_of(names.into_iter()));
    Err(request_error(ErrorCode::BadRequest, message, "write more of the path, or the id"))
}

/// The first few, and how many more there are.
pub fn some_of<'a>(names: impl ExactSizeIterator<Item = &'a str>) -> String {
    let more = names.len().saturating_sub(NAMED_MAX);
    let named = names.take(NAMED_MAX).map(|name| format!("\"{name}\"")).collect::<Vec<_>>().join(", ");
    if more == 0 { named } else { format!("{named} and {more} more") }
}
