//! The fast path for JSON Lines: takes one string from a line without building its values.
//!
//! It gives up on every line in which the general parser could find anything else.

use super::may_be_garbled;
use crate::chats;
use crate::records::{Name, Records};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use std::fmt;

/// The top-level key that has held the text so far.
pub fn key(records: &Records<'_>) -> Option<String> {
    let is_plain = |key: &&String| !key.contains('.') && records.wanted.is_some_and(|wanted| wanted.is(key));
    records.columns_read().iter().find(is_plain).cloned()
}

/// Replaces `text` with the string of the member `key`.
pub fn read(line: &[u8], key: &str, wanted: &Name, text: &mut String) -> Option<()> {
    let mut parser = serde_json::Deserializer::from_str(simdutf8::basic::from_utf8(line).ok()?);
    let mut search = Search { key, wanted, text, is_found: false };
    Value { search: &mut search, place: Place::Top }.deserialize(&mut parser).and_then(|()| parser.end()).ok()?;
    // The general parser turns `\b` and `\f` into spaces.
    let is_changed = || memchr::memchr2(0x08, 0x0C, search.text.as_bytes()).is_some() || may_be_garbled(search.text);
    (search.is_found && !is_changed()).then_some(())
}

struct Search<'a> {
    key: &'a str,
    wanted: &'a Name,
    text: &'a mut String,
    is_found: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Place {
    Top,
    Text,
    Member,
    Item,
}

fn give_up<T, E: Error>() -> Result<T, E> {
    Err(E::custom(""))
}

/// Yields the place of a key's value.
struct Key<'a, 'b>(&'a Search<'b>, Place);

impl<'de> DeserializeSeed<'de> for Key<'_, '_> {
    type Value = Place;

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<Place, D::Error> {
        parser.deserialize_str(self)
    }
}

impl Visitor<'_> for Key<'_, '_> {
    type Value = Place;

    fn expecting(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<Place, E> {
        let Key(search, place) = self;
        match key {
            _ if chats::MARKS.contains(&key) => give_up(),
            _ if place == Place::Top && key == search.key && !search.is_found => Ok(Place::Text),
            _ if search.wanted.ends(key) => give_up(),
            _ => Ok(Place::Member),
        }
    }
}

struct Value<'a, 'b> {
    search: &'a mut Search<'b>,
    place: Place,
}

impl<'de> DeserializeSeed<'de> for Value<'_, '_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, parser: D) -> Result<(), D::Error> {
        match self.place {
            Place::Top => parser.deserialize_map(self),
            Place::Text => parser.deserialize_str(self),
            Place::Member | Place::Item => parser.deserialize_any(self),
        }
    }
}

macro_rules! ignore {
    ($($visit:ident($($kind:ty)?)),*) => { $(fn $visit<E>(self $(, _: $kind)?) -> Result<(), E> { Ok(()) })* };
}

impl<'de> Visitor<'de> for Value<'_, '_> {
    type Value = ();

    ignore!(visit_unit(), visit_bool(bool), visit_u64(u64), visit_i64(i64), visit_f64(f64));

    fn expecting(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        Ok(())
    }

    fn visit_str<E>(self, text: &str) -> Result<(), E> {
        if self.place == Place::Text {
            text.clone_into(self.search.text);
            self.search.is_found = true;
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        // A list of lists may be a table with a header.
        if self.place == Place::Item {
            return give_up();
        }
        while items.next_element_seed(Value { search: self.search, place: Place::Item })?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        while let Some(place) = members.next_key_seed(Key(self.search, self.place))? {
            members.next_value_seed(Value { search: self.search, place })?;
        }
        Ok(())
    }
}
