//! Points with a line for each series. Outliers sit above the scale, with their values.

use super::{Mark, Panel, Props, colour, interactive, shape, text, width_of};
use crate::page::browser::format::{rate, shorten};
use crate::page::charts::plot::{Range, Scale, grid_line, label};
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
    let usual = if values.len() < 8 { f64::MAX } else { values[values.len() * 9 / 10 - 1] };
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
    (0..=STEPS).map(average).collect()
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
        is_free.then(|| {
            self.placed.push([x, y, half]);
            html! { <>{ (class == "peak").then(|| text("peak halo", [x, y], label)) }{ text(class, [x, y], label) }</> }
        })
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

pub fn draw(
    props: &Props,
    marks: &[Mark],
    [width, height]: [f64; 2],
    is_numeric: bool,
    smoothing: Option<f64>,
) -> Html {
    let [across, up] = [Scale::Even { from_zero: false }, Scale::Even { from_zero: true }];
    let mut series = BTreeMap::<usize, Vec<&Mark>>::new();
    marks.iter().for_each(|mark| series.entry(mark.series).or_default().push(mark));
    let ceilings = shared_top(&props.chart.panels).into_iter().chain([top_of(marks)]);
    let xs = Range::over(across, marks.iter().map(|mark| mark.at), width / 58.0);
    let ys = Range::over(up, ceilings, height / 45.0);
    let is_outlier = |value: f64| ys.share(value) > 1.0;
    let highest = marks.iter().map(|mark| mark.value).fold(0.0, f64::max);
    let top = TOP + 18.0 * marks.iter().filter(|mark| is_outlier(mark.value)).count().min(2) as f64;
    let left = ys.ticks.iter().map(|tick| width_of(&label(up, *tick))).fold(0.0, f64::max) + 8.0;
    let x = |at: f64| left + 10.0 + xs.share(at) * (width - left - 24.0);
    let y = |value: f64| {
        if is_outlier(value) {
            TOP + if value < highest { 18.0 } else { 0.0 }
        } else {
            height - BOTTOM - ys.share(value) * (height - top - BOTTOM)
        }
    };
    let mut drawn: Vec<Html> =
        ys.ticks.iter().map(|tick| grid_line([left, width], y(*tick), label(up, *tick))).collect();
    let ticks: Vec<_> = match is_numeric && series.values().any(|marks| marks.len() > xs.ticks.len()) {
        true => xs.ticks.iter().map(|tick| (*tick, label(across, *tick))).collect(),
        false => steps(marks),
    };
    let mut labels = Labels { width, placed: Vec::new() };
    let mut last_word = None;
    for &(at, ref name) in &ticks {
        // `Chapter 1`, then only `3`.
        let (word, number) = name.split_once(' ').unzip();
        let name = number.filter(|it| word == last_word && !it.contains(char::is_lowercase)).unwrap_or(name);
        let tick = |label| html! { <><path class="tick" d={format!("M{:.1} {}v6", x(at), height - BOTTOM)} />{ label }</> };
        drawn.extend(
            labels.place("axis", [x(at), height - 5.0], name).inspect(|_| last_word = word).map(tick),
        );
    }
    for (index, marks) in &series {
        let path: Vec<_> = line(marks, smoothing)
            .iter()
            .map(|(at, value)| format!("{:.1} {:.1}", x(*at), y(*value)))
            .collect();
        drawn.push(
            html! { <path class={classes!("line", colour(*index))} d={format!("M{}", path.join("L"))} /> },
        );
    }
    for mark in marks {
        let at = [x(mark.at), y(mark.value)];
        let class = if smoothing.is_some() { "mark faint" } else { "mark" };
        let target = html! { <circle cx={format!("{:.1}", at[0])} cy={format!("{:.1}", at[1])} r="10" /> };
        drawn.push(interactive(props, mark, html! { <>{ target }{ shape(class, mark.series, at) }</> }));
    }
    let peaks = series
        .values()
        .filter_map(|marks| marks.iter().copied().max_by(|one, other| one.value.total_cmp(&other.value)));
    let mut named: Vec<_> = peaks
        .filter(|mark| props.chart.title.contains(&mark.label))
        .chain(marks.iter().filter(|mark| is_outlier(mark.value)))
        .collect();
    named.sort_by(|one, other| other.value.total_cmp(&one.value));
    for mark in named.into_iter().filter(|mark| mark.value > 0.0) {
        let value = if is_outlier(mark.value) { format!(" ↑ {}", rate(mark.value)) } else { String::new() };
        let name = shorten(short(&mark.label), 2 * LABEL_CHARS_MAX) + &value;
        // Outliers may be above each other, so their labels are beside them.
        let aside = (width_of(&name) / 2.0 + 10.0).copysign(width / 2.0 - x(mark.at));
        let [right, down] = if is_outlier(mark.value) { [aside, 4.0] } else { [0.0, -9.0] };
        let label = labels.place("peak", [x(mark.at) + right, y(mark.value) + down], &name);
        drawn.push(interactive(props, mark, label.unwrap_or_default()));
    }
    drawn.into_iter().collect()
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
    fn the_average_of_a_constant_is_that_constant() {
        let marks = marks(|_| 7.0);
        assert!(line(&Vec::from_iter(&marks), Some(2.0)).iter().all(|(_, value)| (value - 7.0).abs() < 1e-9));
    }
}
