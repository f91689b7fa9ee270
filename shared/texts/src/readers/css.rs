//! Applies a document's own style sheets to its elements, to find out which are displayed.
//!
//! Selectors are matched from left to right while the document is streamed: each element records the steps that it has
//! matched, so nothing backtracks. A rule that cannot be decided this way, such as one with `:has()`, can show an element
//! but never hides one.

mod media;
mod properties;
mod selector;
mod syntax;
#[cfg(test)]
mod tests;

pub use properties::{Display, Style};

use crate::input::Refusal;
use base::limits;
use properties::Declarations;
use selector::{Compound, Subject};
use std::collections::{BTreeMap, VecDeque};
use syntax::{cut, split};

/// The work of adding a step, in comparisons.
const STEP_WORK: usize = 32;
/// The names by which an element's children are counted.
const CHILD_NAMES_MAX: usize = 64;

/// Parts of the selectors with which common frameworks hide content until their script runs.
const SHOWN_BY_SCRIPTS: [&str; 4] = ["cloak", ".no-js", ".reveal ", ".impress-"];

/// A compound selector in its context. Selectors that start alike share their steps.
struct Step {
    /// The step to its left, and the combinator between them.
    after: Option<(usize, u8)>,
    compound: Compound,
    declarations: Declarations,
    /// The number of open elements that match it.
    open: usize,
}

/// An open element, with sorted lists of the steps that were matched.
#[derive(Default)]
struct Frame {
    own: Vec<usize>,
    by_last_child: Vec<usize>,
    by_any_child: Vec<usize>,
    children: usize,
    children_by_name: BTreeMap<String, usize>,
    style: Style,
}

impl Frame {
    /// Counts a child, and returns its position among those of its name.
    fn count(&mut self, name: &str) -> usize {
        if let Some(count) = self.children_by_name.get_mut(name) {
            *count += 1;
            return *count;
        }
        if self.children_by_name.len() < CHILD_NAMES_MAX && name.len() <= limits::CSS_SELECTOR_BYTES_MAX {
            self.children_by_name.insert(name.to_owned(), 1);
        }
        1
    }
}

/// The effect of the enclosing rules.
#[derive(Clone, Copy, Default)]
struct Context {
    depth: usize,
    is_uncertain: bool,
    is_layered: bool,
}

#[derive(Default)]
pub struct Styles {
    steps: Vec<Step>,
    by_source: BTreeMap<String, usize>,
    /// Steps by a name that a matching element must have.
    by_key: BTreeMap<String, Vec<usize>>,
    open: VecDeque<Frame>,
    rules: usize,
    selector_bytes: usize,
    has_type_positions: bool,
    /// The work that the input so far still allows.
    credit: u64,
}

impl Styles {
    /// Allows the work for `bytes` more of the document.
    pub fn allow(&mut self, bytes: usize) {
        self.credit += bytes as u64 * limits::CSS_WORK_PER_BYTE_MAX;
    }

    fn charge(&mut self, work: usize) -> Result<(), Refusal> {
        self.credit = self.credit.checked_sub(work as u64).ok_or_else(too_complex)?;
        Ok(())
    }

    /// Adds a style sheet if its `media` query applies.
    pub fn add(&mut self, sheet: &str, media: &str) -> Result<(), Refusal> {
        if !media::applies(media) {
            return Ok(());
        }
        self.add_rules(&syntax::without_comments(sheet), "", Context::default())
    }

    /// `parent` holds the selectors of the enclosing style rule, if there is one.
    fn add_rules(&mut self, mut rest: &str, parent: &str, context: Context) -> Result<(), Refusal> {
        while !rest.is_empty() && context.depth <= limits::CSS_DEPTH_MAX {
            let (prelude, end, after) = cut(rest, b"{;");
            rest = after;
            if end != b'{' {
                continue;
            }
            let (block, _, after) = cut(after, b"}");
            rest = after;
            let mut inner = Context { depth: context.depth + 1, ..context };
            let (name, condition) = syntax::name(prelude.strip_prefix('@').unwrap_or_default());
            match &*name.to_ascii_lowercase() {
                "media" if media::applies(condition) => {}
                "media" if condition.contains("calc(") => inner.is_uncertain = true,
                "supports" if !condition.trim_start().starts_with("not") => {
                    inner.is_uncertain |= condition.contains("(-");
                }
                "layer" => inner.is_layered = true,
                "container" | "scope" => inner.is_uncertain = true,
                "" => inner.is_uncertain |= !parent.is_empty(),
                _ => continue,
            }
            let selectors = if name.is_empty() { prelude } else { parent };
            let declarations = Declarations::parse(block);
            if !declarations.is_empty() {
                self.rules += 1;
                self.charge(selectors.len())?;
                split(selectors, b",").try_for_each(|own| self.add_rule(own, &declarations, inner))?;
            }
            self.add_rules(block, selectors, inner)?;
        }
        Ok(())
    }

    fn add_rule(
        &mut self,
        mut rest: &str,
        declarations: &Declarations,
        mut context: Context,
    ) -> Result<(), Refusal> {
        let (mut after, mut specificity) = (None::<(usize, u8)>, 0);
        if rest.len() > limits::CSS_SELECTOR_BYTES_MAX {
            return Ok(());
        }
        context.is_uncertain |= SHOWN_BY_SCRIPTS.iter().any(|name| rest.contains(name));
        while !rest.is_empty() {
            let (source, combinator, next) = cut(rest, b" >+~");
            rest = next;
            if source.is_empty() {
                after = after.map(|(step, other)| (step, other.max(combinator)));
                continue;
            }
            self.charge(STEP_WORK)?;
            let (previous, before) = after.unwrap_or_default();
            let name = format!("{previous} {before} {source}");
            let at = self.by_source.get(&name).copied().unwrap_or(self.steps.len());
            if at == self.steps.len() {
                let Some(compound) = Compound::parse(source, 0) else { return Ok(()) };
                self.selector_bytes += name.len();
                if self.selector_bytes > limits::CSS_SELECTORS_BYTES_MAX {
                    return Err(too_complex());
                }
                self.has_type_positions |= source.contains("-of-type");
                self.by_source.insert(name, at);
                self.by_key.entry(compound.key.clone()).or_default().push(at);
                self.steps.push(Step { after, compound, declarations: Declarations::default(), open: 0 });
            }
            specificity += self.steps[at].compound.specificity;
            context.is_uncertain |= self.steps[at].compound.is_uncertain;
            after = Some((at, combinator));
        }
        // Without its untested condition, such a selector would show every element.
        if let Some((at, _)) =
            after.filter(|(at, _)| !(context.is_uncertain && self.steps[*at].compound.is_universal()))
        {
            self.steps[at].declarations.merge(&declarations.in_rule(context, specificity, self.rules));
        }
        Ok(())
    }

    /// Opens an element. `defaults` are declarations that any rule overrides.
    pub fn enter(
        &mut self,
        name: &str,
        attributes: &[(&str, &str)],
        defaults: &str,
    ) -> Result<Style, Refusal> {
        let position = self.open.back().map_or(1, |parent| parent.children + 1);
        let position_in_type =
            self.open.back_mut().filter(|_| self.has_type_positions).map_or(1, |parent| parent.count(name));
        let subject = Subject { name, attributes, position, position_in_type };
        let own = if self.steps.is_empty() { Vec::new() } else { self.matching(&subject)? };
        let mut declarations = Declarations::parse(subject.attribute("style").unwrap_or_default());
        if !defaults.is_empty() {
            let lowest = Context { is_layered: true, ..Context::default() };
            declarations.merge(&Declarations::parse(defaults).in_rule(lowest, 0, 0));
        }
        for at in &own {
            self.steps[*at].open += 1;
            declarations.merge(&self.steps[*at].declarations);
        }
        let mut style = declarations.compute(self.current());
        // Pages often hide their whole body until a script has run.
        if matches!(name, "html" | "head" | "body") && !style.is_shown() {
            style = self.current();
        }
        self.open.push_back(Frame { own, style, ..Frame::default() });
        Ok(style)
    }

    fn matching(&mut self, subject: &Subject<'_>) -> Result<Vec<usize>, Refusal> {
        let (mut own, mut work, parent) = (Vec::new(), 0, self.open.back());
        for at in subject.keys().filter_map(|key| self.by_key.get(key)).flatten() {
            let step = &self.steps[*at];
            let is_in_context = step.after.is_none_or(|(previous, combinator)| {
                let steps = match (combinator, parent) {
                    (b'>', Some(parent)) => &parent.own,
                    (b'+', Some(parent)) => &parent.by_last_child,
                    (b'~', Some(parent)) => &parent.by_any_child,
                    _ => return self.steps[previous].open > 0,
                };
                steps.binary_search(&previous).is_ok()
            });
            work += 1;
            if is_in_context && step.compound.matches(subject, &mut work) {
                work += 4;
                own.push(*at);
            }
            if work as u64 > self.credit || own.len() > limits::CSS_MATCHES_MAX {
                return Err(too_complex());
            }
        }
        own.sort_unstable();
        self.charge(work).map(|()| own)
    }

    /// The style of the innermost open element.
    pub fn current(&self) -> Style {
        self.open.back().map(|frame| frame.style).unwrap_or_default()
    }

    /// Closes the innermost open element.
    pub fn leave(&mut self) {
        let Some(Frame { own, .. }) = self.open.pop_back() else { return };
        own.iter().for_each(|at| self.steps[*at].open -= 1);
        let Some(parent) = self.open.back_mut() else { return };
        for step in &own {
            if let Err(at) = parent.by_any_child.binary_search(step)
                && parent.by_any_child.len() < limits::CSS_MATCHES_MAX
            {
                parent.by_any_child.insert(at, *step);
            }
        }
        (parent.by_last_child, parent.children) = (own, parent.children + 1);
    }

    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// Stops tracking the outermost element. If it `stays_open`, it is an ancestor of all that follow.
    pub fn forget_outermost(&mut self, stays_open: bool) {
        if let Some(frame) = self.open.pop_front().filter(|_| !stays_open) {
            frame.own.iter().for_each(|at| self.steps[*at].open -= 1);
        }
    }
}

fn too_complex() -> Refusal {
    Refusal::Unread {
        what: "a document with extremely complex style sheets",
        hint: "open it in a browser, and copy its text",
    }
}
