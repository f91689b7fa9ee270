//! What an answer has guessed, matched and left out, and the word rules that would suit it better.

use crate::page::browser::address;
use crate::page::browser::format::{capitalised, count};
use crate::page::state::controller::use_controller;
use crate::page::state::languages::Languages;
use crate::page::state::question::Question;
use crate::page::state::sentences;
use crate::page::state::warnings::{Remark, Warnings};
use crate::page::state::word_rules::{self, use_mode};
use crate::page::widgets::markup::quoting;
use catalogue::{Edit, Rights};
use node::api::Request;
use words::{Mode, WordOptions};
use yew::prelude::*;

/// More would push the answer out of sight.
const REMARKS_MAX: usize = 2;
const FORMS_MAX: usize = 4;

#[derive(PartialEq, Properties)]
pub struct Props {
    pub warnings: Warnings,
    pub asked: Option<Question>,
    /// Whether a word list is on show that begins with the pieces of links.
    pub has_split_links: bool,
    pub on_ask: Callback<Question>,
}

#[component]
pub fn Remarks(Props { warnings, asked, has_split_links, on_ask }: &Props) -> Html {
    let line = |remark: &Remark| match remark {
        // It has words and names from the texts, and not all of them are in quotation marks.
        Remark::Plain(text) => {
            html! { <p class="quiet" translate="no">{ quoting(&capitalised(text)) }{ "." }</p> }
        }
        Remark::NearMisses(search) => {
            let wider = asked
                .as_ref()
                .zip(search.wider_pattern.as_ref())
                .map(|(asked, wider)| asked.widened(&search.pattern, wider));
            let words = search
                .near_misses
                .iter()
                .take(FORMS_MAX)
                .enumerate()
                .map(|(at, form)| html! { <>{ (at > 0).then_some(", ") }<bdi>{ &form.word }</bdi></> });
            html! {
                <p class="missed">
                    { "“" }<bdi>{ search.name() }</bdi>{ format!("”: {} more in ", count(search.missed)) }{ for words }
                    { if search.near_misses.len() > FORMS_MAX { " and others. " } else { ". " } }
                    if let Some(wider) = wider {
                        <button class="link" onclick={on_ask.reform(move |_| wider.clone())}>{ "Include them" }</button>
                    }
                </p>
            }
        }
    };

    // What was missed matters most.
    let (mut all, others): (Vec<_>, Vec<_>) =
        warnings.distinct().partition(|remark| matches!(remark, Remark::NearMisses(_)));
    all.extend(others);
    let more = all.split_off(all.len().min(REMARKS_MAX));
    html! {
        <div id="warnings" aria-live="polite">
            <LanguageRules />
            <OwnRules />
            if *has_split_links {
                <LinkRules />
            }
            { for all.into_iter().map(line) }
            if !more.is_empty() {
                <details><summary>{ format!("{} more", more.len()) }</summary>{ for more.into_iter().map(line) }</details>
            }
        </div>
    }
}

/// Asks the room to take these rules. The page then follows the room again. `None` if its link may not do that.
#[hook]
fn use_setting_for_room() -> Option<Callback<Mode>> {
    let controller = use_controller();
    let mode = use_mode();
    let set = move |rules: Mode| {
        let mode = mode.clone();
        controller.spawn(async move |controller| {
            let request = Request::Edit { edit: Box::new(Edit::SetWordRules(rules)), rights: Rights::All };
            match controller.change(request).await {
                Ok(()) => mode.follow_room(),
                Err(reason) => controller.report(format!("The room keeps its word rules: {reason}")),
            }
        });
    };
    address::is_for_manager().then(|| set.into())
}

/// Offers the rules of the recognised languages. A guess must not change the figures of a room by itself.
#[component]
fn LanguageRules() -> Html {
    let mode = use_mode();
    let set_for_room = use_setting_for_room();
    let Languages(languages) = use_context().unwrap_or_default();
    let (wanted, effects) = word_rules::of_languages(&languages);
    let is_standard = *mode == Mode::Words && mode.of_room == Mode::Words;
    if effects.is_empty() || !is_standard || address::only_watches() {
        return Html::default();
    }

    let label = if set_for_room.is_some() { "Use them in this room" } else { "Use them" };
    let apply = set_for_room.unwrap_or_else(|| (move |wanted| mode.set(wanted)).into());
    html! {
        <p id="language-rules" class="quiet">
            { "These texts may suit " }{ effects.join(" ") }{ " " }
            <button class="link" onclick={apply.reform(move |_| wanted)}>{ label }</button>
        </p>
    }
}

/// Says that the figures on show are not those that commands and other members get.
#[component]
fn OwnRules() -> Html {
    let mode = use_mode();
    let set_for_room = use_setting_for_room();
    let own = *mode;
    let of_room = mode.of_room;
    html! {
        if own != of_room {
            <p id="own-rules" class="quiet">
                { format!("These word rules apply only here. The room has {}. ", sentences::mode(of_room)) }
                <button id="rules-of-room" class="link" onclick={move |_| mode.follow_room()}>{ "Use the room’s" }</button>
                if let Some(set) = set_for_room {
                    { " " }<button id="rules-for-room" class="link" onclick={set.reform(move |_| own)}>{ "Use these for everyone" }</button>
                }
            </p>
        }
    }
}

/// Only offers its rules, since they also keep hashtags apart from their words, which changes what a search finds.
#[component]
pub fn LinkRules() -> Html {
    let mode = use_mode();
    if !mode.is_words() || mode.has(WordOptions::SOCIAL) || address::only_watches() {
        return Html::default();
    }

    let keep_links = move |_| mode.set(mode.toggled(WordOptions::SOCIAL));
    html! {
        <p id="link-rules" class="quiet">
            { "Links are split into words such as “https”. " }
            <button class="link" onclick={keep_links}>{ "Keep links and hashtags whole" }</button>
        </p>
    }
}
