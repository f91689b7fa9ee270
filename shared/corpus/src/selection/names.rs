//! Looks up texts by name or path suffix.

use crate::fields::normalised;
use crate::{Error, ErrorKind};
use base::paths::{are_alike, is_end, last_part};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The most names listed in one message.
const NAMED_MAX: usize = 5;

/// No edit distance is computed for longer names.
const COMPARED_BYTES_MAX: usize = 64;

/// A text, a row or a table, as far as its name matters.
#[derive(Clone, Copy)]
pub struct Named<'a, T> {
    /// The name that answers show.
    pub name: &'a str,
    /// The path of a file, which can have more folders than its name.
    pub path: Option<&'a str>,
    /// What a lookup returns.
    pub value: T,
}

/// Texts by the last part of their names, which are paths. Names match in any Unicode normalisation.
pub struct Names<'a, T> {
    by_end: BTreeMap<Cow<'a, str>, Vec<Named<'a, T>>>,
    have_same_content: Box<dyn Fn(T, T) -> bool + 'a>,
}

fn composed(name: &str) -> Cow<'_, str> {
    if name.is_ascii() { name.into() } else { normalised(name).into() }
}

impl<T> Named<'_, T> {
    fn ends_with(&self, written: &str) -> bool {
        [self.name].into_iter().chain(self.path).any(|path| is_end(&composed(written), &composed(path)))
    }
}

impl<'a, T: Copy> Names<'a, T> {
    /// Indexes some texts. Those that `have_same_content` are not ambiguous if one's name is the end of the other's.
    pub fn new(
        texts: impl IntoIterator<Item = Named<'a, T>>,
        have_same_content: impl Fn(T, T) -> bool + 'a,
    ) -> Names<'a, T> {
        let mut by_end: BTreeMap<Cow<str>, Vec<Named<T>>> = BTreeMap::new();
        for text in texts {
            by_end.entry(composed(last_part(text.name))).or_default().push(text);
        }
        Names { by_end, have_same_content: Box::new(have_same_content) }
    }

    /// The texts whose names have the same last part.
    pub fn with_end(&self, name: &str) -> impl Iterator<Item = &Named<'a, T>> {
        self.by_end.get(&*composed(last_part(name))).into_iter().flatten()
    }

    /// The texts that have this very name.
    pub fn exactly(&self, name: &str) -> Vec<T> {
        let mut named: Vec<_> =
            self.with_end(name).filter(|text| composed(text.name) == composed(name)).collect();
        // A deletion must not reach a text whose name only looks the same.
        if named.iter().any(|text| text.name == name) {
            named.retain(|text| text.name == name);
        }
        named.into_iter().map(|text| text.value).collect()
    }

    /// Whether the path of any text ends with `written`.
    pub fn is_known(&self, written: &str) -> bool {
        self.with_end(written).any(|text| text.ends_with(written))
    }

    /// The texts whose paths end with `written`. Fails if that is ambiguous.
    pub fn by_end(&self, written: &str) -> Result<Vec<T>, Error> {
        self.one_of(written, self.with_end(written).filter(|text| text.ends_with(written)).collect())
    }

    /// Like [`Names::by_end`], but `written` may also have more leading folders than the name.
    pub fn by_path(&self, written: &str) -> Result<Vec<T>, Error> {
        let is_alike = |text: &&Named<T>| are_alike(&composed(written), &composed(text.name));
        self.one_of(written, self.with_end(written).filter(is_alike).collect())
    }

    fn one_of(&self, written: &str, found: Vec<&Named<'a, T>>) -> Result<Vec<T>, Error> {
        let is_same = |text: &&Named<T>| {
            let first = found[0];
            text.name == first.name
                || are_alike(text.name, first.name) && (self.have_same_content)(text.value, first.value)
        };
        if found.iter().all(is_same) {
            return Ok(found.into_iter().map(|text| text.value).collect());
        }
        let names: BTreeSet<&str> = found.iter().map(|text| text.name).collect();
        let message = format!("several texts are called \"{written}\": {}", some_of(names.into_iter()));
        Err(ErrorKind::Invalid.error(message, "write more of the path, or the id"))
    }

    /// The closest name, for a suggestion: tolerates case, a missing extension and typos.
    pub fn nearest(&self, written: &str) -> Option<&'a str> {
        let wanted = last_part(written).to_lowercase();
        let far = wanted.len() / 4;
        let distance = |name: &str| {
            let is_near = wanted.len() <= COMPARED_BYTES_MAX && name.len().abs_diff(wanted.len()) <= far;
            if is_near { strsim::levenshtein(&wanted, name) } else { usize::MAX }
        };
        let all = self.by_end.iter().map(|(end, texts)| {
            let end = end.to_lowercase();
            let without_ending = end.rsplit_once('.').map_or(usize::MAX, |(stem, _)| distance(stem));
            (distance(&end).min(without_ending), texts)
        });
        let (distance, texts) = all.min_by_key(|(distance, _)| *distance)?;
        texts.first().filter(|_| distance <= far).map(|text| text.name)
    }
}

/// The first few, and how many more there are.
pub fn some_of<'a>(names: impl ExactSizeIterator<Item = &'a str>) -> String {
    let more = names.len().saturating_sub(NAMED_MAX);
    let named = names.take(NAMED_MAX).map(|name| format!("\"{name}\"")).collect::<Vec<_>>().join(", ");
    if more == 0 { named } else { format!("{named} and {more} more") }
}
