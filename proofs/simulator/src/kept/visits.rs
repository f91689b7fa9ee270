//! Clients that create, use and delete kept rooms, each at one relay.

use super::Keeping;
use super::promises::{Essay, Fate, Promise};
use base::ids::{DocumentId, Hash, RoomName, UploadId};
use base::time::{Duration, Time};
use node::RequestId;
use node::api::{Reply, Request, RequestError};
use node::state_machine::Retention;
use rooms::{Input, Purpose, Status};
use simulation::checker::{RoomViolation, Violation};
use std::collections::BTreeSet;

const VISIT_TIME_MAX: Duration = Duration::from_secs(10);

pub(super) struct Visit {
    pub machine: usize,
    room: RoomName,
    errand: Errand,
    stage: Stage,
    began_at: Time,
    /// The relays that this one knew at the beginning.
    relays: usize,
    /// What had been promised by then.
    promised: Promise,
}

#[derive(Clone, Copy, Debug)]
enum Errand {
    Add(Essay),
    Remove(Essay),
    List,
    DeleteRoom,
}

#[derive(Clone, Copy)]
enum Stage {
    LookingUp { question: u64 },
    Deleting,
    Waking,
    Asked,
    Uploading(UploadId),
}

impl Keeping<'_> {
    pub fn begin_visit(&mut self) -> Option<()> {
        let machine = self.kept.pick(self.running().map(|(machine, _)| machine).collect())?;
        self.kept.visits_begun += 1;
        let number = self.kept.visits_begun;
        let rooms = self.kept.living();
        if rooms.len() as u64 <= self.kept.engine.rng.below(4) {
            let room = format!("class-{number}").parse().ok()?;
            self.input(machine, Input::Create { room, name: String::new() });
            self.save_index(machine);
            return Some(());
        }

        let room = self.kept.pick(rooms)?;
        let may_delete = self.kept.patient.as_ref() != Some(&room);
        // A deletion is most telling at a relay that is cut off.
        let is_cut_off = !self.kept.rooms_at(machine)?.can_decide();
        let errand = match self.kept.engine.rng.below(16) {
            0..8 => Errand::Add(Essay(DocumentId::random(&mut self.kept.engine.rng))),
            8..11 => Errand::Remove(self.kept.promises.get_mut(&room)?.essays.pop_first()?),
            draw if may_delete && (draw == 11 || is_cut_off) => {
                self.kept.promises.get_mut(&room)?.fate = Fate::Doubtful;
                Errand::DeleteRoom
            }
            _ => Errand::List,
        };
        self.note(|| format!("visit {number} to {room} at relay {machine}: {errand:?}"));
        let visit = Visit {
            stage: Stage::LookingUp { question: self.kept.host(machine).rooms.as_mut()?.ask() },
            began_at: self.kept.engine.now,
            relays: self.known_relays(machine),
            promised: self.kept.promises[&room].clone(),
            machine,
            room,
            errand,
        };
        self.kept.visits.insert(RequestId(number), visit);
        Some(())
    }

    pub(super) fn created(&mut self, machine: usize, room: RoomName, has_succeeded: bool) {
        if has_succeeded {
            self.save_index(machine);
            self.kept.acknowledged += 1;
            self.kept.promises.insert(room, Promise { is_listed: true, ..Promise::default() });
        }
    }

    fn known_relays(&self, machine: usize) -> usize {
        self.relays.all[machine].broker.as_ref().map_or(0, |broker| broker.relays_of_cluster().count())
    }

    pub(super) fn advance_visits(&mut self) -> Result<(), Violation> {
        for (id, mut visit) in std::mem::take(&mut self.kept.visits) {
            let is_late = self.kept.engine.now.since(visit.began_at) > VISIT_TIME_MAX;
            match self.next_stage(id, &visit)? {
                Some(stage) => visit.stage = stage,
                None => continue,
            }
            if is_late {
                self.end_visit(visit);
            } else {
                self.kept.visits.insert(id, visit);
            }
        }
        Ok(())
    }

    /// `None` if the visit ends before it has held the room.
    fn next_stage(&mut self, id: RequestId, visit: &Visit) -> Result<Option<Stage>, Violation> {
        let Visit { machine, ref room, errand, stage, .. } = *visit;
        let Some(rooms) = self.kept.rooms_at(machine) else { return Ok(None) };
        match (stage, rooms.status(room), errand) {
            (Stage::LookingUp { question }, Status::Unlisted, _)
                if rooms.is_answered(question) && visit.promised.is_listed =>
            {
                Err(Violation::Room(room.clone(), RoomViolation::Denied))
            }
            (Stage::LookingUp { .. }, Status::Deleted, _) => Ok(None),
            (Stage::LookingUp { .. }, Status::Kept, Errand::DeleteRoom) => {
                self.input(machine, Input::Delete(room.clone()));
                Ok(Some(Stage::Deleting))
            }
            (Stage::LookingUp { .. }, Status::Kept, _) => {
                self.input(machine, Input::Hold(room.clone(), Purpose::Use));
                Ok(Some(Stage::Waking))
            }
            (Stage::Deleting, Status::Deleted, _) => {
                self.room_deleted(room, visit.relays.min(self.known_relays(machine))).map(|()| None)
            }
            (Stage::Waking, ..) if rooms.phase(room).answers() => {
                let request = match errand {
                    Errand::Add(essay) => Request::OpenUpload {
                        name: essay.name(),
                        retention: Retention::Keep,
                        document: Some(essay.0),
                    },
                    Errand::Remove(essay) => Request::DeleteDocument { document: essay.0 },
                    Errand::List | Errand::DeleteRoom => Request::ListDocuments,
                };
                self.ask(id, visit, request);
                Ok(Some(Stage::Asked))
            }
            _ => Ok(Some(stage)),
        }
    }

    fn ask(&mut self, id: RequestId, visit: &Visit, request: Request) {
        if let Some(node) = self.kept.node_in(visit.machine, &visit.room) {
            self.request(node, id, request);
        }
    }

    pub(super) fn answered(
        &mut self,
        id: RequestId,
        result: Result<Reply, RequestError>,
    ) -> Result<(), Violation> {
        let Some(mut visit) = self.kept.visits.remove(&id) else { return Ok(()) };
        let next = match (result, visit.errand, visit.stage) {
            (Ok(Reply::UploadOpened { upload }), Errand::Add(essay), _) => {
                visit.stage = Stage::Uploading(upload);
                Request::UploadChunk {
                    upload,
                    position: 0,
                    hash: Hash::of(&essay.content()),
                    bytes: essay.content(),
                }
            }
            (Ok(Reply::Done), _, Stage::Uploading(upload)) => Request::FinishUpload { upload, origin: None },
            (result, ..) => {
                self.note(|| {
                    format!(
                        "visit {} ends with {:?}",
                        id.0,
                        result.as_ref().map(drop).map_err(|error| error.code)
                    )
                });
                if let Ok(reply) = result {
                    self.succeeded(&visit, reply)
                        .map_err(|violation| Violation::Room(visit.room.clone(), violation))?;
                }
                self.end_visit(visit);
                return Ok(());
            }
        };
        self.ask(id, &visit, next);
        self.kept.visits.insert(id, visit);
        Ok(())
    }

    fn succeeded(&mut self, visit: &Visit, reply: Reply) -> Result<(), RoomViolation> {
        self.kept.acknowledged += 1;
        let node =
            self.kept.node_in(visit.machine, &visit.room).and_then(|node| self.kept.engine.process(node));
        let voters = node.map(|process| process.node.inspect().raft.membership.all_voters());
        let was_alone = match (voters, visit.errand) {
            (Some(voters), _) if voters.len() == 1 => true,
            // Either disk may be destroyed, and the room is then recovered from the other.
            (Some(voters), Errand::Add(essay)) if voters.len() == 2 => {
                self.kept.acknowledged_by_two += 1;
                let disks = self.kept.disks(&visit.room);
                !voters
                    .iter()
                    .filter_map(|voter| disks.get(voter))
                    .all(|disk| essay.is_recoverable_from(disk))
            }
            _ => false,
        };
        let Some(promise) = self.kept.promises.get_mut(&visit.room) else { return Ok(()) };
        match (visit.errand, reply) {
            (Errand::Add(_), _) if was_alone && visit.relays >= 3 => {
                return Err(RoomViolation::WroteAlone);
            }
            (Errand::Add(essay), _) => _ = promise.essays.insert(essay),
            (Errand::Remove(essay), _) => _ = promise.erased.insert(essay),
            (_, Reply::Documents(texts)) => {
                let listed: BTreeSet<Essay> = texts.iter().map(|text| Essay(text.id)).collect();
                let expected = &visit.promised.essays & &promise.essays;
                if !listed.is_superset(&expected) || !listed.is_disjoint(&visit.promised.erased) {
                    return Err(RoomViolation::WrongEssays);
                }
            }
            (errand, reply) => unreachable!("{reply:?} for {errand:?}"),
        }
        Ok(())
    }

    fn end_visit(&mut self, visit: Visit) {
        if !matches!(visit.stage, Stage::LookingUp { .. } | Stage::Deleting) {
            self.input(visit.machine, Input::Release(visit.room, Purpose::Use));
        }
    }

    /// Gives up the visits to a room, whose answers may be from a cluster that has ended.
    pub(super) fn end_visits(&mut self, room: &RoomName) {
        for (_, visit) in self.kept.visits.extract_if(.., |_, visit| visit.room == *room).collect::<Vec<_>>()
        {
            self.end_visit(visit);
        }
    }
}
