//! Files that are read by rows, as the corpus of a question. They are read once, into the same row groups that a cluster stores.

mod reading;

use crate::corpus::no_field;
use crate::extract::Position;
use crate::selection::{TextsOfTerm, not_found, texts_and_rows_of};
use crate::{Error, Fields, Files, Text, on_threads};
use base::paths::last_part;
use bytes::Bytes;
use parking_lot::Mutex;
use questions::fields::{normalised, value_of};
use questions::row_groups::{GroupReader, RowList, Rows};
use questions::selection::{Selection, nothing_selected};
use questions::{Corpus, Scan, Spool};
use search::Segment;
use search::collation::name_key;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use words::{Mode, Table};

/// One type for both, so that each question is compiled once.
pub enum Source<'a> {
    Files(&'a Files),
    Tables(Box<Tables<'a>>),
}

pub struct Tables<'a> {
    files: &'a Files,
    /// The selected texts that are not rows, by name.
    texts: Vec<Text<Vec<u8>>>,
    /// Those of all such texts.
    fields: Vec<Fields>,
    rows: Option<Rows>,
    /// The encoded texts of each group.
    groups: Vec<Bytes>,
}

impl<'a> Tables<'a> {
    pub fn read(files: &'a Files, selection: Option<&Selection>) -> Result<Tables<'a>, Error> {
        let reading::Read { mut texts, tables, groups } = reading::read(files)?;
        let list = Arc::new(RowList::new(tables));
        let fields = texts.iter().map(|text| text.fields.clone()).collect();

        let mut rows = vec![true; list.len()];
        if let Some(selection) = selection {
            let mut is_selected;
            (is_selected, rows) = select(selection, &texts, &list, &mut files.warnings.lock())
                .map(|(texts, rows)| (texts.into_iter(), rows))?;
            texts.retain(|_| is_selected.next() == Some(true));
        }
        texts.sort_by_cached_key(|text| name_key(&text.name));

        let names: Vec<_> = texts.iter().map(|text| (text.name.as_str(), None)).collect();
        let rows = Some(Rows::new(list, &rows, &names)).filter(|rows| !rows.is_empty());
        files.texts_read.store(texts.len() + rows.as_ref().map_or(0, Rows::len), Ordering::Relaxed);
        Ok(Tables { files, texts, fields, rows, groups })
    }
}

/// Whether each text and each row is selected.
fn select(
    selection: &Selection,
    texts: &[Text<Vec<u8>>],
    list: &RowList,
    warnings: &mut Vec<String>,
) -> Result<(Vec<bool>, Vec<bool>), Error> {
    let listed = |(text, own): (usize, &Text<Vec<u8>>)| Text {
        path: own.path.clone(),
        name: own.name.clone(),
        fields: own.fields.clone(),
        value: Position { input: 0, text },
    };
    let all: Vec<Text<Position>> = texts.iter().enumerate().map(listed).collect();

    let ends: Vec<String> =
        selection.possible_names().iter().map(|name| normalised(last_part(name))).collect();
    let slots = list.with_ends(&ends.iter().map(String::as_str).collect::<Vec<_>>());
    let row = |slot| {
        let questions::Text { id, name, .. } = list.text(slot);
        Text { path: id, name, fields: Fields::new(), value: Position { input: 1, text: slot as usize } }
    };
    let named_rows: Vec<Text<Position>> = slots.into_iter().map(row).collect();

    let mut selected = [vec![false; texts.len()], vec![false; list.len()]];
    for TextsOfTerm { texts, rows, .. } in
        texts_and_rows_of(selection, &all, Some((list, &named_rows)), warnings)?
    {
        texts.iter().for_each(|text| selected[text.input][text.text] = true);
        selected[1].iter_mut().zip(rows).for_each(|(all, own)| *all |= own);
    }
    if !selected.iter().any(|selected| selected.contains(&true)) {
        return Err(not_found(nothing_selected(selection.as_str(), &std::mem::take(warnings))));
    }
    Ok(selected.into())
}

impl Source<'_> {
    fn files(&self) -> &Files {
        match self {
            Source::Files(files) => files,
            Source::Tables(tables) => tables.files,
        }
    }
}

impl Corpus for Source<'_> {
    type Error = Error;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.files().mode()
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), questions::Error> + Sync,
        end: impl Fn(S) -> Result<T, questions::Error> + Sync,
    ) -> Result<Vec<(questions::Text, T)>, Error> {
        let Source::Tables(tables) = self else { return self.files().scan(scan, begin, add, end) };
        let mut results = Vec::new();
        for Text { path, name, fields, value } in &tables.texts {
            let state = begin(None);
            add(&state, &Segment::whole(value.clone()))?;
            results.push((
                questions::Text {
                    id: path.clone(),
                    name: name.clone(),
                    fields: Arc::new(fields.clone()),
                    content: None,
                },
                end(state)?,
            ));
        }
        Ok(results)
    }

    fn check_rereadable(&self) -> Result<(), Error> {
        if let Source::Files(files) = self { files.check_rereadable() } else { Ok(()) }
    }

    fn bytes(&self) -> Option<u64> {
        self.files().bytes()
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        let Source::Tables(tables) = self else { return self.files().values_everywhere(name) };
        tables.fields.iter().filter_map(|fields| value_of(fields, name).cloned()).collect()
    }

    fn spool(&self) -> Box<dyn Spool> {
        self.files().spool()
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Error> {
        let Source::Tables(tables) = self else { return self.files().field(name) };
        let values: Vec<_> = tables.texts.iter().map(|text| value_of(&text.fields, name).cloned()).collect();
        let has_texts = !values.is_empty() || tables.rows.is_some();
        if has_texts
            && values.iter().all(Option::is_none)
            && !self.rows().is_some_and(|rows| rows.has_field(name))
        {
            return Err(no_field(name));
        }
        Ok(values)
    }

    fn rows(&self) -> Option<&Rows> {
        if let Source::Tables(tables) = self { tables.rows.as_ref() } else { None }
    }

    fn read_groups(&self, groups: &[usize], read: GroupReader<'_>) -> Result<(), Error> {
        let Source::Tables(tables) = self else { return Ok(()) };
        let threads = tables.files.threads.min(groups.len());
        let rest = Mutex::new(groups.iter());

        let work = |_| -> Result<(), Error> {
            let mut outcome = Ok(());
            let next = || {
                // It reports no further progress, but can be cancelled.
                outcome = tables.files.advance(&[]);
                let group = *rest.lock().next().filter(|_| outcome.is_ok())?;
                Some((group, tables.groups[group].clone()))
            };
            read(&mut std::iter::from_fn(next))?;
            outcome
        };
        on_threads(0..threads, work).into_iter().collect()
    }
}
