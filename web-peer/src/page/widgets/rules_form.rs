//! The controls for the word rules.

use super::markup::value_of;
use crate::page::state::word_rules::use_mode;
use words::{Mode, WordOptions};
use yew::prelude::*;

#[component]
pub fn Rules() -> Html {
    let mode = use_mode();
    let change = {
        let mode = mode.clone();
        move |chosen: Mode| mode.set(chosen)
    };
    let choose = {
        let change = change.clone();
        move |event: Event| change(value_of(&event).parse().unwrap_or_default())
    };
    let kind = if mode.is_words() { Mode::Words } else { *mode };
    let rule = |rule: Mode, label: &'static str| {
        html! { <option value={rule.as_str()} selected={rule == kind}>{ label }</option> }
    };
    let option = |(option, label, example): (WordOptions, &'static str, &'static str)| {
        let toggled = mode.toggled(option);
        let change = change.clone();
        html! {
            <label>
                <input type="checkbox" checked={mode.has(option)} onchange={move |_: Event| change(toggled)} />
                { label }
                <span class="quiet">{ example }</span>
            </label>
        }
    };
    let summary = match OPTIONS.iter().filter(|(option, ..)| mode.has(*option)).count() {
        0 => "Options".to_owned(),
        chosen => format!("Options: {chosen} chosen"),
    };
    html! {
        <div class="rules">
            <label class="modes">
                { "Word rules" }
                <select id="mode" onchange={choose}>
                    { rule(Mode::Words, "standard") }
                    { rule(Mode::Unicode, "Unicode’s rules") }
                    { rule(Mode::Whitespace, "between white space") }
                    { rule(Mode::Ascii, "between ASCII spaces") }
                </select>
            </label>
            if mode.is_words() {
                <details>
                    <summary>{ summary }</summary>
                    <fieldset>
                        <legend class="unseen">{ "Options for words" }</legend>
                        { for OPTIONS.into_iter().map(option) }
                    </fieldset>
                </details>
            }
        </div>
    }
}

const OPTIONS: [(WordOptions, &str, &str); 7] = [
    (WordOptions::ELISION, "Ignore elided articles", "l’école is école"),
    (WordOptions::NO_ACCENTS, "Ignore accents", "café is cafe"),
    (WordOptions::NO_NUMBERS, "Ignore numbers", "1815 is not a word"),
    (WordOptions::TURKISH, "Turkish i", "I is ı, İ is i"),
    (WordOptions::HYPHENS, "Keep hyphenated words", "mother-in-law is one word"),
    (WordOptions::CASE, "Keep capitals", "Bill is not bill"),
    (WordOptions::SOCIAL, "Keep emoji, hashtags and links", "😂, #ferry and @mira are words"),
];
