//! Hand-ins as a teacher sees them: the rounds of the room, and the code and ticks of one for the projector.

use super::use_work;
use crate::page::browser::address;
use crate::page::browser::collation::sort_by_name;
use crate::page::browser::format::plural;
use crate::page::browser::http::{call, use_revised};
use crate::page::state::controller::use_controller;
use crate::page::state::model::Model;
use crate::page::state::question::Question;
use crate::page::widgets::copyable::CopyButton;
use crate::page::widgets::markup::{value_in, warning};
use crate::page::widgets::qr::qr_code;
use api::{JoinCode, NewRound, ROUND_FIELD, RoundChange, RoundList, RoundState, RoundView, WriterList};
use gloo_timers::callback::Timeout;
use node::authorship::author_in;
use web_sys::{Element, HtmlDialogElement};
use yew::prelude::*;

/// The code may expire, or another manager may change a round.
const REFRESH_MS: u32 = 5000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub model: UseReducerHandle<Model>,
    pub origin: String,
}

/// The current texts of a round, as the names of their pupils. Namesakes have numbers.
fn handed_in(model: &Model, round: &RoundView) -> Vec<String> {
    let texts = model.texts();
    let is_of_round = |id| model.identities.hand_in(id).is_some_and(|hand_in| hand_in.round == round.round);
    let own = texts.iter().filter(|text| is_of_round(text.id)).filter_map(|text| model.fields.get(&text.id));
    let mut names: Vec<&str> = own.map(|fields| author_in(fields).unwrap_or("No name")).collect();
    sort_by_name(&mut names, |name| name);

    let mut people = Vec::new();
    for namesakes in names.chunk_by(|one, next| one == next) {
        match namesakes {
            [name] => people.push((*name).to_owned()),
            _ => people.extend((1..=namesakes.len()).map(|number| format!("{} #{number}", namesakes[0]))),
        }
    }
    people
}

fn state_of(round: &RoundView) -> &'static str {
    match round.state {
        RoundState::Open => "open",
        RoundState::Closed => "closed",
        RoundState::Revealed => "revealed",
    }
}

#[component]
pub fn Rounds(Props { model, origin }: &Props) -> Html {
    let work = use_work();
    let name = use_node_ref();
    let shown = use_state_eq(|| None::<u32>);
    let refreshes = use_state(|| 0);
    let refreshed = *refreshes;
    let list = use_revised::<RoundList>("rounds".to_owned(), *work.ended + *refreshes);
    use_effect_with(*refreshes, move |&done| {
        let timer = Timeout::new(REFRESH_MS, move || refreshes.set(done + 1));
        move || drop(timer)
    });

    // The dialog has put the focus on its close button, which a space in the name would press.
    use_effect_with((list.is_some(), *shown), |_| _ = address::focus("round-name"));

    let rounds = match list.as_deref() {
        Some(Ok(list)) => &list.rounds[..],
        Some(Err(why)) => return warning(&format!("The rounds can’t be listed: {why}.")),
        None => return Html::default(),
    };
    if let Some(round) = rounds.iter().find(|round| Some(round.round) == *shown) {
        let back = shown.setter();
        return html! {
            <Round model={model.clone()} origin={origin.clone()} round={round.clone()} revision={refreshed} {work} on_back={move |_| back.set(None)} />
        };
    }

    let onsubmit = work.on({
        let name = name.clone();
        let shown = shown.setter();
        async move || {
            let request = serde_json::to_string(&NewRound { name: value_in(&name) }).ok();
            let round: RoundView = call("POST", "rounds", request).await?;
            shown.set(Some(round.round));
            call::<JoinCode>("PUT", "code", None).await.map(drop)
        }
    });
    let entry = |round: &RoundView| {
        let number = round.round;
        let shown = shown.setter();
        html! {
            <li key={number}>
                <button class="link" onclick={move |_| shown.set(Some(number))}><bdi>{ &round.name }</bdi></button>
                <small>{ format!("{}, {}", plural(handed_in(model, round).len() as u64, "text", "texts"), state_of(round)) }</small>
            </li>
        }
    };
    html! {
        <div id="rounds">
            <form {onsubmit}>
                <label>
                    { "Name of the new round" }
                    <input ref={name} id="round-name" required=true maxlength="60" placeholder="My holidays" autocomplete="off" />
                    <small>{ "Each pupil hands in one text, and can correct it. They read no other text until you reveal the round." }</small>
                </label>
                <button id="open-round" class="primary">{ "Open the round" }</button>
                { work.problem() }
            </form>
            if !rounds.is_empty() {
                <h3>{ "Earlier rounds" }</h3>
                <ul>{ for rounds.iter().map(entry) }</ul>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct RoundProps {
    model: UseReducerHandle<Model>,
    origin: String,
    round: RoundView,
    /// Increases every few seconds.
    revision: u32,
    work: super::Work,
    on_back: Callback<MouseEvent>,
}

#[component]
fn Round(RoundProps { model, origin, round, revision, work, on_back }: &RoundProps) -> Html {
    let controller = use_controller();
    let link = format!("{origin}/join#{}", round.token);
    let people = handed_in(model, round);

    let path = if round.state == RoundState::Open {
        format!("rounds/{}/writers", round.round)
    } else {
        String::new()
    };
    let writers = use_revised::<WriterList>(path, *revision + people.len() as u32);
    let writers =
        writers.as_deref().and_then(|list| list.as_ref().ok()).filter(|_| round.state == RoundState::Open);
    let WriterList { names: writing, unnamed } = writers.cloned().unwrap_or_default();
    let still_writing = writing.len() + unnamed as usize;

    let change = |id: &'static str, label: &'static str, state: RoundState| {
        let path = format!("rounds/{}", round.round);
        let onclick = work.on(async move || {
            let request = serde_json::to_string(&RoundChange { state }).ok();
            call::<RoundView>("PATCH", &path, request).await.map(drop)
        });
        (round.state != state).then(|| html! { <button {id} {onclick}>{ label }</button> })
    };
    let new_code = work.on(async || call::<JoinCode>("PUT", "code", None).await.map(drop));

    let value = round.name.clone();
    let known = model.clone();
    let explore = move |event: MouseEvent| {
        let fields = known.fields_of_texts();
        let field = fields.iter().find(|field| field.name.eq_ignore_ascii_case(ROUND_FIELD));
        let texts =
            field.and_then(|field| field.value(&value)).map(|value| value.written()).unwrap_or_default();
        controller.open(Some(Question::word_list(&texts)));
        let dialog = event.target_unchecked_into::<Element>().closest("dialog").ok().flatten();
        dialog.inspect(|dialog| wasm_bindgen::JsCast::unchecked_ref::<HtmlDialogElement>(dialog).close());
    };

    html! {
        <>
            <div class="door">
                if round.state != RoundState::Closed {
                    { qr_code(&link) }
                }
                <div>
                    <p id="round-title"><bdi>{ &round.name }</bdi></p>
                    if let Some(code) = &round.code {
                        <p>{ "Scan this, or open" }</p>
                        <p id="short-address" translate="no">{ format!("{}/join", origin.trim_start_matches("http://")) }</p>
                        <p>{ "and enter the code" }</p>
                        <p id="code" translate="no">{ code }</p>
                    } else if round.state == RoundState::Open {
                        <p>{ "Scan this to hand in your text." }</p>
                        <button id="round-code" onclick={new_code}>{ "Show a code to type" }</button>
                    } else if round.state == RoundState::Closed {
                        <p id="round-state">{ "This round is closed. Pupils can still read their own text." }</p>
                    } else {
                        <p id="round-state">{ "Pupils can now read all texts of this round." }</p>
                    }
                </div>
            </div>
            { work.problem() }
            <div class="title">
                <h3 id="handed-in" aria-live="polite">
                    { if people.is_empty() { "Nobody has handed in yet".to_owned() } else { format!("{} handed in ✓", people.len()) } }
                    if still_writing > 0 {
                        <span id="still-writing" class="among">{ format!(" · {still_writing} still writing") }</span>
                    }
                </h3>
                <div class="choices">
                    <CopyButton text={link} what="link for pupils" label="Copy link" />
                    { change("reopen-round", "Reopen", RoundState::Open) }
                    { change("close-round", if round.state == RoundState::Open { "Close the round" } else { "Hide the texts" }, RoundState::Closed) }
                    { change("reveal-round", "Reveal the texts", RoundState::Revealed) }
                    <button id="explore-round" disabled={people.is_empty()} onclick={explore}>{ "Explore its words" }</button>
                    <button id="all-rounds" class="link" onclick={on_back}>{ "All rounds" }</button>
                </div>
            </div>
            <ul class="choices" translate="no">
                { for people.iter().map(|name| html! { <li class="added"><bdi>{ name }</bdi>{ " ✓" }</li> }) }
                { for writing.iter().map(|name| html! { <li class="writing"><bdi>{ name }</bdi>{ " …" }</li> }) }
            </ul>
        </>
    }
}
