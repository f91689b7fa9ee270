//! Reader for RTF, as written by Word, WordPad, TextEdit and LibreOffice.
//!
//! A single pass with a stack of groups interprets the control words that affect characters, encoding or visibility,
//! and ignores all others.

use crate::input::Refusal;
use crate::readers::office::fields::Instructions;
use crate::readers::script::Script;
use crate::records::Break;
use crate::records::writer::TextWriter;
use base::limits;
use encoding_rs::{Encoding, WINDOWS_1252};
use std::collections::BTreeMap;

/// Destinations that are not body text: definitions, metadata, fallbacks, headers and footers.
const HIDDEN: &[&str] = &[
    "fonttbl",
    "colortbl",
    "stylesheet",
    "info",
    "pict",
    "header",
    "headerl",
    "headerr",
    "headerf",
    "footer",
    "footerl",
    "footerr",
    "footerf",
    "listtable",
    "list",
    "listoverridetable",
    "rsidtbl",
    "generator",
    "themedata",
    "colorschememapping",
    "latentstyles",
    "datastore",
    "xmlnstbl",
    "pntext",
    "listtext",
    "bkmkstart",
    "bkmkend",
    "filetbl",
    "revtbl",
    "annotation",
    "atnid",
    "atnauthor",
    "atndate",
    "atnref",
    "ftnsep",
    "ftnsepc",
    "ftncn",
    "aftnsep",
    "aftnsepc",
    "aftncn",
    "tc",
    "xe",
    "nonshppict",
    "shprslt",
    "nonesttables",
    "template",
    "private",
    "userprops",
];

/// The state that a `{ }` group inherits, and that is restored when it closes.
#[derive(Clone, Copy, Default)]
struct Group {
    is_hidden: bool,
    /// Hidden (`\v`) text.
    is_invisible: bool,
    is_deleted: bool,
    is_drop_cap: bool,
    /// Within a field's instructions.
    is_instructions: bool,
    script: Script,
    rise_half_points: i32,
    /// Within a shape or embedded object, of which only the text box or result is shown.
    is_drawing: bool,
    /// Within a footnote or text box, whose words must not join those around it.
    is_apart: bool,
    font: i32,
    /// The number of fallback characters after each `\u` (set by `\uc`).
    skip: usize,
}

struct Reader<'a, 'b> {
    rest: &'a [u8],
    out: &'a mut TextWriter<'b>,
    groups: Vec<Group>,
    group: Group,
    /// Whether the current group has just been opened.
    is_new: bool,
    /// Whether unescaped non-ASCII bytes are UTF-8, as they are after a text editor has changed the file.
    is_utf_8: bool,
    /// Whether this is the font table, from which only the character sets are read.
    is_in_fonts: bool,
    code_page: &'static Encoding,
    fonts: BTreeMap<i32, &'static Encoding>,
    /// Bytes in the current font's encoding, buffered because a character may take several.
    bytes: Vec<u8>,
    /// The number of fallback characters left to skip.
    skipping: usize,
    surrogate: Option<u16>,
    instructions: Instructions,
}

pub fn read(file: &[u8], out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let group = Group { font: -1, skip: 1, ..Group::default() };
    let reader = Reader {
        rest: file,
        out,
        groups: Vec::new(),
        group,
        is_new: false,
        is_utf_8: is_utf_8(file),
        is_in_fonts: false,
        code_page: WINDOWS_1252,
        fonts: BTreeMap::new(),
        bytes: Vec::new(),
        skipping: 0,
        surrogate: None,
        instructions: Instructions::default(),
    };
    reader.read()
}

impl Reader<'_, '_> {
    fn read(mut self) -> Result<(), Refusal> {
        while let Some((&byte, rest)) = self.rest.split_first() {
            let from = std::mem::replace(&mut self.rest, rest);
            match byte {
                b'{' => {
                    if self.groups.len() >= limits::XML_DEPTH_MAX {
                        return Err(Refusal::damaged("RTF document", "its groups are nested too deeply"));
                    }
                    // The fallback for a `\u` ends at either brace.
                    self.skipping = 0;
                    self.groups.push(self.group);
                    self.is_new = true;
                    continue;
                }
                b'}' => {
                    self.flush()?;
                    let Some(group) = self.groups.pop() else { break };
                    if self.group.is_apart && !group.is_apart {
                        self.end_line()?;
                    }
                    if self.group.is_instructions && !group.is_instructions {
                        self.out.push(&self.instructions.take_visible())?;
                    }
                    self.skipping = 0;
                    self.group = group;
                    self.is_in_fonts &= group.is_hidden;
                    // Ignore data after the final brace.
                    if self.groups.is_empty() {
                        break;
                    }
                }
                b'\\' => self.control()?,
                b'\r' | b'\n' => continue,
                0x80.. if self.is_utf_8 => {
                    let letter = from[..from.len().min(4)].utf8_chunks().next();
                    match letter.and_then(|chunk| chunk.valid().chars().next()) {
                        Some(letter) => {
                            self.rest = &from[letter.len_utf8()..];
                            self.letter(letter)?;
                        }
                        None => self.byte(byte),
                    }
                }
                byte => self.byte(byte),
            }
            self.is_new = false;
        }
        self.flush()?;
        match self.groups.is_empty() {
            true => Ok(self.out.end_line()?),
            false => Err(Refusal::damaged("RTF document", "its end is missing")),
        }
    }

    fn control(&mut self) -> Result<(), Refusal> {
        let Some((&first, rest)) = self.rest.split_first() else { return Ok(()) };
        if !first.is_ascii_alphabetic() {
            self.rest = rest;
            return self.symbol(first);
        }
        let letters = self.rest.iter().take_while(|byte| byte.is_ascii_alphabetic()).count();
        let (word, rest) = self.rest.split_at(letters);
        let digits = usize::from(rest.first() == Some(&b'-'));
        let digits = digits + rest[digits..].iter().take_while(|byte| byte.is_ascii_digit()).count();
        let (number, rest) = rest.split_at(digits);
        self.rest = rest.strip_prefix(b" ").unwrap_or(rest);
        let word = std::str::from_utf8(word).unwrap_or_default();
        let number = std::str::from_utf8(number).ok().and_then(|number| number.parse::<i32>().ok());
        self.word(word, number)
    }

    fn symbol(&mut self, symbol: u8) -> Result<(), Refusal> {
        match symbol {
            b'\'' => {
                let digits = self.rest.get(..2).and_then(|digits| std::str::from_utf8(digits).ok());
                let Some(byte) = digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()) else {
                    return Ok(());
                };
                self.rest = &self.rest[2..];
                self.byte(byte);
                Ok(())
            }
            b'\\' | b'{' | b'}' => {
                self.byte(symbol);
                Ok(())
            }
            b'~' => self.letter('\u{A0}'),
            b'-' => self.letter('\u{AD}'),
            b'_' => self.letter('\u{2011}'),
            b'\r' | b'\n' => self.end_line(),
            b'*' => {
                // `\*` marks a destination that readers may ignore. These ones can hold text or captions.
                let known = [&b"\\shppict"[..], b"\\shpinst", b"\\footnote", b"\\fldinst"];
                let is_known = known.iter().any(|name| self.rest.starts_with(name));
                self.group.is_hidden |= self.is_new && !is_known;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn word(&mut self, word: &str, number: Option<i32>) -> Result<(), Refusal> {
        if let Some(letter) = named_letter(word) {
            return self.letter(letter);
        }
        match word {
            "par" if self.group.is_deleted || self.group.is_drop_cap => {}
            "par" | "line" | "sect" | "page" | "column" | "nestrow" => return self.end_line(),
            "row" | "trowd" => {
                if word == "row" {
                    self.end_line()?;
                }
                if self.is_in_body() {
                    self.flush()?;
                    self.out.table_break(Break::Row)?;
                }
            }
            "cell" | "nestcell" => {
                self.flush()?;
                if self.is_in_body() {
                    self.out.end_cell()?;
                }
                return self.end_line();
            }
            "pard" | "dropcapt" => self.group.is_drop_cap = number.is_some_and(|kind| kind > 0),
            "u" => return self.unicode(number.unwrap_or_default()),
            "uc" => self.group.skip = number.unwrap_or(1).clamp(0, 16) as usize,
            "bin" => {
                self.rest = self.rest.get(number.unwrap_or_default().max(0) as usize..).unwrap_or_default()
            }
            "v" => self.format()?.is_invisible = number != Some(0),
            "deleted" | "mvf" => self.format()?.is_deleted = number != Some(0),
            "super" if number != Some(0) => self.format()?.script = Script::Super,
            "sub" if number != Some(0) => self.format()?.script = Script::Sub,
            "super" | "sub" | "nosupersub" => self.format()?.script = Script::Baseline,
            "up" => self.format()?.rise_half_points = number.unwrap_or(6),
            "dn" => self.format()?.rise_half_points = 0,
            "fldinst" => self.format()?.is_instructions = true,
            "plain" => {
                let group = self.format()?;
                (group.is_invisible, group.is_deleted, group.script, group.rise_half_points) =
                    Default::default();
            }
            "ansicpg" => self.code_page = number.and_then(code_page).unwrap_or(self.code_page),
            "mac" => self.code_page = encoding_rs::MACINTOSH,
            "f" => self.format()?.font = number.unwrap_or_default(),
            "fcharset" if self.is_in_fonts => {
                if let Some(encoding) = number.and_then(of_charset) {
                    self.fonts.insert(self.group.font, encoding);
                }
            }
            "fonttbl" => {
                self.is_in_fonts = true;
                self.group.is_hidden = true;
            }
            "shpinst" | "object" => self.group.is_drawing = true,
            "result" => self.group.is_drawing = false,
            "footnote" | "shptxt" => {
                self.end_line()?;
                self.group.is_apart = true;
                self.group.is_drawing = false;
            }
            word if HIDDEN.contains(&word) => self.group.is_hidden = true,
            _ => {}
        }
        Ok(())
    }

    /// Returns the formatting to change, after writing the text that still has the old one.
    fn format(&mut self) -> Result<&mut Group, Refusal> {
        self.flush()?;
        Ok(&mut self.group)
    }

    fn is_in_body(&self) -> bool {
        !self.group.is_hidden && !self.group.is_drawing && !self.group.is_instructions
    }

    fn push(&mut self, text: &str) -> Result<(), Refusal> {
        let script = self.group.script.with_rise(self.group.rise_half_points, text);
        match self.group.is_instructions {
            true => self.instructions.push(text),
            false => self.out.push(&script.apply(text))?,
        }
        Ok(())
    }

    fn is_shown(&self) -> bool {
        !self.group.is_hidden && !self.group.is_invisible && !self.group.is_deleted && !self.group.is_drawing
    }

    /// Adds a byte in the current font's encoding.
    fn byte(&mut self, byte: u8) {
        if self.skipping > 0 {
            self.skipping -= 1;
        } else if self.is_shown() {
            self.surrogate = None;
            self.bytes.push(byte);
        }
    }

    fn letter(&mut self, letter: char) -> Result<(), Refusal> {
        self.flush()?;
        if self.skipping > 0 {
            self.skipping -= 1;
        } else if self.is_shown() {
            self.push(letter.encode_utf8(&mut [0; 4]))?;
        }
        Ok(())
    }

    /// Handles `\u`, whose parameter is a UTF-16 code unit as a signed number.
    fn unicode(&mut self, number: i32) -> Result<(), Refusal> {
        let unit = number as u16;
        self.skipping = 0;
        let letter = match (self.surrogate.take(), unit) {
            (_, 0xD800..0xDC00) => {
                self.surrogate = Some(unit);
                None
            }
            (Some(high), 0xDC00..0xE000) => char::decode_utf16([high, unit]).next().and_then(Result::ok),
            _ => char::from_u32(u32::from(unit)),
        };
        if let Some(letter) = letter {
            self.letter(letter)?;
        }
        self.skipping = self.group.skip;
        Ok(())
    }

    fn end_line(&mut self) -> Result<(), Refusal> {
        self.flush()?;
        if self.is_in_body() {
            self.out.end_line()?;
        }
        Ok(())
    }

    fn flush(&mut self) -> Result<(), Refusal> {
        if !self.bytes.is_empty() {
            let encoding = self.fonts.get(&self.group.font).copied().unwrap_or(self.code_page);
            let bytes = std::mem::take(&mut self.bytes);
            self.push(&encoding.decode_without_bom_handling(&bytes).0)?;
        }
        Ok(())
    }
}

/// Whether most non-ASCII sequences are valid UTF-8. This tolerates corruption; images and other encodings rarely pass.
fn is_utf_8(file: &[u8]) -> bool {
    let (mut valid, mut invalid) = (0, 0);
    for chunk in file.utf8_chunks() {
        valid += chunk.valid().chars().filter(|letter| !letter.is_ascii()).count();
        invalid += usize::from(!chunk.invalid().is_empty());
    }
    valid > invalid
}

/// Maps a Windows code page to its encoding.
pub fn code_page(number: i32) -> Option<&'static Encoding> {
    match number {
        932 => Some(encoding_rs::SHIFT_JIS),
        936 => Some(encoding_rs::GBK),
        949 => Some(encoding_rs::EUC_KR),
        950 => Some(encoding_rs::BIG5),
        866 => Some(encoding_rs::IBM866),
        10007 => Some(encoding_rs::X_MAC_CYRILLIC),
        10000 | 32768 => Some(encoding_rs::MACINTOSH),
        65001 => Some(encoding_rs::UTF_8),
        number => Encoding::for_label(format!("windows-{number}").as_bytes()),
    }
}

/// Maps a Windows character set (`\fcharset`) to its encoding.
fn of_charset(number: i32) -> Option<&'static Encoding> {
    code_page(match number {
        0 => 1252,
        77 => 10000,
        128 => 932,
        129 => 949,
        134 => 936,
        136 => 950,
        161 => 1253,
        162 => 1254,
        163 => 1258,
        177 => 1255,
        178 => 1256,
        186 => 1257,
        204 => 1251,
        222 => 874,
        238 => 1250,
        _ => return None,
    })
}

fn named_letter(word: &str) -> Option<char> {
    Some(match word {
        "tab" | "pmartabql" | "pmartabqc" | "pmartabqr" | "pindtabql" | "pindtabqc" | "pindtabqr" => '\t',
        "emdash" => '—',
        "endash" => '–',
        "lquote" => '‘',
        "rquote" => '’',
        "ldblquote" => '“',
        "rdblquote" => '”',
        "bullet" => '•',
        "emspace" | "enspace" | "qmspace" => ' ',
        "zwj" => '\u{200D}',
        "zwnj" => '\u{200C}',
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::text_of;

    fn check(rtf: &str, expected: &str) {
        assert_eq!(text_of(|out| read(rtf.as_bytes(), out)).unwrap(), expected, "{rtf}");
    }

    #[test]
    fn all_common_encodings_of_letters_are_read() {
        check(r"{\rtf1\ansi\ansicpg1252 caf\'e9 {\b un}forgettable\par}", "café unforgettable\n");
        check(r"{\rtf1\ansi\uc1 \u1055?\u1088?\u1080? na\u239\'efve \u-10179?\u-8694?}", "При naïve 😊\n");
        check(
            r"{\rtf1{\fonttbl{\f0\fcharset0 Arial;}{\f1\fcharset204 Arial Cyr;}}\f1 \'d5\'eb\'e5\'e1 \f0 \'e9}",
            "Хлеб é\n",
        );
        check("{\\rtf1 one\\\ntwo\\~three\\-four}", "one\ntwo\u{A0}three\u{AD}four\n");
    }

    #[test]
    fn a_missing_fallback_takes_nothing_from_another_group() {
        check(r"{\rtf1{caf\u233}s na\u239{ve}}", "cafés naïve\n");
    }

    #[test]
    fn raised_and_lowered_digits_keep_their_position() {
        check(r"{\rtf1 a{\up8 12} {\up8 1990} {\up2 3}}", "a¹² 1990 3\n");
        check(r"{\rtf1 a1{\super 12} H\sub 2\nosupersub O2 1\super st\plain 3}", "a1¹² H₂O2 1st3\n");
    }

    #[test]
    fn only_cells_end_records() {
        check(r"{\rtf1 a\'0bb\cell c\cell\row}", "a\nb\x0B\nc\x0B\n");
    }

    #[test]
    fn deleted_paragraph_marks_and_drop_caps_do_not_split_words() {
        check(r"{\rtf1\dropcapt1 S\par\pard un{\deleted\v0 no\par}flower\par b}", "Sunflower\nb\n");
    }

    #[test]
    fn a_word_with_furigana_is_read() {
        check(r"{\rtf1 a {\field{\*\fldinst{EQ \\o\\ad(\\s\\up 9(むら);}{村)}}{\fldrslt}}}", "a 村\n");
    }

    #[test]
    fn hidden_text_is_skipped() {
        check(
            r"{\rtf1{\info{\title Secret}}{\*\generator Riched20}{\header top}a{\v hidden} b{\field{\*\fldinst HYPERLINK x}{\fldrslt link}}}",
            "a blink\n",
        );
        check(r"{\rtf1 text{\super\chftn{\*\footnote\chftn note}} more}", "text\nnote\n more\n");
        check(r"{\rtf1{\list{\listname no;}}\uc0 a\u-10240 b\u-9216}", "ab\n");
        check(r"{\rtf1{\pict\bin5 {}{}{ }end}", "end\n");
    }

    #[test]
    fn texts_in_drawings_are_shown_once() {
        let shape =
            r"{\shp{\*\shpinst\shpleft1{\sp{\sn name}{\sv no}}{\shptxt\pard box\par}}{\shprslt{\*\do no}no}}";
        check(&format!(r"{{\rtf1 {shape}text\par}}"), "box\ntext\n");
        check(&format!(r"{{\rtf1{{\header {shape}}}text}}"), "text\n");
    }

    #[test]
    fn objects_are_shown_as_their_result() {
        check(r"{\rtf1 a{\object\objemb{\*\objclass Word}{\*\objdata 01}{\result b{\pict 02}}}c}", "abc\n");
    }

    #[test]
    fn the_ignorable_marker_only_applies_at_the_start_of_a_group() {
        check(r"{\rtf1{\f2\*\cs7\cf0 text}{\*\new no}{\nonesttables no}}", "text\n");
    }

    #[test]
    fn unescaped_utf_8_is_decoded() {
        check(r"{\rtf1\ansi\ansicpg1252 café 猫\u233é \'e9}", "café 猫é é\n");
    }

    #[test]
    fn a_document_ends_with_its_last_brace() {
        check("{\\rtf1 text}\nrest{", "text\n");
    }

    #[test]
    fn a_document_that_breaks_off_is_refused() {
        let error = text_of(|out| read(br"{\rtf1 one {\b two", out)).unwrap_err();
        assert!(error.to_string().contains("end is missing"), "{error}");
    }
}
