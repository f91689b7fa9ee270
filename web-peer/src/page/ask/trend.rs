//! The frequencies of several words as lines in one chart: by year, by another field, or by text.

use super::super::answer::{parameters, use_answer};
use super::super::export;
use super::super::fields::Field;
use super::super::folder::{Folder, use_folder};
use super::super::format::{plural, rate, sentence, shorten};
use super::super::lifecycle::Listener;
use super::super::markup::value_of;
use super::super::model::Model;
use super::super::place;
use super::super::plot::{Range, Scale, grid_line, label};
use super::super::rules::use_mode;
use super::concordance::Concordance;
use super::figures::without;
use super::question::{BY_TEXT, Question};
use super::tabular;
use questions::Answer as _;
use questions::fields::{number_of, positions};
use questions::frequencies::FrequencyTable;
use web_sys::window;
use yew::prelude::*;

/// More lines are hard to tell apart, so further words get further charts.
const LINES_MAX: usize = 3;

/// With fewer points, lines join them instead of averaging them.
const AVERAGED_MIN: usize = 12;

const HEIGHT: f64 = 380.0;
const LEFT: f64 = 62.0;
const TOP: f64 = 12.0;
const BOTTOM: f64 = 28.0;
const LABEL_CHARS_MAX: usize = 14;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub words: String,
    pub by: String,
    pub texts: String,
    pub fields: Vec<Field>,
    /// The number of stored texts.
    pub stored: usize,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Trend(props: &Props) -> Html {
    let Props { model, words, by, texts, fields, stored, among, on_ask } = props;
    let folder = use_folder();
    let by = match by.as_str() {
        "" => timeline(fields, *stored).unwrap_or_default(),
        BY_TEXT => "",
        by => by,
    };
    let asked =
        parameters(&[("words", words), ("by", by), ("documents", texts), ("mode", use_mode().as_str())]);
    let answer = use_answer::<FrequencyTable>(if words.is_empty() {
        String::new()
    } else {
        format!("frequencies?{asked}")
    });
    let point = use_state_eq(|| None::<Point>);
    if words.is_empty() {
        return html! { <p class="hint">{ "Type one or more words into the search field, with commas between them: sail, steam." }</p> };
    }
    let choose = on_ask.reform({
        let (words, texts) = (words.clone(), texts.clone());
        move |event: Event| Question::Trend {
            words: words.clone(),
            by: value_of(&event),
            texts: texts.clone(),
        }
    });
    let menu = html! {
        <label class="pair">
            { "By" }
            <select id="trend-by" ~value={if by.is_empty() { BY_TEXT } else { by }.to_owned()} onchange={choose} autocomplete="off">
                <option value={BY_TEXT} selected={by.is_empty()}>{ "text" }</option>
                { for fields.iter().map(|Field { name, .. }| html! { <option value={name.clone()} selected={name == by}>{ name }</option> }) }
            </select>
            if timeline(fields, *stored).is_none() {
                <span class="quiet">{ "To see a trend by year, enter the years in the list of texts." }</span>
            }
        </label>
    };
    let Some(Ok(table)) = answer.as_deref() else {
        return html! { <><div class="choices">{ menu }</div>{ without(answer.as_deref()) }</> };
    };
    let charts = Series::of(table, &folder);
    let on_point = (!place::only_watches()).then(|| {
        let point = point.setter();
        Callback::from(move |selected| point.set(selected))
    });
    html! {
        <div id="trend">
            { for charts.into_iter().enumerate().map(|(at, series)| html! {
                <Chart {series} among={among.clone()} point={(*point).clone()} on_point={on_point.clone()}>{ if at == 0 { menu.clone() } else { Html::default() } }</Chart>
            }) }
            { on_point.as_ref().map(|on_point| passages(model, table, &folder, point.as_ref(), on_point)) }
            <details><summary>{ "As a table, for Excel or R" }</summary>{ tabular::view("trend", table.sheet()) }</details>
        </div>
    }
}

/// A word, and the texts of a column as a parameter. Names would not do: two texts can have the same.
type Point = (String, String);

fn name_of(table: &FrequencyTable, column: &str, folder: &Folder) -> String {
    if table.by.is_some() { column.to_owned() } else { folder.shorten(column) }
}

/// The concordance of the selected point, and a menu of all points with hits for those who cannot click one.
fn passages(
    model: &UseReducerHandle<Model>,
    table: &FrequencyTable,
    folder: &Folder,
    selected: Option<&Point>,
    on_point: &Callback<Option<Point>>,
) -> Html {
    let mut points: Vec<(Point, String, u64)> = Vec::new();
    for row in &table.rows {
        for (column, hits) in table.columns.iter().zip(&row.hits).filter(|(_, hits)| **hits > 0) {
            let name = column.name.as_deref().map(|name| name_of(table, name, folder));
            points.extend(name.map(|name| ((row.word.clone(), column.documents.join(",")), name, *hits)));
        }
    }
    let shown = points.iter().position(|(point, ..)| Some(point) == selected);
    let choose = on_point.reform({
        let points: Vec<Point> = points.iter().map(|(point, ..)| point.clone()).collect();
        move |event: Event| points.get(value_of(&event).parse::<usize>().ok()?).cloned()
    });
    html! {
        <div id="point">
            <label class="pair">
                { "Passages" }
                <select id="trend-point" ~value={shown.map(|at| at.to_string()).unwrap_or_default()} onchange={choose} autocomplete="off">
                    <option value="" selected={shown.is_none()}>{ "Click a point, or choose one" }</option>
                    { for points.iter().enumerate().map(|(at, ((word, _), name, hits))| html! {
                        <option value={at.to_string()} selected={shown == Some(at)}>{ format!("{word} in {name}: {}", plural(*hits, "use", "uses")) }</option>
                    }) }
                </select>
            </label>
            if let Some(((word, texts), ..)) = shown.map(|at| &points[at]) {
                <Concordance model={model.clone()} phrase={word.clone()} texts={texts.clone()} />
            }
        </div>
    }
}

/// The field that orders texts in time: `year`, or else any field of numbers, if most texts have it.
fn timeline(fields: &[Field], stored: usize) -> Option<&str> {
    let is_usual = |field: &&Field| {
        let values = if field.values.is_empty() { &field.spans } else { &field.values };
        2 * values.iter().map(|value| value.texts.len()).sum::<usize>() >= stored
    };
    let is_year = |field: &Field| field.name.eq_ignore_ascii_case("year");
    let numeric = fields.iter().filter(is_usual).filter(|field| {
        let mut values = field.values.iter().map(|value| value.label.as_str());
        if is_year(field) {
            values.all(|value| number_of(value).is_some())
        } else {
            positions(values).is_some()
        }
    });
    numeric.min_by_key(|field| !is_year(field)).map(|field| field.name.as_str())
}

/// The data of one chart.
#[derive(Clone, Debug, PartialEq)]
struct Series {
    by: Option<String>,
    /// The number of texts without that field.
    left_out: usize,
    /// Whether the columns' names are numbers, which are then their positions.
    is_numeric: bool,
    /// The name, position and number of words of each column.
    columns: Vec<(String, f64, f64)>,
    /// The texts of each column, as a parameter.
    texts: Vec<String>,
    /// Each word with its frequency per million in each column.
    lines: Vec<(String, Vec<f64>)>,
}

impl Series {
    /// Leaves out columns without words, and the texts without the field.
    fn of(table: &FrequencyTable, folder: &Folder) -> Vec<Series> {
        let columns = table.columns.iter().enumerate().filter(|(_, column)| column.total > 0);
        let columns: Vec<_> =
            columns.filter_map(|(at, column)| Some((at, column.name.as_deref()?, column.total))).collect();
        let left_out = table
            .columns
            .iter()
            .filter(|column| column.name.is_none())
            .map(|column| column.documents.len())
            .sum();
        let axis = table.by.as_ref().and_then(|_| positions(columns.iter().map(|(_, name, _)| *name)));
        let is_numeric = axis.is_some();
        let placed = columns.iter().enumerate().map(|(order, (_, name, total))| {
            let short = name_of(table, name, folder);
            (short, axis.as_ref().map_or(order as f64, |axis| axis[order]), *total as f64)
        });
        let chart = |rows: &[questions::frequencies::FrequencyRow]| {
            let lines = rows.iter().map(|row| {
                (
                    row.word.clone(),
                    columns.iter().map(|(at, ..)| row.per_million[*at].unwrap_or_default()).collect(),
                )
            });
            Series {
                by: table.by.clone(),
                left_out,
                is_numeric,
                columns: placed.clone().collect(),
                texts: columns.iter().map(|(at, ..)| table.columns[*at].documents.join(",")).collect(),
                lines: lines.collect(),
            }
        };
        table.rows.chunks(LINES_MAX).map(chart).collect()
    }

    fn is_averaged(&self) -> bool {
        self.is_numeric && self.columns.len() >= AVERAGED_MIN
    }

    /// The points of a line. An average weights each column by its words, and by a bell curve around the position.
    fn line(&self, rates: &[f64]) -> Vec<(f64, f64)> {
        const STEPS: u32 = 80;
        let points = self.columns.iter().zip(rates).map(|((_, at, words), rate)| (*at, *words, *rate));
        if !self.is_averaged() {
            return points.map(|(at, _, rate)| (at, rate)).collect();
        }
        let (first, last) = (self.columns[0].1, self.columns[self.columns.len() - 1].1);
        let average = |step| {
            let here = first + (last - first) * f64::from(step) / f64::from(STEPS);
            let weighted = points.clone().map(|(at, words, rate)| {
                (words * (-0.5 * ((at - here) * 16.0 / (last - first)).powi(2)).exp(), rate)
            });
            let (sum, weights) = weighted
                .fold((0.0, 0.0), |(sum, weights), (weight, rate)| (sum + weight * rate, weights + weight));
            (here, sum / weights)
        };
        (0..=STEPS).map(average).collect()
    }

    /// States where each word has its maximum.
    fn heading(&self) -> String {
        let peak = |(order, (word, rates)): (usize, &(String, Vec<f64>))| {
            let line = self.line(rates);
            let top = line.iter().enumerate().max_by(|(_, one), (_, other)| one.1.total_cmp(&other.1));
            let verb = if order == 0 { " is most common" } else { "" };
            match top.filter(|(_, (_, rate))| *rate > 0.0) {
                None => format!("“{word}” {}", if order == 0 { "does not occur" } else { "never occurs" }),
                Some((_, (at, _))) if self.is_averaged() => format!("“{word}”{verb} around {at:.0}"),
                Some((column, _)) => format!("“{word}”{verb} in {}", self.columns[column].0),
            }
        };
        // The first clause has the verb, so words that occur come first.
        let mut lines: Vec<_> = self.lines.iter().collect();
        lines.sort_by_key(|(_, rates)| rates.iter().all(|rate| *rate == 0.0));
        lines.into_iter().enumerate().map(peak).collect::<Vec<_>>().join(", ")
    }

    fn caption(&self) -> String {
        let by = self.by.as_deref().unwrap_or("text");
        let lines = if self.is_averaged() { " Lines are moving averages." } else { "" };
        let left_out = match self.left_out as u64 {
            0 => String::new(),
            texts => format!(" Left out: {} without {by}.", plural(texts, "text", "texts")),
        };
        format!("Uses per million words, one point per {by}.{lines}{left_out}")
    }
}

#[derive(PartialEq, Properties)]
struct ChartProps {
    series: Series,
    among: Html,
    point: Option<Point>,
    /// `None` for view-only links, which show no passages.
    on_point: Option<Callback<Option<Point>>>,
    children: Html,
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

#[component]
fn Chart(props: &ChartProps) -> Html {
    let (series, frame, chart) = (&props.series, use_node_ref(), use_node_ref());
    let (width, heading, caption) = (use_width(frame.clone()), series.heading(), series.caption());
    let words: Vec<&str> = series.lines.iter().map(|(word, _)| word.as_str()).collect();
    html! {
        <figure ref={frame}>
            <h2 class="asked">{ sentence(heading.clone()) }{ props.among.clone() }</h2>
            <div class="title">
                <p class="quiet">{ caption.clone() }</p>
                { props.children.clone() }
                <p class="saves">{ export::picture(&words.join(", "), &chart, &heading, &caption) }</p>
            </div>
            <svg class="trend" ref={chart} viewBox={format!("0 0 {width} {HEIGHT}")} role="img" aria-label={heading}>
                if !series.columns.is_empty() {
                    { drawing(props, width) }
                }
            </svg>
        </figure>
    }
}

fn short(text: &str) -> String {
    shorten(text, LABEL_CHARS_MAX)
}

fn drawing(ChartProps { series, point, on_point, .. }: &ChartProps, width: f64) -> Html {
    let [across, up] = [Scale::Even { from_zero: false }, Scale::Even { from_zero: true }];
    let longest = series.lines.iter().map(|(word, _)| short(word).chars().count()).max().unwrap_or_default();
    let right = width - 16.0 - 9.0 * longest as f64;
    let xs = Range::over(across, series.columns.iter().map(|(_, at, _)| *at));
    let ys = Range::over(up, series.lines.iter().flat_map(|(_, rates)| rates.iter().copied()).chain([1.0]));
    let x = |at: f64| LEFT + 12.0 + xs.share(at) * (right - LEFT - 12.0);
    let y = |rate: f64| HEIGHT - BOTTOM - ys.share(rate) * (HEIGHT - TOP - BOTTOM);
    let rows = ys.ticks.iter().map(|tick| grid_line([LEFT, right], y(*tick), label(up, *tick)));
    let every = (series.columns.len() as f64 * 110.0 / (right - LEFT)).ceil().max(1.0) as usize;
    let mut ticks: Vec<(f64, String)> = match series.is_numeric && every > 1 {
        true => xs.ticks.iter().map(|tick| (*tick, label(across, *tick))).collect(),
        false => series.columns.iter().step_by(every).map(|(name, at, _)| (*at, short(name))).collect(),
    };
    // Years may be too close for all their labels.
    ticks.dedup_by(|next, last| {
        series.is_numeric && x(next.0) - x(last.0) < 4.5 * (next.1.len() + last.1.len()) as f64
    });
    // Labels at the ends of the lines replace a legend. They move up to avoid each other.
    let mut ends: Vec<(usize, f64)> = series
        .lines
        .iter()
        .map(|(_, rates)| series.line(rates).last().map_or(0.0, |end| y(end.1)))
        .enumerate()
        .collect();
    ends.sort_by(|one, other| other.1.total_cmp(&one.1));
    let (mut lowest, mut free) = (HEIGHT - BOTTOM, ends.len() as f64);
    let lines = ends.into_iter().map(|(order, end)| {
        let (word, rates) = &series.lines[order];
        let end = end.max(18.0 * free).min(lowest);
        (lowest, free) = (end - 18.0, free - 1.0);
        let path: Vec<String> =
            series.line(rates).iter().map(|(at, rate)| format!("{:.1} {:.1}", x(*at), y(*rate))).collect();
        let mark = ["m-3-3h6v6h-6z", "m-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0", "m0-4l4 7h-8z"][order];
        html! {
            <g class={format!("series-{}", order + 1)}>
                // Values of a field such as author have no order, so no line joins them.
                if series.is_numeric || series.by.is_none() {
                    <path class="line" d={format!("M{}", path.join("L"))} />
                }
                { for series.columns.iter().zip(rates).zip(&series.texts).map(|(((name, at, _), value), texts)| {
                    let this = Some((word.clone(), texts.clone()));
                    let class = classes!("mark", (*point == this).then_some("selected"));
                    let onclick = on_point.as_ref().filter(|_| *value > 0.0).map(|on_point| on_point.reform(move |_: MouseEvent| this.clone()));
                    html! {
                        <g class={onclick.is_some().then_some("clickable")} {onclick}>
                            <title>{ format!("{word}, {name}: {} per million", rate(*value)) }</title>
                            <circle cx={format!("{:.1}", x(*at))} cy={format!("{:.1}", y(*value))} r="10" />
                            <path {class} d={format!("M{:.1} {:.1}{mark}", x(*at), y(*value))} />
                        </g>
                    }
                }) }
                <text x={(right + 10.0).to_string()} y={format!("{:.1}", end + 4.0)}>{ short(word) }</text>
            </g>
        }
    });
    html! {
        <>
            { for rows }
            { for ticks.iter().map(|(at, text)| html! { <text class="axis" x={format!("{:.1}", x(*at))} y={(HEIGHT - 8.0).to_string()}>{ text }</text> }) }
            { for lines }
        </>
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    type Line = (&'static str, fn(u32) -> f64);
    fn by_year(years: u32, lines: &[Line]) -> Series {
        Series {
            by: Some("year".to_owned()),
            left_out: 0,
            is_numeric: true,
            columns: (1900..1900 + years).map(|year| (year.to_string(), f64::from(year), 100.0)).collect(),
            texts: Vec::new(),
            lines: lines
                .iter()
                .map(|(word, rate)| ((*word).to_owned(), (0..years).map(rate).collect()))
                .collect(),
        }
    }

    #[wasm_bindgen_test]
    fn the_heading_names_each_maximum() {
        let lines: [Line; 3] =
            [("never", |_| 0.0), ("peak", |year| f64::from(year == 2)), ("rise", f64::from)];
        assert_eq!(
            by_year(4, &lines).heading(),
            "“peak” is most common in 1902, “rise” in 1903, “never” never occurs"
        );
        assert_eq!(
            by_year(21, &[("peak", |year| f64::from(year == 10))]).heading(),
            "“peak” is most common around 1910"
        );
    }

    #[wasm_bindgen_test]
    fn the_average_of_a_constant_is_that_constant() {
        let series = by_year(30, &[("flat", |_| 7.0)]);
        assert!(series.line(&series.lines[0].1).iter().all(|(_, rate)| (rate - 7.0).abs() < 1e-9));
    }
}
