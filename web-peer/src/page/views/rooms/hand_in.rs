//! Hand-ins as a pupil sees them: a form, the own text, and the others' once the round is revealed.

use super::pupil::{Draft, Pupil};
use super::use_work;
use crate::page::browser::format::{capitalised, clock, plural};
use crate::page::browser::{address, person};
use crate::page::widgets::markup::{value_in, warning};
use api::{HandInToken, HandInView, HandedIn, RoundState};
use base::ids::DocumentId;
use gloo_timers::callback::Timeout;
use web_sys::{Blob, HtmlInputElement};
use yew::platform::spawn_local;
use yew::prelude::*;

/// The teacher may close or reveal the round.
const REFRESH_MS: u32 = 4000;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub token: HandInToken,
}

#[component]
pub fn HandIn(props: &Props) -> Html {
    let pupil = (*use_memo((), |()| Pupil::recall(props.token.clone()))).clone();
    let view = use_state_eq(|| None::<HandInView>);
    let trouble = use_state_eq(|| None::<String>);
    let draft = use_state(|| pupil.draft());
    let refreshes = use_state(|| 0);
    // An answer that was under way during a hand-in would show the earlier text.
    let hand_ins = use_mut_ref(|| 0);
    use_effect_with(*refreshes, {
        let pupil = pupil.clone();
        let view = view.setter();
        let trouble = trouble.setter();
        let hand_ins = hand_ins.clone();
        move |&done| {
            spawn_local(async move {
                let before = *hand_ins.borrow();
                let answer = pupil.view().await;
                trouble.set(answer.as_ref().err().cloned());
                if let Some(answer) = answer.ok().filter(|_| *hand_ins.borrow() == before) {
                    view.set(Some(answer));
                }
                Timeout::new(REFRESH_MS, move || refreshes.set(done + 1)).forget();
            });
        }
    });

    let trouble =
        trouble.as_deref().map(|why| warning(&format!("{}.", capitalised(why)))).unwrap_or_default();
    let Some(round) = (*view).clone() else {
        return html! { <section class="notice rooms" id="hand-in"><h2>{ "Hand in your text" }</h2>{ trouble }</section> };
    };
    let is_open = round.state == RoundState::Open;
    let on_done = {
        let draft = draft.setter();
        let pupil = pupil.clone();
        Callback::from(move |new: Option<HandInView>| {
            *hand_ins.borrow_mut() += 1;
            pupil.keep_draft(None);
            draft.set(None);
            if new.is_some() {
                view.set(new);
            }
        })
    };

    let correct = draft.setter();
    let own = match &round.own {
        // What was typed stays on the screen when the round closes.
        own if draft.is_some() || own.is_none() && is_open => {
            let draft = (*draft)
                .clone()
                .unwrap_or_else(|| Draft { name: person::name().unwrap_or_default(), ..Draft::default() });
            html! { <Form pupil={pupil.clone()} {draft} earlier={own.clone()} {is_open} {on_done} /> }
        }
        Some(own) => {
            let on_correct = is_open.then(|| Callback::from(move |draft| correct.set(Some(draft))));
            html! { <Own key={own.id.to_string()} pupil={pupil.clone()} text={own.clone()} {on_correct} /> }
        }
        None => html! { <p>{ "No text was handed in from this browser." }</p> },
    };
    let state = match round.state {
        RoundState::Open => {
            "Your name appears on the class’s screen. Your teacher can read your text once you hand it in, and your classmates once the round is revealed."
        }
        RoundState::Closed => "This round is closed. Your classmates can’t read your text.",
        RoundState::Revealed => "Your teacher has revealed this round: you can read each other’s texts.",
    };
    html! {
        <section class="notice rooms" id="hand-in">
            <div><h2><bdi>{ &round.name }</bdi></h2><p id="round-state" role="status">{ state }</p></div>
            <div>{ trouble }</div>
            if !round.others.is_empty() {
                <div id="others">
                    <h3>{ plural(round.others.len() as u64, "other text", "other texts") }</h3>
                    { for round.others.iter().map(|text| html! { <Other key={text.id.to_string()} pupil={pupil.clone()} text={text.clone()} /> }) }
                </div>
            }
            { own }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct FormProps {
    pupil: Pupil,
    draft: Draft,
    /// The text that was last handed in from this browser.
    earlier: Option<HandedIn>,
    is_open: bool,
    /// With the new state of the round, unless the correction was cancelled.
    on_done: Callback<Option<HandInView>>,
}

/// At a shared computer, the next pupil may find the previous one's text.
fn question_before_correction(HandedIn { title, author, .. }: &HandedIn, name: &str) -> String {
    if catalogue::Pupil::is_same_name(author, name) {
        return format!(
            "Replace “{title}” by {author}? If you are not {author}, choose Cancel and enter your own name."
        );
    }
    format!("Hand this in as {name}? “{title}” by {author} stays handed in too.")
}

#[component]
fn Form(props: &FormProps) -> Html {
    let work = use_work();
    let controls = [use_node_ref(), use_node_ref(), use_node_ref()];
    use_effect_with((), {
        let controls = controls.clone();
        let Draft { name, title, text } = props.draft.clone();
        move |()| {
            for (control, value) in controls.iter().zip([name, title, text]) {
                control.cast::<HtmlInputElement>().inspect(|control| control.set_value(&value));
            }
        }
    });
    let typed = {
        let controls = controls.clone();
        move || {
            let [name, title, text] = controls.each_ref().map(value_in);
            Draft { name: person::tidy(&name), title, text }
        }
    };

    let send = {
        let pupil = props.pupil.clone();
        let on_done = props.on_done.clone();
        let earlier = props.earlier.clone();
        let typed = typed.clone();
        async move |file: Option<(String, Blob)>| {
            let draft = typed();
            if draft.name.is_empty() {
                address::focus("pupil-name");
                return Err("Enter your name first.".to_owned());
            }
            if earlier
                .as_ref()
                .is_some_and(|earlier| !address::confirm(&question_before_correction(earlier, &draft.name)))
            {
                return Ok(());
            }

            person::set_name(&draft.name).await;
            on_done.emit(Some(pupil.hand_in(&draft, file).await?));
            Ok(())
        }
    };
    let onsubmit = work.on({
        let send = send.clone();
        async move || send(None).await
    });
    let on_file = {
        let work = work.clone();
        move |event: Event| {
            let input = event.target_unchecked_into::<HtmlInputElement>();
            let file = input.files().and_then(|files| files.get(0)).map(|file| (file.name(), file.into()));
            input.set_value("");
            let send = send.clone();
            if file.is_some() {
                work.run(async move { send(file).await });
            }
        }
    };

    let pupil = props.pupil.clone();
    let oninput = move |_: InputEvent| _ = pupil.keep_draft(Some(&typed()));
    let [name, title, text] = controls;
    html! {
        <form autocomplete="off" {onsubmit} {oninput}>
            <label>{ "Your name" }<input id="pupil-name" ref={name} required=true maxlength="64" autocapitalize="words" /></label>
            <label>{ "Title" }<input id="pupil-title" ref={title} maxlength="150" /></label>
            <label>{ "Text" }<textarea id="pupil-text" ref={text} rows="9" required=true dir="auto" /></label>
            <div class="choices">
                <button id="send" class="primary" disabled={!props.is_open}>{ if work.is_busy() { "Sending …" } else { "Hand in" } }</button>
                <label class="button">{ "Or choose a file" }<input id="pupil-file" class="unseen" type="file" disabled={!props.is_open} onchange={on_file} /></label>
                if props.earlier.is_some() {
                    <button type="button" class="link" onclick={props.on_done.reform(|_| None)}>{ "Cancel" }</button>
                }
            </div>
            { work.problem() }
        </form>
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
        let draft = Draft { name: text.author.clone(), title: text.title.clone(), text: content };
        html! { <button id="correct" onclick={on_correct.reform(move |_| draft.clone())}>{ "Correct it" }</button> }
    });
    let pupil = pupil.clone();
    let leave = move |_| {
        if address::confirm(
            "Your text stays handed in, but this browser can no longer show or correct it. Continue?",
        ) {
            pupil.forget();
            spawn_local(async {
                person::set_name("").await;
                address::reload();
            });
        }
    };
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
            <button id="next-pupil" class="link" onclick={leave}>{ "Shared computer? Sign out for the next person" }</button>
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
