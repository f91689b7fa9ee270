//! The keywords of each chapter, text or group.

use super::figures::{forms, without};
use super::reader::{Start, use_first_hit};
use super::{in_context, literally, sides};
use crate::page::browser::format::capitalised;
use crate::page::charts::multiples::{Kind, Mark, Multiples, Panel};
use crate::page::charts::{Chart, Content, offer};
use crate::page::state::fields::{Fields, Value, written};
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::question::{BY_PART, BY_TEXT, Question};
use crate::page::state::request::{given, use_ask, use_options_by_part};
use crate::page::state::selection::Chosen;
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::widgets::analysis_form::{Division, Length};
use crate::page::widgets::bar_table::bar_table;
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::Hiding;
use crate::page::widgets::settings::settings;
use questions::Answer as _;
use questions::distinctive::{Distinctive, KeywordView};
use questions::parts::{FRONT_MATTER, locate};
use yew::prelude::*;

/// The exported table has all.
const SHOWN_MAX: usize = 200;
const PICTURED_MAX: usize = 63;
const CAPTION: &str = "Words that are more frequent there than elsewhere.";

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub by: String,
    pub texts: String,
    pub fields: Fields,
    pub among: Html,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Keywords(Props { model, by, texts, fields, among, on_ask }: &Props) -> Html {
    let field = if [BY_PART, BY_TEXT].contains(&&**by) { "" } else { by };
    let each = sides::group_noun(by);
    let mut options = use_options_by_part(texts, by == BY_PART);
    options.analysis.by_text = by == BY_TEXT;

    let mut question = Distinctive { by: given(field), ..Distinctive::default() };
    let mut title = format!("What sets each {each} apart");
    let mut meaning = CAPTION;
    if by != BY_PART && has_short_essays(model) {
        question = Distinctive { exclusive: true, min: 1, top: 8, ..question };
        title = format!(
            "{} that only one {each} uses",
            capitalised(sentences::entries(options.analysis.length() > 1))
        );
        meaning = "Up to eight each, the most frequent and longest first.";
    }

    let answer = use_ask(Some(options.ask(&question)));

    let folder = use_folder();
    let name = |first: &KeywordView| {
        first.name.as_ref().map_or_else(|| sentences::unsaid(field), |name| folder.shorten(name))
    };
    let read_hit = use_first_hit(on_ask.clone(), false);
    let chosen = Chosen::read(texts, fields);
    let selected = chosen.texts();
    let card = |keywords: &&[KeywordView]| {
        let first = &keywords[0];
        let name = name(&keywords[0]);
        let mut values = fields.iter().filter(|it| it.name == field).flat_map(|it| &it.values);
        let is_of_group = |value: &&Value| {
            first.document.parse().is_ok_and(|id| value.texts.contains(&id))
                || value.rows > 0 && first.name.as_ref() == Some(&value.label)
        };
        let group = values.find(is_of_group).and_then(|value| match &selected {
            _ if value.rows > 0 => chosen.and(&value.written()),
            Some(selected) => Some(written(&(selected & &value.texts))),
            None => Some(value.written()),
        });
        let (text, at) = locate(&first.document)
            .map_or((&*first.document, None), |(text, bytes)| (text, Some(bytes.start)));
        let read = Question::reading(text, at.unwrap_or(0), "");
        let texts = if field.is_empty() { text.to_owned() } else { group.unwrap_or_else(|| texts.clone()) };
        let on_word = match at {
            Some(at) => read_hit.reform(move |word: String| Start {
                texts: texts.clone(),
                text: texts.clone(),
                at,
                phrase: literally(&word),
            }),
            None => on_ask.reform(move |word: String| in_context(&word, &texts)),
        };
        let mut bars: Vec<_> =
            keywords.iter().map(|it| WordCount { label: it.word.clone(), value: it.count }).collect();
        bars.sort_by_key(|bar| std::cmp::Reverse(bar.value));
        html! {
            <div>
                <h3 translate="no">if field.is_empty() { <button class="link" onclick={on_ask.reform(move |_| read.clone())}>{ name }</button> } else { { name } }</h3>
                if !question.exclusive {
                    { bar_table("Keywords", &bars, Some(&on_word)) }
                    { (!field.is_empty()).then(|| ranges(keywords)) }
                } else {
                    <p class="choices">{ for bars.into_iter().map(|bar| own_word(bar, &on_word)) }</p>
                }
            </div>
        }
    };

    let found = match answer.as_deref() {
        Some(Ok(found)) if found.answer.keywords.is_empty() => {
            html! { <p>{ "No word stands out. Choose larger parts or groups, or show all words." }</p> }
        }
        Some(Ok(found)) => {
            let mut all: Vec<_> =
                found.answer.keywords.chunk_by(|one, next| one.document == next.document).collect();
            // A title page or a table of contents.
            all.retain(|it| {
                it[0].name.as_deref() != Some(FRONT_MATTER)
                    || locate(&it[0].document).is_none_or(|(_, bytes)| bytes.end > 5000)
            });
            let caption = |max: usize| {
                if all.len() > max {
                    format!("{meaning} The first {max} of {}.", all.len())
                } else {
                    meaning.to_owned()
                }
            };
            let mark =
                |it: &KeywordView| Mark { label: it.word.clone(), value: it.count as f64, ..Mark::default() };
            let panels = all.iter().take(PICTURED_MAX).map(|keywords| Panel {
                title: name(&keywords[0]),
                marks: keywords.iter().map(mark).collect(),
            });
            let kind = if all.len() > 9 { Kind::Lists } else { Kind::Bars };
            let multiples = Multiples { kind, legend: Vec::new(), panels: panels.collect() };
            let chart = Chart::new(&title, &caption(PICTURED_MAX), Content::Multiples(multiples));
            html! {
                <>
                    <div class="cards">{ for all.iter().take(SHOWN_MAX).map(card) }</div>
                    <p class="quiet">{ caption(SHOWN_MAX) }{ " The numbers are frequencies." }</p>
                    { forms(found) }{ offer("keyword chart", &chart, "") }{ export::table("keywords", found.sheet()) }
                </>
            }
        }
        pending => without(pending),
    };
    let controls = html! { <>{ sides::kinds(&model.texts(), fields, by, texts, on_ask) } if by == BY_PART { <Division /> }</> };
    html! {
        <div id="distinctive">
            <div class="title"><h2 class="asked">{ title }{ among.clone() }</h2><Length /></div>
            { settings(&format!("each {each}"), controls) }
            { found }
            <Hiding />
        </div>
    }
}

fn ranges(keywords: &[KeywordView]) -> Html {
    let each = keywords.iter().map(|it| format!("{} {}", it.word, it.texts));
    html! { <p class="quiet">{ "Texts with each: " }<bdi>{ each.collect::<Vec<_>>().join(", ") }</bdi></p> }
}

/// In a page or two, hardly any difference is significant.
pub fn has_short_essays(model: &Model) -> bool {
    let texts = model.texts();
    model.is_class() && texts.iter().map(|text| text.bytes).sum::<u64>() < 5000 * texts.len() as u64
}

fn own_word(WordCount { label, value }: WordCount, on_word: &Callback<String>) -> Html {
    let shown = if value > 1 { format!("{label} ×{value}") } else { label.clone() };
    html! { <button class="link" onclick={on_word.reform(move |_| label.clone())}><bdi>{ shown }</bdi></button> }
}
