//! What a page needs to show tables without holding their rows: a summary of their fields, and a few rows at a time.

use crate::chosen::{Chosen, Stored};
use crate::views::{Extent, described};
use crate::{Catalogue, Selected, ServiceResult, request_error};
use api::{DocumentList, DocumentView, FieldSummary, TableShare, TableSummary, ValueCount};
use base::ids::DocumentId;
use corpus::storage::{Item, RowList, Slot};
use node::api::ErrorCode;
use questions::fields::{Scale, is_same_field, value_of};
use questions::report::thousands;
use rows::Column;
use rows::labels::Label;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use texts::TypeTally;
use texts::dates::{Interval, Period, Spelling};
use words::Mode;

/// The values of a field that a summary lists in full, and how many it lists of more than that.
const VALUES_MAX: usize = 5000;
const FREQUENT_VALUES: usize = 500;

/// The rows of one page.
const PAGE_ROWS_MAX: usize = 1000;

/// Which rows a page has.
#[derive(Clone, Copy, Debug, Default)]
pub struct Browsing<'a> {
    /// Unless it is empty, only the rows of tables that have this in their name, or as the value of a field. The id of a row finds
    /// that row and its earlier versions.
    pub search: &'a str,
    /// The field that orders the rows. Without one, their names do.
    pub sort: &'a str,
    pub descending: bool,
    /// The page begins after this text, and is empty if that is not among them.
    pub after: Option<DocumentId>,
    pub offset: usize,
    pub limit: usize,
}

impl Catalogue {
    /// The texts of a summary or a page. Unlike those of a question, they may lack tables that cannot be read.
    pub fn browsed(&self, which: &str, mode: Mode) -> ServiceResult<Selected> {
        Ok(self.selected(self.choose(which, Stored::Once)?, mode))
    }

    /// `field` is the name of a field, `*` for all, or empty for none.
    pub fn summarise(&self, mut chosen: Selected, field: &str) -> TableSummary {
        let list = &self.tables.rows;

        let mut names = BTreeMap::new();
        for name in list.field_names().filter(|name| field == "*" || is_same_field(name, field)) {
            names.entry(name.to_lowercase()).or_insert(name);
        }
        let fields = names
            .into_values()
            .filter_map(|name| summarise_field(name, &*list.column(name)?, &chosen.rows))
            .collect();
        let tables = self.shares(&chosen.rows);

        let documents = chosen.documents.iter().map(|text| text.id).collect();
        TableSummary { tables, fields, documents, fingerprint: chosen.label() }
    }

    /// The fingerprint of what a selection has of these texts and tables.
    pub fn fingerprint_within(&self, which: &str, texts: &[DocumentId]) -> ServiceResult<String> {
        let mut chosen = self.choose(which, Stored::Once)?;
        chosen.keep_only(texts, &self.tables);
        Ok(self.selected(chosen, Mode::default()).label())
    }

    fn shares(&self, selected: &[bool]) -> Vec<TableShare> {
        let mut shares = Vec::new();
        for (stored, source) in self.tables.stored.iter().zip(self.tables.rows.tables()) {
            let columns = source.table.names_in_use(|group| &group.cells);
            let Label { file, sheet, column, number } = stored.label().clone();
            shares.push(TableShare {
                id: stored.text.id,
                label: stored.label().to_string(),
                file,
                sheet,
                column,
                number,
                text_columns: source.text_columns.clone(),
                columns,
                rows: 0,
                bytes: 0,
            });
        }

        let list = &self.tables.rows;
        for group in 0..list.groups() {
            let share = &mut shares[list.place_of(group).0];
            let lengths = list.columns(group).lengths.iter().zip(&selected[list.slots_of(group)]);
            for (length, _) in lengths.filter(|(_, is_selected)| **is_selected) {
                share.rows += 1;
                share.bytes += u64::from(*length);
            }
        }
        shares.retain(|share| share.rows > 0);
        shares
    }

    /// A page of the selected texts, in which no table stands for its rows.
    pub fn browse(&self, texts: Selected, page: Browsing<'_>) -> ServiceResult<DocumentList> {
        let Selected { documents, rows, unreadable, warnings, .. } = texts;
        let mut chosen = Chosen { texts: documents, rows, unreadable, warnings, ..Chosen::default() };
        if page.limit > PAGE_ROWS_MAX {
            let message = format!("a page has at most {} rows", thousands(PAGE_ROWS_MAX as u64));
            return Err(request_error(ErrorCode::BadRequest, message, "use a lower limit"));
        }

        if self.hides_rows() {
            let extent = Extent { tables: true, offset: Some(page.offset), limit: Some(page.limit) };
            return self.list_chosen(chosen, Stored::Once, extent);
        }

        if !page.search.is_empty() {
            chosen.texts.clear();
            match page.search.parse().ok().and_then(|id| self.tables.rows.find(id)) {
                Some(row) => self.keep_versions(row, &mut chosen.rows),
                None => keep_found(&self.tables.rows, &page.search.to_lowercase(), &mut chosen.rows),
            }
        }
        let mut items: Vec<Item> = self.tables.in_order(&chosen.rows, &chosen.texts).items().collect();
        if !page.sort.is_empty() {
            self.sort(&mut items, &chosen, page);
        }

        let first = page.after.map_or(0, |after| {
            let text = chosen.texts.iter().position(|text| text.id == after).map(Item::Text);
            let after = text.or_else(|| self.tables.rows.find(after).map(Item::Row));
            items.iter().position(|item| Some(*item) == after).map_or(items.len(), |at| at + 1)
        });
        let view = |item: &Item| -> DocumentView {
            match *item {
                Item::Row(slot) => self.row_view(slot),
                Item::Text(text) => described(&chosen.texts[text], &self.fields, &self.identities),
            }
        };
        let documents = items[first..].iter().skip(page.offset).take(page.limit).map(view).collect();
        Ok(DocumentList { documents, total: Some(items.len() as u64), warnings: chosen.warnings })
    }

    /// Selects only this row and its earlier versions, or nothing if it is not selected.
    fn keep_versions(&self, row: Slot, selected: &mut [bool]) {
        let is_selected = selected[row as usize];
        let id = self.tables.rows.id(row);
        for (slot, is_kept) in (0..).zip(selected) {
            *is_kept = is_selected && (slot == row || self.tables.successor(slot) == Some(id));
        }
    }

    /// Rows without a value come last, in both directions.
    fn sort(&self, items: &mut [Item], chosen: &Chosen, Browsing { sort, descending, .. }: Browsing<'_>) {
        let column = self.tables.rows.column(sort).unwrap_or_default();
        let of_texts =
            chosen.texts.iter().map(|text| Some(value_of(self.fields.get(&text.id)?, sort)?.as_str()));
        let values: Vec<Option<&str>> =
            [None].into_iter().chain(column.values.iter().map(Some)).chain(of_texts).collect();

        // Each value is parsed once, however many rows have it.
        let scale = scale_of(sort, &values.iter().flatten().copied().collect::<Vec<_>>());
        let mut order: Vec<(usize, &str)> =
            values.iter().enumerate().filter_map(|(at, value)| Some((at, (*value)?))).collect();
        order.sort_by_cached_key(|(_, value)| scale.key(value));
        let mut ranks = vec![usize::MAX; values.len()];
        for (rank, (at, _)) in order.iter().enumerate() {
            ranks[*at] = if descending { order.len() - rank } else { rank };
        }

        items.sort_by_cached_key(|item| match *item {
            Item::Row(slot) => ranks[column.code(slot as usize) as usize],
            Item::Text(text) => ranks[1 + column.values.len() + text],
        });
    }
}

/// Unselects the rows that have `wanted` neither in their name nor as a value. It is in lower case.
fn keep_found(list: &RowList, wanted: &str, selected: &mut [bool]) {
    let is_wanted = |value: &str| value.chars().flat_map(char::to_lowercase).eq(wanted.chars());
    for group in 0..list.groups() {
        let columns = list.columns(group);
        let matching =
            |(_, column): &'_ (String, Column)| column.values.iter().map(is_wanted).collect::<Vec<bool>>();
        let fields: Vec<_> =
            columns.cells.iter().chain(&columns.typed).map(|field| (&field.1, matching(field))).collect();

        for (row, slot) in list.slots_of(group).enumerate() {
            let has_value = |(column, matching): &(&Column, Vec<bool>)| {
                column.code(row).checked_sub(1).is_some_and(|at| matching[at as usize])
            };
            selected[slot] = selected[slot]
                && (fields.iter().any(has_value) || list.name(slot as u32).to_lowercase().contains(wanted));
        }
    }
}

fn summarise_field(name: &str, column: &Column, selected: &[bool]) -> Option<FieldSummary> {
    let mut times = vec![0; column.values.len() + 1];
    for (code, is_selected) in column.codes.iter().zip(selected) {
        times[*code as usize] += usize::from(*is_selected);
    }
    let mut all: Vec<(&str, usize)> =
        column.values.iter().zip(times.into_iter().skip(1)).filter(|(_, rows)| *rows > 0).collect();

    let mut summary =
        FieldSummary { name: name.to_owned(), values: Vec::new(), other_values: 0, other_rows: 0 };
    if all.len() > VALUES_MAX {
        let others = match scale_of(name, &all.iter().map(|(value, _)| *value).collect::<Vec<_>>()) {
            Scale::Dates(spelling) if spelling.rival().is_some() => {
                all = by_day_as_written(&all, spelling);
                if all.len() > VALUES_MAX { split_off_rare(&mut all, Scale::default()) } else { Vec::new() }
            }
            Scale::Dates(spelling) => {
                summary.values = take_periods(&mut all, spelling);
                std::mem::take(&mut all)
            }
            scale => split_off_rare(&mut all, scale),
        };
        summary.other_values = others.len();
        summary.other_rows = others.iter().map(|(_, rows)| rows).sum();
    }

    summary.values.extend(all.into_iter().map(|(value, rows)| ValueCount { value: value.to_owned(), rows }));
    Some(summary).filter(|summary| !summary.values.is_empty())
}

fn scale_of(name: &str, values: &[&str]) -> Scale {
    Scale::of(name, &TypeTally::of(&mut values.iter().map(|value| (*value, 1))))
}

/// Counts ambiguous dates under the first value of their day. Periods would hide from the page that it has to ask for their order.
fn by_day_as_written<'a>(values: &[(&'a str, usize)], spelling: Spelling) -> Vec<(&'a str, usize)> {
    let mut days = BTreeMap::new();
    for (value, rows) in values {
        let day = spelling.read(value).and_then(|date| Period::Day.around(date));
        days.entry(day.ok_or(*value)).or_insert((*value, 0)).1 += rows;
    }
    days.into_values().collect()
}

/// Removes the dates, and counts them by the shortest period that gives few enough values.
fn take_periods(values: &mut Vec<(&str, usize)>, spelling: Spelling) -> Vec<ValueCount> {
    let mut dates: Vec<(Interval, usize)> = Vec::new();
    values.retain(|(value, rows)| spelling.read(value).map(|date| dates.push((date, *rows))).is_none());

    let mut counts = Vec::new();
    for period in [Period::Day, Period::Month, Period::Year] {
        let mut periods = BTreeMap::<Interval, usize>::new();
        for (date, rows) in &dates {
            *periods.entry(period.at(date.start).unwrap_or(*date)).or_default() += rows;
        }
        dates = periods.into_iter().collect();
        if dates.len() <= VALUES_MAX || period == Period::Year {
            counts = dates
                .iter()
                .map(|(date, rows)| ValueCount { value: period.label(*date), rows: *rows })
                .collect();
            break;
        }
    }
    counts
}

/// Keeps the most frequent values, and the ends of the range of numbers.
fn split_off_rare<'a>(values: &mut Vec<(&'a str, usize)>, scale: Scale) -> Vec<(&'a str, usize)> {
    values.select_nth_unstable_by_key(FREQUENT_VALUES, |(value, rows)| (Reverse(*rows), *value));
    let mut rare = values.split_off(FREQUENT_VALUES);

    for sign in [1.0, -1.0] {
        let numbers = rare
            .iter()
            .enumerate()
            .filter_map(|(at, (value, _))| Some((at, sign * scale.quantity(value)?.position())));
        if let Some((end, _)) = numbers.min_by(|one, other| one.1.total_cmp(&other.1)) {
            values.push(rare.swap_remove(end));
        }
    }
    rare
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary_of(values: impl Iterator<Item = String>) -> FieldSummary {
        let mut column = Column::default();
        for (row, value) in values.enumerate() {
            column.set(row, Some(&value));
        }
        summarise_field("field", &column, &vec![true; column.codes.len()]).unwrap()
    }

    #[test]
    fn too_many_numbers_keep_their_range() {
        assert_eq!(summary_of((0..VALUES_MAX).map(|at| at.to_string())).other_values, 0);

        let summary = summary_of((0..=VALUES_MAX).map(|at| at.to_string()));
        let is_listed = |number: usize| summary.values.iter().any(|it| it.value == number.to_string());
        assert!(is_listed(0) && is_listed(VALUES_MAX));
        assert_eq!(summary.values.len() + summary.other_rows, VALUES_MAX + 1);
    }

    #[test]
    fn ambiguous_dates_stay_as_they_are_written() {
        let time = |at: usize| format!("{:02}/03/2024 {:02}:{:02}", at / 1440 + 1, at / 60 % 24, at % 60);
        let summary = summary_of((0..4 * 1440).map(time));
        assert_eq!(summary.values.len(), 4);
        assert_eq!(summary.values[1], ValueCount { value: "02/03/2024 00:00".to_owned(), rows: 1440 });
    }

    #[test]
    fn too_many_times_are_counted_by_day() {
        let time = |at: usize| format!("{:02}.03.2024 {:02}:{:02}", at / 1440 + 13, at / 60 % 24, at % 60);
        let summary = summary_of((0..4 * 1440).map(time));
        assert_eq!(summary.values.len(), 4);
        assert_eq!(summary.values[0], ValueCount { value: "2024-03-13".to_owned(), rows: 1440 });
    }
}
