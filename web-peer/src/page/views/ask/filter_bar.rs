//! Selects the texts of all questions: by values and ranges of their fields, by a search, or one by one.

use super::date_order;
use crate::page::browser::address;
use crate::page::browser::format::{count, shorten};
use crate::page::browser::http::use_answer;
use crate::page::state::fields::{Field, Fields, Value, written};
use crate::page::state::filter::{Clause, Test, all_of, passing};
use crate::page::state::mentioning::use_mentioning;
use crate::page::state::request::given;
use crate::page::state::rows::summary_path;
use crate::page::state::selection::Chosen;
use crate::page::state::sentences;
use crate::page::state::word_rules::use_mode;
use crate::page::widgets::markup::{quoting, value_in, value_of, warning};
use crate::page::widgets::popover::{Popover, close_menu};
use crate::page::widgets::text_checkboxes::Ticks;
use api::TableSummary;
use base::ids::DocumentId;
use node::state_machine::Document;
use questions::fields::ValueKey;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use texts::dates::DateOrder;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

/// More values can be searched, and this many are listed.
const SEARCHED_FROM: usize = 13;
const LISTED_MAX: usize = 60;

const LABEL_CHARS_MAX: usize = 28;

/// The context that has the filter, for views that ask further questions.
#[derive(Clone, Default, PartialEq)]
pub struct CurrentFilter(pub String);

#[hook]
pub fn use_filter() -> String {
    use_context::<CurrentFilter>().unwrap_or_default().0
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub texts: Vec<Rc<Document>>,
    /// Their number, with each row of a table as one.
    pub all: usize,
    pub fields: Fields,
    pub chosen: String,
    /// The number of texts that remain, if it is known.
    pub remaining: Option<usize>,
    pub on_choose: Callback<String>,
    /// The search of the answer on show, unless the filter has it already.
    pub offered_search: Option<String>,
    /// Sets the filter's search. An empty one removes it.
    pub on_mention: Callback<String>,
}

#[component]
pub fn FilterBar(props: &Props) -> Html {
    let Props { texts, fields, on_choose, on_mention, .. } = props;
    let mentioning = use_mentioning().0.clone();
    let chosen = Chosen::read(&props.chosen, fields);
    let clauses = chosen.clauses();
    let added = use_state(Vec::<String>::new);
    use_effect_with(added.last().cloned(), |name| _ = name.as_deref().and_then(open_menu));

    // A field gets a menu of its own once it is used.
    let is_shown = |(_, field): &(usize, &Field)| {
        added.contains(&field.name) || clauses.iter().any(|clause| clause.field.name == field.name)
    };
    let (shown, more): (Vec<_>, Vec<_>) = fields.iter().enumerate().partition(is_shown);

    let menu = |(at, field): (usize, &Field)| {
        let clause = clauses.iter().find(|clause| clause.field.name == field.name);
        let label = match clause {
            Some(clause) => format!("{}: {}", field.title(), shorten(&clause_label(clause), LABEL_CHARS_MAX)),
            None => field.title(),
        };
        html! {
            <Popover key={field.name.clone()} id={menu_id(&field.name)} class={classes!(clause.map(|_| "chosen"))} {label}>
                <Menu fields={fields.clone()} {at} chosen={props.chosen.clone()} {on_choose} />
            </Popover>
        }
    };
    let offer = |(_, field): (usize, &Field)| {
        let added = added.clone();
        let name = field.name.clone();
        let onclick = move |event: MouseEvent| {
            close_menu(&event);
            added.set([&added[..], std::slice::from_ref(&name)].concat());
        };
        html! { <button data-field={field.name.clone()} {onclick}><bdi>{ field.title() }</bdi></button> }
    };

    let may_search = !address::hides_texts();
    let offered_search = props.offered_search.clone().filter(|_| may_search);
    let has_search = !mentioning.is_empty();
    let is_set = has_search || !props.chosen.is_empty();
    let is_unused = shown.is_empty() && !is_set && offered_search.is_none();
    let clear = {
        let on_choose = on_choose.clone();
        let on_mention = has_search.then(|| on_mention.clone());
        move |_| {
            on_mention.iter().for_each(|on_mention| on_mention.emit(String::new()));
            on_choose.emit(String::new());
        }
    };
    let ticked = if let Chosen::Texts(ids) = &chosen { ids.clone() } else { BTreeSet::new() };
    html! {
        <>
            <Popover id="more-filters" label="Filter">
                if may_search && !has_search {
                    <SearchForm search="" {on_mention} />
                }
                if !more.is_empty() {
                    <h3>{ "Filter by" }</h3>
                    <div class="choices">{ for more.into_iter().map(offer) }</div>
                    <h3>{ "Or choose texts one by one" }</h3>
                }
                <Ticks legend="Only in these texts" texts={texts.clone()} {ticked} on_change={on_choose.reform(|texts| written(&texts))} />
            </Popover>
            <div id="filter" class={is_unused.then_some("unseen")} role="group" aria-label="Filter">
                <span id="remaining" role="status">{ sentences::remaining(&chosen, has_search, props.remaining, props.all) }</span>
                if is_set {
                    <button id="clear-filter" class="link" onclick={clear}>{ "Clear" }</button>
                }
                <div class="menus">{ for shown.into_iter().map(menu) }</div>
                <div class="menus">{ search_controls(&mentioning, offered_search, on_mention) }</div>
            </div>
        </>
    }
}

/// The menu of the filter's search, and the button that makes another search the filter's.
fn search_controls(mentioning: &str, offered: Option<String>, on_mention: &Callback<String>) -> Html {
    let offer = offered.map(|search| {
        let label = format!("Only texts that mention “{}”", shorten(&search, LABEL_CHARS_MAX));
        html! { <button id="mention" onclick={on_mention.reform(move |_| search.clone())}>{ quoting(&label) }</button> }
    });
    html! {
        <>
            if !mentioning.is_empty() {
                <Popover id="mentioning" class="chosen" label={format!("Mentioning: {}", shorten(mentioning, LABEL_CHARS_MAX))}>
                    <SearchForm search={mentioning.to_owned()} {on_mention} />
                </Popover>
            }
            { offer }
        </>
    }
}

#[derive(PartialEq, Properties)]
struct SearchProps {
    search: String,
    on_mention: Callback<String>,
}

#[component]
fn SearchForm(SearchProps { search, on_mention }: &SearchProps) -> Html {
    let input = use_node_ref();
    // Set only when the filter changes, so that cluster events do not overwrite typing.
    use_effect_with((search.clone(), input.clone()), |(search, input)| {
        input.cast::<HtmlInputElement>().inspect(|input| input.set_value(search));
    });

    let onsubmit = on_mention.reform({
        let input = input.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            close_menu(&event);
            value_in(&input).trim().to_owned()
        }
    });
    html! {
        <form class="mentions" autocomplete="off" {onsubmit}>
            <label>{ "Texts that mention" }<input ref={input} placeholder="e.g. crash*, not working" autocapitalize="off" spellcheck="false" /></label>
            <button>{ "Apply" }</button>
            if !search.is_empty() {
                <button type="button" class="link" onclick={on_mention.reform(|_| String::new())}>{ "Remove" }</button>
            }
        </form>
    }
}

fn clause_label(clause: &Clause<'_>) -> String {
    match &clause.test {
        Test::OneOf(labels) => {
            labels.iter().map(|label| clause.field.shown(label)).collect::<Vec<_>>().join(", ")
        }
        Test::Range { .. } => {
            let label = &clause.value.label;
            label.strip_suffix(&format!(" ({})", clause.field.name)).unwrap_or(label).to_owned()
        }
    }
}

fn menu_id(field: &str) -> String {
    format!("filter-{}", field.replace(' ', "_"))
}

fn open_menu(field: &str) -> Option<()> {
    let menu = web_sys::window()?.document()?.get_element_by_id(&menu_id(field))?;
    let summary: HtmlElement = wasm_bindgen::JsCast::dyn_into(menu.first_element_child()?).ok()?;
    summary.click();
    summary.focus().ok()
}

#[derive(PartialEq, Properties)]
struct MenuProps {
    fields: Fields,
    /// Which of them it is about.
    at: usize,
    chosen: String,
    on_choose: Callback<String>,
}

/// The controls for one field.
#[component]
fn Menu(props: &MenuProps) -> Html {
    let field = &props.fields[props.at];
    let chosen = Chosen::read(&props.chosen, &props.fields);
    let (own, others): (Vec<_>, Vec<_>) =
        chosen.clauses().iter().partition(|clause| clause.field.name == field.name);
    let test = own.first().map(|clause| clause.test.clone());
    let others: Vec<&Value> = others.iter().map(|clause| &clause.value).collect();
    let among = use_singles_among(&others);

    let answered = use_state_eq(|| None);
    let stated = if let Some(Test::Range { order, .. }) = test { order } else { None };
    let order = answered.or(stated).filter(|_| field.dates.is_some());
    let on_order = Callback::from(move |order| answered.set(Some(order)));
    let question = field.is_ambiguous().then(|| date_order::question(field, order, &on_order));
    if question.is_some() && order.is_none() {
        return html! { <>{ question }</> };
    }

    // It answers whether the test makes sense. `None` removes the field's clause.
    let apply = {
        let MenuProps { fields, at, chosen, on_choose } = props;
        let (fields, at, chosen, on_choose) = (fields.clone(), *at, chosen.clone(), on_choose.clone());
        Callback::from(move |test: Option<Test>| {
            let new = test.map(|test| Clause::new(&fields[at], test));
            let chosen = Chosen::read(&chosen, &fields);
            let others = chosen.clauses().iter().filter(|clause| clause.field.name != fields[at].name);
            let values: Vec<&Value> =
                others.chain(new.iter().flatten()).map(|clause| &clause.value).collect();
            let is_valid = !matches!(new, Some(None));
            if is_valid {
                on_choose.emit(all_of(&values));
            }
            is_valid
        })
    };
    let preset = |label: String, test: Option<Test>| {
        let apply = apply.clone();
        let onclick = move |event: MouseEvent| {
            apply.emit(test.clone());
            close_menu(&event);
        };
        html! { <button {onclick}>{ label }</button> }
    };

    let is_ranged = field.dates.is_some() || field.is_numeric();
    let is_listed = field.dates.is_none() && (!is_ranged || !field.values.is_empty());
    html! {
        <>
            { question }
            <div class="choices presets">
                { for presets(field, order).into_iter().map(|(label, test)| preset(label, Some(test))) }
                { test.is_some().then(|| preset("All".to_owned(), None)) }
            </div>
            if is_ranged {
                <Range fields={props.fields.clone()} at={props.at} test={test.clone()} {order} apply={&apply} />
            }
            if is_listed {
                <Values fields={props.fields.clone()} at={props.at} {test} among={among.map(Rc::new)} others={all_of(&others)} {apply} />
            }
        </>
    }
}

/// The single texts that have these values and a hit of the filter's search. `None` stands for all.
#[hook]
fn use_singles_among(values: &[&Value]) -> Option<BTreeSet<DocumentId>> {
    let mentioning = use_mentioning();
    let mode = *use_mode();
    let path = given(&mentioning.0).map(|search| summary_path(&all_of(values), &search, mode, ""));
    match use_answer::<TableSummary>(path.unwrap_or_default()).as_deref() {
        Some(Ok(summary)) => Some(summary.documents.iter().copied().collect()),
        _ => passing(values.iter().copied()),
    }
}

/// What most people want of a scale, of dates and of years.
fn presets(field: &Field, order: Option<DateOrder>) -> Vec<(String, Test)> {
    if let [one, two, .., last_but_one, last] = &field.values[..]
        && field.ends_of_scale().is_some()
    {
        let end = |name: &str, [first, second]: [&Value; 2]| {
            let labels = vec![first.label.clone(), second.label.clone()];
            (format!("{name}: {}", labels.join(" and ")), Test::OneOf(labels))
        };
        return vec![end("Low", [one, two]), end("High", [last_but_one, last])];
    }

    let periods = match field.dates_in(order) {
        Some(dates) => dates.recent_periods().into_iter().map(|period| [period.clone(), period]).collect(),
        None => {
            let ends = field.spans.iter().filter_map(|span| span.label.split_once(" to "));
            ends.map(|(from, to)| [from.to_owned(), to.to_owned()]).collect::<Vec<_>>()
        }
    };
    let preset = |[from, to]: [String; 2]| {
        (if from == to { from.clone() } else { format!("{from}–{to}") }, Test::Range { from, to, order })
    };
    let mut presets: Vec<_> = periods.into_iter().map(preset).collect();

    // People want the long tail of points, likes or prices as a whole.
    for span in field.spans.iter().skip(1).take(2).filter(|_| !field.is_time()) {
        if let Some((from, _)) = span.label.split_once(" to ") {
            presets.push((
                format!("{from} or more"),
                Test::Range { from: from.to_owned(), to: String::new(), order },
            ));
        }
    }
    presets
}

#[derive(PartialEq, Properties)]
struct ControlProps {
    fields: Fields,
    at: usize,
    test: Option<Test>,
    /// The order of day and month that the user has chosen.
    #[prop_or_default]
    order: Option<DateOrder>,
    /// The texts that pass the filters on other fields, if there are any.
    #[prop_or_default]
    among: Option<Rc<BTreeSet<DocumentId>>>,
    /// Those filters as a selection.
    #[prop_or_default]
    others: String,
    apply: Callback<Option<Test>, bool>,
}

#[component]
fn Range(props: &ControlProps) -> Html {
    let field = &props.fields[props.at];
    let inputs = [use_node_ref(), use_node_ref()];
    let is_wrong = use_state_eq(|| false);
    // Set only when the filter changes, so that cluster events do not overwrite typing.
    use_effect_with((props.test.clone(), inputs.clone()), |(test, inputs)| {
        let ends = if let Some(Test::Range { from, to, .. }) = test { [&**from, &**to] } else { [""; 2] };
        for (input, end) in inputs.iter().zip(ends) {
            input.cast::<HtmlInputElement>().inspect(|input| input.set_value(end));
        }
    });

    let onsubmit = {
        let inputs = inputs.clone();
        let apply = props.apply.clone();
        let is_wrong = is_wrong.setter();
        let order = props.order;
        move |event: SubmitEvent| {
            event.prevent_default();
            let [from, to] = inputs.each_ref().map(|input| value_in(input).trim().to_owned());
            let is_open = from.is_empty() && to.is_empty();
            let is_valid = apply.emit((!is_open).then_some(Test::Range { from, to, order }));
            is_wrong.set(!is_valid);
            if is_valid {
                close_menu(&event);
            }
        }
    };

    let [lowest, highest] = field.extremes(props.order);
    let [from, to] = inputs;
    html! {
        <form class="range" autocomplete="off" {onsubmit}>
            <label>{ "From" }<input class="from" ref={from} placeholder={lowest} /></label>
            <label>{ "To" }<input class="to" ref={to} placeholder={highest} /></label>
            <button>{ "Apply" }</button>
            if *is_wrong {
                { warning(if field.dates.is_some() { "Write dates such as 2024, 2024-03 or 2024-03-15." } else { "Write numbers such as 3 or 2.5." }) }
            }
        </form>
    }
}

/// The numbers of selected rows that have each value of a field. `None` while they are being fetched, or if they are not needed.
#[hook]
fn use_rows_by_value(field: &Field, selection: &str) -> Rc<Option<BTreeMap<ValueKey, usize>>> {
    let mentioning = use_mentioning();
    let mode = *use_mode();
    let is_narrowed = !selection.is_empty() || !mentioning.0.is_empty();
    let is_needed = is_narrowed && field.every().iter().any(|value| value.rows > 0);
    let answer = use_answer::<TableSummary>(if is_needed {
        summary_path(selection, &mentioning.0, mode, &field.name)
    } else {
        String::new()
    });
    use_memo(answer, |answer| {
        let mut rows = BTreeMap::new();
        // The relay refuses a selection that has no texts.
        if let Ok(summary) = answer.as_deref()? {
            let values = summary.fields.iter().flat_map(|field| &field.values).map(|it| (&it.value, it.rows));
            let tables = summary.tables.iter().filter(|_| field.is_table()).map(|it| (&it.label, it.rows));
            for (value, times) in values.chain(tables) {
                *rows.entry(field.scale.key(value)).or_default() += times;
            }
        }
        Some(rows)
    })
}

#[component]
fn Values(props: &ControlProps) -> Html {
    let field = &props.fields[props.at];
    let wanted = use_state(String::new);
    // A second click can arrive before the next render.
    let ticked = use_mut_ref(Vec::new);
    ticked.replace(if let Some(Test::OneOf(labels)) = &props.test { labels.clone() } else { Vec::new() });

    let rows_among = use_rows_by_value(field, &props.others);
    let texts_of = |value: &Value| {
        let rows = rows_among
            .as_ref()
            .as_ref()
            .map_or(value.rows, |rows| rows.get(&field.scale.key(&value.label)).copied().unwrap_or(0));
        match &props.among {
            Some(among) => rows + value.texts.iter().filter(|id| among.contains(id)).count(),
            None => rows + value.texts.len(),
        }
    };
    let is_ticked = |value: &Value| ticked.borrow().contains(&value.label);
    let mut values: Vec<(&Value, usize)> = (field.every().iter())
        .filter(|value| value.label.to_lowercase().contains(&*wanted))
        .map(|value| (value, texts_of(value)))
        .filter(|(value, texts)| *texts > 0 || is_ticked(value))
        .collect();
    if values.len() > LISTED_MAX {
        values.sort_by_key(|(value, texts)| (!is_ticked(value), std::cmp::Reverse(*texts)));
    }

    let tick = |(value, texts): &(&Value, usize)| {
        let label = value.label.clone();
        let latest = ticked.clone();
        let apply = props.apply.clone();
        let onchange = move |_: Event| {
            let mut labels = latest.borrow().clone();
            if labels.extract_if(.., |other| *other == label).count() == 0 {
                labels.push(label.clone());
            }
            latest.replace(labels.clone());
            apply.emit((!labels.is_empty()).then_some(Test::OneOf(labels)));
        };
        html! {
            <label key={value.label.clone()}>
                <input type="checkbox" value={value.label.clone()} checked={is_ticked(value)} {onchange} />
                <bdi>{ field.shown(&value.label) }</bdi>
                <span class="quiet">{ count(*texts as u64) }</span>
            </label>
        }
    };
    let search = wanted.setter();
    html! {
        <>
            if field.every().len() >= SEARCHED_FROM && !field.is_numeric() {
                <input type="search" placeholder="Find a value" aria-label="Find a value" autocomplete="off"
                    oninput={move |event: InputEvent| search.set(value_of(&event).trim().to_lowercase())} />
            }
            <fieldset class="ticks">
                <legend class="unseen">{ field.title() }</legend>
                { for values.iter().take(LISTED_MAX).map(tick) }
            </fieldset>
            if values.len() > LISTED_MAX {
                <p class="quiet">{ format!("These are the most frequent of {}.", count((values.len() + field.omitted.values) as u64)) }</p>
            }
        </>
    }
}
