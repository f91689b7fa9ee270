//! Shows rows as ordinary texts to a question that has a figure for each text, or that knows nothing of groups.

use crate::budget::Budget;
use crate::fields::value_of;
use crate::report::thousands;
use crate::row_groups::{GroupReader, Item, Rows, are_listed, read_each, read_some};
use crate::survey::{Order, Take};
use crate::{Corpus, Error, Scan, Spool, Syntax, Text};
use base::ids::JobId;
use parking_lot::Mutex;
use rows::ROW_END;
use search::{Segment, Segmenter};
use std::sync::atomic::AtomicBool;
use words::Mode;

pub struct Flat<'a, C> {
    corpus: &'a C,
    /// `None` if the question reads the groups itself, or there are none.
    layout: Option<Layout<'a>>,
}

struct Layout<'a> {
    rows: &'a Rows,
    /// What the question takes for texts, in order.
    units: Vec<Unit>,
    /// If the corpus knows its texts in advance.
    texts: Option<Vec<Text>>,
}

#[derive(Clone, Copy, PartialEq)]
enum Unit {
    Item(Item),
    /// All its selected rows, if there are too many for an answer.
    Table(usize),
}

impl<'a> Layout<'a> {
    fn of(rows: &'a Rows, others: Option<&[Text]>) -> Layout<'a> {
        let mut units = Vec::new();
        let mut has_table = vec![false; rows.list.tables().len()];
        for item in rows.items() {
            match item {
                Item::Row(slot) if !are_listed(rows) => {
                    let table = rows.list.table_of(slot);
                    if !std::mem::replace(&mut has_table[table], true) {
                        units.push(Unit::Table(table));
                    }
                }
                _ => units.push(Unit::Item(item)),
            }
        }

        let mut layout = Layout { rows, units, texts: None };
        layout.texts =
            others.map(|others| layout.units.iter().map(|unit| layout.text(*unit, others)).collect());
        layout
    }

    fn text(&self, unit: Unit, others: &[Text]) -> Text {
        match unit {
            Unit::Item(Item::Text(text)) => others[text].clone(),
            Unit::Item(Item::Row(slot)) => self.rows.list.text(slot),
            Unit::Table(table) => self.rows.list.table_text(table),
        }
    }

    /// The number of a unit, as a scan tells it.
    fn told(&self, number: usize) -> Option<usize> {
        self.texts.as_ref().map(|_| number)
    }
}

impl<'a, C: Corpus> Flat<'a, C> {
    pub fn new(corpus: &'a C, takes_rows: bool) -> Self {
        let rows = corpus.rows().filter(|rows| !takes_rows || rows.are_hidden());
        let layout = rows.map(|rows| Layout::of(rows, corpus.texts()));
        Flat { corpus, layout }
    }

    /// The corpus with its rows in groups.
    pub fn grouped(&self) -> Flat<'a, C> {
        Flat { corpus: self.corpus, layout: None }
    }

    pub fn warning(&self) -> Option<String> {
        let layout = self.layout.as_ref().filter(|it| !are_listed(it.rows) && !it.rows.are_hidden())?;
        Some(format!(
            "each table counts as one text here, because this answer has a figure for each text, and there are more than {}. Select fewer rows, or group them by a field",
            thousands(layout.rows.listed_max as u64)
        ))
    }

    /// Passes a table's selected rows to `add` as one text.
    fn scan_table(
        &self,
        rows: &Rows,
        table: usize,
        scan: &Scan,
        add: &(dyn Fn(&Segment) -> Result<(), Error> + Sync),
    ) -> Result<(), C::Error> {
        let mut segmenter = Segmenter::new(&scan.query, scan.span);
        for group in (0..rows.list.groups()).filter(|group| rows.list.place_of(*group).0 == table) {
            let text = Mutex::new(Vec::new());
            read_some(self.corpus, &[group], None, &|_, row| {
                text.lock().extend([row, ROW_END].concat());
                Ok(())
            })?;
            if let Some(segment) = segmenter.push(&text.into_inner()).map_err(Error::from)? {
                add(&segment)?;
            }
        }
        Ok(add(&segmenter.finish())?)
    }
}

impl<C: Corpus> Corpus for Flat<'_, C> {
    type Error = C::Error;
    type Count = C::Count;
    const LIMITS_MEMORY: bool = C::LIMITS_MEMORY;

    fn mode(&self) -> Mode {
        self.corpus.mode()
    }

    fn syntax(&self) -> Syntax {
        self.corpus.syntax()
    }

    fn budget(&self) -> &dyn Budget {
        self.corpus.budget()
    }

    fn texts(&self) -> Option<&[Text]> {
        self.layout.as_ref().map_or(self.corpus.texts(), |layout| layout.texts.as_deref())
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, C::Error> {
        // The indexes of the corpus are not those of the question, so its scan can neither start late nor stop early.
        let whole_scan =
            Scan { query: scan.query.clone(), span: scan.span, start: (0, 0), stop: AtomicBool::new(false) };
        let units = self.layout.iter().flat_map(|layout| &layout.units).enumerate();
        let numbers: Vec<usize> =
            units.filter(|(_, unit)| matches!(unit, Unit::Item(Item::Text(_)))).map(|it| it.0).collect();
        let own_scan = if self.layout.is_some() { &whole_scan } else { scan };
        let renumbered = |text: usize| numbers.get(text).copied().unwrap_or(text);
        let scanned = self.corpus.scan(own_scan, |text| begin(text.map(renumbered)), &add, &end)?;
        let Some(layout) = &self.layout else { return Ok(scanned) };

        let (others, of_others): (Vec<Text>, Vec<T>) = scanned.into_iter().unzip();
        let results: Vec<Mutex<Option<T>>> = layout.units.iter().map(|_| Mutex::new(None)).collect();
        for (number, result) in numbers.iter().zip(of_others) {
            *results[*number].lock() = Some(result);
        }

        if are_listed(layout.rows) {
            read_each(self.corpus, None, &|index, text| {
                let state = begin(layout.told(index));
                add(&state, &Segment::whole(text.to_vec()))?;
                *results[index].lock() = Some(end(state)?);
                Ok(())
            })?;
        }
        for (number, unit) in layout.units.iter().enumerate() {
            let Unit::Table(table) = unit else { continue };
            let state = begin(layout.told(number));
            self.scan_table(layout.rows, *table, scan, &|segment| add(&state, segment))?;
            *results[number].lock() = Some(end(state)?);
        }

        let results = layout.units.iter().zip(results);
        Ok(results
            .filter_map(|(unit, result)| Some((layout.text(*unit, &others), result.into_inner()?)))
            .collect())
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, C::Error> {
        if self.layout.is_some() { Ok(false) } else { self.corpus.survey(order, take) }
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, C::Error> {
        let mut of_others = self.corpus.field(name)?;
        let Some(Layout { rows, units, .. }) = &self.layout else { return Ok(of_others) };

        let column = rows.list.column(name);
        let value = |unit: &Unit| match *unit {
            Unit::Item(Item::Text(text)) => of_others.get_mut(text)?.take(),
            Unit::Item(Item::Row(slot)) => column.as_ref()?.get(slot as usize).map(str::to_owned),
            Unit::Table(table) => value_of(&rows.list.tables()[table].table.fields, name).cloned(),
        };
        Ok(units.iter().map(value).collect())
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        self.corpus.values_everywhere(name)
    }

    fn bytes(&self) -> Option<u64> {
        self.corpus.bytes()
    }

    fn warn(&self, warning: String) {
        self.corpus.warn(warning);
    }

    fn finished_count(&self) -> Result<Option<C::Count>, C::Error> {
        self.corpus.finished_count()
    }

    fn check_rereadable(&self) -> Result<(), C::Error> {
        self.corpus.check_rereadable()
    }

    fn spool(&self) -> Box<dyn Spool> {
        self.corpus.spool()
    }

    fn cached_size(&self, text: usize) -> Option<u64> {
        if self.layout.is_some() { None } else { self.corpus.cached_size(text) }
    }

    fn cache_size(&self, text: usize, words: u64) {
        if self.layout.is_none() {
            self.corpus.cache_size(text, words);
        }
    }

    fn rows(&self) -> Option<&Rows> {
        self.corpus.rows().filter(|_| self.layout.is_none())
    }

    fn key(&self) -> Option<JobId> {
        self.corpus.key()
    }

    fn surveys_rows(&self) -> bool {
        self.corpus.surveys_rows()
    }

    fn read_groups(&self, groups: &[usize], read: GroupReader<'_>) -> Result<(), C::Error> {
        self.corpus.read_groups(groups, read)
    }
}
