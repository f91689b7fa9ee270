//! The word rules (tokenisation mode) for all counts and questions on the page: those of the room, unless the user or a link
//! has chosen others.

use super::question::mode_of_address;
use std::ops::Deref;
use words::{Mode, WordOptions};
use yew::prelude::*;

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

/// The options of languages respell words, but leave their number as it is.
pub fn has_usual_totals(mode: Mode) -> bool {
    let mode = mode.current();
    mode == Mode::Words || LANGUAGES.iter().any(|(_, option, _)| mode == Mode::WordsWith(*option))
}

/// Dereferences to the rules that apply.
#[derive(Clone, PartialEq)]
pub struct WordRules {
    pub of_room: Mode,
    /// Without a choice, the page follows each change of the room's rules.
    chosen: UseStateHandle<Option<Mode>>,
}

impl WordRules {
    /// Changes the rules of this page only.
    pub fn set(&self, mode: Mode) {
        self.chosen.set((mode != self.of_room).then_some(mode));
    }

    pub fn follow_room(&self) {
        self.chosen.set(None);
    }
}

impl Deref for WordRules {
    type Target = Mode;

    fn deref(&self) -> &Mode {
        (*self.chosen).as_ref().unwrap_or(&self.of_room)
    }
}

#[derive(PartialEq, Properties)]
pub struct ProviderProps {
    /// `None` until the cluster has answered.
    pub room: Option<Mode>,
    pub children: Html,
}

#[component]
pub fn Provider(props: &ProviderProps) -> Html {
    let rules = WordRules { of_room: props.room.unwrap_or_default(), chosen: use_state(mode_of_address) };

    // Every question's address names its rules. Those of the room are no choice, so a reloaded page still follows the room.
    use_effect_with(props.room.is_some(), {
        let rules = rules.clone();
        move |is_known| {
            if *is_known && *rules.chosen == Some(rules.of_room) {
                rules.follow_room();
            }
        }
    });
    html! { <ContextProvider<WordRules> context={rules}>{ props.children.clone() }</ContextProvider<WordRules>> }
}

#[hook]
pub fn use_mode() -> WordRules {
    use_context().expect("the page provides the mode")
}
