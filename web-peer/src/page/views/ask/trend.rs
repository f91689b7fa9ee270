//! Words through years or chapters as lines, and in groups or texts as bars.

use super::concordance::Concordance;
use super::counted::use_counted;
use super::figures::{forms, without};
use super::sides::condition_of_group;
use super::{centre, changes, date_order, tabular};
use crate::page::browser::address;
use crate::page::browser::format::{count, plural, rate, sentence, shorten};
use crate::page::charts::multiples::{self, Kind, Mark, Multiples, Panel};
use crate::page::charts::{Chart, Content, Figure, offer, scale};
use crate::page::state::analysis::use_analysis;
use crate::page::state::basis::{Ids, use_reported_texts};
use crate::page::state::dates::monthly;
use crate::page::state::fields::{Field, Fields, Value};
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::model::Model;
use crate::page::state::plays::{self, PLAY};
use crate::page::state::question::{BY_PART, BY_TEXT, Question};
use crate::page::state::request::{Found, given, use_ask, use_options, use_options_by_part};
use crate::page::state::rows::Selected;
use crate::page::state::selection::Chosen;
use crate::page::widgets::analysis_form::{Division, Length};
use crate::page::widgets::export;
use crate::page::widgets::markup::{menu, quoting};
use crate::page::widgets::settings::settings;
use measures::per_million;
use questions::changes::Changes;
use questions::fields::{FieldName, Scale, positions};
use questions::mentions::{self, Mentions};
use questions::parts::FRONT_MATTER;
use questions::trend::{self, TrendPoint, TrendTable};
use questions::{Analysis, Answered};
use std::collections::BTreeSet;
use std::rc::Rc;
use yew::prelude::*;

/// More lines are hard to tell apart, so each word then gets a chart of its own.
const LINES_MAX: usize = 4;
const GROUPS_MAX: usize = 12;
/// They fit on a screen. The table has all.
const BARS_MAX: usize = 15;

/// Of an average word with its space.
const WORD_BYTES: u64 = 6;

/// With fewer years or parts, lines join the points instead of averaging them.
const AVERAGED_YEARS_MIN: usize = 12;
const AVERAGED_PARTS_MIN: usize = 51;

const HINT: &str = "Type words or names into the search field, with commas between them: sail, steam. Several words can be one \
    line: war = battle|army|fight*.";

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub words: String,
    pub by: String,
    pub group: String,
    pub is_share: Option<bool>,
    pub texts: String,
    pub fields: Fields,
    /// `None` until the relay has said which they are.
    pub selected: Option<Ids>,
    /// Says which texts, if not all.
    pub among: Html,
    pub remarks: Html,
    pub on_ask: Callback<Question>,
}

/// The axis and the groups that are drawn for the selected texts.
pub fn axes(model: &Model, [by, group]: [&str; 2], texts: &str, selected: Option<&Ids>) -> [String; 2] {
    if selected.is_some_and(|ids| ids.len() == 1) && !address::hides_texts() {
        return [BY_PART, ""].map(String::from);
    }

    // Dates always get a period. Side by side, they would hide how far apart they are.
    let fields = model.fields_of_texts();
    let chosen = Chosen::read(texts, &fields);
    let by_period = |field: &Field| {
        // Of rows, the page knows only whether the filter admits their date.
        let clause = chosen.clauses().iter().find(|clause| clause.field.name == field.name);
        let texts_with = |value: &Value| {
            let singles =
                value.texts.iter().filter(|id| selected.is_none_or(|it| it.singles.contains(id))).count();
            let has_rows =
                selected.is_none_or(|it| it.rows() > 0) && clause.is_none_or(|clause| clause.admits(value));
            singles + if has_rows { value.rows } else { 0 }
        };
        let dates = field.dates.as_ref()?;
        let values = field.every().iter().map(|value| (value, texts_with(value)));
        let values: Vec<(&Value, usize)> = values.filter(|(_, texts)| *texts > 0).collect();
        let count = values.iter().map(|(_, texts)| texts).sum::<usize>();
        Some(dates.timeline(&field.name, &values, count.min(selected.map_or(usize::MAX, |it| it.len()))))
    };
    // By text, a table would be one bar.
    let has_rows = selected.map_or_else(|| model.rows(), |selected| selected.rows()) > 0;
    let first_grouping = || fields.iter().find(|field| has_rows && !field.groupings().is_empty());
    let is_default = by.is_empty() && group.is_empty();
    let by = match by {
        "" => timeline(&fields, model.number_of_texts())
            .or_else(first_grouping)
            .map(|field| by_period(field).unwrap_or_else(|| field.name.clone())),
        _ => fields.iter().find(|field| field.name == by).and_then(by_period).or_else(|| given(by)),
    };
    let by = by.unwrap_or_else(|| BY_TEXT.to_owned());
    let group = if is_default && plays::mixes_acts(&fields, &by, &chosen) { PLAY } else { group };
    [by.as_str(), if group == by { "" } else { group }].map(String::from)
}

/// Whether the share of texts is drawn. Unless the user has chosen, it is for short texts that are grouped by a field.
pub fn shows_share(model: &Model, by: &str, chosen: Option<bool>) -> bool {
    let are_short = || {
        let texts = model.texts();
        trend::are_short(model.number_of_texts(), texts.iter().map(|text| text.bytes / WORD_BYTES).sum())
    };
    ![BY_PART, BY_TEXT].contains(&by) && chosen.unwrap_or_else(are_short)
}

#[component]
pub fn Trend(props: &Props) -> Html {
    let Props { model, words, by, group, texts, selected, among, .. } = props;
    let axes =
        use_memo((by.clone(), group.clone(), texts.clone(), selected.clone(), model.texts_changed), |_| {
            axes(model, [by, group], texts, selected.as_ref())
        });
    let [by, group] = axes.each_ref().map(String::as_str);
    let is_share = shows_share(model, by, props.is_share);
    let is_divided = by == BY_PART;
    let by = if [BY_PART, BY_TEXT].contains(&by) { "" } else { by };
    let folder = use_folder();

    // The axis depends on the fields of the tables, and on the user if its dates are ambiguous.
    let order_question = order_question(props, by);
    let is_waiting = model.has_tables() && model.summary.is_none() || order_question.is_some();

    // Without a search, the chart shows the words that have changed most.
    let is_overview = words.is_empty();
    let mixes_acts = is_overview && plays::mixes_acts(&props.fields, by, &Chosen::read(texts, &props.fields));
    let has_changes = is_overview && !is_waiting && !mixes_acts && is_ordered(&props.fields, by);
    let whole_texts = use_options(texts);
    let changes = use_ask(has_changes.then_some(whole_texts.ask(&Changes::by(by))));
    let changed = changes.as_deref().and_then(|changes| changes.as_ref().ok()).map(|found| &found.answer);
    let words = &changed.map_or_else(|| words.clone(), changes::leading_words);

    let mut options = use_options_by_part(texts, is_divided);
    if is_overview {
        options.analysis.regex = false;
    } else {
        options = options.with_matches();
    }
    let question = trend::Trend { words: vec![words.clone()], by: given(by), group: given(group) };
    let query = || {
        if is_share { options.ask(&Mentions::new(question.clone())).into() } else { options.ask(&question) }
    };
    let path = query().into_path();
    let answer = use_ask(given(words).filter(|_| !is_waiting).map(|_| query()));
    let counted = use_counted(answer.as_deref().and_then(|answer| answer.as_ref().ok()), texts);

    let drawn = use_memo(answer.clone(), |answer| {
        let points = &answer.as_deref()?.as_ref().ok()?.answer.points;
        let ids = points.iter().flat_map(|point| &point.documents).map(|id| id.parse().ok());
        let ids = ids.collect::<Option<BTreeSet<_>>>().filter(|_| !is_divided)?;
        ids.iter().all(|id| model.table_of(*id).is_none()).then(|| Rc::new(Selected::from(ids)))
    });
    use_reported_texts((*drawn).clone());

    let clicked = use_state_eq(|| (String::new(), None));
    use_effect_with(clicked.1, |point| _ = point.map(|_| centre("#point")));
    let is_smooth = use_state(|| true);
    let chart = use_memo((answer.clone(), changes.clone(), *is_smooth), |(answer, _, is_smooth)| {
        // An average would flatten a peak.
        let has_peaks = changed.is_some_and(changes::has_peaks);
        let mut chart =
            chart(&answer.as_deref()?.as_ref().ok()?.answer, *is_smooth && !has_peaks, is_share, &folder);
        // Which of several dates is drawn is often the page's guess.
        let has_several = props.fields.iter().filter(|field| field.dates.is_some()).count() > 1;
        if let Some(axis) = field_of_axis(&props.fields, by).filter(|it| has_several && it.dates.is_some()) {
            chart.caption += &format!(" The dates are from “{}”.", axis.name);
        }
        if let Some(changed) = changed {
            chart.title = sentence(changed.headline.clone());
        }
        Some(Rc::new(chart))
    });

    // The heading keeps its space while the next answer loads, or the settings would jump under the pointer.
    let last = use_mut_ref(|| None);
    last.replace_with(|last| (*chart).clone().or(last.take()));

    let on_search = props.on_ask.reform({
        let [by, group, texts] = [&props.by, &props.group, texts].map(String::clone);
        let is_share = props.is_share;
        move |words| Question::Trend {
            words,
            by: by.clone(),
            group: group.clone(),
            is_share,
            texts: texts.clone(),
        }
    });
    let analysis = use_analysis();
    let on_words = on_search.reform(move |words| {
        analysis.set(Analysis { forms: None, lemmas: None, ..(*analysis).clone() });
        words
    });

    let selected = clicked.1.filter(|_| clicked.0 == path);
    let on_point =
        (!address::hides_texts()).then(|| Callback::from(move |id| clicked.set((path.clone(), id))));
    let is_averaged = |lines: &Multiples| matches!(lines.kind, Kind::Lines { smoothing: Some(_), .. });
    let may_smooth =
        !*is_smooth || (*chart).as_ref().and_then(|chart| chart.multiples()).is_some_and(is_averaged);
    let controls = html! {
        <>
            { menus(props, by, group, is_divided) }
            if !by.is_empty() {
                { unit_menu(props, is_share) }
            }
            if may_smooth {
                <label class="pair"><input type="checkbox" checked={*is_smooth} onchange={let smooth = is_smooth.clone(); move |_| smooth.set(!*smooth)} />{ "Smooth" }</label>
            }
        </>
    };

    let is_asking = order_question.is_some();
    let first = match (&*chart, changes.as_deref()) {
        _ if let Some(question) = order_question => question,
        (Some(chart), _) => {
            html! { <Figure chart={chart.clone()} {selected} on_mark={on_point.as_ref().map(|it| it.reform(Some))} /> }
        }
        _ if is_overview && !has_changes && !is_waiting => html! {
            <>
                <p class="hint">{ HINT }</p>
                if mixes_acts {
                    <p class="quiet">{ "Choose one play in the filter to see which words change from act to act." }</p>
                }
            </>
        },
        (_, Some(Ok(_))) if words.is_empty() => html! { <p class="hint">{ HINT }</p> },
        (_, Some(Err(why))) => {
            html! { <><p class="hint">{ HINT }</p><p class="quiet">{ format!("The words that change are not shown: {why}.") }</p></> }
        }
        _ => without(answer.as_deref()),
    };
    let is_awaited = !is_asking
        && chart.is_none()
        && answer.is_none()
        && (!words.is_empty() || has_changes && changes.is_none());
    html! {
        <div id="trend">
            <div class="title">
                if let Some(last) = last.borrow().as_ref().filter(|_| chart.is_some() || is_awaited) {
                    <h2 class={classes!("asked", chart.is_none().then_some("stale"))}>{ quoting(&last.title) }{ among.clone() }</h2>
                } else if let Some(changed) = changed.filter(|_| words.is_empty()) {
                    <h2 class="asked">{ &changed.headline }{ among.clone() }</h2>
                }
                if has_changes {
                    <Length />
                }
            </div>
            <div class={is_awaited.then_some("first")}>{ first }</div>
            { props.remarks.clone() }
            { settings(&settings_in_words(by, group, is_divided, is_share), controls) }
            if let Some(changed) = changed {
                { changes::lists(changed, &on_search) }
            }
            if let (Some(Ok(found)), Some(chart)) = (answer.as_deref(), &*chart) {
                { counted.warnings() }
                { offer("trend chart", chart, &shorten(&counted.sentence(), 260)) }
                { counted.ticks(&on_words).unwrap_or_else(|| forms(found)) }
                if chart.title.contains("no clear") {
                    <p class="quiet">{ "“No clear” means that chance, a few texts, copies or the texts’ lengths could explain the differences." }</p>
                }
                if by.is_empty() && !is_divided && !address::only_watches() {
                    <p class="quiet">{ "Select one text to see its chapters, or enter years in the list of texts to see a timeline." }</p>
                }
                { on_point.map(|on_point| passages(props, &found.answer, chart, selected, &on_point)) }
                <Figures answer={answer.clone()} counted={counted.sentence()} {is_share} />
            }
        </div>
    }
}

/// The question about the order of day and month, if the axis has ambiguous dates and states none.
fn order_question(props: &Props, by: &str) -> Option<Html> {
    let is_stated =
        FieldName::parse(by, &|name| props.fields.iter().any(|it| it.name == name)).order.is_some();
    let field = field_of_axis(&props.fields, by).filter(|field| field.is_ambiguous() && !is_stated)?;

    let asked = [&props.words, &field.name, &props.group, &props.texts].map(String::clone);
    let is_share = props.is_share;
    let on_choose = props.on_ask.reform(move |order| {
        let [words, name, group, texts] = asked.clone();
        Question::Trend { words, by: monthly(&name, order), group, is_share, texts }
    });
    Some(date_order::question(field, None, &on_choose))
}

/// Whether the steps of an axis follow each other, so that words can rise and fall along it.
fn is_ordered(fields: &[Field], by: &str) -> bool {
    field_of_axis(fields, by).is_some_and(|field| field.dates.is_some() || field.is_numeric())
}

fn field_of_axis<'a>(fields: &'a [Field], by: &str) -> Option<&'a Field> {
    let name = FieldName::parse(by, &|name| fields.iter().any(|field| field.name == name)).name;
    fields.iter().find(|field| field.name == by || field.name == name && field.dates.is_some())
}

/// `by month, split by author, share of texts`.
fn settings_in_words(by: &str, group: &str, is_divided: bool, is_share: bool) -> String {
    let mut words = match by.rsplit(':').next() {
        _ if is_divided => "by part".to_owned(),
        None | Some("") => "by text".to_owned(),
        Some(step) => format!("by {}", step.to_lowercase()),
    };
    if !group.is_empty() {
        words += &format!(", split by {}", group.to_lowercase());
    }
    words + if is_share { ", share of texts" } else { ", uses per million" }
}

#[derive(PartialEq, Properties)]
struct FiguresProps {
    counted: String,
    is_share: bool,
    answer: Option<Found<TrendTable>>,
}

/// A component, so that a large table is not built again at each event of the cluster.
#[component]
fn Figures(props: &FiguresProps) -> Html {
    let Some(Ok(Answered { answer, .. })) = props.answer.as_deref() else { return Html::default() };
    let long_form = if props.is_share { mentions::long_form } else { TrendTable::long_form };
    html! { <details><summary>{ "As a table" }</summary>{ tabular::view(&long_form(answer, false)) }{ export::noted_table("trend table", &props.counted, long_form(answer, true)) }</details> }
}

fn unit_menu(props: &Props, is_share: bool) -> Html {
    let asked = [&props.words, &props.by, &props.group, &props.texts].map(String::clone);
    let choose = props.on_ask.reform(move |value: String| {
        let [words, by, group, texts] = asked.clone();
        Question::Trend { words, by, group, is_share: value.parse().ok(), texts }
    });
    let units =
        [["false", "uses per million"], ["true", "share of texts"]].map(|unit| unit.map(String::from));
    menu("trend-unit", "As", units.into(), &is_share.to_string(), choose)
}

fn menus(props: &Props, by: &str, group: &str, is_divided: bool) -> Html {
    if is_divided {
        return html! { <Division /> };
    }
    let ask = |changed: usize| {
        let [words, texts] = [&props.words, &props.texts].map(String::clone);
        let is_share = props.is_share;
        let mut values = [&props.by, &props.group].map(String::clone);
        // Without an axis of its own, the question would get the default groups again.
        if props.group.is_empty() && !group.is_empty() {
            values[0] = by.to_owned();
        }
        props.on_ask.reform(move |value| {
            let mut values = values.clone();
            values[changed] = value;
            let [by, group] = values;
            Question::Trend { words: words.clone(), by, group, is_share, texts: texts.clone() }
        })
    };

    // The period of dates has its own buttons.
    let (axis, period) = by.rsplit_once(':').unwrap_or((by, ""));
    let dates = field_of_axis(&props.fields, by).and_then(|field| field.dates.as_ref());
    let axis = if dates.is_some() { axis } else { by };
    let periods = dates.iter().flat_map(|dates| dates.period_names()).map(|name| {
        let by = format!("{axis}:{name}");
        html! { <button id={format!("period-{name}")} aria-pressed={(name == period).to_string()} onclick={ask(0).reform(move |_| by.clone())}>{ name }</button> }
    });

    let mut axes = vec![[BY_TEXT, "text"].map(String::from)];
    let mut groups = vec![["", "nothing"].map(String::from)];
    for field in props.fields.iter() {
        match &field.dates {
            Some(dates) => axes.extend(dates.readings(&field.name)),
            None => axes.extend(field.groupings()),
        }
        if field.name != axis && (2..=GROUPS_MAX).contains(&field.values.len()) {
            groups.extend(field.groupings());
        }
    }
    html! {
        <>
            { menu("trend-by", "By", axes.clone(), chosen_axis(&axes, axis), ask(0)) }
            if dates.is_some() {
                <span class="periods" role="group" aria-label="Period">{ for periods }</span>
            }
            { (groups.len() > 1).then(|| menu("trend-group", "Split by", groups, group, ask(1))) }
        </>
    }
}

/// The entry of the menu for an axis. That of another reading of dates has a period too.
fn chosen_axis<'a>(axes: &'a [[String; 2]], axis: &str) -> &'a str {
    let is_it = |by: &&String| {
        *by == axis || by.rsplit_once(':').is_some_and(|(reading, _)| reading == axis && axis.contains(':'))
    };
    axes.iter().map(|[by, _]| by).find(is_it).map_or(BY_TEXT, String::as_str)
}

/// The concordance of the selected point, and a menu of all points with hits for those who cannot click one.
fn passages(
    props: &Props,
    table: &TrendTable,
    chart: &Chart,
    selected: Option<usize>,
    on_point: &Callback<Option<usize>>,
) -> Html {
    let marks = chart.marks().filter(|mark| mark.value > 0.0);
    let options = [["", "Click the chart, or choose here"].map(String::from)]
        .into_iter()
        .chain(marks.map(|mark| [mark.id.to_string(), mark.detail.clone()]));
    let chosen = selected.map(|id| id.to_string()).unwrap_or_default();
    let point = selected.and_then(|id| {
        Some((table.rows.get(id.checked_div(table.points.len())?)?, &table.points[id % table.points.len()]))
    });
    html! {
        <div id="point">
            { menu("trend-point", "Passages", options.collect(), &chosen, on_point.reform(|id: String| id.parse().ok())) }
            if let Some((row, point)) = point {
                if let Some(texts) = texts_of(props, table, point) {
                    <Concordance model={props.model.clone()} phrase={row.pattern.clone()} {texts} is_detail=true />
                } else {
                    <p class="hint">{ "To read the passages of a point, select these rows by their fields." }</p>
                }
            }
        </div>
    }
}

/// The selection of a point's texts. A table stands for its rows, so conditions have to select those.
fn texts_of(
    Props { model, texts, fields, .. }: &Props,
    table: &TrendTable,
    point: &TrendPoint,
) -> Option<String> {
    let is_table =
        |id: &String| id.parse().is_ok_and(|id| model.table_of(id).is_some_and(|table| table.id == id));
    let has_whole_tables = table.by.is_none() && table.group.is_none() && texts.is_empty();
    if has_whole_tables || !point.documents.iter().any(is_table) {
        return Some(point.documents.join(","));
    }

    let condition = |by: &str, value: &str| condition_of_group(fields, by, value);
    let mut conditions = vec![condition(table.by.as_ref()?, &table.steps[point.step])];
    conditions.extend(
        table.group.as_ref().zip(table.groups.get(point.group)).map(|(by, value)| condition(by, value)),
    );
    Chosen::read(texts, fields).and(&conditions.join(" & "))
}

/// The field that orders texts in time: one of dates, `year`, or else any field of numbers, if most texts have it.
fn timeline(fields: &[Field], stored: usize) -> Option<&Field> {
    let is_usual = |field: &&Field| 2 * field.texts() >= stored;
    if let Some(dates) = fields.iter().filter(is_usual).find(|field| field.dates.is_some()) {
        return Some(dates);
    }

    let is_year = |field: &Field| field.name.eq_ignore_ascii_case("year");
    let numeric =
        fields.iter().filter(is_usual).filter(|field| field.choices().next().is_some()).filter(|field| {
            let mut values = field.every().iter().map(|value| value.label.as_str());
            if is_year(field) {
                values.all(|value| field.scale.quantity(value).is_some())
            } else {
                matches!(field.scale, Scale::Calendar(_)) && field.is_numeric() || positions(values).is_some()
            }
        });
    numeric.min_by_key(|field| !is_year(field))
}

fn chart(table: &TrendTable, is_smooth: bool, is_share: bool, folder: &Folder) -> Chart {
    let TrendTable { by, steps, groups, points, rows, ordered, .. } = table;
    let axis = by.as_ref().and_then(|_| positions(steps.iter().map(String::as_str)));
    let smoothing = match &axis {
        Some(axis) => (axis.len() >= AVERAGED_YEARS_MIN).then(|| (axis[axis.len() - 1] - axis[0]) / 30.0),
        None => (steps.len() >= AVERAGED_PARTS_MIN).then(|| steps.len() as f64 / 80.0),
    };
    // Rounded, so that a slightly shorter period leaves the lines as they are.
    let smoothing = smoothing.filter(|_| is_smooth).map(scale::step);
    let kind = if *ordered && steps.len() > 2 {
        Kind::Lines { is_numeric: axis.is_some(), smoothing }
    } else {
        Kind::Bars
    };

    let panels = rows.iter().enumerate().map(|(index, row)| {
        let marks = points.iter().zip(&row.hits).zip(index * points.len()..).map(|((point, hits), id)| {
            let label = folder.shorten(&steps[point.step]);
            let (value, figures) = if is_share {
                let value = mentions::percent(*hits, point.total);
                (
                    value,
                    format!(
                        "{} of {}, {} %",
                        count(*hits),
                        plural(point.total, "text", "texts"),
                        rate(value)
                    ),
                )
            } else {
                let value = per_million(*hits, point.total);
                (value, format!("{}, {} per million", plural(*hits, "use", "uses"), rate(value)))
            };
            let group = groups.get(point.group).map(|group| format!(", {group}")).unwrap_or_default();
            Mark {
                id,
                series: if groups.is_empty() { index } else { point.group },
                at: axis.as_ref().map_or(point.step as f64, |axis| axis[point.step]),
                weight: point.total as f64,
                value,
                detail: format!("{} in {label}{group}: {figures}", row.word),
                label,
                is_share,
                is_doubtful: false,
            }
        });
        // A period without texts keeps its place on the axis, but has no rate.
        let mut marks: Vec<Mark> = marks.skip(front_parts(table)).filter(|mark| mark.weight > 0.0).collect();
        if !ordered {
            marks.sort_by(|one, other| other.value.total_cmp(&one.value));
            marks.truncate(BARS_MAX);
        }
        Panel { title: if rows.len() > 1 { row.word.clone() } else { String::new() }, marks }
    });
    let mut panels = panels.collect::<Vec<_>>();
    let mut legend = groups.clone();
    if kind != Kind::Bars && groups.is_empty() && rows.len() <= LINES_MAX {
        panels = vec![Panel {
            title: String::new(),
            marks: panels.into_iter().flat_map(|panel| panel.marks).collect(),
        }];
        legend = rows.iter().map(|row| row.word.clone()).collect();
    }

    Chart {
        title: sentence(folder.retitle(title(table))),
        caption: caption(table, kind, is_share, &panels),
        content: Content::Multiples(Multiples { kind, legend, panels }),
    }
}

fn title(table: &TrendTable) -> String {
    if table.rows.len() <= LINES_MAX {
        return table.headline.clone();
    }
    let words: Vec<&str> = table.rows.iter().map(|row| &*row.word).collect();
    format!("Frequency of {}", shorten(&words.join(", "), 80))
}

/// The number of parts before the text itself. One hit on a title page or in a cast list would be the highest rate.
fn front_parts(TrendTable { by, ordered, steps, points, .. }: &TrendTable) -> usize {
    let mut sizes: Vec<u64> = points.iter().map(|point| point.total).collect();
    let Some(median) = sizes.len().checked_sub(1).map(|last| *sizes.select_nth_unstable(last.div_ceil(2)).1)
    else {
        return 0;
    };
    let is_front = |point: &&TrendPoint| {
        let is_tiny = *ordered && by.is_none() && 10 * point.total < median;
        50 * point.total < sizes.iter().sum() && (is_tiny || steps[point.step] == FRONT_MATTER)
    };
    points.iter().take_while(is_front).count()
}

fn caption(table: &TrendTable, kind: Kind, is_share: bool, panels: &[Panel]) -> String {
    let TrendTable { by, points, ordered, .. } = table;
    let remarks = [
        Some(format!(
            "{}, by {}.",
            if is_share { "Percentage of the texts that mention it" } else { "Uses per million words" },
            by.as_deref()
                .and_then(|by| by.rsplit(':').next())
                .unwrap_or(if *ordered { "part of the text" } else { "text" })
                .to_lowercase()
        )),
        match kind {
            Kind::Lines { smoothing: Some(width), .. } => {
                Some(format!("Points are exact, and lines are weighted moving averages (bandwidth {width})."))
            }
            _ => None,
        },
        (kind != Kind::Bars && multiples::shared_top(panels).is_none())
            .then(|| "Each chart has its own scale.".to_owned()),
        (!ordered && points.len() > BARS_MAX)
            .then(|| format!("The highest {BARS_MAX} of {}.", count(points.len() as u64))),
        (front_parts(table) > 0)
            .then(|| "The front matter, or a very short first part, is not shown.".to_owned()),
        (table.left_out > 0)
            .then(|| format!("Left out: {} without words or without the field.", count(table.left_out))),
    ];
    remarks.into_iter().flatten().collect::<Vec<_>>().join(" ")
}
