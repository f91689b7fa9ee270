//! Decides which elements a page's own style sheets hide.
//!
//! Only unconditional rules with simple selectors, such as `p.note`, can hide an element. Any rule that may apply can show
//! it again, so text is kept when in doubt.

use html5ever::tokenizer::Tag;
use std::collections::{BTreeMap, BTreeSet};

/// The style sheets of one page. With more, none is applied.
pub const BYTES_MAX: usize = 2 << 20;
/// Rules for one class, id or element name. With more, its elements are shown.
const RULES_MAX: usize = 16;

/// The properties that can hide an element, with the value that does.
const PROPERTIES: [(&str, &str); 2] = [("display", "none"), ("visibility", "hidden")];

/// A declaration. The greatest wins the cascade.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Setting {
    is_important: bool,
    specificity: [usize; 3],
    position: usize,
    hides: bool,
}

struct Rule {
    /// What else an element must have: `p`, `.note` or `#top`.
    parts: Vec<String>,
    settings: [Option<Setting>; 2],
}

#[derive(Default)]
pub struct Styles {
    /// By the last part of the selector.
    rules: BTreeMap<String, Vec<Rule>>,
    bytes: usize,
}

impl Styles {
    pub fn add(&mut self, sheet: &str) {
        let mut position = self.bytes;
        self.bytes = self.bytes.saturating_add(sheet.len());
        if self.bytes > BYTES_MAX {
            return self.rules.clear();
        }
        let sheet: String = sheet.split("*/").filter_map(|part| part.split("/*").next()).collect();
        let sheet = sheet.replace("<!--", "").replace("<![CDATA[", "");
        let mut open = Vec::new();
        for piece in sheet.split_inclusive(['{', '}']) {
            position += 1;
            if let Some(prelude) = piece.strip_suffix('{') {
                open.push(prelude.rsplit(';').next().unwrap_or_default().trim());
            } else if let Some(selectors) = open.pop().filter(|_| open.first() != Some(&"@media print")) {
                let is_certain = matches!(open[..], [] | ["@media screen" | "@media all"]);
                let settings = settings(piece.trim_end_matches('}'), position);
                selectors
                    .split(',')
                    .for_each(|selector| self.add_rule(selector.trim(), is_certain, settings));
            }
        }
    }

    fn add_rule(&mut self, selector: &str, is_certain: bool, settings: [Option<Setting>; 2]) {
        let compounds = || selector.rsplit([' ', '\n', '\t', '>', '+', '~']);
        let subject = compounds().next().and_then(|last| last.split([':', '[']).next()).unwrap_or_default();
        let spaced = subject.replace('.', " .").replace('#', " #");
        let mut parts: Vec<String> = spaced.split_whitespace().take(4).map(str::to_owned).collect();
        let may_hide = is_certain && subject == selector && parts.len() < 4;
        let names = compounds().filter(|part| part.starts_with(char::is_alphabetic)).count();
        let specificity = [selector.matches('#').count(), selector.matches(['.', ':', '[']).count(), names];
        let settings = settings
            .map(|own| own.filter(|own| may_hide || !own.hides).map(|own| Setting { specificity, ..own }));
        let is_irrelevant =
            [":hover", ":focus", ":before", ":after"].iter().any(|state| selector.contains(state));
        if let Some(key) = parts.pop().filter(|_| settings != [None; 2] && !is_irrelevant) {
            self.rules.entry(key).or_default().push(Rule { parts, settings });
        }
    }

    pub fn hides(&self, tag: &Tag) -> bool {
        let value = |name| super::attribute(tag, name).unwrap_or_default();
        let mut winners = settings(value("style"), 0);
        let mut own = BTreeSet::new();
        if !self.rules.is_empty() && !winners.iter().flatten().any(|inline| inline.hides) {
            own.extend([tag.name.to_string(), format!("#{}", value("id"))]);
            own.extend(value("class").split_ascii_whitespace().map(|class| format!(".{class}")));
        }
        for rules in own.iter().filter_map(|key| self.rules.get(key)) {
            if rules.len() > RULES_MAX {
                return false;
            }
            for rule in rules.iter().filter(|rule| rule.parts.iter().all(|part| own.contains(part))) {
                winners = [0, 1].map(|at| winners[at].max(rule.settings[at]));
            }
        }
        winners.iter().flatten().any(|winner| winner.hides)
    }
}

/// Parses declarations, with the specificity of a `style` attribute.
fn settings(declarations: &str, position: usize) -> [Option<Setting>; 2] {
    PROPERTIES.map(|(property, hiding)| {
        let mut pairs = declarations.rsplit(';').filter_map(|declaration| declaration.split_once(':'));
        let (_, value) = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case(property))?;
        let hides = value.split('!').next()?.trim().eq_ignore_ascii_case(hiding);
        Some(Setting { is_important: value.contains('!'), specificity: [usize::MAX; 3], position, hides })
    })
}
