//! `wordraft backup` and `wordraft restore`.

use super::client::{self, Response};
use super::failure::Failure;
use super::output::{Output, printable};
use super::relay::unusable;
use super::size::{counted, thousands};
use super::{Global, progress, signals, written};
use api::client::Request;
use indicatif::ProgressBar;
use server::backup::{self, Checked, Existing, Manifest, Missing, ReadError, Reader, Record, RestoreError};
use server::http::BYTES_HEADER;
use server::service::some_of;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use tempfile::NamedTempFile;

/// Write all keys, texts and results of the cluster to a file
///
/// With the link that a relay prints, the file also has all rooms that it keeps.
#[derive(Debug, clap::Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct BackupArguments {
    /// Written when the backup is complete. It replaces only a backup of the same cluster; - writes to standard output
    #[arg(required = true)]
    file: Option<PathBuf>,
    #[command(subcommand)]
    command: Option<BackupCommand>,
}

#[derive(Debug, clap::Subcommand)]
enum BackupCommand {
    /// Check whether a backup can be restored
    Check {
        /// A file written by `wordraft backup`
        file: PathBuf,
    },
}

/// Create a new cluster from a backup
#[derive(Debug, clap::Args)]
pub struct RestoreArguments {
    /// A file written by `wordraft backup`
    file: PathBuf,
    /// An empty or new folder, for `wordraft relay --data DIR`
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
}

pub async fn backup(global: &Global, arguments: BackupArguments, output: &mut Output) -> Result<(), Failure> {
    let file = match arguments {
        BackupArguments { command: Some(BackupCommand::Check { file }), .. } => return check(&file, output),
        BackupArguments { file, .. } => file.unwrap_or_default(),
    };
    tokio::select! {
        saved = save(global, &file, output) => saved,
        // Dropping the other branch deletes the unfinished file.
        _ = signals::received() => Err(Failure::interrupted()),
    }
}

async fn save(global: &Global, path: &Path, output: &mut Output) -> Result<(), Failure> {
    let client = client::of(&global.relay)?;
    let is_piped = path == Path::new("-");
    if is_piped && output.is_json() {
        return Err(Failure::usage("--json cannot be used when the backup is written to standard output")
            .hint("name a file"));
    }
    let unwritable = |error| Failure::unwritable(path, &error);
    let mut file = if is_piped { None } else { Some(temporary_file(path).map_err(unwritable)?) };
    let existing = if is_piped { Existing::Nothing } else { Existing::at(path) };
    if existing == Existing::OtherFile {
        return Err(Failure::conflict(format!("{} exists, and is not a backup", path.display()))
            .hint("choose another file, or delete that one"));
    }

    let mut response = client.send(Request::get("backup?incomplete=true&rooms=true")).await;
    if response.as_ref().is_err_and(|error| error.is(api::code::BAD_REQUEST)) {
        if matches!(&existing, Existing::Backup(earlier) if !earlier.rooms.is_empty()) {
            let message = format!("{} has several rooms, and this link gives only one", path.display());
            return Err(Failure::conflict(message).hint("use the link that a relay prints, or another file"));
        }
        print_message!(
            "wordraft: this link gives only the room {}, and no other that the relays keep",
            global.relay.room()
        );
        response = client.send(Request::get("backup?incomplete=true")).await;
    }
    let (manifest, bytes) = receive(response?, |piece| match &mut file {
        Some(file) => file.write_all(piece).map_err(unwritable),
        None => output.bytes(piece),
    })
    .await?;
    let Some(file) = file else {
        output.flush()?;
        return check_complete(&manifest, "it");
    };

    let kept = Existing::at(path).reason_to_keep(&manifest);
    let saved = path_for(&manifest, path);
    backup::keep(file, &saved).map_err(|error| Failure::unwritable(&saved, &error))?;
    print_message!("wordraft: {} has {}, {} bytes", saved.display(), contents(&manifest), thousands(bytes));
    output.json_if_wanted(described(&manifest, bytes))?;

    if let Some(reason) = kept {
        let hint = format!(
            "the new backup is {}. If data was lost, restore the earlier one. Otherwise move or delete it",
            saved.display()
        );
        return Err(Failure::conflict(format!("{} was not replaced: {reason}", path.display())).hint(hint));
    }
    check_complete(&manifest, &saved.display().to_string())
}

/// Extends the `wanted` name until the backup replaces no file that may have more than it has.
fn path_for(manifest: &Manifest, wanted: &Path) -> PathBuf {
    let cluster = manifest.cluster.map_or_else(|| "new".to_owned(), |cluster| cluster.to_string());
    let replaceable = |mut path: PathBuf| {
        // A name that has become too long does not exist, and saving under it fails.
        while path.exists() && Existing::at(&path).reason_to_keep(manifest).is_some() {
            path.add_extension(&cluster);
        }
        path
    };

    // An earlier backup of the same cluster may have what is missing now.
    let path = replaceable(wanted.to_owned());
    if missing(manifest).is_some() && path.exists() {
        return replaceable(path.with_added_extension("incomplete"));
    }
    path
}

/// Scripts have to notice an incomplete backup by its exit code.
fn check_complete(manifest: &Manifest, file: &str) -> Result<(), Failure> {
    match missing(manifest) {
        Some(missing) => Err(Failure::failed(format!("the backup is incomplete. No member has {missing}"))
            .hint(format!(
                "{file} has the rest, and can be restored. Start the offline members, then back up again"
            ))),
        None => Ok(()),
    }
}

/// `parts of 2 texts (a.txt, b.txt) and of 1 result`
fn missing(
    Manifest { missing: Missing { texts, results }, incomplete_rooms: rooms, .. }: &Manifest,
) -> Option<String> {
    let of_rooms = (!rooms.is_empty()).then(|| {
        format!(
            "of {} ({})",
            counted(rooms.len() as u64, "room"),
            some_of(rooms.iter().map(|room| room.as_str()))
        )
    });
    let of_texts = (!texts.is_empty()).then(|| {
        let names = some_of(texts.iter().map(String::as_str));
        format!("of {} ({})", counted(texts.len() as u64, "text"), printable(&names))
    });
    let of_results = (!results.is_empty()).then(|| format!("of {}", counted(results.len() as u64, "result")));
    let parts: Vec<String> = of_texts.into_iter().chain(of_results).chain(of_rooms).collect();
    (!parts.is_empty()).then(|| format!("parts {}", parts.join(" and ")))
}

/// Streams the response into `take`, and verifies that it is a complete backup.
async fn receive(
    mut response: Response,
    mut take: impl FnMut(&[u8]) -> Result<(), Failure>,
) -> Result<(Manifest, u64), Failure> {
    let total = response.number(BYTES_HEADER);
    let bar = progress::bytes("saving", total);
    let unusable = |error: ReadError| {
        let message = match error {
            ReadError::Unfinished(why) => format!("the backup could not be finished: {why}"),
            ReadError::CutOff => "the backup was interrupted".to_owned(),
            error => format!("the received data is not a valid backup: {error}"),
        };
        Failure::failed(message).hint("no backup was written; try again")
    };
    let mut reader = Reader::default();
    let mut manifest = None;
    let mut bytes = 0;
    while let Some(piece) = response.piece().await? {
        reader.push(&piece);
        while let Some(record) = reader.record().map_err(unusable)? {
            if let Record::Manifest(written) = record {
                manifest = Some(written);
            }
        }
        take(&piece)?;
        bytes += piece.len() as u64;
        bar.set_position(bytes);
    }
    reader.finish().map_err(unusable)?;
    bar.finish_and_clear();
    Ok((manifest.ok_or(ReadError::Damaged).map_err(unusable)?, bytes))
}

/// Opens a backup, with a progress bar for checking it.
fn open(path: &Path, name: &str) -> Result<(File, ProgressBar), Failure> {
    written::check_input(path)?;
    let opened = File::open(path).and_then(|file| Ok((file.metadata()?.len(), file)));
    let (total, file) = opened.map_err(|error| Failure::input(name, &error))?;
    Ok((file, progress::bytes("checking", Some(total))))
}

fn check(path: &Path, output: &mut Output) -> Result<(), Failure> {
    let name = path.display().to_string();
    let (file, bar) = open(path, &name)?;
    let checked = backup::check(file, |bytes| bar.set_position(bytes));
    bar.finish_and_clear();
    let Checked { manifest, bytes, .. } = checked.map_err(|error| match error {
        RestoreError::Unreadable(error) => Failure::input(&name, &error),
        error => Failure::failed(format!("{name} cannot be restored: {error}")).hint("use another backup"),
    })?;
    if output.is_json() {
        return output.json(&described(&manifest, bytes));
    }
    let lack = missing(&manifest).map(|missing| format!(" It is incomplete: it lacks {missing}."));
    output.line(format!(
        "{name} can be restored. It has {}.{}",
        contents(&manifest),
        lack.unwrap_or_default()
    ))
}

pub fn restore(arguments: RestoreArguments, output: &mut Output) -> Result<(), Failure> {
    let RestoreArguments { file, data } = arguments;
    let name = file.display().to_string();
    let (file, bar) = open(&file, &name)?;
    let restored = backup::check_empty(&data).and_then(|()| {
        let checked = backup::check(file, |bytes| bar.set_position(bytes))?;
        bar.set_prefix("restoring");
        let manifest = checked.manifest.clone();
        let bytes = checked.bytes;
        Ok((manifest, bytes, checked.restore(&data, |bytes| bar.set_position(bytes))?))
    });
    bar.finish_and_clear();
    let (manifest, bytes, cluster) = restored.map_err(|error| not_restored(&name, error))?;
    print_message!(
        "wordraft: {} has {}. Start it: wordraft relay --data {}\n  Other machines join it with empty folders: do not restore the backup there, too.",
        data.display(),
        contents(&manifest),
        data.display()
    );
    if let Some(missing) = missing(&manifest) {
        print_message!(
            "wordraft: the backup lacks {missing}: `wordraft documents ls` shows them, once a relay runs"
        );
    }
    let mut described = described(&manifest, bytes);
    described["former"] = described["cluster"].take();
    described["cluster"] = serde_json::json!(cluster);
    output.json_if_wanted(described)
}

fn contents(manifest: &Manifest) -> String {
    let rooms = match manifest.rooms.len() as u64 {
        0 => String::new(),
        rooms => format!(", and {}", counted(rooms, "further room")),
    };
    format!("{}, as of entry {}{rooms}", amounts(manifest), thousands(manifest.index.get()))
}

/// "100 keys, 1 text and 3 results"
pub fn amounts(&Manifest { keys, texts, results, .. }: &Manifest) -> String {
    format!("{}, {} and {}", counted(keys, "key"), counted(texts, "text"), counted(results, "result"))
}

fn described(manifest: &Manifest, bytes: u64) -> serde_json::Value {
    let mut described = serde_json::json!(manifest);
    described["bytes"] = bytes.into();
    described
}

/// Creates a private temporary file in the folder of `path`.
pub fn temporary_file(path: &Path) -> io::Result<NamedTempFile> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    // The final rename would replace any special file, even /dev/null.
    if fs::metadata(path).is_ok_and(|there| !there.is_file()) {
        return Err(io::Error::other("it is not a regular file"));
    }
    tempfile::Builder::new().prefix(".wordraft-").tempfile_in(folder)
}

fn not_restored(name: &str, error: RestoreError) -> Failure {
    let unchanged = "nothing was changed; use another backup";
    match error {
        RestoreError::Data(error) => unusable(&error),
        RestoreError::Occupied { .. } => Failure::conflict(error.to_string()),
        RestoreError::Unreadable(error) => Failure::input(name, &error),
        RestoreError::Block(_) => {
            Failure::failed(error.to_string()).hint("nothing was restored; free disk space")
        }
        _ => Failure::failed(format!("{name} cannot be restored: {error}")).hint(unchanged),
    }
}
