//! Compares the listing of a project's folder with the catalogue. See `docs/decisions/0019-projects.md`.

use crate::records::{File, Reading};
use crate::{BATCH_MAX, Edit, Move};
use base::ids::Hash;
use std::collections::{BTreeMap, BTreeSet};

/// What a look at the folder has found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// By their paths.
    pub files: BTreeMap<String, Seen>,
    /// The paths of the folders that could not be listed, each with a slash at its end.
    pub closed_folders: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seen {
    /// The digest of its bytes.
    Content(Hash),
    /// It is being written, locked, damaged, or only in the cloud. Its texts stay as they are.
    Unavailable,
}

/// What it takes to make the room equal to the folder, in this order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    pub moved: Vec<Move>,
    pub missing: Vec<String>,
    /// The missing files that are back unchanged.
    pub returned: Vec<String>,
    /// The files to upload. Each is followed by [`Edit::FinishFile`].
    pub unread: Vec<Reading>,
}

impl Listing {
    fn get(&self, path: &str) -> Option<Seen> {
        let is_hidden = self.closed_folders.iter().any(|folder| path.starts_with(folder));
        if is_hidden { Some(Seen::Unavailable) } else { self.files.get(path).copied() }
    }

    /// A drive that is not mounted looks like an empty folder, so nothing may follow from that.
    pub fn seems_unplugged(&self, known: &BTreeMap<String, File>) -> bool {
        self.files.is_empty() && known.values().any(|file| !file.is_missing)
    }

    /// `known` are the room's files, and `options` is the digest of those with which files are read. Paths that are equal once they are
    /// `normalised` are one file, as after a copy from a Mac.
    pub fn compare(
        &self,
        known: &BTreeMap<String, File>,
        options: Hash,
        normalised: &dyn Fn(&str) -> String,
    ) -> Difference {
        if self.seems_unplugged(known) {
            return Difference::default();
        }

        let mut moved = self.moves(known);
        self.add_respellings(known, normalised, &mut moved);
        let mut files = known.clone();
        for (from, _) in &moved {
            files.remove(from);
        }
        for (from, to) in &moved {
            files.insert(to.clone(), File { is_complete: false, ..known[from] });
        }

        let moved = moved.into_iter().map(|(from, to)| Move { content: known[&from].content, from, to });
        let mut difference = Difference { moved: moved.collect(), ..Difference::default() };
        for (path, file) in &files {
            match self.get(path) {
                None if !file.is_missing => difference.missing.push(path.clone()),
                // Other content may be another file. The planner decides that when it is uploaded.
                Some(Seen::Content(content)) if file.is_missing && file.content == Some(content) => {
                    difference.returned.push(path.clone());
                }
                _ => {}
            }
        }
        for (path, seen) in &self.files {
            let Seen::Content(content) = *seen else { continue };
            let is_read = |file: &File| {
                file.is_complete && file.content == Some(content) && file.options == Some(options)
            };
            if !files.get(path).is_some_and(is_read) {
                difference.unread.push(Reading { path: path.clone(), content, options });
            }
        }
        difference
    }

    fn add_respellings(
        &self,
        known: &BTreeMap<String, File>,
        normalised: &dyn Fn(&str) -> String,
        moves: &mut Vec<(String, String)>,
    ) {
        let moving: BTreeSet<String> =
            moves.iter().flat_map(|(from, to)| [from.clone(), to.clone()]).collect();
        let gone = known.keys().filter(|path| self.get(path).is_none() && !moving.contains(*path));
        let mut gone: BTreeMap<String, &String> = gone.map(|path| (normalised(path), path)).collect();
        for path in self.files.keys().filter(|path| !known.contains_key(*path) && !moving.contains(*path)) {
            moves.extend(gone.remove(&normalised(path)).map(|from| (from.clone(), path.clone())));
        }
    }

    /// A file has moved if its content has left one path and arrived at another, and no equal file can be meant. Its fields stay with it.
    fn moves(&self, known: &BTreeMap<String, File>) -> Vec<(String, String)> {
        let mut left = BTreeMap::<Hash, Vec<&String>>::new();
        for (path, file) in known {
            let Some(content) = file.content else { continue };
            let has_left = match self.get(path) {
                None => true,
                // All new files are empty, so that says nothing.
                Some(Seen::Content(seen)) => seen != content && content != Hash::of(&[]),
                Some(Seen::Unavailable) => false,
            };
            if has_left {
                left.entry(content).or_default().push(path);
            }
        }

        let mut arrived = BTreeMap::<Hash, Vec<&String>>::new();
        for (path, seen) in &self.files {
            if let Seen::Content(content) = *seen
                && known.get(path).is_none_or(|file| file.content != Some(content))
            {
                arrived.entry(content).or_default().push(path);
            }
        }

        let mut moves = Vec::new();
        for (content, from) in left {
            let to = arrived.remove(&content).unwrap_or_default();
            let is_only = from.len() == 1 && to.len() == 1;
            for (from, to) in pair_by_ends(&from, &to, 0) {
                // A file that was deleted earlier does not overwrite one that counts. That one has been edited.
                let is_edit = known[from].is_missing && known.get(to).is_some_and(|file| !file.is_missing);
                if !is_edit && (is_only || self.get(from).is_none()) {
                    moves.push((from.clone(), to.clone()));
                }
            }
        }
        self.without_edits(moves)
    }

    /// A path that still has a file is the same source, unless another known file has taken its place, as in a swap. Otherwise a copy would
    /// take the fields of its original as soon as that is edited.
    fn without_edits(&self, moves: Vec<(String, String)>) -> Vec<(String, String)> {
        let taken: BTreeSet<String> = moves.iter().map(|(_, to)| to.clone()).collect();
        let mut moves: BTreeMap<String, String> = moves.into_iter().collect();
        let mut edited: Vec<String> = moves.keys().cloned().collect();
        edited.retain(|from| self.get(from).is_some() && !taken.contains(from));

        // What seemed to make way for an edited file has been edited too.
        while let Some(path) = edited.pop() {
            edited.extend(moves.remove(&path));
        }
        moves.into_iter().collect()
    }
}

/// Pairs the paths that are alone in their last components, as after their folder was renamed. All agree in the last `depth` ones.
fn pair_by_ends<'a>(from: &[&'a String], to: &[&'a String], depth: usize) -> Vec<(&'a String, &'a String)> {
    if let ([from], [to]) = (from, to) {
        return vec![(from, to)];
    }

    let by_component = |paths: &[&'a String]| {
        let mut groups = BTreeMap::<&str, Vec<&String>>::new();
        for path in paths {
            if let Some(component) = path.rsplit('/').nth(depth) {
                groups.entry(component).or_default().push(path);
            }
        }
        groups
    };

    let arrived = by_component(to);
    let mut pairs = Vec::new();
    for (component, from) in by_component(from) {
        if let Some(to) = arrived.get(component) {
            pairs.extend(pair_by_ends(&from, to, depth + 1));
        }
    }
    pairs
}

impl Difference {
    /// The edits that come before the uploads.
    pub fn edits(&self) -> Vec<Edit> {
        let mut edits: Vec<Edit> = self.moves_in_batches().into_iter().map(Edit::MoveFiles).collect();
        edits.extend(self.missing.chunks(BATCH_MAX).map(|paths| Edit::MissFiles(paths.to_vec())));
        edits.extend(self.returned.chunks(BATCH_MAX).map(|paths| Edit::ReturnFiles(paths.to_vec())));
        edits
    }

    /// Moves that share a path stay together, or one would overwrite a file that is about to leave.
    fn moves_in_batches(&self) -> Vec<Vec<Move>> {
        let mut by_origin: BTreeMap<&String, &Move> =
            self.moved.iter().map(|file| (&file.from, file)).collect();
        let origins: BTreeMap<&String, &String> =
            self.moved.iter().map(|file| (&file.to, &file.from)).collect();

        let mut batches: Vec<Vec<Move>> = Vec::new();
        while let Some((&first, _)) = by_origin.first_key_value() {
            let mut chain = Vec::new();
            let mut paths = vec![first];
            while let Some(from) = paths.pop() {
                if let Some(file) = by_origin.remove(from) {
                    chain.push(file.clone());
                    paths.push(&file.to);
                    paths.extend(origins.get(from));
                }
            }

            match batches.last_mut() {
                Some(batch) if batch.len() + chain.len() <= BATCH_MAX => batch.append(&mut chain),
                _ => batches.push(chain),
            }
        }
        batches
    }
}
