//! Writes the stop word lists as a Rust expression, so that programs contain only these languages.

use std::path::PathBuf;

/// Languages and their codes. Those up to Swedish use the short lists of the Snowball project (BSD), Turkish uses PostgreSQL's, and
/// the rest use those lists of Stopwords ISO (MIT) that contain only function words.
const LANGUAGES: [(&str, &str); 27] = [
    ("danish", "da"),
    ("dutch", "nl"),
    ("english", "en"),
    ("finnish", "fi"),
    ("french", "fr"),
    ("german", "de"),
    ("hungarian", "hu"),
    ("italian", "it"),
    ("norwegian", "no"),
    ("portuguese", "pt"),
    ("russian", "ru"),
    ("spanish", "es"),
    ("swedish", "sv"),
    ("turkish", "tr"),
    ("afrikaans", "af"),
    ("croatian", "hr"),
    ("czech", "cs"),
    ("estonian", "et"),
    ("galician", "gl"),
    ("hindi", "hi"),
    ("irish", "ga"),
    ("japanese", "ja"),
    ("latin", "la"),
    ("latvian", "lv"),
    ("polish", "pl"),
    ("slovak", "sk"),
    ("ukrainian", "uk"),
];

/// These lists of Stopwords ISO need cleaning.
const CLEANED: [(&str, &str); 4] = [("arabic", "ar"), ("chinese", "zh"), ("greek", "el"), ("korean", "ko")];

fn function_words(code: &str) -> Vec<String> {
    // The Greek list has an increment sign for delta.
    let words = stop_words_iso::get(code).iter().map(|word| word.replace('∆', "δ"));
    let is_sign = |letter: char| letter.is_ascii() || letter.is_numeric();
    let words = words.filter(|word| !word.contains(is_sign) && word.contains(char::is_alphabetic));
    if code == "el" {
        return words.flat_map(with_tonos).collect();
    }
    // The others have content words and phrases, so only what NLTK lists too is kept.
    let nltk = stop_words::lookup(code).expect("the crate has this language");
    words
        .filter(|word| nltk.contains(&word.as_str()) && (code != "zh" || word.chars().count() <= 2))
        .collect()
}

/// Most Greek entries lack their accent, which can be on any of the last three syllables.
fn with_tonos(word: String) -> Vec<String> {
    let accented = |letter| "αεηιουω".chars().zip("άέήίόύώ".chars()).find(|(plain, _)| *plain == letter);
    let vowels: Vec<_> =
        word.char_indices().filter_map(|(at, letter)| Some((at, accented(letter)?))).collect();
    let needs_one = vowels.len() > 1 && word.chars().all(|letter| ('α'..='ω').contains(&letter));
    let form = |(at, (plain, tonos)): &(usize, (char, char))| {
        format!("{}{tonos}{}", &word[..*at], &word[at + plain.len_utf8()..])
    };
    vowels.iter().rev().take(4).filter(|_| needs_one).map(form).chain([word.clone()]).collect()
}

fn main() -> std::io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    let lists = LANGUAGES.map(|(language, code)| {
        let words = stop_words::lookup(code).expect("the crate has this language");
        (language, words.join("\n"))
    });
    let mut lists =
        [&lists[..], &CLEANED.map(|(language, code)| (language, function_words(code).join("\n")))].concat();
    lists.sort();
    let lists: Vec<_> =
        lists.iter().map(|(language, words)| (language, words.lines().count(), words)).collect();
    std::fs::write(out.join("stop_words.rs"), format!("{lists:?}"))
}
