//! Vocabulary richness: a table by text, and a Zipf plot.

use super::figures::{Row, shown, without};
use crate::page::browser::format::{count, plural};
use crate::page::charts::plot::{Axis, Plot, Style};
use crate::page::charts::scale::Scale;
use crate::page::charts::{Chart, Content, Drawing, offer};
use crate::page::state::folder::{Folder, use_folder};
use crate::page::state::question::WINDOWS;
use crate::page::state::request::{use_ask, use_options};
use crate::page::state::sentences;
use crate::page::state::top_words::WordCount;
use crate::page::widgets::bar_table::bar_table;
use crate::page::widgets::export;
use crate::page::widgets::markup::{headings, numbers, value_of};
use crate::page::widgets::settings::settings;
use questions::Answer as _;
use questions::variety::{self, VarietyList, VarietyView, ZipfView};
use tables::Sheet;
use yew::prelude::*;

/// The bars at each end of the ranking. Together they fit on a screen.
const EXTREMES: usize = 6;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub window: u32,
    pub texts: String,
    /// Says which texts, if not all.
    pub among: Html,
    pub on_window: Callback<u32>,
}

#[component]
pub fn Variety(props: &Props) -> Html {
    let Props { window, texts, among, on_window } = props;
    let folder = use_folder();
    let options = use_options(texts);
    let answer = use_ask(Some(options.ask(&variety::Variety { window: u64::from(*window) })));

    let choose = on_window.filter_reform(|event: Event| value_of(&event).parse().ok());
    let menu = html! {
        <label class="pair">
            { "Window" }
            <select onchange={move |event| _ = choose.emit(event)}>
                { for WINDOWS.iter().map(|words| html! {
                    <option value={words.to_string()} selected={words == window}>{ plural(u64::from(*words), "word", "words") }</option>
                }) }
            </select>
        </label>
    };

    let found = answer.as_deref().and_then(|answer| answer.as_ref().ok()).map(|found| &found.answer);
    html! {
        <div id="variety">
            <h2 class="asked">{ "Vocabulary richness" }{ among.clone() }</h2>
            if let Some(list) = found {
                <div class="charts">{ ranking(list, *window, &folder) }{ zipf_plot(&list.zipf) }</div>
            } else {
                { without(answer.as_deref()) }
            }
            { settings(&format!("windows of {}", plural(u64::from(*window), "word", "words")), menu) }
            { found.map(|list| table(list, &folder)) }
        </div>
    }
}

/// A bar for each text, if there are about as many as in a class.
fn ranking(VarietyList { texts, .. }: &VarietyList, window: u32, folder: &Folder) -> Html {
    if !(2..=40).contains(&texts.len()) {
        return Html::default();
    }

    let are_long = texts.iter().all(|text| text.moving_ttr.is_some());
    let bar = |text: &VarietyView| WordCount {
        label: folder.shorten(&text.name),
        value: text
            .moving_ttr
            .filter(|_| are_long)
            .map_or(text.different, |ttr| (ttr * f64::from(window)).round() as u64),
    };
    let mut bars: Vec<WordCount> = texts.iter().map(bar).collect();
    bars.sort_by_key(|bar| std::cmp::Reverse(bar.value));

    let title = if are_long {
        format!("Different words in every {window} words")
    } else {
        "Different words. Longer texts have more".to_owned()
    };
    let chart = Chart::of_rows(&title, "Number of different words.", bars.iter().map(Into::into).collect());

    let mut remark = Html::default();
    if bars.len() > 2 * EXTREMES {
        remark = html! { <p class="quiet">{ format!("The {EXTREMES} highest and the {EXTREMES} lowest. The table has all {}.", bars.len()) }</p> };
        bars.drain(EXTREMES..bars.len() - EXTREMES);
    }
    html! { <div id="richest"><h3>{ title }</h3>{ bar_table("Different words", &bars, None) }{ remark }{ offer("bar chart", &chart, "") }</div> }
}

fn table(list: &VarietyList, folder: &Folder) -> Html {
    let VarietyList { texts, together, .. } = list;
    let row = |text: &VarietyView| {
        html! {
            <Row key={text.document.clone()} word={folder.shorten(&text.name)} columns=7 formulas={text.formulas.clone()}>
                { numbers(&[text.total, text.different, text.once].map(count)) }
                { numbers(&[Some(text.ttr), text.standardised_ttr, text.moving_ttr].map(shown)) }
            </Row>
        }
    };
    let export = export::table("vocabulary richness", list.sheet());
    html! {
        <div>
            <div class="scroll" tabindex="0" role="region" aria-label="Vocabulary richness, text by text">
                <table class="figures">
                    <thead><tr>{ headings(&["Text"], &["Words", "Different", "Once", "TTR", "Standardised TTR", "Moving TTR"]) }<td /></tr></thead>
                    <tbody>{ for texts.iter().map(row) }</tbody>
                    if texts.len() > 1 {
                        <tfoot>
                            <tr>
                                <th scope="row">{ "Together" }</th>
                                { numbers(&[count(together.total), count(together.different), count(together.once), shown(Some(together.ttr))]) }
                                <td colspan="3" />
                            </tr>
                        </tfoot>
                    }
                </table>
            </div>
            <p class="quiet">{ sentences::VARIETY }</p>{ export }
        </div>
    }
}

/// Ranks and counts on logarithmic axes, where most texts come near a straight line.
fn zipf_plot(ZipfView { slope, points, formula }: &ZipfView) -> Html {
    let (Some([_, most]), Some([last, _])) = (points.first().copied(), points.last().copied()) else {
        return Html::default();
    };

    // The word of rank 2 comes half as often as the first, that of rank 3 a third as often.
    let end = last.min(most).max(1) as f64;
    let plot = Plot {
        x: Axis { label: "rank of the word".into(), scale: Scale::Logarithmic },
        y: Axis { label: "times".into(), scale: Scale::Logarithmic },
        points: points.iter().map(|[rank, times]| (*rank as f64, *times as f64)).collect(),
        style: Style::Scatter,
        reference: Some([(1.0, most as f64), (end, most as f64 / end)]),
    };
    let chart = Chart::new("Frequency of words, by rank", "", Content::Plot(plot));

    let row = |point: &[u64; 2]| html! { <tr>{ numbers(&point.map(count)) }</tr> };
    let sheet = Sheet {
        name: "ranks",
        head: vec!["rank", "times"],
        rows: points.iter().map(|[rank, times]| vec![(*rank).into(), (*times).into()]).collect(),
    };
    let export = export::table("ranks of words", sheet);
    html! {
        <div id="zipf">
            <h3>{ "Frequency by rank" }</h3>
            <Drawing chart={chart.clone()} />{ offer("plot", &chart, "") }
            <p class="quiet">{ sentences::zipf(*slope) }</p>
            <details>
                <summary>{ "As a table" }</summary>
                <p>{ formula.clone() }</p>
                <div class="scroll" tabindex="0" role="region" aria-label="Ranks and frequencies">
                    <table>
                        <thead><tr>{ headings(&[], &["Rank", "Times"]) }</tr></thead>
                        <tbody>{ for points.iter().map(row) }</tbody>
                    </table>
                </div>
                { export }
            </details>
        </div>
    }
}
