//! The standard output: buffered, quiet about a reader that has gone, coloured only where that helps.

use super::failure::Failure;
use serde::Serialize;
use std::fmt;
use std::io::{self, BufWriter, IsTerminal as _, Stdout, Write as _};
use terminal_size::{Width, terminal_size};
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// Of a terminal that does not tell.
const COLUMNS_DEFAULT: usize = 80;

/// Where a command writes its data.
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

    /// Whether a person reads it, and what is written could command the terminal.
    pub fn is_terminal(&self) -> bool {
        io::stdout().is_terminal()
    }

    /// How wide the terminal is. None: a program or a file gets the lines, however long they are.
    pub fn columns(&self) -> Option<usize> {
        let told = || std::env::var("COLUMNS").ok()?.parse().ok().filter(|columns| *columns > 0);
        let columns = || terminal_size().map(|(Width(columns), _)| columns.into()).or_else(told);
        self.is_terminal().then(|| columns().unwrap_or(COLUMNS_DEFAULT))
    }

    /// Whether data is wanted as JSON.
    pub fn is_json(&self) -> bool {
        self.json
    }

    pub fn bytes(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.stdout.write_all(bytes).map_err(Failure::output)
    }

    pub fn line(&mut self, line: impl fmt::Display) -> Result<(), Failure> {
        writeln!(self.stdout, "{line}").map_err(Failure::output)
    }

    /// One object, on lines of its own for a person, on one line for a program.
    pub fn json(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        let text = if io::stdout().is_terminal() {
            serde_json::to_string_pretty(value)
        } else {
            serde_json::to_string(value)
        };
        let text =
            text.map_err(|error| Failure::failed(format!("the answer cannot be written as JSON: {error}")))?;
        self.line(text)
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

/// The same without a newline.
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

/// Text from outside as it can be shown on a terminal: nothing in it moves the cursor, changes colours or the
/// direction of writing.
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

/// The same of a text with lines, which stays one.
pub fn printable_lines(text: &str) -> String {
    text.strip_suffix('\n').unwrap_or(text).split('\n').map(printable).collect::<Vec<_>>().join("\n")
}

/// The beginning of a text that is too wide, with a mark that there is more.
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

/// The end of it.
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

/// About: an emoji may take more columns than its characters do one by one.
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
