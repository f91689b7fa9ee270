//! The properties that hide text or separate words, and their cascade.

use super::Context;
use super::syntax::split;

#[derive(Clone, Copy, Default, PartialEq)]
pub enum Display {
    #[default]
    Inline,
    Block,
    /// A flex or grid container, whose children are blocks.
    Container,
    None,
}

/// The computed style of an element.
#[derive(Clone, Copy, Default)]
pub struct Style {
    pub display: Display,
    /// Unlike with [`Display::None`], a descendant can be visible again.
    is_invisible: bool,
}

impl Style {
    pub fn is_shown(self) -> bool {
        self.display != Display::None && !self.is_invisible
    }
}

/// The greatest wins the cascade.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
struct Priority {
    is_important: bool,
    wins_by_layer: bool,
    specificity: u64,
    position: usize,
}

/// `display`, `visibility` and `position`, each by its effect.
#[derive(Default)]
pub struct Declarations([Option<(Priority, Display)>; 3]);

impl Declarations {
    /// Gives them the priority of a `style` attribute.
    pub fn parse(block: &str) -> Declarations {
        let mut all = Declarations::default();
        for (name, value) in split(block, b";").filter_map(|own| own.split_once(':')) {
            let is_named = |own: &&str| name.trim_end().eq_ignore_ascii_case(own);
            let Some(at) = ["display", "visibility", "position"].iter().position(is_named) else { continue };
            let effect = match (at, &*value.split('!').next().unwrap_or_default().trim().to_ascii_lowercase())
            {
                (0, "none") | (1, "hidden" | "collapse") => Display::None,
                (0, "flex" | "grid" | "inline-flex" | "inline-grid") => Display::Container,
                (0, "block" | "list-item" | "flow-root" | "table" | "table-row" | "table-cell")
                | (1, "visible" | "initial")
                | (2, "absolute" | "fixed") => Display::Block,
                _ => Display::Inline,
            };
            let is_important = value.contains('!');
            all.set(
                at,
                Priority { is_important, wins_by_layer: true, specificity: u64::MAX, position: 0 },
                effect,
            );
        }
        all
    }

    pub fn is_empty(&self) -> bool {
        self.0 == [None; 3]
    }

    pub(super) fn in_rule(&self, context: Context, specificity: u64, position: usize) -> Declarations {
        Declarations(std::array::from_fn(|at| {
            let (Priority { is_important, .. }, effect) = self.0[at]?;
            let priority = Priority {
                is_important,
                wins_by_layer: context.is_layered == is_important,
                specificity,
                position,
            };
            // An uncertain rule neither hides text nor separates words.
            match (context.is_uncertain, at, effect) {
                (true, _, Display::None) | (true, 2, _) => None,
                (true, 0, _) => Some((priority, Display::Inline)),
                _ => Some((priority, effect)),
            }
        }))
    }

    pub fn merge(&mut self, other: &Declarations) {
        for (at, own) in other.0.iter().enumerate() {
            if let Some((priority, effect)) = own {
                self.set(at, *priority, *effect);
            }
        }
    }

    fn set(&mut self, at: usize, priority: Priority, effect: Display) {
        if self.0[at].is_none_or(|(other, _)| priority >= other) {
            self.0[at] = Some((priority, effect));
        }
    }

    pub fn compute(&self, parent: Style) -> Style {
        let [display, visibility, position] = self.0.map(|own| own.map_or(Display::Inline, |own| own.1));
        let display = match (parent.display, display) {
            (Display::None, _) => Display::None,
            (Display::Container, Display::Inline) => Display::Block,
            (_, Display::Inline) => position,
            _ => display,
        };
        Style {
            display,
            is_invisible: visibility == Display::None || parent.is_invisible && visibility == Display::Inline,
        }
    }
}
