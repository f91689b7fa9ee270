//! Suggests fields from the names of files, such as author and year from `Birch 1901.txt`.

use crate::page::state::controller::use_controller;
use crate::page::state::model::ModelProps;
use node::state_machine::TextFields;
use std::collections::BTreeSet;
use yew::prelude::*;

/// What one name says.
struct Parts<'a> {
    author: Option<&'a str>,
    year: Option<&'a str>,
    folder: Option<&'a str>,
}

fn parts(name: &str) -> Parts<'_> {
    let mut path = name.rsplit('/');
    let file = path.next().unwrap_or_default();
    let folder = path.next();
    let is_extension =
        |end: &str| end.len() <= 5 && end.starts_with(|letter: char| letter.is_ascii_alphabetic());
    let stem = file.rsplit_once('.').filter(|(_, end)| is_extension(end)).map_or(file, |(stem, _)| stem);

    let mut numbers = stem.split(|letter: char| !letter.is_ascii_digit());
    let year = numbers.find(|number| number.len() == 4 && ("1000".."2100").contains(number));

    // The author is the first run of words, before or after the year.
    let pieces = stem
        .split(|letter: char| letter.is_ascii_digit() || "_,([".contains(letter))
        .flat_map(|piece| piece.split(" - "));
    let mut pieces = pieces.map(|piece| piece.trim_matches(|letter: char| !letter.is_alphabetic()));
    let author = pieces.find(|piece| !piece.is_empty()).filter(|_| year.is_some());
    Parts { author, year, folder }
}

/// The fields for each name. A field is suggested only if it is useful: most names have it, and it tells texts apart.
fn suggest(names: &[&str]) -> Vec<TextFields> {
    let parts: Vec<Parts<'_>> = names.iter().map(|name| parts(name)).collect();
    let candidates: [(&str, Vec<_>); 3] = [
        ("author", parts.iter().map(|parts| parts.author).collect()),
        ("year", parts.iter().map(|parts| parts.year).collect()),
        ("group", parts.iter().map(|parts| parts.folder).collect()),
    ];

    let mut suggested = vec![TextFields::new(); names.len()];
    for (field, values) in candidates {
        let present = values.iter().flatten().count();
        let different = values.iter().flatten().collect::<BTreeSet<_>>().len();
        // Names that never repeat are titles, not authors.
        let are_titles = field != "year" && different == present;
        if different < 2 || 2 * present <= names.len() || are_titles {
            continue;
        }

        for (fields, value) in suggested.iter_mut().zip(values) {
            if let Some(value) = value {
                fields.insert(field.to_owned(), value.to_owned());
            }
        }
    }
    suggested
}

/// Appears while texts without fields have telling names.
#[component]
pub fn Suggestion(props: &ModelProps) -> Html {
    let controller = use_controller();
    let model = &props.model;
    let is_dismissed = use_state(|| false);

    let is_bare = |id| model.fields.get(id).is_none_or(std::collections::BTreeMap::is_empty);
    let suggested = use_memo(model.texts_changed, |_| {
        let rows: std::collections::BTreeSet<_> =
            model.tables().iter().flat_map(|table| table.rows.clone()).collect();
        let bare = model.documents.values().filter(|text| is_bare(&text.id) && !rows.contains(&text.id));
        let bare: Vec<_> = bare.cloned().collect();
        let fields = suggest(&bare.iter().map(|text| text.name.as_str()).collect::<Vec<_>>());
        bare.iter().cloned().zip(fields).filter(|(_, fields)| !fields.is_empty()).collect::<Vec<_>>()
    });

    let is_settled = model.uploads.is_empty() && model.files_added == 0;
    let Some((text, fields)) =
        suggested.iter().max_by_key(|(_, fields)| fields.len()).filter(|_| is_settled && !*is_dismissed)
    else {
        return Html::default();
    };

    let names = fields.keys().cloned().collect::<Vec<_>>().join(" and ");
    let example = fields.iter().map(|(name, value)| format!("{name} {value}")).collect::<Vec<_>>().join(", ");
    let accept = {
        let suggested = suggested.clone();
        move |_: MouseEvent| {
            let texts = suggested.iter().map(|(text, fields)| (text.id, fields.clone())).collect();
            controller.spawn(async move |controller| controller.set_fields(texts).await);
        }
    };
    html! {
        <div class="suggestion" role="status">
            <p>
                <strong>{ format!("Take {names} from the file names?") }</strong>
                { " " }<bdi>{ text.name.clone() }</bdi>{ " gets " }<bdi>{ example }</bdi>{ "." }
            </p>
            <button id="use-names" class="primary" onclick={accept}>{ "Use them" }</button>
            <button onclick={move |_: MouseEvent| is_dismissed.set(true)}>{ "No, thanks" }</button>
        </div>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn names_are_split_as_people_write_them() {
        for (name, expected) in [
            ("speeches/Birch 1901.txt", [Some("Birch"), Some("1901"), Some("speeches")]),
            ("1815_Austen_Emma.docx", [Some("Austen"), Some("1815"), None]),
            ("Jane Austen - Emma (1815)", [Some("Jane Austen"), Some("1815"), None]),
            ("1961-01-20-Ødegård.pdf", [Some("Ødegård"), Some("1961"), None]),
            ("scan 12345.txt", [None; 3]),
        ] {
            let Parts { author, year, folder } = parts(name);
            assert_eq!([author, year, folder], expected, "{name}");
        }
    }

    #[wasm_bindgen_test]
    fn only_useful_fields_are_suggested() {
        let fields = |names: &[&str]| suggest(names)[0].keys().cloned().collect::<Vec<_>>().join(" ");
        assert_eq!(fields(&["a/Ash 1901", "a/Ash 1902", "a/Elm 1903"]), "author year");
        assert_eq!(fields(&["Emma 1815", "Persuasion 1817"]), "year");
        assert_eq!(fields(&["7a/one", "7a/two", "7b/three"]), "group");
        assert_eq!(fields(&["Ash 1901", "notes", "essay", "Elm 1902"]), "");
    }
}
