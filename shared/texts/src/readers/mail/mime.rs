//! Selects and decodes the parts of a MIME message that a mail program displays.
//!
//! `mail_parser` parses the headers. The parts are split here, because mail programs also display messages with badly
//! folded headers, a missing blank line or a footer after the encoded text, and because files hold several messages in a row.

use crate::input::bytes::normalize_newlines;
use crate::input::decode::Decoded;
use crate::input::encoding::{self, DetectedEncoding};
use crate::input::{HEAD_BYTES, Refusal};
use crate::readers::html;
use crate::readers::mail::lines::is_header_line;
use crate::records::writer::TextWriter;
use base::limits;
use encoding_rs::{Encoding, UTF_8};
use mail_parser::{Charset, Encoding as Transfer, Message, MessageParser};
use std::borrow::Cow;

#[derive(Default)]
pub struct Content<'a> {
    pub fields: Vec<(String, String)>,
    /// The number of attachments that may contain text.
    pub attachments: usize,
    bodies: Vec<Body<'a>>,
    parts: usize,
}

struct Body<'a> {
    bytes: Cow<'a, [u8]>,
    charset: String,
    is_html: bool,
    /// Whether a space at the end of a line means that the word continues (RFC 3676).
    joins_lines: bool,
}

impl<'a> Content<'a> {
    pub fn of(message: &'a [u8]) -> Result<Content<'a>, Refusal> {
        let mut content = Content::default();
        let mut message = message.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(message).trim_ascii_start();
        // If files were concatenated, the next message follows the last part.
        loop {
            message = content.add(message, "text/plain", 0)?.trim_ascii_start();
            if !is_header_line(message) {
                return Ok(content);
            }
        }
    }

    /// Returns what follows the part's closing boundary.
    fn add(&mut self, part: &'a [u8], default_type: &str, depth: usize) -> Result<&'a [u8], Refusal> {
        self.parts += 1;
        if self.parts > limits::MAIL_PARTS_MAX {
            let max = format!("{} parts", limits::MAIL_PARTS_MAX);
            return Err(Refusal::TooLarge { what: "e-mail", max });
        }
        if depth > limits::MAIL_DEPTH_MAX {
            return Err(Refusal::damaged("e-mail", "its parts are nested too deeply"));
        }
        let (head, body) = split_headers(part)?;
        let headers = MessageParser::new().parse_headers(&head);
        let headers = headers.as_ref();
        if self.parts == 1 {
            self.fields = headers.map(fields).unwrap_or_default();
        }
        let declared = headers.and_then(|headers| headers.content_type());
        let parameter = |name: &str| declared.and_then(|declared| declared.attribute(name));
        let media_type = declared.and_then(|declared| Some((declared.ctype(), declared.subtype()?)));
        let is_attached = depth > 0
            && headers
                .and_then(|headers| headers.content_disposition())
                .is_some_and(|how| how.is_attachment());
        let transfer = headers.and_then(|headers| headers.root_part().content_transfer_encoding());
        let transfer = transfer.unwrap_or_default().trim().to_ascii_lowercase();
        let (parts, rest) = parameter("boundary")
            .filter(|_| matches!(media_type, Some(("multipart", _))))
            .map(|boundary| split_parts(body, boundary))
            .unwrap_or_default();
        match media_type.or(default_type.split_once('/')).unwrap_or_default() {
            (_, "encrypted" | "pkcs7-mime" | "x-pkcs7-mime") if depth == 0 => {
                let hint = "open it in your mail program, and save it as text";
                return Err(Refusal::Unread { what: "an encrypted or sealed e-mail", hint });
            }
            ("multipart", subtype) if !parts.is_empty() => {
                let before = self.bodies.len();
                for part in parts {
                    self.add(
                        part,
                        if subtype == "digest" { "message/rfc822" } else { "text/plain" },
                        depth + 1,
                    )?;
                    if matches!(subtype, "alternative" | "related") && self.bodies.len() > before {
                        break;
                    }
                }
            }
            ("image" | "audio" | "video", _) => {}
            (_, subtype) if subtype.ends_with("-signature") => {}
            _ if is_attached || transfer.contains("uue") => self.attachments += 1,
            ("message", "rfc822" | "global") if transfer != "base64" => {
                self.add(body, "text/plain", depth + 1)?;
            }
            ("text", subtype @ ("plain" | "html" | "enriched" | "markdown")) | ("multipart", subtype) => {
                let bytes = match transfer.as_str() {
                    "base64" => decode_base64(body).into(),
                    "quoted-printable" => Transfer::QuotedPrintable.decode(body),
                    _ => Cow::Borrowed(body),
                };
                if !bytes.trim_ascii().is_empty() {
                    self.bodies.push(Body {
                        bytes,
                        charset: parameter("charset").unwrap_or_default().to_owned(),
                        is_html: matches!(subtype, "html" | "enriched"),
                        joins_lines: parameter("delsp")
                            .is_some_and(|value| value.eq_ignore_ascii_case("yes")),
                    });
                }
            }
            _ => self.attachments += 1,
        }
        Ok(rest)
    }

    /// Returns the encoding of the first part, or of one that is more doubtful. `specified` applies to the parts that declare none, or UTF-8.
    pub fn write(
        &self,
        specified: Option<&'static Encoding>,
        out: &mut TextWriter<'_>,
    ) -> Result<Option<DetectedEncoding>, Refusal> {
        let mut encodings = Vec::new();
        for (at, body) in self.bodies.iter().enumerate() {
            if at > 0 {
                out.end_record();
            }
            encodings.extend(body.write(specified, out)?);
        }
        Ok(encodings.into_iter().min_by_key(|found| (!found.has_errors, !found.is_doubtful())))
    }
}

impl Body<'_> {
    fn write(
        &self,
        specified: Option<&'static Encoding>,
        out: &mut TextWriter<'_>,
    ) -> Result<Option<DetectedEncoding>, Refusal> {
        let label =
            if encoding::names_ascii(self.charset.as_bytes()) { b"" } else { self.charset.as_bytes() };
        let declared = Encoding::for_label_no_replacement(label);
        // Mail also uses encodings that the web does not, such as UTF-7.
        let converted = Charset::from_label(label)
            .filter(|_| declared.is_none())
            .map(|charset| charset.decode(&self.bytes));
        let declared = declared.or_else(|| self.is_html.then(|| html::declared_encoding(&self.bytes))?);
        let specified = specified.filter(|_| declared.is_none_or(|own| own == UTF_8));
        let mut text = match &converted {
            Some(text) => Decoded::of_text(text.as_bytes()),
            None => {
                encoding::check_nuls(
                    &self.bytes[..self.bytes.len().min(HEAD_BYTES)],
                    specified.or(declared),
                )?;
                Decoded::new(&*self.bytes, specified, declared)
            }
        };

        if self.is_html {
            html::read(&mut text, out)?;
            return Ok(text.found());
        }
        // Whitespace waits for the next text, so that no line end is cut in two.
        let mut held = Vec::new();
        while let Some(piece) = text.next()? {
            let (words, space) = piece.split_at(piece.trim_ascii_end().len());
            if !words.is_empty() {
                held.extend_from_slice(words);
                let lines = normalize_newlines(&held);
                out.push(&if self.joins_lines { lines.replace(" \n", "").into() } else { lines })?;
                held.clear();
            }
            held.extend_from_slice(space);
        }
        out.end_line()?;
        Ok(text.found())
    }
}

fn fields(headers: &Message<'_>) -> Vec<(String, String)> {
    let sender = headers.from().and_then(|from| from.first());
    let sender =
        sender.and_then(|from| from.address().map(str::to_lowercase).or(from.name().map(str::to_owned)));
    let date = headers.date().filter(|date| date.is_valid());
    let date = date.map(|date| format!("{:04}-{:02}-{:02}", date.year, date.month, date.day));
    [("sender", sender.as_deref()), ("date", date.as_deref()), ("subject", headers.subject())]
        .into_iter()
        .filter_map(|(name, value)| {
            Some((name.to_owned(), value?.split_whitespace().collect::<Vec<_>>().join(" ")))
        })
        .filter(|(_, value)| !value.is_empty())
        .collect()
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n')
}

/// Returns the headers, ending with a blank line, and the body. Tolerates badly folded headers and a missing blank line.
fn split_headers(part: &[u8]) -> Result<(Vec<u8>, &[u8]), Refusal> {
    let (mut at, mut end) = (0, 0);
    for line in lines(part) {
        if matches!(line, b"\n" | b"\r\n") || line.starts_with(b"--") || at > limits::MAIL_HEADER_BYTES_MAX {
            break;
        }
        if at == end && (is_header_line(line) || matches!(line[0], b' ' | b'\t')) || is_usual_header(line) {
            end = at + line.len();
        }
        at += line.len();
    }
    if end > limits::MAIL_HEADER_BYTES_MAX {
        return Err(Refusal::TooLarge {
            what: "e-mail",
            max: format!("{} KB of headers", limits::MAIL_HEADER_BYTES_MAX >> 10),
        });
    }
    let (head, body) = part.split_at(end);
    Ok(([head, b"\n\n"].concat(), body.strip_prefix(b"\n").or(body.strip_prefix(b"\r\n")).unwrap_or(body)))
}

/// Distinguishes a header from a line such as `PS: call me`.
fn is_usual_header(line: &[u8]) -> bool {
    let name = line.split(|byte| *byte == b':').next().unwrap_or_default();
    let is_named = |usual: &str| name.eq_ignore_ascii_case(usual.as_bytes());
    is_header_line(line)
        && (name.contains(&b'-') || "from to cc date subject received references".split(' ').any(is_named))
}

fn split_parts<'a>(body: &'a [u8], boundary: &str) -> (Vec<&'a [u8]>, &'a [u8]) {
    let (mut parts, mut start, mut at) = (Vec::new(), None, 0);
    let boundary = boundary.trim_end().as_bytes();
    for line in lines(body) {
        let rest = line.strip_prefix(b"--").and_then(|line| line.strip_prefix(boundary));
        if let Some(rest @ (b"" | b"--")) = rest.map(<[u8]>::trim_ascii) {
            parts.extend(start.or((rest == b"--").then_some(0)).map(|start| &body[start..at]));
            if rest == b"--" || parts.len() > limits::MAIL_PARTS_MAX {
                return (parts, &body[at + line.len()..]);
            }
            start = Some(at + line.len());
        }
        at += line.len();
    }
    parts.extend(start.map(|start| &body[start..]));
    (parts, &[])
}

/// Keeps any plain text after the encoded lines, such as the footer of a mailing list.
fn decode_base64(body: &[u8]) -> Vec<u8> {
    let is_encoded = |line: &&[u8]| {
        line.trim_ascii().iter().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(byte))
    };
    let (encoded, rest) = body.split_at(lines(body).take_while(is_encoded).map(<[u8]>::len).sum());
    let mut bytes = Transfer::Base64.decode(encoded).into_owned();
    if !rest.is_empty() {
        bytes.push(b'\n');
        bytes.extend(rest);
    }
    bytes
}
