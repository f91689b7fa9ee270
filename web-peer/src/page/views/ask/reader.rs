//! The reader: one page of a text, with the hits of the search marked.

use super::concordance::first_hit;
use super::figures::without;
use super::filter_bar::use_filter;
use super::{centre, in_context, literally};
use crate::page::browser::address;
use crate::page::browser::format::{count, percent, plural};
use crate::page::browser::http::{Fetched, Stop, fetch_until, parameters, use_answer, use_latest};
use crate::page::browser::lifecycle::Listener;
use crate::page::state::folder::use_folder;
use crate::page::state::mentioning::use_mentioning;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::state::request::{Options, given, use_ask, use_options, use_options_by_part};
use crate::page::state::rows::{document_of, use_row};
use crate::page::state::selection::Chosen;
use crate::page::state::sentences;
use crate::page::widgets::markup::{menu, value_of};
use base::ids::DocumentId;
use gloo_timers::callback::Timeout;
use questions::Answered;
use questions::concordance::LineList;
use questions::parts::{Outline, PartList};
use questions::passage::{PAGE_BYTES, Paragraph, Passage, TextPage, TextRun};
use web_sys::window;
use yew::prelude::*;

/// Finding chapters reads the whole text, so larger ones get no table of contents.
const OUTLINED_BYTES_MAX: u64 = 20_000_000;
/// A longer selection is meant to be copied.
const SELECTED_WORDS_MAX: usize = 5;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub text: String,
    pub at: u64,
    pub phrase: String,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Reader(Props { model, text, at, phrase, on_ask }: &Props) -> Html {
    let id = text.parse().ok().filter(|_| !address::hides_texts());
    let is_row = id.is_some_and(|id| model.table_of(id).is_some());
    let row = use_row(model, is_row.then(|| parameters(&[("documents", text)])));
    let of_row = row.as_ref().and_then(|row| document_of(model, row.as_ref()?));
    let document = id.and_then(|id| model.documents.get(&id)).or(of_row.as_ref());
    let folder = use_folder();
    let filter = use_filter();
    let options = use_options_by_part(text, true).without_mentioning();
    let plain = Options::default().among(text);

    let outline =
        Outline { parts: options.analysis.parts.clone(), headings: options.analysis.headings.clone() };
    let outlined = document.filter(|text| text.bytes <= OUTLINED_BYTES_MAX);
    // The parts only make a menu here, so a text without chapters needs no warning.
    let outline_path = outlined.map(|_| plain.ask(&outline).into_path());
    let outline = use_answer::<Answered<PartList>>(outline_path.unwrap_or_default());

    // Word forms would cost a pass over the text.
    let options = if phrase.is_empty() { plain } else { options };
    // What the search misses is the same on every page.
    use_ask(document.and(given(phrase)).map(|mark| {
        options.clone().with_matches().ask(&Passage { at: 0, bytes: PAGE_BYTES, mark: Some(mark) })
    }));
    let path = options.ask(&Passage { at: *at, bytes: PAGE_BYTES, mark: given(phrase) }).into_path();
    let page = use_latest::<Answered<TextPage>>(document.map(|_| path.clone()).unwrap_or_default());
    use_effect_with(page.as_ref().map(|(path, _)| path.clone()), |_| _ = centre("#reader [aria-current]"));

    let among = if filter == *text { "" } else { &filter };
    let mentioning = use_mentioning().0.clone();
    let is_listed_by_relay = model.has_tables() || !mentioning.is_empty();
    let later = use_row(
        model,
        id.filter(|_| is_listed_by_relay)
            .map(|_| parameters(&[("documents", among), ("mentioning", &mentioning), ("after", text)])),
    );

    if is_row && row.is_none() {
        return without::<()>(None);
    }
    let Some(document) = document else {
        return html! { <p class="hint">{ if address::hides_texts() { sentences::NO_LINES } else { "This text is not in the room. Choose another in the list." } }</p> };
    };
    let go = on_ask.reform({
        let text = text.clone();
        let phrase = phrase.clone();
        move |at| Question::reading(&text, at, &phrase)
    });

    let parts = outline
        .as_deref()
        .and_then(|outline| outline.as_ref().ok())
        .map_or(&[][..], |outline| &outline.answer.parts);
    let current = parts.iter().rfind(|part| part.at <= *at).filter(|_| document.bytes > 3 * PAGE_BYTES);
    let contents = current.map(|current| {
        let options = parts.iter().map(|part| [part.at.to_string(), part.title.clone()]).collect();
        menu(
            "contents",
            "Go to",
            options,
            &current.at.to_string(),
            go.reform(|at: String| at.parse().unwrap_or(0)),
        )
    });

    let answer = page.as_ref().map(|(_, answer)| &**answer);
    let bytes = document.bytes;
    let next = if is_listed_by_relay {
        later.flatten().map(|row| row.id)
    } else {
        next_text(model, document.id, &filter)
    };
    let next = next.map(|next| Question::reading(next, 0, phrase));
    let paragraph = |paragraph: &Paragraph| {
        let runs = paragraph.runs.iter().map(|TextRun { text, hit }| match hit {
            Some(hit) => html! { <mark aria-current={(hit == at).then_some("true")}>{ text }</mark> },
            None => text.into(),
        });
        let is_short = paragraph.runs.iter().map(|run| run.text.len()).sum::<usize>() < 120;
        let is_heading =
            is_short && parts.iter().any(|part| part.at == paragraph.at && !part.title.starts_with("Part "));
        html! { <p dir="auto" data-at={paragraph.at.to_string()} class={is_heading.then_some("heading")}>{ for runs }</p> }
    };
    html! {
        <div id="reader">
            <div class="title"><h2 class="asked"><bdi>{ folder.shorten(&if is_row { document.name.clone() } else { model.document_name(document.id) }) }</bdi></h2>{ contents }</div>
            if let Some(Ok(Answered { answer: page, .. })) = answer {
                <small>{ "Tap or click a word to ask about it." }</small>
                { (!phrase.is_empty()).then(|| hits(page, *at, current.map_or(&document.name, |part| &part.title), &go)) }
                <article onclick={|_| _ = select_word()}>{ for page.paragraphs.iter().map(paragraph) }</article>
                <nav class="steps" aria-label="Pages">
                    { step("previous-page", "‹ Back", page.paragraphs.first().filter(|first| first.at > 0 && *at > 0).map(|_| at.saturating_sub(PAGE_BYTES)), &go) }
                    if bytes > PAGE_BYTES {
                        <Slider at={*at} {bytes} go={&go} />
                    }
                    if let Some(next) = next.filter(|_| page.next.is_none()) {
                        <button id="next-text" onclick={on_ask.reform(move |_| next.clone())}>{ "Next text ›" }</button>
                    } else {
                        { step("next-page", "Read on ›", page.next, &go) }
                    }
                </nav>
                <Selected key={path} text={text.clone()} marked={phrase.clone()} {on_ask} />
            } else {
                { without(answer) }
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
pub struct FirstRowProps {
    pub model: UseReducerHandle<Model>,
    pub table: String,
    pub phrase: String,
    pub on_ask: Callback<Question>,
}

/// A table is read row by row, beginning with the first that passes the filter.
#[component]
pub fn FirstRow(FirstRowProps { model, table, phrase, on_ask }: &FirstRowProps) -> Html {
    let filter = use_filter();
    let mentioning = use_mentioning();
    let which = if filter.is_empty() { table } else { &filter };
    match use_row(model, Some(parameters(&[("documents", which), ("mentioning", &mentioning.0)]))) {
        Some(Some(row)) => {
            html! { <Reader key={row.id.to_string()} model={model.clone()} text={row.id.to_string()} at=0 phrase={phrase.clone()} {on_ask} /> }
        }
        Some(None) => html! { <p class="hint">{ "There is no row to read." }</p> },
        None => without::<()>(None),
    }
}

/// Where a search begins.
pub struct Start {
    /// A selection.
    pub texts: String,
    /// The text to open if there is no hit, and the byte from which to search it.
    pub text: String,
    pub at: u64,
    pub phrase: String,
}

/// Opens the reader at the first hit. `is_typed`: the phrase may be a regular expression.
#[hook]
pub fn use_first_hit(on_ask: Callback<Question>, is_typed: bool) -> Callback<Start> {
    let stop = use_memo((), |()| Stop::new());
    let mut options = use_options("");
    options.analysis.regex &= is_typed;

    Callback::from(move |Start { texts, text, at, phrase }| {
        let path = first_hit(&options, &phrase, &texts, at).into_path();
        let on_ask = on_ask.clone();
        let open = move |fetched: Fetched| {
            let found = fetched.parse::<Answered<LineList>>().ok();
            let hit = found.and_then(|found| found.answer.lines.into_iter().next());
            let (text, at) = hit.map_or((text, at), |hit| (hit.document, hit.at));
            on_ask.emit(Question::reading(text, at, &phrase));
        };
        fetch_until(&stop, path, Box::new(open));
    })
}

/// The next text that passes the filter.
fn next_text(model: &Model, current: DocumentId, filter: &str) -> Option<DocumentId> {
    let selected = Chosen::read(filter, &model.fields_of_texts())
        .texts()
        .filter(|ids| ids.len() > 1 || !ids.contains(&current));
    let mut later = model.listed().into_iter().skip_while(|text| text.id != current).skip(1);
    later.find(|text| selected.as_ref().is_none_or(|ids| ids.contains(&text.id))).map(|text| text.id)
}

fn step(id: &'static str, label: &str, to: Option<u64>, go: &Callback<u64>) -> Html {
    html! { <button {id} disabled={to.is_none()} onclick={go.reform(move |_| to.unwrap_or(0))}>{ label }</button> }
}

fn hits(page: &TextPage, at: u64, part: &str, go: &Callback<u64>) -> Html {
    let status =
        match page.paragraphs.iter().flat_map(|paragraph| &paragraph.runs).any(|run| run.hit == Some(at)) {
            true => format!("{} of {}", count(page.hits_before + 1), count(page.hits)),
            false => plural(page.hits, "hit in all", "hits in all"),
        };
    html! {
        <nav class="steps hits" aria-label="Hits">
            { step("previous-hit", "‹ Previous", page.previous_hit, go) }<span role="status">{ status }<small translate="no">{ part }</small></span>{ step("next-hit", "Next hit ›", page.next_hit, go) }
        </nav>
    }
}

#[derive(PartialEq, Properties)]
struct SliderProps {
    at: u64,
    bytes: u64,
    go: Callback<u64>,
}

#[component]
fn Slider(&SliderProps { at, bytes, ref go }: &SliderProps) -> Html {
    let input = use_node_ref();
    // Set only when the page changes, so that cluster events do not interrupt dragging.
    use_effect_with((input.clone(), at.div_ceil(PAGE_BYTES)), |(input, page)| {
        input.cast::<web_sys::HtmlInputElement>().inspect(|input| input.set_value(&page.to_string()));
    });
    let onchange = go.reform(|event: Event| value_of(&event).parse().unwrap_or(0) * PAGE_BYTES);
    html! { <><input type="range" max={(bytes.saturating_sub(1) / PAGE_BYTES).to_string()} aria-label="Position in the text" ref={input} {onchange} />{ percent(at, bytes) }</> }
}

/// Turns a click into a selection.
fn select_word() -> Option<()> {
    let selection = window()?.get_selection().ok()?.filter(|selection| selection.is_collapsed())?;
    [["move", "forward"], ["move", "backward"], ["extend", "forward"]]
        .iter()
        .try_for_each(|[how, way]| selection.modify(how, way, "word"))
        .ok()
}

#[derive(PartialEq, Properties)]
struct SelectedProps {
    text: String,
    marked: String,
    on_ask: Callback<Question>,
}

/// Offers questions about the selected words. They outlast the selection, which a tap on a button clears first.
#[component]
fn Selected(SelectedProps { text, marked, on_ask }: &SelectedProps) -> Html {
    let filter = use_filter();
    let selected = use_state_eq(<(String, u64)>::default);
    use_effect_with(selected.setter(), |selected| {
        let selected = selected.clone();
        let read = move || {
            let selection = window()?.get_selection().ok()?.filter(|selection| !selection.is_collapsed())?;
            let words = Some(String::from(selection.to_string()))
                .filter(|words| words.split_whitespace().count() <= SELECTED_WORDS_MAX);
            let words = words
                .unwrap_or_default()
                .trim_matches(|it: char| {
                    it.is_whitespace() || it.is_ascii_punctuation() || "“”‘’«»„—".contains(it)
                })
                .replace([',', ';', '\n'], " ");
            let paragraph = selection.anchor_node()?.parent_element()?.closest("[data-at]").ok()??;
            selected.set((words, paragraph.get_attribute("data-at")?.parse().ok()?));
            Some(())
        };
        let document = window().and_then(|window| window.document());
        let listener =
            document.map(|document| Listener::new(document.into(), "selectionchange", move |_| _ = read()));
        move || drop(listener)
    });
    let (words, at) = &*selected;
    let close = selected.setter();
    let phrase = literally(words);
    let here = Question::reading(text, *at, marked);
    let on_ask = on_ask.clone();
    // A step in the history first, so that *Back* returns to this paragraph.
    let on_ask = Callback::from(move |question| {
        let on_ask = on_ask.clone();
        on_ask.emit(here.clone());
        Timeout::new(50, move || on_ask.emit(question)).forget();
    });
    let offers = [
        ("Mark", Question::reading(text, *at, &phrase)),
        ("In context", in_context(words, &filter)),
        ("Trend", Question::trend(&phrase, &filter)),
    ];
    html! {
        if !words.is_empty() {
            <div id="selected" class="choices" role="group" aria-label="Questions about the selection">
                <strong translate="no">{ words }</strong>
                { for offers.map(|(label, question)| html! { <button class="link" onclick={on_ask.reform(move |_| question.clone())}>{ label }</button> }) }
                <button class="link" aria-label="Close" onclick={move |_| close.set(Default::default())}>{ "×" }</button>
            </div>
        }
    }
}
