//! Splits CSS without building tokens. Strings, escapes and brackets hide the separators in them.

/// Returns the trimmed text before the first of `ends`, that byte (0 if there is none), and the text after it.
pub fn cut<'a>(text: &'a str, ends: &[u8]) -> (&'a str, u8, &'a str) {
    let (mut bytes, mut quote, mut depth) = (text.bytes().enumerate(), 0, 0usize);
    while let Some((at, byte)) = bytes.next() {
        match byte {
            b'a'..=b'z' => {}
            b'\\' => drop(bytes.next()),
            _ if quote != 0 => quote = if byte == quote { 0 } else { quote },
            _ if depth == 0 && ends.contains(&byte) => {
                return (text[..at].trim_ascii(), byte, &text[at + 1..]);
            }
            b'"' | b'\'' => quote = byte,
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    (text.trim_ascii(), 0, "")
}

pub fn split<'a>(mut rest: &'a str, ends: &[u8]) -> impl Iterator<Item = &'a str> {
    std::iter::from_fn(move || {
        let (part, _, after) = cut(rest, ends);
        (!std::mem::replace(&mut rest, after).is_empty()).then_some(part)
    })
}

/// Returns the identifier at the start of `text`, without backslashes, and the text after it.
pub fn name(text: &str) -> (String, &str) {
    let (mut name, mut letters) = (String::new(), text.chars());
    loop {
        let rest = letters.as_str();
        match letters.next() {
            Some('\\') => name.extend(letters.next()),
            Some(letter @ ('a'..='z' | 'A'..='Z' | '0'..='9' | '-' | '_' | '\u{80}'..)) => name.push(letter),
            _ => return (name, rest),
        }
    }
}

/// Also turns all whitespace into spaces, and closes a string that is open at the end of its line.
pub fn without_comments(sheet: &str) -> String {
    let (mut text, mut letters, mut quote) = (String::new(), sheet.chars(), None);
    while let Some(letter) = letters.next() {
        match letter {
            '/' if quote.is_none() && letters.as_str().starts_with('*') => {
                letters = letters.as_str()[1..].split_once("*/").unwrap_or_default().1.chars();
                continue;
            }
            '"' | '\'' if quote.is_none_or(|own| own == letter) => quote = quote.xor(Some(letter)),
            '\n' => text.extend(quote.take()),
            _ => {}
        }
        text.push(if letter.is_ascii_whitespace() { ' ' } else { letter });
        if letter == '\\' {
            text.extend(letters.next());
        }
    }
    text.replace("<!--", "")
}

/// Parses a length in pixels. An `em` has the default size.
pub fn pixels(length: &str) -> Option<f32> {
    let number: f32 = length.trim().trim_end_matches(char::is_alphabetic).parse().ok()?;
    Some(if length.contains("em") { number * 16.0 } else { number })
}
