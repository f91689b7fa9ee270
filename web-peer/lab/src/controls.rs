//! The player's view: the title bar, the stage with its controls, and the panel next to it.

use crate::browser::{self, Layout};
use crate::copyable::CopyButton;
use crate::player::{Player, Source};
use crate::{Ui, diagram, export, glossary, keys, lesson, qr, room, simulator, table, tools};
use trace::{Micros, Weight};
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

/// The run as text has this many lines on each side of the current step.
const TEXT_LINES_MAX: usize = 500;
const MARKS_MAX: usize = 200;

const PACES: [(Option<u64>, &str); 5] = [
    (None, "By event"),
    (Some(1000), "1/1000 speed"),
    (Some(100), "1/100 speed"),
    (Some(10), "1/10 speed"),
    (Some(1), "Real time"),
];

/// Formats a time like "1,522 ms".
pub fn millis(at: Micros) -> String {
    let digits = (at / 1_000).to_string();
    let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
    format!("{}\u{a0}ms", groups.join(","))
}

pub fn page(ui: &Ui, player: &Player) -> Html {
    let (model, link) = (ui.model, ui.model.link().unwrap_or_default());
    let has_tools = model.can_act() && ui.layout == Layout::Full;
    let has_settings = player.branch().simulated().is_some() && ui.layout == Layout::Full;
    let has_panel = has_tools
        || has_settings
        || model.lesson.is_some()
        || model.room.is_some()
        || ui.layout == Layout::Show;
    let is_asking = player.barrier.is_some() && player.is_at_end();
    let is_panel_first = model.hand_in.is_some() || (model.lesson.is_some() && !is_asking);
    let layout = match ui.layout {
        Layout::Full => "full",
        Layout::Embed => "embed",
        Layout::Show => "show",
    };
    let panel = html! {
        if has_panel {
            <div class="sidebar">
                { lesson::panel(ui, player) }
                { room::predictions(ui) }
                { room::panel(ui) }
                if has_tools {
                    { tools::panel(ui, player) }
                }
                if has_settings {
                    { simulator::panel(ui, player) }
                }
                if ui.layout != Layout::Show {
                    { glossary::panel() }
                } else if model.room.is_none() {
                    { qr::qr_code(&room::student_address(model, "", &link).unwrap_or_else(|| browser::address(&link))) }
                }
            </div>
        }
    };
    html! {
        <main aria-label="Lab" class={classes!("player", layout, has_panel.then_some("with-panel"), is_panel_first.then_some("panel-first"))} onkeydown={keys::remote(ui)}>
            { title_bar(ui, player, &link) }
            // Screen readers get a lesson's text first, and the tools last.
            if model.lesson.is_some() || model.hand_in.is_some() {
                { panel }
                { stage(ui, player) }
            } else {
                { stage(ui, player) }
                { panel }
            }
            if model.is_exporting {
                <div hidden=true>{ export::picture(player) }</div>
            }
        </main>
    }
}

fn title_bar(ui: &Ui, player: &Player, link: &str) -> Html {
    let (model, has_link) = (ui.model, !matches!(player.branch().source, Source::Recordings(_)));
    let projector = room::student_address(model, "?show", link)
        .or_else(|| has_link.then(|| browser::address_in_room(None, "?show", None, link)));
    html! {
        <div class="bar">
            if ui.layout == Layout::Full {
                <a href={browser::href("")}>{ "‹ Lessons" }</a>
            }
            <h1 id="title" tabindex="-1">
                { model.lesson.as_ref().map(|progress| format!("{}. ", progress.number)) }{ model.title.clone() }
                { player.branch().simulated().and_then(|it| it.settings.rule).map(|rule| format!(": {}", rule.bug)) }
            </h1>
            if ui.layout != Layout::Show {
                <div class="choices links">
                    <button id="as-text" aria-expanded={model.shows_text.to_string()} onclick={ui.on(|model, _| model.shows_text ^= true)}>
                        { "Read as text" }
                    </button>
                    if ui.layout == Layout::Embed {
                        <a href={browser::address(link)} target="_blank">{ "Open in the lab" }</a>
                    } else {
                        <button id="save" onclick={ui.on(|model, _| model.is_exporting = true)}>{ "Save SVG" }</button>
                        if has_link {
                            <CopyButton text={browser::address(link)} what="this run" label="Copy link" />
                        }
                        if let Some(projector) = projector {
                            <a href={projector} target="_blank">{ "Projector" }</a>
                        }
                    }
                </div>
            }
        </div>
    }
}

fn stage(ui: &Ui, player: &Player) -> Html {
    let (step, is_live) = (player.sentence(), ui.model.room.is_some_and(|view| view != room::View::Replay));
    let time = match (is_live, player.told) {
        (true, 0) => "Live".to_owned(),
        (true, _) => format!("{} s ago", (player.now - step.at) / 1_000_000),
        (false, _) => millis(step.at),
    };
    let verdict = player.branch().verdict().filter(|_| player.step + 1 == player.trace().steps.len());
    html! {
        <section id="stage" class={player.branch().run().is_none().then_some("real")} tabindex="0" aria-label="The cluster. Arrow keys step, and Space plays." onkeydown={keys::stage(ui)}>
            if ui.layout != Layout::Full {
                <p role="alert" class="warning">{ ui.model.error.clone() }</p>
            }
            if player.branches.len() > 1 {
                <div class="choices branches" role="group" aria-label="Runs">
                    { for player.branches.iter().enumerate().map(|(number, branch)| html! {
                        <button aria-pressed={(number == player.current).to_string()}
                            onclick={ui.on(move |model, _| { (model.draft, model.task, model.loading) = (None, None, None); model.navigate(|player| player.switch(number)) })}>
                            { format!("{}. {}", branch.number + 1, branch.name) }
                        </button>
                    }) }
                </div>
            }
            <div class="cluster" style={format!("--rows: {}", player.rows().len())}>
                { table::current(ui, player) }
                <svg class="messages" aria-hidden="true">{ diagram::messages(player, Some(ui)) }</svg>
            </div>
            { table::legend() }
            <div class="dock">
                <p id="explanation" role="status">{ ui.model.inspected.and_then(|(member, index)| table::explanation(player, member, index)) }</p>
                <div class={classes!("sentence", verdict.map(|_| "violation"))}>
                    <p id="sentence"><span class="time">{ time }</span>{ " " }{ step.text.clone() }</p>
                    if let Some(verdict) = verdict {
                        <p id="verdict">{ "This violates " }<b>{ verdict.property.name }</b>{ ". " }{ verdict.property.meaning }</p>
                    } else {
                        <p class="quiet">{ player.remark().filter(|_| !is_live) }</p>
                    }
                </div>
                <p class="unseen" role="status">{ player.announcement.clone() }</p>
                if ui.layout != Layout::Show && !is_live {
                    { transport(ui, player) }
                }
            </div>
            if ui.model.shows_text {
                { as_text(ui, player) }
            }
            if let Some(parent) = player.parent().filter(|_| ui.layout == Layout::Full) {
                <details class="comparison" open={!browser::is_narrow()}>
                    <summary>{ format!("At the {} run {} ({})", if player.now > parent.end() { "end of" } else { "same time in" }, parent.number + 1, parent.name) }</summary>
                    { table::other(parent.trace(), parent.trace().step_at(player.now)) }
                </details>
            }
        </section>
    }
}

fn transport(ui: &Ui, player: &Player) -> Html {
    let (is_first, is_last) = (player.step == 0 && player.now == 0, player.is_at_end() && !player.can_grow());
    // Disabled buttons would lose the focus.
    let button =
        |id: &'static str, label: &'static str, icon: &'static str, is_off: bool, change: fn(&mut Player)| {
            html! {
                <button {id} class="icon" aria-label={label} title={label} aria-disabled={is_off.to_string()}
                    onclick={ui.on(move |model, _| model.navigate(change))}>
                    <svg viewBox="0 0 16 16" aria-hidden="true"><path d={icon} /></svg>
                </button>
            }
        };
    let is_asking = is_last && player.barrier.is_some();
    let play = ui.on(move |model, _| match &mut model.player {
        Some(player) if !is_asking => player.play_or_pause(),
        _ => model.focus = Some("lesson"),
    });
    let pace = ui.on(|model, event: Event| {
        let chosen =
            PACES[event.target_unchecked_into::<HtmlSelectElement>().selected_index().max(0) as usize].0;
        model.player.iter_mut().for_each(|player| player.slowdown = chosen);
    });
    html! {
        <div class="transport">
            <div class="buttons">
                { button("previous-milestone", "Previous milestone", "M12 3 7 8l5 5M4 3v10", is_first, |it| it.back(Weight::Milestone)) }
                { button("previous", "Previous step", "M10 3 5 8l5 5", is_first, |it| it.back(Weight::News)) }
                <button id="play" class="primary" onclick={play}>
                    { if player.is_playing { "Pause" } else if is_asking { "Predict" } else if is_last { "Replay" } else { "Play" } }
                </button>
                { button("next", "Next step", "m6 3 5 5-5 5", is_last, |it| it.forward(Weight::News)) }
                { button("next-milestone", "Next milestone", "m4 3 5 5-5 5M12 3v10", is_last, |it| it.forward(Weight::Milestone)) }
            </div>
            { slider(ui, player) }
            <select aria-label="Pace" onchange={pace}>
                { for PACES.map(|(slowdown, name)| html! { <option selected={slowdown == player.slowdown}>{ name }</option> }) }
            </select>
        </div>
    }
}

fn slider(ui: &Ui, player: &Player) -> Html {
    let end = player.end().div_ceil(1_000).max(1);
    let seek = ui.on(|model, event: InputEvent| {
        let millis = event.target_unchecked_into::<HtmlInputElement>().value_as_number() as Micros;
        model.navigate(|player| player.seek(millis * 1_000));
    });
    let (mut marks, mut free_from) = (Vec::new(), 0.0);
    for step in
        player.trace().steps[..=player.last_step()].iter().filter(|step| step.weight == Weight::Milestone)
    {
        let left = step.at as f64 / (end as f64 * 10.0);
        if marks.last().is_none_or(|(last, _)| left - last > 100.0 / MARKS_MAX as f64) {
            // A caption is left out where it would overlap the one before.
            let width =
                step.caption.as_ref().map_or(0.0, |caption| caption.chars().count() as f64 * 0.8 + 1.0);
            let caption = step
                .caption
                .clone()
                .filter(|_| step.at > 0 && left - width >= free_from && left + width <= 103.0);
            free_from = if caption.is_some() { left + width } else { free_from };
            marks.push((left, caption));
        }
    }
    html! {
        <div class="slider">
            <input id="time" type="range" min="0" max={end.to_string()} value={player.now.div_ceil(1_000).to_string()} oninput={seek}
                aria-label="Time" aria-valuetext={millis(player.now)} />
            <div class="marks" aria-hidden="true">
                { for marks.into_iter().map(|(left, caption)| html! { <span style={format!("left: {left:.2}%")}>{ caption }</span> }) }
            </div>
        </div>
    }
}

fn as_text(ui: &Ui, player: &Player) -> Html {
    let steps = player.trace().steps[..=player.last_step()].iter().enumerate();
    let news: Vec<_> = steps.filter(|(_, step)| step.weight > Weight::Routine).collect();
    let current = news.partition_point(|(number, _)| *number < player.told);
    let shown = &news[current.saturating_sub(TEXT_LINES_MAX)..news.len().min(current + TEXT_LINES_MAX)];
    let link = ui.model.link().unwrap_or_default();
    html! {
        <section class="story" aria-labelledby="story">
            <h2 id="story">{ "The run as text" }</h2>
            if shown.len() < news.len() {
                <p class="quiet">{ format!("These are the {} steps around the current one, of {}.", shown.len(), news.len()) }</p>
            }
            <ol>
                { for shown.iter().map(|&(number, step)| html! {
                    <li aria-current={(number == player.told).then_some("step")} class={step.caption.as_ref().map(|_| "milestone")}>
                        <a href={format!("{}?at={}#{link}", browser::path(), step.at as f64 / 1e3)} onclick={ui.on(move |model, event: MouseEvent| {
                            event.prevent_default();
                            model.navigate(|player| player.go(number));
                        })}>{ millis(step.at) }</a>
                        { " " }<span>{ step.text.clone() }</span>
                    </li>
                }) }
            </ol>
        </section>
    }
}
