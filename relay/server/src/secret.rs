//! Reads or generates the room's secret. A room needs one if other machines can connect, even through a proxy.

use base::ids::Hash;
use data_encoding::BASE32_NOPAD;
use node::wire::invitation::Invitation;
use relay::os::random_bytes;
use relay::os::replace_file;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

const LOG: &str = "relay::server::secret";

const FILE_NAME: &str = "secret";

/// The secret before the current one.
const FORMER_FILE_NAME: &str = "former-secret";

/// The hashes of the secrets that `--new-secret` has replaced, one on each line.
const REVOKED_FILE_NAME: &str = "revoked-secrets";

/// How long relays that were linked under the former secret can still link with it, so that they can be restarted one by one.
const FORMER_LIFETIME: Duration = Duration::from_secs(24 * 60 * 60);

const SECRET_BYTES: usize = 16;

/// A shorter one could be guessed.
const SECRET_CHARS_MIN: usize = 8;

/// An invitation allows an offline brute-force attack on the secret.
const SECRET_CHARS_SAFE: usize = 16;

#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    #[error("the secret in {} cannot be read: {source}", path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("the secret in {} is shorter than {SECRET_CHARS_MIN} characters: choose a longer one", path.display())]
    TooShort { path: PathBuf },
    #[error("{} has an invitation, which only relays can make: choose your own secret", path.display())]
    Invitation { path: PathBuf },
    #[error("the secret cannot be saved in {}: {source}", path.display())]
    Unwritable { path: PathBuf, source: io::Error },
}

pub(super) struct Secrets {
    pub current: Option<String>,
    /// Where `current` is stored.
    pub file: Option<PathBuf>,
    /// With the time until which it is valid between relays.
    pub former: Option<(String, SystemTime)>,
}

impl Secrets {
    pub fn read(only_here: bool, file: Option<&Path>, directory: &Path) -> Result<Secrets, SecretError> {
        let current = of_room(only_here, file, directory)?;
        let file = current.as_ref().map(|_| file.map_or_else(|| file_in(directory), Path::to_owned));
        Ok(Secrets { current, file, former: former(directory) })
    }
}

fn former(directory: &Path) -> Option<(String, SystemTime)> {
    let path = directory.join(FORMER_FILE_NAME);
    let since = path.metadata().ok()?.modified().ok()?;
    Some((fs::read_to_string(path).ok()?.trim().to_owned(), since + FORMER_LIFETIME))
}

/// The secret in `file`, or else the one in `directory`, generated on first use. A local-only relay needs none.
fn of_room(only_here: bool, file: Option<&Path>, directory: &Path) -> Result<Option<String>, SecretError> {
    match file {
        Some(path) => read(path).map(Some),
        None if only_here => Ok(None),
        None => {
            let path = file_in(directory);
            if path.exists() { read(&path).map(Some) } else { make(directory).map(Some) }
        }
    }
}

/// The path of a generated secret.
pub(super) fn file_in(directory: &Path) -> PathBuf {
    directory.join(FILE_NAME)
}

fn read(path: &Path) -> Result<String, SecretError> {
    let text = fs::read_to_string(path)
        .map_err(|source| SecretError::Unreadable { path: path.to_owned(), source })?;
    let secret = text.trim();
    if secret.chars().count() < SECRET_CHARS_MIN {
        return Err(SecretError::TooShort { path: path.to_owned() });
    }
    if Invitation::from_text(secret).is_some() {
        return Err(SecretError::Invitation { path: path.to_owned() });
    }
    let path = path.display();
    if secret.chars().count() < SECRET_CHARS_SAFE {
        tracing::warn!(target: LOG, %path, "anyone with an invitation could guess this secret by brute force: use {SECRET_CHARS_SAFE} characters or more");
    }
    if !secret.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter)) {
        tracing::warn!(target: LOG, %path, "chat apps may truncate links with this secret: use letters and digits only");
    }
    Ok(secret.to_owned())
}

/// Generates and saves a new secret, which invalidates all existing links.
pub(super) fn make(directory: &Path) -> Result<String, SecretError> {
    let secret = BASE32_NOPAD.encode(&random_bytes::<SECRET_BYTES>()).to_ascii_lowercase();
    if let Ok(old) = fs::read_to_string(file_in(directory)) {
        write(directory, REVOKED_FILE_NAME, &(revoked(directory) + &hash(&old) + "\n"))?;
    }
    replace(directory, &secret).map(|()| secret)
}

fn revoked(directory: &Path) -> String {
    fs::read_to_string(directory.join(REVOKED_FILE_NAME)).unwrap_or_default()
}

fn hash(secret: &str) -> String {
    Hash::of(secret.trim().as_bytes()).to_string()
}

/// Saves the secret of the link in `--join`, unless that link is from before `--new-secret`.
pub(super) fn adopt(directory: &Path, secret: &str) -> Result<(), SecretError> {
    if revoked(directory).contains(&hash(secret)) {
        tracing::warn!(target: LOG, "the link in --join has a revoked secret, which is ignored: use the new link");
        return Ok(());
    }
    replace(directory, secret)
}

fn replace(directory: &Path, secret: &str) -> Result<(), SecretError> {
    match fs::read_to_string(file_in(directory)) {
        Ok(old) if old.trim() == secret => return Ok(()),
        Ok(old) => write(directory, FORMER_FILE_NAME, &old)?,
        Err(_) => {}
    }
    write(directory, FILE_NAME, secret)
}

fn write(directory: &Path, name: &str, text: &str) -> Result<(), SecretError> {
    replace_file(directory, name, text.as_bytes())
        .map_err(|source| SecretError::Unwritable { path: directory.join(name), source })
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::ids::RoomName;
    use node::wire::identity::RoomToken;
    use node::wire::invitation::Permission;

    #[test]
    fn loopback_needs_none_and_others_keep_theirs() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(of_room(true, None, directory.path()).unwrap(), None);
        let made = of_room(false, None, directory.path()).unwrap();
        assert!(made.as_ref().is_some_and(|secret| secret.len() == 26));
        assert_eq!(of_room(false, None, directory.path()).unwrap(), made);
        let other = Some(make(directory.path()).unwrap());
        assert_ne!(other, made);
        assert_eq!(of_room(false, None, directory.path()).unwrap(), other);
    }

    #[test]
    fn a_link_corrects_a_mistyped_secret_but_does_not_bring_back_a_revoked_one() {
        let directory = tempfile::tempdir().unwrap();
        let after_link = |secret| {
            adopt(directory.path(), secret).unwrap();
            of_room(false, None, directory.path()).unwrap().unwrap()
        };
        for secret in ["open-sesame", "open-sesam", "open-sesame"] {
            assert_eq!(after_link(secret), secret);
        }
        make(directory.path()).unwrap();
        let newest = make(directory.path()).unwrap();
        assert_eq!(after_link("open-sesame"), newest);
    }

    #[test]
    fn a_file_of_ones_own_is_trimmed_and_must_not_be_guessable() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("mine");
        assert!(matches!(of_room(true, Some(&file), directory.path()), Err(SecretError::Unreadable { .. })));
        fs::write(&file, "open sesame\n").unwrap();
        assert_eq!(of_room(true, Some(&file), directory.path()).unwrap().as_deref(), Some("open sesame"));
        fs::write(&file, "short\n").unwrap();
        assert!(matches!(of_room(true, Some(&file), directory.path()), Err(SecretError::TooShort { .. })));
        let token = RoomToken::member("open sesame");
        let invitation = Invitation::new(&token, &RoomName::default(), Permission::View, None);
        fs::write(&file, invitation.to_string()).unwrap();
        assert!(matches!(of_room(true, Some(&file), directory.path()), Err(SecretError::Invitation { .. })));
    }
}
