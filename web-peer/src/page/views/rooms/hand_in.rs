//! Hand-ins as a pupil sees them: a form, the own text, and the others' once the round is revealed.

use super::hand_in_form::{Form, NameForm};
use super::pupil::{Draft, Pupil};
use super::{migrate, visit};
use crate::page::browser::address;
use crate::page::browser::format::{capitalised, clock, plural};
use crate::page::widgets::markup::warning;
use api::{HandInToken, HandInView, HandedIn, RoundState};
use base::ids::DocumentId;
use futures_util::future::abortable;
use gloo_timers::future::TimeoutFuture;
use yew::platform::spawn_local;
use yew::prelude::*;

/// The teacher may close or reveal the round.
const REFRESH_MS: u32 = 4000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub token: HandInToken,
    /// The name that the pupil has entered together with the round's code.
    pub name: Option<String>,
}

/// Each visit gets a new component, so that nothing of one pupil is left for the next.
#[component]
pub fn HandIn(props: &Props) -> Html {
    let pupil = Pupil::unnamed(props.token.clone());
    let arrival = use_memo((), |()| {
        let entered = props.name.clone().map(|name| Draft { name, ..Draft::default() });
        let left = migrate::take_draft(&pupil).or(visit::take_over(&pupil));
        entered.or(left).unwrap_or_default()
    });

    let ended = use_state(|| 0);
    let visits = *ended;
    let is_first = visits == 0;
    let arrival = if is_first { (*arrival).clone() } else { Draft::default() };
    html! { <Visit key={visits} {pupil} {arrival} {is_first} on_end={move |()| ended.set(visits + 1)} /> }
}

#[derive(PartialEq, Properties)]
struct VisitProps {
    pupil: Pupil,
    /// The name and the text with which the visit begins.
    arrival: Draft,
    /// After a visit has ended, a page without a name is probably not in use.
    is_first: bool,
    on_end: Callback<()>,
}

/// The round as the relay last showed it to a pupil.
#[derive(Clone, PartialEq)]
struct Seen {
    by: Pupil,
    round: HandInView,
}

/// Asks for the round every few seconds, and returns why that has failed. A new `revision` drops the answer that is under way.
#[hook]
fn use_refresh(
    pupil: &Pupil,
    is_in_use: bool,
    revision: u32,
    seen: UseStateSetter<Option<Seen>>,
) -> Option<String> {
    let trouble = use_state_eq(|| None);
    let set_trouble = trouble.setter();
    use_effect_with((pupil.clone(), revision), move |(pupil, _)| {
        let pupil = pupil.clone();
        let (refreshing, handle) = abortable(async move {
            loop {
                let answer = if is_in_use { pupil.view().await } else { pupil.public_view().await };
                set_trouble.set(answer.as_ref().err().cloned());
                if let Ok(round) = answer {
                    seen.set(Some(Seen { by: pupil.clone(), round }));
                }
                TimeoutFuture::new(REFRESH_MS).await;
            }
        });
        spawn_local(async { _ = refreshing.await });
        move || handle.abort()
    });
    (*trouble).clone()
}

#[component]
fn Visit(props: &VisitProps) -> Html {
    let named = use_state_eq(|| props.pupil.named(&props.arrival.name));
    let pupil = (*named).clone();
    // The form is shown for as long as there is a draft.
    let draft =
        use_state(|| Some(props.arrival.clone()).filter(|it| !it.is_blank()).or_else(|| pupil.draft()));
    let end_in_all_tabs = visit::use_visit(&pupil, draft.as_ref(), props.on_end.clone());

    let seen = use_state_eq(|| None::<Seen>);
    let hand_ins = use_state(|| 0);
    let is_named = !pupil.name.is_empty();
    let trouble = use_refresh(&pupil, is_named || props.is_first, *hand_ins, seen.setter());
    let trouble = trouble.map(|why| warning(&format!("{}.", capitalised(&why)))).unwrap_or_default();
    let Some(Seen { by, round }) = (*seen).clone() else {
        return html! { <section class="notice rooms" id="hand-in"><h2>{ "Hand in your text" }</h2>{ trouble }</section> };
    };

    let on_typed = {
        let draft = draft.clone();
        let pupil = pupil.clone();
        Callback::from(move |typed: Draft| {
            let pupil = pupil.named(&typed.name);
            pupil.keep_draft(Some(&typed));

            // A pupil who deletes all words of a correction is still correcting.
            let is_correcting = draft.is_some() && pupil == *named;
            draft.set((is_correcting || !typed.is_blank()).then_some(typed));
            named.set(pupil);
        })
    };
    let on_done = {
        let draft = draft.setter();
        Callback::from(move |(pupil, round): (Pupil, Option<HandInView>)| {
            pupil.keep_draft(None);
            draft.set(None);
            hand_ins.set(*hand_ins + 1);
            if let Some(round) = round {
                seen.set(Some(Seen { by: pupil, round }));
            }
        })
    };

    let is_open = round.state == RoundState::Open;
    let is_answered = by == pupil;
    let own = match round.own.filter(|_| is_answered) {
        // What was typed stays on the screen when the round closes.
        earlier if draft.is_some() || earlier.is_none() && is_open => {
            let draft = Draft { name: pupil.name.clone(), ..(*draft).clone().unwrap_or_default() };
            html! { <Form pupil={pupil.clone()} {draft} {earlier} {is_open} {on_typed} {on_done} /> }
        }
        Some(own) => {
            let on_correct = is_open.then(|| Callback::from(move |correction| draft.set(Some(correction))));
            html! { <Own key={own.id.to_string()} pupil={pupil.clone()} text={own.clone()} {on_correct} /> }
        }
        None if !is_named => html! { <NameForm pupil={pupil.clone()} {on_typed} /> },
        None if is_answered => {
            html! { <p id="no-text">{ "No text was handed in under this name from this browser." }</p> }
        }
        None => Html::default(),
    };
    html! {
        <section class="notice rooms" id="hand-in">
            <div><h2><bdi>{ &round.name }</bdi></h2><p id="round-state" role="status">{ promise(round.state) }</p></div>
            <div>{ trouble }</div>
            if !round.others.is_empty() {
                <div id="others">
                    <h3>{ plural(round.others.len() as u64, "other text", "other texts") }</h3>
                    { for round.others.iter().map(|text| html! { <Other key={text.id.to_string()} pupil={pupil.clone()} text={text.clone()} /> }) }
                </div>
            }
            { own }
            if is_named {
                { ways_out(&pupil, end_in_all_tabs) }
            }
        </section>
    }
}

fn promise(state: RoundState) -> &'static str {
    match state {
        RoundState::Open => {
            "Your name appears on the class’s screen. Your teacher can read your text once you hand it in, and your classmates once the round is revealed."
        }
        RoundState::Closed => "This round is closed. Your classmates can’t read your text.",
        RoundState::Revealed => "Your teacher has revealed this round: you can read each other’s texts.",
    }
}

fn ways_out(pupil: &Pupil, end_in_all_tabs: Callback<()>) -> Html {
    let pass_on = end_in_all_tabs.reform(|_| ());
    let leaving = pupil.clone();
    let sign_out = move |_| {
        let question = "What you have handed in stays handed in, but this browser can no longer show or correct it, not even under your name. An unsent text is deleted. Continue?";
        if address::confirm(question) {
            leaving.forget();
            end_in_all_tabs.emit(());
        }
    };
    html! {
        <p class="choices">
            <button id="next-pupil" class="link" onclick={pass_on}>{ "Not " }<bdi>{ &pupil.name }</bdi>{ "? Enter your name" }</button>
            <button id="sign-out" class="link" onclick={sign_out}>{ "Shared computer? Sign out" }</button>
        </p>
    }
}

#[derive(PartialEq, Properties)]
struct TextProps {
    pupil: Pupil,
    text: HandedIn,
    #[prop_or_default]
    on_correct: Option<Callback<Draft>>,
}

#[hook]
fn use_content(pupil: &Pupil, text: Option<DocumentId>) -> Option<Result<String, String>> {
    let content = use_state(|| None);
    let pupil = pupil.clone();
    let set = content.setter();
    use_effect_with(text, move |text| {
        if let Some(text) = *text {
            spawn_local(async move { set.set(Some(pupil.read(text).await)) });
        }
    });
    (*content).clone()
}

fn essay(content: Option<&Result<String, String>>) -> Html {
    match content {
        Some(Ok(text)) => html! { <p class="essay" dir="auto" translate="no">{ text }</p> },
        Some(Err(why)) => warning(&capitalised(why)),
        None => Html::default(),
    }
}

#[component]
fn Own(TextProps { pupil, text, on_correct }: &TextProps) -> Html {
    let content = use_content(pupil, Some(text.id));
    use_effect_with((), |()| _ = address::focus("receipt"));

    let correct = on_correct.as_ref().zip(content.clone().and_then(Result::ok)).map(|(on_correct, content)| {
        let draft = Draft { name: pupil.name.clone(), title: text.title.clone(), text: content };
        html! { <button id="correct" onclick={on_correct.reform(move |_| draft.clone())}>{ "Correct it" }</button> }
    });
    html! {
        <div id="own">
            <div id="receipt" class="suggestion" tabindex="-1">
                <p>
                    <strong>{ format!("✓ Handed in at {}", &clock(text.added_at)[..5]) }</strong><br />
                    <bdi>{ &text.title }</bdi>{ ", by " }<bdi>{ &text.author }</bdi>
                </p>
                { correct }
            </div>
            { essay(content.as_ref()) }
        </div>
    }
}

#[component]
fn Other(TextProps { pupil, text, .. }: &TextProps) -> Html {
    let was_opened = use_state_eq(|| false);
    let content = use_content(pupil, was_opened.then_some(text.id));
    html! {
        <details>
            <summary onclick={move |_| was_opened.set(true)}><bdi>{ &text.author }</bdi>{ ": " }<bdi>{ &text.title }</bdi></summary>
            { essay(content.as_ref()) }
        </details>
    }
}
