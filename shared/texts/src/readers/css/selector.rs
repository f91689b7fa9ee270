//! Compound selectors, such as `p.note:not([lang])`, which test a single element.

use super::syntax::{cut, name, split};
use base::limits;

/// The specificity of a class. That of an element's name is 1, and that of an id the square of this.
const CLASS: u64 = 1 << 16;

/// The element that is tested.
pub struct Subject<'a> {
    pub name: &'a str,
    pub attributes: &'a [(&'a str, &'a str)],
    /// Among its siblings, from 1.
    pub position: usize,
    /// Among its siblings of the same name, from 1.
    pub position_in_type: usize,
}

impl Subject<'_> {
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|own| own.0 == name).map(|own| own.1)
    }

    /// Includes the key of every compound that matches.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        let classes = self.attribute("class").unwrap_or_default().split_ascii_whitespace();
        classes
            .chain(["", self.name])
            .chain(self.attribute("id"))
            .chain(self.attributes.iter().map(|own| own.0))
    }
}

enum Test {
    Name(String),
    Attribute {
        name: String,
        operator: u8,
        value: String,
    },
    /// `:nth-child(an+b)` or `:nth-of-type(an+b)`.
    Position {
        step: i32,
        first: i32,
        is_in_type: bool,
    },
    AnyOf {
        compounds: Vec<Compound>,
        is_negated: bool,
    },
    Never,
}

#[derive(Default)]
pub struct Compound {
    tests: Vec<Test>,
    /// An id, a class, or the name of an element or attribute that it requires. May be empty.
    pub key: String,
    pub specificity: u64,
    /// Whether it has a condition that is not tested.
    pub is_uncertain: bool,
}

impl Compound {
    pub fn parse(source: &str, depth: usize) -> Option<Compound> {
        let (element, mut rest) = name(source.trim_start_matches(['*', '&']));
        let mut own = Compound { key: element.to_ascii_lowercase(), ..Compound::default() };
        if !element.is_empty() {
            (own.tests, own.specificity) = (vec![Test::Name(own.key.clone())], 1);
        }
        while !rest.is_empty() {
            let (mark, after) = rest.split_at_checked(1)?;
            let (word, after) = name(after.trim_start());
            let mut argument = "";
            rest = after;
            if mark == "[" || after.starts_with('(') {
                (argument, _, rest) = cut(after.strip_prefix('(').unwrap_or(after), b"])");
            }
            own.specificity += if mark == "#" { CLASS * CLASS } else { CLASS };
            if matches!(mark, "." | "#") || mark == "[" && own.key.is_empty() {
                own.key.clone_from(&word);
            }
            let test = match mark {
                "." => Some(Test::Attribute { name: "class".into(), operator: b'~', value: word }),
                "#" => Some(Test::Attribute { name: "id".into(), operator: b'=', value: word }),
                "[" => {
                    let value = argument.split_once('=').unwrap_or_default().1.trim_end_matches(" i");
                    let value = value.trim().trim_matches(['"', '\'']).replace('\\', "");
                    Some(Test::Attribute {
                        name: word,
                        operator: argument.bytes().next().unwrap_or(0),
                        value,
                    })
                }
                ":" => own.pseudo_class(word, argument, depth),
                _ => return None,
            };
            own.is_uncertain |= test.is_none();
            own.tests.extend(test);
        }
        // Pseudo-elements and states such as `:hover` are common, and would be tested in vain.
        (depth > 0 || !own.tests.iter().any(|test| matches!(test, Test::Never))).then_some(own)
    }

    /// Returns `None` if the start tags so far cannot decide it.
    fn pseudo_class(&mut self, name: String, argument: &str, depth: usize) -> Option<Test> {
        let is_in_type = name.ends_with("-type");
        Some(match &*name {
            "not" | "is" | "where" if depth < limits::CSS_DEPTH_MAX => {
                let parse = |source| Compound::parse(source, depth + 1).filter(|own| !own.is_uncertain);
                let compounds: Vec<Compound> = split(argument, b",").map(parse).collect::<Option<_>>()?;
                let greatest = compounds.iter().map(|own| own.specificity).max().filter(|_| name != "where");
                self.specificity = self.specificity - CLASS + greatest.unwrap_or(0);
                Test::AnyOf { compounds, is_negated: name == "not" }
            }
            "root" => Test::Name("html".into()),
            "first-child" | "first-of-type" => Test::Position { step: 0, first: 1, is_in_type },
            "nth-child" | "nth-of-type" => {
                let formula = argument.replace(' ', "").replace("odd", "2n+1").replace("even", "2n");
                let (step, first) = formula.split_once('n').unwrap_or(("0", &formula));
                let step = step.parse().unwrap_or(if step == "-" { -1 } else { 1 });
                Test::Position {
                    step,
                    is_in_type,
                    first: if first.is_empty() { 0 } else { first.parse().ok()? },
                }
            }
            "checked" | "disabled" | "required" | "open" => {
                Test::Attribute { name, operator: 0, value: String::new() }
            }
            "link" | "any-link" => Test::Attribute { name: "href".into(), operator: 0, value: String::new() },
            "defined" | "enabled" | "valid" => return None,
            _ if !argument.is_empty() || name.ends_with("-child") || is_in_type => return None,
            _ => Test::Never,
        })
    }

    pub fn is_universal(&self) -> bool {
        self.tests.is_empty()
    }

    /// Adds the comparisons that it takes to `work`.
    pub fn matches(&self, subject: &Subject<'_>, work: &mut usize) -> bool {
        self.tests.iter().all(|test| {
            *work += 1;
            match test {
                Test::Name(name) => name == subject.name,
                Test::Attribute { name, operator, value } => {
                    let own = subject.attribute(name);
                    *work += (subject.attributes.len() + own.map_or(0, str::len)) / 4;
                    own.is_some_and(|own| match operator {
                        b'=' => own == value,
                        b'~' => own.split_ascii_whitespace().any(|word| word == value),
                        b'^' => own.starts_with(value.as_str()),
                        b'$' => own.ends_with(value.as_str()),
                        b'*' => own.contains(value.as_str()),
                        b'|' => own == value || own.split('-').next() == Some(value),
                        _ => true,
                    })
                }
                Test::Position { step, first, is_in_type } => {
                    let position = if *is_in_type { subject.position_in_type } else { subject.position };
                    let (step, distance) = (i64::from(*step), position as i64 - i64::from(*first));
                    distance == 0 || distance.signum() == step.signum() && distance % step == 0
                }
                Test::AnyOf { compounds, is_negated } => {
                    compounds.iter().any(|own| own.matches(subject, work)) != *is_negated
                }
                Test::Never => false,
            }
        })
    }
}
