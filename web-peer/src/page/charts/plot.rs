//! Scatter, line and stem plots in SVG. Each comes with a table of the same figures.

use crate::page::browser::format::{count, rate};
use crate::page::widgets::export;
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

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scale {
    /// Linear, from zero or from the smallest value.
    Even {
        from_zero: bool,
    },
    Logarithmic,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    pub label: AttrValue,
    pub scale: Scale,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Drawn {
    #[default]
    Nothing,
    /// A line through the points.
    Joined,
    /// A vertical line from each point to the axis.
    Stems,
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// A description for screen readers.
    pub title: AttrValue,
    pub x: Axis,
    pub y: Axis,
    /// From left to right.
    pub points: Vec<(f64, f64)>,
    #[prop_or_default]
    pub drawn: Drawn,
    /// A dashed reference line.
    #[prop_or_default]
    pub beside: Option<[(f64, f64); 2]>,
}

/// Maps values to positions on an axis, from 0 to 1.
pub struct Range {
    scale: Scale,
    from: f64,
    to: f64,
    pub ticks: Vec<f64>,
}

impl Range {
    pub fn over(scale: Scale, values: impl Iterator<Item = f64>, ticks: f64) -> Range {
        let (least, most) =
            values.fold((f64::MAX, f64::MIN), |(least, most), value| (least.min(value), most.max(value)));
        match scale {
            Scale::Logarithmic => {
                let from = least.max(1.0).log10().floor();
                let to = most.max(10.0).log10().ceil();
                let ticks = (from as i32..=to as i32).map(|power| 10f64.powi(power)).collect();
                Range { scale, from, to, ticks }
            }
            Scale::Even { from_zero } => {
                let least = if from_zero { least.min(0.0) } else { least };
                let step = step((most - least).max(1e-6) / ticks);
                let last = if from_zero { (most / step).ceil() } else { (most / step).floor() };
                let ticks: Vec<f64> =
                    ((least / step).ceil() as i64..=last as i64).map(|tick| tick as f64 * step).collect();
                let to = ticks.last().map_or(most, |last| last.max(most));
                Range { scale, from: least, to, ticks }
            }
        }
    }

    pub fn share(&self, value: f64) -> f64 {
        let value = if self.scale == Scale::Logarithmic { value.max(1.0).log10() } else { value };
        if self.to > self.from { (value - self.from) / (self.to - self.from) } else { 0.5 }
    }
}

/// Rounds up to 1, 2 or 5 times a power of ten.
pub fn step(least: f64) -> f64 {
    let power = 10f64.powf(least.log10().floor());
    let factor = [1.0, 2.0, 5.0].into_iter().find(|factor| factor * power >= least).unwrap_or(10.0);
    factor * power
}

/// Years have no commas.
pub fn label(scale: Scale, value: f64) -> String {
    match value {
        1e6.. => format!("{} M", value / 1e6),
        1e3.. if scale != (Scale::Even { from_zero: false }) => count(value.round() as u64),
        _ => ((value * 1e3).round() / 1e3).to_string(),
    }
}

/// A horizontal line of the grid, with its label to the left.
pub fn grid_line([left, right]: [f64; 2], y: f64, label: String) -> Html {
    html! {
        <>
            <path class="ground" d={format!("M{left} {y:.1}H{right}")} />
            <text class="axis end" x={(left - 6.0).to_string()} y={format!("{:.1}", y + 4.0)}>{ label }</text>
        </>
    }
}

#[component]
pub fn Plot(props: &Props) -> Html {
    let Props { title, x, y, points, drawn, beside } = props;
    let across = Range::over(x.scale, points.iter().map(|(x, _)| *x), TICKS);
    let up = Range::over(y.scale, points.iter().map(|(_, y)| *y), TICKS);
    let x_scale = x.scale;
    let left = |x: f64| LEFT + across.share(x) * (WIDTH - LEFT - RIGHT);
    let top = |y: f64| HEIGHT - BOTTOM - up.share(y) * (HEIGHT - TOP - BOTTOM);
    let path = |points: &[(f64, f64)]| {
        let places: Vec<String> =
            points.iter().map(|(x, y)| format!("{:.1} {:.1}", left(*x), top(*y))).collect();
        format!("M{}", places.join("L"))
    };
    let stem = |(x, y): &(f64, f64)| format!("M{:.1} {}V{:.1}", left(*x), HEIGHT - BOTTOM, top(*y));
    let stems: String = points.iter().map(stem).collect();
    let rows =
        up.ticks.iter().map(|tick| grid_line([LEFT, WIDTH - RIGHT], top(*tick), label(y.scale, *tick)));
    let columns = across.ticks.iter().map(|tick| {
        html! {
            <text class="axis" x={format!("{:.1}", left(*tick))} y={(HEIGHT - BOTTOM + 16.0).to_string()}>{ label(x.scale, *tick) }</text>
        }
    });
    let chart = html! {
        <svg class="plot" viewBox={format!("0 0 {WIDTH} {HEIGHT}")} role="img" aria-label={title.clone()}>
            { for rows }
            { for columns }
            <text class="axis start" x="4" y="12">{ y.label.clone() }</text>
            <text class="axis end" x={(WIDTH - RIGHT).to_string()} y={(HEIGHT - 6.0).to_string()}>{ x.label.clone() }</text>
            if let Some(line) = beside {
                <path class="beside" d={path(line)} />
            }
            { match drawn {
                Drawn::Nothing => Html::default(),
                Drawn::Joined => html! { <path class="joined" d={path(points)} /> },
                Drawn::Stems => html! { <path class="joined" d={stems} /> },
            } }
            { for points.iter().map(|(x, y)| html! {
                <circle class="point" cx={format!("{:.1}", left(*x))} cy={format!("{:.1}", top(*y))} r="2.5">
                    <title>{ format!("{}: {}", label(x_scale, *x), rate(*y)) }</title>
                </circle>
            }) }
        </svg>
    };
    html! { <>{ chart.clone() }{ export::picture("plot", title, "", chart) }</> }
}
