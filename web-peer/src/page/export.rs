//! Saves tables as Excel or CSV files, and charts as SVG or PNG.

use super::reading::Files;
use crate::bridge::Attachment;
use crate::files::{FromFiles, OwnedSheet, ToFiles};
use gloo_timers::callback::Timeout;
use js_sys::{Array, Promise, Uint8Array};
use std::rc::Rc;
use tables::Sheet;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Blob, BlobPropertyBag, CanvasRenderingContext2d, Document, Element, HtmlAnchorElement, HtmlCanvasElement,
    HtmlImageElement, Url, XmlSerializer, window,
};
use yew::platform::spawn_local;
use yew::prelude::*;

/// How long the object URL of a download stays valid.
const SAVING_TIME_MAX_MS: u32 = 60_000;

/// The width of a PNG file in pixels: enough for a slide.
const PNG_WIDTH: f64 = 2400.0;

/// The margin of a saved chart, and the height of its title.
const MARGIN: f64 = 16.0;
const TITLE_HEIGHT: f64 = 44.0;

/// The styles that a saved chart carries as attributes, since office programs ignore style sheets.
const STYLES: [&str; 9] = [
    "fill",
    "font-family",
    "font-size",
    "font-weight",
    "opacity",
    "stroke",
    "stroke-dasharray",
    "stroke-width",
    "text-anchor",
];

/// The buttons that save a table as `NAME.xlsx` and `NAME.csv`.
pub fn table(name: &str, sheet: Sheet<'_>) -> Html {
    let sheet = OwnedSheet::from(sheet);
    lazy_table(name, move || sheet.clone())
}

/// Like [`table`], for a table that is too large to build on every render.
pub fn lazy_table(name: &str, sheet: impl Fn() -> OwnedSheet + 'static) -> Html {
    let sheet = Rc::new(sheet);
    let (workbook, csv) = (format!("{name}.xlsx"), format!("{name}.csv"));
    let as_workbook = {
        let sheet = sheet.clone();
        move |button: Element| download(button, workbook.clone(), workbook_of(sheet()))
    };
    let as_csv = move |button| download(button, csv.clone(), std::future::ready(csv_of(sheet())));
    html! { <>{ button("Excel", name, as_workbook) }{ button("CSV", name, as_csv) }</> }
}

/// The buttons that save the `<svg>` element in `chart` as `NAME.png` and `NAME.svg`, below a title and a caption.
pub fn picture(name: &str, chart: &NodeRef, title: &str, caption: &str) -> Html {
    let svg = {
        let (chart, heading) = (chart.clone(), [title.to_owned(), caption.to_owned()]);
        move || svg_of(&chart.cast::<Element>().ok_or(JsValue::NULL)?, &heading)
    };
    let (png_name, svg_name) = (format!("{name}.png"), format!("{name}.svg"));
    let as_png = {
        let svg = svg.clone();
        move |button| {
            let svg = svg();
            download(button, png_name.clone(), async { png_of(&svg?).await });
        }
    };
    let as_svg = move |button| download(button, svg_name.clone(), std::future::ready(svg()));
    html! { <>{ button("PNG", name, as_png) }{ button("SVG", name, as_svg) }</> }
}

fn button(format: &'static str, name: &str, save: impl Fn(Element) + 'static) -> Html {
    let onclick = move |event: MouseEvent| save(event.target_unchecked_into());
    html! { <button class="link save" data-format={format} aria-label={format!("{format}: {name}")} {onclick}>{ format }</button> }
}

/// Saves a file once it is made. The button shows the progress, or the failure.
fn download(button: Element, name: String, file: impl Future<Output = Result<Blob, JsValue>> + 'static) {
    spawn_local(async move {
        _ = button.set_attribute("data-state", "busy");
        let file = file.await.inspect(|file| save(&name, file));
        _ = button.set_attribute("data-state", if file.is_ok() { "saved" } else { "failed" });
    });
}

fn csv_of(mut sheet: OwnedSheet) -> Result<Blob, JsValue> {
    let mut csv = Vec::new();
    sheet.take().write_csv(&mut csv).map_err(|error| error.to_string())?;
    typed_blob(&csv, "text/csv")
}

/// The workbook writer is large, so it is in the worker for files.
async fn workbook_of(sheet: OwnedSheet) -> Result<Blob, JsValue> {
    let mut files = Files::start().await?;
    files.ask(&ToFiles::WriteSheet(sheet), &Blob::new()?);
    match files.hear().await {
        Some((FromFiles::Table, Attachment::Blob(file))) => Ok(file),
        _ => Err(JsValue::NULL),
    }
}

/// A standalone copy of a chart, dark on white in every theme.
fn svg_of(chart: &Element, heading: &[String; 2]) -> Result<Blob, JsValue> {
    let document = document()?;
    let element = |name: &str, attributes: &[(&str, String)]| {
        let element = document.create_element_ns(Some("http://www.w3.org/2000/svg"), name)?;
        attributes.iter().try_for_each(|(name, value)| element.set_attribute(name, value))?;
        Ok::<_, JsValue>(element)
    };
    let view = chart.get_attribute("viewBox").unwrap_or_default();
    let view: Vec<f64> = view.split(' ').filter_map(|number| number.parse().ok()).collect();
    let [_, _, width, height] = view[..] else { return Err(JsValue::NULL) };
    // Characters are about half as wide as high.
    let text_width = |line: usize, size: f64| heading[line].chars().count() as f64 * size * 0.56;
    let width = width.max(text_width(0, 20.0)).max(text_width(1, 12.0)) + 2.0 * MARGIN;
    let height = height + TITLE_HEIGHT + 2.0 * MARGIN;
    let size = [("width", width.to_string()), ("height", height.to_string())];
    let svg = element("svg", &size)?;
    svg.set_attribute("viewBox", &format!("0 0 {width} {height}"))?;
    svg.set_attribute("class", "light saved")?;
    svg.append_child(&*element("rect", &size)?)?;
    for (text, class, y) in [(&heading[0], "heading", 16.0), (&heading[1], "caption", 36.0)] {
        let at = [("x", MARGIN.to_string()), ("y", (MARGIN + y).to_string()), ("class", class.to_owned())];
        svg.append_child(&*element("text", &at)?)?.set_text_content(Some(text));
    }
    let moved = ("transform", format!("translate({MARGIN} {})", MARGIN + TITLE_HEIGHT));
    let group = element("g", &[moved, ("class", chart.get_attribute("class").unwrap_or_default())])?;
    let copy = chart.clone_node_with_deep(true)?;
    while let Some(child) = copy.first_child() {
        group.append_child(&child)?;
    }
    svg.append_child(&group)?;
    // Styles are computed only for elements in the document.
    document.body().ok_or(JsValue::NULL)?.append_child(&svg)?;
    let styled = inline_styles(&svg);
    svg.remove();
    styled?;
    typed_blob(XmlSerializer::new()?.serialize_to_string(&svg)?.as_bytes(), "image/svg+xml")
}

fn inline_styles(element: &Element) -> Result<(), JsValue> {
    let style = window().ok_or(JsValue::NULL)?.get_computed_style(element)?.ok_or(JsValue::NULL)?;
    for name in STYLES {
        element.set_attribute(name, &style.get_property_value(name)?)?;
    }
    std::iter::successors(element.first_element_child(), Element::next_element_sibling)
        .try_for_each(|child| inline_styles(&child))
}

async fn png_of(svg: &Blob) -> Result<Blob, JsValue> {
    let (image, url) = (HtmlImageElement::new()?, Url::create_object_url_with_blob(svg)?);
    image.set_src(&url);
    let decoded = JsFuture::from(image.decode()).await;
    Url::revoke_object_url(&url)?;
    decoded?;
    let height = PNG_WIDTH * f64::from(image.natural_height()) / f64::from(image.natural_width());
    let canvas: HtmlCanvasElement = document()?.create_element("canvas")?.unchecked_into();
    canvas.set_width(PNG_WIDTH as u32);
    canvas.set_height(height as u32);
    let context: CanvasRenderingContext2d = canvas.get_context("2d")?.ok_or(JsValue::NULL)?.unchecked_into();
    context.draw_image_with_html_image_element_and_dw_and_dh(&image, 0.0, 0.0, PNG_WIDTH, height)?;
    let encoded = Promise::new(&mut |resolve, reject| {
        _ = canvas.to_blob(&resolve).map_err(|thrown| reject.call1(&JsValue::NULL, &thrown));
    });
    JsFuture::from(encoded).await?.dyn_into()
}

fn typed_blob(bytes: &[u8], media_type: &str) -> Result<Blob, JsValue> {
    let options = BlobPropertyBag::new();
    options.set_type(media_type);
    Blob::new_with_u8_array_sequence_and_options(&Array::of1(&Uint8Array::from(bytes)), &options)
}

pub fn blob_of(bytes: &[u8]) -> Option<Blob> {
    typed_blob(bytes, "").ok()
}

fn document() -> Result<Document, JsValue> {
    window().and_then(|window| window.document()).ok_or(JsValue::NULL)
}

/// Makes the browser save a file under `name`.
pub fn save(name: &str, file: &Blob) {
    let saved = Url::create_object_url_with_blob(file).and_then(|url| {
        let link: HtmlAnchorElement = document()?.create_element("a")?.unchecked_into();
        link.set_href(&url);
        link.set_download(name);
        link.click();
        // Safari reads the file only after the user confirms.
        Timeout::new(SAVING_TIME_MAX_MS, move || drop(Url::revoke_object_url(&url))).forget();
        Ok(())
    });
    debug_assert!(saved.is_ok(), "a blob can always be saved");
}
