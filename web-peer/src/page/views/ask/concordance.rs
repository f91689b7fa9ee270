//! The concordance, which loads more hits as the reader scrolls.

use super::passage::Passage;
use super::tabs::marking;
use crate::page::browser::http::{Fetched, Stop, fetch_until};
use crate::page::state::basis::use_reported_request;
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::model::Model;
use crate::page::state::plays::PLAY;
use crate::page::state::request::{Options, Query, use_options};
use crate::page::state::sentences;
use crate::page::widgets::export::{self, Quotation};
use crate::page::widgets::markup::{value_of, warning};
use questions::concordance::{Find, HitOrder, LineList, LineView};
use questions::parts::locate;
use questions::{Answer as _, Answered};
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

/// Scrolling within this many pixels of the end loads the next page.
const NEAR_THE_END: i32 = 300;

const PAGE_LINES: u64 = 50;

const SAMPLE: &str = "sample";
const SAMPLE_LINES: usize = 100;

/// Each with its value and label in the menu.
const ORDERS: [(HitOrder, &str, &str); 4] = [
    (HitOrder::Text, "text", "as in the texts"),
    (HitOrder::Left, "left", "by the word before"),
    (HitOrder::Right, "right", "by the word after"),
    (HitOrder::Text, SAMPLE, "a random sample"),
];

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    /// Whether `phrase` has several searches, separated by commas.
    #[prop_or_default]
    pub is_list: bool,
    /// A selection, or the id of a part.
    pub texts: String,
    /// Whether it explains one point of a chart. The export menu describes the whole chart, so it is not offered there.
    #[prop_or_default]
    pub is_detail: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Pages {
    list: Option<Rc<LineList>>,
    trouble: Option<String>,
    is_waiting: bool,
}

impl Pages {
    fn cursor(&self) -> Option<&str> {
        self.list.as_ref()?.cursor.as_deref()
    }

    /// Appends the hits of a page that are before the byte `end`.
    fn with(self, fetched: &Fetched, end: u64) -> Pages {
        let mut page = match fetched.parse::<Answered<LineList>>() {
            Ok(found) => found.answer,
            Err(reason) => return Pages { trouble: Some(reason), is_waiting: false, ..self },
        };
        if page.lines.last().is_some_and(|line| line.at >= end) {
            page.lines.retain(|line| line.at < end);
            page.hits = None;
            page.cursor = None;
        }

        let mut list = self.list.map(Rc::unwrap_or_clone);
        match &mut list {
            Some(list) => list.append(page),
            None => list = Some(page),
        }
        Pages { list: list.map(Rc::new), ..Pages::default() }
    }
}

/// Asks for the first hit in a text from this byte on.
pub fn first_hit(options: &Options, phrase: &str, text: &str, at: u64) -> Query<LineList> {
    let question = Find { phrase: phrase.to_owned(), ..Find::default() };
    options.clone().among(text).ask(&question).page(1, &cursor_before(text, at))
}

/// Makes a search begin at this byte.
fn cursor_before(text: &str, at: u64) -> String {
    at.checked_sub(1).map(|before| format!("{text}-{before}-")).unwrap_or_default()
}

/// The pages loaded so far, a callback that loads the next, and all pages for a file.
#[hook]
fn use_lines(
    props: &Props,
    sort: HitOrder,
    is_sample: bool,
) -> (UseStateHandle<Pages>, Callback<()>, export::Pages) {
    let &Props { ref phrase, is_list, ref texts, is_detail, .. } = props;
    let lines = use_state(Pages::default);
    let latest = use_mut_ref(|| None::<Stop>);
    let (texts, bytes) = locate(texts).unwrap_or((texts, 0..u64::MAX));
    let mut options = use_options(texts);
    options.common.sample = is_sample.then_some(SAMPLE_LINES);
    options.analysis.any = is_list;
    let question = Find { phrase: phrase.to_owned(), sort, ..Find::default() };
    let all = export::Pages::of(&options, &question);
    let path = options.ask(&question).into_path();
    use_reported_request(if is_detail {
        String::new()
    } else {
        options.ask(&question).page(PAGE_LINES, "").into_path()
    });

    let load = {
        let lines = lines.clone();
        let first = cursor_before(texts, bytes.start);
        let end = bytes.end;
        move |known: Pages| {
            let query = options.ask(&question).page(PAGE_LINES, known.cursor().unwrap_or(&first));
            lines.set(Pages { is_waiting: true, ..known.clone() });

            let lines = lines.clone();
            let stop = Stop::new();
            fetch_until(
                &stop,
                query.into_path(),
                Box::new(move |fetched| lines.set(known.with(&fetched, end))),
            );
            latest.replace(Some(stop));
        }
    };
    use_effect_with((path, bytes), {
        let load = load.clone();
        move |_| load(Pages::default())
    });

    let more = {
        let lines = lines.clone();
        Callback::from(move |()| {
            if lines.cursor().is_some() && !lines.is_waiting {
                load((*lines).clone());
            }
        })
    };
    (lines, more, all)
}

fn quotation(line: &LineView) -> Option<Quotation> {
    Some(Quotation { text: line.document.parse().ok()?, hit: line.at..line.at + line.hit.len() as u64 })
}

/// The text's short name, after its year if that is not part of the name.
fn source(line: &LineView, folder: &Folder) -> String {
    if let Some((play, speaker)) = line.fields.get(PLAY).zip(line.fields.get("speaker")) {
        return format!("{play}: {speaker}");
    }
    let name = folder.shorten(&line.name);
    let year = line.fields.get("year").filter(|year| !name.contains(*year));
    year.map_or_else(|| name.clone(), |year| format!("{year} {name}"))
}

#[component]
pub fn Concordance(props: &Props) -> Html {
    let Props { model, phrase, is_list, texts, is_detail } = props;
    let folder = use_folder();
    let order = use_state(|| ORDERS[0].1.to_owned());
    let sort =
        ORDERS.iter().find(|(_, value, _)| *value == *order).map_or(HitOrder::Text, |(sort, ..)| *sort);
    let (lines, more, all) = use_lines(props, sort, *order == SAMPLE);
    let opened = use_state(|| None::<usize>);
    use_effect_with((phrase.clone(), texts.clone(), (*order).clone()), {
        let opened = opened.clone();
        move |_| opened.set(None)
    });

    let on_scroll = {
        let more = more.clone();
        let is_in_trouble = lines.trouble.is_some();
        Callback::from(move |event: Event| {
            let Some(region) = event.target_dyn_into::<Element>() else { return };
            let left = region.scroll_height() - region.scroll_top() - region.client_height();
            if left < NEAR_THE_END && !is_in_trouble {
                more.emit(());
            }
        })
    };
    let choose = {
        let order = order.clone();
        move |event: Event| order.set(value_of(&event))
    };

    let shown = lines.list.as_ref().map_or(&[][..], |list| &list.lines);
    let has_texts = model.documents.len() > 1 || model.has_tables();
    let row = |(at, line): (usize, &LineView)| {
        let is_open = *opened == Some(at);
        let toggle = {
            let opened = opened.clone();
            move |_: MouseEvent| opened.set((!is_open).then_some(at))
        };
        // A narrow screen leaves out the names of files, but not these.
        let is_signed = line.document.parse().is_ok_and(|id| model.labels().contains_key(&id))
            || line.fields.contains_key(PLAY)
            || folder.has_title(&line.name);
        let is_stored = |id: &_| model.documents.contains_key(id) || model.table_of(*id).is_some();
        let document = line.document.parse().ok().filter(|id| is_open && is_stored(id));
        html! {
            <>
                <tr dir="auto" class={is_open.then_some("open")} onclick={toggle}>
                    if has_texts {
                        <td class={classes!("name", is_signed.then_some("signed"))} title={line.name.clone()}><bdi>{ source(line, &folder) }</bdi></td>
                    }
                    <td class="before"><div><bdi>{ line.left.clone() }</bdi></div></td>
                    <td class="place"><button class="link" aria-expanded={is_open.to_string()}>{ line.hit.clone() }</button></td>
                    <td class="after"><div><bdi>{ line.right.clone() }</bdi></div></td>
                </tr>
                if let Some(document) = document {
                    <tr><td colspan="4">
                        if has_texts {
                            <p class="quiet"><bdi>{ line.name.clone() }</bdi></p>
                        }
                        <Passage {document} at={line.at} length={line.hit.len()} phrase={if *is_list { marking(phrase) } else { phrase.clone() }} />
                    </td></tr>
                }
            </>
        }
    };
    html! {
        <div id="concordance">
            <div class="choices">
                <span class="pair" hidden={*is_detail}>
                    <label for="order">{ "Lines" }</label>
                    <select id="order" onchange={choose}>
                        { for ORDERS.iter().map(|(_, value, label)| html! {
                            <option value={*value} selected={*order == *value}>{ *label }</option>
                        }) }
                    </select>
                </span>
                if let Some(list) = &lines.list {
                    <span class="quiet" role="status">{ sentences::lines(list.hits.or(list.cursor.is_none().then_some(shown.len() as u64)), shown.len()) }{ (*order == SAMPLE).then_some(", drawn with the seed 1") }</span>
                }
            </div>
            <div class="scroll" tabindex="0" role="region" aria-label="Lines" onscroll={on_scroll}>
                <table class="lines">
                    <thead class="unseen">
                        <tr>
                            if has_texts {
                                <th scope="col">{ "Text" }</th>
                            }
                            <th scope="col">{ "Before" }</th><th scope="col">{ "Hit" }</th><th scope="col">{ "After" }</th>
                        </tr>
                    </thead>
                    <tbody>{ for shown.iter().enumerate().map(row) }</tbody>
                </table>
            </div>
            if let Some(trouble) = &lines.trouble {
                { warning(trouble) }
            }
            if lines.is_waiting {
                <p class="quiet">{ "Searching …" }</p>
            }
            if !shown.is_empty() {
                <p>
                    if lines.cursor().is_some() {
                        <button class="link more" onclick={more.reform(|_: MouseEvent| ())}>{ "More lines" }</button>
                    }
                    { (!is_detail).then(|| export::quoting_table(&format!("{} lines with {phrase}", if *order == SAMPLE { "a sample of the" } else { "all" }), shown.iter().filter_map(quotation).collect(), all)) }
                </p>
            }
        </div>
    }
}
