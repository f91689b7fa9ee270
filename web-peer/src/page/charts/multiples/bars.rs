//! Horizontal bars with their values. All panels have the same scale.

use super::{CHAR, LINE, Mark, Props, interactive, width_of};
use crate::page::browser::format::{count, shorten};
use crate::page::charts::svg::{length, text};
use yew::prelude::*;

/// Labels have a larger font than figures.
const LABEL_SCALE: f64 = 1.1;
/// The share of the width that labels may take.
const LABEL_SHARE_MAX: f64 = 0.48;

pub fn draw(props: &Props, marks: &[Mark], width: f64) -> Html {
    let widest_label =
        props.chart.marks().map(|mark| LABEL_SCALE * width_of(&mark.label)).fold(0.0, f64::max);
    let left = widest_label.min(width * LABEL_SHARE_MAX) + 12.0;
    let label_chars = ((left - 11.0) / CHAR / LABEL_SCALE) as usize;

    // The longest bar leaves room for its figure.
    let most = props.chart.marks().map(|mark| mark.value).fold(f64::MIN_POSITIVE, f64::max);
    let longest = width - left - width_of(&figure(most)) - 10.0;

    let bar = |(row, mark): (usize, &Mark)| {
        let top = row as f64 * LINE;
        let width = mark.value / most * longest;
        let class = if mark.is_doubtful { "mark faint" } else { "mark" };
        let drawing = html! {
            <>
                { text("label", [left - 8.0, top + 17.0], &shorten(&mark.label, label_chars)) }
                <rect {class} x={length(left)} y={length(top + 3.0)} width={length(width)} height="18" rx="2" />
                { text("axis start", [left + width + 5.0, top + 17.0], &figure(mark.value)) }
            </>
        };
        interactive(props, mark, drawing)
    };
    marks.iter().enumerate().map(bar).collect()
}

fn figure(value: f64) -> String {
    if value < 10.0 && value.fract() > 0.0 { format!("{value:.1}") } else { count(value.round() as u64) }
}
