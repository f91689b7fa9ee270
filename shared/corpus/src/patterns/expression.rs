//! Applies the word rules to the regular expression for one word.

use super::operators::expand;
use super::signs::{is_dropped, is_sign, remedy};
use regex_syntax::ast::{self, Ast, ClassSetItem, Visitor};
use std::ops::Range;
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;
use words::{Mode, WordOptions, as_counted};

struct Literal {
    letter: char,
    bytes: Range<usize>,
    is_in_class: bool,
}

struct Literals(Vec<Literal>);

impl Literals {
    /// The characters that stand for themselves, in order. An invalid expression has none.
    fn of(expression: &str) -> Vec<Literal> {
        let tree = ast::parse::Parser::new().parse(expression).ok();
        tree.and_then(|tree| ast::visit(&tree, Literals(Vec::new())).ok()).unwrap_or_default()
    }

    fn add(&mut self, literal: &ast::Literal, is_in_class: bool) {
        self.0.push(Literal {
            letter: literal.c,
            bytes: literal.span.start.offset..literal.span.end.offset,
            is_in_class,
        });
    }
}

impl Visitor for Literals {
    type Output = Vec<Literal>;
    type Err = ();

    fn finish(self) -> Result<Vec<Literal>, ()> {
        Ok(self.0)
    }

    fn visit_pre(&mut self, node: &Ast) -> Result<(), ()> {
        if let Ast::Literal(literal) = node {
            self.add(literal, false);
        }
        Ok(())
    }

    fn visit_class_set_item_pre(&mut self, item: &ClassSetItem) -> Result<(), ()> {
        if let ClassSetItem::Literal(literal) = item {
            self.add(literal, true);
        }
        Ok(())
    }
}

/// The words of an expression that only lists some, such as `(ship|map)`.
pub fn plain_words(expression: &str) -> Option<Vec<String>> {
    expand(expression).ok().filter(|words| words.iter().all(|word| word.chars().all(char::is_alphabetic)))
}

/// Spells its letters as they are counted: without accents, `cafés?` becomes `cafes?`.
pub fn respelled(mode: Mode, expression: &str) -> String {
    if !mode.is_words() {
        return expression.to_owned();
    }

    // Phones type curly apostrophes, which these word rules make straight.
    let mut expression: String = expression.replace('’', "'").nfc().collect();
    for Literal { letter, bytes, is_in_class } in Literals::of(&expression).into_iter().rev() {
        let counted = if is_combining_mark(letter) {
            // A mark is no word without a letter.
            if as_counted(mode, &format!("x{letter}")) != b"x" {
                continue;
            }
            String::new()
        } else if letter.is_alphabetic() {
            String::from_utf8_lossy(&as_counted(mode, &letter.to_string())).into_owned()
        } else {
            continue;
        };

        if counted.chars().count() == 1 {
            expression.replace_range(bytes, &counted);
        } else if !is_in_class {
            expression.replace_range(bytes, &format!("(?:{counted})"));
        }
    }
    expression
}

/// Says what the word rules keep an expression from matching.
pub fn doubt(mode: Mode, expression: &str, has_forms: bool) -> Option<String> {
    let mut signs = Literals::of(expression).into_iter().filter(|it| !it.is_in_class && is_sign(it.letter));
    if let Some(Literal { letter, .. }) = signs.find(|sign| cannot_match(mode, expression, sign)) {
        return Some(format!(
            "the sign {letter} in “{expression}” cannot match, because the word rules drop it. {}",
            remedy(mode, letter)
        ));
    }
    if !mode.has(WordOptions::CASE) && asks_for_capitals(expression) {
        return Some(format!(
            "“{expression}” matches small letters too. To tell capitals apart, use the mode words,case"
        ));
    }
    if mode.has(WordOptions::NO_NUMBERS) && (expression.starts_with(r"\d") || expression.starts_with("[0-9]"))
    {
        return Some(format!(
            "“{expression}” cannot match a number, because the rule no-numbers drops those"
        ));
    }
    (has_forms && plain_words(expression).is_none())
        .then(|| format!("“{expression}” finds no further word forms"))
}

/// Tries the sign between letters and between digits, unless it begins or ends the word.
fn cannot_match(mode: Mode, expression: &str, sign: &Literal) -> bool {
    let before = expression[..sign.bytes.start].trim_start_matches(['^', '(']);
    let after = expression[sign.bytes.end..].trim_end_matches(['$', ')']);
    let is_optional = after.starts_with(['?', '*']);
    let is_dropped_beside = |filler: &str| {
        let before = if before.chars().all(char::is_alphanumeric) { before } else { filler };
        let after = if after.is_empty() { after } else { filler };
        is_dropped(mode, &format!("{before}{}{after}", sign.letter), sign.letter)
    };
    !is_optional
        && is_dropped_beside("a")
        && (before.ends_with(char::is_alphabetic) && !before.contains('\\') || is_dropped_beside("0"))
}

fn asks_for_capitals(expression: &str) -> bool {
    let has_only_capitals = |class: &str| {
        class.contains('-') && class.contains(char::is_uppercase) && !class.contains(char::is_lowercase)
    };
    let mut classes = expression.split('[').skip(1).filter_map(|rest| rest.split(']').next());
    classes.any(has_only_capitals) || ["{Lu}", ":upper:", "(?-i"].iter().any(|name| expression.contains(name))
}
