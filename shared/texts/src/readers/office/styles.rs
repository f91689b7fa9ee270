//! The formatting that affects words and headings, and its inheritance through styles.

use crate::input::Refusal;
use crate::input::unpack::check_size;
use crate::readers::script::Script;
use base::limits;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// What a style or a run sets. `None` inherits.
#[derive(Clone, Copy, Default)]
pub struct Formatting {
    pub hidden: Option<bool>,
    /// Reverses the visibility that would otherwise apply. This is how .doc files usually hide text.
    pub is_toggled: bool,
    pub script: Option<Script>,
    pub rise_half_points: Option<i16>,
    /// From 0. Word uses 9 for body text.
    pub outline_level: Option<u8>,
}

impl Formatting {
    /// Applies this formatting on top of `base`.
    pub fn over(self, base: Formatting) -> Formatting {
        Formatting {
            hidden: self.hidden.or(base.hidden),
            is_toggled: self.is_toggled ^ (self.hidden.is_none() && base.is_toggled),
            script: self.script.or(base.script),
            rise_half_points: self.rise_half_points.or(base.rise_half_points),
            outline_level: self.outline_level.or(base.outline_level),
        }
    }

    /// Raises or lowers the digits of a run.
    pub fn apply(self, text: &str) -> Cow<'_, str> {
        let rise = self.rise_half_points.unwrap_or_default();
        self.script.unwrap_or_default().with_rise(rise.into(), text).apply(text)
    }

    pub fn is_hidden(self) -> bool {
        self.hidden.unwrap_or_default() ^ self.is_toggled
    }
}

#[derive(Default)]
struct Style {
    parent: Option<usize>,
    formatting: Formatting,
}

/// A style sheet. A style may be defined before its parent.
#[derive(Default)]
pub struct Styles {
    positions: BTreeMap<String, usize>,
    styles: Vec<Style>,
    /// The style being defined.
    current: Option<usize>,
    /// Their approximate size in memory. Once it is over the limit, no styles are added and [`Styles::check`] fails.
    bytes: usize,
}

impl Styles {
    /// Starts the definition of a style.
    pub fn define(&mut self, name: &str) {
        self.current = self.position(name);
    }

    pub fn set_parent(&mut self, name: &str) {
        if let Some(at) = self.current {
            self.styles[at].parent = self.position(name);
        }
    }

    pub fn set(&mut self, formatting: Formatting) {
        if let Some(at) = self.current {
            self.styles[at].formatting = formatting.over(self.styles[at].formatting);
        }
    }

    /// A style's formatting, including what it inherits.
    pub fn get(&self, name: &str) -> Formatting {
        std::iter::successors(self.positions.get(name).copied(), |at| self.styles[*at].parent)
            .take(limits::STYLE_DEPTH_MAX)
            .fold(Formatting::default(), |own, at| own.over(self.styles[at].formatting))
    }

    pub fn check(&self) -> Result<(), Refusal> {
        check_size("style sheet", self.bytes, limits::XML_BYTES_MAX)
    }

    fn position(&mut self, name: &str) -> Option<usize> {
        if !self.positions.contains_key(name) && self.check().is_ok() {
            self.bytes += name.len() + size_of::<(String, usize, Style)>();
            self.positions.insert(name.to_owned(), self.styles.len());
            self.styles.push(Style::default());
        }
        self.positions.get(name).copied()
    }
}
