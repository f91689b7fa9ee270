//! Asks whether the day or the month comes first, where the dates of a field allow both.

use crate::page::browser::format::capitalised;
use crate::page::state::dates::reading;
use crate::page::state::fields::Field;
use texts::dates::{DateOrder, Period};
use yew::prelude::*;

/// Each button shows what one of the field's dates would then be.
pub fn question(field: &Field, chosen: Option<DateOrder>, on_choose: &Callback<DateOrder>) -> Html {
    let Some(dates) = &field.dates else { return Html::default() };
    let orders = dates.orders();
    let day = |label: &str, order| Some(Period::Day.label(dates.spelling().in_order(order).read(label)?));
    let is_telling =
        |label: &&str| matches!(orders[..], [one, other] if day(label, one) != day(label, other));
    let example = field.every().iter().map(|value| &*value.label).find(is_telling).unwrap_or_default();

    let button = |&order: &DateOrder| {
        let label = format!("{}: {}", capitalised(reading(order)), day(example, order).unwrap_or_default());
        html! { <button class={order.as_str()} aria-pressed={(chosen == Some(order)).to_string()} onclick={on_choose.reform(move |_| order)}>{ label }</button> }
    };
    html! {
        <div class="date-order">
            <p>{ format!("The dates of “{}” can be read in two ways. Which day is {example}?", field.name) }</p>
            <div class="choices">{ for orders.iter().map(button) }</div>
        </div>
    }
}
