//! The further header rows of survey tools, which would otherwise count as answers.

use super::header::Header;

/// `below` are the two rows after the first header row.
pub fn read_header(header: &mut Header, below: &[Vec<String>]) {
    let Some(second) = below.first() else { return };
    if is_import_ids(second) {
        header.body += 1;
    } else if below.get(1).is_some_and(|third| is_import_ids(third)) {
        (header.body, header.labels) = (header.body + 2, second.clone());
    } else if is_qualtrics(&header.names, second) {
        (header.body, header.labels) = (header.body + 1, second.clone());
    } else if is_survey_monkey(&header.names, second) {
        header.body += 1;
        name_options(header, second);
    }
}

/// The third row of Qualtrics' CSV, with a JSON object in each cell.
fn is_import_ids(row: &[String]) -> bool {
    row.first().is_some_and(|cell| cell.starts_with('{') && cell.contains("ImportId"))
}

/// Qualtrics' workbooks have only the questions below the codes, in the survey's language. An answer has a date there.
fn is_qualtrics(names: &[String], second: &[String]) -> bool {
    let below = |name: &str| second.get(names.iter().position(|own| own == name)?);
    below("StartDate").is_some_and(|cell| !cell.is_empty() && !cell.contains(char::is_numeric))
        && (below("EndDate").is_some() || below("ResponseId").is_some())
        || below("V1").is_some_and(|cell| cell == "ResponseID")
}

/// An answer has the respondent's id in its first cell.
fn is_survey_monkey(names: &[String], second: &[String]) -> bool {
    let letters = |name: &String| name.to_lowercase().replace([' ', '_'], "");
    let has_ids = names.first().is_some_and(|name| letters(name) == "respondentid");
    has_ids && second.first().is_some_and(String::is_empty)
        || second.iter().any(|cell| cell == "Open-Ended Response")
}

/// A question with several options heads only the first of their columns.
fn name_options(header: &mut Header, options: &[String]) {
    header.names.resize(header.names.len().max(options.len()), String::new());
    let mut question = String::new();
    for (name, option) in header.names.iter_mut().zip(options) {
        if !name.is_empty() {
            question = crate::records::preview::excerpt(name, 200);
        } else if !option.is_empty() {
            *name = format!("{question} - {option}");
        }
    }
    let is_generic = |option: &String| option.ends_with("Response");
    header.labels =
        options.iter().map(|it| if is_generic(it) { String::new() } else { it.clone() }).collect();
}
