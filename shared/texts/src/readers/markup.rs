//! Reader for XML files. The root element selects the rules; an unknown vocabulary is read by its character data, or as records.

mod dialect;
mod elan;
mod header;
mod page;
mod parser;
mod play;
mod prose;
mod records;
mod spacing;
mod svg;
mod translations;
mod ttml;
mod workbook;

use crate::input::decode::Decoded;
use crate::input::unpack::Budget;
use crate::input::{Refusal, Remark};
use crate::readers::sheets;
use crate::readers::turns::Turns;
use crate::records::preview::{Annotations, Tables};
use crate::records::writer::TextWriter;
use crate::records::{FileTexts, Genre, Name, Records};
use dialect::Dialect;
use header::Header;
use parser::{Element, Node, Parser};
use play::Speeches;
use std::io::Read;

/// Columns and the spelling of compounds are looked for in this much of a file, which is more than most novels have.
const SAMPLE_BYTES: usize = 4 << 20;
/// Enough to tell records from prose.
const SHORT_SAMPLE_BYTES: usize = 32 << 10;
/// Annotations are looked for on this many words.
const SAMPLE_WORDS: usize = 200;

struct Document<'a> {
    parser: Parser<'a>,
    root: Element,
    dialect: Dialect,
    /// Its beginning, as markup.
    sample: &'a [u8],
    is_sample: bool,
}

pub fn read(mut output: FileTexts<'_, '_>, mut text: Decoded<'_, impl Read>) -> Result<(), Refusal> {
    let (sample, budget) = (text.peek(SAMPLE_BYTES)?.text, output.budget());
    let mut document = Document::open(text, &sample, false, budget.clone())?;
    let start =
        |bytes: usize| Document::open(&sample[..bytes.min(sample.len())], &sample, true, budget.clone());
    let in_sample = |records: &mut Records<'_>| start(SAMPLE_BYTES)?.records(records);
    let mut notes = Vec::new();
    // Without an element `w`, the whole sample would be parsed in vain.
    let has = |bytes: &[u8]| memchr::memmem::find(&sample, bytes).is_some();
    if document.dialect == Dialect::Tei && (has(b"</w>") || has(b":w>")) {
        let annotations = start(SAMPLE_BYTES).map(Document::annotations).unwrap_or_default();
        notes.extend(annotations.0.first().map(|_| Remark::Annotations));
        output.preview_annotations(|| Ok(annotations))?;
    }

    let is_to_be_speech = output.genre() == Some(Genre::Transcript) && output.column().is_none();
    match document.dialect {
        Dialect::Workbook => {
            return sheets::read(output, |table| workbook::read(&mut document.parser, table));
        }
        Dialect::Translations => {
            return output.one_column(crate::records::SOURCE, |records| document.records(records));
        }
        Dialect::Elan => return output.one_column(elan::TEXT, |records| document.records(records)),
        Dialect::Other if output.column().is_none() => {
            let mut tables = Tables::new(0);
            output.probe_into(None, &mut tables, |records| start(SHORT_SAMPLE_BYTES)?.records(records));
            notes = tables.finish(&[]).first().and_then(records::table_notes).unwrap_or_default();
            if !notes.is_empty() && output.is_preview() {
                return output.records(|records| document.records(records));
            }
        }
        Dialect::Tei
            if output
                .column()
                .is_some_and(|column| start(SAMPLE_BYTES).is_ok_and(|it| it.annotates_words(column))) =>
        {
            let attribute = output.use_column();
            return output.whole(|out| prose::read(document, attribute, out).map(|_| Vec::new()));
        }
        _ if output.column().is_some() && output.finds(in_sample) => {
            return output.records(|records| document.records(records));
        }
        Dialect::Tei
            if is_to_be_speech
                && output.probe(in_sample).columns.iter().any(|name| name == play::SPEECH_COLUMN) =>
        {
            return output.whole(|out| document.speech(out).map(|()| Vec::new()));
        }
        Dialect::Tei | Dialect::Ttml | Dialect::Feed if output.is_preview() && output.column().is_none() => {
            let tables = |records: &mut Records<'_>| {
                let _may_be_cut_off = in_sample(records);
                Ok(())
            };
            return output.either(tables, |out| Ok([document.text(out)?, notes].concat()));
        }
        Dialect::Tei
        | Dialect::Ttml
        | Dialect::Feed
        | Dialect::Wiki
        | Dialect::FictionBook
        | Dialect::Svg
        | Dialect::Page
        | Dialect::Evernote
        | Dialect::Other => {}
    }
    output.whole(|out| Ok(document.text(out)?.into_iter().chain(notes).collect()))
}

impl<'a> Document<'a> {
    /// Reads up to the root element. `text` is UTF-8.
    fn open(
        text: impl Read + 'a,
        sample: &'a [u8],
        is_sample: bool,
        budget: Budget,
    ) -> Result<Document<'a>, Refusal> {
        let mut parser = Parser::new(Box::new(text), budget);
        while let Some(node) = parser.next()? {
            if let Node::Start(root) = node {
                return Ok(Document { parser, dialect: Dialect::of(&root.name), root, sample, is_sample });
            }
        }
        Err(parser::damaged("it has no elements"))
    }

    /// Whether its words have this attribute, such as `lemma`.
    fn annotates_words(mut self, attribute: &Name) -> bool {
        std::iter::from_fn(|| self.parser.next().ok().flatten())
            .any(|node| matches!(node, Node::Start(word) if prose::annotation(&word, attribute).is_some()))
    }

    fn annotations(mut self) -> Annotations {
        let mut found = Annotations::default();
        let words = std::iter::from_fn(|| self.parser.next().ok().flatten()).filter_map(|node| match node {
            Node::Start(element) if element.name == "w" => Some(element),
            _ => None,
        });
        for word in words.take(SAMPLE_WORDS) {
            prose::annotations(&word).for_each(|(name, value)| found.add(name, &value));
        }
        found
    }

    /// A header that is damaged or cut off has no title. The reader of the text then says what is wrong.
    fn header(&self) -> Header {
        if self.dialect != Dialect::Tei {
            return Header::default();
        }
        let mut parser = Parser::new(Box::new(self.sample), self.parser.budget());
        Header::read(&mut parser).unwrap_or_default()
    }

    fn speech(self, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
        out.fields = self.header().fields();
        let mut speeches = Speeches::as_text(out);
        prose::read(self, None, &mut speeches)?;
        speeches.finish()
    }

    fn text(mut self, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
        out.fields = self.header().fields();
        let note = match self.dialect {
            Dialect::Svg => svg::read(&self.root, &mut self.parser, out).map(|()| None)?,
            Dialect::Ttml => ttml::read(&mut self.parser, Turns::as_text(out)).map(|()| None)?,
            Dialect::Page => page::read(&mut self.parser, out).map(|()| None)?,
            Dialect::Tei
            | Dialect::Feed
            | Dialect::Wiki
            | Dialect::FictionBook
            | Dialect::Evernote
            | Dialect::Other => prose::read(self, None, out)?,
            Dialect::Workbook | Dialect::Translations | Dialect::Elan => {
                unreachable!("`read` takes these as tables")
            }
        };
        out.end_line()?;
        Ok(Vec::from_iter(note))
    }

    fn records(mut self, records: &mut Records<'_>) -> Result<(), Refusal> {
        match self.dialect {
            Dialect::Tei => {
                let mut speeches = Speeches::as_records(records, self.header());
                prose::read(self, None, &mut speeches)?;
                speeches.finish()
            }
            Dialect::Ttml => ttml::read(&mut self.parser, Turns::as_records(records)),
            Dialect::Translations => translations::read(&mut self.parser, records),
            Dialect::Elan => elan::read(&mut self.parser, records),
            Dialect::Feed | Dialect::Wiki | Dialect::Other => {
                records::read(&self.root, &mut self.parser, self.is_sample, records)
            }
            Dialect::FictionBook | Dialect::Svg | Dialect::Page | Dialect::Evernote | Dialect::Workbook => {
                Ok(())
            }
        }
    }
}
