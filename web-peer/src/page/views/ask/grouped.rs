//! The frequency of a word by text, or by a field such as year or author.

use super::figures::{bar, without};
use crate::page::browser::format::{count, rate};
use crate::page::charts::plot::{Axis, Plot, Style};
use crate::page::charts::rows::{Row, Shape};
use crate::page::charts::scale::Scale;
use crate::page::charts::{Chart, Content, Drawing, offer};
use crate::page::state::fields::{Field, fields_of};
use crate::page::state::folder::use_folder;
use crate::page::state::model::Model;
use crate::page::state::request::{Found, given, use_ask, use_options};
use crate::page::state::sentences;
use crate::page::widgets::export;
use crate::page::widgets::markup::{headings, value_of};
use questions::Answer as _;
use questions::dispersion::{Dispersion, GroupView, SpreadList, SpreadView};
use questions::fields::positions;
use std::rc::Rc;
use yew::prelude::*;

/// Fewer make no line.
const POINTS_MIN: usize = 3;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub phrase: String,
    /// The field to group by, or empty.
    pub by: String,
    pub texts: String,
    pub answer: Found<SpreadList>,
    pub on_by: Callback<String>,
}

#[component]
pub fn Grouped(props: &Props) -> Html {
    let Props { model, phrase, by, texts, answer, on_by } = props;
    let options = use_options(texts);
    let grouped =
        use_ask(given(by).map(|by| options.ask(&Dispersion { phrase: phrase.clone(), by: Some(by) })));

    let spread = answer.as_ref().as_ref().ok().map(|found| &found.answer);
    let groupings =
        use_memo((texts.clone(), model.texts_changed, spread.map(|spread| spread.texts.len())), |_| {
            if model.has_tables() {
                return model.fields_of_texts().iter().flat_map(Field::groupings).collect();
            }
            let searched = spread.iter().flat_map(|spread| &spread.texts);
            let known: Vec<_> = searched
                .filter_map(|text| model.documents.get(&text.document.parse().ok()?).cloned())
                .collect();
            fields_of(&known, (&model.fields, &model.identities), None)
                .iter()
                .flat_map(Field::groupings)
                .collect::<Vec<_>>()
        });
    let Some(spread) = spread else { return Html::default() };
    if spread.hits == 0 || spread.texts.len().max(spread.range[1] as usize) < 2 {
        return Html::default();
    }

    let choose = on_by.reform(|event: Event| value_of(&event));
    let groups =
        |list: &SpreadList| html! { <Groups phrase={phrase.clone()} by={by.clone()} list={list.clone()} /> };
    let groups = match grouped.as_deref() {
        _ if by.is_empty() => groups(spread),
        Some(Ok(grouped)) => groups(&grouped.answer),
        other => without(other),
    };
    html! {
        <div id="grouped">
            <div class="choices">
                <h3>{ "How often" }</h3>
                if !groupings.is_empty() {
                    <span class="pair">
                        <label for="by">{ "by" }</label>
                        <select id="by" onchange={choose} autocomplete="off">
                            <option value="" selected={by.is_empty()}>{ "text" }</option>
                            { for groupings.iter().cloned().map(|[name, label]| html! {
                                <option selected={name == *by} value={name.clone()}>{ label }</option>
                            }) }
                        </select>
                    </span>
                }
            </div>
            { groups }
        </div>
    }
}

fn single_text(text: &SpreadView) -> GroupView {
    let value = Some(text.name.clone());
    let per_million = text.per_million;
    GroupView { value, texts: 1, total: text.total, hits: text.hits, per_million }
}

#[derive(PartialEq, Properties)]
struct GroupsProps {
    phrase: String,
    by: String,
    list: SpreadList,
}

#[component]
fn Groups(props: &GroupsProps) -> Html {
    let GroupsProps { phrase, by, list } = props;
    let folder = use_folder();
    let export = export::table(&format!("frequency of {phrase}"), list.sheet());
    let groups = &list.groups.clone().unwrap_or_else(|| list.texts.iter().map(single_text).collect());

    let most = groups.iter().fold(0.0f64, |most, group| most.max(group.per_million));
    let row = |group: &GroupView| {
        let name = match &group.value {
            Some(value) => {
                html! { <bdi>{ if by.is_empty() { folder.shorten(value) } else { value.clone() } }</bdi> }
            }
            None => html! { <span class="quiet">{ sentences::unsaid(by) }</span> },
        };
        html! {
            <tr>
                <th scope="row" class="name">{ name }</th>
                if !by.is_empty() {
                    <td class="number">{ count(group.texts) }</td>
                }
                <td class="number">{ count(group.hits) }</td>
                <td class="number">{ rate(group.per_million) }{ bar(Some(group.per_million), most) }</td>
            </tr>
        }
    };
    let table = html! {
        <div class="scroll" tabindex="0" role="region" aria-label="How often">
            <table class="groups">
                <thead>
                    <tr>
                        <th scope="col">{ if by.is_empty() { "Text" } else { by.as_str() } }</th>
                        if !by.is_empty() {
                            <th scope="col" class="number">{ "Texts" }</th>
                        }
                        { headings(&[], &["Times", "Per million"]) }
                    </tr>
                </thead>
                <tbody>{ for groups.iter().map(row) }</tbody>
            </table>
        </div>
    };

    if let Some(points) = points(groups).filter(|_| !by.is_empty()) {
        let chart = plot(phrase, by, groups, points);
        return html! {
            <>
                <Drawing chart={chart.clone()} />{ offer("plot", &chart, "") }
                <details><summary>{ "As a table" }</summary>{ table }</details>
                { export }
            </>
        };
    }

    let pictured = |group: &GroupView| {
        let label = group.value.as_ref().map_or_else(|| sentences::unsaid(by), |value| folder.shorten(value));
        Row { label, figure: rate(group.per_million), shape: Shape::Bar(group.per_million) }
    };
    let rows = groups.iter().map(pictured).collect();
    let chart = Chart::of_rows(&format!("Frequency of “{phrase}”"), "Uses per million words.", rows);
    html! { <>{ table }{ export }{ offer("bar chart", &chart, "") }</> }
}

fn plot(phrase: &str, by: &str, groups: &[GroupView], points: Vec<(f64, f64)>) -> Rc<Chart> {
    let plot = Plot {
        x: Axis { label: by.into(), scale: Scale::Even { from_zero: false } },
        y: Axis { label: "per million words".into(), scale: Scale::Even { from_zero: true } },
        style: style(groups, &points),
        points,
        reference: None,
    };
    Chart::new(&format!("Frequency of “{phrase}” per million words, by {by}"), "", Content::Plot(plot))
}

/// The points of a plot, if all values are numbers, such as years.
fn points(groups: &[GroupView]) -> Option<Vec<(f64, f64)>> {
    let said = groups.iter().filter_map(|group| group.value.as_ref().map(|value| (value, group.per_million)));
    let axis =
        positions(said.clone().map(|(value, _)| value.as_str())).filter(|axis| axis.len() >= POINTS_MIN)?;
    Some(axis.into_iter().zip(said.map(|(_, rate)| rate)).collect())
}

/// A line suggests interpolation, which single texts and gaps between years do not support.
fn style(groups: &[GroupView], points: &[(f64, f64)]) -> Style {
    let steps = || points.windows(2).map(|pair| pair[1].0 - pair[0].0);
    let least = steps().fold(f64::MAX, f64::min);
    let is_series = groups.iter().all(|group| group.texts > 1) && steps().all(|step| step < least * 1.5);
    if is_series { Style::Line } else { Style::Stems }
}
