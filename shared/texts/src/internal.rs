//! Only for wordraft's own crates. Any release may change or remove these items.

pub use crate::input::{Labels, Speech};
pub use crate::records::dates::exact::{Date, Doubt};
pub use crate::records::field_type::{Codes, NUMBER_DIGITS_MAX, TypeTally, is_code};
pub use crate::records::{RowGroup, TakeGroup};

use crate::detection::events::send_events;
use crate::detection::extraction::{extract, extract_source};
use crate::records::Request;
use crate::{Event, Extraction, Refusal, Source, TextSink};
use std::cell::RefCell;
use std::io;

/// The first [`VERSION`](crate::VERSION) that says which texts are transcripts.
pub const MARKS_TRANSCRIPTS_SINCE: u16 = 8;

/// Like [`Extraction::read`], but a table that is read by rows is one text, which has groups in place of its content.
pub fn read_grouped(
    extraction: &Extraction,
    name: &str,
    source: Source,
    texts: &mut dyn TextSink,
    take: TakeGroup<'_>,
) -> Result<(), Refusal> {
    extract_source(name, source, Request { take_group: Some(take), ..extraction.request() }, texts)
}

/// The same with events. Each group is an [`Event::Rows`].
pub fn grouped_events(
    extraction: &Extraction,
    name: &str,
    source: Source,
    receive: &mut dyn FnMut(Event) -> bool,
) {
    with_events(receive, |texts, take| read_grouped(extraction, name, source, texts, take));
}

/// The same for a stream that is borrowed.
pub fn grouped_stream_events(
    extraction: &Extraction,
    name: &str,
    file: &mut dyn io::Read,
    receive: &mut dyn FnMut(Event) -> bool,
) {
    with_events(receive, |texts, take| {
        let request = Request { take_group: Some(take), ..extraction.request() };
        extract(&request, texts, |reader| reader.input(name, file))
    });
}

fn with_events(
    receive: &mut dyn FnMut(Event) -> bool,
    read: impl FnOnce(&mut dyn TextSink, TakeGroup<'_>) -> Result<(), Refusal>,
) {
    let receive = RefCell::new(receive);
    let take = |group| match receive.borrow_mut()(Event::Rows(Box::new(group))) {
        true => Ok(()),
        false => Err(io::ErrorKind::BrokenPipe.into()),
    };
    send_events(&mut |event| receive.borrow_mut()(event), |texts| read(texts, &take));
}
