//! The form that selects the target and the reference corpus: texts, groups, or counts.

use crate::page::state::controller::use_controller;
use crate::page::state::fields::{Field, Fields, Value};
use crate::page::state::mentioning::use_mentioning;
use crate::page::state::model::Model;
use crate::page::state::plays::PLAY;
use crate::page::state::question::{ALL_TEXTS, BY_PART, BY_TEXT, Question};
use crate::page::state::selection::Chosen;
use crate::page::state::usefulness::has_groups;
use crate::page::state::{sentences, word_lists};
use crate::page::widgets::markup::{menu, value_in};
use crate::page::widgets::word_list_file;
use node::state_machine::{Document, JobKind, JobState};
use questions::selection::equality;
use std::cell::Cell;
use std::rc::Rc;
use yew::prelude::*;

/// Among more texts, the filter finds single ones better than a menu does.
const SINGLES_MAX: usize = 300;

/// The values of a field can be ticked up to this number.
const TICKS_MAX: usize = 12;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub texts: Vec<Rc<Document>>,
    pub fields: Fields,
    pub a: String,
    pub b: String,
    /// Whether the filter leaves fewer texts on the sides than their groups have.
    pub is_narrowed: bool,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Sides(props: &Props) -> Html {
    let here = use_node_ref();
    let there = use_node_ref();
    let controller = use_controller();
    let mentioning = use_mentioning();
    let Props { model, texts, fields, a, b, .. } = props;
    let submit = props.on_ask.reform({
        let menus = [here.clone(), there.clone()];
        move |_: Event| {
            let [a, b] = menus.each_ref().map(value_in);
            Question::Comparison { a, b }
        }
    });
    let is_counted =
        |kind: JobKind, state: &JobState| kind == JobKind::Words && matches!(state, JobState::Done(_));
    let counts = model
        .jobs
        .values()
        .filter(|job| job.documents.len() > 1 && job.is_whole() && is_counted(job.kind, &job.state));
    // A class leaves a count behind for each text that arrived.
    let is_class = model.is_class();
    let counts = counts
        .filter(|job| !is_class || !model.common.contains(&job.id) || [a, b].contains(&&job.id.to_string()));
    let counts: Vec<(String, String)> = counts.map(|job| (job.id.to_string(), model.title_of(job))).collect();

    let groups: Vec<_> = fields.iter().map(|field| (field, groups_of(field))).collect();
    let options = |chosen: &str| {
        let is_offered =
            Cell::new(["", ALL_TEXTS].contains(&chosen) || word_lists::name_of(model, chosen).is_some());
        let option = |id: String, name: String| {
            let selected = id == chosen;
            is_offered.set(is_offered.get() || selected);
            html! { <option key={id.clone()} translate="no" value={id} {selected}>{ name }</option> }
        };
        let group = |value: &Value| {
            if props.is_narrowed {
                option(value.written(), value.label.clone())
            } else {
                option(value.written(), sentences::group(value, value.len()))
            }
        };
        let listed = texts.iter().filter(|text| texts.len() <= SINGLES_MAX || text.id.to_string() == chosen);
        let singles: Html = listed.map(|text| option(text.id.to_string(), text.name.clone())).collect();
        let union = values_of(fields, chosen)
            .filter(|(_, values)| values.len() > 1)
            .map(|(field, values)| field.union(&values));
        html! {
            <>
                { for union.iter().map(group) }
                { for groups.iter().filter(|(_, groups)| !groups.is_empty()).map(|(field, groups)| html! {
                    <optgroup key={field.name.clone()} label={field.title()}>{ for groups.iter().map(group) }</optgroup>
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
                // A link can have any selection. Without an entry for it, the menu would show another.
                if !is_offered.get() {
                    { option(chosen.to_owned(), Chosen::read(chosen, fields).name(texts).unwrap_or_default()) }
                }
            </>
        }
    };

    let ask = |side: usize| {
        let sides = [a.clone(), b.clone()];
        props.on_ask.reform(move |texts| {
            let mut sides = sides.clone();
            sides[side] = texts;
            let [a, b] = sides;
            Question::Comparison { a, b }
        })
    };
    let joined = [(a, "First group"), (b, "Second group")].into_iter().enumerate().filter_map(
        |(side, (texts, label))| {
            values_of(fields, texts).and_then(|(field, ticked)| ticks(label, field, &ticked, &ask(side)))
        },
    );
    let has_several = model.number_of_texts() > 1;
    let single = if texts.len() > 1 && texts.iter().any(|text| text.id.to_string() == *a) { a } else { "" };
    html! {
        <form id="ask-typical" autocomplete="off">
            <div class="choices">
                { kinds(texts, fields, "", single, &props.on_ask) }
                <span class="pair" onchange={submit}>
                    <select id="typical" hidden={!has_several} aria-label="The texts to examine" ~value={a.clone()} ref={here}>
                        if !mentioning.0.is_empty() {
                            <option value={ALL_TEXTS} selected={a == ALL_TEXTS}>{ sentences::mentioning(&mentioning.0) }</option>
                        }
                        { options(a) }
                    </select>
                    <label for="beside">{ "against" }</label>
                    <select key={model.word_lists.len()} id="beside" ~value={b.clone()} ref={there}>
                        <option value="" selected={b.is_empty()}>{ if has_several { "the other texts" } else { "choose a list" } }</option>
                        { for word_lists::stored(model).map(|[id, name]| html! { <option selected={id == *b} value={id.clone()}>{ format!("List: {name}") }</option> }) }
                        { options(b) }
                    </select>
                </span>
                { word_list_file::chooser("reference-list", "Add a frequency list …", controller, ask(1)) }
            </div>
            <div class="groups">{ for joined }</div>
        </form>
    }
}

/// The groups that a field offers for a side: the ranges of its filter, and its values, unless those are amounts.
fn groups_of(field: &Field) -> Vec<Value> {
    let spans = field.spans.iter().filter(|_| field.is_time() || has_groups(field));
    let has_values = has_groups(field) && (field.spans.is_empty() || field.is_time());
    spans
        .cloned()
        .chain(field.values.iter().filter(|_| has_values).map(|value| field.union(&[value])))
        .collect()
}

/// The ways to divide texts into groups by their fields: each as a parameter, and with its name in lower case.
pub fn groups_of_fields(fields: &[Field]) -> Vec<[String; 2]> {
    let makes_groups = |field: &&Field| {
        let has_categories = field.is_time() || field.spans.is_empty() && has_groups(field);
        !field.is_table() && (field.dates.is_some() || field.values.len() > 1 && has_categories)
    };
    let groupings = fields.iter().filter(makes_groups).flat_map(Field::groupings);
    groupings.map(|[by, name]| [by, name.to_lowercase()]).collect()
}

/// What one group is called, as in "each month".
pub fn group_noun(by: &str) -> String {
    match by {
        BY_PART => "part".to_owned(),
        BY_TEXT => "text".to_owned(),
        field => field.rsplit(':').next().unwrap_or(field).to_lowercase(),
    }
}

/// The condition for the texts of one group. `by` may have a period, as in `date:month`.
pub fn condition_of_group(fields: &[Field], by: &str, value: &str) -> String {
    let has_period = fields.iter().all(|field| field.name != by);
    equality(by.rsplit_once(':').filter(|_| has_period).map_or(by, |(field, _)| field), &[value])
}

/// The menu that switches between two sides and the keywords of each part, text or value.
pub fn kinds(
    texts: &[Rc<Document>],
    fields: &[Field],
    by: &str,
    selected: &str,
    on_ask: &Callback<Question>,
) -> Html {
    let has_several = texts.len() > 1 || texts.iter().any(|text| text.is_table());
    let usual = [
        ["", if has_several { "two sides" } else { "with a list" }],
        [BY_PART, "each part"],
        [BY_TEXT, "each text"],
    ]
    .map(|it| it.map(String::from));
    let fields_of_groups =
        groups_of_fields(fields).into_iter().map(|[by, name]| [by, format!("each {name}")]);
    let options = usual
        .into_iter()
        .take(if has_several { 3 } else { texts.len() + 1 })
        .chain(fields_of_groups)
        .collect();
    let sides = first_comparison(texts, fields, selected);
    let selected = selected.to_owned();
    let is_one = selected.parse::<base::ids::DocumentId>().is_ok();
    let choose = on_ask.reform(move |by: String| match &*by {
        "" => sides.clone(),
        _ => Question::Keywords {
            texts: if is_one && by != BY_PART { String::new() } else { selected.clone() },
            by,
        },
    });
    menu("compared", "Compare", options, by, choose)
}

/// A check box for each value of a field, to select the texts of several.
fn ticks(label: &'static str, field: &Field, ticked: &[&Value], on_texts: &Callback<String>) -> Option<Html> {
    let tick = |value: &Value| {
        let then: Vec<&Value> =
            field.values.iter().filter(|other| ticked.contains(other) != (*other == value)).collect();
        let texts = field.union(&then).written();
        html! {
            <label key={value.label.clone()} class="pair">
                <input type="checkbox" checked={ticked.contains(&value)} disabled={then.is_empty() || value.condition.is_none()}
                    onchange={on_texts.reform(move |_| texts.clone())} />
                <bdi>{ &value.label }</bdi>
            </label>
        }
    };
    (3..=TICKS_MAX).contains(&field.values.len()).then(|| html! {
        <div class="values" role="group" aria-label={label}><span class="quiet">{ label }{ ":" }</span>{ for field.values.iter().map(tick) }</div>
    })
}

fn values_of<'a>(fields: &'a [Field], chosen: &str) -> Option<(&'a Field, Vec<&'a Value>)> {
    fields.iter().find_map(|field| Some((field, field.values_in(chosen)?)))
}

/// The comparison that the tab opens with.
pub fn first_comparison(texts: &[Rc<Document>], fields: &[Field], selected: &str) -> Question {
    // The filter's first clause says what is of interest: two authors are compared with each other, and low ratings with all others.
    let chosen = Chosen::read(selected, fields);
    let clause = chosen
        .clauses()
        .iter()
        .find(|clause| clause.field.every().len() > 2 && !clause.field.is_time() && !clause.field.is_table());
    match clause
        .map(|clause| (clause, clause.values()))
        .as_ref()
        .map(|(clause, values)| (clause, &values[..]))
    {
        Some((clause, [a, b])) if !clause.field.is_numeric() => {
            return Question::Comparison { a: a.written(), b: b.written() };
        }
        Some((clause, _)) => return Question::Comparison { a: clause.value.written(), b: String::new() },
        _ if texts.iter().any(|text| text.id.to_string() == selected) => {
            return Question::Comparison { a: selected.to_owned(), b: String::new() };
        }
        _ => {}
    }
    let scale =
        fields.iter().find_map(Field::ends_of_scale).map(|[low, high]| (low.written(), high.written()));
    let (a, b) = scale.or_else(|| first_groups(fields)).unwrap_or_else(|| first_text(texts));
    Question::Comparison { a, b }
}

/// The first group of a field that has several, such as an author, compared with the second or with all others.
fn first_groups(fields: &[Field]) -> Option<(String, String)> {
    // Categories come first, since the tab *Trend* already compares times.
    let is_category =
        |field: &&Field| !field.is_time() && !field.is_numeric() && field.values.len() <= TICKS_MAX;
    // Plays go by their titles rather than by their files.
    let plays = fields.iter().filter(|field| field.name == PLAY);
    let mut groups = plays.chain(fields.iter().filter(is_category)).chain(fields).map(groups_of);
    let is_group = |value: &Value| value.len() > 1;
    let groups = groups.find(|groups| groups.len() > 1 && groups.iter().any(is_group))?;
    if let [one, other] = &groups[..] {
        return Some((one.written(), other.written()));
    }

    // A group of less than half the usual size, such as a servant with two lines, would show only chance.
    let all: usize = groups.iter().map(Value::len).sum();
    let one = groups.iter().find(|group| 2 * group.len() * groups.len() >= all)?;
    Some((one.written(), String::new()))
}

/// The default reference corpus is the other texts.
fn first_text(texts: &[Rc<Document>]) -> (String, String) {
    (texts.first().map(|text| text.id.to_string()).unwrap_or_default(), String::new())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::state::fields::tests::fields_of_rows;

    #[wasm_bindgen_test::wasm_bindgen_test]
    fn the_first_comparison_is_of_a_category_that_is_not_tiny() {
        let speaker = |at: usize| if at == 0 { "Anna" } else { ["Jean", "Julie"][at % 2] };
        let play = |at: usize| ["Fog", "Rain"][at / 20];
        let row = |at| format!("{};{};2024-01-{:02};{}", speaker(at), at % 5 + 1, at % 9 + 13, play(at));
        let rows: Vec<String> = (0..40).map(row).collect();
        let rows: Vec<&str> = rows.iter().map(String::as_str).collect();

        let sides = |header| match first_comparison(&[], &fields_of_rows(header, &rows), "") {
            Question::Comparison { a, b } => [a, b],
            _ => panic!("no comparison"),
        };
        assert_eq!(sides("speaker;scene;date"), ["speaker=Jean", ""]);
        assert_eq!(sides("speaker;rating;date"), ["rating=1|2", "rating=4|5"]);
        assert_eq!(sides("speaker;scene;date;play"), ["play=Fog", "play=Rain"]);
    }
}
