//! Markup that several views share, and the values of their controls.

use web_sys::HtmlInputElement;
use yew::prelude::*;

/// The value of the input, menu or text area that sent this event. All three have the same property.
pub fn value_of(event: &Event) -> String {
    event.target_unchecked_into::<HtmlInputElement>().value()
}

/// Like [`value_of`], and empty if the control is not on the page.
pub fn value_in(control: &NodeRef) -> String {
    control.cast::<HtmlInputElement>().map(|control| control.value()).unwrap_or_default()
}

/// The headings of some columns of text, then of some columns of numbers.
pub fn headings(texts: &[&str], numbers: &[&str]) -> Html {
    let texts = texts.iter().map(|text| html! { <th scope="col">{ text }</th> });
    texts.chain(numbers.iter().map(|text| html! { <th scope="col" class="number">{ text }</th> })).collect()
}

/// A cell for each number.
pub fn numbers(numbers: &[String]) -> Html {
    numbers.iter().map(|number| html! { <td class="number">{ number }</td> }).collect()
}

/// A sentence whose “quoted words” the browser does not translate.
pub fn quoting(sentence: &str) -> Html {
    let piece = |piece: &str| match piece.strip_suffix('”') {
        Some(words) => html! { <><bdi>{ words }</bdi>{ "”" }</> },
        None => piece.into(),
    };
    sentence.split_inclusive(['“', '”']).map(piece).collect()
}

/// A sentence in which the browser does not translate these names.
pub fn naming(sentence: &str, names: &[&str]) -> Html {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric();
    let found = names
        .iter()
        .filter(|name| !name.is_empty())
        .filter_map(|name| Some((name, sentence.split_once(name)?)));
    let whole =
        found.filter(|(_, (before, after))| !before.ends_with(is_letter) && !after.starts_with(is_letter));
    match whole.max_by_key(|(name, _)| name.len()) {
        Some((name, (before, after))) => {
            html! { <>{ naming(before, names) }<bdi>{ *name }</bdi>{ naming(after, names) }</> }
        }
        None => sentence.into(),
    }
}

pub fn warning(reason: &str) -> Html {
    html! { <p class="warning" role="alert">{ quoting(reason) }</p> }
}

/// A labelled bar. `share` is the part that is done and the whole, if they are known.
pub fn progress_bar(id: &'static str, label: Html, share: Option<[u64; 2]>) -> Html {
    html! {
        <div class="progress">
            <label for={id}>{ label }</label>
            <progress {id} max={share.map(|[_, all]| all.max(1).to_string())} value={share.map(|[done, _]| done.to_string())} />
        </div>
    }
}

/// A labelled menu of values and their names.
pub fn menu(
    id: &'static str,
    label: &str,
    options: Vec<[String; 2]>,
    chosen: &str,
    on_choose: Callback<String>,
) -> Html {
    html! { <label class="pair">{ label }{ select(id, None, options, chosen, on_choose) }</label> }
}

/// A menu whose entries explain themselves, so that only screen readers need its `label`.
pub fn bare_menu(
    id: &'static str,
    label: &'static str,
    options: Vec<[String; 2]>,
    chosen: &str,
    on_choose: Callback<String>,
) -> Html {
    html! { <span class="pair">{ select(id, Some(label), options, chosen, on_choose) }</span> }
}

fn select(
    id: &'static str,
    label: Option<&'static str>,
    options: Vec<[String; 2]>,
    chosen: &str,
    on_choose: Callback<String>,
) -> Html {
    html! {
        // Browsers ignore `selected` once the user has made a choice.
        <select key={options.len()} {id} aria-label={label} ~value={chosen.to_owned()} autocomplete="off" onchange={on_choose.reform(|event: Event| value_of(&event))}>
            { for options.into_iter().map(|[value, name]| html! { <option key={&*value} selected={value == chosen} value={value.clone()}>{ name }</option> }) }
        </select>
    }
}

/// The forms that a word stands for.
pub fn members(forms: Option<String>) -> Option<Html> {
    forms.map(|forms| html! { <small class="forms">{ forms }</small> })
}
