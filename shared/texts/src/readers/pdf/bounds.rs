//! Applies our limits to the work of hayro, before it begins.
//!
//! hayro bounds its recursion, but neither the size of a decoded stream nor the number of instructions. It cannot be
//! interrupted, either, so both are measured in advance.

use super::WHAT;
use crate::input::Refusal;
use crate::input::unpack::Budget;
use base::limits;
use flate2::read::{DeflateDecoder, ZlibDecoder};
use hayro_interpret::hayro_syntax::content::TypedIter;
use hayro_interpret::hayro_syntax::content::ops::TypedInstruction;
use hayro_interpret::hayro_syntax::object::{
    Array, Dict, FromBytes as _, Name, Object, ObjectIdentifier, Stream,
};
use hayro_interpret::hayro_syntax::page::{Page, Resources};
use hayro_interpret::hayro_syntax::{Filter, Pdf};
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::rc::Rc;

/// hayro skips the forms that are nested more deeply.
const FORM_DEPTH_MAX: usize = 50;

/// Drawing a form takes about as long as this many bytes of instructions, even if it is empty.
const DRAW_COST: u64 = 1 << 10;

/// Checks the streams that hayro decodes as soon as it opens a file: those of objects and of cross-references.
pub fn check_file(file: &[u8], budget: &Budget) -> Result<(), Refusal> {
    let starts: Vec<usize> = memchr::memmem::find_iter(file, b" obj").map(|at| at + 4).collect();
    let ends = starts.iter().copied().skip(1).chain([file.len()]);
    let objects = starts.iter().zip(ends).map(|(start, end)| file[*start..end].trim_ascii_start());
    let streams = objects.filter_map(Stream::from_bytes).filter(|stream| is_structure(stream.dict()));
    streams.into_iter().try_for_each(|stream| check_stream(&stream, budget))
}

/// Checks the other streams, and then how much the pages draw.
pub fn check_document(pdf: &Pdf, budget: &Budget) -> Result<(), Refusal> {
    for object in pdf.objects() {
        if let Object::Stream(stream) = object
            && !is_structure(stream.dict())
            && !is_never_decoded(stream.dict())
        {
            check_stream(&stream, budget)?;
        }
    }
    let mut drawing = Drawing::default();
    pdf.pages().iter().try_for_each(|page| drawing.page(page))
}

fn is_structure(stream: &Dict<'_>) -> bool {
    stream.contains_key("First") || stream.contains_key("W")
}

/// Pictures and attachments. A blank scan unpacks to far more than any text, and is harmless.
fn is_never_decoded(stream: &Dict<'_>) -> bool {
    has_name(stream, "Subtype", "Image") || has_name(stream, "Type", "EmbeddedFile")
}

fn has_name(dictionary: &Dict<'_>, key: &str, name: &str) -> bool {
    dictionary.get::<Name<'_>>(key).is_some_and(|found| found.as_str() == name)
}

/// Charges the output of each filter to the budget, before any of it is held in memory.
fn check_stream(stream: &Stream<'_>, budget: &Budget) -> Result<(), Refusal> {
    let (filters, mut data) = (stream.filters(), stream.raw_data());
    for (position, filter) in filters.iter().enumerate() {
        let name = match filter {
            Filter::FlateDecode => charge_flate(&data, budget).map(|()| "FlateDecode")?,
            Filter::LzwDecode => budget.charge(lzw_length(&data)).map(|()| "LZWDecode")?,
            Filter::RunLengthDecode => budget.charge(run_length(&data)).map(|()| "RunLengthDecode")?,
            Filter::Ascii85Decode => "ASCII85Decode",
            Filter::AsciiHexDecode => "ASCIIHexDecode",
            // `raw_data` has decrypted it.
            Filter::Crypt => continue,
            Filter::CcittFaxDecode | Filter::Jbig2Decode | Filter::DctDecode | Filter::JpxDecode => break,
        };
        if position + 1 < filters.len() {
            data = decode(name, &data).unwrap_or_default().into();
        }
    }
    Ok(())
}

/// hayro offers its filters only through whole streams.
fn decode(filter: &str, data: &[u8]) -> Option<Vec<u8>> {
    let head = format!("<</Filter/{filter}/Length {}>>stream\n", data.len());
    let stream = [head.as_bytes(), data, b"\nendstream"].concat();
    Some(Stream::from_bytes(&stream)?.decoded().ok()?.into_owned())
}

fn charge_flate(data: &[u8], budget: &Budget) -> io::Result<()> {
    let has_header = matches!(data, [method, flags, ..] if method & 0x0F == 8 && u16::from_be_bytes([*method, *flags]) % 31 == 0);
    let mut decoder: Box<dyn Read> =
        if has_header { Box::new(ZlibDecoder::new(data)) } else { Box::new(DeflateDecoder::new(data)) };
    let mut buffer = [0; 16 << 10];
    // Damage is hayro's business: it keeps what precedes it.
    while let Ok(bytes @ 1..) = decoder.read(&mut buffer) {
        budget.charge(bytes)?;
    }
    Ok(())
}

/// The decoded length of LZW data (ISO 32000, 7.4.4). Each code adds an entry that is one byte longer than the previous code's.
fn lzw_length(data: &[u8]) -> usize {
    const CLEAR: usize = 256;
    const END: usize = 257;
    const ENTRIES_MAX: usize = 1 << 12;
    let (mut lengths, mut total) = (vec![1; END + 1], 0usize);
    let (mut bytes, mut bits, mut count) = (data.iter(), 0usize, 0);
    loop {
        // The last entry is still unfinished, so codes grow one entry early.
        let width = (lengths.len().ilog2() + 1).min(12);
        while count < width {
            let Some(byte) = bytes.next() else { return total };
            (bits, count) = ((bits & 0xFFF) << 8 | usize::from(*byte), count + 8);
        }
        count -= width;
        match bits >> count & ((1 << width) - 1) {
            CLEAR => lengths.truncate(END + 1),
            END => return total,
            code => {
                let Some(length) = lengths.get(code).copied() else { return total };
                total = total.saturating_add(length);
                lengths.extend((lengths.len() < ENTRIES_MAX).then_some(length + 1));
            }
        }
    }
}

/// The decoded length of run-length data (ISO 32000, 7.4.5).
fn run_length(mut data: &[u8]) -> usize {
    let mut total = 0usize;
    while let Some(code) = data.first().map(|code| usize::from(*code)).filter(|code| *code != 128) {
        let (length, skipped) = if code < 128 { (code + 1, code + 2) } else { (257 - code, 2) };
        total = total.saturating_add(length);
        data = data.get(skipped..).unwrap_or_default();
    }
    total
}

/// Adds up the instructions that hayro will run. Forms can draw each other, so that can be exponential in the file's size.
#[derive(Default)]
struct Drawing {
    bytes: u64,
    /// The cost of the forms with their own resources, by the depth at which they are drawn.
    costs: BTreeMap<(ObjectIdentifier, usize), u64>,
    contents: BTreeMap<ObjectIdentifier, Rc<[u8]>>,
}

impl Drawing {
    fn page(&mut self, page: &Page<'_>) -> Result<(), Refusal> {
        self.content(page.page_stream().unwrap_or_default(), page.resources(), 0)?;
        let annotations = page.raw().get::<Array<'_>>("Annots").unwrap_or_default();
        for annotation in annotations.filter_iter::<Dict<'_>>() {
            let forms = match annotation.get::<Dict<'_>>("AP").and_then(|all| all.get::<Object<'_>>("N")) {
                Some(Object::Stream(form)) => vec![form],
                Some(Object::Dict(states)) => states.keys().filter_map(|state| states.get(state)).collect(),
                _ => Vec::new(),
            };
            forms.iter().try_for_each(|form| self.form(form, page.resources(), 0))?;
        }
        Ok(())
    }

    fn content(&mut self, content: &[u8], resources: &Resources<'_>, depth: usize) -> Result<(), Refusal> {
        self.add(content.len() as u64)?;
        // Most pages draw no form, and need not be parsed.
        if memchr::memmem::find(content, b"Do").is_none() {
            return Ok(());
        }
        let mut instructions = TypedIter::new(content);
        while let Some(instruction) = instructions.next() {
            if let TypedInstruction::XObject(name) = instruction
                && let Some(form) = resources.get_x_object(name.0)
                && has_name(form.dict(), "Subtype", "Form")
            {
                self.form(&form, resources, depth)?;
            }
        }
        Ok(())
    }

    fn form(&mut self, form: &Stream<'_>, inherited: &Resources<'_>, depth: usize) -> Result<(), Refusal> {
        self.add(DRAW_COST)?;
        let (id, before) = (form.obj_id(), self.bytes);
        if depth == FORM_DEPTH_MAX {
            return Ok(());
        }
        if let Some(cost) = self.costs.get(&(id, depth)) {
            return self.add(*cost);
        }
        let content =
            self.contents.entry(id).or_insert_with(|| form.decoded_data().unwrap_or_default().into()).clone();
        match form.dict().get::<Dict<'_>>("Resources").map(Resources::new) {
            Some(own) => {
                self.content(&content, &own, depth + 1)?;
                self.costs.insert((id, depth), self.bytes - before);
                Ok(())
            }
            None => self.content(&content, inherited, depth + 1),
        }
    }

    fn add(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.bytes += bytes;
        if self.bytes <= limits::PDF_DRAWN_BYTES_MAX {
            return Ok(());
        }
        let max = format!("{} GB of drawing instructions", limits::PDF_DRAWN_BYTES_MAX >> 30);
        Err(Refusal::TooLarge { what: WHAT, max })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Packs the codes of LZW with the widths that a decoder expects.
    fn lzw(codes: impl Iterator<Item = usize>) -> Vec<u8> {
        let with_width = |(position, code): (usize, usize)| (code, ((258 + position).ilog2() + 1).min(12));
        let bits = codes.enumerate().map(with_width);
        let bits: Vec<usize> =
            bits.flat_map(|(code, width)| (0..width).rev().map(move |at| code >> at & 1)).collect();
        bits.chunks(8)
            .map(|byte| byte.iter().zip((0..8).rev()).map(|(bit, at)| (bit << at) as u8).sum())
            .collect()
    }

    #[test]
    fn lzw_is_measured_as_hayro_decodes_it_at_every_code_width() {
        // Each code names the entry that it completes, which is the most that LZW can expand.
        let data = lzw([usize::from(b' ')].into_iter().chain(258..3258).chain([257]));
        assert_eq!(lzw_length(&data), 3001 * 3002 / 2);
        assert_eq!(decode("LZWDecode", &data).unwrap().len(), lzw_length(&data));
    }

    proptest! {
        #[test]
        fn no_filter_yields_more_than_was_measured(data in prop::collection::vec(any::<u8>(), 0..200)) {
            prop_assert!(decode("LZWDecode", &data).unwrap_or_default().len() <= lzw_length(&data));
            prop_assert!(decode("RunLengthDecode", &data).unwrap_or_default().len() <= run_length(&data));
        }
    }
}
