//! Who is still writing for a round. A pupil's form asks about its round every few seconds, and this process remembers that for a while.
//! Nothing depends on it, so it is not in the log.

use api::WriterList;
use base::ids::{NodeId, RoomName};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// A phone stops asking while its owner looks something up in another app.
const ABSENCE_MAX: Duration = Duration::from_secs(120);

/// In all rooms together. Anyone with a round's link can invent pupils.
const WRITERS_MAX: usize = 2000;

/// A round, by its room and its number.
pub type RoundId = (RoomName, u32);

#[derive(Debug, Default)]
pub struct Writers(Mutex<BTreeMap<(RoundId, NodeId), Writer>>);

#[derive(Debug)]
struct Writer {
    name: Option<String>,
    seen: Instant,
}

impl Writers {
    pub fn note(&self, round: RoundId, pupil: NodeId, name: Option<String>, now: Instant) {
        let mut writers = self.0.lock();
        writers.retain(|_, writer| now.duration_since(writer.seen) < ABSENCE_MAX);
        let key = (round, pupil);
        if writers.len() < WRITERS_MAX || writers.contains_key(&key) {
            writers.insert(key, Writer { name, seen: now });
        }
    }

    pub fn forget(&self, round: RoundId, pupil: NodeId) {
        self.0.lock().remove(&(round, pupil));
    }

    pub fn of(&self, round: &RoundId, now: Instant) -> WriterList {
        let mut list = WriterList::default();
        for ((of, _), writer) in &*self.0.lock() {
            if of == round && now.duration_since(writer.seen) < ABSENCE_MAX {
                list.names.extend(writer.name.clone());
                list.unnamed += u32::from(writer.name.is_none());
            }
        }
        list.names.sort();
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pupil_is_writing_until_they_hand_in_or_stay_away() {
        let [ana, ben, cem] = [1, 2, 3].map(|number| NodeId::from_bytes([number; 10]));
        let round = |number| (RoomName::default(), number);
        let writers = Writers::default();
        let start = Instant::now();

        writers.note(round(1), ana, None, start);
        writers.note(round(1), ana, Some("Ana".to_owned()), start);
        writers.note(round(1), ben, None, start + ABSENCE_MAX / 2);
        writers.note(round(2), cem, Some("Cem".to_owned()), start);
        assert_eq!(writers.of(&round(1), start), WriterList { names: vec!["Ana".to_owned()], unnamed: 1 });

        assert_eq!(writers.of(&round(1), start + ABSENCE_MAX), WriterList { names: Vec::new(), unnamed: 1 });
        writers.forget(round(2), cem);
        assert_eq!(writers.of(&round(2), start), WriterList::default());
    }
}
