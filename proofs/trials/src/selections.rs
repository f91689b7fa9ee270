//! Fuzzes selections, and the dates, numbers and codes that they compare.

use questions::selection::{RoomFields, Selection, equality};
use std::collections::BTreeMap;

/// The first line is a selection, and each further one a text's value of the field `at`.
pub fn selections(bytes: &[u8]) {
    let input = String::from_utf8_lossy(bytes);
    let mut lines = input.lines();
    let selection = lines.next().unwrap_or_default();
    let values: Vec<&str> = lines.map(str::trim).filter(|value| !value.is_empty()).collect();
    let fields: Vec<_> =
        values.iter().map(|value| BTreeMap::from([("at".to_owned(), (*value).to_owned())])).collect();
    let texts: Vec<_> = fields.iter().collect();

    let test = |selection: &str| {
        let mut results = Vec::new();
        for condition in Selection::from(selection)
            .terms(&|_| false)
            .into_iter()
            .flat_map(|term| term.conditions)
            .flatten()
        {
            let all = RoomFields { texts: &texts, rows: None };
            results.push(all.test(&condition, (&texts, &|_| true), &mut [], &mut Vec::new()));
        }
        results
    };
    test(selection);

    let Some(bound) = values.first() else { return };
    let is_one_condition = test(&equality("at", &[bound])).len() == 1;
    assert!(is_one_condition, "{bound:?} cannot be quoted");
    let [below, from] =
        ["<", ">="].map(|sign| test(&format!("\"at\"{sign}\"{}\"", bound.replace('"', "\"\""))));
    if let ([Ok(below)], [Ok(from)]) = (&below[..], &from[..]) {
        assert!(
            below.iter().zip(from).all(|(below, from)| !(below & from)),
            "a value is on both sides of {bound:?}"
        );
    }
}

/// Each kind of selection with each kind of column.
pub fn seeds() -> Vec<Vec<u8>> {
    let selections = [
        "at<2023-06-31",
        "at:code>=2.9 & at!=3|4",
        r#""at"="a, b"|c"#,
        "at:dmy:month=2024-03",
        "at>1,at<=2",
        "at:comma<1,5K",
        "at<March",
    ];
    let columns = [
        "2023-10-17T09:30:00.5+02:00\n17.10.2023 9.30\nJuly 9, 2004 Friday, Final Edition",
        "2023年10月17日 下午3:04\n14-Nov\n45216",
        "2.10\n2.1\n6.46.6.12\n1180000000000000002\nc. 1790",
        "a, b\n03/04/2024\n2023-W42\n2023-Q4",
        "1.200,50 €\n-0,125\n1.2K\n1e-05\n(4.50)\n18-24\n65+\n5 - Good\n18th century",
        "März\nlistopad\nMo\nterça-feira",
        "1705320000000.0\n-315619200\n1.7e+18\n20231017T093000Z\n2023-290\n17/10/62",
    ];
    let with_each = |selection| columns.map(|column| format!("{selection}\n{column}").into_bytes());
    selections.into_iter().flat_map(with_each).collect()
}
