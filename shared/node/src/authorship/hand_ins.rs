//! Labels a hand-in by its pupil. Its stored name is `ROUND/TITLE`, which is the same for a whole class.

use catalogue::HandedIn;
use std::collections::{BTreeMap, BTreeSet};

/// The title of a hand-in whose pupil gave none.
pub const UNTITLED: &str = "Untitled";

/// The pupils of all rounds of a room, so that a label does not depend on which texts are selected.
#[derive(Default)]
pub(super) struct Class<'a> {
    /// For each round and name, what identifies each pupil of that name.
    namesakes: BTreeMap<(u32, &'a str), BTreeSet<u64>>,
}

/// Where a text was handed in, and under which name.
type Pupil<'a> = (HandedIn, &'a str);

impl<'a> Class<'a> {
    pub fn of(texts: impl Iterator<Item = Pupil<'a>>) -> Class<'a> {
        let mut class = Class::default();
        for (HandedIn { round, pupil, .. }, name) in texts {
            class.namesakes.entry((round, name)).or_default().insert(pupil);
        }
        class
    }

    /// `Ana`, `Sam #2: My holidays`, or with several rounds, `Ana (Week 1)`.
    pub fn label(&self, text: &str, (HandedIn { round, pupil, .. }, name): Pupil<'a>) -> Option<String> {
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
        let all = [(1, 9, "Sam"), (1, 2, "Ana"), (1, 10, "Sam"), (1, 2, "Ana"), (2, 4, "Sam")]
            .map(|(round, pupil, name)| (HandedIn { round, pupil, is_revealed: true }, name));

        let first_round = Class::of(all[..4].iter().copied());
        assert_eq!(first_round.label("Phones/Untitled", all[2]).unwrap(), "Sam #2");
        assert_eq!(first_round.label("Phones/Ban them", all[1]).unwrap(), "Ana: Ban them");
        assert_eq!(Class::of(all.into_iter()).label("Sport/Untitled", all[4]).unwrap(), "Sam (Sport)");
    }
}
