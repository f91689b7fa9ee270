//! Small multiples: one or more line or bar charts in one picture, drawn to the width of the screen or of a slide.

mod bars;
mod lines;

pub use lines::shared_top;

use super::Props;
use super::svg::{Canvas, Point, colour, moved, path, text};
use crate::page::browser::format::shorten;
use yew::prelude::*;

/// With the colours, they tell twelve series apart.
const SHAPES: [&str; 4] =
    ["m-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0", "m-3.5-3.5h7v7h-7z", "m0-5l4.5 8h-9z", "m0-5l5 5-5 5-5-5z"];

/// The width of a label's character, and the height of its line.
const CHAR: f64 = 7.4;
const LINE: f64 = 24.0;
const LIST_LINE: f64 = 17.0;
const GAP: f64 = 28.0;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Mark {
    /// What a click reports.
    pub id: usize,
    pub label: String,
    pub series: usize,
    /// Its position along a line, and its weight in an average.
    pub at: f64,
    pub weight: f64,
    pub value: f64,
    /// A share is at most 100, so it is never an outlier.
    pub is_share: bool,
    /// Whether chance may explain a bar.
    pub is_doubtful: bool,
    /// The exact figures, for a tooltip.
    pub detail: String,
}

#[derive(PartialEq)]
pub struct Panel {
    /// Empty for the only one.
    pub title: String,
    pub marks: Vec<Mark>,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Bars,
    /// Only the labels, so that dozens of panels fit on a slide.
    Lists,
    /// `is_numeric`: the axis shows positions, not labels. `smoothing`: the width of a moving average, in those positions.
    Lines {
        is_numeric: bool,
        smoothing: Option<f64>,
    },
}

#[derive(PartialEq)]
pub struct Multiples {
    pub kind: Kind,
    /// The name of each series, unless the panels name them.
    pub legend: Vec<String>,
    pub panels: Vec<Panel>,
}

pub(super) fn draw(props: &Props, multiples: &Multiples) -> Canvas {
    let Multiples { kind, panels, .. } = multiples;
    let columns = columns(multiples, props.width);
    let width = (props.width + GAP) / columns as f64 - GAP;
    let title_chars = ((width + GAP / 4.0) / CHAR / 1.15) as usize;

    let (mut elements, mut top) = legend(multiples, props.width);
    for row in panels.chunks(columns) {
        let mut bottom = top;
        for (column, Panel { title, marks }) in row.iter().enumerate() {
            let (content, height) = match *kind {
                Kind::Bars => (bars::draw(props, marks, width), marks.len() as f64 * LINE),
                Kind::Lists => (list(marks), marks.len() as f64 * LIST_LINE - GAP / 2.0),
                Kind::Lines { is_numeric, smoothing } => {
                    let height = height_of_lines(panels.len(), width);
                    (lines::draw(props, panels, marks, [width, height], is_numeric, smoothing), height)
                }
            };

            let top = if title.is_empty() { top } else { top + LINE };
            let title = text("name", [0.0, -8.0], &shorten(title, title_chars));
            elements.push(moved([column as f64 * (width + GAP), top], vec![title, content]));
            bottom = bottom.max(top + height);
        }
        top = bottom + GAP / 2.0;
    }
    Canvas { class: "multiples", width: props.width, height: top, elements }
}

/// How many panels fit side by side.
fn columns(Multiples { kind, panels, .. }: &Multiples, width: f64) -> usize {
    let narrowest = if panels.len() <= 4 {
        width.max(800.0) / 2.0
    } else if *kind == Kind::Lists {
        panels.iter().map(|panel| 1.2 * width_of(&panel.title) + GAP).fold(136.0, f64::max).min(192.0)
    } else {
        310.0
    };
    ((width / narrowest) as usize).min(panels.len()).max(1)
}

/// Two panels share one row of a slide, so they can be taller.
fn height_of_lines(panels: usize, width: f64) -> f64 {
    let ratio = if panels == 2 { 0.72 } else { 0.46 };
    let least = if panels > 2 { 190.0 } else { 250.0 };
    (width * ratio).clamp(least, 430.0)
}

fn list(marks: &[Mark]) -> Html {
    let word = |(row, mark): (usize, &Mark)| {
        text("listed", [0.0, 9.0 + LIST_LINE * row as f64], &shorten(&mark.label, 16))
    };
    marks.iter().enumerate().map(word).collect()
}

/// The entries, and their height.
fn legend(multiples: &Multiples, width: f64) -> (Vec<Html>, f64) {
    let mut x = width;
    let mut y = 0.0;
    let mut drawn = Vec::new();
    for (series, name) in multiples.legend.iter().enumerate() {
        let name = shorten(name, 36);
        let needed = 1.15 * width_of(&name) + 38.0;
        if x + needed > width {
            x = 0.0;
            y += LINE;
        }
        drawn.push(html! { <g class={colour(series)}>{ shape("key", series, [x + 6.0, y - 13.0]) }{ text("name", [x + 16.0, y - 8.0], &name) }</g> });
        x += needed;
    }
    (drawn, y + 4.0)
}

fn width_of(label: &str) -> f64 {
    label.chars().map(|letter| if letter < '\u{2e80}' { CHAR } else { 2.0 * CHAR }).sum()
}

fn shape(class: &'static str, series: usize, [x, y]: Point) -> Html {
    path(class, format!("M{x:.1} {y:.1}{}", SHAPES[series % SHAPES.len()]))
}

/// Gives the drawing of a mark its colour, tooltip and click.
fn interactive(props: &Props, mark: &Mark, drawing: Html) -> Html {
    let id = mark.id;
    let onclick = props
        .on_mark
        .as_ref()
        .filter(|_| mark.value > 0.0)
        .map(|on_mark| on_mark.reform(move |_: MouseEvent| id));
    let class = classes!(
        colour(mark.series),
        onclick.is_some().then_some("clickable"),
        (props.selected == Some(id)).then_some("selected")
    );
    html! { <g {class} {onclick}><title>{ &mark.detail }</title>{ drawing }</g> }
}
