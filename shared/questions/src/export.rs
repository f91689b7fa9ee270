//! Whole texts with their names and fields, as a table.

use crate::report::Block;
use crate::word_list::parse_cursor;
use crate::{Answer, Corpus, Error, ErrorKind, Options, Paging, Question, Take, invalid_cursor};
use base::ids::JobId;
use base::limits;
use corpus::fields::value_of;
use corpus::{Classes, NONE, ROW_BYTES, Text, Texts};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tables::{Cell, Sheet};

/// A page ends with the text that makes it larger than this.
const PAGE_BYTES: u64 = 8 << 20;

/// Read whole texts with their names and fields
///
/// Each row of a table is a text. A page ends after about 8 MB of text, whatever its limit.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args))]
pub struct Export {}

no_parameters!(Export);

/// A page of texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TextList {
    /// The number of texts on all pages.
    pub total: u64,
    /// The names of the fields that any of those has.
    pub fields: Vec<String>,
    /// The texts of this page, in the order of their names.
    pub texts: Vec<WholeText>,
    /// Leads to the next page, if there is one.
    pub cursor: Option<String>,
    /// The headers of the fields in a table. They differ from `fields` where one is called `name` or `text`.
    pub columns: Vec<String>,
}

/// A text with its name and fields.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct WholeText {
    /// The id of a stored text, or the path of a file.
    pub id: String,
    /// The name of the text.
    pub name: String,
    /// The fields of the text.
    pub fields: BTreeMap<String, String>,
    /// The text. Invalid UTF-8 has become U+FFFD.
    pub text: String,
}

impl Question for Export {
    type Answer = TextList;
    const NAME: &str = "texts";
    const OPERATION: &str = "export_texts";
    const QUOTES_TEXTS: bool = true;
    const PAGING: Option<Paging> = Some(Paging {
        rows: "texts",
        shown: u64::MAX,
        max: u64::MAX,
        page: limits::LINES_PAGE_DEFAULT,
        page_max: limits::LINES_PAGE_MAX,
        cursor: Some("^[a-z2-7]{16}-[0-9]+$"),
    });

    fn key_of(cursor: &str) -> Result<Option<JobId>, Error> {
        Ok(Some(parse_cursor(cursor)?.0))
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<TextList, Error> {
        let mut first = 0;
        if let Some(cursor) = &options.cursor {
            first = parse_cursor(cursor)?.1.parse().map_err(|_| invalid_cursor())?;
        }

        // Without a key, there is no next page. Files are not even listed before they are read.
        let page = corpus.known_texts().map(|texts| match corpus.key() {
            Some(_) => page_from(texts, first, options.limit),
            None => 0..texts.len().min(options.limit),
        });
        let mut list = read(corpus, page.clone())?;
        list.texts.truncate(options.limit);

        let next = page.map(|page| page.end).filter(|next| (*next as u64) < list.total);
        Ok(TextList { cursor: next.zip(corpus.key()).map(|(next, key)| format!("{key}-{next}")), ..list })
    }

    fn answer_in_pages(
        &self,
        corpus: &Corpus<'_>,
        _: &Options,
        take: Take<'_, TextList>,
    ) -> Result<(), Error> {
        let Some(texts) = corpus.known_texts() else {
            take(read(corpus, None)?, &mut std::iter::empty());
            return Ok(());
        };

        let page_at = |first| page_from(texts, first, limits::LINES_PAGE_MAX as usize);
        let next = |page: &Range<usize>| Some(page_at(page.end)).filter(|next| !next.is_empty());
        let more = std::iter::successors(next(&page_at(0)), next);
        take(read(corpus, Some(page_at(0)))?, &mut more.map(|page| read(corpus, Some(page))));
        Ok(())
    }

    fn report<'a>(&self, list: &'a TextList) -> Result<Vec<Block<'a>>, Error> {
        Ok(vec![Block::table(list.sheet(), &vec![0; list.fields.len() + 2], "there are no texts")])
    }
}

/// Reads the texts with these indexes, or all.
fn read(corpus: &Corpus<'_>, page: Option<Range<usize>>) -> Result<TextList, Error> {
    let classes = corpus.known_texts().zip(page).map(|(texts, page)| Classes {
        of_texts: (0..texts.len()).map(|index| if page.contains(&index) { 0 } else { NONE }).collect(),
        len: 1,
    });

    let held = AtomicUsize::new(0);
    let hold = |more: usize| {
        // The answer has a second copy of each text.
        let bytes = 2 * (held.fetch_add(more, Relaxed) + more);
        if !corpus.fits_memory(bytes) {
            let hint = "leave it out of the selection, and read it with `wordraft documents get`";
            return Err(ErrorKind::TooLarge.error("one of these texts is too large for a table", hint));
        }
        corpus.budget().reserve(bytes)
    };
    let readable = |text: Vec<u8>| Ok(base::headings::unmarked(&String::from_utf8_lossy(&text)));
    let contents = corpus.read_whole(classes.as_ref(), &hold, &readable)?;

    let all = corpus.texts()?;
    let whole = |(index, text): (usize, String)| {
        let Text { id, name, fields, .. } = all.text(index);
        WholeText { id, name, fields: (*fields).clone(), text }
    };
    let fields = all.field_names();
    let texts = contents.into_iter().map(whole).collect();
    Ok(TextList { total: all.len() as u64, columns: columns_of(&fields), fields, texts, cursor: None })
}

fn page_from(texts: &Texts, first: usize, limit: usize) -> Range<usize> {
    let mut bytes = 0;
    let fits = |index: &usize| {
        let has_room = bytes < PAGE_BYTES;
        bytes += texts.bytes_of(*index) + ROW_BYTES as u64 / 4;
        has_room
    };
    first..first + (first..texts.len()).take(limit).take_while(fits).count()
}

/// Users name fields freely, so `name` may become `name_`.
fn columns_of(fields: &[String]) -> Vec<String> {
    let column = |field: &String| {
        let mut column = field.clone();
        let is_own = ["name", "text"].iter().any(|own| own.eq_ignore_ascii_case(field));
        while is_own && fields.contains(&column) {
            column.push('_');
        }
        column
    };
    fields.iter().map(column).collect()
}

impl Answer for TextList {
    fn sheet(&self) -> Sheet<'_> {
        let row = |text: &WholeText| {
            let values =
                self.fields.iter().map(|name| Cell::from(value_of(&text.fields, name).map(String::as_str)));
            [text.name.as_str().into()].into_iter().chain(values).chain([text.text.as_str().into()]).collect()
        };
        let head = ["name"].into_iter().chain(self.columns.iter().map(String::as_str)).chain(["text"]);
        Sheet { name: "texts", head: head.collect(), rows: self.texts.iter().map(row).collect() }
    }

    fn next_page(&self) -> Option<(usize, &str)> {
        Some((self.texts.len(), self.cursor.as_ref()?))
    }

    fn append(&mut self, page: TextList) {
        self.texts.extend(page.texts);
        self.cursor = page.cursor;
    }

    fn take_rows(&mut self) -> Vec<impl Serialize + use<>> {
        self.cursor = None;
        std::mem::take(&mut self.texts)
    }
}
