//! The form that selects the target and the reference corpus: texts, groups, or counts.

use super::super::fields::{Field, Value};
use super::super::markup::value_in;
use super::super::model::Model;
use super::super::text;
use super::question::Question;
use node::state_machine::{Document, JobKind, JobState};
use std::rc::Rc;
use yew::prelude::*;

/// Single texts are offered up to this number, and the values of a field are ticked up to that.
const SINGLES_MAX: usize = 300;
const TICKS_MAX: usize = 12;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: Vec<Rc<Document>>,
    pub fields: Vec<Field>,
    pub a: String,
    pub b: String,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Sides(props: &Props) -> Html {
    let (here, there) = (use_node_ref(), use_node_ref());
    let Props { model, texts, fields, a, b, .. } = props;
    let submit = props.on_ask.reform({
        let menus = [here.clone(), there.clone()];
        move |_: Event| {
            let [a, b] = menus.each_ref().map(value_in);
            Question::Typical { a, b }
        }
    });
    let is_counted =
        |kind: JobKind, state: &JobState| kind == JobKind::Words && matches!(state, JobState::Done(_));
    let counts =
        model.jobs.values().filter(|job| job.documents.len() > 1 && is_counted(job.kind, &job.state));
    let counts: Vec<(String, String)> = counts.map(|job| (job.id.to_string(), model.title_of(job))).collect();
    let options = |chosen: &str| {
        let option = |id: String, name: String| {
            let selected = id == chosen;
            html! { <option key={id.clone()} value={id} {selected}>{ name }</option> }
        };
        let group = |value: &Value| option(value.written(), text::group(value, value.texts.len()));
        let listed =
            texts.iter().enumerate().filter(|(at, text)| *at < SINGLES_MAX || text.id.to_string() == chosen);
        let singles: Html = listed.map(|(_, text)| option(text.id.to_string(), text.name.clone())).collect();
        let union = values_of(fields, chosen)
            .filter(|(_, values)| values.len() > 1)
            .map(|(field, values)| field.union(&values));
        html! {
            <>
                { for union.iter().map(group) }
                { for fields.iter().map(|field| html! {
                    <optgroup key={field.name.clone()} label={field.name.clone()}>{ for field.choices().map(group) }</optgroup>
                }) }
                if fields.is_empty() && counts.is_empty() {
                    { singles }
                } else {
                    <optgroup label="Single texts">{ singles }</optgroup>
                }
                if !counts.is_empty() {
                    <optgroup label="Counted together">
                        { for counts.iter().map(|(id, title)| option(id.clone(), title.clone())) }
                    </optgroup>
                }
            </>
        }
    };
    // A group's values can be ticked, to join them.
    let ticks = |side: usize| {
        let (field, ticked) = values_of(fields, [a, b][side])
            .filter(|(field, _)| (3..=TICKS_MAX).contains(&field.values.len()))?;
        let tick = |value: &Value| {
            let is_ticked = ticked.contains(&value);
            let then: Vec<&Value> =
                field.values.iter().filter(|other| ticked.contains(other) != (*other == value)).collect();
            let mut sides = [a.clone(), b.clone()];
            sides[side] = field.union(&then).written();
            let ask = props
                .on_ask
                .reform(move |_: Event| Question::Typical { a: sides[0].clone(), b: sides[1].clone() });
            html! {
                <label key={value.label.clone()} class="pair">
                    <input type="checkbox" checked={is_ticked} disabled={then.is_empty() || value.condition.is_none()} onchange={ask} /><bdi>{ &value.label }</bdi>
                </label>
            }
        };
        Some(html! {
            <div class="choices" role="group" aria-label={["The first group", "The second group"][side]}>
                <span class="quiet">{ ["First group:", "Second group:"][side] }</span>{ for field.values.iter().map(tick) }
            </div>
        })
    };
    html! {
        <form id="ask-typical" autocomplete="off">
            <div class="choices" onchange={submit}>
                <label for="typical">{ "Which words set" }</label>
                <select id="typical" ~value={a.clone()} ref={here}>{ options(a) }</select>
                <span class="pair">
                    <label for="beside">{ "apart from" }</label>
                    <select id="beside" ~value={b.clone()} ref={there}>
                        <option value="" selected={b.is_empty()}>{ "all other texts" }</option>
                        { options(b) }
                    </select>
                </span>
            </div>
            <div class="groups">{ for [0, 1].into_iter().filter_map(ticks) }</div>
        </form>
    }
}

fn values_of<'a>(fields: &'a [Field], chosen: &str) -> Option<(&'a Field, Vec<&'a Value>)> {
    fields.iter().find_map(|field| Some((field, field.values_in(chosen)?)))
}

/// The comparison that the tab opens with.
pub fn first_comparison(texts: &[Rc<Document>], fields: &[Field]) -> Question {
    let scale =
        fields.iter().find_map(Field::ends_of_scale).map(|[low, high]| (low.written(), high.written()));
    let (a, b) = scale.or_else(|| first_groups(fields)).unwrap_or_else(|| first_text(texts));
    Question::Typical { a, b }
}

/// The first group of a field that has several, such as an author, compared with the second or with all others.
fn first_groups(fields: &[Field]) -> Option<(String, String)> {
    let mut groups =
        fields.iter().map(|field| if field.spans.is_empty() { &field.values } else { &field.spans });
    let is_group = |value: &Value| value.texts.len() > 1;
    match groups.find(|groups| groups.len() > 1 && groups.iter().any(is_group))?.as_slice() {
        [one, other] => Some((one.written(), other.written())),
        [one, ..] => Some((one.written(), String::new())),
        _ => None,
    }
}

/// The default reference corpus is all other texts.
fn first_text(texts: &[Rc<Document>]) -> (String, String) {
    (texts.first().map(|text| text.id.to_string()).unwrap_or_default(), String::new())
}
