//! Labels a hand-in by its pupil. Its stored name is `ROUND/TITLE`, which is the same for a whole class.

use super::author_in;
use crate::state_machine::TextFields;
use catalogue::reserved::{HAND_IN, round_of};
use std::collections::{BTreeMap, BTreeSet};

/// The title of a hand-in whose pupil gave none.
pub const UNTITLED: &str = "Untitled";

/// The pupils of all rounds of a room, so that a label does not depend on which texts are selected.
#[derive(Default)]
pub(super) struct Class<'a> {
    /// For each round and name, what identifies each pupil of that name.
    namesakes: BTreeMap<(u32, &'a str), BTreeSet<&'a str>>,
}

/// The round and the pupil's name, and the pupil's identity.
fn pupil_of(fields: &TextFields) -> Option<((u32, &str), &str)> {
    Some(((round_of(fields)?, author_in(fields)?), fields.get(HAND_IN)?))
}

impl<'a> Class<'a> {
    pub fn of(texts: impl Iterator<Item = &'a TextFields>) -> Class<'a> {
        let mut class = Class::default();
        for (name, pupil) in texts.filter_map(pupil_of) {
            class.namesakes.entry(name).or_default().insert(pupil);
        }
        class
    }

    /// `Ana`, `Sam #2: My holidays`, or with several rounds, `Ana (Week 1)`. `None` for any other text.
    pub fn label(&self, text: &str, fields: &'a TextFields) -> Option<String> {
        let ((round, name), pupil) = pupil_of(fields)?;
        let mut label = name.to_owned();
        let namesakes = self.namesakes.get(&(round, name))?;
        if namesakes.len() > 1 {
            label += &format!(" #{}", namesakes.range(..=pupil).count());
        }

        let (round_name, title) = text.rsplit_once('/').unwrap_or(("", text));
        if title != UNTITLED {
            label += &format!(": {title}");
        }

        let ends = [self.namesakes.first_key_value()?, self.namesakes.last_key_value()?];
        if ends.iter().any(|((other, _), _)| *other != round) && !round_name.is_empty() {
            label += &format!(" ({round_name})");
        }
        Some(label)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hand_in_is_labelled_by_its_pupil() {
        let fields = |name: &str, pupil: &str| {
            TextFields::from([("author".to_owned(), name.to_owned()), (HAND_IN.to_owned(), pupil.to_owned())])
        };
        let all = [
            fields("Sam", "1 a"),
            fields("Ana", "1 b"),
            fields("Sam", "1 c"),
            fields("Ana", "1 b"),
            fields("Sam", "2 d"),
        ];

        let first_round = Class::of(all[..4].iter());
        assert_eq!(first_round.label("Phones/Untitled", &all[2]).unwrap(), "Sam #2");
        assert_eq!(first_round.label("Phones/Ban them", &all[1]).unwrap(), "Ana: Ban them");
        assert_eq!(Class::of(all.iter()).label("Sport/Untitled", &all[4]).unwrap(), "Sam (Sport)");
    }
}
