//! The room's secret, the one before it, and the revoked ones.
//!
//! A different secret in the options is used at once, but may be mistyped. It replaces and revokes the saved one only when it is
//! [confirmed](Secrets::confirm).

#[cfg(test)]
mod tests;

use base::ids::Hash;
use data_encoding::BASE32_NOPAD;
use node::wire::identity::RoomToken;
use node::wire::invitation::Invitation;
use parking_lot::Mutex;
use relay::os::{make_file, random_bytes, replace_file};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

const LOG: &str = "relay::server::secret";

const FILE_NAME: &str = "secret";

/// The secret before the current one.
const FORMER_FILE_NAME: &str = "former-secret";

/// The hashes of the revoked secrets, one on each line.
const REVOKED_FILE_NAME: &str = "revoked-secrets";

/// How long relays that were linked under the former secret can still link with it, so that they can be restarted one by one.
const FORMER_LIFETIME: Duration = Duration::from_secs(24 * 60 * 60);

/// Other relays cannot make the list of revoked secrets longer than this.
const REVOKED_MAX: usize = 1024;

const SECRET_BYTES: usize = 16;

/// A shorter one could be guessed.
const SECRET_CHARS_MIN: usize = 8;

/// An invitation allows an offline brute-force attack on the secret.
const SECRET_CHARS_SAFE: usize = 16;

const LINK_OPTION: &str = "--join";
const FILE_OPTION: &str = "--secret-file";

#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    #[error("the secret in {} cannot be read: {source}", path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    #[error("the secret in {place} is shorter than {SECRET_CHARS_MIN} characters: choose a longer one")]
    TooShort { place: String },
    #[error("{place} has an invitation, which only relays can make: choose your own secret")]
    Invitation { place: String },
    #[error("the link in --join has another secret than --secret-file: leave one of them out")]
    TwoSecrets,
    #[error("the secret cannot be saved in {}: {source}", path.display())]
    Unwritable { path: PathBuf, source: io::Error },
    #[error("--new-secret cannot write to {}: {source}. Put a new secret into the file yourself, and leave --new-secret out", path.display())]
    FileUnwritable { path: PathBuf, source: io::Error },
}

/// How the system user who runs a relay gets in. All others need the secret, or a link that is made from it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OwnUser {
    /// Only this machine reaches the relay, and the operator has given it no secret.
    NeedsNoSecret,
    /// The same, on a system that cannot tell who is connected. The user's commands read the secret from its file.
    FindsSecret,
    #[default]
    NeedsSecret,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct SecretOptions<'a> {
    /// `--secret-file`.
    pub file: Option<&'a Path>,
    /// The secret in `--join`.
    pub link: Option<&'a str>,
    /// `--new-secret`.
    pub wants_new: bool,
    pub own_user: OwnUser,
    /// The relay has yet to join the others, so a secret that it has saved was never the cluster's.
    pub is_joining: bool,
}

pub(crate) struct Secrets {
    directory: PathBuf,
    current: String,
    pub own_user: OwnUser,
    /// With the time until which it is valid between relays.
    former: Option<(String, SystemTime)>,
    /// Where `current` is stored, if it is.
    pub file: Option<PathBuf>,
    /// The options whose secret is revoked.
    pub ignored: Vec<&'static str>,
    /// The relay has only revoked secrets. It keeps its place among the relays with one of them, and admits no earlier link.
    pub is_temporary: bool,
    state: Mutex<State>,
}

struct State {
    revoked: BTreeSet<Hash>,
    /// The folder still has the former secret instead of the current one.
    is_unconfirmed: bool,
}

impl Secrets {
    pub fn open(directory: &Path, options: SecretOptions<'_>) -> Result<Secrets, SecretError> {
        let revoked = fs::read_to_string(directory.join(REVOKED_FILE_NAME)).unwrap_or_default();
        let revoked = revoked.lines().filter_map(|line| line.trim().parse::<Hash>().ok()).collect();
        let mut secrets = Secrets {
            directory: directory.to_owned(),
            current: String::new(),
            own_user: options.own_user,
            former: None,
            file: None,
            ignored: Vec::new(),
            is_temporary: false,
            state: Mutex::new(State { revoked, is_unconfirmed: false }),
        };
        let in_link = options.link.map(|secret| checked(secret, LINK_OPTION)).transpose()?;
        let mut in_file = match options.file.map(read).transpose() {
            Err(_) if options.wants_new => None,
            in_file => in_file?,
        };
        let current = secrets.choose(in_file.as_deref(), in_link.as_deref(), options)?;
        if options.wants_new {
            in_file = options.file.map(|_| current.clone());
        }
        for (option, secret) in [(FILE_OPTION, &in_file), (LINK_OPTION, &in_link)] {
            if secret.as_deref().is_some_and(|secret| secrets.is_revoked(secret)) {
                secrets.ignored.push(option);
            }
        }
        let saved = || Some(file_in(directory)).filter(|path| read(path).is_ok_and(|saved| saved == current));
        let given = options.file.filter(|_| in_file.as_ref() == Some(&current));
        secrets.file = given.map(Path::to_owned).or_else(saved);
        warn_if_weak(&current, secrets.file.as_deref());
        secrets.former = secrets.former.take().or_else(|| saved_former(directory));
        secrets.current = current;
        Ok(secrets)
    }

    /// Returns the current secret. Sets the former one if that is not the one in the folder's file.
    fn choose(
        &mut self,
        in_file: Option<&str>,
        in_link: Option<&str>,
        options: SecretOptions<'_>,
    ) -> Result<String, SecretError> {
        let valid = [in_file, in_link].map(|secret| secret.filter(|secret| !self.is_revoked(secret)));
        let given = match valid {
            [Some(one), Some(other)] if one != other => return Err(SecretError::TwoSecrets),
            [one, other] => one.or(other),
        };
        let path = file_in(&self.directory);
        let saved = match path.exists().then(|| read(&path)).transpose() {
            Err(_) if given.is_some() || options.wants_new => None,
            saved => saved?,
        };
        let previous = saved.as_deref().or(in_file).or(in_link);
        if options.wants_new || previous.is_none() {
            let secret = generate();
            if let Some(file) = options.file {
                overwrite(file, &secret)?;
            }
            self.state.get_mut().revoked.extend(given.map(hash));
            let may_stay_unsaved = options.own_user == OwnUser::NeedsNoSecret && !options.wants_new;
            match self.replace(&mut self.state.lock(), previous, &secret) {
                // The user must be able to start the relay on a full disk, in order to delete texts.
                Err(error) if may_stay_unsaved => {
                    tracing::warn!(target: LOG, %error, "invitations work only until this relay stops");
                }
                saved => saved?,
            }
            return Ok(secret);
        }
        let as_former = previous.map(|secret| (secret.to_owned(), SystemTime::now() + FORMER_LIFETIME));
        match (given, saved.as_deref()) {
            (Some(given), Some(saved)) if given == saved => Ok(given.to_owned()),
            (Some(given), Some(_)) if !options.is_joining => {
                self.former = as_former;
                self.state.get_mut().is_unconfirmed = true;
                Ok(given.to_owned())
            }
            (Some(given), _) => {
                warn_if_unsaved(self.write(FILE_NAME, given));
                Ok(given.to_owned())
            }
            (None, Some(saved)) if !self.is_revoked(saved) => Ok(saved.to_owned()),
            (None, _) => {
                self.former = as_former;
                self.is_temporary = true;
                Ok(generate())
            }
        }
    }

    /// The revocation comes first, so that a crash leaves the old secret unusable.
    fn replace(&self, state: &mut State, old: Option<&str>, new: &str) -> Result<(), SecretError> {
        if let Some(old) = old {
            state.revoked.insert(hash(old));
            self.save_revoked(state)?;
            self.write(FORMER_FILE_NAME, old)?;
        }
        self.write(FILE_NAME, new)
    }

    /// The current secret is not mistyped: another relay has it, too, or there is no other relay to ask.
    pub fn confirm(&self) {
        let mut state = self.state.lock();
        if state.is_unconfirmed {
            let former = self.former.as_ref().map(|(secret, _)| secret.as_str());
            let replaced = self.replace(&mut state, former, self.key());
            state.is_unconfirmed = replaced.is_err();
            tracing::info!(target: LOG, "the secret has changed, and the previous one is revoked");
            warn_if_unsaved(replaced);
        }
    }

    /// Adds the secrets that another relay knows to be revoked.
    pub fn learn(&self, revoked: &BTreeSet<Hash>) {
        let mut state = self.state.lock();
        let space = REVOKED_MAX.saturating_sub(state.revoked.len());
        let new: Vec<Hash> = revoked.difference(&state.revoked).take(space).copied().collect();
        if new.is_empty() {
            return;
        }
        if new.contains(&hash(self.key())) {
            tracing::warn!(target: LOG, "the secret of this relay has been revoked: restart it with the new one");
        }
        state.revoked.extend(new);
        warn_if_unsaved(self.save_revoked(&state));
    }

    /// The token that admits clients.
    pub fn token(&self) -> RoomToken {
        RoomToken::member(self.key())
    }

    /// The current secret.
    pub fn key(&self) -> &str {
        &self.current
    }

    pub fn admits_own_user(&self) -> bool {
        self.own_user == OwnUser::NeedsNoSecret
    }

    /// The former secret, while it is valid between relays.
    pub fn former(&self) -> Option<&str> {
        let former = self.former.as_ref().filter(|(_, until)| SystemTime::now() < *until);
        former.map(|(secret, _)| secret.as_str())
    }

    pub fn revoked(&self) -> BTreeSet<Hash> {
        self.state.lock().revoked.clone()
    }

    /// Whether another relay has revoked the current secret since the start. Clients can use it until this relay restarts.
    pub fn is_outdated(&self) -> bool {
        self.is_revoked(self.key())
    }

    fn is_revoked(&self, secret: &str) -> bool {
        self.state.lock().revoked.contains(&hash(secret))
    }

    /// A MAC of `message` that is keyed with the hash of the current secret, which is all that relays keep of a revoked one.
    pub fn mark(&self, message: &[u8]) -> RoomToken {
        mark(hash(self.key()), message)
    }

    /// Whether another relay's [`Secrets::mark`] was made with a revoked secret.
    pub fn is_revoked_mark(&self, shown: &RoomToken, message: &[u8]) -> bool {
        self.state.lock().revoked.iter().any(|revoked| mark(*revoked, message).admits(shown))
    }

    fn save_revoked(&self, state: &State) -> Result<(), SecretError> {
        let lines: Vec<String> = state.revoked.iter().map(|hash| format!("{hash}\n")).collect();
        self.write(REVOKED_FILE_NAME, &lines.concat())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), SecretError> {
        replace_file(&self.directory, name, text.as_bytes())
            .map_err(|source| SecretError::Unwritable { path: self.directory.join(name), source })
    }
}

/// The path of the saved secret.
pub(crate) fn file_in(directory: &Path) -> PathBuf {
    directory.join(FILE_NAME)
}

fn saved_former(directory: &Path) -> Option<(String, SystemTime)> {
    let path = directory.join(FORMER_FILE_NAME);
    let since = path.metadata().ok()?.modified().ok()?;
    Some((read(&path).ok()?, since + FORMER_LIFETIME))
}

fn read(path: &Path) -> Result<String, SecretError> {
    const FILE_BYTES_MAX: u64 = 1 << 20;
    // A device such as /dev/zero never ends.
    let read = |file: fs::File| std::io::read_to_string(std::io::Read::take(file, FILE_BYTES_MAX + 1));
    let within_limit = |text: String| match text.len() as u64 <= FILE_BYTES_MAX {
        true => Ok(text),
        false => Err(std::io::Error::other("it is longer than 1 MB, and a secret is one line")),
    };
    let text = fs::File::open(path)
        .and_then(read)
        .and_then(within_limit)
        .map_err(|source| SecretError::Unreadable { path: path.to_owned(), source })?;
    checked(&text, &path.to_string_lossy())
}

fn checked(text: &str, place: &str) -> Result<String, SecretError> {
    let secret = text.trim();
    if secret.chars().count() < SECRET_CHARS_MIN {
        return Err(SecretError::TooShort { place: place.to_owned() });
    }
    if Invitation::from_text(secret).is_some() {
        return Err(SecretError::Invitation { place: place.to_owned() });
    }
    Ok(secret.to_owned())
}

fn warn_if_weak(secret: &str, file: Option<&Path>) {
    let path = file.map(|file| tracing::field::display(file.display()));
    if secret.chars().count() < SECRET_CHARS_SAFE {
        tracing::warn!(target: LOG, path, "anyone with an invitation could guess this secret by brute force: use {SECRET_CHARS_SAFE} characters or more");
    }
    if !secret.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter)) {
        tracing::warn!(target: LOG, path, "chat apps may truncate links with this secret: use letters and digits only");
    }
}

/// A relay with a full disk keeps running: its options, or the other relays, have the same information.
fn warn_if_unsaved(written: Result<(), SecretError>) {
    if let Err(error) = written {
        tracing::warn!(target: LOG, %error, "a revoked secret may work again after a restart");
    }
}

fn generate() -> String {
    BASE32_NOPAD.encode(&random_bytes::<SECRET_BYTES>()).to_ascii_lowercase()
}

/// Writes in place, since the operator's file may be a mount or a symbolic link, and keeps its owner and permissions.
fn overwrite(path: &Path, secret: &str) -> Result<(), SecretError> {
    let written = make_file(path).and_then(|mut file| {
        file.write_all(secret.as_bytes())?;
        file.sync_all()
    });
    written.map_err(|source| SecretError::FileUnwritable { path: path.to_owned(), source })
}

fn hash(secret: &str) -> Hash {
    Hash::of(secret.as_bytes())
}

fn mark(secret: Hash, message: &[u8]) -> RoomToken {
    RoomToken::member(&secret.to_string()).tag(message)
}
