//! Parses and evaluates conditions on fields, such as `author=Jane Austen & year<1815`.

use super::RoomFields;
use super::comparison::{Comparison, Relation, Truth, Value};
use super::quoted::{Quoted, SIGNS, operator_at, split};
use crate::fields::{FieldName, normalised_value, value_of};
use crate::{Error, ErrorKind};
use std::collections::BTreeMap;

pub(super) type Fields = BTreeMap<String, String>;

/// Separates the values that a field may have.
const OR: char = '|';

/// Whether a selection seems to compare fields.
pub fn has_condition(which: &str) -> bool {
    which.contains(SIGNS)
}

/// A comparison of a field with a value.
#[derive(Debug)]
pub struct Condition {
    /// With any quotes, since a field may really have them in its name.
    name: String,
    operator: Operator,
    value: String,
    /// The name and the values without their quotes, if all have them.
    unquoted: Option<(String, Vec<String>)>,
    /// Whether `=` tells spellings apart, such as `007` and `7`.
    is_literal: bool,
}

#[derive(Clone, Copy, Debug)]
struct Operator {
    sign: &'static str,
    relation: Relation,
    is_negated: bool,
}

/// Longer operators first.
const OPERATORS: [Operator; 6] = [
    Operator { sign: "!=", relation: Relation::Equal, is_negated: true },
    Operator { sign: "<=", relation: Relation::AtMost, is_negated: false },
    Operator { sign: ">=", relation: Relation::Below, is_negated: true },
    Operator { sign: "=", relation: Relation::Equal, is_negated: false },
    Operator { sign: "<", relation: Relation::Below, is_negated: false },
    Operator { sign: ">", relation: Relation::AtMost, is_negated: true },
];

impl Condition {
    /// Returns `None` if the text is not a condition.
    pub(super) fn all(text: &str) -> Option<Vec<Condition>> {
        let mut parts: Vec<String> = Vec::new();
        for part in split(text, '&') {
            match parts.last_mut() {
                // It belongs to the value: Smith & Sons, AT&T.
                Some(before) if Condition::read(part).is_none() => before.extend(["&", part]),
                _ => parts.push(part.to_owned()),
            }
        }
        parts.iter().map(|part| Condition::read(part)).collect()
    }

    fn read(text: &str) -> Option<Condition> {
        let (name, rest) = text.split_at(operator_at(text)?);
        let operator = OPERATORS.into_iter().find(|operator| rest.starts_with(operator.sign))?;
        if name.trim().is_empty() {
            return None;
        }

        // A range has one bound.
        let fits = |quoted: &Quoted<'_>| {
            quoted.sign == operator.sign && (operator.relation == Relation::Equal || quoted.values.len() == 1)
        };
        Some(Condition {
            name: name.trim().to_owned(),
            operator,
            value: normalised_value(&rest[operator.sign.len()..]),
            unquoted: Quoted::read(text).filter(fits).map(|quoted| (quoted.name, quoted.values)),
            is_literal: false,
        })
    }

    fn unquoted_in(&self, all: RoomFields<'_>) -> Option<&(String, Vec<String>)> {
        self.unquoted.as_ref().filter(|_| !all.has(&self.name))
    }

    /// The field that it compares, given the fields of all texts.
    pub fn field(&self, all: &[&Fields]) -> FieldName<'_> {
        self.field_in(RoomFields { texts: all, rows: None })
    }

    pub(super) fn field_in(&self, all: RoomFields<'_>) -> FieldName<'_> {
        let name = self.unquoted_in(all).map_or(&self.name, |(name, _)| name);
        FieldName::parse(name, &|name| all.has(name))
    }

    /// Says for each of some texts whether it meets the condition. Fails if that depends on a guess about dates.
    pub fn test(&self, texts: &[&Fields], all: &[&Fields]) -> Result<Vec<bool>, Error> {
        let name = self.field(all).name;
        let values: Vec<Value<'_>> =
            texts.iter().map(|fields| (value_of(fields, name).map(String::as_str), 1)).collect();
        let truths = self.test_values(&values, RoomFields { texts: all, rows: None }, &mut Vec::new())?;
        Ok(truths.into_iter().map(|truth| truth == Some(true)).collect())
    }

    /// The same for each of some values of its field.
    pub(super) fn test_values(
        &self,
        values: &[Value<'_>],
        all: RoomFields<'_>,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<Truth>, Error> {
        let field = self.field_in(all);
        let mut comparison = Comparison::new(field, self.operator.relation, values, all);

        // Only `=` and `!=` have several bounds, and they are never unknown.
        let mut truths = vec![Some(false); values.len()];
        for bound in self.bounds(all) {
            for (so_far, own) in truths.iter_mut().zip(comparison.with(&bound)?) {
                *so_far = if *so_far == Some(true) { Some(true) } else { own };
            }
        }

        if self.is_literal {
            warnings.extend(self.keep_as_written(values, &mut truths, all));
        } else {
            warnings.append(&mut comparison.warnings);
        }
        let has_quotes = self.value.starts_with('"') && self.unquoted_in(all).is_none();
        if has_quotes && (self.operator.relation != Relation::Equal || !truths.contains(&Some(true))) {
            warnings.push(quoting_hint(field.name));
        }
        Ok(truths.into_iter().map(|truth| Some(truth? != self.operator.is_negated)).collect())
    }

    /// What the field is compared with. A range has one bound.
    pub(super) fn bounds(&self, all: RoomFields<'_>) -> Vec<String> {
        match self.unquoted_in(all) {
            Some((_, values)) => values.iter().map(|value| normalised_value(value)).collect(),
            None if self.has_alternatives(all) => self.value.split(OR).map(normalised_value).collect(),
            None => vec![self.value.clone()],
        }
    }

    /// Whether it has several values without quotes, as in `rating=1|2`. A bar in a text's own value stays a bar.
    fn has_alternatives(&self, all: RoomFields<'_>) -> bool {
        if self.operator.relation != Relation::Equal
            || !self.value.contains(OR)
            || self.unquoted_in(all).is_some()
        {
            return false;
        }
        let whole = self.value.to_lowercase();
        !all.has_value(self.field_in(all).name, &|value| normalised_value(value).to_lowercase() == whole)
    }

    /// The condition for a deletion or for new fields, which no guess may widen.
    ///
    /// `=` then matches values as they are written, unless the field's type is stated. Once the participant `007` is deleted, the same
    /// command must not delete the participant `7`.
    pub fn for_change(self, all: RoomFields<'_>) -> Result<Condition, Error> {
        let FieldName { name, stated, order, period } = self.field_in(all);
        if self.bounds(all).iter().any(String::is_empty) {
            let message = format!("the condition {name}{}{} lacks a value", self.operator.sign, self.value);
            return Err(ErrorKind::Invalid.error(message, "write it after the sign"));
        }

        let is_equality = self.operator.sign == "=";
        if is_equality && self.has_alternatives(all) && all.has_value(name, &|value| value.contains(OR)) {
            let hint = "other values of this field have a bar too. For texts with several values, give a selection for each";
            return Err(ErrorKind::Invalid.error(format!("no text has exactly {name}={}", self.value), hint));
        }

        let is_literal = is_equality && stated.is_none() && order.is_none() && period.is_none();
        Ok(Condition { is_literal, ..self })
    }

    /// Unselects the values that are spelt otherwise than any bound. Returns the warning that names one.
    fn keep_as_written(
        &self,
        values: &[Value<'_>],
        truths: &mut [Truth],
        all: RoomFields<'_>,
    ) -> Option<String> {
        let bounds = self.bounds(all);
        let mut other = None;
        for ((value, _), truth) in values.iter().zip(truths) {
            let is_written = value.is_some_and(|value| bounds.contains(&normalised_value(value)));
            if *truth == Some(true) && !is_written {
                other = other.or(*value);
            }
            *truth = Some(is_written);
        }

        let name = self.field_in(all).name;
        Some(format!("a change takes {name} as it is written, so “{}” is left out", other?))
    }
}

/// For a user who has quoted only the value.
pub(super) fn quoting_hint(name: &str) -> String {
    format!("quotes are part of a value, unless the field's name has them too, as in \"{name}\"=\"a, b\"")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::selection::Selection;
    use crate::selection::quoted::equality;
    use proptest::prelude::*;

    /// An empty value is a missing one.
    fn texts_with(values: &str, separator: char) -> Vec<Fields> {
        let text =
            |value: &str| Fields::from_iter((!value.is_empty()).then_some(("date".into(), value.into())));
        values.split(separator).map(text).collect()
    }

    /// The texts that meet the only condition of a selection, and the warnings.
    fn outcome(selection: &str, texts: &[Fields]) -> Result<(String, String), String> {
        let texts: Vec<&Fields> = texts.iter().collect();
        let [term] = &Selection::from(selection).terms(&|_| false)[..] else { panic!("{selection}") };
        let [condition] = term.conditions.as_deref().unwrap() else { panic!("{selection}") };

        let mut warnings = Vec::new();
        let met = RoomFields { texts: &texts, rows: None }.test(
            condition,
            (&texts, &|_| true),
            &mut [],
            &mut warnings,
        );
        let met =
            met.map_err(|error| error.message)?.into_iter().map(|is_met| if is_met { 'x' } else { '-' });
        Ok((met.collect(), warnings.join("\n")))
    }

    fn selected(condition: &str, values: &str) -> Result<String, String> {
        outcome(condition, &texts_with(values, '|')).map(|(met, _)| met)
    }

    /// An empty `warning` means that there is none.
    #[track_caller]
    fn check(condition: &str, values: &str, expected: &str, warning: &str) {
        let (met, warnings) = outcome(condition, &texts_with(values, '|')).unwrap();
        assert_eq!(met, expected, "{condition} among {values}");
        assert!(
            warnings.contains(warning) && warnings.is_empty() == warning.is_empty(),
            "{condition}: {warnings}"
        );
    }

    #[test]
    fn a_bar_separates_values_unless_a_text_has_it_in_its_own() {
        assert_eq!(selected("date=1|2.0", "1|2|3|12").unwrap(), "xx--");
        assert_eq!(selected("date!=Ash | birch", "Ash|Birch|Cedar").unwrap(), "--x");
        assert_eq!(selected("date=2023|2024-02", "2023-05-01|2024-01-15|2024-02-15").unwrap(), "x-x");

        let texts: Vec<Fields> = ["a|b", "a"].map(|value| [("tags".into(), value.into())].into()).into();
        let texts: Vec<&Fields> = texts.iter().collect();
        assert_eq!(Condition::read("tags=A|b").unwrap().test(&texts, &texts).unwrap(), [true, false]);
    }

    /// The texts that a change would reach, and its warning.
    fn changed(condition: &str, values: &str) -> Result<(String, Option<String>), String> {
        let texts = texts_with(values, ';');
        let texts: Vec<&Fields> = texts.iter().collect();
        let all = RoomFields { texts: &texts, rows: None };
        let condition = Condition::read(condition).unwrap().for_change(all).map_err(|error| error.message)?;

        let mut warnings = Vec::new();
        let met = all.test(&condition, (&texts, &|_| true), &mut [], &mut warnings).unwrap();
        Ok((met.into_iter().map(|is_met| if is_met { 'x' } else { '-' }).collect(), warnings.pop()))
    }

    #[test]
    fn a_change_takes_values_as_they_are_written_unless_their_type_is_stated() {
        for (condition, values, expected, left_out) in [
            ("date=007", "007;7", "x-", Some("“7”")),
            ("date=2.10", "2.1;2.9", "--", Some("“2.1”")),
            ("date=no", "No;no", "-x", Some("“No”")),
            ("date=2024", "2024-01-01;2023-01-01", "--", Some("“2024-01-01”")),
            ("date:year=2024", "2024-01-01;2023-01-01", "x-", None),
            ("date:number=7", "007;8", "x-", None),
            ("date=a|b", "a|b;a", "x-", None),
            ("date=a|c", "a;b;c", "x-x", None),
            (r#""date"="a"|"c""#, "a|b;a", "-x", None),
            ("date!=no", "No;yes", "-x", None),
        ] {
            let (met, warning) = changed(condition, values).unwrap();
            assert_eq!(met, expected, "{condition}");
            assert_eq!(warning.is_some(), left_out.is_some(), "{condition}: {warning:?}");
            assert!(warning.zip(left_out).is_none_or(|(warning, value)| warning.contains(value)));
        }
    }

    #[test]
    fn a_change_refuses_a_missing_value_and_a_bar_that_may_be_part_of_one() {
        for condition in ["date=", "date>", "date!= ", "date=a|", r#""date"<="""#] {
            assert!(changed(condition, "a;b").unwrap_err().contains("lacks a value"), "{condition}");
        }
        assert_eq!(changed("date=a|c", "a|b;a"), Err("no text has exactly date=a|c".to_owned()));
    }

    #[test]
    fn fractions_and_zones_count_if_the_bound_has_them() {
        let values = "2024-03-01T09:00:00.100Z|2024-03-01T09:00:00.900Z|2024-03-01T09:00:00+02:00|2024-03-01T09:00:00Z";
        for (condition, expected) in [
            ("date=2024-03-01T09:00:00.100Z", "x---"),
            ("date>2024-03-01T09:00:00.1Z", "-x--"),
            ("date=2024-03-01T09:00:00Z", "---x"),
            ("date<2024-03-01T08:00:00+0000", "--x-"),
            ("date=2024-03-01T09:00:00", "xxxx"),
            ("date=2024-03-01", "xxxx"),
        ] {
            assert_eq!(selected(condition, values).unwrap(), expected, "{condition}");
        }
    }

    #[test]
    fn a_date_is_an_interval() {
        for values in
            ["2023-12-30|2024-01-02 18:00|2024-02-01|none", "30.12.2023|2.1.2024 6:00 pm|01.02.2024|none"]
        {
            for (condition, expected) in [
                ("date>2023", "-xx-"),
                ("date<=2024", "xxx-"),
                ("date<=2024-01-02", "xx--"),
                ("date=Jan 2024", "-x--"),
                ("date!=2024-Q1", "x--x"),
                ("date>=15.01.2024", "--x-"),
                ("date=none", "---x"),
            ] {
                assert_eq!(selected(condition, values).unwrap(), expected, "{condition} among {values}");
            }
        }
    }

    #[test]
    fn serial_numbers_in_a_field_called_date_are_dates() {
        for values in ["1697535000|1717535000", "45216|45400", "202310|202404"] {
            assert_eq!(selected("date>2023", values).unwrap(), "-x", "{values}");
            assert_eq!(selected("date>2023-10-31", values).unwrap(), "-x", "{values}");
        }
        assert_eq!(selected("date=>2023", "2023-01-01|2024-01-01").unwrap(), "--");
    }

    #[test]
    fn a_selection_never_rests_on_a_guess() {
        let values = "01/02/2024|03/01/2024";
        assert!(selected("date>=2024-02", values).unwrap_err().contains("date:mdy or date:dmy"));
        assert!(selected("date>=01/02/2024", "2024-01-15").unwrap_err().contains("ambiguous"));
        assert!(selected("date>soon", values).unwrap_err().contains("not a date"));
        assert_eq!(selected("date:dmy>=2024-02", values).unwrap(), "x-");
        assert_eq!(selected("date>2023", values).unwrap(), "xx");
    }

    #[test]
    fn what_cannot_be_compared_is_left_out_and_counted() {
        check(
            "date<1850-06",
            "1840-01-01|c. 1790|1850|1860-01-01|1861-01-01",
            "x----",
            "2 values of date could not be placed before or after 1850-06, such as “c. 1790”",
        );
        check("date<1850", "1840-01-01|c. 1790|1860-01-01", "xx-", "");
        check("date>=3", "2|5|n/a||", "-x---", "2 texts have no date");
        check("date!=5", "2|5|n/a|", "x-xx", "");
        check("date>2003", "17 ตุลาคม 2566|3 มกราคม 2567", "--", "2 values");
        check("date>2024-01", "17/10/2566", "x", "is taken for 2566-10");
        check("date>2013", "14-Nov|12-Dec", "x-", "may be a day without its year");
        check("date>many", "3|4", "--", "alphabetically");
        check("date<20", "10-17|18-24|25-34", "x--", "such as “18-24”");
        check("date<100", "500 g|50 g|2 kg", "-x-", "such as “2 kg”");
    }

    #[test]
    fn a_bound_may_be_plain_or_spelt_like_its_column() {
        check("date>0.5", "-0,3182|0,125|0,6369", "--x", "");
        check("date>3,5", "3|4", "-x", "");
        check("date>1.125", "1,1|1,25", "-x", "");
        check("date>=1.200", "950,00|1.200,50", "-x", "");
        check("date=1200.5", "950,00|1.200,50", "-x", "count as one");
        check("date<100", "12|950|1.2K|3M", "x---", "");
        check("date>=1K", "950|1200", "-x", "");
        check("date=1E2", "1E2|10E1|100", "x--", "");
        check("date<March", "Januar|April|Februar", "x-x", "");
        check("date>Friday", "Mo|Sa|Do", "-x-", "");
        check("date>=2024-02-01", "1705320000000000|1707998400000000", "-x", "");
    }

    #[test]
    fn a_doubtful_decimal_mark_is_reported_if_it_matters() {
        check("date>2", "1,125|2,375", "xx", "write date:comma");
        check("date:comma>2", "1,125|2,375", "-x", "");
        check("date>2", "1.125|2.375", "-x", "");
        check("date>2000", "1.125|2.375", "--", "write date:comma");
    }

    #[test]
    fn texts_that_are_not_selected_have_a_say_in_how_the_others_are_read() {
        for (condition, values) in [
            ("date<2", "1,125|0,5"),
            ("date<1920", "17 Oct 14|17 Oct 22|17 Oct 33|17 Oct 45"),
            ("date<1961-01", "-315619200|946684800|978307200"),
            ("date<January", "April|Zoe"),
        ] {
            let texts = texts_with(values, '|');
            let texts: Vec<&Fields> = texts.iter().collect();
            assert_eq!(
                Condition::read(condition).unwrap().test(&texts[..1], &texts).unwrap(),
                [true],
                "{condition}"
            );
        }
    }

    #[test]
    fn spaces_and_accents_are_compared_as_they_look() {
        check("date=a\u{3000}b", "a b|a\u{a0}b|a  b|ab", "xxx-", "");
        check("date!=e\u{301}  a", "\u{e9} a|e a", "-x", "");
    }

    #[test]
    fn codes_are_compared_part_by_part() {
        check("date>=6.30", "6.4.2|6.29.1|6.30|6.30.1|7|6.31-beta", "--xxxx", "");
        check("date<6.30", "6.4.2|6.29.1|6.30-beta", "xx-", "such as “6.30-beta”");
        check("date=2.10", "2.1|2.9|2.10", "--x", "taken for versions");
        check("date:number=2.10", "2.1|2.9|2.10", "x-x", "“2.10” and “2.1”");
        check("date=1180000000000000002", "1180000000000000001|1180000000000000002", "-x", "");
        check("date=7", "007|7|8", "xx-", "write date:code");
        check("date:code=7", "007|7|8", "-x-", "");
        check("date=7", "007|8", "x-", "");
    }

    #[test]
    fn a_bound_that_is_no_real_time_stands_where_it_sorts() {
        let values = "2023-05-31T23:00:00|2023-06-01T11:30:00|2023-06-01T12:30:00|2023-06-30T23:00:00|2023-07-01T00:00:00";
        let bounds = "2023-06-31 2023-02-31 0000-00-00 9999-99-99 2023-06-00 2023-13 2023-06-01T12 2023-06-30T24:00:00 2023-06-30T23:59:60";
        for bound in bounds.split(' ') {
            let sorted = |is_wanted: fn(&str, &str) -> bool| -> String {
                values.split('|').map(|value| if is_wanted(value, bound) { 'x' } else { '-' }).collect()
            };
            check(&format!("date<={bound}"), values, &sorted(|value, bound| value <= bound), "");
            check(&format!("date>={bound}"), values, &sorted(|value, bound| value >= bound), "");
        }
    }

    #[test]
    fn a_name_that_begins_with_a_date_is_ordered_by_it_but_keeps_its_identity() {
        let values = "2023-10-17 Minutes|2023-10-17 Agenda|2023-10-17|17 October 2023, Final Edition";
        check("date=2023-10-17 minutes", values, "x---", "");
        check("date=2023-10-17", values, "--xx", "");
        check("date>2023-09", values, "xxxx", "");
    }

    #[test]
    fn quotes_around_a_value_alone_are_part_of_it() {
        check(r#"date="a""#, r#""a"|a"#, "x-", "");
        check(r#"date!="a""#, "a|b", "xx", "quotes are part of a value");
        check(r#""date" != "a" | "b""#, "a|b|c", "--x", "");
        let texts = [r#""a""#, "a"].map(|value| Fields::from([(r#""by""#.into(), value.into())]));
        assert_eq!(outcome(r#""by"="a""#, &texts).unwrap().0, "x-");
    }

    #[test]
    fn any_header_can_be_selected() {
        for name in ["Overall, how was it?", "Food & drink", "Rating (1=bad, 5=good)", "Wait > 5 \"min\"!"] {
            let texts = ["1", "5"].map(|value| Fields::from([(name.into(), value.into())]));
            assert_eq!(outcome(&equality(name, &["5"]), &texts).unwrap().0, "-x", "{name}");
            assert_eq!(
                outcome(&crate::selection::comparison(name, "<=", "3"), &texts).unwrap().0,
                "x-",
                "{name}"
            );
        }
    }

    const VALUE: &str = "|[0-9]{1,4}|[0-9][.][0-9]{1,2}([.][0-9])?|20[0-9]{2}(-0[1-9](-[0-3][0-9](T1[0-9]:00:00([.]5)?Z?)?)?)?|\
        [0-3][0-9]/0[1-9]/20[0-9]{2}|c[.] 19[0-9]{2}|[a-c]{1,2}|1[0-9]-Nov";

    proptest! {
        #[test]
        fn a_comparison_its_opposite_and_the_unknown_values_are_all_texts(values in prop::collection::vec(VALUE, 1..12), bound in VALUE) {
            let texts = texts_with(&values.join("|"), '|');
            for (sign, opposite) in [("<", ">="), ("<=", ">"), ("=", "!=")] {
                let [one, other] = [sign, opposite].map(|sign| outcome(&format!("date{sign}{bound}"), &texts));
                prop_assert_eq!(one.is_ok(), other.is_ok());
                let (Ok((one, warnings)), Ok((other, other_warnings))) = (one, other) else { continue };

                let left_out = warnings.lines().filter(|line| line.ends_with("left out"));
                let unknown: usize = left_out.map(|line| line.split(' ').next().unwrap().parse::<usize>().unwrap()).sum();
                prop_assert!(one.chars().zip(other.chars()).all(|pair| pair != ('x', 'x')));
                prop_assert_eq!((one + &other).matches('x').count() + unknown, texts.len());
                prop_assert!(warnings == other_warnings && (sign != "=" || unknown == 0));
            }
        }

        #[test]
        fn any_value_can_be_selected(values in prop::collection::btree_set("[ab,&|=<>!\"]([ ab,&|=<>!\"]{0,6}[ab,&|=<\"])?", 1..5)) {
            let values: std::collections::BTreeSet<String> = values.iter().map(|value| normalised_value(value)).collect();
            let values = Vec::from_iter(values);
            let texts = texts_with(&values.join(";"), ';');
            for (at, value) in values.iter().enumerate() {
                let (met, _) = outcome(&equality("date", &[value]), &texts).unwrap();
                prop_assert_eq!((met.find('x'), met.rfind('x')), (Some(at), Some(at)));
            }
        }
    }
}
