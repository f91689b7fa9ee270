//! Quoting in selections: `"round"="Is 5 > 3, or 2 < 1?"`.
//!
//! Quotes around a value alone are part of it, as they have always been. Those around the field's name turn quoting on.

/// The first characters of the operators.
pub const SIGNS: [char; 4] = ['=', '!', '<', '>'];

/// A condition whose name is in quotes, as its values may be. Inside those, two quotes stand for one.
#[derive(Debug, PartialEq)]
pub struct Quoted<'a> {
    /// That of the field.
    pub name: String,
    /// The operator as it is written.
    pub sign: &'a str,
    /// Bars separate them.
    pub values: Vec<String>,
}

fn take_string(rest: &mut &str) -> Option<String> {
    let mut string = String::new();
    let mut inside = rest.trim_start().strip_prefix('"')?;
    loop {
        let (piece, after) = inside.split_once('"')?;
        string.push_str(piece);
        let Some(more) = after.strip_prefix('"') else {
            *rest = after.trim_start();
            return Some(string);
        };
        string.push('"');
        inside = more;
    }
}

/// A value needs quotes only if it has a separator.
fn take_value(rest: &mut &str) -> Option<String> {
    if rest.trim_start().starts_with('"') {
        return take_string(rest);
    }
    let value;
    (value, *rest) = rest.split_at(rest.find(['|', ',', '&']).unwrap_or(rest.len()));
    Some(value.trim().to_owned())
}

impl<'a> Quoted<'a> {
    /// `None` unless this is all of the text.
    pub fn read(text: &'a str) -> Option<Quoted<'a>> {
        Quoted::at_start(text).filter(|(_, rest)| rest.is_empty()).map(|(quoted, _)| quoted)
    }

    fn at_start(mut rest: &'a str) -> Option<(Quoted<'a>, &'a str)> {
        let name = take_string(&mut rest)?;
        let sign;
        (sign, rest) = rest.split_at(rest.find(|sign| !SIGNS.contains(&sign))?);

        let mut values = vec![take_value(&mut rest)?];
        while let Some(more) = rest.strip_prefix('|') {
            rest = more;
            values.push(take_value(&mut rest)?);
        }
        (!sign.is_empty()).then_some((Quoted { name, sign, values }, rest))
    }
}

/// The position of a condition's operator. A name in quotes may have such signs too.
pub fn operator_at(condition: &str) -> Option<usize> {
    let mut rest = condition;
    if Quoted::read(condition).is_some() {
        take_string(&mut rest);
    }
    Some(condition.len() - rest.len() + rest.find(SIGNS)?)
}

fn is_plain_name(name: &str) -> bool {
    !name.contains(SIGNS) && !name.contains([',', '&'])
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// Writes the condition that compares a field with a bound, with quotes if its name needs them.
pub fn comparison(name: &str, sign: &str, bound: &str) -> String {
    if is_plain_name(name) {
        format!("{name}{sign}{bound}")
    } else {
        format!("{}{sign}{}", quoted(name), quoted(bound))
    }
}

/// Splits at a comma or an ampersand, unless it is in a quoted condition.
pub fn split(selection: &str, separator: char) -> Vec<&str> {
    let mut pieces = Vec::new();
    let mut start = 0;
    let mut rest = selection;
    loop {
        let unquoted = Quoted::at_start(rest).map_or(rest, |(_, after)| after);
        let Some(at) = unquoted.find([',', '&']) else { break };
        let end = selection.len() - unquoted.len() + at;
        if unquoted[at..].starts_with(separator) {
            pieces.push(&selection[start..end]);
            start = end + 1;
        }
        rest = &unquoted[at + 1..];
    }
    pieces.push(&selection[start..]);
    pieces
}

/// Writes the condition that a field has one of these values, with quotes if it needs them.
pub fn equality(name: &str, values: &[&str]) -> String {
    let is_plain =
        |value: &&str| !(value.contains([',', '|']) || value.contains('&') && value.contains(SIGNS));
    if is_plain_name(name) && values.iter().all(is_plain) {
        format!("{name}={}", values.join("|"))
    } else {
        quoted_equality(name, values)
    }
}

/// The same with quotes in any case.
pub fn quoted_equality(name: &str, values: &[&str]) -> String {
    let values: Vec<String> = values.iter().map(|value| quoted(value)).collect();
    format!("{}={}", quoted(name), values.join("|"))
}
