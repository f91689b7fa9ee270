//! The forms in which a pupil enters a name, and writes or corrects a text.

use super::pupil::{Draft, Pupil};
use super::use_work;
use crate::page::browser::{address, person};
use crate::page::widgets::markup::value_in;
use api::{HandInView, HandedIn};
use web_sys::{Blob, HtmlInputElement};
use yew::prelude::*;

#[derive(PartialEq, Properties)]
pub struct FormProps {
    pub pupil: Pupil,
    /// What the form begins with.
    pub draft: Draft,
    /// The text that this pupil has handed in.
    pub earlier: Option<HandedIn>,
    pub is_open: bool,
    /// Reports each change of the title or the text, and a name once it is complete.
    pub on_typed: Callback<Draft>,
    /// Reports the new state of the round, or `None` if the correction was cancelled.
    pub on_done: Callback<(Pupil, Option<HandInView>)>,
}

/// The browser keeps the values, so that no render disturbs a phone's keyboard.
#[derive(Clone, Default)]
struct Controls {
    name: NodeRef,
    title: NodeRef,
    text: NodeRef,
}

impl Controls {
    fn read(&self) -> Draft {
        Draft {
            name: person::tidy(&value_in(&self.name)),
            title: value_in(&self.title),
            text: value_in(&self.text),
        }
    }

    fn show(&self, draft: &Draft) {
        for (control, value) in
            [(&self.name, &draft.name), (&self.title, &draft.title), (&self.text, &draft.text)]
        {
            if let Some(control) = control.cast::<HtmlInputElement>() {
                control.set_value(value);
            }
        }
    }
}

/// What the form has after its name has changed from that of the `former` pupil. That may be a correction, or the next pupil.
fn after_naming(former: &Pupil, earlier: Option<&HandedIn>, mut typed: Draft) -> Draft {
    let name = typed.name.clone();
    if name.is_empty() {
        return Draft { name: former.name.clone(), ..typed };
    }
    if catalogue::Pupil::is_same_name(&former.name, &name) {
        return typed;
    }

    if !former.name.is_empty() && !typed.is_blank() {
        if address::confirm(&question_before_renaming(former, &name, earlier)) {
            former.keep_draft(None);
        } else {
            typed = Draft::default();
        }
    }

    let question =
        "You have an unsent text in this browser. Continue with it, instead of the one in the form?";
    let unsent = former.named(&name).draft();
    let unsent =
        unsent.filter(|unsent| typed.is_blank() || unsent.text != typed.text && address::confirm(question));
    Draft { name, ..unsent.unwrap_or(typed) }
}

fn question_before_renaming(former: &Pupil, name: &str, earlier: Option<&HandedIn>) -> String {
    let mut question =
        format!("Is this text by {name}? If it is by {}, choose Cancel to leave it with them.", former.name);
    if let Some(HandedIn { title, author, .. }) = earlier
        && !catalogue::Pupil::is_same_name(author, name)
    {
        question += &format!(" “{title}” by {author} stays handed in too.");
    }
    question
}

/// Returns `None` if the pupil keeps an earlier text instead.
async fn hand_in(
    pupil: &Pupil,
    draft: &Draft,
    file: Option<(String, Blob)>,
) -> Result<Option<HandInView>, String> {
    // The name may be too new for the page to know of its text.
    if let Some(HandedIn { title, author, .. }) = pupil.view().await?.own {
        let question = format!(
            "Replace “{title}” by {author}? If you are not {author}, choose Cancel and enter your own name."
        );
        if !address::confirm(&question) {
            return Ok(None);
        }
    }
    pupil.hand_in(draft, file).await.map(Some)
}

#[component]
pub fn Form(props: &FormProps) -> Html {
    let work = use_work();
    let controls = (*use_memo((), |()| Controls::default())).clone();
    use_effect_with((), {
        let controls = controls.clone();
        let draft = props.draft.clone();
        move |()| controls.show(&draft)
    });

    // A name counts only once it is complete, since Anabel must not see the text of Ana.
    let take_name = {
        let controls = controls.clone();
        let pupil = props.pupil.clone();
        let earlier = props.earlier.clone();
        let on_typed = props.on_typed.clone();
        move || {
            let draft = after_naming(&pupil, earlier.as_ref(), controls.read());
            controls.show(&draft);
            on_typed.emit(draft.clone());
            draft
        }
    };
    let on_name = {
        let take_name = take_name.clone();
        move |_: Event| _ = take_name()
    };
    let oninput = {
        let controls = controls.clone();
        let name = props.pupil.name.clone();
        props.on_typed.reform(move |_: InputEvent| Draft { name: name.clone(), ..controls.read() })
    };

    let send = {
        let controls = controls.clone();
        let pupil = props.pupil.clone();
        let on_done = props.on_done.clone();
        async move |file: Option<(String, Blob)>| {
            // A tap on a button does not always take the focus from the name.
            let typed = controls.read();
            let draft = if typed.name == pupil.name { typed.clone() } else { take_name() };
            if draft.name.is_empty() {
                address::focus("pupil-name");
                return Err("Enter your name first.".to_owned());
            }
            let has_other_text = draft.text != typed.text;
            if has_other_text && file.is_none() {
                return Ok(());
            }

            let pupil = pupil.named(&draft.name);
            if let Some(round) = hand_in(&pupil, &draft, file).await? {
                on_done.emit((pupil, Some(round)));
            }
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
    let on_cancel = props.on_done.reform(move |_| (pupil.clone(), None));
    let Controls { name, title, text } = controls;
    html! {
        <form autocomplete="off" {onsubmit}>
            <label>
                { "Your name" }
                <input id="pupil-name" ref={name} required=true maxlength="64" autocapitalize="words" onchange={on_name} />
                <small>{ "If you have already written a text here, it appears when you enter the same name." }</small>
            </label>
            <label>{ "Title" }<input id="pupil-title" ref={title} maxlength="150" oninput={oninput.clone()} /></label>
            <label>{ "Text" }<textarea id="pupil-text" ref={text} rows="9" required=true dir="auto" {oninput} /></label>
            <div class="choices">
                <button id="send" class="primary" disabled={!props.is_open}>{ if work.is_busy() { "Sending …" } else { "Hand in" } }</button>
                <label class="button">{ "Or choose a file" }<input id="pupil-file" class="unseen" type="file" disabled={!props.is_open} onchange={on_file} /></label>
                if props.earlier.is_some() {
                    <button type="button" class="link" onclick={on_cancel}>{ "Cancel" }</button>
                }
            </div>
            { work.problem() }
        </form>
    }
}

#[derive(PartialEq, Properties)]
pub struct NameFormProps {
    pub pupil: Pupil,
    pub on_typed: Callback<Draft>,
}

/// A round that accepts no more texts asks only for the name.
#[component]
pub fn NameForm(NameFormProps { pupil, on_typed }: &NameFormProps) -> Html {
    let control = use_node_ref();
    let onsubmit = on_typed.reform({
        let control = control.clone();
        let pupil = pupil.clone();
        move |event: SubmitEvent| {
            event.prevent_default();
            let name = person::tidy(&value_in(&control));
            after_naming(&pupil, None, Draft { name, ..Draft::default() })
        }
    });
    html! {
        <form id="name-form" autocomplete="off" {onsubmit}>
            <label>{ "Your name" }<input id="pupil-name" ref={control} required=true maxlength="64" autocapitalize="words" /></label>
            <button class="primary">{ "Show my text" }</button>
        </form>
    }
}
