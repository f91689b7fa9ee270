//! Plays that were added as tables of speeches. People think of them by their titles, not as files and rows.

use super::fields::Field;
use super::selection::Chosen;
use crate::page::browser::format::plural;

/// The field that holds the title of a speech's play.
pub const PLAY: &str = "play";

const ACT: &str = "act";

/// The field of the titles, if each of the `texts` is a speech of a play.
pub fn titles(fields: &[Field], texts: usize) -> Option<&Field> {
    fields.iter().find(|field| field.name == PLAY && field.texts() == texts)
}

/// `Yerma, 612 speeches` or `3 plays, 1,924 speeches`.
pub fn heading(titles: &Field) -> String {
    let plays = match titles.every() {
        [only] => only.label.clone(),
        several => plural(several.len() as u64, "play", "plays"),
    };
    format!("{plays}, {}", plural(titles.texts() as u64, "speech", "speeches"))
}

/// Whether an axis would add up the acts of different plays. Their third acts have nothing in common, and some plays have none.
pub fn mixes_acts(fields: &[Field], axis: &str, chosen: &Chosen) -> bool {
    let has_several = fields.iter().any(|field| field.name == PLAY && field.values.len() > 1);
    let mut of_plays = chosen.clauses().iter().filter(|it| it.field.name == PLAY || it.field.is_table());
    let is_one_file = matches!(chosen, Chosen::Texts(ids) if ids.len() == 1);
    axis == ACT && has_several && !is_one_file && of_plays.all(|clause| clause.values().len() > 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::state::fields::tests::fields_of_rows;
    use wasm_bindgen_test::wasm_bindgen_test;

    const SPEECHES: [&str; 3] = ["Yerma;1", "Yerma;2", "Fadren;1"];

    #[wasm_bindgen_test]
    fn plays_are_named_only_if_there_are_no_other_texts() {
        let name = |rows: &[&str]| titles(&fields_of_rows("play;act", rows), rows.len()).map(heading);
        assert_eq!(name(&SPEECHES).unwrap(), "2 plays, 3 speeches");
        assert_eq!(name(&SPEECHES[..2]).unwrap(), "Yerma, 2 speeches");
        assert_eq!(name(&["Yerma;1", ";"]), None);
    }

    #[wasm_bindgen_test]
    fn acts_are_mixed_until_one_play_is_selected() {
        let fields = fields_of_rows("play;act", &SPEECHES);
        let mixes = |axis, chosen| mixes_acts(&fields, axis, &Chosen::read(chosen, &fields));
        assert!(mixes("act", "") && mixes("act", "play=Fadren|Yerma"));
        assert!(!mixes("act", "play=Yerma") && !mixes("speaker", ""));

        let file = base::ids::DocumentId::from_bytes([1; 10]);
        assert!(!mixes_acts(&fields, "act", &Chosen::Texts([file].into())));
    }
}
