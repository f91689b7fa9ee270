//! The downloads in the menu *Share*. Each table and chart on the page has a row there.

use super::offers::{Offer, Offered, Quotation, use_offers};
use super::pages::{Pages, csv_of};
use super::picture::{png_of, svg_of};
use crate::page::browser::address::{RoomAddress, is_for_manager};
use crate::page::browser::format::{capitalised, shorten};
use crate::page::browser::reading::Files;
use crate::page::browser::saving::{save, typed_blob};
use crate::page::state::controller::{Controller, use_controller};
use crate::page::state::sharing;
use crate::page::widgets::markup::value_of;
use bridge::Attachment;
use bridge::files::{FromFiles, OwnedSheet, ToFiles};
use tables::{Format, Sheet};
use wasm_bindgen::JsValue;
use web_sys::{Blob, Element};
use yew::platform::spawn_local;
use yew::prelude::*;

/// How an answer was made.
#[derive(Clone, Default, PartialEq, Properties)]
pub struct About {
    /// The words that were searched for, if any.
    pub search: String,
    /// Which texts, if not all.
    pub filter: Option<String>,
    /// Labels with their values.
    pub facts: Vec<[String; 2]>,
    /// Lists exactly the texts of the figure.
    pub texts: Option<Callback<(), OwnedSheet>>,
}

impl About {
    pub fn sentences(&self) -> String {
        self.facts
            .iter()
            .map(|[label, value]| format!("{}: {value}.", capitalised(label)))
            .collect::<Vec<_>>()
            .join(" ")
    }

    fn file_name(&self, name: &str, extension: &str) -> String {
        let filter =
            self.filter.as_ref().map(|filter| format!(" ({})", shorten(filter, 40))).unwrap_or_default();
        let search = if name.contains(&self.search) { String::new() } else { format!(" of {}", self.search) };
        format!("{}{filter}.{extension}", shorten(&(name.to_owned() + &search), 60))
    }
}

#[component]
pub fn Menu(about: &About) -> Html {
    let controller = use_controller();
    let offers = use_offers();
    let rows: Vec<Html> =
        offers.into_iter().map(|(key, offer)| html! { <li {key}>{ offer.children }</li> }).collect();
    html! {
        <div id="downloads">
            if rows.is_empty() {
                <p>{ "This view has no table or chart to export." }</p>
            }
            <ContextProvider<About> context={about.clone()}>
                <ul>
                    { for rows }
                    { about.texts.clone().map(|sheet| html! { <li key="texts"><TableRow name="list of its texts" source={Source::Shown(sheet)} /></li> }) }
                </ul>
            </ContextProvider<About>>
            if is_for_manager() {
                <button class="link" onclick={controller.on_click(|it| it.spawn(download_texts))}>{ "Download all texts (ZIP)" }</button>
            }
        </div>
    }
}

/// Offers a table as `NAME.xlsx` and `NAME.csv`.
pub fn table(name: &str, sheet: Sheet<'_>) -> Html {
    noted_table(name, "", sheet)
}

/// The same, with a note in the workbook.
pub fn noted_table(name: &str, note: &str, sheet: Sheet<'_>) -> Html {
    let sheet = OwnedSheet::from(sheet);
    let sheet = Callback::from(move |()| sheet.clone());
    let kept = Offered::Table { name: name.to_owned(), sheet: sheet.clone() };
    html! { <Offer {kept}><TableRow name={name.to_owned()} note={note.to_owned()} source={Source::Shown(sheet)} /></Offer> }
}

/// Offers all pages of an answer, which are fetched on demand. They hide no word, and a saved answer does not keep them.
pub fn whole_table(name: &str, pages: Pages) -> Html {
    html! { <Offer><TableRow name={name.to_owned()} source={Source::Pages(pages)} /></Offer> }
}

/// Like [`whole_table`], for one that quotes texts. A saved answer keeps only where the `hits` on show are.
pub fn quoting_table(name: &str, hits: Vec<Quotation>, pages: Pages) -> Html {
    let kept = Offered::Quotations(hits.into());
    html! { <Offer {kept}><TableRow name={name.to_owned()} source={Source::Pages(pages)} /></Offer> }
}

/// Offers a table that the caller saves.
pub fn files(name: &str, on_format: &Callback<Format>) -> Html {
    let buttons = ["Excel", "CSV", "JSON"]
        .into_iter()
        .zip(Format::ALL)
        .map(|(label, format)| button(label, name, on_format.reform(move |_| format)));
    html! { <Offer><span>{ capitalised(name) }</span>{ for buttons }</Offer> }
}

/// Offers an `<svg>` as `NAME.png` and `NAME.svg`. It is drawn only once the menu is opened.
pub fn picture(name: &str, title: &str, caption: &str, chart: Html) -> Html {
    let [name, title, caption] = [name, title, caption].map(str::to_owned);
    let kept = Offered::Picture { title: title.clone(), caption: caption.clone(), chart: chart.clone() };
    html! { <Offer {kept}><PictureRow key={title.clone()} {name} title={title.clone()} {caption} {chart} /></Offer> }
}

/// Where the rows of a table come from.
#[derive(Clone, PartialEq)]
enum Source {
    Shown(Callback<(), OwnedSheet>),
    Pages(Pages),
}

impl Source {
    /// A CSV file, or else a workbook with these `facts`.
    async fn file(self, format: Format, mut facts: Vec<[String; 2]>) -> Result<Blob, JsValue> {
        match (self, format == Format::Csv) {
            (Source::Shown(sheet), true) => typed_blob(&csv_of(&sheet.emit(()).take())?, "text/csv"),
            (Source::Shown(sheet), false) => workbook_of(sheet.emit(()), facts).await,
            (Source::Pages(pages), true) => pages.csv().await,
            (Source::Pages(pages), false) => {
                facts.retain(|[label, _]| !label.starts_with("hidden"));
                workbook_of(pages.sheet().await?, facts).await
            }
        }
    }
}

#[derive(PartialEq, Properties)]
struct TableProps {
    name: String,
    #[prop_or_default]
    note: String,
    source: Source,
}

#[component]
fn TableRow(TableProps { name, note, source }: &TableProps) -> Html {
    let controller = use_controller();
    let about = use_context::<About>().unwrap_or_default();
    let offer = |label, format: Format| {
        let file_name = about.file_name(name, format.extension());
        let controller = controller.clone();
        let source = source.clone();
        let facts = [&[["table".to_owned(), format!("{name}. {note}")]], &about.facts[..]].concat();
        let save = move |button| {
            let controller = controller.clone();
            let file = source.clone().file(format, facts.clone());
            download(button, file_name.clone(), async move {
                let file = file.await;
                if let Some(why) = file.as_ref().err().and_then(JsValue::as_string) {
                    controller.report(format!("The table is not saved: {why}."));
                }
                file
            });
        };
        button(label, name, save.into())
    };
    html! { <><span>{ capitalised(name) }</span>{ offer("Excel", Format::Workbook) }{ offer("CSV", Format::Csv) }</> }
}

#[derive(PartialEq, Properties)]
struct PictureProps {
    name: String,
    title: String,
    caption: String,
    chart: Html,
}

#[component]
fn PictureRow(PictureProps { name, title, caption, chart }: &PictureProps) -> Html {
    let about = use_context::<About>().unwrap_or_default();
    let frame = use_node_ref();
    let edited = use_state(|| None);
    let filtered = about
        .filter
        .as_ref()
        .filter(|filter| !title.contains(*filter))
        .map(|filter| format!("{title} · {filter}"));
    let title = (*edited).clone().or(filtered).unwrap_or_else(|| title.clone());
    let offer = |label: &'static str| {
        let file = about.file_name(name, &label.to_lowercase());
        let frame = frame.clone();
        let texts = [title.clone(), caption.clone(), about.sentences()];
        button(
            label,
            name,
            Callback::from(move |button| {
                let chart = frame
                    .cast::<Element>()
                    .and_then(|frame| frame.first_element_child())
                    .ok_or(JsValue::NULL);
                let svg = chart.and_then(|chart| svg_of(&chart, texts.each_ref().map(String::as_str)));
                download(button, file.clone(), async move {
                    if label == "PNG" { png_of(&svg?).await } else { svg }
                });
            }),
        )
    };
    html! {
        <>
            <span>{ capitalised(name) }</span>{ offer("PNG") }{ offer("SVG") }
            <label>{ "Title" }<input value={title.clone()} oninput={move |event: InputEvent| edited.set(Some(value_of(&event)))} /></label>
            <div hidden=true ref={frame.clone()}>{ chart.clone() }</div>
        </>
    }
}

fn button(format: &'static str, name: &str, save: Callback<Element>) -> Html {
    let onclick = save.reform(|event: MouseEvent| event.target_unchecked_into());
    html! { <button class="save" aria-label={format!("{format}: {name}")} {onclick}>{ format }</button> }
}

/// Saves a file once it is made. The button shows the progress, or the failure.
fn download(button: Element, name: String, file: impl Future<Output = Result<Blob, JsValue>> + 'static) {
    spawn_local(async move {
        _ = button.set_attribute("data-state", "busy");
        let file = file.await.inspect(|file| save(&name, file));
        _ = button.set_attribute("data-state", if file.is_ok() { "saved" } else { "failed" });
    });
}

/// The workbook writer is large, so it is in the worker for files.
async fn workbook_of(sheet: OwnedSheet, about: Vec<[String; 2]>) -> Result<Blob, JsValue> {
    // The button shows that it is busy.
    let mut files = Files::start(&|_| {}).await?;
    files.ask(&ToFiles::WriteSheet(sheet, about), &Blob::new()?);
    match files.hear().await {
        Some((FromFiles::Table, Attachment::Blob(file))) => Ok(file),
        _ => Err(JsValue::NULL),
    }
}

async fn download_texts(controller: Controller) {
    if let Ok(place) = RoomAddress::here()
        && let Err(why) = sharing::download(&place, place.room.as_str()).await
    {
        controller.report(why);
    }
}
