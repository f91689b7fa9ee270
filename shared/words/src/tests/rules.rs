//! What the mode `words` makes of underscores, formulas, note marks, compounds and capitals.

use super::{plain, table_of};
use crate::{Mode, WordOptions, as_counted, reference};
use proptest::prelude::*;

/// Checks the tokenizer, and that the engine counts the same words.
fn check(mode: Mode, text: &str, expected: &str) {
    assert_eq!(String::from_utf8(as_counted(mode, text)).unwrap(), expected, "{mode}");
    check_counts(mode, text, expected);
}

fn check_counts(mode: Mode, text: &str, expected: &str) {
    let (table, mut counted) = (table_of(mode, text.as_bytes()), Vec::new());
    let mut entries = table.entries();
    while let Some(entry) = entries.next_entry() {
        counted.extend((0..entry.count).map(|_| String::from_utf8(entry.word.to_vec()).unwrap()));
    }
    let mut expected: Vec<&str> = expected.split(' ').collect();
    expected.sort_unstable();
    assert_eq!(counted, expected, "{mode}");
}

fn mode(name: &str) -> Mode {
    name.parse().unwrap()
}

#[test]
fn outer_underscores_are_ignored() {
    check(
        Mode::Words,
        "_very_ __Très bien__ my_notes _ _incomprehensibilities_",
        "very très bien my_notes incomprehensibilities",
    );
}

#[test]
fn a_dash_at_a_line_end_joins_nothing() {
    check(Mode::Words, "so -\nfar -\n-\nsofar", "so far sofar");
}

#[test]
fn a_formula_is_one_word() {
    check(Mode::Words, "H₂O, CO₂ and C₆H₁₂O₆", "h₂o co₂ and c₆h₁₂o₆");
    check(Mode::Words, "km² 50m³ см² in² 10⁶ 10¹² x²y mc²", "km² 50m³ см² in² 10⁶ 10¹² x²y mc²");
    check(mode("words,turkish"), "İ²R IN²", "i²r ın²");
}

#[test]
fn a_note_mark_is_no_word() {
    check(Mode::Words, "claim¹ claim.²³ it² km²⁴ 1815³ Mary's² ¹See ⁴", "claim claim it km 1815 mary's see");
    check(Mode::Words, "CO₂¹ 学校² 학교² он³ _that_²", "co₂ 学校 학교 он that");
}

#[test]
fn compounds_are_joined_on_request() {
    let text = "Mother-in\u{2011}law COVID-19 1914-1918 yes--no pre- and -fix a–b";
    check(mode("words,hyphens"), text, "mother-in-law covid-19 1914 1918 yes no pre and fix a b");
    check(mode("words,elision,hyphens"), "l'arc-en-ciel", "arc-en-ciel");
}

#[test]
fn a_line_end_may_split_a_compound_or_a_word() {
    let hyphens = mode("words,hyphens");
    check_counts(hyphens, "well-\nknown well-known", "well-known well-known");
    check_counts(hyphens, "moth-\ner-in-law mother-in-law", "mother-in-law mother-in-law");
    check_counts(hyphens, "on-\nline on-line online", "on-line online online");
}

#[test]
fn capitals_are_kept_on_request() {
    check(mode("words,case"), "Bill bill E\u{301}cole Don’t H₂O _US_", "Bill bill École Don't H₂O US");
    check(mode("words,elision,no-accents,case"), "L'École Йод", "Ecole Йод");
    check(mode("words,turkish,case"), "İstanbul'da Irmak", "İstanbul Irmak");
}

#[test]
fn the_legacy_rules_keep_their_name_and_encoding() {
    let legacy = Mode::Words.legacy().unwrap();
    assert_eq!((legacy.as_str(), legacy.to_byte(), legacy.current()), ("words", 3, Mode::Words));
    assert_eq!(mode("words,no-numbers").legacy().map(Mode::to_byte), Some(0x18));
    assert_eq!([mode("words,case").legacy(), mode("words,social").legacy()], [None; 2]);
}

#[test]
fn only_the_former_rules_divide_a_thai_character() {
    let name = "ทรัมป์";
    let letters = |mode| String::from_utf8(as_counted(mode, name)).unwrap().replace(' ', "");
    assert_eq!(letters(Mode::Words), name);
    assert_ne!(letters(Mode::Words.former()), name);

    let modes = ["words", "words,case", "words,case,social", "words,turkish,social"].map(mode);
    assert_eq!(modes.map(|mode| mode.former().to_byte()), [0x40, 0x60, 0xA0, 0x82]);
    assert_eq!(modes.map(Mode::to_byte), [0xC0, 0xE0, 0x30, 0x82]);
}

#[test]
fn a_table_of_the_former_rules_can_be_added_to() {
    let tables = [table_of(Mode::Words, b"sea "), table_of(Mode::Words.former(), b"the sea")];
    assert_eq!(crate::Table::merge(Mode::Words, &tables), table_of(Mode::Words, b"sea the sea"));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3000))]

    #[test]
    fn dense_mixtures_count_as_the_reference_says(
        text in "([abIİ1²₂_.'#@🙂 字\u{ad}\u{301}-]|-\n|ab|www.){0,24}",
        bits in prop_oneof![Just(0), Just(WordOptions::HYPHENS.bits()), 1..=WordOptions::BITS_MAX],
    ) {
        let mode = WordOptions::from_bits(bits).map_or(Mode::Words, Mode::WordsWith);
        prop_assert_eq!(as_counted(mode, &text), reference::words(mode, text.as_bytes()).join(&b' '));
        prop_assert_eq!(plain(&table_of(mode, text.as_bytes())), plain(&reference::table(mode, text.as_bytes())));
    }
}
