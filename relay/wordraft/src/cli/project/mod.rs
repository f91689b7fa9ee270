//! `wordraft open --project`: keeps a room's texts equal to the files of a folder. See `docs/decisions/0019-projects.md`.

mod options;
mod record;
mod scan;

pub use options::Options;

use super::client::{self, Client};
use super::documents::{self, Storing};
use super::failure::{Failure, Kind};
use super::link::Link;
use super::output::printable;
use super::reading::check_refused;
use super::{fields, rooms};
use api::client::{Method, Request};
use api::{AddedDocument, DescribedText, DocumentView, Renaming};
use base::ids::{DocumentId, Hash};
use local::Input;
use node::authorship::FOLDER;
use node::program::Level;
use record::{Record, StoredFile};
use scan::{Scan, ScannedFile, Scanner};
use server::api::ClusterView;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::task::block_in_place;
use wordraft_relay::os;

/// Between two scans. A large or remote folder gets ten times as long as its scan takes.
const PAUSE: Duration = Duration::from_millis(500);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(3);

/// This often, the room is compared with an unchanged folder too, in case someone has deleted a text.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

/// An interruption loses the uploads of at most this many files.
const FILES_PER_STEP: usize = 1000;

pub struct Project {
    /// The link to its room.
    pub link: Link,
    client: Client,
    storing: Storing,
    scanner: Scanner,
    record: Record,
    record_path: PathBuf,
    /// `None` if another process follows the folder.
    lock: Option<File>,
    /// The digests of the files that the relay could not read. Each is tried and reported once.
    refused: BTreeMap<String, Hash>,
}

/// What one pass has changed, in files.
#[derive(Clone, Copy, Default, PartialEq, serde::Serialize)]
pub struct Changes {
    added: usize,
    updated: usize,
    removed: usize,
}

impl std::fmt::Display for Changes {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Files: {} added, {} updated, {} removed.", self.added, self.updated, self.removed)
    }
}

/// The absolute path of a project's folder.
pub fn folder(path: &Path) -> Result<PathBuf, Failure> {
    let folder = fs::canonicalize(path).map_err(|error| Failure::input(&path.to_string_lossy(), &error))?;
    if !folder.is_dir() || folder.parent().is_none() {
        let message = format!("{} is not a folder that can be a project", path.display());
        return Err(
            Failure::usage(message).hint("name the folder that has your texts, or leave out --project")
        );
    }
    Ok(folder)
}

fn records() -> Result<PathBuf, Failure> {
    let directory = server::driver::user_directory().map_err(|error| super::relay::unusable(&error))?;
    Ok(directory.join("projects"))
}

/// The folder of the project that was opened last, if it still exists.
#[cfg(windows)]
pub fn latest() -> Option<PathBuf> {
    let paths = fs::read_dir(records().ok()?).ok()?.flatten().map(|entry| entry.path());
    let paths = paths.filter(|path| path.extension().is_some_and(|extension| extension == "json"));
    let path = paths.max_by_key(|path| fs::metadata(path).and_then(|file| file.modified()).ok())?;
    let record: Record = os::read_json(&path).ok()??;
    Some(PathBuf::from(record.folder)).filter(|folder| folder.is_dir())
}

impl Project {
    /// Finds the folder's room on this relay, or creates one.
    pub async fn open(relay: &Link, folder: &Path, given: &Options) -> Result<Project, Failure> {
        // One relay on this computer has several names.
        let origin = relay.origin().replace("//localhost:", "//127.0.0.1:");
        let name = Hash::of(&[origin.as_bytes(), b" ", folder.as_os_str().as_encoded_bytes()].concat());
        let record_path = records()?.join(format!("{:.32}.json", name.to_string()));
        let unwritable = |error| Failure::unwritable(&record_path, &error);
        os::make_folders(os::folder_of(&record_path)).map_err(unwritable)?;
        let lock = File::create(record_path.with_extension("lock")).map_err(unwritable)?;
        let lock = lock.try_lock().is_ok().then_some(lock);

        let known: Option<Record> = os::read_json(&record_path).map_err(|error| {
            Failure::input(&record_path.to_string_lossy(), &error)
                .hint("delete it to give the folder a new room")
        })?;
        let mut record = match known {
            Some(record) if rooms::exists(relay, &record.room).await? => record,
            _ if lock.is_none() => {
                return Err(Failure::conflict("another program is opening this folder").hint("try again"));
            }
            _ => {
                let title = folder.file_name().unwrap_or_default().to_string_lossy();
                Record::new(folder, rooms::create_unique(relay, &title).await?)
            }
        };

        if !given.words.is_empty() {
            record.options.clone_from(&given.words);
        } else if !record.options.is_empty() {
            print_message!("The files are read as before, with {}", printable(&record.options.join(" ")));
        }
        let storing = Options::parse(&record.options)?.storing;

        let link = relay.to_room(record.room.clone());
        let client = client::named(&link, FOLDER)?;
        let scanner = Scanner::new(folder, &record.options);
        let project =
            Project { link, client, storing, scanner, record, record_path, lock, refused: BTreeMap::new() };
        if project.is_followed_here() {
            project.save()?;
        }
        Ok(project)
    }

    pub fn is_followed_here(&self) -> bool {
        self.lock.is_some()
    }

    /// Brings the room up to date once.
    pub async fn update(&mut self) -> Result<Changes, Failure> {
        let scan = block_in_place(|| self.scanner.scan())?;
        self.mirror(&scan).await
    }

    /// Keeps the room up to date. A failure is reported once, and outlasted. `trouble` has been reported already.
    pub async fn follow(mut self, mut trouble: Option<Failure>, json: bool) -> ! {
        let mut previous = None;
        let mut mirrored: Option<(Scan, Instant)> = None;
        loop {
            let started = Instant::now();
            let scan = block_in_place(|| self.scanner.scan());
            let mut pause = PAUSE.max(10 * started.elapsed().min(CHECK_INTERVAL / 10));

            // Programs save a file in several steps, so a scan counts once the next agrees with it.
            let has_settled = previous.replace(scan.clone()).as_ref() == Some(&scan);
            let is_done =
                |(done, at): &(Scan, Instant)| scan.as_ref() == Ok(done) && at.elapsed() < CHECK_INTERVAL;
            if has_settled && !mirrored.as_ref().is_some_and(is_done) {
                let outcome = match &scan {
                    Ok(scan) => self.mirror(scan).await,
                    Err(failure) => Err(failure.clone()),
                };
                mirrored = scan.ok().filter(|_| outcome.is_ok()).map(|scan| (scan, Instant::now()));
                if outcome.as_ref().is_err_and(|failure| failure.kind != Kind::NotFound) {
                    pause = PAUSE_AFTER_FAILURE;
                }
                report(outcome, &mut trouble, json);
            }
            tokio::time::sleep(pause).await;
        }
    }

    async fn mirror(&mut self, scan: &Scan) -> Result<Changes, Failure> {
        // Below that level, nothing would tell the folder's texts from those that people add.
        if self.client.get::<ClusterView>("cluster").await?.level < Level::RETENTION {
            let message = format!(
                "a project needs protocol level {}, which its room has not reached",
                Level::RETENTION
            );
            return Err(Failure::conflict(message)
                .hint("wait a moment, or update the relay and start it without --level-max"));
        }

        let stored = self.sweep().await?;
        // A drive that is not mounted looks like this.
        if scan.is_empty() && !self.record.files.is_empty() {
            let message = format!("{} is empty", printable(&self.record.folder));
            return Err(Failure::new(Kind::NotFound, message).hint(scan::TEXTS_STAY));
        }

        let mut names = self.record.outdated(scan, &stored);
        names.retain(|name| self.refused.get(*name) != scan[*name].digest.as_ref());
        let updated = names.iter().filter(|name| self.record.files.contains_key(**name)).count();
        let removed = self.record.retire(scan, &names, &stored, os::now());
        let changes = Changes { added: names.len() - updated, updated, removed };
        if changes == Changes::default() {
            return Ok(changes);
        }

        // The fields of the texts that go must be on disk first.
        self.save()?;
        for some in names.chunks(FILES_PER_STEP) {
            self.store(scan, some).await?;
            self.save()?;
        }
        self.sweep().await?;
        Ok(changes)
    }

    /// Stores files, with the fields that they had before.
    async fn store(&mut self, scan: &Scan, names: &[&str]) -> Result<(), Failure> {
        let inputs: Vec<Input> = names.iter().map(|name| Input::file(scan[*name].path.clone())).collect();
        let mut added = BTreeMap::<String, Vec<DocumentView>>::new();
        let names_of_texts = names.iter().map(ToString::to_string).collect();
        let stored = |input: &Input, AddedDocument { document, .. }| {
            added.entry(input.name().to_owned()).or_default().push(document);
            Ok(())
        };
        let refused =
            documents::store_readable(&self.client, &inputs, names_of_texts, &self.storing, stored).await?;
        if let Err(failure) = check_refused(&refused) {
            failure.report(false);
        }

        // Only a listing has the fields that the options have set, which take precedence.
        let listed = self.list().await?;
        let mut inherited = Vec::new();
        let mut files = Vec::new();
        for (name, input) in names.iter().zip(&inputs) {
            let texts: Vec<&DocumentView> = added
                .get(input.name())
                .into_iter()
                .flatten()
                .filter_map(|text| listed.get(&text.id))
                .collect();
            let fields = self.record.inherited(name, &scan[*name], &texts).into_iter();
            inherited.extend(fields.map(|(id, fields)| DescribedText { text: id.to_string(), fields }));
            files.push((*name, texts));
        }
        fields::describe(&self.client, inherited).await?;
        self.client.make_current(files.iter().flat_map(|(_, texts)| texts).copied().collect()).await?;

        let listed = self.list().await?;
        for (name, texts) in files {
            // The upload may have read a later state of the file than the scan.
            let file = &scan[name];
            let digest = file.digest.filter(|_| file.is_unchanged());
            let texts = match texts[..] {
                // A damaged file keeps its text.
                [] => {
                    self.refused.extend(digest.map(|digest| (name.to_owned(), digest)));
                    continue;
                }
                [text] => {
                    vec![self.keep_original(name, file, listed.get(&text.id).unwrap_or(text), &listed).await?]
                }
                _ => texts.iter().map(|text| text.id).collect(),
            };
            let ScannedFile { content, options, .. } = *file;
            self.record.files.insert(name.to_owned(), StoredFile { digest, content, options, texts });
            self.refused.remove(name);
        }
        Ok(())
    }

    /// Returns the text that stands for a file: the `new` one, or its [original](Record::original) with the new name and fields.
    async fn keep_original(
        &self,
        name: &str,
        file: &ScannedFile,
        new: &DocumentView,
        stored: &record::Texts,
    ) -> Result<DocumentId, Failure> {
        let Some(old) = self.record.original(name, file, new, stored) else { return Ok(new.id) };
        if old.name != new.name {
            let request = Request::new(Method::PATCH, format!("documents/{}", old.id));
            self.client.fetch::<DocumentView>(request.json(&Renaming { name: new.name.clone() })).await?;
        }
        if old.fields != new.fields {
            let described = DescribedText { text: old.id.to_string(), fields: new.fields.clone() };
            fields::describe(&self.client, vec![described]).await?;
        }
        Ok(old.id)
    }

    async fn list(&self) -> Result<record::Texts, Failure> {
        let texts = documents::chosen(&self.client, "", None).await?;
        Ok(texts.into_iter().map(|text| (text.id, text)).collect())
    }

    /// Deletes the texts that no file stands for, and returns the others.
    async fn sweep(&self) -> Result<record::Texts, Failure> {
        let mut stored = self.list().await?;
        for surplus in self.record.surplus(&stored) {
            documents::delete_all(&self.client, &surplus, false).await?;
            stored.retain(|id, _| !surplus.contains(id));
        }
        Ok(stored)
    }

    fn save(&self) -> Result<(), Failure> {
        let name = self.record_path.file_name().unwrap_or_default().to_string_lossy();
        let json = serde_json::to_vec(&self.record).expect("its maps have strings as keys");
        block_in_place(|| os::replace_file(os::folder_of(&self.record_path), &name, &json))
            .map_err(|error| Failure::unwritable(&self.record_path, &error))
    }
}

fn report(outcome: Result<Changes, Failure>, trouble: &mut Option<Failure>, json: bool) {
    match outcome {
        Ok(changes) if changes != Changes::default() => {
            *trouble = None;
            print_message!("{changes}");
        }
        Ok(_) if trouble.take().is_some() => print_message!("The room is up to date again."),
        Ok(_) => {}
        Err(failure) if trouble.as_ref() == Some(&failure) => {}
        Err(failure) => _ = trouble.insert(failure).report(json),
    }
}
