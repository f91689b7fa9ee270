//! Distinguishes the text-based formats by their extension and first lines.
//!
//! The page runs this without loading the readers, so it calls no parser.

use crate::input::bytes::{count, count_if, has, has_start, narrowed};
use crate::input::{Fraction, HEAD_BYTES, Kind, has_extension};
use crate::readers::mail::lines::{after_from, is_header_line, line_end};
use crate::readers::news::Vendor;
use crate::readers::subtitles::captions;
use crate::readers::tagged::dialect::Dialect;
use crate::readers::transcript::Speakers;
use crate::readers::unread;
use std::sync::LazyLock;

/// Of the tokens of a corpus. The others may be identifiers or comments.
const ANNOTATED: Fraction = Fraction(9, 10);
/// A looser test of the same, which needs no parsing. It looks at the first words only.
const WITH_SIGN: Fraction = Fraction(8, 10);
const WORDS_SEEN: usize = 1000;
/// So few words with underscores may be the names of files.
const FEW_WORDS: usize = 5;
/// Formats whose extension is enough.
const EXTENSIONS: [(&str, Kind); 9] = [
    ("html htm xhtml xht shtml", Kind::WebPage),
    ("md markdown mdown mkd rmd qmd rmarkdown", Kind::Markdown),
    ("srt vtt sbv ass ssa lrc", Kind::Subtitles),
    ("eml emlx mbox", Kind::Mail),
    ("ipynb", Kind::Notebook),
    ("tex ltx latex", Kind::Latex),
    ("conllu", Kind::Conllu),
    ("vrt", Kind::Vertical),
    ("po", Kind::Translations),
];

/// Markup that is counted as it is: its name, its extensions, and the starts of lines that reveal it.
const OTHER_MARKUP: [(&str, &str, &str); 18] = [
    ("WARC", "warc", "warc/1."),
    ("reStructuredText", "rst rest", ".. _|.. toctree::|.. note::|.. code-block::"),
    ("AsciiDoc", "adoc asciidoc", ":toc:|[source,"),
    ("Org", "org", "#+title:|#+begin_"),
    ("wiki markup", "wiki mediawiki wikitext dokuwiki creole", "{{infobox|[[category:"),
    ("troff", "man roff troff ms mom mdoc", ".th |.sh |.\\\""),
    ("YAML", "yaml yml", "%yaml"),
    ("TOML", "toml", ""),
    ("BibTeX", "bib", "@article{|@book{"),
    ("RIS", "ris", "ty  - "),
    ("Textile", "textile", ""),
    ("Typst", "typ", ""),
    ("Texinfo", "texi texinfo", "@node "),
    ("PostScript", "ps eps", "%!ps"),
    ("iCalendar or vCard", "ics vcf", "begin:vcalendar|begin:vcard"),
    ("CHAT", "cha", "@participants:"),
    ("Praat's TextGrid format", "textgrid", ""),
    ("SGML or XML", "sgml sgm smi xml", "<doc>|<doc |<text>|<text |<!doctype |<p>"),
];

/// Headers that only mail programs write.
const MAIL_HEADERS: [&str; 6] = [
    "mime-version:",
    "message-id:",
    "return-path:",
    "received: from",
    "received: by",
    "content-type: multipart/",
];

/// The first three bytes of the starts in [`OTHER_MARKUP`], which rule out nearly every line.
static FIRST_BYTES: LazyLock<Vec<[u8; 3]>> = LazyLock::new(|| {
    let starts = OTHER_MARKUP.iter().flat_map(|(.., starts)| starts.split('|'));
    starts.filter_map(|start| start.as_bytes().first_chunk().copied()).collect()
});

/// Folders have thousands of `.txt` files, and no list here has that extension.
fn extension_test(name: &str) -> impl Fn(&str) -> bool {
    let is_txt = name.ends_with(".txt");
    move |extensions| !is_txt && has_extension(name, extensions)
}

pub fn detect(name: &str, head: &[u8]) -> Kind {
    let text = narrowed(head);
    let text = text.trim_ascii_start();
    let root = skip_prolog(text);
    let is = extension_test(name);
    let has_line = |starts| lines(text).any(|line| begins(line, starts));
    if is("xls") && root.starts_with(b"<") && !has(text, b"<Workbook") && !has(text, b":Workbook ") {
        Kind::WebTable
    } else if begins(root, "<!doctype html|<html") {
        Kind::WebPage
    } else if begins(root, "<office:document") {
        if has(text, b"vnd.oasis.opendocument.spreadsheet") { Kind::Spreadsheet } else { Kind::OpenDocument }
    } else if is("mht mhtml") && !text.starts_with(b"<") || is("doc xls htm html") && is_mail(text) {
        Kind::WebArchive
    } else if is_jats(root) {
        Kind::Xml
    } else if let Some((_, kind)) = EXTENSIONS.iter().find(|(extensions, _)| is(extensions)) {
        *kind
    } else if is("csv tsv tab") {
        Kind::Plain
    } else if is_mail(text) {
        Kind::Mail
    } else if is_conllu(text) || is("conll") && is_numbered(text) {
        Kind::Conllu
    } else if is("vert conll") || is_vertical(text) {
        Kind::Vertical
    } else if begins(text, "<?xml") && matches!(root, [] | [b'<', ..])
        || opens(root, "tei tei.2 teicorpus teicorpus.2 fictionbook svg pcgts xliff tmx")
        || begins(root, "<tt xmlns")
        || text.starts_with(b"<") && is("xml nxml tei fb2 svg ttml dfxp rss atom xls xlf xliff tmx eaf enex")
    {
        Kind::Xml
    } else if opens(root, "head body meta table") {
        Kind::WebPage
    } else if text.starts_with(b"WEBVTT") || begins(text, "[script info]") || is("sub") || is_subrip(text) {
        Kind::Subtitles
    } else if is("json jsonl ndjson") || is_json(text) {
        Kind::Json
    } else if begins(text, "\\|%") && has_line("\\documentclass|\\begin{document}") {
        Kind::Latex
    } else if is("pot") && has_line("msgid ") {
        Kind::Translations
    } else if captions::has_times(&crate::input::bytes::lossy(text)) {
        Kind::Subtitles
    } else {
        Kind::Plain
    }
}

/// Names the markup of a file that is read as plain text.
pub fn other_markup(name: &str, head: &[u8]) -> Option<&'static str> {
    let text = narrowed(head);
    let is = extension_test(name);
    let by_name = OTHER_MARKUP.iter().find(|(_, extensions, _)| is(extensions));
    let by_content = || {
        let mut marked = lines(&text)
            .filter(|line| !matches!(line, [_, b'a'..=b'z', ..] if line[0].is_ascii_alphabetic()))
            .filter(|line| {
                line.first_chunk().is_some_and(|start: &[u8; 3]| {
                    FIRST_BYTES.contains(&start.map(|byte| byte.to_ascii_lowercase()))
                })
            });
        marked.find_map(|line| OTHER_MARKUP.iter().find(|(.., starts)| begins(line, starts)))
    };
    // `［＃`, in UTF-8 and in Shift JIS.
    let is_aozora = has(head, "［＃".as_bytes()) || has(head, b"\x81\x6D\x81\x94");
    let by_words = || {
        is_aozora
            .then_some("Aozora Bunko's notation")
            .or(is_tagged(&text).then_some("words with tags, such as ferry_NN"))
    };
    by_name.or_else(by_content).map(|(markup, ..)| *markup).or_else(by_words)
}

/// Whether nearly every word is followed by its part of speech.
fn is_tagged(text: &[u8]) -> bool {
    let words = || text.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let has_tag = |word: &&[u8]| {
        let at = word.iter().rposition(|byte| b"_/".contains(byte)).filter(|at| *at > 0 && word[0] != b'/');
        at.is_some_and(|at| {
            (2..=8).contains(&(word.len() - at))
                && !word[at + 1].is_ascii_digit()
                && !word[at + 2..].contains(&b'.')
        })
    };
    // Counting the signs first rules out prose.
    let gaps = || {
        text.iter()
            .zip(&text[1..])
            .filter(|(byte, next)| (**byte == b' ') & (**next > b' '))
            .take(WORDS_SEEN)
            .count()
    };
    let signs = count_if(text, |byte| (byte == b'_') | (byte == b'/'));
    signs > FEW_WORDS
        && WITH_SIGN.is_exceeded(signs, gaps())
        && text.contains(&b' ')
        && words().count() > FEW_WORDS
        && ANNOTATED.is_exceeded(words().filter(has_tag).count(), words().count())
}

/// Whether this is a journal article, as PubMed Central and publishers mark it up.
fn is_jats(root: &[u8]) -> bool {
    begins(root, "<!doctype article|<pmc-articleset|<!doctype pmc-articleset")
        || opens(root, "article") && has(root, b"<front>")
}

/// What the head of a plain text shows of its records.
#[derive(Clone, Copy)]
pub enum Layout {
    Tagged(Dialect),
    Receipt,
    /// It may be a transcript or an export of articles, which takes a longer sample to decide.
    Undecided,
}

/// `None` for a text that is read as it is. `has_markup` is whether another format has been recognised.
pub fn layout(name: &str, head: &[u8], has_markup: bool) -> Option<Layout> {
    let text = narrowed(head);
    let text = crate::input::bytes::lossy(&text);
    if let Some(dialect) = Dialect::of(name, &text) {
        return Some(Layout::Tagged(dialect));
    }
    if crate::readers::receipt::is_receipt(&text) {
        return Some(Layout::Receipt);
    }

    let is_whole = head.len() < HEAD_BYTES && str::from_utf8(head).is_ok();
    let is_undecided = !has_markup
        && !has_extension(name, "log")
        && (Vendor::may_follow(&text, is_whole)
            || Speakers::may_follow(&text, is_whole)
            || unread::export_in(&text).is_some());
    is_undecided.then_some(Layout::Undecided)
}

/// Whether `text` starts with one of the alternatives, which `|` separates. Ignores case.
fn begins(text: &[u8], starts: &str) -> bool {
    let mut starts = starts.as_bytes().split(|byte| *byte == b'|').filter(|start| !start.is_empty());
    starts.any(|start| has_start(text, start))
}

/// Whether `text` starts with one of these elements and another tag, unlike the line `<Teiko> hello` of a chat.
fn opens(text: &[u8], names: &str) -> bool {
    let Some(tag) = text.strip_prefix(b"<") else { return false };
    let name = tag.split(|byte| b"> \t\r\n:".contains(byte)).next().unwrap_or_default();
    let rest = tag.splitn(2, |byte| *byte == b'>').nth(1);
    names.split(' ').any(|other| name.eq_ignore_ascii_case(other.as_bytes()))
        && rest.is_none_or(|rest| rest.trim_ascii_start().starts_with(b"<"))
}

fn lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut start = 0;
    let ends = memchr::memchr_iter(line_end(text), text).chain([text.len()]);
    ends.map(move |end| text[std::mem::replace(&mut start, end + 1)..end].trim_ascii_end())
}

/// Skips comments and processing instructions.
fn skip_prolog(mut text: &[u8]) -> &[u8] {
    while begins(text, "<?|<!--") {
        let end: &[u8] = if text[1] == b'?' { b"?>" } else { b"-->" };
        let Some(at) = text.windows(end.len()).position(|window| window == end) else { break };
        text = text[at + end.len()..].trim_ascii_start();
    }
    text
}

/// A typed memo also starts with "From:" and "Subject:", so this requires a line that programs write.
fn is_mail(text: &[u8]) -> bool {
    let headers = || {
        let lines = lines(text).skip(usize::from(after_from(text).is_some()));
        lines.take_while(|line| is_header_line(line) || begins(line, " |\t"))
    };
    let is_sent = || {
        after_from(text).is_some()
            || headers().any(|line| begins(line, "content-|x-|newsgroups:|lines:|in-reply-to:"))
    };
    let is_evidence = |line| {
        MAIL_HEADERS.iter().any(|header| has_start(line, header.as_bytes()))
            || has_start(line, b"from:")
                && (is_sent() && line.contains(&b'@') || headers().any(|line| begins(line, "sent:")))
    };
    headers().any(is_evidence) && headers().count() > 1
}

/// Whether the first column numbers the tokens, as in most versions of CoNLL.
fn is_numbered(text: &[u8]) -> bool {
    let mut tokens = lines(text).filter(|line| !line.is_empty() && line[0] != b'#');
    ["1\t", "1\t|2\t"].iter().all(|number| tokens.next().is_some_and(|line| begins(line, number)))
}

fn is_conllu(text: &[u8]) -> bool {
    let first = lines(text).find(|line| !line.is_empty() && line[0] != b'#');
    first.is_some_and(|line| begins(line, "1\t|1-") && count(line.iter(), b'\t') == 9 && has(line, b"\t_"))
}

/// One token per line. Tags or punctuation distinguish it from a word list, and few spaces from a transcript.
fn is_vertical(text: &[u8]) -> bool {
    let is_token =
        |line: &[u8]| line[0] != b'\t' && line.iter().find(|byte| b" \t<".contains(byte)) == Some(&b'\t');
    let tokens = || lines(text).filter(|line| !line.is_empty() && line[0] != b'<');
    text.contains(&b'\t')
        && ANNOTATED.is_exceeded(tokens().filter(|line| is_token(line)).count(), tokens().count())
        && (has(text, b"</s>") || tokens().filter(|line| line.contains(&b' ')).count() * 2 < tokens().count())
        && lines(text).filter(|line| begins(line, "<s>|<s |</s>|.\t")).count() > 1
}

fn is_subrip(text: &[u8]) -> bool {
    let mut lines = lines(text);
    lines.next() == Some(b"1") && lines.next().is_some_and(|line| begins(line, "00:") && has(line, b"-->"))
}

pub fn is_json(text: &[u8]) -> bool {
    let object = text.strip_prefix(b"[").unwrap_or(text).trim_ascii_start().strip_prefix(b"{");
    object.is_some_and(|object| object.trim_ascii_start().starts_with(b"\"") && has(object, b"\":"))
        && !has_bare_words(text)
}

/// Whether there are words outside quotes, as in a log or an essay that only starts with JSON.
fn has_bare_words(text: &[u8]) -> bool {
    let (mut bytes, mut is_quoted) = (text.iter(), false);
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => is_quoted = !is_quoted,
            b'\\' => drop(bytes.next()),
            b'A'.. if !is_quoted && !b"[]{} true false null NaN Infinity E".contains(byte) => return true,
            _ => {}
        }
    }
    false
}
