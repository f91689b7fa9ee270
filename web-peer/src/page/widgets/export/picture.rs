//! Turns a chart into a standalone SVG or PNG file.

use crate::page::browser::saving::{document, typed_blob};
use js_sys::Promise;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Blob, CanvasRenderingContext2d, Element, HtmlCanvasElement, HtmlImageElement, Url, XmlSerializer, window,
};

/// The width of a chart in a file, whatever the screen.
pub const WIDTH: f64 = 960.0;

/// The width of a PNG file in pixels: enough for a slide.
const PNG_WIDTH: f64 = 2400.0;

const MARGIN: f64 = 28.0;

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

/// Breaks a text at spaces. Characters are about half as wide as high.
fn lines(text: &str, size: f64) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines
            .last_mut()
            .filter(|line| (line.chars().chain(word.chars()).count() as f64) < WIDTH / size / 0.57)
        {
            Some(line) => line.extend([" ", word]),
            None => lines.push(word.to_owned()),
        }
    }
    lines
}

/// A standalone copy of a chart, dark on white in every theme.
pub fn svg_of(chart: &Element, [title, caption, footer]: [&str; 3]) -> Result<Blob, JsValue> {
    let document = document()?;
    let element = |name: &str, attributes: &[(&str, String)]| {
        let element = document.create_element_ns(Some("http://www.w3.org/2000/svg"), name)?;
        attributes.iter().try_for_each(|(name, value)| element.set_attribute(name, value))?;
        Ok::<_, JsValue>(element)
    };
    let view = chart.get_attribute("viewBox").unwrap_or_default();
    let view: Vec<f64> = view.split(' ').filter_map(|number| number.parse().ok()).collect();
    let [_, _, width, height] = view[..] else { return Err(JsValue::NULL) };
    let svg = element("svg", &[("class", "light saved".into())])?;
    svg.append_child(&*element("rect", &[("width", "100%".into()), ("height", "100%".into())])?)?;
    let write = |top: f64, text: &str, class: &str, size: f64| {
        lines(text, size).iter().try_fold(top, |top, line| {
            let [x, y, font] = [MARGIN, top + size, size].map(|number| number.to_string());
            let text = element("text", &[("x", x), ("y", y), ("font-size", font), ("class", class.into())])?;
            svg.append_child(&text)?.set_text_content(Some(line));
            Ok::<_, JsValue>(top + size * 1.4)
        })
    };
    let top = write(write(MARGIN, title, "heading", 22.0)?, caption, "caption", 14.0)? + 12.0;
    let scale = WIDTH / width;
    let [width, height] = [WIDTH + MARGIN, write(top + height * scale + 8.0, footer, "caption", 11.0)?]
        .map(|it| (it + MARGIN).round());
    for (name, value) in [
        ("width", width.to_string()),
        ("height", height.to_string()),
        ("viewBox", format!("0 0 {width} {height}")),
    ] {
        svg.set_attribute(name, &value)?;
    }
    let moved = ("transform", format!("translate({MARGIN} {top}) scale({scale})"));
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

pub async fn png_of(svg: &Blob) -> Result<Blob, JsValue> {
    let image = HtmlImageElement::new()?;
    let url = Url::create_object_url_with_blob(svg)?;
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
