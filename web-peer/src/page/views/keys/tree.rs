//! Keys as a tree, with `/` as the separator.

use node::state_machine::Key;
use yew::prelude::*;

/// Folders of a small store start open.
const OPEN_MAX: usize = 40;

/// Deeper levels are shown as part of the name.
const DEPTH_MAX: usize = 8;

#[derive(PartialEq, Properties)]
pub struct Props {
    /// In order.
    pub keys: Vec<Key>,
    pub selected: Option<Key>,
    pub is_searched: bool,
    pub on_select: Callback<Key>,
}

#[component]
pub fn Tree(props: &Props) -> Html {
    html! { <div id="tree">{ level(props, &props.keys, 0, 0) }</div> }
}

/// The keys of one folder, which share their first `prefix` bytes.
fn level(props: &Props, keys: &[Key], prefix: usize, depth: usize) -> Html {
    let folder =
        |key: &Key| key.as_str()[prefix..].find('/').filter(|_| depth < DEPTH_MAX).map(|at| prefix + at + 1);
    let are_together = |one: &Key, other: &Key| {
        folder(one).is_some_and(|end| other.as_str().starts_with(&one.as_str()[..end]))
    };
    let item = |keys: &[Key]| {
        let key = keys[0].clone();
        let Some(end) = folder(&key) else {
            let name = key.as_str()[prefix..].to_owned();
            let is_selected = props.selected.as_ref() == Some(&key);
            return html! {
                <li key={format!("key {name}")}>
                    <button aria-current={is_selected.then_some("true")} onclick={props.on_select.reform(move |_| key.clone())}>
                        { if name.is_empty() { "(no name)".to_owned() } else { name.clone() } }
                    </button>
                </li>
            };
        };
        let name = &key.as_str()[prefix..end];
        let is_open = props.is_searched
            || props.keys.len() <= OPEN_MAX
            || props.selected.as_ref().is_some_and(|key| keys.contains(key));
        html! {
            <li key={name}>
                <details open={is_open}>
                    <summary>{ name }<span class="quiet">{ keys.len() }</span></summary>
                    { level(props, keys, end, depth + 1) }
                </details>
            </li>
        }
    };
    html! { <ul>{ for keys.chunk_by(are_together).map(item) }</ul> }
}
