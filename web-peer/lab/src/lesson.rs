//! The panel of a lesson: its introduction, its question and the solution; or the check of a run that was handed in.

use crate::browser::{self, Layout};
use crate::copyable::CopyButton;
use crate::model::{Progress, scene_of};
use crate::player::Player;
use crate::{Ui, relay, room};
use lab::Scene;
use lab::lessons::LESSONS;
use yew::prelude::*;

pub fn panel(ui: &Ui, player: &Player) -> Html {
    let content = match (&ui.model.lesson, &ui.model.hand_in) {
        (Some(progress), _) if progress.is_answered => solution(ui, player, progress),
        (Some(progress), _) if player.is_at_end() => question(ui, progress),
        (Some(progress), _) => introduction(ui, player, progress),
        (_, Some(scene)) => check(player, scene),
        _ => return Html::default(),
    };
    html! {
        <section id="lesson" tabindex="-1" aria-label="Lesson">
            { content }
        </section>
    }
}

fn introduction(ui: &Ui, player: &Player, progress: &Progress) -> Html {
    let play = ui.on(|model, _| {
        model.player.iter_mut().for_each(Player::play_or_pause);
        model.focus = Some("stage");
    });
    let skip = ui.on(|model, _| {
        model.navigate(|player| player.rest_at(usize::MAX));
        model.focus = Some("lesson");
    });
    html! {
        <>
            <p>{ progress.lesson().introduction }</p>
            <p>{ "Watch the scene, or step through it. It stops to ask what you think happens next." }</p>
            if ui.layout != Layout::Show {
                <p class="choices">
                    <button class="primary" onclick={play}>{ if player.is_playing { "Pause" } else { "Play the scene" } }</button>
                    <button id="skip" class="link" onclick={skip}>{ "Skip to the question" }</button>
                </p>
            }
        </>
    }
}

fn question(ui: &Ui, progress: &Progress) -> Html {
    let lesson = progress.lesson();
    let (scope, number, choice) = (ui.scope.clone(), progress.number, progress.choice);
    let submit = ui.on(move |model, event: SubmitEvent| {
        event.prevent_default();
        if let Some(choice) = choice.filter(|_| relay::room().is_some()) {
            room::predict(&scope, number, choice + 1);
        }
        model.answer();
    });
    html! {
        <form onsubmit={submit}>
            <p>{ lesson.situation }</p>
            <fieldset class="predictions">
                <legend>{ lesson.question }</legend>
                { for lesson.answers.iter().enumerate().map(|(number, answer)| html! {
                    <label>
                        <input type="radio" name="answer" value={(number + 1).to_string()} required=true checked={progress.choice == Some(number)}
                            onchange={ui.on(move |model, _| model.lesson.iter_mut().for_each(|it| it.choice = Some(number)))} />
                        { answer.text }
                    </label>
                }) }
            </fieldset>
            if ui.layout != Layout::Show {
                <button id="predict" class="primary wide">{ "See what happens" }</button>
                <p class="quiet">{ "There's no score. If you're wrong, you first see what it would take for you to be right." }</p>
            }
        </form>
    }
}

fn solution(ui: &Ui, player: &Player, progress: &Progress) -> Html {
    let lesson = progress.lesson();
    let chosen = progress.choice.map(|choice| &lesson.answers[choice]);
    let is_alternative = player.current > 0 && !player.branch().is_own;
    if let Some((answer, alternative)) =
        chosen.and_then(|it| Some((it, it.alternative.as_ref()?))).filter(|_| is_alternative)
    {
        let real = ui.on(|model, _| {
            model.navigate(|player| player.switch(0));
            model.play_from_question();
        });
        return html! {
            <>
                <h2 id="result" tabindex="-1">{ "Not quite" }</h2>
                <p>{ format!("You predicted: “{}”. You're now watching a changed scene.", answer.text) }</p>
                <p>{ alternative.explanation }</p>
                <button id="real" class="primary wide" onclick={real}>{ "See what really happens" }</button>
            </>
        };
    }
    let right =
        lesson.answers.iter().find(|answer| answer.alternative.is_none()).map_or("", |answer| answer.text);
    let is_right = chosen.is_some_and(|answer| answer.alternative.is_none());
    html! {
        <>
            <h2 id="result" tabindex="-1">{ if is_right { "You're right" } else { "What really happens" } }</h2>
            <p>{ lesson.question }{ " " }<b>{ right }{ "." }</b></p>
            <p>{ lesson.explanation }</p>
            <p class="takeaway"><small>{ "Remember " }</small>{ lesson.takeaway }</p>
            <p class="choices links">
                if progress.number < LESSONS.len() {
                    <a class="button primary" href={browser::href(&format!("lesson.{}", progress.number + 1))}>{ "Next lesson" }</a>
                } else {
                    <a class="button primary" href={browser::href("")}>{ "Back to the lab" }</a>
                }
                if ui.layout != Layout::Show {
                    { hand_in(ui) }
                }
            </p>
        </>
    }
}

pub fn hand_in(ui: &Ui) -> Html {
    let Some(link) = ui.model.hand_in_link() else { return Html::default() };
    html! {
        <>
            <CopyButton text={browser::address(&link)} what="your run" label="Copy link to hand in" />
            <a id="hand-in" href={browser::address(&link)} target="_blank">{ "Preview" }</a>
        </>
    }
}

/// The link's scene has been played again, so the fingerprints can be compared.
fn check(player: &Player, scene: &Scene) -> Html {
    let fingerprint = player.branches[0].run().map(|run| run.fingerprint());
    let (heading, text) = match (fingerprint == scene.fingerprint, scene.core.as_deref()) {
        (true, _) => (
            "The link is intact",
            "This tab played the scene again, and the servers did the same, byte for byte.".to_owned(),
        ),
        (false, Some(core)) if core != lab::core() => (
            "Made with another version",
            format!(
                "The link was made with core {core}, and this is core {}. The scene plays, but may not go the same way.",
                lab::core()
            ),
        ),
        (false, _) => (
            "The link doesn't match its run",
            "Playing the scene gives a different fingerprint. The link was edited or cut short.".to_owned(),
        ),
    };
    let lesson = scene.lesson.map(|number| (number, &LESSONS[number - 1]));
    let answer = lesson.zip(scene.answer).and_then(|((_, lesson), answer)| lesson.answers.get(answer - 1));
    html! {
        <>
            if let Some((number, lesson)) = lesson {
                <p>
                    { format!("Lesson {number}: {} ", lesson.question) }
                    if let Some(answer) = answer {
                        { "The prediction was " }<b>{ format!("“{}”", answer.text) }</b>
                        { if answer.alternative.is_none() { ", which is right." } else { ", which is wrong." } }
                    }
                </p>
                <p>
                    { match scene.bare().lines() == scene_of(lesson.scene).bare().lines() {
                        true => "The scene is the lesson's own.",
                        false => "The student has changed the scene.",
                    } }
                </p>
            }
            <h2 id="result" tabindex="-1">{ heading }</h2>
            <p>{ text }</p>
        </>
    }
}
