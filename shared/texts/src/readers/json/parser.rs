//! Parses JSON into records. Only one record is in memory at a time, even if a single object wraps them all.

use super::{Escapes, LITERAL_BYTES_MAX, data_frames, flat, is_in_literal, is_literal, repair};
use crate::input::refusal::unwrapped;
use crate::input::{Refusal, Remark};
use crate::records::{BLOCK_BYTES, Records, Tree, Value};
use base::limits;
use std::io::{self, BufRead, Read};

/// `text` is UTF-8. A sample may end anywhere, and has the records up to there.
pub fn read_records(mut text: impl Read, is_sample: bool, records: &mut Records<'_>) -> Result<(), Refusal> {
    let text = Input { source: &mut text, buffer: Vec::new(), done: 0, has_blocks: false, failure: None };
    let (mut parser, mut is_first) = (Parser { text, tree: Tree::new(records), is_sample }, true);
    while parser.peek()?.is_some() {
        parser.top_value(std::mem::take(&mut is_first))?;
        let Parser { text: Input { source, buffer, done, has_blocks, failure }, tree, .. } = &mut parser;
        if *has_blocks && tree.is_independent() {
            buffer.drain(..std::mem::take(done));
            let key = flat::key(tree.records);
            let cut = |text: &[u8]| memchr::memmem::rfind(text, b"\n{").map(|at| at + 1);
            let parse =
                move |block: &[u8], records: &mut Records<'_>| read_block(block, key.as_deref(), records);
            *failure =
                tree.records.read_blocks((buffer, *source), cut, parse, |count| tree.count += count)?;
            *has_blocks = false;
        }
    }
    Ok(())
}

/// Returns the number of records.
fn read_block(text: &[u8], key: Option<&str>, records: &mut Records<'_>) -> Option<usize> {
    let wanted = records.wanted?;
    let (mut parser, mut cell) = (Parser { text, tree: Tree::new(records), is_sample: false }, String::new());
    let valid = simdutf8::basic::from_utf8(text).ok().zip(key);
    while parser.peek().ok()?.is_some() {
        let rest = valid.and_then(|(valid, key)| {
            flat::read(valid.get(text.len() - parser.text.len()..)?, key, wanted, &mut cell)
        });
        match rest {
            Some(rest) => {
                (parser.text, parser.tree.count) = (rest.as_bytes(), parser.tree.count + 1);
                parser.tree.records.text(&cell).and_then(|()| parser.end_top_value()).ok()?;
            }
            None => parser.top_value(false).ok().filter(|()| parser.tree.is_independent())?,
        }
    }
    Some(parser.tree.count)
}

/// A buffered reader that can lend its buffer.
struct Input<'a> {
    source: &'a mut dyn Read,
    buffer: Vec<u8>,
    done: usize,
    /// Whether the buffer was filled from a long text. What comes back from failed blocks is not tried again.
    has_blocks: bool,
    /// What the source reported after the buffer.
    failure: Option<io::Error>,
}

impl Input<'_> {
    #[cold]
    fn refill(&mut self) -> io::Result<()> {
        self.failure.take().map_or(Ok(()), Err)?;
        self.buffer.clear();
        self.done = 0;
        self.has_blocks = self.source.take(BLOCK_BYTES as u64).read_to_end(&mut self.buffer)? == BLOCK_BYTES;
        Ok(())
    }
}

impl Read for Input<'_> {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        self.fill_buf()?.read(room).inspect(|bytes| self.done += bytes)
    }
}

impl BufRead for Input<'_> {
    #[inline]
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        if self.done == self.buffer.len() {
            self.refill()?;
        }
        Ok(&self.buffer[self.done..])
    }

    fn consume(&mut self, bytes: usize) {
        self.done += bytes;
    }
}

struct Parser<'a, 'b, R> {
    text: R,
    tree: Tree<'a, 'b>,
    is_sample: bool,
}

impl<R: BufRead> Parser<'_, '_, R> {
    fn top_value(&mut self, is_first: bool) -> Result<(), Refusal> {
        let value = self.value("", 0)?;
        let is_only = is_first && self.peek()?.is_none();
        self.tree.take("", if is_only { data_frames::as_records(value) } else { value })?;
        self.tree.bytes = 0;
        self.end_top_value()
    }

    /// Scripts end with a semicolon, and some programs put a comma after each line.
    fn end_top_value(&mut self) -> Result<(), Refusal> {
        if matches!(self.peek()?, Some(b',' | b';')) {
            self.text.consume(1);
        }
        Ok(())
    }

    fn malformed(&self) -> Refusal {
        Refusal::damaged("JSON file", format!("record {} is malformed or incomplete", self.tree.count + 1))
    }

    /// The next byte after whitespace, and after the byte order mark of a file that was appended.
    fn peek(&mut self) -> Result<Option<u8>, Refusal> {
        loop {
            let buffer = self.text.fill_buf().map_err(unwrapped)?;
            let blanks =
                buffer.iter().take_while(|byte| matches!(byte, 0..=b' ' | 0xEF | 0xBB | 0xBF)).count();
            let next = buffer.get(blanks).copied();
            self.text.consume(blanks);
            if next.is_some() || blanks == 0 {
                return Ok(next);
            }
        }
    }

    fn byte(&mut self) -> Result<Option<u8>, Refusal> {
        let byte = self.text.fill_buf().map_err(unwrapped)?.first().copied();
        self.text.consume(byte.is_some().into());
        Ok(byte)
    }

    fn value(&mut self, path: &str, depth: usize) -> Result<Value, Refusal> {
        if depth > limits::XML_DEPTH_MAX {
            return Err(Refusal::damaged("JSON file", "its values are nested too deeply"));
        }
        self.tree.charge(0)?;
        match self.peek()? {
            Some(b'"') => self.string().map(Value::Text),
            Some(b'{') => self.object(path, depth),
            Some(b'[') => self.list(path, depth),
            _ => self.literal().map(Value::Text),
        }
    }

    /// Moves past the opening bracket or a comma, and returns whether another item follows.
    fn has_next(&mut self, separator: u8, end: u8) -> Result<bool, Refusal> {
        let is_separated = self.peek()? == Some(separator);
        self.text.consume(is_separated.into());
        match self.peek()? {
            Some(next) if next == end => self.byte().map(|_| false),
            Some(_) if is_separated => Ok(true),
            None if self.is_sample => Ok(false),
            _ => Err(self.malformed()),
        }
    }

    fn object(&mut self, path: &str, depth: usize) -> Result<Value, Refusal> {
        let mut members = Vec::new();
        while self.has_next(if members.is_empty() { b'{' } else { b',' }, b'}')? {
            let key = if self.peek()? == Some(b'"') { self.string()? } else { return Err(self.malformed()) };
            match self.peek()? {
                Some(b':') => self.text.consume(1),
                None if self.is_sample => break,
                _ => return Err(self.malformed()),
            }
            let is_container = matches!(self.peek()?, Some(b'{' | b'['));
            let value =
                self.value(&if is_container { Tree::join(path, &key) } else { String::new() }, depth + 1)?;
            members.push((key, value));
        }
        Ok(Value::Object(members))
    }

    fn list(&mut self, path: &str, depth: usize) -> Result<Value, Refusal> {
        let (mut items, start, mut is_streamed, mut separator) = (Vec::new(), self.tree.bytes, false, b'[');
        while self.has_next(std::mem::replace(&mut separator, b','), b']')? {
            let item = self.value(path, depth + 1)?;
            is_streamed |= item.as_str().is_none() && (depth == 0 || self.tree.is_too_long(path, start));
            items.push(item);
            if is_streamed {
                items.drain(..).try_for_each(|item| self.tree.take(path, item))?;
                self.tree.bytes = start;
            }
        }
        if depth == 0 {
            items.drain(..).try_for_each(|item| self.tree.take(path, item))?;
            return Ok(Value::Object(Vec::new()));
        }
        Ok(Value::List(items))
    }

    /// A number as it is written, or a truth value. A missing value is empty.
    fn literal(&mut self) -> Result<String, Refusal> {
        let mut literal = String::new();
        while let Some(&byte) = self.text.fill_buf().map_err(unwrapped)?.first()
            && is_in_literal(byte)
            && literal.len() < LITERAL_BYTES_MAX
        {
            literal.push(byte.into());
            self.text.consume(1);
        }
        self.tree.bytes += literal.len();
        match &*literal {
            "null" | "NaN" => Ok(String::new()),
            _ if is_literal(&literal) || self.is_sample && self.peek()?.is_none() => Ok(literal),
            _ => Err(self.malformed()),
        }
    }

    fn string(&mut self) -> Result<String, Refusal> {
        self.text.consume(1);
        let (mut bytes, mut escapes) = (Vec::new(), Escapes::default());
        loop {
            let buffer = self.text.fill_buf().map_err(unwrapped)?;
            let end = memchr::memchr2(b'"', b'\\', buffer);
            let plain = end.unwrap_or(buffer.len());
            bytes.extend_from_slice(&buffer[..plain]);
            self.text.consume(plain);
            self.tree.bytes += plain + 1;
            if end.is_none() && plain > 0 || bytes.len() as u64 > limits::SMALL_FILE_BYTES {
                self.tree.check()?;
            }
            if end.is_none() && plain > 0 {
                continue;
            }
            let escape = match self.byte()? {
                Some(b'"') => break,
                _ => self.byte()?,
            };
            match escape {
                Some(b'u') => {
                    let letter = escapes.unit(self.unit()?);
                    letter.inspect(|letter| bytes.extend(letter.encode_utf8(&mut [0; 4]).bytes()));
                    self.tree.bytes += 3;
                }
                Some(sign) => bytes.push(Escapes::byte(sign)),
                None if self.is_sample => break,
                None => return Err(self.malformed()),
            }
        }
        let mut text =
            String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into());
        if escapes.has_bytes && repair(&mut text) {
            self.tree.records.note(Remark::Repaired);
        }
        Ok(text)
    }

    fn unit(&mut self) -> Result<u16, Refusal> {
        (0..4).try_fold(0, |unit, _| match self.byte()?.map(|digit| char::from(digit).to_digit(16)) {
            Some(Some(digit)) => Ok(unit << 4 | digit as u16),
            None if self.is_sample => Ok(0x20),
            _ => Err(self.malformed()),
        })
    }
}
