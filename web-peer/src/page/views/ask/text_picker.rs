//! Selects the texts of a question: all, by field values, or one by one.

use crate::page::browser::format::capitalised;
use crate::page::state::fields::{Field, Value, written};
use crate::page::state::selection::{Chosen, all_of, common};
use crate::page::state::sentences;
use crate::page::widgets::markup::value_of;
use crate::page::widgets::popover::Popover;
use crate::page::widgets::text_checkboxes::Ticks;
use node::state_machine::Document;
use std::rc::Rc;
use yew::prelude::*;

/// Further menus are shown with the list of texts.
const MENUS_MAX: usize = 2;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub texts: Vec<Rc<Document>>,
    pub fields: Vec<Field>,
    pub chosen: String,
    pub on_choose: Callback<String>,
}

/// A menu for each field, and a check box for each text. An empty selection means all texts.
#[component]
pub fn Texts(props: &Props) -> Html {
    let Props { texts, fields, chosen, on_choose } = props;
    let chosen = Chosen::read(chosen, fields);
    let groups = match &chosen {
        Chosen::Groups(groups) => groups.clone(),
        _ => Vec::new(),
    };
    let ticked = chosen.texts().unwrap_or_default();
    let menu = |field: &Field| {
        let others: Vec<&Value> =
            groups.iter().filter(|(other, _)| other.name != field.name).map(|(_, value)| *value).collect();
        let among = common(others.iter().copied());
        let now = groups.iter().find(|(other, _)| other.name == field.name).map(|(_, value)| *value);
        let several = field
            .values_in(&props.chosen)
            .filter(|values| values.len() > 1)
            .map(|values| format!("{}: {} chosen", capitalised(&field.name), values.len()));
        // Omit values that would select no text.
        let options = field.choices().filter_map(|value| {
            let texts = among.as_ref().map_or(value.texts.len(), |among| (among & &value.texts).len());
            (texts > 0).then(|| html! {
                <option key={value.label.clone()} translate="no" value={value.label.clone()} selected={now == Some(value)}>{ sentences::group(value, texts) }</option>
            })
        });
        let choose = {
            let fields = fields.clone();
            let name = field.name.clone();
            let groups: Vec<(String, Value)> =
                groups.iter().map(|(field, value)| (field.name.clone(), (*value).clone())).collect();
            on_choose.reform(move |event: Event| {
                let label = value_of(&event);
                let value = |field: &'_ Field| {
                    if field.name == name {
                        return field.choices().find(|value| value.label == label).cloned();
                    }
                    groups.iter().find(|(other, _)| *other == field.name).map(|(_, value)| value.clone())
                };
                let values: Vec<Value> = fields.iter().filter_map(value).collect();
                all_of(&values.iter().collect::<Vec<_>>())
            })
        };
        html! {
            // Browsers ignore `selected` once the user has made a choice.
            <select key={several.clone().unwrap_or_else(|| field.name.clone())} aria-label={field.name.clone()} class={now.map(|_| "chosen")}
                ~value={now.map(|value| value.label.clone()).or(several.clone()).unwrap_or_default()} onchange={choose} autocomplete="off">
                <option value="" selected={now.is_none() && several.is_none()}>{ format!("{}: all", capitalised(&field.name)) }</option>
                { several.clone().map(|label| html! { <option selected=true>{ label }</option> }) }
                { for options }
            </select>
        }
    };
    let (first, more) = fields.split_at(fields.len().min(MENUS_MAX));
    html! {
        <div id="ask-texts" role="group" aria-label="Which texts">
            { for first.iter().map(menu) }
            <Popover label={sentences::asked_texts(&chosen, ticked.len(), texts.len())}>
                if !matches!(chosen, Chosen::All) {
                    <button class="link" onclick={on_choose.reform(|_: MouseEvent| String::new())}>{ "All texts" }</button>
                }
                if !more.is_empty() {
                    <div class="choices">{ for more.iter().map(menu) }</div>
                }
                <Ticks legend="Only in these texts" texts={texts.clone()} {ticked} on_change={on_choose.reform(|texts| written(&texts))} />
            </Popover>
        </div>
    }
}
