//! Reader for e-mail: each message of a file or mailbox is one text, with its sender, date and subject as fields.
//!
//! A mailbox is streamed, so only one message is in memory at a time.

pub mod lines;
mod mime;

use crate::input::unpack::{LargeFilePermit, check_size};
use crate::input::{Container, Kind, Metadata, Refusal, Remark};
use crate::records::Reader;
use crate::records::writer::TextWriter;
use base::limits;
use lines::{after_from, is_header_line, line_end};
use mime::Content;
use std::io::{BufRead as _, BufReader, Read};

/// Writes the text of a web page that was saved as one file with its pictures (MHTML).
pub fn web_archive(bytes: &[u8], out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    Content::of(bytes)?.write(None, out).map(drop)
}

impl Reader<'_> {
    pub(crate) fn mail(&mut self, name: &str, head: &[u8], file: &mut dyn Read) -> Result<(), Refusal> {
        let mut mailbox = Mailbox {
            file: BufReader::with_capacity(64 << 10, file),
            next: Vec::new(),
            has_separators: false,
            line_end: line_end(head),
        };
        let mut attachments = 0;
        for number in 1..=limits::ARCHIVE_ENTRIES_MAX {
            let message = mailbox.next_message(&mut self.permit)?;
            let is_last = mailbox.next.is_empty();
            if is_last && number == 1 {
                return self.message(
                    (name, self.container()),
                    strip_apple_framing(&message),
                    &mut attachments,
                    true,
                );
            }
            let name = format!("{name}, message {number}");
            match self.message((&name, Container::Archive), &message, &mut attachments, is_last) {
                Err(Refusal::Io(error)) => return Err(error.into()),
                Err(refusal) => self.texts.refused(&name, refusal)?,
                Ok(()) => {}
            }
            if is_last {
                return Ok(());
            }
        }
        Err(Refusal::TooLarge { what: "mailbox", max: format!("{} messages", limits::ARCHIVE_ENTRIES_MAX) })
    }

    /// The last message carries the note about the `attachments` of all.
    fn message(
        &mut self,
        (name, container): (&str, Container),
        message: &[u8],
        attachments: &mut usize,
        is_last: bool,
    ) -> Result<(), Refusal> {
        let content = Content::of(message)?;
        self.texts.begin(name, Kind::Mail, container)?;
        let mut out = TextWriter::new(self.texts);
        let encoding = content.write(self.request.encoding, &mut out)?;
        out.flush()?;
        *attachments += content.attachments;
        let note = (is_last && *attachments > 0).then_some(Remark::Attachments { count: *attachments });
        let unused = if is_last { self.request.unused(false, String::new(), false) } else { Vec::new() };
        Ok(self.texts.end(Metadata {
            encoding,
            notes: note.into_iter().chain(unused).collect(),
            fields: content.fields,
            ..Metadata::default()
        })?)
    }
}

/// Splits an mbox file into messages. Any other file is one message.
struct Mailbox<R> {
    file: BufReader<R>,
    /// The first header line of the next message. Empty at the end of the file.
    next: Vec<u8>,
    has_separators: bool,
    line_end: u8,
}

impl<R: Read> Mailbox<R> {
    /// Takes the buffered lines up to the first that may be a separator, or an escaped one.
    fn copy_ordinary_lines(&mut self, message: &mut Vec<u8>) {
        let buffered = self.file.buffer();
        let from = memchr::memchr_iter(b'F', buffered).find(|at| buffered[*at..].starts_with(b"From"));
        let end = memchr::memrchr(b'\n', &buffered[..from.unwrap_or(buffered.len())]).map_or(0, |at| at + 1);
        message.extend_from_slice(&buffered[..end]);
        self.file.consume(end);
    }

    fn next_message(&mut self, permit: &mut Option<LargeFilePermit>) -> Result<Vec<u8>, Refusal> {
        let (mut message, mut separator) = (std::mem::take(&mut self.next), None);
        loop {
            if self.line_end == b'\n' && separator.is_none() && !message.is_empty() {
                self.copy_ordinary_lines(&mut message);
            }
            let start = message.len();
            check_size("e-mail", start, limits::MAIL_BYTES_MAX as u64)?;
            let left = limits::MAIL_BYTES_MAX - start;
            if start as u64 > limits::SMALL_FILE_BYTES {
                permit.get_or_insert_with(LargeFilePermit::acquire);
            }
            if self.file.by_ref().take(left as u64 + 1).read_until(self.line_end, &mut message)? == 0 {
                return Ok(message);
            }
            if self.line_end == b'\r'
                && let Some(end @ b'\r') = message.last_mut()
            {
                *end = b'\n';
                if self.file.fill_buf()?.starts_with(b"\n") {
                    self.file.consume(1);
                }
            }
            let line = &message[start..];
            if start == 0 && (after_from(line).is_some() || line.trim_ascii().is_empty()) {
                self.has_separators |= after_from(line).is_some();
                message.clear();
            } else if let Some(end) =
                separator.take().filter(|end| is_header_line(line) || has_seconds(&message[*end..start]))
            {
                self.next = message.split_off(start);
                message.truncate(end);
                return Ok(message);
            } else if self.has_separators && is_separator(line) {
                separator = Some(start);
            } else if self.has_separators && line.starts_with(b">From ") {
                message.remove(start);
            }
        }
    }
}

/// `From ben@example.org Mon Jan  1 10:00:00 2024`. Not all programs escape the sentences that start with "From".
fn is_separator(line: &[u8]) -> bool {
    after_from(line).is_some_and(|rest| {
        !rest.trim_ascii().iter().any(|byte| matches!(byte, b' ' | 0xA0))
            || rest.windows(3).any(|time| matches!(time, [b'0'..=b'9', b':', b'0'..=b'9']))
    })
}

/// With a full time, a separator is certain even if no header follows.
fn has_seconds(line: &[u8]) -> bool {
    let marks: Vec<u8> = line.iter().copied().filter(u8::is_ascii_graphic).collect();
    marks.windows(8).any(|time| matches!(time, [b':', _, _, b':', _, _, b'1' | b'2', b'0' | b'9']))
}

/// Apple Mail (.emlx) writes the length of the message before it, and a property list after it.
fn strip_apple_framing(file: &[u8]) -> &[u8] {
    let framed = memchr::memchr(b'\n', file).and_then(|end| {
        let length: usize = std::str::from_utf8(&file[..end]).ok()?.trim().parse().ok()?;
        let rest = &file[end + 1..];
        Some(rest.get(..length).unwrap_or(rest))
    });
    framed.unwrap_or(file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{check, read_all};

    fn multipart(subtype: &str, parts: &[&str]) -> String {
        let parts: String = parts.iter().map(|part| format!("--{subtype}\n{part}\n")).collect();
        format!(
            "From: a@b.example\nContent-Type: multipart/{subtype};\n boundary={subtype}\n\nno\n{parts}--{subtype}--\nno"
        )
    }

    #[test]
    fn messages_do_not_depend_on_where_the_buffer_ends() {
        let file =
            "From a 10:00\nTo: b\n\none\n>From here\nnot From 10:00\n\nFrom b 11:00\nTo: a\n\ntwo\nFro";
        for capacity in 1..=file.len() {
            let file = BufReader::with_capacity(capacity, file.as_bytes());
            let mut mailbox = Mailbox { file, next: Vec::new(), has_separators: false, line_end: b'\n' };
            for expected in ["To: b\n\none\nFrom here\nnot From 10:00\n\n", "To: a\n\ntwo\nFro", ""] {
                assert_eq!(mailbox.next_message(&mut None).unwrap(), expected.as_bytes(), "{capacity}");
            }
        }
    }

    #[test]
    fn each_message_of_a_mailbox_is_a_text_with_fields() {
        let mailbox = "From a Mon Jan  1 10:00:00 2024\nFrom: Ann <Ann@b.example>\nSubject: =?utf-8?q?Caf=C3=A9?=\n\
            Date: 1 Jan 2024 10:00 +0100\n\n>From here\nFrom now on\nPS: yes\n\nFrom - 11:00\nFrom: b@b.example\n\ntwo\n";
        let texts = read_all("Inbox", mailbox.as_bytes()).unwrap();
        assert_eq!(texts.all(), "From here\nFrom now on\nPS: yes\ntwo\n");
        assert_eq!(texts.texts[1].0, "Inbox, message 2");
        let fields = [("sender", "ann@b.example"), ("date", "2024-01-01"), ("subject", "Café")];
        assert_eq!(texts.fields[0], fields.map(|(name, value)| (name.to_owned(), value.to_owned())));
    }

    #[test]
    fn messages_without_headers_or_addresses_are_recognised() {
        check(
            "a.mbox",
            "From a Mon Jun 01 10:00:00 2009\n\nyes\n\n".repeat(2).as_bytes(),
            Kind::Mail,
            "yes\nyes\n",
        );
        check("a.txt", b"From: Ann\nSent: Monday\nSubject: no\n\nyes", Kind::Mail, "yes\n");
    }

    #[test]
    fn bodies_are_decoded() {
        for message in [
            &b"Content-Transfer-Encoding: Base64\r\n\r\ndGhlIGNh\r\nZsOp\r\n"[..],
            b"Content-Type: text/plain; charset=latin1\nContent-Transfer-Encoding: quoted-printable\n\nthe c= \naf=E9",
            b"Content-Transfer-Encoding: quoted-printable\n\nthe=20caf\xC3\xA9",
            b"Content-Type: text/plain; format=flowed; delsp=yes\n\nthe ca \nf\xC3\xA9",
            b"Content-Type: text/plain; charset=utf-7\n\nthe caf+AOk-",
            b"Subject: undeclared\n\nthe caf\xE9",
            b"16  \nTo: a\n\nthe caf\xC3\xA9<plist/>",
        ] {
            check("a.eml", message, Kind::Mail, "the café\n");
        }
    }

    #[test]
    fn one_alternative_is_read_and_attachments_are_reported() {
        let body = multipart("alternative", &["\n ", "Content-Type: text/html\n\n<p>once</p>", "\nonce"]);
        let forwarded = "Content-Type: message/rfc822\n\nSubject: no\n\nforwarded";
        let message = multipart("mixed", &[&body, "Content-Disposition: attachment\n\nno", forwarded]);
        let texts = read_all("1", message.as_bytes()).unwrap();
        assert_eq!(texts.all(), "once\n\x0Bforwarded\n");
        assert_eq!(texts.notes, [Remark::Attachments { count: 1 }]);
    }

    #[test]
    fn a_web_archive_is_read_as_its_page() {
        let parts = ["Content-Type: text/html\n\n<p>page</p>", "Content-Type: text/html\n\nadvertisement"];
        check("a.mht", multipart("related", &parts).as_bytes(), Kind::WebArchive, "page\n");
    }

    #[test]
    fn encrypted_and_oversized_messages_are_refused() {
        for (message, cause) in [
            (multipart("encrypted", &["\nx"]), "encrypted"),
            ("Content-Type: message/rfc822\n\n".repeat(limits::MAIL_DEPTH_MAX + 1), "nested"),
            (multipart("mixed", &["\nx"; limits::MAIL_PARTS_MAX]), "parts"),
            (format!("To:{}", "x".repeat(limits::MAIL_HEADER_BYTES_MAX - 2)), "headers"),
            (format!("To:\n\n{}", "x".repeat(limits::MAIL_BYTES_MAX - 4)), "128 MB"),
        ] {
            let refusal = read_all("a.eml", message.as_bytes()).err().expect(cause).to_string();
            assert!(refusal.contains(cause), "{refusal}");
        }
    }

    #[test]
    fn line_ends_and_no_break_spaces_do_not_change_a_mailbox() {
        let separator = "From a Mon Jun 01 10:00:00 2009\n";
        let mailbox = format!("{separator}From: a@b.example\nTo: c\n\none\n\n{separator}\ntwo\n");
        for (from, to) in [("\n", "\r"), ("\n", "\r\n"), (" ", "\u{A0}"), (" 2", "\u{202F}2")] {
            let texts = read_all("Inbox", mailbox.replace(from, to).as_bytes()).unwrap();
            assert_eq!((texts.texts.len(), &*texts.all()), (2, "one\ntwo\n"), "{to:?}");
        }
        check("a.eml", multipart("mixed", &["\nyes"]).replace('\n', "\r").as_bytes(), Kind::Mail, "yes\n");
    }
}
