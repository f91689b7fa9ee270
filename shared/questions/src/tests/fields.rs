//! How the values of a field are read, ordered and grouped.

use crate::mentions::Mentions;
use crate::testing::answer;
use crate::trend::Trend;
use crate::{Analysis, Common};

/// Each step with its mentions and texts, and the warnings.
fn steps(by: &str, texts: &[&str]) -> Result<(String, String), String> {
    let question = Mentions::new(Trend { words: vec!["fog".into()], by: Some(by.into()), group: None });
    let found =
        answer(question, Analysis::default(), Common::default(), texts).map_err(|error| error.message)?;
    let table = found.answer.table;
    let points = table.points.iter().zip(&table.rows[0].hits);
    let points: Vec<_> =
        points.map(|(point, hits)| format!("{} {hits}/{}", table.steps[point.step], point.total)).collect();
    Ok((points.join(", "), found.warnings.concat()))
}

#[test]
fn dates_are_ordered_and_grouped_with_empty_periods_in_place() {
    let texts = ["05.03.2025\tfog", "25.01.2025\tfog fog", "05.01.2025\tsun", "soon\tfog"];
    assert_eq!(steps("key", &texts).unwrap().0, "05.01.2025 0/1, 25.01.2025 1/1, 05.03.2025 1/1");

    let (months, warning) = steps("key:month", &texts).unwrap();
    assert_eq!(months, "2025-01 1/2, 2025-02 0/0, 2025-03 1/1");
    assert!(warning.contains("“soon”"), "{warning}");
    assert!(steps("key:mnth", &texts).unwrap_err().contains("no option"));
    assert!(steps("key:month", &["2025\tfog"]).unwrap_err().contains("could not be placed"));
}

#[test]
fn a_date_far_from_the_others_is_reported() {
    let (_, warning) = steps("key", &["17-Oct-72\tfog", "17-Oct-70\tfog", "17-Oct-2065\tfog"]).unwrap();
    assert!(warning.contains("“17-Oct-2065” is taken for 2065"), "{warning}");
}

#[test]
fn a_grouping_that_depends_on_the_order_of_day_and_month_is_refused() {
    let texts = ["03/04/2024\tfog", "04/03/2024\tsun"];
    for by in ["key", "key:month"] {
        assert!(steps(by, &texts).unwrap_err().contains("key:mdy or key:dmy"), "{by}");
    }
    assert_eq!(steps("key:dmy:month", &texts), Ok(("2024-03 0/1, 2024-04 1/1".into(), String::new())));
    assert_eq!(steps("key:year", &texts), Ok(("2024 1/2".into(), String::new())));
    assert_eq!(
        steps("key", &["01/03/2024\tfog", "01/02/2024\tsun"]).unwrap().0,
        "01/02/2024 0/1, 01/03/2024 1/1"
    );
}

/// The steps for these values, and the warnings.
fn order_of(by: &str, values: &str) -> (String, String) {
    let texts: Vec<String> = values.split('|').map(|value| format!("{value}\tfog")).collect();
    let (steps, warnings) = steps(by, &texts.iter().map(String::as_str).collect::<Vec<_>>()).unwrap();
    (steps.replace(" 1/1", "").replace(", ", "|"), warnings)
}

#[test]
fn groups_come_in_the_order_of_their_whole_column() {
    for (values, expected) in [
        ("1.200,50|950,00|12.000,00", "950,00|1.200,50|12.000,00"),
        ("1.200.000|950|12.500", "950|12.500|1.200.000"),
        ("3M|950|1.2K", "950|1.2K|3M"),
        ("April|January|March", "January|March|April"),
        ("Friday|Sunday|Monday", "Monday|Friday|Sunday"),
        ("May|Zoe|April|June", "April|June|May|Zoe"),
        ("65+|18-24|Under 18", "Under 18|18-24|65+"),
        ("Br\u{e9}hat|Bre\u{301}hat|Oban", "Br\u{e9}hat 2/2|Oban"),
    ] {
        assert_eq!(order_of("key", values), (expected.to_owned(), String::new()));
    }
}

#[test]
fn a_doubtful_decimal_mark_is_reported_and_can_be_stated() {
    let (guessed, warning) = order_of("key", "2|1,125");
    assert!(guessed == "2|1,125" && warning.contains("write key:comma"), "{guessed}: {warning}");
    assert_eq!(order_of("key:comma", "2|1,125"), ("1,125|2".to_owned(), String::new()));
}

#[test]
fn versions_keep_their_order_and_merged_spellings_are_named() {
    let (versions, warning) = steps("key", &["2.10\tfog", "2.9\tsun", "2.1\tsun"]).unwrap();
    assert!(
        versions == "2.1 0/1, 2.9 0/1, 2.10 1/1" && warning.contains("key:number"),
        "{versions}: {warning}"
    );
    let builds = steps("key", &["3.2\tfog", "3.1.1\tsun", "3.1\tsun"]).unwrap();
    assert_eq!(builds, ("3.1 0/1, 3.1.1 0/1, 3.2 1/1".into(), String::new()));

    let (numbers, warning) = steps("key", &["007\tfog", "7\tfog"]).unwrap();
    assert!(numbers == "007 2/2" && warning.contains("“007” and “7”"), "{numbers}: {warning}");
    assert_eq!(steps("key:code", &["007\tfog", "7\tsun"]).unwrap().0, "007 1/1, 7 0/1");
}

#[test]
fn dates_that_are_not_read_and_years_that_may_be_wrong_are_reported() {
    for (value, expected) in [
        ("17 ตุลาคม 2566", "could not be placed in time"),
        ("October 17", "could not be placed in time"),
        ("14-Nov", "may be a day without its year"),
        ("17/10/2566", "is taken for 2566-10"),
        ("17 Oct 36", "is taken for 1936-10"),
    ] {
        let (_, warning) = steps("key", &[&format!("{value}\tfog")]).unwrap();
        assert!(warning.contains(expected), "{value}: {warning}");
    }
}
