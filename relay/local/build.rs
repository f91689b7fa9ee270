//! Writes the stop word lists as a Rust expression, so that programs contain only these languages.

use std::path::PathBuf;

/// Languages and their codes. Those up to Turkish use NLTK's lists, and the rest use those lists of Stopwords ISO (MIT) that contain only
/// function words.
const LANGUAGES: [(&str, &str); 30] = [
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
    ("romanian", "ro"),
    ("russian", "ru"),
    ("slovenian", "sl"),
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
    ("thai", "th"),
    ("ukrainian", "uk"),
];

/// These lists of Stopwords ISO need cleaning.
const CLEANED: [(&str, &str); 4] = [("arabic", "ar"), ("chinese", "zh"), ("greek", "el"), ("korean", "ko")];

/// Each simplified character of the Chinese list, followed by a traditional one.
const TRADITIONAL: &str = "与與 个個 为為 为爲 么麼 么麽 乌烏 于於 从從 们們 会會 儿兒 关關 冲衝 况況 几幾 凭憑 则則 别別 单單 却卻 吓嚇 后後 吗嗎 呕嘔 呗唄 呜嗚 \
    哒噠 哗嘩 哟喲 啰囉 嗳噯 嘘噓 宁寧 对對 将將 尔爾 尽盡 尽儘 并並 开開 归歸 当當 总總 据據 无無 时時 来來 样樣 没沒 点點 离離 种種 紧緊 纵縱 经經 结結 给給 继繼 \
    罢罷 腾騰 虽雖 见見 让讓 论論 设設 话話 该該 说說 谁誰 赶趕 较較 边邊 过過 还還 这這 进進 连連 里裡 里裏 鉴鑒 问問 随隨 顺順 着著 临臨";

/// Adds what the published lists lack by mistake: traditional characters, and the Turkish article.
fn completed(language: &str, list: &str) -> String {
    let mut words: Vec<String> = list.lines().map(str::to_owned).collect();
    if language == "turkish" {
        words.push("bir".to_owned());
    }
    if language == "chinese" {
        for pair in TRADITIONAL.split(' ') {
            let (simplified, traditional) = pair.split_at(pair.len() / 2);
            let changed = words.iter().map(|word| word.replace(simplified, traditional));
            words.extend(changed.filter(|word| !words.contains(word)).collect::<Vec<_>>());
        }
    }
    words.join("\n")
}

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
    for (language, words) in &mut lists {
        *words = completed(language, words);
    }
    lists.sort();
    let lists: Vec<_> =
        lists.iter().map(|(language, words)| (language, words.lines().count(), words)).collect();
    std::fs::write(out.join("stop_words.rs"), format!("{lists:?}"))
}
