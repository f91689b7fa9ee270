//! Terminal output: buffered standard output, colours, and escaping and truncation of untrusted text.

use super::failure::Failure;
use serde::Serialize;
use std::fmt;
use std::io::{self, BufWriter, IsTerminal as _, Stdout, Write as _};
use terminal_size::{Width, terminal_size};
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

const COLUMNS_DEFAULT: usize = 80;

pub struct Output {
    stdout: BufWriter<Stdout>,
    json: bool,
    coloured: bool,
}

impl Output {
    pub fn new(json: bool) -> Output {
        let stdout = io::stdout();
        let coloured = stdout.is_terminal() && colours_are_wanted();
        Output { stdout: BufWriter::with_capacity(64 << 10, stdout), json, coloured }
    }

    /// On a terminal, untrusted text must go through [`printable`].
    pub fn is_terminal(&self) -> bool {
        io::stdout().is_terminal()
    }

    /// The terminal's width. `None` for a pipe or file.
    pub fn columns(&self) -> Option<usize> {
        let told = || std::env::var("COLUMNS").ok()?.parse().ok().filter(|columns| *columns > 0);
        let columns = || terminal_size().map(|(Width(columns), _)| columns.into()).or_else(told);
        self.is_terminal().then(|| columns().unwrap_or(COLUMNS_DEFAULT))
    }

    pub fn is_json(&self) -> bool {
        self.json
    }

    pub fn bytes(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.stdout.write_all(bytes).map_err(Failure::output)
    }

    pub fn line(&mut self, line: impl fmt::Display) -> Result<(), Failure> {
        writeln!(self.stdout, "{line}").map_err(Failure::output)
    }

    /// Writes a value: pretty-printed on a terminal, otherwise on one line.
    pub fn json(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        let write = if self.is_terminal() { serde_json::to_string_pretty } else { serde_json::to_string };
        let unwritable = |error| Failure::failed(format!("the answer cannot be written as JSON: {error}"));
        self.line(write(value).map_err(unwritable)?)
    }

    /// For commands that have no other output: writes the value at once with `--json`, and otherwise nothing.
    pub fn json_if_wanted(&mut self, value: impl serde::Serialize) -> Result<(), Failure> {
        if self.json { self.json(&value).and_then(|()| self.flush()) } else { Ok(()) }
    }

    pub fn flush(&mut self) -> Result<(), Failure> {
        self.stdout.flush().map_err(Failure::output)
    }

    pub fn bold(&self, text: impl fmt::Display) -> String {
        self.painted("1", text)
    }

    pub fn dim(&self, text: impl fmt::Display) -> String {
        self.painted("2", text)
    }

    fn painted(&self, style: &str, text: impl fmt::Display) -> String {
        if self.coloured { format!("\x1b[{style}m{text}\x1b[0m") } else { text.to_string() }
    }
}

/// Writes a line to the standard error. If that is closed, the line is lost.
pub fn message(text: fmt::Arguments<'_>) {
    let _closed = writeln!(io::stderr(), "{text}");
}

/// Like [`message`], without a newline.
pub fn prompt(text: &str) {
    let _closed = write!(io::stderr(), "{text}");
}

pub fn stderr_is_coloured() -> bool {
    io::stderr().is_terminal() && colours_are_wanted()
}

/// See <https://no-color.org>.
fn colours_are_wanted() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
        && std::env::var_os("TERM").is_none_or(|terminal| terminal != "dumb")
}

/// Escapes control characters and bidirectional overrides, so that untrusted text is safe to print on a terminal.
pub fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        let turns_text_around = matches!(c, '\u{061C}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}');
        if c.is_control() || turns_text_around {
            shown.extend(c.escape_unicode());
        } else {
            shown.push(c);
        }
    }
    shown
}

/// Like [`printable`], but keeps line breaks.
pub fn printable_lines(text: &str) -> String {
    text.strip_suffix('\n').unwrap_or(text).split('\n').map(printable).collect::<Vec<_>>().join("\n")
}

/// Truncates a text to its first `columns` columns, with an ellipsis.
pub fn first_columns(text: &str, columns: usize) -> String {
    if text.width() <= columns {
        return text.to_owned();
    }
    let mut cut: String = fitting(text.chars(), columns.saturating_sub(1)).collect();
    while cut.width() >= columns.max(1) {
        cut.pop();
    }
    cut.extend((columns > 0).then_some('…'));
    cut
}

/// Truncates a text to its last `columns` columns, with an ellipsis.
pub fn last_columns(text: &str, columns: usize) -> String {
    if text.width() <= columns {
        return text.to_owned();
    }
    let bytes: usize = fitting(text.chars().rev(), columns.saturating_sub(1)).map(char::len_utf8).sum();
    let mut cut = text[text.len() - bytes..].chars();
    while cut.as_str().width() >= columns.max(1) {
        cut.next();
    }
    format!("{}{}", if columns > 0 { "…" } else { "" }, cut.as_str())
}

/// Approximate: an emoji sequence can be wider than the sum of its characters.
fn fitting(letters: impl Iterator<Item = char>, columns: usize) -> impl Iterator<Item = char> {
    let mut taken = 0;
    letters.take_while(move |letter| {
        taken += letter.width().unwrap_or_default();
        taken <= columns
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_cannot_command_the_terminal() {
        assert_eq!(printable("naïve 中 👍🏽"), "naïve 中 👍🏽");
        assert_eq!(printable("\x1b[31mred\u{202E}"), "\\u{1b}[31mred\\u{202e}");
    }
}
