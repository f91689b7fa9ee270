//! `wordraft open --project`: keeps a room's texts equal to the files of a folder. See `docs/decisions/0019-projects.md`.
//!
//! [`catalogue::project`] says what differs. This module looks at the folder, and sends the requests.

mod cache;
pub mod doubts;
mod migrate;
mod options;
mod room;
mod scan;
mod stamp;

#[cfg(windows)]
pub use cache::latest;
pub use options::Options;

use super::client::{self, Client};
use super::documents::Storing;
use super::failure::{Failure, Kind};
use super::fields::Place;
use super::link::Link;
use super::output::printable;
use super::reading::check_refused;
use super::size::counted;
use super::upload::Sent;
use super::{progress, rooms, upload};
use api::client::Upload;
use api::{FolderView, ProjectChange, Replace};
use base::ids::Hash;
use cache::{Cache, Paths};
use catalogue::FOLDER;
use catalogue::project::Listing;
use catalogue::{File, Move, Reading};
use doubts::Asking;
use futures_util::{StreamExt as _, stream};
use local::Input;
use migrate::Record;
use questions::fields::normalised;
use scan::{Scanner, Stamps};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::task::block_in_place;
use wordraft_relay::os;

/// Between two scans. A large or remote folder gets ten times as long as its scan takes.
const PAUSE: Duration = Duration::from_millis(500);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(3);

/// This often, the room is compared with an unchanged folder too, in case someone has deleted a text.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

/// The room is compared this often while a table waits, so that an answer on the page soon takes effect.
const DOUBT_INTERVAL: Duration = Duration::from_secs(2);

/// Renames are told from edits best once all have been made. But a file that keeps growing holds back the others only for this many scans.
const DEFERRALS_MAX: u32 = 3;

pub struct Project {
    /// The link to its room.
    pub link: Link,
    client: Client,
    folder: FolderView,
    storing: Storing,
    scanner: Scanner,
    paths: Paths,
    cache: Cache,
    /// What the cache on disk has.
    saved_stamps: Stamps,
    /// Set until the room has taken it over.
    record: Option<Record>,
    /// `None` if another process follows the folder.
    lock: Option<fs::File>,
    /// Files that changed while they were uploaded, so that the room may have a later state than it knows.
    suspect: BTreeSet<String>,
    /// The files of the last pass that had a table in doubt.
    in_doubt: BTreeSet<String>,
}

/// What one pass has changed, in files.
#[derive(Clone, Copy, Default, PartialEq, serde::Serialize)]
pub struct Changes {
    added: usize,
    updated: usize,
    /// These are also among the added and the removed.
    renamed: usize,
    removed: usize,
    /// In texts.
    trashed: usize,
}

/// The absolute path of a project's folder.
pub fn folder(path: &Path) -> Result<PathBuf, Failure> {
    // Some network drives have no canonical paths.
    let absolute =
        fs::canonicalize(path).or_else(|_| fs::metadata(path).and_then(|_| std::path::absolute(path)));
    let folder = absolute.map_err(|error| Failure::input(&path.to_string_lossy(), &error))?;
    if !folder.is_dir() || folder.parent().is_none() {
        let message = format!("{} is not a folder that can be a project", path.display());
        return Err(
            Failure::usage(message).hint("name the folder that has your texts, or leave out --project")
        );
    }
    Ok(folder)
}

/// Fails if a project of this relay would read a file that is written to `path`. It may also have one of its texts there.
pub fn check_outside(relay: &Link, path: &Path) -> Result<(), Failure> {
    let Ok(parent) = folder(os::folder_of(path)) else { return Ok(()) };
    let path = parent.join(path.file_name().unwrap_or_default());

    // A project skips hidden files and folders.
    let is_visible =
        |entry: &&Path| entry.file_name().is_some_and(|name| !name.as_encoded_bytes().starts_with(b"."));
    let mut folders = path.ancestors().take_while(is_visible).filter_map(Path::parent);
    let Some(project) = folders.find(|folder| Paths::of(relay, folder).is_ok_and(|paths| paths.exist()))
    else {
        return Ok(());
    };
    let message = format!("{} would be among the texts of the project {}", path.display(), project.display());
    Err(Failure::usage(message).hint("choose a file outside that folder"))
}

impl Project {
    /// Finds the folder's room on this relay, or creates one. The `given` options are added to its own, unless it `resets` those.
    pub async fn open(relay: &Link, path: &Path, given: &Options, resets: bool) -> Result<Project, Failure> {
        let paths = Paths::of(relay, path)?;
        let lock = paths.lock()?;
        let mut record: Option<Record> = os::read_json(&paths.record()).map_err(|error| {
            Failure::input(&paths.record().to_string_lossy(), &error)
                .hint("delete it to give the folder a new room")
        })?;
        let mut folder = FolderView {
            path: Hash::of(path.as_os_str().as_encoded_bytes()),
            computer: Hash::of(os::host_name().as_bytes()),
            options: given.words.clone(),
        };

        let new_cache = |room, options| Cache {
            folder: path.to_string_lossy().into_owned(),
            room,
            options,
            stamps: Stamps::default(),
        };
        let cached = paths
            .load()
            .or_else(|| record.as_ref().map(|record| new_cache(record.room.clone(), record.options.clone())));
        let title = path.file_name().unwrap_or_default().to_string_lossy();
        let mut cache = match cached {
            Some(cache) if rooms::exists(relay, &cache.room).await? => cache,
            _ if lock.is_none() => {
                return Err(Failure::conflict("another program is opening this folder").hint("try again"));
            }
            _ => match room::find(relay, &title, &folder).await? {
                Some(room) => new_cache(room, Vec::new()),
                None => new_cache(rooms::create_unique(relay, &title).await?, Vec::new()),
            },
        };
        if record.take_if(|record| record.room != cache.room).is_some() {
            discard(&paths.record())?;
        }

        let link = relay.to_room(cache.room.clone());
        let client = client::named(&link, FOLDER)?;
        if !resets && lock.is_some() {
            let followed = room::read(&client).await?.folder;
            let known = followed.map_or_else(|| cache.options.clone(), |followed| followed.options);
            folder.options = given.added_to(&known);
            if folder.options != given.words {
                print_message!("The files are read with {}", printable(&folder.options.join(" ")));
            }
        }
        let storing = Options::parse(&folder.options)?.storing;
        if lock.is_some() {
            cache.options.clone_from(&folder.options);
            paths.save(&cache)?;
        }

        Ok(Project {
            link,
            client,
            storing,
            folder,
            scanner: Scanner::new(path),
            paths,
            saved_stamps: cache.stamps.clone(),
            cache,
            record,
            lock,
            suspect: BTreeSet::new(),
            in_doubt: BTreeSet::new(),
        })
    }

    pub fn is_followed_here(&self) -> bool {
        self.lock.is_some()
    }

    /// Brings the room up to date once.
    pub async fn update(&mut self) -> Result<Changes, Failure> {
        let scan = block_in_place(|| self.scanner.scan(&mut self.cache.stamps))?;
        self.mirror(&scan.listing).await
    }

    /// Keeps the room up to date. A failure is reported once, and outlasted. `trouble` has been reported already.
    pub async fn follow(mut self, mut trouble: Option<Failure>, json: bool) -> ! {
        let mut mirrored: Option<(Listing, Instant)> = None;
        let mut deferrals = 0;
        let mut asking = Asking::default();
        loop {
            if asking.take_answer(&self.client, &self.link).await {
                mirrored = None;
            }
            let started = Instant::now();
            let scan = block_in_place(|| self.scanner.scan(&mut self.cache.stamps));
            let mut pause = PAUSE.max(10 * started.elapsed().min(CHECK_INTERVAL / 10));

            let interval = if asking.has_waiting_table { DOUBT_INTERVAL } else { CHECK_INTERVAL };
            let is_done = |listing: &Listing| {
                mirrored.as_ref().is_some_and(|(done, at)| done == listing && at.elapsed() < interval)
            };
            let outcome = match scan {
                Ok(scan) if is_done(&scan.listing) && self.suspect.is_empty() => None,
                Ok(scan) if scan.is_changing && deferrals < DEFERRALS_MAX => {
                    deferrals += 1;
                    None
                }
                Ok(scan) => {
                    deferrals = 0;
                    let outcome = self.mirror(&scan.listing).await;
                    mirrored = outcome.is_ok().then_some((scan.listing, Instant::now()));
                    Some(outcome)
                }
                Err(failure) => {
                    mirrored = None;
                    Some(Err(failure))
                }
            };

            let has_looked = outcome.is_some();
            match outcome {
                None => {}
                Some(Ok(changes)) if changes != Changes::default() => {
                    trouble = None;
                    self.report(&changes);
                }
                Some(Ok(_)) if trouble.take().is_some() => print_message!("The room is up to date again."),
                Some(Ok(_)) => {}
                Some(Err(failure)) => {
                    if failure.kind != Kind::NotFound {
                        pause = PAUSE_AFTER_FAILURE;
                    }
                    if trouble.as_ref() != Some(&failure) {
                        trouble.insert(failure).report(json);
                    }
                }
            }

            // If the room cannot be reached, the next pass says so.
            if has_looked {
                let _asked = asking.ask(&self.client, &self.link).await;
            }
            tokio::time::sleep(pause).await;
        }
    }

    pub fn report(&self, Changes { added, updated, renamed, removed, trashed }: &Changes) {
        let added = added - renamed;
        let removed = removed - renamed;
        print_message!("Files: {added} added, {updated} updated, {renamed} renamed, {removed} removed.");
        if *trashed > 0 {
            let texts = counted(*trashed as u64, "text");
            print_message!(
                "Moved {texts} to the trash. To erase what is there now, run: wordraft trash empty --room {}",
                self.link.room()
            );
        }
    }

    async fn mirror(&mut self, listing: &Listing) -> Result<Changes, Failure> {
        let known = self.known_files().await?;
        let mut outcome = self.apply_difference(listing, known).await;
        if let Ok(changes) = &mut outcome
            && let Err(failure) = self.read_admitted(listing, changes).await
        {
            outcome = Err(failure);
        }
        if self.cache.stamps != self.saved_stamps {
            self.save()?;
        }
        outcome
    }

    /// Uploads again the files whose tables the room has recognised in its trash. Only now can their rows be paired.
    async fn read_admitted(&mut self, listing: &Listing, changes: &mut Changes) -> Result<(), Failure> {
        if self.in_doubt.is_empty() {
            return Ok(());
        }

        let in_doubt = std::mem::take(&mut self.in_doubt);
        let known = room::read(&self.client).await?.files;
        let mut unread = listing.compare(&known, self.options(), &normalised).unread;
        unread.retain(|reading| in_doubt.contains(&reading.path));
        self.upload(&unread, &BTreeSet::new(), &BTreeSet::new(), changes).await
    }

    /// The room's files, once it follows this folder.
    async fn known_files(&mut self) -> Result<BTreeMap<String, File>, Failure> {
        let mut known = room::read(&self.client).await?;
        if known.folder.as_ref() != Some(&self.folder) {
            room::change(
                &self.client,
                ProjectChange { folder: Some(self.folder.clone()), ..ProjectChange::default() },
            )
            .await?;
        }
        if !std::mem::take(&mut self.cache.options).is_empty() {
            self.save()?;
        }

        if let Some(record) = &self.record {
            record.hand_over(&self.client, &known.files).await?;
            discard(&self.paths.record())?;
            self.record = None;
            known = room::read(&self.client).await?;
        }
        Ok(known.files)
    }

    async fn apply_difference(
        &mut self,
        listing: &Listing,
        mut known: BTreeMap<String, File>,
    ) -> Result<Changes, Failure> {
        if listing.seems_unplugged(&known) {
            let message = format!("{} is empty", printable(&self.cache.folder));
            return Err(Failure::new(Kind::NotFound, message).hint(scan::TEXTS_STAY));
        }
        for path in std::mem::take(&mut self.suspect) {
            known.entry(path).and_modify(|file| file.is_complete = false);
        }

        let difference = listing.compare(&known, self.options(), &normalised);

        for Move { from, to, .. } in
            difference.moved.iter().filter(|file| listing.files.contains_key(&file.from))
        {
            let [from, to] = [from, to].map(|path| printable(path));
            print_message!(
                "{to} has the content that {from} had, so it has taken over its fields and versions."
            );
        }

        let is_vacated = |path: &String| !known[path].is_missing && !listing.files.contains_key(path);
        let renamed: BTreeSet<&String> =
            difference.moved.iter().filter(|file| is_vacated(&file.from)).map(|file| &file.to).collect();
        let mut changes = Changes { removed: difference.missing.len() + renamed.len(), ..Changes::default() };
        for edit in difference.edits() {
            changes.trashed += room::change(&self.client, room::request_for(edit)).await?;
        }

        let is_unread = |path: &String| difference.unread.iter().any(|reading| reading.path == *path);
        changes.added += difference.returned.iter().filter(|path| !is_unread(path)).count();
        let counted: BTreeSet<&String> =
            known.iter().filter(|(_, file)| !file.is_missing).map(|(path, _)| path).collect();
        self.upload(&difference.unread, &counted, &renamed, &mut changes).await?;
        Ok(changes)
    }

    /// A file that fails holds back no other. `counted` are the paths that had texts before, and `renamed` the new paths
    /// of files that have left theirs.
    async fn upload(
        &mut self,
        files: &[Reading],
        counted: &BTreeSet<&String>,
        renamed: &BTreeSet<&String>,
        changes: &mut Changes,
    ) -> Result<(), Failure> {
        let mut files: Vec<(&Reading, Input)> =
            files.iter().filter_map(|file| Some((file, self.scanner.input(&file.path)?))).collect();
        files.retain(|(file, _)| !self.cache.stamps.is_refused(&file.path, file.options));
        if files.is_empty() {
            return Ok(());
        }

        let client = &self.client;
        let bar = &progress::bytes("sending", files.iter().map(|(_, input)| input.size()).sum());
        let storing = &self.storing;
        let uploads = files.iter().map(|(reading, input)| async move {
            let send = async |input: &Input, mut file: Upload<'_>| {
                file.parameters.push(("reading", format!("{}.{}", reading.content, reading.options)));
                storing
                    .send(client, input, file, Place { replace: Some(Replace::Project), ..Place::default() })
                    .await
            };
            upload::one(&send, input, reading.path.clone(), &storing.reading, true, bar).await
        });
        let outcomes: Vec<_> =
            stream::iter(uploads).buffered(upload::at_once(&storing.reading, true)).collect().await;
        bar.finish_and_clear();

        let mut refused = Vec::new();
        let mut first_failure = None;
        for ((file, _), outcome) in files.iter().zip(outcomes) {
            let has_changed = self.scanner.has_changed(&file.path);
            match outcome {
                Ok(Sent::Added(mut added)) => {
                    if counted.contains(&file.path) {
                        changes.updated += 1;
                    } else {
                        changes.added += 1;
                        changes.renamed += usize::from(renamed.contains(&file.path));
                    }
                    changes.trashed += added.trashed;
                    refused.append(&mut added.refused);
                    upload::Remarks::on(&added).iter().for_each(upload::Remarks::print);
                    if has_changed {
                        self.suspect.insert(file.path.clone());
                    }
                }
                _ if has_changed => {}
                // A damaged file keeps its text.
                Ok(Sent::Unreadable(why)) => {
                    self.cache.stamps.refuse(&file.path, file.options);
                    refused.push(why);
                }
                // The room keeps the doubt.
                Ok(Sent::InDoubt(_)) => _ = self.in_doubt.insert(file.path.clone()),
                Err(failure) => _ = first_failure.get_or_insert(failure.about(&file.path)),
            }
        }

        if let Err(failure) = check_refused(&refused) {
            failure.report(false);
        }
        let Some(failure) = first_failure else { return Ok(()) };
        if *changes != Changes::default() {
            self.report(changes);
        }
        Err(failure)
    }

    fn options(&self) -> Hash {
        Hash::of(self.folder.options.join("\n").as_bytes())
    }

    fn save(&mut self) -> Result<(), Failure> {
        block_in_place(|| self.paths.save(&self.cache))?;
        self.saved_stamps = self.cache.stamps.clone();
        Ok(())
    }
}

fn discard(record: &Path) -> Result<(), Failure> {
    fs::remove_file(record).map_err(|error| Failure::unwritable(record, &error))
}
