use super::*;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

fn tally(values: &str) -> DateTally {
    DateTally::of(&mut values.split('|'))
}

#[test]
fn the_spellings_of_exports_give_the_same_day() {
    let values = "2023-10-17|17.10.2023|17/10/2023|10/17/23|17-Oct-23|October 17, 2023|17th of October 2023|17. Oktober 2023|20231017|\
        2023年10月17日|mardi 17 octobre 2023|Tue Oct 17 09:30:00 +0000 2023|2023-10-17T23:30:00.123-05:00|10/17/2023 12:05 AM|\
        Tue, 17 Oct 2023 09:30:00 GMT|2023/10/17 9:30:00 PM GMT+2|1697535000|1697535000000|45216|45216.4|\
        10/17/2023 9 AM|17 Ekim 2023|17 października 2023|Reviewed in Canada on October 17, 2023|\
        17-10-2023 9.05|17/10/2023, 15.04.05|2023/10/17 下午3:04:05|2023-10-17 15 h 04 min 05 s|17.10.2023 klo 15.04|mar. 17/10/2023|\
        October 17, 2023, Tuesday, Late Edition - Final|October 17, 2023, Tuesday,, Marine Edition 2|17 oktober 2023 dinsdag|\
        terça-feira, 17 de outubro de 2023|wtorek, 17.10.2023|17. lokakuuta 2023|17. října 2023|17. listopada 2023.|2023. okt. 17.|\
        17 thg 10, 2023|17 Οκτ 2023|17 באוק׳ 2023|١٧/١٠/٢٠٢٣|17 अक्टूबर 2023|2023年10月17日火曜日|2023-10-17 Minutes|\
        20231017T093000Z|20231017093000|202310170930|2023-W42-2|2023-290|1697535000000.0|1697535000000000|1.697535e+18";
    for value in values.split('|') {
        let date = tally(value).spelling().read(value);
        assert_eq!(date.map(|date| Period::Day.label(date)).as_deref(), Some("2023-10-17"), "{value}");
    }
}

#[test]
fn years_prices_versions_and_ids_are_not_dates() {
    for values in [
        "1790|1815|1810/11",
        "1200.10|1999.05",
        "1.2.10|1.10.10|2.0.1|1.3.11",
        "1697535000",
        "May|June",
        "31/31/2023",
        "18-24",
        "45216|202310",
        "2001-02|2002-03|2012-13",
        "October 17|May 3",
        "1.2.10 beta|10.11.12.13.14",
        "before 17 October 2023|Invoice 12-03-2023|17 Oct 2023 to 19 Oct 2023",
        "۱۴۰۲/۷/۲۵",
    ] {
        assert!(!tally(values).are_dates(), "{values}");
    }
    assert!(tally("n/a|unknown|Oct 2023").are_dates());
}

#[test]
fn the_half_of_the_day_may_stand_on_either_side_of_the_time() {
    let read = |value| DateOrder::DayFirst.read(value).unwrap();
    for value in [
        "2023/10/17 下午 3:04",
        "17/10/2023, 3:04 p. m.",
        "17.10.2023 ÖS 3:04",
        "17-10-2023 15.04",
        "am 17.10.2023 15:04",
    ] {
        assert_eq!(read(value), read("2023-10-17T15:04"), "{value}");
    }
    assert_eq!(read("2023/10/17 上午 12:04"), read("2023-10-17T00:04"));
}

#[test]
fn a_month_has_its_own_form_in_polish_and_zeros_in_a_database() {
    for value in ["styczeń 2023", "2023-01-00"] {
        assert_eq!(DateOrder::DayFirst.read(value), DateOrder::DayFirst.read("2023-01"), "{value}");
    }
    assert_eq!(DateOrder::DayFirst.read("0000-00-00"), None);
}

#[test]
fn one_value_can_settle_the_order_for_all() {
    use DateOrder::*;
    for (values, order, rival) in [
        ("03/04/2024|13/04/2024", DayFirst, None),
        ("03/04/24|04/13/24", MonthFirst, None),
        ("03/04/2024|05/06/2024", MonthFirst, Some(DayFirst)),
        ("03.04.2024", DayFirst, Some(MonthFirst)),
        ("03/04/2024|13/04/2024|14/04/2024|04/13/2024", DayFirst, Some(MonthFirst)),
        ("24-03-01|24-04-28", YearFirst, Some(DayFirst)),
        ("05.01.19|05.01.22", DayFirst, Some(MonthFirst)),
        ("23. 10. 17.|23. 12. 3.|24. 1. 9.", YearFirst, None),
        ("2024-03-04", MonthFirst, None),
    ] {
        assert_eq!(tally(values).orders(), (order, rival), "{values}");
    }
}

/// The day on which each value of a column begins.
fn days(values: &str) -> String {
    let spelling = tally(values).spelling();
    let day = |value| spelling.read(value).map_or("?".to_owned(), |date| Period::Day.label(date));
    values.split('|').map(day).collect::<Vec<_>>().join(" ")
}

#[test]
fn unix_times_near_1970_have_the_unit_of_their_column() {
    assert_eq!(days("946684800|86400|-315619200"), "2000-01-01 1970-01-02 1960-01-01");
    assert_eq!(days("946684800000.0|31536000000.0|-315619200000.0"), "2000-01-01 1971-01-01 1960-01-01");
    assert_eq!(days("1697535000|1697535000000|20231017|2023"), "2023-10-17 2023-10-17 2023-10-17 2023-01-01");
    assert_eq!(days("-315619200"), "?");
}

#[test]
fn short_years_lie_in_the_past_and_stay_together() {
    assert_eq!(days("17/10/62|17/10/74"), "1962-10-17 1974-10-17");
    assert_eq!(days("31/10/98|17/10/03|17/10/24"), "1998-10-31 2003-10-17 2024-10-17");
    assert_eq!(days("17/10/14|17/10/22|17/10/33|17/10/45"), "1914-10-17 1922-10-17 1933-10-17 1945-10-17");
}

#[test]
fn slavic_months_without_a_day_are_told_apart() {
    assert_eq!(days("listopad 2023.|lip 2023.|listopad 2023"), "2023-10-01 2023-06-01 2023-11-01");
    assert_eq!(days("červen 2023|červenec 2023"), "2023-06-01 2023-07-01");
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() })]

    #[test]
    fn periods_have_no_gaps_and_their_labels_read_back(second in 2_300_000 * DAY_SECONDS..2_500_000 * DAY_SECONDS) {
        for (_, period) in Period::ALL {
            let own = period.at(second).unwrap();
            prop_assert!((own.start..own.end).contains(&second));
            prop_assert_eq!(period.at(own.end).unwrap().start, own.end);
            prop_assert_eq!(DateOrder::DayFirst.read(&period.label(own)), Some(own));
        }
    }

    #[test]
    fn any_value_is_a_proper_interval_or_no_date(value in "([0-9]{1,4}|[0-9]{8,22}|[-/.: +qw٣é]|may|pm|kl|thg|下午|h){0,9}") {
        prop_assert!(tally(&value).spelling().read(&value).is_none_or(|date| date.start < date.end));
        prop_assert!(exact::Date::nearest(&value).is_none_or(|date| date.interval.start == date.interval.end));
    }
}
