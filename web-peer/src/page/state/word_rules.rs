//! The word rules (tokenisation mode) for all counts and questions on the page.

use super::question::mode_of_address;
use crate::page::browser::address;
use std::sync::OnceLock;
use words::{Mode, WordOptions};
use yew::html::ChildrenProps;
use yew::prelude::*;

/// Whether the page was opened with a link that names its rules. Later addresses all do.
static IS_LINKED: OnceLock<bool> = OnceLock::new();

/// The option of each language that has one, and what it does.
const LANGUAGES: [(&str, WordOptions, &str); 4] = [
    ("french", WordOptions::ELISION, "French rules: l’école counts as école."),
    ("italian", WordOptions::ELISION, "Italian rules: l’amore counts as amore."),
    ("arabic", WordOptions::NO_ACCENTS, "Arabic rules: vowel marks are ignored."),
    ("turkish", WordOptions::TURKISH, "Turkish rules: I is ı, and names lose their endings."),
];

/// The rules for texts in these languages, and what they do.
pub fn of_languages(languages: &[String]) -> (Mode, Vec<&'static str>) {
    let mut mode = Mode::Words;
    let mut effects = Vec::new();
    for (language, option, effect) in LANGUAGES {
        // Only elision does no harm to the words of other languages.
        let is_harmless = option == WordOptions::ELISION || languages.len() == 1;
        if is_harmless && !mode.has(option) && languages.iter().any(|found| found == language) {
            mode = mode.toggled(option);
            effects.push(effect);
        }
    }
    (mode, effects)
}

/// Whether the page may choose the rules. A link that cannot start counts has to use those that exist.
pub fn are_automatic() -> bool {
    IS_LINKED.get() == Some(&false) && address::remembered_mode().is_none() && !address::only_watches()
}

/// The options of languages respell words, but leave their number as it is.
pub fn has_usual_totals(mode: Mode) -> bool {
    let mode = mode.current();
    mode == Mode::Words || LANGUAGES.iter().any(|(_, option, _)| mode == Mode::WordsWith(*option))
}

/// Provides the mode to its children: from the address, or as last chosen on this device.
#[component]
pub fn Provider(props: &ChildrenProps) -> Html {
    IS_LINKED.get_or_init(|| mode_of_address().is_some());
    let remembered = || address::remembered_mode().and_then(|mode| mode.parse().ok());
    let mode = use_state(|| mode_of_address().or_else(remembered).unwrap_or_default());
    html! {
        <ContextProvider<UseStateHandle<Mode>> context={mode}>{ props.children.clone() }</ContextProvider<UseStateHandle<Mode>>>
    }
}

#[hook]
pub fn use_mode() -> UseStateHandle<Mode> {
    use_context().expect("the page provides the mode")
}
