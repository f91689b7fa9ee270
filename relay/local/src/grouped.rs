//! Files that are read by rows, as the [`Store`] of a corpus. They are read once, into the same row groups that a cluster stores.

mod reading;

use crate::selection::Listed;
use crate::stream::FileStream;
use crate::{Error, Fields, Files, Text};
use base::ids::Hash;
use bytes::Bytes;
use corpus::fields::value_of;
use corpus::storage::{Chunk, Item, Machine, Reads, RowList, Source, Store};
use corpus::{Content, Corpus, Texts};
use questions::{Common, mentions, nothing_mentions};
use search::collation::name_key;
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub struct Tables<'a> {
    files: FileStream<'a>,
    /// The selected texts that are not rows, by name.
    texts: Vec<Text<Bytes>>,
    /// Those of all such texts.
    fields: Vec<Fields>,
    list: Arc<RowList>,
    /// Whether the row in each slot is selected.
    rows: Vec<bool>,
    /// The encoded texts of each group.
    groups: Vec<Bytes>,
}

impl<'a> Tables<'a> {
    /// Reads the files, and selects among their texts and rows.
    pub fn read(files: &'a Files, common: &Common) -> Result<Tables<'a>, Error> {
        let reading::Read { mut texts, tables, groups } = reading::read(files)?;
        let list = Arc::new(RowList::new(tables));
        let fields = texts.iter().map(|text| text.fields.clone()).collect();

        let mut rows = vec![true; list.len()];
        if let Some(selection) = &common.documents {
            let mut matches = Listed { texts: &texts, rows: &list }.select(selection)?;
            files.warnings.lock().append(&mut matches.remarks.warnings);
            rows = matches.rows;
            retain(&mut texts, matches.texts);
        }
        texts.sort_by_cached_key(|text| name_key(&text.name));

        let mut tables = Tables { files: FileStream(files), texts, fields, list, rows, groups };
        if let Some(search) = common.mentioning.as_ref().filter(|_| tables.len() > 0) {
            tables.keep_mentioning(search)?;
        }
        files.texts_read.store(tables.len(), Ordering::Relaxed);
        Ok(tables)
    }

    fn len(&self) -> usize {
        self.texts.len() + self.rows.iter().filter(|is_selected| **is_selected).count()
    }

    fn keep_mentioning(&mut self, search: &str) -> Result<(), Error> {
        let corpus = self.corpus();
        let has_hit = mentions(&corpus, search)?;
        let mut texts = vec![false; self.texts.len()];
        let mut rows = vec![false; self.rows.len()];
        for (item, has_hit) in corpus.texts()?.numbering().items().zip(has_hit) {
            match item {
                Item::Text(text) => texts[text] = has_hit,
                Item::Row(slot) => rows[slot as usize] = has_hit,
            }
        }

        self.rows = rows;
        retain(&mut self.texts, texts);
        if self.len() == 0 { Err(nothing_mentions(search).into()) } else { Ok(()) }
    }

    pub fn corpus(&self) -> Corpus<'_> {
        let single = |Text { path, name, fields, value }: &Text<Bytes>| {
            let mut content = Content::default();
            content.add(0, Hash::of(value), value.len() as u64);
            corpus::Text {
                id: path.clone(),
                name: name.clone(),
                fields: Arc::new(fields.clone()),
                bytes: content.bytes,
                content: Some(content).filter(|content| content.bytes > 0),
                part: None,
            }
        };
        let texts = Texts::new(self.texts.iter().map(single).collect(), &self.list, &self.rows);
        Corpus::of_store(self, texts, self.files.0.settings.mode)
    }

    /// It reports no further progress, but can be cancelled.
    fn checkpoint(&self) -> Result<(), corpus::Error> {
        self.files.0.advance(&[]).map_err(corpus::Error::of_storage)
    }
}

fn retain<T>(items: &mut Vec<T>, are_kept: Vec<bool>) {
    let mut are_kept = are_kept.into_iter();
    items.retain(|_| are_kept.next() == Some(true));
}

impl Source for Tables<'_> {
    fn machine(&self) -> &dyn Machine {
        &self.files
    }

    fn values_everywhere(&self, field: &str) -> Vec<String> {
        self.fields.iter().filter_map(|fields| value_of(fields, field).cloned()).collect()
    }

    fn no_field(&self, message: String) -> corpus::Error {
        self.files.no_field(message)
    }
}

impl Store for Tables<'_> {
    fn chunks(&self, texts: &[usize], _: u64) -> Reads<'_, Chunk> {
        let chunk =
            |text: usize| Chunk { text, offset: 0, bytes: self.texts[text].value.clone(), is_last: true };
        let texts = texts.to_vec();
        Box::new(texts.into_iter().map(move |text| self.checkpoint().map(|()| chunk(text))))
    }

    fn groups(&self, groups: &[usize]) -> Reads<'_, Bytes> {
        let groups = groups.to_vec();
        Box::new(groups.into_iter().map(|group| self.checkpoint().map(|()| self.groups[group].clone())))
    }
}
