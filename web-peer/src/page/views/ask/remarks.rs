//! What an answer has guessed, matched and left out, and the word rules that the page has chosen for it.

use crate::page::browser::address;
use crate::page::browser::format::{capitalised, count};
use crate::page::state::languages::Languages;
use crate::page::state::question::Question;
use crate::page::state::warnings::{Remark, Warnings};
use crate::page::state::word_rules::{self, use_mode};
use crate::page::widgets::markup::quoting;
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

/// Applies the rules of the recognised languages, unless the user or a link has chosen others.
#[component]
fn LanguageRules() -> Html {
    let mode = use_mode();
    let Languages(languages) = use_context().unwrap_or_default();
    let (wanted, effects) = word_rules::of_languages(&languages);
    use_effect_with((wanted, languages.is_empty()), {
        let mode = mode.clone();
        move |&(wanted, is_unknown)| {
            if !is_unknown && *mode != wanted && word_rules::are_automatic() {
                mode.set(wanted);
            }
        }
    });

    let is_applied = *mode == wanted && !effects.is_empty();
    let turn_off = move |_| {
        address::remember_mode(Mode::Words.as_str());
        mode.set(Mode::Words);
    };
    html! {
        if is_applied {
            <p id="language-rules" class="quiet">{ effects.join(" ") }{ " " }<button class="link" onclick={turn_off}>{ "Turn off" }</button></p>
        }
    }
}

/// Only offers its rules, since they also keep hashtags apart from their words, which changes what a search finds.
#[component]
fn LinkRules() -> Html {
    let mode = use_mode();
    if !mode.is_words() || mode.has(WordOptions::SOCIAL) || address::only_watches() {
        return Html::default();
    }

    let keep_links = move |_| {
        let wanted = mode.toggled(WordOptions::SOCIAL);
        address::remember_mode(wanted.as_str());
        mode.set(wanted);
    };
    html! {
        <p id="link-rules" class="quiet">
            { "Links are split into words such as “https”. " }
            <button class="link" onclick={keep_links}>{ "Keep links and hashtags whole" }</button>
        </p>
    }
}
