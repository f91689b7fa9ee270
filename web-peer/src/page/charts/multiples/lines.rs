//! Points with a line for each series. Outliers sit above the scale, with their values.

use super::{Mark, Panel, Props, interactive, shape, width_of};
use crate::page::browser::format::{rate, shorten};
use crate::page::charts::scale::{Range, Scale, label};
use crate::page::charts::svg::{Point, colour, grid_line, length, path, text, through};
use std::collections::BTreeMap;
use yew::prelude::*;

const BOTTOM: f64 = 26.0;
/// The height of outliers in a panel, and the top of the scale if there are none.
const TOP: f64 = 24.0;
const LABEL_CHARS_MAX: usize = 15;

/// The largest value that the scale covers: at most twice the 90th percentile of the positive values.
fn ceiling(marks: &[Mark]) -> f64 {
    let mut values: Vec<f64> = marks.iter().map(|mark| mark.value).filter(|value| *value > 0.0).collect();
    values.sort_by(f64::total_cmp);
    let shows_all = values.len() < 8 || marks.iter().any(|mark| mark.is_share);
    let usual = if shows_all { f64::MAX } else { values[values.len() * 9 / 10 - 1] };
    values.into_iter().rfind(|value| value / 2.0 <= usual).unwrap_or(1.0)
}

/// The values of a frequent word are no outliers among those of a rare one, so each word has its own ceiling.
fn top_of(marks: &[Mark]) -> f64 {
    marks.chunk_by(|one, next| one.at <= next.at).map(ceiling).fold(0.0, f64::max)
}

/// Panels have one scale, unless that would flatten one of them.
pub fn shared_top(panels: &[Panel]) -> Option<f64> {
    let mut tops = panels.iter().map(|panel| top_of(&panel.marks));
    tops.clone().reduce(f64::max).filter(|highest| tops.all(|top| 5.0 * top >= *highest))
}

/// An average weights each mark by its words, and by a bell curve around the position.
fn line(marks: &[&Mark], smoothing: Option<f64>) -> Vec<(f64, f64)> {
    const STEPS: u32 = 160;
    let (Some(smoothing), [first, .., last]) = (smoothing, marks) else {
        return marks.iter().map(|mark| (mark.at, mark.value)).collect();
    };
    let average = |step| {
        let here = first.at + (last.at - first.at) * f64::from(step) / f64::from(STEPS);
        let weight = |mark: &&Mark| mark.weight * (-0.5 * ((mark.at - here) / smoothing).powi(2)).exp();
        (
            here,
            marks.iter().map(|mark| weight(mark) * mark.value).sum::<f64>()
                / marks.iter().map(weight).sum::<f64>(),
        )
    };
    // Far from any mark, all weights are 0.
    (0..=STEPS).map(average).filter(|(_, value)| value.is_finite()).collect()
}

/// Places labels in order of importance, and leaves out those that would touch an earlier one.
struct Labels {
    width: f64,
    placed: Vec<[f64; 3]>,
}

impl Labels {
    fn place(&mut self, class: &'static str, [x, y]: [f64; 2], label: &str) -> Option<Html> {
        let half = width_of(label) / 2.0;
        let x = x.min(self.width - half).max(half);
        let is_free = self
            .placed
            .iter()
            .all(|other| (other[0] - x).abs() > other[2] + half + 12.0 || (other[1] - y).abs() > 14.0);
        if !is_free {
            return None;
        }

        self.placed.push([x, y, half]);
        Some(
            html! { <>if class == "peak" { { text("peak halo", [x, y], label) } }{ text(class, [x, y], label) }</> },
        )
    }
}

/// `Chapter 12` of `Chapter 12. The Storm`.
fn short(label: &str) -> &str {
    label
        .split_once(['.', ':'])
        .filter(|(_, rest)| rest.starts_with(' ') && !rest[1..].starts_with(char::is_numeric))
        .map_or(label, |(start, _)| start)
}

/// The names of the steps, or their numbers if most names are long.
fn steps(marks: &[Mark]) -> Vec<(f64, String)> {
    let are_dates = marks
        .iter()
        .all(|mark| !mark.label.contains(char::is_lowercase) && mark.label.starts_with(char::is_numeric));
    let are_long = !are_dates
        && 2 * marks.iter().filter(|mark| short(&mark.label).chars().count() > LABEL_CHARS_MAX).count()
            > marks.len();
    // `Erstes Kapitel` becomes `Kapitel 1`.
    let last = marks.first().and_then(|mark| mark.label.rsplit(' ').next());
    let unit = last.filter(|word| marks.iter().all(|mark| mark.label.ends_with(word))).unwrap_or("Part");
    let name = |mark: &Mark| {
        if are_long {
            format!("{unit} {}", mark.at - marks[0].at + 1.0)
        } else {
            shorten(short(&mark.label), LABEL_CHARS_MAX)
        }
    };
    marks
        .chunk_by(|one, next| one.at <= next.at)
        .take(1)
        .flatten()
        .map(|mark| (mark.at, name(mark)))
        .collect()
}

const ACROSS: Scale = Scale::Even { from_zero: false };
const UP: Scale = Scale::Even { from_zero: true };
/// Outliers take up to two rows above the scale: one for the highest, and one for the others.
const OUTLIER_ROW: f64 = 18.0;

/// Where positions and values are in a panel.
struct Frame {
    xs: Range,
    ys: Range,
    width: f64,
    height: f64,
    /// The margins of the scale.
    left: f64,
    top: f64,
    highest: f64,
}

impl Frame {
    fn new(panels: &[Panel], marks: &[Mark], [width, height]: [f64; 2]) -> Frame {
        let ceilings = shared_top(panels).into_iter().chain([top_of(marks)]);
        let xs = Range::over(ACROSS, marks.iter().map(|mark| mark.at), width / 58.0);
        let ys = Range::over(UP, ceilings, height / 45.0);

        let outliers = marks.iter().filter(|mark| ys.share(mark.value) > 1.0).count();
        let top = TOP + OUTLIER_ROW * outliers.min(2) as f64;
        let left = ys.ticks.iter().map(|tick| width_of(&label(UP, *tick))).fold(0.0, f64::max) + 8.0;
        let highest = marks.iter().map(|mark| mark.value).fold(0.0, f64::max);
        Frame { xs, ys, width, height, left, top, highest }
    }

    fn is_outlier(&self, value: f64) -> bool {
        self.ys.share(value) > 1.0
    }

    fn x(&self, at: f64) -> f64 {
        self.left + 10.0 + self.xs.share(at) * (self.width - self.left - 24.0)
    }

    fn y(&self, value: f64) -> f64 {
        if !self.is_outlier(value) {
            return self.height - BOTTOM - self.ys.share(value) * (self.height - self.top - BOTTOM);
        }
        if value < self.highest { TOP + OUTLIER_ROW } else { TOP }
    }

    fn point(&self, at: f64, value: f64) -> Point {
        [self.x(at), self.y(value)]
    }
}

/// Draws the `marks` of one of the `panels`.
pub fn draw(
    props: &Props,
    panels: &[Panel],
    marks: &[Mark],
    size: [f64; 2],
    is_numeric: bool,
    smoothing: Option<f64>,
) -> Html {
    let frame = Frame::new(panels, marks, size);
    let mut series = BTreeMap::<usize, Vec<&Mark>>::new();
    for mark in marks {
        series.entry(mark.series).or_default().push(mark);
    }

    // A few points are clearer with their own names than with round numbers.
    let ticks = if is_numeric && series.values().any(|marks| marks.len() > frame.xs.ticks.len()) {
        frame.xs.ticks.iter().map(|tick| (*tick, label(ACROSS, *tick))).collect()
    } else {
        steps(marks)
    };
    let mut labels = Labels { width: frame.width, placed: Vec::new() };
    let mut elements = axes(&frame, &ticks, &mut labels);

    for (index, marks) in &series {
        let points: Vec<_> =
            line(marks, smoothing).into_iter().map(|(at, value)| frame.point(at, value)).collect();
        elements.push(path(classes!("line", colour(*index)), through(&points)));
    }

    let class = if smoothing.is_some() { "mark faint" } else { "mark" };
    for mark in marks {
        let [x, y] = frame.point(mark.at, mark.value);
        let target = html! { <circle cx={length(x)} cy={length(y)} r="10" /> };
        elements.push(interactive(
            props,
            mark,
            html! { <>{ target }{ shape(class, mark.series, [x, y]) }</> },
        ));
    }

    // Outliers get their names, and so do the peaks that the title mentions. The highest choose their places first.
    let peaks = series
        .values()
        .filter_map(|marks| marks.iter().copied().max_by(|one, other| one.value.total_cmp(&other.value)));
    let mut named: Vec<_> = peaks.filter(|mark| props.chart.title.contains(&mark.label)).collect();
    named.extend(marks.iter().filter(|mark| frame.is_outlier(mark.value)));
    named.sort_by(|one, other| other.value.total_cmp(&one.value));
    for mark in named.into_iter().filter(|mark| mark.value > 0.0) {
        elements.push(interactive(props, mark, name(&frame, mark, &mut labels).unwrap_or_default()));
    }
    elements.into_iter().collect()
}

fn axes(frame: &Frame, ticks: &[(f64, String)], labels: &mut Labels) -> Vec<Html> {
    let mut elements = Vec::new();
    for tick in &frame.ys.ticks {
        elements.extend(grid_line(frame.left, frame.width, frame.y(*tick), &label(UP, *tick)));
    }

    let mut last_word = None;
    for (at, name) in ticks {
        // `Chapter 1`, then only `3`.
        let (word, number) = name.split_once(' ').unzip();
        let name = number.filter(|it| word == last_word && !it.contains(char::is_lowercase)).unwrap_or(name);
        let x = frame.x(*at);
        if let Some(label) = labels.place("axis", [x, frame.height - 5.0], name) {
            elements.extend([path("tick", format!("M{x:.1} {}v6", frame.height - BOTTOM)), label]);
            last_word = word;
        }
    }
    elements
}

fn name(frame: &Frame, mark: &Mark, labels: &mut Labels) -> Option<Html> {
    let [x, y] = frame.point(mark.at, mark.value);
    let name = shorten(short(&mark.label), 2 * LABEL_CHARS_MAX);
    if !frame.is_outlier(mark.value) {
        return labels.place("peak", [x, y - 9.0], &name);
    }

    // Outliers may be above each other, so their labels are to one side.
    let name = format!("{name} ↑ {}", rate(mark.value));
    let aside = (width_of(&name) / 2.0 + 10.0).copysign(frame.width / 2.0 - x);
    labels.place("peak", [x + aside, y + 4.0], &name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    fn marks(value: fn(f64) -> f64) -> Vec<Mark> {
        (0..30)
            .map(f64::from)
            .map(|at| Mark { at, weight: at + 1.0, value: value(at), ..Mark::default() })
            .collect()
    }

    #[wasm_bindgen_test]
    fn the_scale_leaves_out_an_outlier_but_not_the_top_of_a_rise() {
        assert_eq!(ceiling(&marks(|at| if at == 9.0 { 500.0 } else { at })), 29.0);
        assert_eq!(ceiling(&marks(|at| at * at)), 29.0 * 29.0);
    }

    #[wasm_bindgen_test]
    fn the_scale_covers_every_share() {
        let mut shares = marks(|at| if at == 9.0 { 100.0 } else { at });
        shares.iter_mut().for_each(|mark| mark.is_share = true);
        assert_eq!(ceiling(&shares), 100.0);
    }

    #[wasm_bindgen_test]
    fn the_average_of_a_constant_is_that_constant() {
        let marks = marks(|_| 7.0);
        assert!(line(&Vec::from_iter(&marks), Some(2.0)).iter().all(|(_, value)| (value - 7.0).abs() < 1e-9));
    }
}
