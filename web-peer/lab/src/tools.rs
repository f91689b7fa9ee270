//! The panel with which the user changes a run: actions at the current time, rules and switches, and the scene's text.

use crate::controls::millis;
use crate::model::Model;
use crate::player::Player;
use crate::{Ui, browser, keys, lesson};
use lab::rules::{RULES, Rule};
use lab::simulated::Settings;
use lab::{Run, Scene};
use std::collections::BTreeSet;
use trace::{MemberId, Process};
use web_sys::{HtmlInputElement, HtmlSelectElement, HtmlTextAreaElement};
use yew::prelude::*;

/// The name in a scene, whether it is on by default, and the label.
const SWITCHES: [(&str, bool, &str); 4] = [
    ("check-quorum", true, "A leader without a majority steps down"),
    ("batching", true, "A message can carry several entries"),
    ("notifications", false, "The relay reports crashes at once"),
    ("autopilot", false, "Servers reported down for 3 s lose their vote"),
];

pub struct Tool {
    label: String,
    /// In the language of scenes.
    pub action: String,
    pub key: &'static str,
    is_fault: bool,
}

/// What can be done to the selected members now. Requests go to the first of them.
pub fn offered(player: &Player, selected: &BTreeSet<MemberId>) -> Vec<Tool> {
    let trace = player.trace();
    let selected: Vec<MemberId> =
        selected.iter().copied().filter(|member| *member < trace.members.len()).collect();
    let (Some(&first), Some(run)) = (selected.first(), player.branch().run()) else { return Vec::new() };
    let names: Vec<&str> = selected.iter().map(|member| trace.members[*member].name.as_str()).collect();
    let (one, all, state) = (names[0], names.join(" "), player.state(first));
    let any = |process| selected.iter().any(|member| player.state(*member).process == process);
    let is_follower = names.len() == 1 && any(Process::Running) && !state.leads();
    let is_impaired =
        (0..trace.members.len()).map(|it| player.state(it)).any(|it| it.is_slow || !it.cut_from.is_empty());
    let values = run
        .scene()
        .lines()
        .iter()
        .filter_map(|line| line.split_once("write x=")?.1.split(' ').next()?.parse::<u64>().ok());
    let write = format!("x={}", values.max().unwrap_or(0) % 999_999 + 1);
    let faults = [
        (any(Process::Running) || any(Process::Frozen), "Crash", format!("crash {all}"), "c"),
        (any(Process::Crashed), "Restart", format!("restart {all}"), "c"),
        (any(Process::Running), "Freeze", format!("freeze {all}"), "f"),
        (any(Process::Frozen), "Thaw", format!("thaw {all}"), "f"),
        (names.len() < trace.members.len(), "Cut off", format!("cut {all}"), "x"),
        (names.len() == 1, "Slow network", format!("slow {one} 200"), ""),
        (names.len() == 1, "Slow disk", format!("slow disk {one} 300"), ""),
        (is_follower, "Time out", format!("timeout {one}"), ""),
        (is_follower, "Make leader", format!("transfer {one}"), ""),
        (is_impaired, "Heal all", "heal".to_owned(), ""),
    ];
    let requests = [
        (format!("Write {write}"), format!("write {write} at {one}"), "w"),
        ("Add 1 to n".to_owned(), format!("add 1 to n at {one}"), ""),
        ("Read x".to_owned(), format!("read x at {one}"), "r"),
        ("Stale read".to_owned(), format!("read x at {one} stale"), ""),
    ];
    let faults = faults.into_iter().filter(|(is_offered, ..)| *is_offered);
    let faults =
        faults.map(|(_, label, action, key)| Tool { label: label.to_owned(), action, key, is_fault: true });
    faults.chain(requests.map(|(label, action, key)| Tool { label, action, key, is_fault: false })).collect()
}

pub fn panel(ui: &Ui, player: &Player) -> Html {
    let Some(run) = player.branch().run() else { return Html::default() };
    let tools = html! {
        <>
            { actions(ui, player) }
            <p role="alert" id="error" class="warning">{ ui.model.error.clone() }</p>
            { rules(ui, player, run) }
            { editor(ui, run) }
            <details>
                <summary>{ "Keyboard" }</summary>
                <p class="quiet">{ "These work while the diagram has the focus." }</p>
                <dl class="shortcuts">{ for keys::HELP.map(|(keys, effect)| html! { <><dt>{ keys }</dt><dd>{ effect }</dd></> }) }</dl>
            </details>
        </>
    };
    html! {
        if ui.model.lesson.is_some() || ui.model.hand_in.is_some() {
            <details id="tools" class="tools"><summary>{ "Change what happens" }</summary>{ tools }</details>
        } else {
            <section id="tools" class="tools" aria-label="Tools">{ tools }<p class="choices links">{ lesson::hand_in(ui) }</p></section>
        }
    }
}

fn actions(ui: &Ui, player: &Player) -> Html {
    let (trace, selected) = (player.trace(), &ui.model.selected);
    let button = |key: &str, label: &str, action: &str| {
        let (id, action) = (action.to_owned(), action.to_owned());
        html! { <button {key} data-action={id} onclick={ui.on(move |model, _| model.act(&action))}>{ label }</button> }
    };
    let tools = offered(player, selected);
    // A button keeps its key when it changes from Crash to Restart, and with it the focus.
    let tool_button = |tool: &Tool| {
        let is_only = tools.iter().filter(|other| other.key == tool.key).count() == 1;
        button(if is_only { tool.key } else { &tool.label }, &tool.label, &tool.action)
    };
    let buttons = |is_fault| tools.iter().filter(move |tool| tool.is_fault == is_fault).map(tool_button);
    let flying = player
        .sent()
        .iter()
        .filter(|it| player.is_in_flight(it) && (selected.contains(&it.from) || selected.contains(&it.to)));
    let links: BTreeSet<[String; 2]> =
        flying.map(|it| [it.from, it.to].map(|member| trace.names(&[member]))).collect();
    let toggle = |member: MemberId| {
        ui.on(move |model, _| {
            if !model.selected.remove(&member) {
                model.selected.insert(member);
            }
        })
    };
    html! {
        <>
            <h2>{ format!("Act at {}", millis(player.now.next_multiple_of(1_000))) }</h2>
            <fieldset class="choices servers">
                <legend>{ "Select servers" }</legend>
                { for trace.members.iter().enumerate().map(|(member, it)| html! {
                    <label><input type="checkbox" checked={selected.contains(&member)} onchange={toggle(member)} />{ it.name.clone() }</label>
                }) }
            </fieldset>
            <div class="choices" role="group" aria-label="Faults">{ for buttons(true) }</div>
            if let Some(first) = selected.first().and_then(|member| trace.members.get(*member)) {
                <h3 id="client">{ format!("As a client of {}", first.name) }</h3>
                <div class="choices" role="group" aria-labelledby="client">{ for buttons(false) }</div>
            }
            if !links.is_empty() {
                <h3 id="lose">{ "Lose a message on its way" }</h3>
                <div class="choices" role="group" aria-labelledby="lose">
                    { for links.iter().map(|[from, to]| button(&format!("{from}{to}"), &format!("{from} to {to}"), &format!("lose {from} to {to}"))) }
                </div>
            }
            if !player.branch().history.is_empty() {
                <p><button id="undo" class="link" onclick={ui.on(|model, _| { model.navigate(Player::undo); model.has_acted = true; })}>{ "Undo the last action" }</button></p>
            }
        </>
    }
}

fn is_on(scene: &Scene, name: &str, default: bool) -> bool {
    let last = scene.lines().iter().rev().find_map(|line| line.strip_suffix(name));
    last.map_or(default, |switch| switch == "on ")
}

pub fn rule_choice(
    ui: &Ui,
    rules: impl Iterator<Item = &'static Rule>,
    broken: Option<&Rule>,
    choose: impl Fn(&mut Model, Option<&'static Rule>) + Clone + 'static,
) -> Html {
    let onchange = ui.on(move |model, event: Event| {
        let name = event.target_unchecked_into::<HtmlSelectElement>().value();
        choose(model, RULES.iter().find(|rule| rule.name == name));
        model.focus = Some("rule");
    });
    html! {
        <>
            <h2><label for="rule">{ "Break a rule" }</label></h2>
            // The key replaces the element, whose own selection would otherwise outlast a change of run.
            <div><select id="rule" key={broken.map_or("", |rule| rule.name)} {onchange}>
                <option value="" selected={broken.is_none()}>{ "None" }</option>
                { for rules.map(|rule| html! { <option value={rule.name} selected={broken == Some(rule)}>{ rule.bug }</option> }) }
            </select></div>
        </>
    }
}

/// What the checkers have found in the current run.
pub fn checker(ui: &Ui, player: &Player) -> Html {
    let branch = player.branch();
    let has_stale_read =
        branch.run().is_some_and(|run| run.scene().lines().iter().any(|line| line.ends_with(" stale")));
    html! {
        <p id="checker" role="status">
            if let Some(verdict) = branch.verdict() {
                { format!("The checker finds a violation of {} at {}. ", verdict.property.name, millis(branch.end())) }
                <button class="link" onclick={ui.on(|model, _| model.navigate(|player| player.go(usize::MAX)))}>{ "Go there" }</button>
            } else {
                <span class="quiet">{ "The checkers have found nothing wrong in this run." }{ has_stale_read.then_some(" They ignore stale reads, which may return old values.") }</span>
            }
        </p>
    }
}

fn rules(ui: &Ui, player: &Player, run: &Run) -> Html {
    let choose =
        |model: &mut Model, rule: Option<&Rule>| match rule.map(|rule| format!("break {}", rule.name)) {
            None => model.set("All rules intact", "break ", ""),
            Some(line) => model.set(&line, "break ", &line),
        };
    let switch = |(name, default, label): (&'static str, bool, &'static str)| {
        let onchange = ui.on(move |model, event: Event| {
            let (new, old) = if event.target_unchecked_into::<HtmlInputElement>().checked() {
                ("on", "off")
            } else {
                ("off", "on")
            };
            let line = format!("{new} {name}");
            model.set(&line, &format!("{old} {name}"), if (new == "on") == default { "" } else { &line });
        });
        html! { <label><input type="checkbox" {name} checked={is_on(run.scene(), name, default)} {onchange} />{ format!("{label} ({name})") }</label> }
    };
    html! {
        <>
            { rule_choice(ui, RULES.iter().filter(|rule| rule.scene.is_some()), run.scene().rule(), choose) }
            { checker(ui, player) }
            <p class="quiet">{ "Rules about texts, disks and relays need " }<a href={browser::href(&Settings::default().link())}>{ "the simulator" }</a>{ "." }</p>
            <details id="switches"><summary>{ "Switches" }</summary><div class="ticks">{ for SWITCHES.map(switch) }</div></details>
        </>
    }
}

fn editor(ui: &Ui, run: &Run) -> Html {
    let text = ui.model.draft.clone().unwrap_or_else(|| run.scene().to_string());
    let edit = ui.on(|model, event: InputEvent| {
        model.draft = Some(event.target_unchecked_into::<HtmlTextAreaElement>().value())
    });
    let unmet = run.unmet();
    html! {
        <details id="editor" open={ui.model.lesson.is_none()}>
            <summary>{ "The scene as text" }</summary>
            <textarea id="scene" aria-label="The scene" rows="8" spellcheck="false" autocapitalize="off" value={text} oninput={edit} />
            if !unmet.is_empty() && ui.model.draft.is_none() {
                <p class="quiet">{ format!("Not met, or not reached yet: {}", unmet.join("; ")) }</p>
            }
            <p class="choices">
                <button id="run" onclick={ui.on(|model, _| model.play_draft())}>{ "Run this text" }</button>
                <a href={format!("{}#scenes", browser::manual())} target="_blank">{ "Syntax" }</a>
            </p>
        </details>
    }
}
