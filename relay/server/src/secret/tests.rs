use super::*;
use base::ids::RoomName;
use node::wire::invitation::Permission;
use tempfile::TempDir;

const OLD: &str = "open-sesame";
const NEW: &str = "open-barley";
const MISTYPED: &str = "open-sesam";

struct Folder(TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    fn open(&self, options: SecretOptions<'_>) -> Secrets {
        Secrets::open(self.0.path(), options).unwrap()
    }

    fn join(&self, secret: &str) -> Secrets {
        self.open(SecretOptions { link: Some(secret), ..SecretOptions::default() })
    }

    /// The path for `--secret-file`, with this content.
    fn file(&self, content: &str) -> PathBuf {
        let path = self.0.path().join("mine");
        fs::write(&path, content).unwrap();
        path
    }

    fn with_file(&self, content: &str) -> Result<Secrets, SecretError> {
        let file = self.file(content);
        Secrets::open(self.0.path(), SecretOptions { file: Some(&file), ..SecretOptions::default() })
    }
}

#[test]
fn a_generated_secret_is_kept_wherever_the_relay_listens() {
    let (folder, none) = (Folder::new(), SecretOptions::default());
    let made = folder.open(SecretOptions { own_user: OwnUser::NeedsNoSecret, ..none });
    assert_eq!(made.key().len(), 26);
    assert_eq!(made.file, Some(file_in(folder.0.path())));
    assert_eq!(folder.open(none).key(), made.key());
    let new = folder.open(SecretOptions { wants_new: true, ..none });
    assert_ne!(new.key(), made.key());
    assert_eq!(new.former(), Some(made.key()));
    assert_eq!(folder.open(none).key(), new.key());
}

#[test]
fn only_a_relay_whose_user_needs_no_secret_starts_without_saving_it() {
    let folder = Folder::new();
    let unwritable = folder.0.path().join("missing");
    let open = |own_user| Secrets::open(&unwritable, SecretOptions { own_user, ..SecretOptions::default() });
    assert_eq!(open(OwnUser::NeedsNoSecret).unwrap().key().len(), 26);
    assert!(matches!(open(OwnUser::NeedsSecret), Err(SecretError::Unwritable { .. })));
}

#[test]
fn a_mistyped_secret_revokes_nothing() {
    let folder = Folder::new();
    for (secret, former) in [(OLD, None), (MISTYPED, Some(OLD)), (NEW, Some(OLD)), (OLD, None)] {
        let secrets = folder.join(secret);
        assert_eq!((secrets.key(), secrets.former()), (secret, former));
        assert!(secrets.revoked().is_empty());
    }
}

#[test]
fn a_confirmed_secret_revokes_the_one_before_it_in_links_and_files() {
    let folder = Folder::new();
    folder.join(OLD);
    folder.with_file(NEW).unwrap().confirm();
    for (secrets, option) in [(folder.join(OLD), "--join"), (folder.with_file(OLD).unwrap(), "--secret-file")]
    {
        assert_eq!((secrets.key(), secrets.former()), (NEW, Some(OLD)));
        assert_eq!(secrets.ignored, [option]);
        assert_eq!(secrets.file, Some(file_in(folder.0.path())));
    }
}

#[test]
fn a_secret_with_which_a_relay_never_joined_is_not_revoked() {
    let folder = Folder::new();
    folder.join(NEW);
    let secrets =
        folder.open(SecretOptions { link: Some(OLD), is_joining: true, ..SecretOptions::default() });
    secrets.confirm();
    assert_eq!((secrets.key(), secrets.former()), (OLD, None));
    assert!(secrets.revoked().is_empty());
}

#[test]
fn a_relay_with_only_a_revoked_secret_uses_it_only_between_relays() {
    let folder = Folder::new();
    let running = folder.join(OLD);
    running.learn(&BTreeSet::from([hash(OLD)]));
    assert!(running.is_outdated());
    for secrets in [folder.join(OLD), folder.open(SecretOptions::default())] {
        assert!(secrets.is_temporary && secrets.key() != OLD && secrets.file.is_none());
        assert_eq!(secrets.former(), Some(OLD));
    }
    let secrets = folder.join(NEW);
    assert_eq!((secrets.key(), secrets.former(), secrets.is_temporary), (NEW, Some(OLD), false));
}

#[test]
fn a_new_secret_is_written_to_the_secret_file() {
    let folder = Folder::new();
    let file = folder.file(OLD);
    let options = SecretOptions { file: Some(&file), link: Some(OLD), ..SecretOptions::default() };
    let new = folder.open(SecretOptions { wants_new: true, ..options });
    assert_eq!(fs::read_to_string(&file).unwrap(), new.key());
    assert_eq!((new.former(), new.file.as_ref()), (Some(OLD), Some(&file)));
    assert_eq!(new.ignored, ["--join"]);
    assert_eq!(folder.open(options).key(), new.key());
}

#[test]
fn a_secret_file_that_cannot_be_written_changes_nothing() {
    let folder = Folder::new();
    folder.join(OLD);
    let file = folder.0.path().join("missing/mine");
    let options = SecretOptions { file: Some(&file), wants_new: true, ..SecretOptions::default() };
    assert!(matches!(Secrets::open(folder.0.path(), options), Err(SecretError::FileUnwritable { .. })));
    assert_eq!(folder.join(OLD).key(), OLD);
}

#[test]
fn a_mark_shows_whether_its_secret_is_revoked() {
    let (stranger, folder) = (Folder::new(), Folder::new());
    let secrets = folder.join(NEW);
    secrets.learn(&BTreeSet::from([hash(OLD)]));
    for (secret, expected) in [(OLD, true), (MISTYPED, false), (NEW, false)] {
        assert_eq!(secrets.is_revoked_mark(&stranger.join(secret).mark(b"hello"), b"hello"), expected);
    }
}

#[test]
fn other_relays_cannot_revoke_more_than_the_limit() {
    let folder = Folder::new();
    folder.join(NEW).learn(&(0..=REVOKED_MAX).map(|number| hash(&number.to_string())).collect());
    assert_eq!(folder.join(NEW).revoked().len(), REVOKED_MAX);
}

#[test]
fn a_file_of_ones_own_is_trimmed_and_must_not_be_guessable() {
    let folder = Folder::new();
    let file = folder.0.path().join("mine");
    let options = SecretOptions { file: Some(&file), ..SecretOptions::default() };
    assert!(matches!(Secrets::open(folder.0.path(), options), Err(SecretError::Unreadable { .. })));
    assert_eq!(folder.with_file("open sesame\n").unwrap().key(), "open sesame");
    let both = SecretOptions { link: Some(NEW), ..options };
    assert!(matches!(Secrets::open(folder.0.path(), both), Err(SecretError::TwoSecrets)));
    assert!(matches!(folder.with_file("short\n"), Err(SecretError::TooShort { .. })));
    let token = RoomToken::member("open sesame");
    let invitation = Invitation::new(&token, &RoomName::default(), Permission::View, None);
    assert!(matches!(folder.with_file(&invitation.to_string()), Err(SecretError::Invitation { .. })));
}
