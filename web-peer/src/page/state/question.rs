//! The current question, and its encoding in the page's URL.

pub use questions::variety::USUAL_WINDOWS as WINDOWS;

use super::table_questions::registered as tables;
use crate::page::browser::http::parameters;
use crate::page::browser::link;
use crate::page::browser::navigation::View;
use node::wire::fragment::{RULES as MODE, split_question};
use std::cell::RefCell;
use std::collections::BTreeMap;
use wasm_bindgen::JsValue;
use web_sys::{UrlSearchParams, window};
use words::Mode;

const NAMES: [&str; 10] =
    ["word", "by", PHRASES, "variety", "texts", "typical", "beside", "frequent", "trend", "show"];
const ANY: &str = "any";
const SEARCH: &str = "search";
const TABLE: &str = "table";
const GROUP: &str = "group";
const SHARE: &str = "share";
const KEYWORDS: &str = "keywords";
const READING: [&str; 3] = ["read", "at", "mark"];

/// No field can have these names.
pub const BY_TEXT: &str = "=";
pub const BY_PART: &str = "=part";

/// The values of `show`, which name questions that have no words yet.
const CONTEXT: &str = "context";
const TREND: &str = "trend";
const ROWS: &str = "rows";
const SAVED: &str = "saved";

/// The parameter that has the id of a shared answer.
const ANSWER: &str = "answer";

/// The parameter that has the filter.
const TEXTS: &str = NAMES[4];

/// The parameter that has the filter's search.
pub const MENTIONING: &str = "mentioning";

/// Links of earlier releases ask for a list of phrases with this parameter, whose value is their length.
pub const PHRASES: &str = "phrases";

/// The target of a comparison between the texts that have a hit of the filter's search and those that have none.
pub const ALL_TEXTS: &str = "*";

/// `texts`: ids separated by commas, conditions (`author=Jane Austen`), or empty for all.
#[derive(Clone, Debug, PartialEq)]
pub enum Question {
    /// `by`: the field to group by.
    Word {
        phrase: String,
        /// Whether `phrase` has several searches, separated by commas. A clicked word, such as 1,000, is one search.
        is_list: bool,
        by: String,
        texts: String,
    },
    /// `words` are separated by commas. An empty `by` lets the page choose a field, and [`BY_TEXT`] uses none.
    Trend {
        words: String,
        by: String,
        group: String,
        /// Whether it shows the share of texts that mention a word. `None` lets the page choose.
        is_share: Option<bool>,
        texts: String,
    },
    /// The reader, at a byte of one text, with the hits of `phrase` marked.
    Read {
        text: String,
        at: u64,
        phrase: String,
    },
    /// The keywords of each value of a field, or [`BY_TEXT`] or [`BY_PART`].
    Keywords {
        by: String,
        texts: String,
    },
    Variety {
        window: u32,
        texts: String,
    },
    /// An entry of the registered tables, with a value for each of its inputs.
    Table {
        index: usize,
        values: Vec<String>,
        texts: String,
    },
    /// The word list, or one for each value of the field `by`, or [`BY_TEXT`].
    WordList {
        by: String,
        texts: String,
    },
    /// The texts in a grid: those with a hit, unless `search` is empty.
    Rows {
        search: String,
        texts: String,
    },
    /// The saved answers. The filter only passes through.
    Saved {
        texts: String,
    },
    /// The saved answer that a link was made for.
    Shared {
        id: String,
    },
    /// Each names texts in the same way, or a count; `b` is all others if it is empty, and can be a frequency list.
    Comparison {
        a: String,
        b: String,
    },
}

thread_local! {
    /// Questions that must not get into the browser's history, which has only their names. Those of a page that was loaded before name
    /// nothing any more.
    static STEPS: RefCell<BTreeMap<String, String>> = const { RefCell::new(BTreeMap::new()) };
}

/// The question in the address. It follows the `#`, where no server and no proxy logs it; links of earlier programs have it before.
fn asked() -> Option<UrlSearchParams> {
    let location = window()?.location();
    let search = location.search().ok()?;
    let hash = location.hash().ok()?;
    let step = window()?.history().ok()?.state().ok()?.as_string();
    let of_step = step.and_then(|step| STEPS.with_borrow(|steps| steps.get(View::split(&step).0).cloned()));
    let query = split_question(&hash).1.or(of_step.as_deref()).unwrap_or(&search);
    UrlSearchParams::new_with_str(query).ok()
}

/// The word rules in the URL.
pub fn mode_of_address() -> Option<Mode> {
    asked()?.get(MODE)?.parse().ok()
}

/// The values of these settings in the URL, if it has a question.
pub fn settings_of_address<const N: usize>(names: [&str; N]) -> Option<[Option<String>; N]> {
    Question::of_address().and(asked()).map(|query| names.map(|name| query.get(name)))
}

/// The filter in the URL.
pub fn filter_of_address() -> String {
    settings_of_address([TEXTS]).and_then(|[texts]| texts).unwrap_or_default()
}

/// The filter's search in the URL.
pub fn mentioning_of_address() -> String {
    settings_of_address([MENTIONING]).and_then(|[search]| search).unwrap_or_default()
}

/// The setting that keeps the filter in the URL of a question without texts of its own.
pub fn filter_in_address(question: Option<&Question>, filter: &str) -> String {
    parameters(&[(TEXTS, if question.is_some_and(|it| it.texts().is_none()) { filter } else { "" })])
}

/// Changes the address, with a new step in the browser's history or without. A page that has no history works all the same.
fn show_in_address(query: Option<String>, is_new_step: bool) -> Option<()> {
    let window = window()?;
    let path = window.location().pathname().unwrap_or_default();
    let search = window.location().search().unwrap_or_default();
    let is_other = |word: &&str| {
        let name = word.split('=').next().unwrap_or_default();
        !name.is_empty() && name != MODE && !NAMES.contains(&name)
    };
    let others: Vec<&str> = search.trim_start_matches('?').split('&').filter(is_other).collect();
    let search = if others.is_empty() { String::new() } else { format!("?{}", others.join("&")) };

    let fragment = link::fragment_of_address();
    let (fragment, step) = match query {
        Some(query) if query.len() <= api::PATH_BYTES_MAX && !link::leaves_no_history() => {
            (fragment.with_question(&query), JsValue::NULL)
        }
        hidden => (fragment.to_string(), step_to(hidden.unwrap_or_default())),
    };
    let address = format!("{path}{search}{fragment}");
    let history = window.history().ok()?;
    if is_new_step {
        history.push_state_with_url(&step, "", Some(&address)).ok()
    } else {
        history.replace_state_with_url(&step, "", Some(&address)).ok()
    }
}

/// What the browser's history is to know of this question.
fn step_to(query: String) -> JsValue {
    let name = js_sys::Math::random().to_string();
    STEPS.with_borrow_mut(|steps| steps.insert(name.clone(), query));
    name.into()
}

impl Question {
    pub fn reading(text: impl ToString, at: u64, phrase: &str) -> Question {
        Question::Read { text: text.to_string(), at, phrase: phrase.to_owned() }
    }

    pub fn word_list(texts: &str) -> Question {
        Question::WordList { by: String::new(), texts: texts.to_owned() }
    }

    /// Lets the page choose the axis.
    pub fn trend(words: &str, texts: &str) -> Question {
        Question::Trend {
            words: words.to_owned(),
            by: String::new(),
            group: String::new(),
            is_share: None,
            texts: texts.to_owned(),
        }
    }

    /// The question in the URL.
    pub fn of_address() -> Option<Question> {
        let query = asked()?;
        let get = |name: &str| query.get(name).filter(|value| !value.is_empty());
        let [word, by, phrases, variety, texts, typical, beside, frequent, trend, show] = NAMES.map(get);
        let texts = texts.unwrap_or_default();
        if let [Some(text), at, phrase] = READING.map(get) {
            return Some(Question::Read {
                text,
                at: at.and_then(|at| at.parse().ok()).unwrap_or(0),
                phrase: phrase.unwrap_or_default(),
            });
        } else if let Some(id) = get(ANSWER) {
            return Some(Question::Shared { id });
        } else if let Some(by) = get(KEYWORDS) {
            return Some(Question::Keywords { by, texts });
        } else if let Some(index) =
            tables().iter().position(|table| get(TABLE).as_deref() == Some(table.route))
        {
            let values = tables()[index].inputs.iter().map(|(name, _)| get(name).unwrap_or_default());
            return Some(Question::Table { index, values: values.collect(), texts });
        }
        match show.as_deref() {
            Some(ROWS) => return Some(Question::Rows { search: get(SEARCH).unwrap_or_default(), texts }),
            Some(SAVED) => return Some(Question::Saved { texts }),
            _ => {}
        }
        let window = variety.and_then(|window| window.parse().ok()).filter(|window| WINDOWS.contains(window));
        if trend.is_some() || show.as_deref() == Some(TREND) {
            return Some(Question::Trend {
                words: trend.unwrap_or_default(),
                by: by.unwrap_or_default(),
                group: get(GROUP).unwrap_or_default(),
                is_share: get(SHARE).and_then(|share| share.parse().ok()),
                texts,
            });
        }
        let word = word.or_else(|| (show.as_deref() == Some(CONTEXT)).then(String::new));
        let by = by.unwrap_or_default();
        match (word, window) {
            (Some(phrase), _) => Some(Question::Word { phrase, is_list: get(ANY).is_some(), by, texts }),
            (_, Some(window)) => Some(Question::Variety { window, texts }),
            _ if frequent.or(phrases).is_some() => Some(Question::WordList { by, texts }),
            _ => Some(Question::Comparison { a: typical?, b: beside.unwrap_or_default() }),
        }
    }

    /// `settings` are further parameters.
    pub fn query(&self, mode: Mode, settings: &[String]) -> String {
        let [word, by, _, variety, texts, typical, beside, frequent, trend, show] = NAMES;
        let question = match self {
            Question::Word { phrase, is_list, by: field, texts: of } => parameters(&[
                if phrase.is_empty() { (show, CONTEXT) } else { (word, phrase) },
                (ANY, if *is_list { "true" } else { "" }),
                (by, field),
                (texts, of),
            ]),
            Question::Trend { words, by: field, group, is_share, texts: of } => parameters(&[
                if words.is_empty() { (show, TREND) } else { (trend, words) },
                (GROUP, group),
                (SHARE, &is_share.map(|share| share.to_string()).unwrap_or_default()),
                (by, field),
                (texts, of),
            ]),
            Question::Read { text, at, phrase } => {
                parameters(&[(READING[0], text), (READING[1], &at.to_string()), (READING[2], phrase)])
            }
            Question::Keywords { by, texts: of } => parameters(&[(KEYWORDS, by), (texts, of)]),
            Question::Variety { window, texts: of } => {
                parameters(&[(variety, &window.to_string()), (texts, of)])
            }
            Question::Table { index, values, texts: of } => {
                tables()[*index].query(&[(TABLE, tables()[*index].route), (texts, of)], values)
            }
            Question::WordList { by: field, texts: of } => {
                parameters(&[(frequent, "words"), (by, field), (texts, of)])
            }
            Question::Rows { search, texts: of } => {
                parameters(&[(show, ROWS), (SEARCH, search), (texts, of)])
            }
            Question::Saved { texts: of } => parameters(&[(show, SAVED), (texts, of)]),
            Question::Shared { id } => parameters(&[(ANSWER, id)]),
            Question::Comparison { a, b } => parameters(&[(typical, a), (beside, b)]),
        };
        let mut all = [&[question], settings, &[parameters(&[(MODE, mode.as_str())])]].concat();
        all.retain(|part| !part.is_empty());
        all.join("&")
    }

    /// Makes a reload, or a link copied from the address bar, show the same. Each question is a step in the browser's history,
    /// so that *Back* shows the previous answer instead of leaving the page, and with it the cluster.
    pub fn put_into_address(question: Option<&Question>, mode: Mode, settings: &[String]) {
        // The filter's search makes a step, as its other conditions do.
        let mentioning = parameters(&[(MENTIONING, &mentioning_of_address())]);
        let wanted = settings.iter().find(|setting| setting.starts_with(MENTIONING));
        let has_same_search = question.is_none() || wanted.map_or("", String::as_str) == mentioning;
        let is_there = Question::of_address().as_ref() == question && has_same_search;
        if question.is_some() || !is_there {
            show_in_address(question.map(|question| question.query(mode, settings)), !is_there);
        }
    }

    /// Opens a question with its settings, as if the browser had gone forward to it.
    pub fn open_query(query: &str) -> Option<()> {
        show_in_address(Some(query.to_owned()), true)?;
        window()?.dispatch_event(&web_sys::Event::new("popstate").ok()?).ok().map(drop)
    }

    /// The selected texts. A comparison has two selections of its own.
    pub fn texts(&self) -> Option<&str> {
        match self {
            Question::Word { texts, .. }
            | Question::Trend { texts, .. }
            | Question::Variety { texts, .. }
            | Question::Table { texts, .. }
            | Question::Keywords { texts, .. }
            | Question::Rows { texts, .. }
            | Question::Saved { texts }
            | Question::WordList { texts, .. } => Some(texts),
            Question::Comparison { .. } | Question::Read { .. } | Question::Shared { .. } => None,
        }
    }

    /// The same with a wider search in the place of one of its patterns. A row keeps its name.
    pub fn widened(&self, pattern: &str, wider: &str) -> Question {
        let rows = |list: &str| {
            let widened = |row: &str| match questions::named_row(row).unwrap_or((row, row)) {
                (name, own) if own == pattern => format!("{} = {wider}", name.replace(['\\', '[', '?'], "")),
                _ => row.to_owned(),
            };
            questions::list_patterns([list].into_iter(), true)
                .into_iter()
                .map(widened)
                .collect::<Vec<_>>()
                .join(", ")
        };

        let mut question = self.clone();
        match &mut question {
            Question::Word { phrase, is_list: true, .. } => *phrase = rows(phrase),
            Question::Word { phrase, .. } | Question::Read { phrase, .. } => wider.clone_into(phrase),
            Question::Trend { words, .. } => *words = rows(words),
            Question::Table { values, .. } => values[0] = rows(&values[0]),
            _ => {}
        }
        question
    }

    /// The same about other texts, if they are others.
    pub fn among(&self, others: &str) -> Option<Question> {
        let mut question = self.clone();
        match &mut question {
            Question::Word { texts, .. }
            | Question::Trend { texts, .. }
            | Question::Variety { texts, .. }
            | Question::Table { texts, .. }
            | Question::Keywords { texts, .. }
            | Question::Rows { texts, .. }
            | Question::Saved { texts }
            | Question::WordList { texts, .. } => others.clone_into(texts),
            Question::Comparison { .. } | Question::Read { .. } | Question::Shared { .. } => {}
        }
        (question != *self).then_some(question)
    }
}
