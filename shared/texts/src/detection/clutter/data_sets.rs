//! The files that Hugging Face, Spark and Dask keep next to their data, and the fields in the names of their folders.

use super::split;
use crate::input::has_extension;
use percent_encoding::percent_decode_str;
use std::collections::{BTreeMap, BTreeSet};

const STATE: &str = "state.json";
const INFO: &str = "dataset_info.json";
/// What `load_dataset` ignores in a repository.
const CARDS: [&str; 5] = ["README.md", "dataset_dict.json", "dataset_infos.json", INFO, "config.json"];
/// Hive's name for a missing value.
const NULL: &str = "__HIVE_DEFAULT_PARTITION__";

#[derive(Default)]
pub struct DataSets<'a> {
    /// The folders that have parts of a table, in them or in their partitions.
    roots: BTreeSet<&'a str>,
    /// The folders above the shards of a repository or of a saved data set.
    repositories: BTreeSet<&'a str>,
    /// The folders that `datasets` has written, each with the files that its state lists, if it has one.
    saved: BTreeMap<&'a str, Option<BTreeSet<String>>>,
}

impl<'a> DataSets<'a> {
    pub fn of(paths: &[&'a str], read: &mut dyn FnMut(&str) -> Option<Vec<u8>>) -> Self {
        let mut sets = DataSets::default();
        let mut with_arrow = BTreeSet::new();
        for (folder, name) in paths.iter().map(|path| split(path)) {
            if has_extension(name, "parquet") || is_part(name) {
                sets.roots.extend(std::iter::successors(Some(folder), |folder| above_partition(folder)));
            }
            if has_extension(name, "arrow") {
                with_arrow.insert(folder);
            }
            if has_extension(name, "parquet arrow") && name.contains("-of-") {
                sets.repositories.extend([folder, parent(folder)]);
            }
        }

        for (folder, _) in paths
            .iter()
            .map(|path| split(path))
            .filter(|(folder, name)| *name == INFO && with_arrow.contains(folder))
        {
            sets.saved
                .insert(folder, read(&format!("{folder}{STATE}")).and_then(|state| listed_files(&state)));
            sets.repositories.insert(parent(folder));
        }
        sets
    }

    pub fn has_as_metadata(&self, path: &str) -> bool {
        if self.roots.is_empty() && self.repositories.is_empty() {
            return false;
        }
        let (folder, name) = split(path);
        let is_about_saved = match self.saved.get(folder) {
            Some(Some(listed)) if has_extension(name, "arrow") => !listed.contains(name),
            Some(_) => matches!(name, STATE | INFO) || is_marker(name),
            None => false,
        };

        // As in pyarrow and Spark.
        let mut starts = path.match_indices('_').map(|(at, _)| at);
        let is_hidden = starts.any(|at| {
            self.roots.contains(&path[..at])
                && !path[at..].split('/').next().is_some_and(|it| it.contains('='))
        });
        is_about_saved || is_hidden || CARDS.contains(&name) && self.repositories.contains(folder)
    }
}

/// Whether Spark or Hadoop has named this file. A novel has a `part-1.txt`.
fn is_part(name: &str) -> bool {
    let number = name.strip_prefix("part-").map(|rest| rest.trim_start_matches(['r', 'm', '-']));
    number.is_some_and(|number| number.bytes().take_while(u8::is_ascii_digit).count() == 5)
}

/// What to do with a Delta Lake table. Its folder also has the files that it has replaced, and only its log says which.
pub const DELTA_HINT: &str =
    "its folder also has replaced and deleted rows, so export its current rows to Parquet or CSV";

/// The folder of the Delta Lake table, if this file is in the log of one.
pub fn delta_table(path: &str) -> Option<&str> {
    let (above, log) = split(split(path).0.trim_end_matches('/'));
    (log == "_delta_log").then(|| above.trim_end_matches('/'))
}

/// Whether a name alone shows that a file is no data.
pub fn is_marker(name: &str) -> bool {
    let is_cache = name.starts_with("cache-") && has_extension(name, "arrow");
    is_cache || matches!(name, "_SUCCESS" | "_metadata" | "_common_metadata")
}

fn listed_files(state: &[u8]) -> Option<BTreeSet<String>> {
    let state: serde_json::Value = serde_json::from_slice(state).ok()?;
    state["_data_files"].as_array()?.iter().map(|file| Some(file["filename"].as_str()?.to_owned())).collect()
}

/// Folders end with a slash.
fn parent(folder: &str) -> &str {
    split(folder.trim_end_matches('/')).0
}

fn above_partition(folder: &str) -> Option<&str> {
    let (above, name) = split(folder.trim_end_matches('/'));
    name.contains('=').then_some(above)
}

/// The fields in a path such as `letters/year=1851/town=Hull/part-0.parquet`: those of the folders directly above the file.
pub fn partition_fields(path: &str) -> Vec<(String, String)> {
    let decoded = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let is_key = |key: &str| {
        !key.is_empty() && key.chars().all(|letter| letter.is_alphanumeric() || "_-% ".contains(letter))
    };
    let folders =
        path.rsplit('/').skip(1).map_while(|folder| folder.split_once('=').filter(|(key, _)| is_key(key)));
    let mut fields: Vec<_> = folders
        .filter(|(_, value)| !matches!(*value, "" | NULL))
        .map(|(key, value)| (decoded(key), decoded(value)))
        .collect();
    fields.reverse();
    fields
}
