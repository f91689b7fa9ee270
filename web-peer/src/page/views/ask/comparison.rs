//! The keywords of two corpora, side by side.

use super::figures::{Row, bar, forms, largest, shown, without};
use super::{is_phone, literally};
use crate::page::browser::address;
use crate::page::browser::format::{capitalised, count, plural, rate};
use crate::page::browser::http::use_answer;
use crate::page::charts::multiples::{Kind, Mark, Multiples, Panel};
use crate::page::charts::{Chart, Content, Figure, offer};
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::request::{use_ask, use_options};
use crate::page::state::sentences;
use crate::page::state::word_uses::use_frequencies;
use crate::page::widgets::analysis_form::Length;
use crate::page::widgets::export;
use crate::page::widgets::hiding_form::Hiding;
use crate::page::widgets::markup::naming;
use crate::page::widgets::settings::settings;
use base::ids::JobId;
use measures::{ComparedWord, ComparisonReport};
use questions::Answered;
use questions::mentions::Mentions;
use questions::trend::{Trend, TrendTable};
use std::collections::BTreeMap;
use std::rc::Rc;
use tables::Sheet;
use yew::prelude::*;

/// Words of each text on the page.
const TOP: usize = 25;

/// Bars of each side. A phone shows one side below the other.
const CHARTED: usize = 12;
const CHARTED_ON_PHONES: usize = 6;

/// Where many words are compared, chance makes some differences with less evidence.
const EVIDENCE_MIN: f64 = 15.13;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub a: String,
    pub b: String,
    /// Whether `b` is a frequency list.
    pub is_list: bool,
    /// Of groups, as people call them.
    pub names: [Option<String>; 2],
    /// How the filter has narrowed the sides, which a slide must say too.
    pub remark: Option<String>,
    /// The form that chooses them.
    pub sides: Html,
    /// With the word, and its side: that side's selection, or else its count.
    pub on_word: Callback<(String, String, Option<JobId>)>,
}

#[component]
pub fn Comparison(props: &Props) -> Html {
    let Props { a, b, is_list, names, remark, on_word, .. } = props;
    let folder = use_folder();
    let mut options = use_options("");
    options.common.keep_negations = !options.common.stop_words.is_empty();
    let query = if *is_list {
        // A frequency list has single words.
        options.analysis.length = None;
        options.compare(a, None, Some(b), TOP)
    } else {
        options.compare(a, Some(b), None, TOP)
    };
    let answer = use_ask(Some(query));

    let report = answer.as_deref().and_then(|answer| answer.as_ref().ok()).map(|found| &found.answer);
    let spreads = [use_spread(report, 0, a), use_spread(report, 1, if *is_list { "" } else { b })];
    let on_words = [a, if *is_list { a } else { b }].into_iter().zip(0..).map(|(side, at): (_, usize)| {
        let side = side.clone();
        let job = report.and_then(|report| report.texts[at].job);
        on_word.reform(move |word| (word, side.clone(), job))
    });
    let sides: Vec<Side> =
        spreads.into_iter().zip(on_words).map(|(spread, on_word)| Side { spread, on_word }).collect();

    let has_phrases = options.analysis.length() > 1;
    let mut heading = Html::default();
    let mut tables = Html::default();
    let found = match answer.as_deref() {
        _ if a == b => {
            html! { <p class="hint">{ "Both sides are the same texts. Choose others to compare them with." }</p> }
        }
        Some(Ok(found @ Answered { answer: report, .. })) => {
            tables = html! {
                <>
                    if report.mode != options.common.word_rules() {
                        <p class="quiet">{ sentences::other_rules(report.mode) }</p>
                    }
                    <div class="charts">{ for [0, 1].map(|at| keywords(report, at, has_phrases, names, &folder, &sides[at])) }</div>
                    { forms(found) }{ export::table("keywords", found.add_to_sheet(Sheet::from(report))) }
                </>
            };
            let (title, figure) = chart(report, *is_list, names, remark.as_deref(), &folder, &sides);
            heading = title;
            figure
        }
        _ => without(answer.as_deref()),
    };
    html! {
        <div id="typical-words">
            <div class="first">
                <div class="title">{ heading } if !is_list { <Length /> }</div>
                { found }
            </div>
            if !address::only_watches() {
                { settings("the groups that are compared", props.sides.clone()) }
            }
            { tables }
            <p class="quiet">{ sentences::EVIDENCE }<span class="size">{ sentences::SIZE }</span>{ sentences::FORMULAS }</p>
            <Hiding />
            if !options.common.stop_words.is_empty() {
                <p class="quiet">{ "Negations such as “not” stay visible here." }</p>
            }
        </div>
    }
}

/// The number of a side's texts, and in how many of them each keyword occurs.
type Spread = (u64, BTreeMap<String, u64>);

struct Side {
    spread: Option<Spread>,
    on_word: Callback<String>,
}

/// A keyword that one person repeats says little about the group. `None` for a single text, and until the answer has arrived.
#[hook]
fn use_spread(report: Option<&ComparisonReport>, side: usize, selection: &str) -> Option<Spread> {
    let mut options = use_options("");
    let job = report.and_then(|report| report.texts[side].job);
    let mut words = Vec::new();
    if let Some(report) = report {
        options = options.among(&job.map_or_else(|| selection.to_owned(), |job| job.to_string()));
        // A count has only the texts of its side, which may be those without a hit.
        if job.is_some() {
            options = options.without_mentioning();
        }
        options.common.mode = Some(report.mode);
        options.analysis.regex = false;
        words.extend([&report.typical.a, &report.typical.b][side].iter().map(|word| literally(&word.word)));
    }

    // Rows have no count, and are too many for a figure each. They are grouped by the field that selects them.
    let field =
        selection.split_once(['=', '<', '>']).map(|(field, _)| field.trim_end_matches('!').to_owned());
    let by_field = field.filter(|_| job.is_none() && !words.is_empty());
    let mentions =
        by_field.map(|by| Mentions::new(Trend { words: words.clone(), by: Some(by), group: None }));
    let mentions = use_answer::<Answered<TrendTable>>(
        mentions.map(|it| options.ask(&it).into_path()).unwrap_or_default(),
    );
    let found = use_frequencies(if job.is_some() { words } else { Vec::new() }, &options);

    if let Some(Ok(Answered { answer, .. })) = mentions.as_deref() {
        let all = answer.points.iter().map(|point| point.total).sum();
        let texts = answer.rows.iter().map(|row| (row.word.clone(), row.hits.iter().sum()));
        return (all > 1 && answer.left_out == 0).then(|| (all, texts.collect()));
    }

    let found = found?;
    let table = &found.as_ref().as_ref().ok().filter(|found| found.answer.columns.len() > 1)?.answer;
    let texts = table
        .rows
        .iter()
        .map(|row| (row.word.clone(), row.hits.iter().filter(|hits| **hits > 0).count() as u64));
    Some((table.columns.len() as u64, texts.collect()))
}

/// Returns its heading, and the chart.
fn chart(
    report: &ComparisonReport,
    is_list: bool,
    names: &[Option<String>; 2],
    remark: Option<&str>,
    folder: &Folder,
    sides: &[Side],
) -> (Html, Html) {
    let names =
        [0, 1].map(|side| names[side].clone().unwrap_or_else(|| folder.shorten(&report.texts[side].name)));
    let is_rare = |side: usize, word: &ComparedWord| {
        sides[side].spread.as_ref().is_some_and(|(all, texts)| {
            *all > 5 && texts.get(&literally(&word.word)).is_some_and(|texts| *texts < 3)
        })
    };

    let charted = if is_phone() && !is_list { CHARTED_ON_PHONES } else { CHARTED };
    let panel = |series: usize| {
        let marks =
            [&report.typical.a, &report.typical.b][series].iter().take(charted).zip(series * CHARTED..).map(
                |(word, id)| {
                    let [here, there] = [series, 1 - series].map(|side| rate(word.per_million[side]));
                    let value = word.g2.unwrap_or_default().abs();
                    let detail = format!("{here} against {there} per million");
                    Mark {
                        id,
                        series,
                        label: word.word.clone(),
                        value,
                        detail,
                        is_doubtful: value < EVIDENCE_MIN
                            || is_rare(series, word)
                            || is_list && word.count[1] == 0,
                        ..Mark::default()
                    }
                },
            );
        Panel { title: format!("More frequent in {}", names[series]), marks: marks.collect() }
    };

    let chart = Rc::new(Chart {
        title: format!("What sets {} apart from {}", names[0], names[1]),
        caption: format!(
            "{}The figures are the strength of the evidence (G2). Pale bars may well be chance{}.",
            remark.map(|remark| format!("{remark} ")).unwrap_or_default(),
            if is_list {
                ", or are words that the list lacks"
            } else if sides.iter().all(|side| side.spread.is_some()) {
                ", or come from only one or two texts"
            } else {
                ""
            }
        ),
        content: Content::Multiples(Multiples {
            kind: Kind::Bars,
            legend: Vec::new(),
            panels: (0..if is_list { 1 } else { 2 }).map(panel).collect(),
        }),
    });

    let drawn = chart.clone();
    let on_words = [0, 1].map(|side| sides[side].on_word.clone());
    let on_mark = Callback::from(move |id: usize| {
        if let Some(mark) = drawn.marks().find(|mark| mark.id == id) {
            on_words[mark.series].emit(mark.label.clone());
        }
    });
    let heading = html! { <h2 class="asked">{ naming(&chart.title, &[&names[0], &names[1]]) }</h2> };
    (heading, html! { <><Figure chart={chart.clone()} {on_mark} />{ offer("keyword chart", &chart, "") }</> })
}

fn keywords(
    report: &ComparisonReport,
    side: usize,
    has_phrases: bool,
    names: &[Option<String>; 2],
    folder: &Folder,
    Side { spread, on_word }: &Side,
) -> Html {
    let sides = [&report.typical.a, &report.typical.b];
    let words = sides[side];
    let all_words = || sides.into_iter().flatten();
    let names =
        [side, 1 - side].map(|side| names[side].clone().unwrap_or_else(|| report.texts[side].name.clone()));
    // Bars of both sides can be compared.
    let evidence = largest(all_words().map(|word| word.g2));
    let size = largest(all_words().map(|word| word.log_ratio));
    let row = |word: &ComparedWord| {
        html! {
            <Row key={word.word.clone()} word={word.word.clone()} columns={5 + usize::from(spread.is_some())} formulas={word.formulas.clone()} on_word={on_word.clone()}>
                { for [side, 1 - side].map(|side| html! { <td class="number">{ rate(word.per_million[side]) }</td> }) }
                if let Some((_, texts)) = spread {
                    <td class="number spread">{ texts.get(&literally(&word.word)).map(|texts| count(*texts)) }</td>
                }
                <td class="number">{ shown(word.g2.map(f64::abs)) }{ bar(word.g2, evidence) }</td>
                <td class="number size">{ shown(word.log_ratio.map(f64::abs)) }{ bar(word.log_ratio, size) }</td>
            </Row>
        }
    };

    let entries = sentences::entries(has_phrases);
    let entry = entries.trim_end_matches('s');
    // The most evidence comes first.
    let is_sure = |word: &ComparedWord| word.g2.is_some_and(|g2| g2.abs() >= EVIDENCE_MIN);
    let (sure, unsure) = words.split_at(words.partition_point(is_sure));
    html! {
        <table class="figures">
            <caption>
                { "Keywords of " }<bdi>{ folder.shorten(&names[0]) }</bdi>
                <span class="quiet">{ format!(" {}", plural(report.texts[side].total, entry, entries)) }</span>
            </caption>
            <thead>
                <tr>
                    <th scope="col" rowspan="2">{ capitalised(entry) }</th>
                    <th scope="colgroup" colspan="2" class="number">{ format!("Per million {entries}") }</th>
                    if let Some((all, _)) = spread {
                        <th scope="col" rowspan="2" class="number">{ "Texts" }<small>{ format!("of {}", count(*all)) }</small></th>
                    }
                    <th scope="col" rowspan="2" class="number">{ "Evidence" }</th>
                    <th scope="col" rowspan="2" class="number size">{ "Size" }</th>
                    <td rowspan="2" />
                </tr>
                <tr>
                    { for names.iter().zip(["here", "there"]).map(|(name, side)| html! {
                        <th scope="col" class="number" title={name.clone()}>{ side }</th>
                    }) }
                </tr>
            </thead>
            <tbody>{ for sure.iter().map(row) }</tbody>
            if !unsure.is_empty() {
                <tbody>
                    <tr><th scope="rowgroup" colspan={(6 + usize::from(spread.is_some())).to_string()} class="unsure">{ sentences::UNSURE }</th></tr>
                    { for unsure.iter().map(row) }
                </tbody>
            }
        </table>
    }
}
