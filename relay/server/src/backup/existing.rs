//! Decides whether a new backup may replace a file, which may be the last copy of data that the cluster has lost.

use super::format::{Manifest, ReadError, find_manifest};
use base::ids::RoomName;
use std::fs::File;
use std::path::Path;

/// The file at the path of a new backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Existing {
    /// There is no file, or an empty one.
    Nothing,
    Backup(Box<Manifest>),
    /// The file may be a backup, but it is damaged, of a later release, or not ours to read.
    Unreadable,
    OtherFile,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReasonToKeep {
    #[error("it is the backup of another cluster")]
    OtherCluster,
    #[error("it has later changes, which the cluster has lost")]
    LaterState,
    #[error("it has the room {0}, which the relay has lost")]
    LostRoom(RoomName),
    #[error("it cannot be read as a backup of this cluster")]
    Unknown,
}

impl Existing {
    pub fn at(path: &Path) -> Existing {
        let Ok(metadata) = path.metadata() else { return Existing::Nothing };
        if !metadata.is_file() {
            return Existing::OtherFile;
        }
        if metadata.len() == 0 {
            return Existing::Nothing;
        }

        match File::open(path).map(find_manifest) {
            Ok(Ok(manifest)) => Existing::Backup(Box::new(manifest)),
            Ok(Err(ReadError::Foreign)) => Existing::OtherFile,
            Ok(Err(_)) | Err(_) => Existing::Unreadable,
        }
    }

    /// Returns `None` if the `new` backup is a later state of all that this file has.
    pub fn reason_to_keep(&self, new: &Manifest) -> Option<ReasonToKeep> {
        let earlier = match self {
            Existing::Nothing => return None,
            Existing::Unreadable | Existing::OtherFile => return Some(ReasonToKeep::Unknown),
            Existing::Backup(earlier) => earlier,
        };
        if earlier.cluster != new.cluster {
            return Some(ReasonToKeep::OtherCluster);
        }
        if earlier.index > new.index {
            return Some(ReasonToKeep::LaterState);
        }

        let is_known = |room: &RoomName| {
            new.rooms.contains(room)
                || new.incomplete_rooms.contains(room)
                || new.deleted_rooms.contains(room)
        };
        earlier.rooms.iter().find(|room| !is_known(room)).cloned().map(ReasonToKeep::LostRoom)
    }
}

#[cfg(test)]
mod tests {
    use super::super::format::Writer;
    use super::*;
    use bytes::Bytes;
    use node::state_machine::StateMachine;

    fn with_rooms(rooms: &[&str]) -> Manifest {
        let rooms = rooms.iter().map(|room| room.parse().unwrap()).collect();
        Manifest { rooms, ..super::super::manifest(None, Default::default(), &StateMachine::default()) }
    }

    fn existing(content: &[u8]) -> Existing {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), content).unwrap();
        Existing::at(file.path())
    }

    #[test]
    fn a_backup_is_known_by_its_last_manifest_unless_it_is_cut_off() {
        let main = with_rooms(&["class"]);
        let (mut writer, header) = Writer::new(true);
        let state = Bytes::from(vec![7; 100_000]);
        let of_room = [writer.state(state.clone()), writer.manifest(&with_rooms(&[]))];
        let start = [header.to_vec(), of_room.concat().concat()].concat();
        let end = [writer.state(state), writer.manifest(&main), writer.seal()].concat().concat();

        assert_eq!(existing(&[&start[..], &end].concat()), Existing::Backup(Box::new(main)));
        assert_eq!(existing(&start), Existing::Unreadable);
        assert_eq!(existing(b"id,text"), Existing::OtherFile);
        assert_eq!(existing(b""), Existing::Nothing);
    }

    #[test]
    fn a_folder_from_an_older_disk_does_not_replace_a_later_backup() {
        let at = |index| Manifest { index: raft::Index::new(index), ..with_rooms(&[]) };
        let earlier = Existing::Backup(Box::new(at(7)));
        assert_eq!(earlier.reason_to_keep(&at(6)), Some(ReasonToKeep::LaterState));
        assert_eq!(earlier.reason_to_keep(&at(7)), None);
    }

    #[test]
    fn a_room_may_leave_a_backup_only_by_its_deletion() {
        let earlier = Existing::Backup(Box::new(with_rooms(&["first", "second"])));
        let mut new = with_rooms(&["first", "third"]);
        let second: RoomName = "second".parse().unwrap();
        assert_eq!(earlier.reason_to_keep(&new), Some(ReasonToKeep::LostRoom(second.clone())));

        new.deleted_rooms.insert(second);
        assert_eq!(earlier.reason_to_keep(&new), None);
    }
}
