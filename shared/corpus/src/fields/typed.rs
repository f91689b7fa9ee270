//! A field as a question uses it. Its type is decided from its values each time, so nothing about it is stored.

use super::scale::{Scale, ambiguous_dates, doubtful_mark, doubtful_year, merged};
use super::{ValueKey, normalised_value, value_of};
use crate::storage::Item;
use crate::wording::counted;
use crate::{Corpus, Error, ErrorKind, Group, Texts};
use rows::Column;
use search::collation::name_key;
use std::collections::BTreeMap;
use texts::dates::{DateOrder, Interval, Period, Spelling};
use texts::{Date, DecimalMark, TypeTally, is_code};

/// More would be mostly empty, as after a mistyped year.
const PERIODS_MAX: usize = 20_000;

/// Forty years. The texts of one corpus rarely leave such a gap, but a mistyped century does.
const STRAY_GAP_SECONDS: i64 = 40 * 365 * 24 * 60 * 60;
/// At most one date in this many is rare.
const STRAY_RATIO: usize = 20;
/// Texts are rarely about this year or later ones.
const FUTURE_YEAR: &str = "2040";

/// The options that state a type. None goes with another option.
const STATED: [(&str, Stated); 4] = [
    ("code", Stated::Code),
    ("number", Stated::Number),
    ("point", Stated::Mark(DecimalMark::Point)),
    ("comma", Stated::Mark(DecimalMark::Comma)),
];

/// What the user says that the values of a field are.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Stated {
    Code,
    Number,
    /// Numbers with this decimal mark.
    Mark(DecimalMark),
}

/// A field's name with its options, as in `date:dmy:month`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct FieldName<'a> {
    /// Without the options.
    pub name: &'a str,
    /// The order of day and month, if the user has given it.
    pub order: Option<DateOrder>,
    /// The period by which its dates are grouped.
    pub period: Option<Period>,
    /// Set by options such as `:code`.
    pub(crate) stated: Option<Stated>,
}

impl<'a> FieldName<'a> {
    /// A field that is really called `sent:year` has no option. `exists` says which fields there are.
    pub fn parse(written: &'a str, exists: &dyn Fn(&str) -> bool) -> FieldName<'a> {
        let mut parsed = FieldName { name: written, order: None, period: None, stated: None };
        while let Some((name, option)) = parsed.name.rsplit_once(':').filter(|_| !exists(parsed.name)) {
            let is_it = |known: &str| known.eq_ignore_ascii_case(option.trim());
            if let Some((_, order)) =
                DateOrder::ALL.iter().find(|(known, _)| parsed.order.is_none() && is_it(known))
            {
                parsed.order = Some(*order);
            } else if let Some((_, period)) =
                Period::ALL.iter().find(|(known, _)| parsed.period.is_none() && is_it(known))
            {
                parsed.period = Some(*period);
            } else if let Some((_, stated)) =
                STATED.iter().find(|(known, _)| parsed.name == written && is_it(known))
            {
                return FieldName { name, stated: Some(*stated), ..parsed };
            } else {
                break;
            }
            parsed.name = name;
        }
        parsed
    }
}

/// Everything is worked out once for each different value. A *code* is the number of one.
pub struct Field {
    /// Of each text.
    codes: Vec<u32>,
    /// By code, in the order of the first text that has each.
    values: Vec<Value>,
    /// By code. `None` stands for the texts without the field, and for those that are in no period.
    keys: Vec<Option<ValueKey>>,
    scale: Scale,
    period: Option<Period>,
    /// From the first date to the last.
    periods: Vec<Interval>,
}

struct Value {
    /// `None` stands for the texts without the field.
    written: Option<String>,
    texts: usize,
}

impl Field {
    /// Reads the field that is `written` with its options. It is an error if no text has it.
    pub fn read(corpus: &Corpus<'_>, written: &str) -> Result<Field, Error> {
        let texts = corpus.texts()?;
        let exists = |name: &str| texts.is_empty() || texts.has_field(name);
        let name = FieldName::parse(written, &exists);
        if let Some((known, option)) = name.name.split_once(':')
            && exists(known)
            && !exists(name.name)
        {
            let hint = "dates can be grouped by day, week, month, quarter or year, and be read as dmy, mdy or ymd. Digits can be a code, or a number with a decimal point or comma";
            return Err(ErrorKind::Invalid.error(format!("a field has no option \"{option:.40}\""), hint));
        }
        if !exists(name.name) {
            return Err(corpus.no_field(name.name));
        }

        let field = Field::of(name.name, texts);
        let everywhere = || {
            let of_texts = corpus.source().values_everywhere(name.name);
            let of_rows = texts.list().column(name.name).unwrap_or_default();
            let known = of_texts.iter().map(|value| (value.as_str(), 1)).chain(of_rows.frequencies());
            // A corpus need not know its other texts.
            TypeTally::of(&mut known.chain(field.given().take_while(|_| of_texts.is_empty())))
        };

        let tally = TypeTally::of(&mut field.given());
        let (scale, guess) = Scale::decide(name, &tally, &everywhere);
        let warn = |warning| corpus.warn(warning);
        guess.into_iter().for_each(warn);
        field.typed(name, scale, &tally, &warn)
    }

    fn of(name: &str, texts: &Texts) -> Field {
        let of_texts = texts.singles.iter().map(|text| value_of(&text.fields, name).map(String::as_str));
        let of_texts = Column::of(of_texts);
        let of_rows = texts.list().column(name).unwrap_or_default();
        let columns = [&of_texts, &*of_rows];

        let mut field = Field {
            codes: Vec::new(),
            values: Vec::new(),
            keys: Vec::new(),
            scale: Scale::default(),
            period: None,
            periods: Vec::new(),
        };
        let mut known = columns.map(|column| vec![None; column.values.len() + 1]);
        for item in texts.numbering.items() {
            let (side, at) = match item {
                Item::Text(text) => (0, text),
                Item::Row(slot) => (1, slot as usize),
            };
            let code = *known[side][columns[side].code(at) as usize].get_or_insert_with(|| {
                field.values.push(Value { written: columns[side].get(at).map(str::to_owned), texts: 0 });
                field.values.len() as u32 - 1
            });
            field.values[code as usize].texts += 1;
            field.codes.push(code);
        }
        field
    }

    /// The values with their frequencies.
    fn given(&self) -> impl Iterator<Item = (&str, usize)> {
        self.values.iter().filter_map(|value| Some((value.written.as_deref()?, value.texts)))
    }

    /// Gives each value its key.
    fn typed(
        mut self,
        field: FieldName<'_>,
        scale: Scale,
        tally: &TypeTally,
        warn: &dyn Fn(String),
    ) -> Result<Field, Error> {
        let name = field.name;
        self.scale = scale;
        self.period = field.period;

        if let Scale::Dates(spelling) = scale {
            self.read_dates(field, spelling, warn)?;
        } else {
            self.keys = self.values.iter().map(|value| Some(scale.key(value.written.as_ref()?))).collect();
            let is_unread = |(value, _): &(&str, usize)| tally.dates.spelling().read(value).is_none();
            if let Scale::Plain(notation) = scale
                && let Some(rival) = notation.rival(false)
                && !self.has_same_groups(|value| Some(Scale::Plain(rival).key(value)))
            {
                warn(doubtful_mark(name, rival));
            }
            if matches!(scale, Scale::Plain(_))
                && tally.has_unread_dates()
                && let Some((example, _)) = self.given().find(is_unread)
            {
                warn(format!(
                    "the values of {name} could not be placed in time, such as “{example}”. If they are dates, their order is wrong: write them like 2024-03-15"
                ));
            }
        }

        if let Some([one, other]) = self.two_spellings() {
            warn(merged(name, scale, one, other));
        }
        Ok(self)
    }

    fn read_dates(
        &mut self,
        field: FieldName<'_>,
        spelling: Spelling,
        warn: &dyn Fn(String),
    ) -> Result<(), Error> {
        let FieldName { name, order, period, .. } = field;
        let mut doubt = None;
        let mut key_of = |value: &str, spelling: Spelling| {
            // An order that the user has stated is not swapped for single values.
            let fits = || order.is_none_or(|order| order.read(value).is_some());
            let Some(date) = Date::read(value, spelling).filter(|_| fits()) else {
                return period.is_none().then(|| ValueKey::of(value));
            };
            if doubt.is_none() {
                doubt = doubtful_year(field, value, &date);
            }
            match period {
                Some(period) => Some(ValueKey::of_date(period.around(date.interval)?.into())),
                None => Some(ValueKey::of_date(date)),
            }
        };
        self.keys = self.values.iter().map(|value| key_of(value.written.as_ref()?, spelling)).collect();
        if let Some(rival) = spelling.rival()
            && !self.has_same_groups(|value| key_of(value, rival))
        {
            return Err(ambiguous_dates(name, spelling, rival));
        }
        let dates: Vec<_> = self.keys.iter().map(|key| key.as_ref()?.date()).collect();

        let unread = self.values.iter().zip(&dates).filter(|(_, date)| date.is_none());
        let unread: Vec<_> =
            unread.filter_map(|(value, _)| Some((value.written.as_ref()?, value.texts as u64))).collect();
        if let Some((example, _)) = unread.first() {
            let number = counted(unread.iter().map(|(_, texts)| texts).sum(), "value");
            let fault = format!("{number} of {name} could not be placed in time, such as “{example}”");
            if dates.iter().all(Option::is_none) {
                return Err(ErrorKind::Invalid.error(
                    fault,
                    "write dates such as 2024-03-15, or choose a longer period or another field",
                ));
            }
            warn(fault);
        }
        stray(name, &self.values, &dates).or(doubt).into_iter().for_each(warn);

        self.periods = period.map_or(Vec::new(), |period| all_periods(period, &dates));
        if self.periods.len() > PERIODS_MAX {
            warn("periods without texts are left out, because there are too many".to_owned());
            self.periods.clear();
        }
        Ok(())
    }

    /// Whether another reading of the values gives the same groups, with the same names and in the same order.
    fn has_same_groups(&self, mut other_key: impl FnMut(&str) -> Option<ValueKey>) -> bool {
        let others = self.values.iter().map(|value| other_key(value.written.as_ref()?));
        let mut pairs: Vec<_> = self.keys.iter().zip(others).collect();
        if self.has_periods() {
            return pairs.iter().all(|(own, other)| *own == other);
        }
        pairs.sort_unstable();
        pairs.is_sorted_by(|one, next| one.0.cmp(next.0) == one.1.cmp(&next.1))
    }

    /// Two values that are the same by their type. Those of a period are meant to be.
    fn two_spellings(&self) -> Option<[&str; 2]> {
        let mut seen = BTreeMap::new();
        let keys = self.keys.iter().take_while(|_| self.period.is_none());
        keys.zip(&self.values).find_map(|(key, value)| {
            let value = value.written.as_deref()?;
            let first = *seen.entry(key).or_insert(value);
            (first != value && normalised_value(first) != normalised_value(value)).then_some([first, value])
        })
    }

    /// Whether a text has a value. Among dates, nothing else has a place on an axis.
    #[inline]
    pub fn places(&self, text: usize) -> bool {
        let key = self.keys[self.codes[text] as usize].as_ref();
        key.is_some_and(|key| !self.has_dates() || key.date().is_some())
    }

    /// Whether this is a value that others follow or precede.
    pub fn is_ordered(&self, value: &str) -> bool {
        self.has_dates()
            || self.scale.quantity(value).is_some()
            || self.scale == Scale::Codes && is_code(value)
    }

    /// Whether its values are dates.
    pub fn has_dates(&self) -> bool {
        matches!(self.scale, Scale::Dates(_))
    }

    /// Whether its dates are grouped by a period.
    pub fn has_periods(&self) -> bool {
        self.period.is_some()
    }

    /// Groups the indexes of all texts by their values, in order. A period may have no texts, and texts without a value come last.
    pub fn groups(&self) -> Vec<Group> {
        let mut group_of = vec![0; self.values.len()];
        let mut groups = Vec::new();
        for (name, codes) in self.groups_of_codes() {
            codes.iter().for_each(|code| group_of[*code] = groups.len());
            groups.push((name, Vec::with_capacity(codes.iter().map(|code| self.values[*code].texts).sum())));
        }
        for (text, code) in self.codes.iter().enumerate() {
            groups[group_of[*code as usize]].1.push(text);
        }
        groups
    }

    fn groups_of_codes(&self) -> Vec<(Option<String>, Vec<usize>)> {
        let periods: Vec<_> =
            self.periods.iter().map(|date| Some(ValueKey::of_date((*date).into()))).collect();
        let mut groups: BTreeMap<&Option<ValueKey>, Vec<usize>> =
            periods.iter().map(|key| (key, Vec::new())).collect();
        for (code, key) in self.keys.iter().enumerate() {
            groups.entry(key).or_default().push(code);
        }

        // Keys compare their words byte by byte, and people alphabetically.
        let mut groups = Vec::from_iter(groups);
        let alphabetical =
            |key: &ValueKey| if key.text.is_empty() { Vec::new() } else { name_key(&key.text) };
        groups.sort_by_cached_key(|&(key, _)| {
            (key.is_none(), key.as_ref().map(|key| (&key.place, alphabetical(key))))
        });

        let named = |(key, codes): (&Option<ValueKey>, Vec<usize>)| {
            let name = match self.period {
                Some(period) => key.as_ref().and_then(ValueKey::date).map(|date| period.label(date)),
                None => self.values[codes[0]].written.clone(),
            };
            (name, codes)
        };
        groups.into_iter().map(named).collect()
    }
}

/// Stops after one more than [`PERIODS_MAX`].
fn all_periods(period: Period, dates: &[Option<Interval>]) -> Vec<Interval> {
    let last = dates.iter().flatten().max();
    let all = std::iter::successors(dates.iter().flatten().min().copied(), |before| period.at(before.end));
    all.take_while(|date| Some(date) <= last).take(PERIODS_MAX + 1).collect()
}

/// Finds a mistyped year. It lies beyond a long gap, and is rare or in the future.
fn stray(name: &str, values: &[Value], dates: &[Option<Interval>]) -> Option<String> {
    let dated = dates
        .iter()
        .zip(values)
        .filter_map(|(date, value)| Some(((*date)?, value.written.as_ref()?, value.texts)));
    let mut dated: Vec<_> = dated.collect();
    dated.sort_unstable();

    let gap = |at: &usize| dated[*at].0.start - dated[at - 1].0.start;
    let at = (1..dated.len()).max_by_key(gap).filter(|at| gap(at) > STRAY_GAP_SECONDS)?;
    let [before, after] =
        [&dated[..at], &dated[at..]].map(|side| side.iter().map(|(.., texts)| texts).sum::<usize>());
    let is_rare = STRAY_RATIO * before.min(after) <= before + after;
    let is_future = Period::Year.label(dated[at].0).as_str() >= FUTURE_YEAR;

    let (date, value, _) = if is_future || before > after { dated[at] } else { dated[at - 1] };
    let year = Period::Year.label(date);
    (is_rare || is_future).then(|| format!("the {name} “{value}” is taken for {year}, far from the others"))
}
