//! The built-in lists of stop words. The build script selects them.

use questions::{EXTENDED_STOP_WORDS, Error, ErrorKind};
use std::sync::LazyLock;

/// Each language with the number of its stop words, and these, one per line.
const STOP_WORDS: &[(&str, usize, &str)] = &include!(concat!(env!("OUT_DIR"), "/stop_words.rs"));

/// The languages that have a list, with the number of its words.
pub fn stop_lists() -> impl Iterator<Item = (&'static str, usize)> {
    STOP_WORDS.iter().map(|(language, number, _)| (*language, *number))
}

/// A list that is made from that of its language.
struct Derived {
    name: &'static str,
    added: &'static str,
    removed: &'static str,
}

/// NLTK's English list suits a tokenizer that splits at apostrophes, and so has `won` for `won't`.
const REVISED: [Derived; 4] = [
    Derived {
        name: "english-revised",
        added: "can't cannot could here's how's let's might must ought shall that's there's us what's when's where's who's why's would",
        removed: "ain aren couldn d didn doesn don hadn hasn haven isn ll m ma mightn mustn needn o re s shan shouldn t ve wasn weren won wouldn y",
    },
    Derived {
        name: "turkish-revised",
        added: "ancak arasında artık bana ben beni benim bile böyle bunu bunun bütün değil dedi fakat göre ilk iki kadar karşı kendi mi ona onu onun \
                olan olarak olduğu olduğunu oldu olur önce öyle sen sonra şimdi tarafından üzere var yine yok zaten",
        removed: "",
    },
    Derived {
        name: "italian-revised",
        added: "allora altra altri altro ancora aver avere c'è c'era ciò così cui dopo due egli ella essa essere esso fa fare fra già mai me né ogni \
                ora però po poi proprio può qualche quando quei quel qui sempre senza sé sì tanto te tutta tutte",
        removed: "",
    },
    Derived {
        name: "hindi-revised",
        added: "अब आ उस उसकी उसने उन्होंने ऐसा क्या गई गए गये जाए तो था थीं दी दे बार मुझे मेरे मैं रही लिया सकती हम हूँ हूं होगा",
        removed: "",
    },
];

/// Each with its words, one per line.
static DERIVED: LazyLock<Vec<(&str, String)>> = LazyLock::new(|| {
    let list = |Derived { name, added, removed }| {
        let usual = name.split('-').next().and_then(published_list).unwrap_or_default();
        let kept = usual.lines().filter(|word| !removed.split(' ').any(|other| other == *word));
        (name, kept.chain(added.split(' ')).collect::<Vec<_>>().join("\n"))
    };
    derived().map(list).collect()
});

fn derived() -> impl Iterator<Item = Derived> {
    EXTENDED_STOP_WORDS.into_iter().map(|(name, added)| Derived { name, added, removed: "" }).chain(REVISED)
}

/// The names of all lists, also such as `english-extended` and `english-revised`.
pub fn stop_list_names() -> impl Iterator<Item = &'static str> {
    stop_lists().map(|(language, _)| language).chain(derived().map(|list| list.name))
}

/// The stop words of a list such as `english` or `english-extended`, one per line.
pub fn stop_list(language: &str) -> Option<&'static str> {
    let derived = || DERIVED.iter().find(|(name, _)| name.eq_ignore_ascii_case(language.trim()));
    published_list(language).or_else(|| Some(&derived()?.1))
}

fn published_list(language: &str) -> Option<&'static str> {
    STOP_WORDS.iter().find(|(name, ..)| name.eq_ignore_ascii_case(language.trim())).map(|(.., words)| *words)
}

/// Like [`stop_list`], for [`Ask::new`](questions::Ask::new).
pub fn stop_words(language: &str) -> Result<&'static str, Error> {
    static HINT: LazyLock<String> = LazyLock::new(|| {
        let languages: Vec<&str> = stop_list_names().collect();
        format!("hide single words with the option without, or choose from: {}", languages.join(", "))
    });
    stop_list(language).ok_or_else(|| {
        ErrorKind::Invalid
            .error(format!("there are no stop words for the language \"{language:.40}\""), &HINT)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Published figures depend on these lists, so a corrected list needs a new name.
    #[test]
    fn every_list_has_its_released_words() {
        let mut digests = String::new();
        for name in stop_list_names() {
            let mut words: Vec<&str> = stop_list(name).unwrap().lines().collect();
            words.sort();
            digests +=
                &format!("{name} {:.16}\n", base::ids::Hash::of(words.join("\n").as_bytes()).to_string());
        }
        assert!(
            digests.lines().eq(include_str!("stop_words.digests").lines()),
            "the lists now have:\n{digests}"
        );
    }

    #[test]
    fn every_list_has_common_words_of_its_language() {
        let lists: Vec<_> = stop_lists().collect();
        assert!(lists.is_sorted() && lists.iter().all(|(_, words)| *words > 30), "{lists:?}");
        assert_eq!(stop_list("klingon"), None);
        for (language, word) in [
            (" German", "und"),
            ("french", "qu"),
            ("polish", "że"),
            ("slovenian", "kakor"),
            ("japanese", "です"),
            ("chinese", "的"),
            ("korean", "그리고"),
            ("arabic", "في"),
            ("greek", "είναι"),
        ] {
            let mut hidden = questions::Hidden::default();
            hidden.add(words::Mode::Words, stop_list(language).unwrap().as_bytes());
            assert!(hidden.hides(word.as_bytes()), "{language}");
        }
    }
}
