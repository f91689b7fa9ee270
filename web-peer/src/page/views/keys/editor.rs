//! Shows, edits, creates and deletes one key, next to the commands that do the same.
//!
//! Every change is conditional on the version that the user saw, so it never overwrites another client's change unasked.

use super::form::{Draft, Form};
use crate::page::browser::address::{self, is_for_manager};
use crate::page::browser::format::bytes;
use crate::page::state::controller::{Controller, describe, use_controller};
use crate::page::widgets::copyable::{CopyButton, Copyable};
use base::time::Duration;
use node::api::{Consistency, ErrorCode, KeyView, Reply, Request};
use node::state_machine::{Condition, Key, KeyChange, KeyOperation, Version};
use node::wire::invitation::Permission;
use std::collections::HashSet;
use wasm_bindgen::JsValue;
use web_sys::window;
use yew::platform::spawn_local;
use yew::prelude::*;

pub fn may_write() -> bool {
    address::permission() == Permission::Manage
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// `None` creates a key.
    pub name: Option<Key>,
    /// The value is read again when this changes.
    pub version: Option<Version>,
    pub on_created: Callback<Key>,
}

#[derive(Clone, PartialEq)]
enum Doing {
    Reading,
    /// With the key as it was when the user began.
    Editing(Box<KeyView>),
    Deleting(Version),
}

#[component]
pub fn Editor(props: &Props) -> Html {
    let controller = use_controller();
    let read = use_state(|| None::<Result<KeyView, String>>);
    let doing = use_state(|| {
        let before = Draft::of(props.name.as_ref()).and_then(|draft| draft.before);
        before.map_or(Doing::Reading, |before| Doing::Editing(Box::new(before)))
    });
    let expiry = use_memo((*read).clone(), expiry);
    // Each step removes the button that had the focus.
    use_effect_with(((*doing).clone(), matches!(*read, Some(Ok(_)))), |_| {
        let focused = window().and_then(|window| window.document()?.active_element());
        if focused.is_none_or(|focused| focused.tag_name() == "BODY") {
            address::focus("keep-key").or_else(|| address::focus("key-title"));
        }
    });
    use_effect_with((props.name.clone(), props.version), {
        let controller = controller.clone();
        let read = read.setter();
        move |(key, _)| {
            let Some(key) = key.clone() else { return };
            spawn_local(async move {
                let reply = controller.ask(Request::GetKey { key, consistency: Consistency::Stale }).await;
                read.set(match reply {
                    Some(Ok(Reply::Key(view))) => Some(Ok(*view)),
                    Some(Err(error)) if error.code == ErrorCode::NotFound => {
                        Some(Err("This key was deleted, or has expired.".to_owned()))
                    }
                    Some(Err(error)) => Some(Err(describe(&error))),
                    _ => None,
                });
            });
        }
    });
    let Some(key) = &props.name else {
        let on_created = props.on_created.clone();
        return html! {
            <>
                <h2 class="asked">{ if may_write() { "New key" } else { "Keys" } }</h2>
                <p class="quiet">{ "Every member has a copy of each key. Slashes in names make folders." }</p>
                if may_write() {
                    <Form before={None} on_done={move |key: Option<Key>| key.into_iter().for_each(|key| on_created.emit(key))} />
                }
            </>
        };
    };
    let start = |next: Doing| {
        let doing = doing.setter();
        Callback::from(move |_: MouseEvent| doing.set(next.clone()))
    };
    let content = match (&*doing, &*read) {
        (Doing::Editing(before), _) => {
            let doing = doing.setter();
            html! { <Form before={(**before).clone()} on_done={move |_| doing.set(Doing::Reading)} /> }
        }
        (_, None) => Html::default(),
        (_, Some(Err(reason))) => html! { <p class="warning" role="status">{ reason }</p> },
        (Doing::Deleting(version), Some(Ok(view))) => {
            let change = KeyChange {
                key: key.clone(),
                condition: Condition::Version(*version),
                operation: KeyOperation::Delete,
            };
            let delete = start(Doing::Reading).reform(move |click| {
                let change = change.clone();
                controller.spawn(async move |controller| match apply(&controller, change).await {
                    Ok(()) => {}
                    Err(Refusal::Conflict(_)) => controller
                        .report("Someone else has changed this key, so you have not deleted it.".to_owned()),
                    Err(Refusal::Other(reason)) => controller.report(reason),
                });
                click
            });
            value(
                view,
                expiry.as_deref(),
                html! {
                    <>
                        <button id="keep-key" aria-describedby="sure" onclick={start(Doing::Reading)}>{ "Keep it" }</button>
                        <button id="delete-for-everyone" class="danger" onclick={delete}>{ "Delete for everyone" }</button>
                        <span id="sure">{ "Delete this key? This cannot be undone." }</span>
                    </>
                },
            )
        }
        (Doing::Reading, Some(Ok(view))) => value(
            view,
            expiry.as_deref(),
            html! {
                <>
                    if may_write() {
                        <button id="delete-key" onclick={start(Doing::Deleting(view.version))}>{ "Delete …" }</button>
                    }
                    if let Some(text) = text_of(view) {
                        // A text area would change carriage returns.
                        if may_write() && !text.contains('\r') {
                            <button id="edit-key" onclick={start(Doing::Editing(Box::new(view.clone())))}>{ "Edit" }</button>
                        }
                        <CopyButton text={text.to_owned()} what="value" label="Copy value" />
                    }
                </>
            },
        ),
    };
    let ttl = read.as_ref().and_then(|read| read.as_ref().ok()?.ttl);
    html! {
        <>
            <h2 id="key-title" class="asked" tabindex="-1"><code>{ key.as_str() }</code></h2>
            { content }
            <h3>{ "The same in a terminal" }</h3>
            <p class="quiet">{ "First set WORDRAFT_RELAY to this room’s link, which is under Invite." }</p>
            { for commands(key, ttl).filter(|_| is_for_manager()).map(|command| html! { <Copyable text={command} what="command" /> }) }
        </>
    }
}

pub fn text_of(view: &KeyView) -> Option<&str> {
    str::from_utf8(view.value.as_deref().unwrap_or_default()).ok()
}

fn value(view: &KeyView, expiry: Option<&str>, controls: Html) -> Html {
    let fact = |name: &'static str, value: String| html! { <div><dt>{ name }</dt><dd><bdi>{ value }</bdi></dd></div> };
    html! {
        <>
            <dl class="totals" id="key-facts">
                { fact("Version", view.version.get().to_string()) }
                { fact("Size", bytes(view.bytes)) }
                { view.by.clone().map(|by| fact("Changed by", by)) }
                { fact("Expires", expiry.unwrap_or("never").to_owned()) }
            </dl>
            <Value text={text_of(view).map_or_else(|| "This value is not text. The command below prints it.".to_owned(), indented)} />
            <p class="choices">{ controls }</p>
        </>
    }
}

/// A date and time, which stay true while the key is on show.
fn expiry(read: &Option<Result<KeyView, String>>) -> Option<String> {
    let ttl = read.as_ref()?.as_ref().ok()?.ttl?;
    let date = js_sys::Date::new(&(js_sys::Date::now() + ttl.as_millis() as f64).into());
    Some(date.to_locale_string("en-GB", &JsValue::UNDEFINED).into())
}

#[derive(PartialEq, Properties)]
struct ValueProps {
    text: String,
}

/// Marks the lines that the previous value did not have.
#[component]
fn Value(ValueProps { text }: &ValueProps) -> Html {
    let previous = use_mut_ref(|| text.clone());
    let before = use_memo(text.clone(), |text| previous.replace(text.clone()));
    let known: HashSet<&str> = before.lines().map(|line| line.trim_end_matches(',')).collect();
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let is_known = |line: &str| known.contains(line.trim_end_matches(['\r', '\n']).trim_end_matches(','));
    let runs = lines.chunk_by(|one, other| is_known(one) == is_known(other));
    html! {
        <pre id="key-value" tabindex="0" role="region" aria-label="Value">
            { for runs.map(|run| if is_known(run[0]) { run.concat().into() } else { html! { <mark>{ run.concat() }</mark> } }) }
        </pre>
    }
}

/// Indents JSON objects and arrays. It keeps every token as it is: parsing would round large numbers and reorder members.
fn indented(text: &str) -> String {
    const DEPTH_MAX: usize = 16;
    if !text.trim_start().starts_with(['{', '[']) || js_sys::JSON::parse(text).is_err() {
        return text.to_owned();
    }
    let mut out = String::new();
    let mut depth = 0_usize;
    let mut is_quoted = false;
    let mut letters = text.chars();
    let line = |out: &mut String, depth: usize| out.extend(["\n", &"  ".repeat(depth.min(DEPTH_MAX))]);
    while let Some(letter) = letters.next() {
        if !is_quoted && matches!(letter, '}' | ']') {
            depth -= 1;
            line(&mut out, depth);
        }
        if is_quoted || !letter.is_whitespace() {
            out.push(letter);
        }
        match (is_quoted, letter) {
            (_, '"') => is_quoted = !is_quoted,
            (true, '\\') => out.extend(letters.next()),
            (false, ':') => out.push(' '),
            (false, '{' | '[' | ',') => {
                depth += usize::from(letter != ',');
                line(&mut out, depth);
            }
            _ => {}
        }
    }
    out
}

/// `put` repeats the time to live, because it would otherwise make the key permanent.
fn commands(key: &Key, ttl: Option<Duration>) -> impl Iterator<Item = String> {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "/._-:".contains(letter);
    let key = key.as_str();
    let quoted =
        if key.chars().all(is_plain) { key.to_owned() } else { format!("'{}'", key.replace('\'', r"'\''")) };
    let quoted = if key.starts_with('-') { format!("-- {quoted}") } else { quoted };
    let ttl = ttl.map(|ttl| format!("--ttl {}s ", ttl.as_secs() + 1)).unwrap_or_default();
    [
        format!("get {quoted}"),
        format!("watch {quoted}"),
        format!("put {ttl}{quoted} VALUE"),
        format!("delete {quoted}"),
    ]
    .into_iter()
    .map(|command| format!("wordraft kv {command}"))
}

/// Why a change was not made.
pub enum Refusal {
    /// The key has another version by now, or none.
    Conflict(Option<Version>),
    Other(String),
}

pub async fn apply(controller: &Controller, change: KeyChange) -> Result<(), Refusal> {
    match controller.ask(Request::ChangeKey { change }).await {
        Some(Ok(Reply::KeyConflict { current })) => Err(Refusal::Conflict(current)),
        Some(Ok(_)) => Ok(()),
        Some(Err(error)) => Err(Refusal::Other(describe(&error))),
        None => Err(Refusal::Other("This tab is not a member of the cluster.".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wasm_bindgen_test::wasm_bindgen_test;

    #[wasm_bindgen_test]
    fn json_is_indented_but_not_changed() {
        let json = r#"{"z": 12345678901234567890,"a":["x\", {y}"]}"#;
        assert_eq!(
            indented(json),
            "{\n  \"z\": 12345678901234567890,\n  \"a\": [\n    \"x\\\", {y}\"\n  ]\n}"
        );
        assert_eq!(indented("{not json]]"), "{not json]]");
    }

    #[wasm_bindgen_test]
    fn names_stay_text_in_commands() {
        let get = |key: &str| commands(&key.parse().unwrap(), None).next().unwrap();
        assert_eq!(get("a/b"), "wordraft kv get a/b");
        assert_eq!(get("it's $(x)"), r"wordraft kv get 'it'\''s $(x)'");
        assert_eq!(get("--stale"), "wordraft kv get -- --stale");
        let put = commands(&"a".parse().unwrap(), Some(Duration::from_millis(59_900))).nth(2);
        assert_eq!(put.unwrap(), "wordraft kv put --ttl 60s a VALUE");
    }
}
