//! Scatter, line and stem plots. Each comes with a table of the same figures.

use super::scale::{Range, Scale, label};
use super::svg::{Canvas, grid_line, length, path, text, through};
use crate::page::browser::format::rate;
use yew::prelude::*;

/// In SVG units, about one per pixel on a phone.
const WIDTH: f64 = 360.0;
const HEIGHT: f64 = 230.0;
/// Margins for the labels.
const LEFT: f64 = 54.0;
const TOP: f64 = 24.0;
const RIGHT: f64 = 24.0;
const BOTTOM: f64 = 40.0;

/// The approximate number of ticks on an axis.
const TICKS: f64 = 4.0;

#[derive(PartialEq)]
pub struct Axis {
    pub label: String,
    pub scale: Scale,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Style {
    Scatter,
    /// A line through the points.
    Line,
    /// A vertical line from each point to the axis.
    Stems,
}

#[derive(PartialEq)]
pub struct Plot {
    pub x: Axis,
    pub y: Axis,
    /// From left to right.
    pub points: Vec<(f64, f64)>,
    pub style: Style,
    /// The ends of a dashed line.
    pub reference: Option<[(f64, f64); 2]>,
}

pub(super) fn draw(Plot { x, y, points, style, reference }: &Plot) -> Canvas {
    let across = Range::over(x.scale, points.iter().map(|(x, _)| *x), TICKS);
    let up = Range::over(y.scale, points.iter().map(|(_, y)| *y), TICKS);
    let left = |x: f64| LEFT + across.share(x) * (WIDTH - LEFT - RIGHT);
    let top = |y: f64| HEIGHT - BOTTOM - up.share(y) * (HEIGHT - TOP - BOTTOM);
    let line =
        |points: &[(f64, f64)]| through(&Vec::from_iter(points.iter().map(|(x, y)| [left(*x), top(*y)])));

    // Later elements cover earlier ones, so the axes come first and the points last.
    let mut elements = Vec::new();
    for tick in &up.ticks {
        elements.extend(grid_line(LEFT, WIDTH - RIGHT, top(*tick), &label(y.scale, *tick)));
    }
    for tick in &across.ticks {
        elements.push(text("axis", [left(*tick), HEIGHT - BOTTOM + 16.0], &label(x.scale, *tick)));
    }
    elements.push(text("axis start", [4.0, 12.0], &y.label));
    elements.push(text("axis end", [WIDTH - RIGHT, HEIGHT - 6.0], &x.label));

    if let Some(ends) = reference {
        elements.push(path("beside", line(ends)));
    }
    let stem = |(x, y): &(f64, f64)| format!("M{:.1} {}V{:.1}", left(*x), HEIGHT - BOTTOM, top(*y));
    match style {
        Style::Scatter => {}
        Style::Line => elements.push(path("joined", line(points))),
        Style::Stems => elements.push(path("joined", points.iter().map(stem).collect())),
    }

    for (at, value) in points {
        elements.push(html! {
            <circle class="point" cx={length(left(*at))} cy={length(top(*value))} r="2.5">
                <title>{ format!("{}: {}", label(x.scale, *at), rate(*value)) }</title>
            </circle>
        });
    }
    Canvas { class: "plot", width: WIDTH, height: HEIGHT, elements }
}
