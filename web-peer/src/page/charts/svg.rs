//! The elements that all charts are made of. The style sheet gives them their looks, by class.

use yew::prelude::*;

/// The number of colours in the style sheet.
const COLOURS: usize = 6;

/// From the left, and from the top.
pub type Point = [f64; 2];

/// What a kind of chart has drawn.
pub struct Canvas {
    pub class: &'static str,
    pub width: f64,
    pub height: f64,
    pub elements: Vec<Html>,
}

/// The class that colours a series.
pub fn colour(series: usize) -> String {
    format!("series-{}", series % COLOURS + 1)
}

pub fn length(value: f64) -> String {
    format!("{value:.1}")
}

pub fn text(class: &'static str, [x, y]: Point, text: &str) -> Html {
    html! { <text {class} x={length(x)} y={length(y)}>{ text }</text> }
}

pub fn path(class: impl Into<Classes>, d: String) -> Html {
    html! { <path class={class.into()} {d} /> }
}

/// The data of a [`path`] through these points.
pub fn through(points: &[Point]) -> String {
    let places: Vec<String> = points.iter().map(|[x, y]| format!("{x:.1} {y:.1}")).collect();
    format!("M{}", places.join("L"))
}

/// Moves elements to another origin.
pub fn moved([x, y]: Point, elements: Vec<Html>) -> Html {
    html! { <g transform={format!("translate({x:.0} {y:.0})")}>{ for elements }</g> }
}

/// A horizontal line of the grid, with its label to the left.
pub fn grid_line(left: f64, right: f64, y: f64, label: &str) -> [Html; 2] {
    [path("ground", format!("M{left} {y:.1}H{right}")), text("axis end", [left - 6.0, y + 4.0], label)]
}
