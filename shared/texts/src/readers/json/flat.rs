//! The fast path for JSON Lines: takes one string from an object without building its values.
//!
//! It gives up on every object in which the general parser could find anything else, or any fault.

use super::{Escapes, is_literal, may_be_garbled};
use crate::records::{Name, Records, messages as chats};

const DEPTH_MAX: usize = 16;
const NEAR_BYTES: usize = 96;

/// The top-level key that has held the text so far.
pub fn key(records: &Records<'_>) -> Option<String> {
    let is_plain = |key: &&String| !key.contains('.') && records.wanted.is_some_and(|wanted| wanted.is(key));
    records.columns_read().iter().find(is_plain).cloned()
}

/// Replaces `text` with the string of the member `key` of the object at the start of `json`. Returns the rest.
pub fn read<'a>(json: &'a str, key: &str, wanted: &Name, text: &mut String) -> Option<&'a str> {
    let mut scanner = Scanner { rest: json, key, wanted, text, is_found: false, keys: 0 };
    scanner.skip(b'{').then(|| scanner.members(0))??;
    scanner.is_found.then_some(scanner.rest)
}

struct Scanner<'a, 'b> {
    rest: &'a str,
    key: &'b str,
    wanted: &'b Name,
    text: &'b mut String,
    is_found: bool,
    keys: usize,
}

impl<'a> Scanner<'a, '_> {
    fn skip(&mut self, sign: u8) -> bool {
        self.rest = self.rest.trim_ascii_start();
        self.rest.strip_prefix(char::from(sign)).map(|rest| self.rest = rest).is_some()
    }

    /// Reads what is between two brackets.
    fn list(&mut self, end: u8, mut item: impl FnMut(&mut Self) -> Option<()>) -> Option<()> {
        while !self.skip(end) {
            item(self)?;
            if !self.skip(b',') {
                return self.skip(end).then_some(());
            }
        }
        Some(())
    }

    fn members(&mut self, depth: usize) -> Option<()> {
        self.list(b'}', |scanner| {
            let key = scanner.skip(b'"').then(|| scanner.up_to_sign())?.filter(|(_, sign)| *sign == b'"')?.0;
            scanner.keys += 1;
            (scanner.skip(b':') && scanner.keys < base::limits::SHEET_COLUMNS_MAX).then_some(())?;
            if depth == 0 && key == scanner.key && !std::mem::replace(&mut scanner.is_found, true) {
                return scanner.skip(b'"').then(|| scanner.text())?;
            }
            (!chats::MARKS.contains(&key) && !scanner.wanted.ends(key))
                .then(|| scanner.value(depth + 1, true))?
        })
    }

    /// A list in a list may be a table with a header.
    fn value(&mut self, depth: usize, may_be_list: bool) -> Option<()> {
        if self.skip(b'"') {
            while self.up_to_sign()?.1 == b'\\' {
                // The general parser reports garbled accents in any string. Their later bytes are in this range.
                Escapes::default()
                    .take(&mut self.rest)
                    .filter(|letter| !matches!(letter, Some('\u{80}'..'\u{C0}')))?;
            }
        } else if depth < DEPTH_MAX && self.skip(b'{') {
            self.members(depth)?;
        } else if may_be_list && self.skip(b'[') {
            self.list(b']', |scanner| scanner.value(depth + 1, false))?;
        } else {
            let literal;
            (literal, self.rest) =
                self.rest.split_at(self.rest.bytes().position(|byte| !super::is_in_literal(byte))?);
            is_literal(literal).then_some(())?;
        }
        Some(())
    }

    /// The text before the next quote or backslash, and that sign.
    #[inline(always)]
    fn up_to_sign(&mut self) -> Option<(&'a str, u8)> {
        let (text, rest) = self.rest.split_at(memchr::memchr2(b'"', b'\\', self.rest.as_bytes())?);
        self.rest = &rest[1..];
        Some((text, rest.as_bytes()[0]))
    }

    fn text(&mut self) -> Option<()> {
        let mut escapes = Escapes::default();
        self.text.clear();
        loop {
            // Escapes are often a line apart. Copying too much and cutting it off has no branch on the distance.
            let sign = match self
                .rest
                .get(..NEAR_BYTES)
                .and_then(|near| Some((near, first_sign(near.as_bytes().try_into().ok()?)?)))
            {
                Some((near, at)) => {
                    self.text.push_str(near);
                    self.text.truncate(self.text.len() - NEAR_BYTES + at);
                    self.rest = &self.rest[at + 1..];
                    near.as_bytes()[at]
                }
                None => self.up_to_sign().inspect(|(plain, _)| self.text.push_str(plain))?.1,
            };
            if sign == b'"' {
                return (!escapes.has_bytes || !may_be_garbled(self.text)).then_some(());
            }
            if let Some(letter) = escapes.take(&mut self.rest)? {
                self.text.push(letter);
            }
        }
    }
}

/// The position of the first quote or backslash. The compiler vectorises this.
#[inline(always)]
fn first_sign(near: &[u8; NEAR_BYTES]) -> Option<usize> {
    let position = |at: usize| if (near[at] == b'"') | (near[at] == b'\\') { at as u8 } else { u8::MAX };
    Some((0..NEAR_BYTES).map(position).fold(u8::MAX, u8::min).into()).filter(|at| *at < NEAR_BYTES)
}

impl Escapes {
    /// Reads what follows a backslash.
    #[inline(always)]
    fn take(&mut self, rest: &mut &str) -> Option<Option<char>> {
        let (sign, after) = rest.split_at_checked(1)?;
        *rest = after;
        if sign != "u" {
            return Some(Some(Escapes::byte(sign.as_bytes()[0]).into()));
        }
        let digits;
        (digits, *rest) = after.split_at_checked(4)?;
        let unit = digits.chars().try_fold(0, |unit, digit| Some(unit << 4 | digit.to_digit(16)? as u16))?;
        Some(self.unit(unit))
    }
}
