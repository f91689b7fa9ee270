//! Extracts all decoded strings and numbers, without the keys. This is a lexer, so a value of any size is streamed.

use crate::input::decode::Decoded;
use crate::input::{Refusal, Remark};
use crate::records::writer::TextWriter;
use base::limits;
use std::io::{self, Read};

#[derive(Clone, Copy, Default, PartialEq)]
enum State {
    #[default]
    Outside,
    Quoted,
    Escape,
    /// In a line of ordinary text between two records, as in a log.
    Prose,
    /// In `\uXXXX`: the number of digits read, and their value.
    Unit(u8, u16),
}

#[derive(Default)]
struct Lexer {
    state: State,
    /// The open brackets.
    open: Vec<char>,
    is_key: bool,
    may_be_cut: bool,
    previous_unit: u16,
    value: String,
    is_repaired: bool,
}

/// A longer value is passed on in parts.
const VALUE_BYTES_HELD: usize = 64 << 10;

/// A log or a pipe may end within a record, so only a file that `is_named` as JSON must be complete.
pub fn read(
    text: &mut Decoded<'_, impl Read>,
    is_named: bool,
    out: &mut TextWriter<'_>,
) -> Result<Option<Remark>, Refusal> {
    let mut lexer = Lexer { may_be_cut: !is_named, ..Lexer::default() };
    while let Some(piece) = text.next()? {
        for letter in String::from_utf8_lossy(piece).chars() {
            lexer.take(letter, out)?;
        }
        if lexer.value.len() > VALUE_BYTES_HELD {
            lexer.flush(out)?;
        }
    }
    lexer.take('\n', out)?;
    if !is_named || lexer.state == State::Outside && lexer.open.is_empty() {
        lexer.end_value(out)?;
        Ok(lexer.is_repaired.then_some(Remark::Repaired))
    } else {
        Err(Refusal::damaged("JSON file", "a quote or bracket is never closed"))
    }
}

impl Lexer {
    fn take(&mut self, letter: char, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
        match (self.state, letter) {
            (State::Prose, '\n') if self.value.trim_end() == "null" => {
                (self.state, self.value) = (State::Outside, String::new())
            }
            (State::Prose, '\n') => self.end_value(out)?,
            // A line of a log was cut off. Start afresh, or the rest of the file would be misread.
            (State::Quoted, '\n') if self.may_be_cut => {
                self.end_value(out)?;
                (self.open, self.is_key) = (Vec::new(), false);
            }
            (State::Quoted, '\\') => self.state = State::Escape,
            (State::Quoted, '"') => self.end_value(out)?,
            (State::Escape, 'u') => self.state = State::Unit(0, 0),
            (State::Escape, _) => {
                self.value.push(match letter {
                    'n' => '\n',
                    'r' | 't' | 'b' | 'f' => ' ',
                    other => other,
                });
                self.state = State::Quoted;
            }
            (State::Unit(digits, unit), _) => {
                let digit = letter
                    .to_digit(16)
                    .ok_or_else(|| Refusal::damaged("JSON file", "a \\u escape is malformed"))?;
                let unit = unit << 4 | digit as u16;
                self.state = if digits < 3 { State::Unit(digits + 1, unit) } else { State::Quoted };
                if digits == 3 {
                    let previous = std::mem::replace(&mut self.previous_unit, unit);
                    self.value.extend(char::decode_utf16([previous, unit]).last().and_then(Result::ok));
                }
            }
            (State::Outside, '"' | '{' | '}' | '[' | ']' | ',' | ':' | '\0'..=' ') => {
                match self.value.as_str() {
                    "true" | "false" | "null" | "NaN" => self.value.clear(),
                    _ => self.end_value(out)?,
                }
                match letter {
                    '"' => self.state = State::Quoted,
                    '{' | '[' if self.open.len() == limits::XML_DEPTH_MAX => {
                        return Err(Refusal::damaged("JSON file", "its values are nested too deeply"));
                    }
                    '{' | '[' => self.open.push(letter),
                    '}' | ']' => drop(self.open.pop()),
                    _ => {}
                }
                if letter > '"' {
                    self.is_key = letter != ':' && self.open.last() == Some(&'{');
                }
            }
            (State::Outside, _) if self.open.is_empty() && letter.is_alphanumeric() => {
                self.state = State::Prose;
                self.value.push(letter);
            }
            _ => self.value.push(letter),
        }
        Ok(())
    }

    fn flush(&mut self, out: &mut TextWriter<'_>) -> io::Result<()> {
        if !self.is_key {
            self.is_repaired |= super::repair(&mut self.value);
            out.push(&self.value)?;
        }
        self.value.clear();
        Ok(())
    }

    fn end_value(&mut self, out: &mut TextWriter<'_>) -> io::Result<()> {
        self.state = State::Outside;
        self.flush(out)?;
        out.end_record();
        out.end_line()
    }
}
