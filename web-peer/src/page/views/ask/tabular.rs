//! Shows the export table of a question that has no view of its own.

use super::figures::{forms, without};
use crate::page::browser::address;
use crate::page::browser::format::{count, plural, rate};
use crate::page::browser::http::Fetched;
use crate::page::state::question::{BY_PART, Question};
use crate::page::state::request::{use_asked, use_options_by_part};
use crate::page::state::table_questions::{Input, Link, Table};
use crate::page::widgets::analysis_form::Division;
use crate::page::widgets::export;
use crate::page::widgets::markup::{menu, warning};
use crate::page::widgets::settings::settings;
use questions::frequencies::Frequencies;
use questions::{Answer, Answered, Subject as _};
use tables::{Cell, Sheet};
use web_sys::{HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

pub const TABLES: &[Table] = &[table::<Frequencies>(
    "Table",
    "Word frequencies",
    &[
        ("words", Input::List("sea, ship*, war = battle|army")),
        ("by", Input::Field),
        ("counts", Input::Flag("Show counts")),
    ],
)];

pub const LINKS: [Link; TABLES.len()] = {
    let mut links = [TABLES[0].link(); TABLES.len()];
    let mut index = 1;
    while index < links.len() {
        links[index] = TABLES[index].link();
        index += 1;
    }
    links
};

const fn table<Q: questions::Question>(
    tab: &'static str,
    title: &'static str,
    inputs: &'static [(&'static str, Input)],
) -> Table {
    Table {
        route: Q::NAME,
        signature: Q::SIGNATURE,
        quotes_texts: Q::QUOTES_TEXTS,
        tab,
        title,
        inputs,
        view: answer::<Q::Answer>,
    }
}

/// Larger tables are shown in part, and exported in full.
const CELLS_MAX: usize = 10_000;
const COLUMNS_MAX: usize = 200;

#[derive(PartialEq, Properties)]
struct FormProps {
    index: usize,
    values: Vec<String>,
    texts: String,
    on_ask: Callback<Question>,
}

#[component]
fn TableForm(props: &FormProps) -> Html {
    let index = props.index;
    let texts = props.texts.clone();
    let list = use_node_ref();
    let Table { route, inputs, .. } = &TABLES[index];
    let values = props.values.clone();
    use_effect_with(
        (list.clone(), values.first().filter(|words| !words.is_empty()).cloned()),
        |(list, words)| {
            if let (Some(list), Some(words)) = (list.cast::<HtmlTextAreaElement>(), words) {
                list.set_value(words);
            }
        },
    );
    let ask = props.on_ask.reform({
        let list = list.clone();
        move |event: Event| {
            event.prevent_default();
            let mut values = values.clone();
            if let Some(list) = list.cast::<HtmlTextAreaElement>() {
                values[0] = list.value();
            }
            Question::Table { index, values, texts: texts.clone() }
        }
    });
    // A text area keeps the line ends of a pasted column. Enter submits, as in the other forms.
    let on_key = ask.filter_reform(|event: KeyboardEvent| {
        (event.key() == "Enter" && !event.shift_key() && !event.is_composing()).then(|| event.into())
    });
    let id = format!("{route}-input");
    let Some((_, Input::List(example))) = inputs.first() else { return Html::default() };
    html! {
        <form class="choices" onsubmit={ask.reform(SubmitEvent::into)}>
            <label for={id.clone()}>{ "Words, typed or pasted" }</label>
            <textarea {id} class="line" rows="1" spellcheck="false" required=true placeholder={*example} ref={list}
                autocomplete="off" onkeydown={move |event| _ = on_key.emit(event)} />
            <button type="submit">{ "Show" }</button>
        </form>
    }
}

#[derive(PartialEq, Properties)]
pub struct AnswerProps {
    pub index: usize,
    pub values: Vec<String>,
    pub texts: String,
    pub fields: Vec<[String; 2]>,
    pub among: Html,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn TableAnswer(props: &AnswerProps) -> Html {
    let AnswerProps { index, values, texts, fields, among, on_ask } = props;
    let table = &TABLES[*index];
    let is_divided = values.iter().any(|value| value == BY_PART);
    let mut options = use_options_by_part(texts, is_divided).with_matches();
    options.analysis.names = true;

    let own: Vec<_> =
        values.iter().map(|value| if value == BY_PART { String::new() } else { value.clone() }).collect();
    let request = options.request(table.route, table.signature).encoded_query(&table.link().query(&[], &own));
    let is_complete = !table.has_list() || !values[0].is_empty();
    let fetched = use_asked(if is_complete { request.into_path() } else { String::new() }, 0);
    // A large table is not built again at each event of the cluster.
    let shown =
        use_memo(fetched, |fetched| fetched.as_deref().map_or_else(|| without::<()>(None), table.view));

    let control = |(at, (_, input)): (usize, &(_, Input))| {
        let index = *index;
        let others = values.clone();
        let texts = texts.clone();
        let set = on_ask.reform(move |value| {
            let mut values = others.clone();
            values[at] = value;
            Question::Table { index, values, texts: texts.clone() }
        });
        match input {
            Input::Field => {
                let usual = [["", "text"], [BY_PART, "chapter or part"]].into_iter().take(
                    if address::hides_texts() || !table.signature.analysis.contains(&"parts") {
                        1
                    } else {
                        2
                    },
                );
                let options = usual.map(|it| it.map(String::from)).chain(fields.iter().cloned());
                html! { <>{ menu("table-by", "By", options.collect(), &values[at], set) } if is_divided { <Division /> }</> }
            }
            Input::Flag(label) => html! {
                <label class="pair">
                    <input type="checkbox" checked={values[at] == "true"}
                        onchange={set.reform(|event: Event| event.target_unchecked_into::<HtmlInputElement>().checked().to_string())} />
                    { *label }
                </label>
            },
            Input::List(_) => Html::default(),
        }
    };

    let form = html! { <TableForm index={*index} values={values.clone()} texts={texts.clone()} {on_ask} /> };
    html! {
        <div id={table.route}>
            <h2 class="asked">{ table.title }{ among.clone() }</h2>
            if is_complete {
                { (*shown).clone() }
                { settings("the words and the columns", html! { <>{ form }{ for table.inputs.iter().enumerate().map(control) }</> }) }
            } else {
                { form }
            }
        </div>
    }
}

fn answer<A: Answer>(fetched: &Fetched) -> Html {
    match fetched.parse::<Answered<A>>() {
        Ok(found) => {
            html! { <>{ view(&found.answer.sheet()) }{ export::table("table", found.answer.sheet()) }{ forms(&found) }</> }
        }
        Err(reason) => warning(&reason),
    }
}

pub fn view(sheet: &Sheet<'_>) -> Html {
    let columns = sheet.head.len().clamp(1, COLUMNS_MAX);
    let rows = sheet.rows.len().min(CELLS_MAX / columns);
    let cell = |cell: &Cell| match cell {
        Cell::Text(text) | Cell::Before(text) => html! { <th scope="row"><bdi>{ text }</bdi></th> },
        Cell::Number(number) if number.fract() == 0.0 => html! { <td>{ count(*number as u64) }</td> },
        Cell::Number(number) => html! { <td>{ rate(*number) }</td> },
        Cell::Empty => html! { <td>{ "–" }</td> },
    };
    html! {
        <>
            <div class="scroll" tabindex="0" role="region" aria-label={sheet.name}>
                <table class="sheet">
                    <caption>{ sheet.name }</caption>
                    <thead><tr>{ for sheet.head.iter().take(columns).map(|name| html! { <th scope="col"><bdi>{ *name }</bdi></th> }) }</tr></thead>
                    <tbody>{ for sheet.rows[..rows].iter().map(|row| html! { <tr>{ for row.iter().take(columns).map(cell) }</tr> }) }</tbody>
                </table>
            </div>
            if (rows, columns) != (sheet.rows.len(), sheet.head.len()) {
                <p class="quiet">{ format!("Showing {} and {}. The files have the whole table.", plural(rows as u64, "row", "rows"), plural(columns as u64, "column", "columns")) }</p>
            }
        </>
    }
}
