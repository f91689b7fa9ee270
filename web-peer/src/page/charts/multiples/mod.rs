//! Small multiples: one or more line or bar charts in one picture, drawn to the width of the screen or of a slide.

mod bars;
mod lines;

pub use lines::shared_top;

use crate::page::browser::format::shorten;
use crate::page::browser::lifecycle::Listener;
use crate::page::widgets::export;
use std::rc::Rc;
use web_sys::window;
use yew::prelude::*;

/// The number of colours in the style sheet. With the shapes, they tell twelve series apart.
pub const COLOURS: usize = 6;
const SHAPES: [&str; 4] =
    ["m-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0", "m-3.5-3.5h7v7h-7z", "m0-5l4.5 8h-9z", "m0-5l5 5-5 5-5-5z"];

/// The width of a label's character, and the height of its line.
const CHAR: f64 = 7.4;
const LINE: f64 = 24.0;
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
pub struct Chart {
    pub title: String,
    pub caption: String,
    pub kind: Kind,
    /// The name of each series, unless the panels name them.
    pub legend: Vec<String>,
    pub panels: Vec<Panel>,
}

#[derive(Clone, PartialEq, Properties)]
pub struct Props {
    pub chart: Rc<Chart>,
    #[prop_or(export::WIDTH)]
    pub width: f64,
    #[prop_or_default]
    pub selected: Option<usize>,
    #[prop_or_default]
    pub on_mark: Option<Callback<usize>>,
}

/// `more` follows the caption.
pub fn offer(name: &str, chart: &Rc<Chart>, more: &str) -> Html {
    export::picture(
        name,
        &chart.title,
        &format!("{} {more}", chart.caption),
        html! { <Drawing chart={chart.clone()} /> },
    )
}

#[component]
pub fn Figure(props: &Props) -> Html {
    let frame = use_node_ref();
    let width = use_width(frame.clone());
    let mut parts = [
        html! { <Drawing {width} ..props.clone() /> },
        html! { <figcaption class="quiet">{ &props.chart.caption }</figcaption> },
    ];
    // Bars can fill several screens, so their unit comes first.
    parts.rotate_left(usize::from(props.chart.kind == Kind::Bars));
    html! { <figure ref={frame}>{ for parts }</figure> }
}

#[component]
fn Drawing(props: &Props) -> Html {
    let Chart { title, kind, panels, .. } = &*props.chart;
    let width = props.width;
    let (mut drawn, mut top) = legend(&props.chart, width);
    let narrowest = match panels.len() {
        ..=4 => width.max(800.0) / 2.0,
        _ if *kind == Kind::Lists => {
            panels.iter().map(|panel| 1.2 * width_of(&panel.title) + GAP).fold(136.0, f64::max).min(192.0)
        }
        _ => 310.0,
    };
    let columns = ((width / narrowest) as usize).min(panels.len()).max(1);
    let each = (width + GAP) / columns as f64 - GAP;
    let height = (each * if panels.len() == 2 { 0.72 } else { 0.42 })
        .clamp(if panels.len() > 2 { 190.0 } else { 250.0 }, 400.0);
    for row in panels.chunks(columns) {
        let mut bottom = top;
        for (column, Panel { title, marks }) in row.iter().enumerate() {
            let top = if title.is_empty() { top } else { top + LINE };
            let (content, height) = match *kind {
                Kind::Bars => (bars::draw(props, marks, each), marks.len() as f64 * LINE),
                Kind::Lists => {
                    let words = marks.iter().zip(0..).map(|(mark, row)| {
                        text("listed", [0.0, 9.0 + 17.0 * f64::from(row)], &shorten(&mark.label, 16))
                    });
                    (words.collect(), 17.0 * marks.len() as f64 - GAP / 2.0)
                }
                Kind::Lines { is_numeric, smoothing } => {
                    (lines::draw(props, marks, [each, height], is_numeric, smoothing), height)
                }
            };
            let title =
                text("name", [0.0, -8.0], &shorten(title, ((each + GAP / 4.0) / CHAR / 1.15) as usize));
            drawn.push(html! { <g transform={format!("translate({:.0} {top:.0})", column as f64 * (each + GAP))}>{ title }{ content }</g> });
            bottom = bottom.max(top + height);
        }
        top = bottom + GAP / 2.0;
    }
    html! { <svg class="multiples" viewBox={format!("0 0 {width} {top:.0}")} role="img" aria-label={title.clone()}>{ for drawn }</svg> }
}

/// The entries, and their height.
fn legend(chart: &Chart, width: f64) -> (Vec<Html>, f64) {
    let mut x = width;
    let mut y = 0.0;
    let mut drawn = Vec::new();
    for (series, name) in chart.legend.iter().enumerate() {
        let name = shorten(name, 36);
        let needed = 1.15 * width_of(&name) + 38.0;
        if x + needed > width {
            (x, y) = (0.0, y + LINE);
        }
        drawn.push(html! { <g class={colour(series)}>{ shape("key", series, [x + 6.0, y - 13.0]) }{ text("name", [x + 16.0, y - 8.0], &name) }</g> });
        x += needed;
    }
    (drawn, y + 4.0)
}

fn width_of(label: &str) -> f64 {
    label.chars().map(|letter| if letter < '\u{2e80}' { CHAR } else { 2.0 * CHAR }).sum()
}

pub fn colour(series: usize) -> String {
    format!("series-{}", series % COLOURS + 1)
}

fn shape(class: &'static str, series: usize, [x, y]: [f64; 2]) -> Html {
    html! { <path {class} d={format!("M{x:.1} {y:.1}{}", SHAPES[series % SHAPES.len()])} /> }
}

fn text(class: &'static str, [x, y]: [f64; 2], text: &str) -> Html {
    html! { <text {class} x={format!("{x:.1}")} y={format!("{y:.1}")}>{ text }</text> }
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

/// How much larger than usual the page's text is, as on a projector. The chart grows with it.
fn zoom() -> Option<f64> {
    let style = window()?.get_computed_style(&window()?.document()?.document_element()?).ok()??;
    Some(style.get_property_value("font-size").ok()?.trim_end_matches("px").parse::<f64>().ok()? / 16.0)
}

/// The width of an element, so that a chart is drawn to size and its text is never scaled down.
#[hook]
fn use_width(element: NodeRef) -> f64 {
    let width = use_state_eq(|| 960);
    use_effect_with((), {
        let width = width.setter();
        move |()| {
            let measure = move || {
                _ = element
                    .cast::<web_sys::Element>()
                    .filter(|it| it.client_width() > 0)
                    .map(|it| width.set((f64::from(it.client_width()) / zoom().unwrap_or(1.0)) as u32))
            };
            measure();
            let listener = window().map(|window| Listener::new(window.into(), "resize", move |_| measure()));
            move || drop(listener)
        }
    });
    f64::from(*width)
}
