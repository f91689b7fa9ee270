//! Horizontal bars with their values. All panels have the same scale.

use super::{CHAR, LINE, Mark, Props, interactive, text, width_of};
use crate::page::browser::format::{count, shorten};
use yew::prelude::*;

pub fn draw(props: &Props, marks: &[Mark], width: f64) -> Html {
    let all = || props.chart.panels.iter().flat_map(|panel| &panel.marks);
    let most = all().map(|mark| mark.value).fold(f64::MIN_POSITIVE, f64::max);
    let figure = |value: f64| {
        if value < 10.0 && value.fract() > 0.0 { format!("{value:.1}") } else { count(value.round() as u64) }
    };
    let left = all().map(|mark| 1.1 * width_of(&mark.label)).fold(0.0, f64::max).min(width * 0.48) + 12.0;
    let longest = width - left - width_of(&figure(most)) - 10.0;
    let bar = |(row, mark): (usize, &Mark)| {
        let top = row as f64 * LINE;
        let length = mark.value / most * longest;
        let drawing = html! {
            <>
                { text("label", [left - 8.0, top + 17.0], &shorten(&mark.label, ((left - 11.0) / CHAR / 1.1) as usize)) }
                <rect class={if mark.is_doubtful { "mark faint" } else { "mark" }} x={format!("{left:.1}")} y={(top + 3.0).to_string()} width={format!("{length:.1}")} height="18" rx="2" />
                { text("axis start", [left + length + 5.0, top + 17.0], &figure(mark.value)) }
            </>
        };
        interactive(props, mark, drawing)
    };
    marks.iter().enumerate().map(bar).collect()
}
