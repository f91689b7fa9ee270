//! The keywords of two corpora, side by side.

use super::super::answer::{parameters, use_answer};
use super::super::export;
use super::super::folder::{Folder, use_folder};
use super::super::format::{plural, rate, shorten};
use super::super::hiding::{Hiding, use_hidden};
use super::super::rules::use_mode;
use super::super::text;
use super::figures::{Row, bar, largest, shown, without};
use measures::{ComparedWord, ComparisonReport};
use tables::Sheet;
use yew::prelude::*;

/// Words of each text on the page.
const TOP: &str = "25";

const HEADING_CHARS_MAX: usize = 14;

/// Where many words are compared, chance makes some differences with less evidence.
const EVIDENCE_MIN: f64 = 15.13;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub a: String,
    pub b: String,
    /// Of groups, as people call them.
    pub names: [Option<String>; 2],
    pub on_word: Callback<String>,
}

#[component]
pub fn Typical(props: &Props) -> Html {
    let Props { a, b, names, on_word } = props;
    let folder = use_folder();
    let (mode, [stop_words, without_these]) = (use_mode(), use_hidden().parameters());
    let asked = [
        ("a", a.as_str()),
        ("b", b),
        ("mode", mode.as_str()),
        ("top", TOP),
        ("stop_words", &stop_words),
        ("without", &without_these),
    ];
    let answer = use_answer::<ComparisonReport>(format!("compare?{}", parameters(&asked)));
    let found = match answer.as_deref() {
        _ if a == b => {
            html! { <p class="hint">{ "Both sides are the same texts. Choose others to compare them with." }</p> }
        }
        Some(Ok(report)) => html! {
            <>
                if report.mode != *mode {
                    <p class="quiet">{ text::other_rules(report.mode) }</p>
                }
                { sides(report, names, &folder, on_word) }
            </>
        },
        _ => without(answer.as_deref()),
    };
    html! {
        <div id="typical-words">
            <p class="quiet">{ text::EVIDENCE }<span class="size">{ text::SIZE }</span>{ text::FORMULAS }</p>
            <Hiding />
            { found }
        </div>
    }
}

fn sides(
    report: &ComparisonReport,
    names: &[Option<String>; 2],
    folder: &Folder,
    on_word: &Callback<String>,
) -> Html {
    let export = export::table("keywords", Sheet::from(report));
    html! {
        <>
            <div class="charts">{ for [0, 1].map(|side| keywords(report, side, names, folder, on_word)) }</div>
            <p class="saves">{ export }</p>
        </>
    }
}

fn keywords(
    report: &ComparisonReport,
    side: usize,
    names: &[Option<String>; 2],
    folder: &Folder,
    on_word: &Callback<String>,
) -> Html {
    let sides = [&report.typical.a, &report.typical.b];
    let (words, all_words) = (sides[side], || sides.into_iter().flatten());
    let names =
        [side, 1 - side].map(|side| names[side].clone().unwrap_or_else(|| report.texts[side].name.clone()));
    // Bars of both sides can be compared.
    let evidence = largest(all_words().map(|word| word.g2));
    let size = largest(all_words().map(|word| word.log_ratio));
    let row = |word: &ComparedWord| {
        html! {
            <Row key={word.word.clone()} word={word.word.clone()} columns=5 formulas={word.formulas.clone()} on_word={on_word.clone()}>
                { for [side, 1 - side].map(|side| html! { <td class="number">{ rate(word.per_million[side]) }</td> }) }
                <td class="number">{ shown(word.g2.map(f64::abs)) }{ bar(word.g2, evidence) }</td>
                <td class="number size">{ shown(word.log_ratio.map(f64::abs)) }{ bar(word.log_ratio, size) }</td>
            </Row>
        }
    };
    // The most evidence comes first.
    let is_sure = |word: &ComparedWord| word.g2.is_some_and(|g2| g2.abs() >= EVIDENCE_MIN);
    let (sure, unsure) = words.split_at(words.partition_point(is_sure));
    html! {
        <table class="figures">
            <caption>
                { "Keywords of " }<bdi>{ names[0].clone() }</bdi>
                <span class="quiet">{ format!(" {}", plural(report.texts[side].total, "word", "words")) }</span>
            </caption>
            <thead>
                <tr>
                    <th scope="col" rowspan="2">{ "Word" }</th>
                    <th scope="colgroup" colspan="2" class="number">{ "Per million words" }</th>
                    <th scope="col" rowspan="2" class="number">{ "Evidence" }</th>
                    <th scope="col" rowspan="2" class="number size">{ "Size" }</th>
                    <td rowspan="2" />
                </tr>
                <tr>
                    { for names.iter().map(|name| html! {
                        <th scope="col" class="number" title={name.clone()}><bdi>{ shorten(&folder.shorten(name), HEADING_CHARS_MAX) }</bdi></th>
                    }) }
                </tr>
            </thead>
            <tbody>{ for sure.iter().map(row) }</tbody>
            if !unsure.is_empty() {
                <tbody>
                    <tr><th scope="rowgroup" colspan="6" class="unsure">{ text::UNSURE }</th></tr>
                    { for unsure.iter().map(row) }
                </tbody>
            }
        </table>
    }
}
