//! What the elements of each XML vocabulary mean for its text. Names are in lower case.

#[derive(Clone, Copy, PartialEq)]
pub enum Dialect {
    Tei,
    FictionBook,
    Ttml,
    Svg,
    Workbook,
    Feed,
    Wiki,
    Page,
    Translations,
    Elan,
    Evernote,
    Other,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Role {
    Hidden,
    /// May be part of a word.
    Inline,
    /// Separates words, but not a word from its punctuation.
    Word,
    Line,
    Record,
}

impl Dialect {
    pub fn of(root: &str) -> Dialect {
        match root {
            "tei" | "tei.2" | "teicorpus" | "teicorpus.2" | "play" => Dialect::Tei,
            "fictionbook" => Dialect::FictionBook,
            "tt" => Dialect::Ttml,
            "svg" => Dialect::Svg,
            "workbook" => Dialect::Workbook,
            "rss" | "feed" => Dialect::Feed,
            "mediawiki" => Dialect::Wiki,
            "pcgts" => Dialect::Page,
            "xliff" | "tmx" | "ts" => Dialect::Translations,
            "annotation_document" => Dialect::Elan,
            "en-export" => Dialect::Evernote,
            _ => Dialect::Other,
        }
    }

    pub fn role(self, name: &str, parent: &str) -> Role {
        match (self, name) {
            (Dialect::Tei, _) if parent.starts_with("tei") => match name {
                "text" | "tei" | "tei.2" | "teicorpus" => Role::Record,
                _ => Role::Hidden,
            },
            (
                Dialect::Tei,
                "del" | "fw" | "figdesc" | "desc" | "binaryobject" | "index" | "interp" | "interpgrp"
                | "spangrp" | "fs" | "timeline" | "wit" | "witdetail" | "rt",
            )
            | (Dialect::FictionBook, "description" | "binary" | "stylesheet")
            | (_, "teiheader") => Role::Hidden,
            (Dialect::Evernote, "note" | "title" | "content") => Role::Record,
            (Dialect::Evernote, _) => Role::Hidden,
            (Dialect::FictionBook, "a") | (Dialect::Other, "a" | "seg" | "m" | "app") => Role::Word,
            (
                Dialect::Feed,
                "channel" | "item" | "entry" | "title" | "description" | "summary" | "content" | "encoded",
            ) => Role::Record,
            (Dialect::Feed, _)
                if matches!(parent, "channel" | "item" | "entry" | "feed")
                    && common_role(name) != Role::Record =>
            {
                Role::Hidden
            }
            _ => common_role(name),
        }
    }
}

#[rustfmt::skip]
fn common_role(name: &str) -> Role {
    match name {
        "a" | "b" | "i" | "u" | "em" | "strong" | "span" | "tspan" | "font" | "sub" | "sup" | "subscript"
        | "superscript" | "emphasis" | "italic" | "bold" | "sc" | "strikethrough" | "style" | "hi"
        | "emph" | "c" | "g" | "m" | "seg" | "add" | "ex" | "am" | "supplied" | "unclear" | "damage"
        | "subst" | "choice" | "orig" | "reg" | "sic" | "corr" | "abbr" | "expan" | "app" | "lem" | "rdg"
        | "rdggrp" | "ruby" | "rb" | "anchor" => Role::Inline,
        "p" | "para" | "l" | "v" | "s" | "line" | "br" | "head" | "title" | "div" | "note" => Role::Line,
        "sp" | "speech" | "speaker" | "stage" | "stagedir" | "cell" | "td" | "th" | "entry" | "row"
        | "item" | "record" | "doc" | "text" | "message" | "post" | "comment" | "answer" | "review"
        | "turn" | "utterance" | "tuv" => Role::Record,
        _ => Role::Word,
    }
}
