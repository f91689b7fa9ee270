//! The error type of all commands: an exit code, a message, and a hint on what to do.

use super::logging;
use super::output::printable_lines;
use api::{Cause, code};
use std::fmt;
use std::io;
use std::path::Path;

/// The kinds that scripts can tell apart by the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Broken pipe on standard output. The command exits silently.
    OutputClosed = 0,
    Failed = 1,
    Usage = 2,
    /// No relay, no leader or no quorum.
    Unavailable = 3,
    NotAllowed = 4,
    /// Not found, or a conflict.
    NotFound = 5,
    TimedOut = 6,
    Interrupted = 130,
}

impl Kind {
    pub const fn exit_code(self) -> u8 {
        self as u8
    }

    pub const ALL: [Kind; 8] = [
        Kind::OutputClosed,
        Kind::Failed,
        Kind::Usage,
        Kind::Unavailable,
        Kind::NotAllowed,
        Kind::NotFound,
        Kind::TimedOut,
        Kind::Interrupted,
    ];

    /// Describes the exit code in the manual page.
    pub const fn meaning(self) -> &'static str {
        match self {
            Kind::OutputClosed => "Done; a relay or node: stopped on request",
            Kind::Failed => "Failed: a disk, a damaged store, a count that failed",
            Kind::Usage => "Wrong usage",
            Kind::Unavailable => "No relay, no leader or no quorum",
            Kind::NotAllowed => {
                "Not allowed: the secret is missing or wrong, the link has expired or does not permit this, or a folder may not be written"
            }
            Kind::NotFound => {
                "Not found, or a conflict: an address or folder in use, data of another cluster"
            }
            Kind::TimedOut => "Timed out; a change that was sent may have happened",
            Kind::Interrupted => "Interrupted",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Failure {
    pub kind: Kind,
    /// The API's error code, if the relay answered with one.
    pub code: Option<String>,
    message: String,
    hint: Option<String>,
}

impl From<local::Error> for Failure {
    fn from(local::Error { kind, message, hint }: local::Error) -> Failure {
        let kind = match kind {
            local::ErrorKind::NoField => {
                return Failure::usage(format!("{message} for --by"))
                    .hint("take fields from the file names, as with --fields 'author year'");
            }
            local::ErrorKind::Invalid => Kind::Usage,
            local::ErrorKind::NotFound => Kind::NotFound,
            local::ErrorKind::NotAllowed => Kind::NotAllowed,
            local::ErrorKind::Cancelled => Kind::Interrupted,
            local::ErrorKind::Failed => Kind::Failed,
        };
        Failure::new(kind, message).hint(hint)
    }
}

impl From<api::Error> for Failure {
    fn from(mut error: api::Error) -> Failure {
        let kind = match error.status().map(|status| status.as_u16()) {
            _ if error.is_timeout() => Kind::TimedOut,
            _ if error.is_temporary() => Kind::Unavailable,
            Some(401 | 403) => Kind::NotAllowed,
            Some(404 | 409 | 412) => Kind::NotFound,
            None if error.is(code::BAD_REQUEST) || error.is(code::TOO_LARGE) => Kind::Usage,
            _ => Kind::Failed,
        };
        if error.is(code::MAY_BE_VERSION) {
            error.hint =
                "store it with `wordraft documents add`, and add --replace or --keep-both".to_owned();
        }
        let code = matches!(error.cause, Cause::Relay(_)).then_some(error.code);
        Failure { code, ..Failure::new(kind, error.message).hint(error.hint) }
    }
}

impl From<questions::Error> for Failure {
    fn from(error: questions::Error) -> Failure {
        local::Error::from(error).into()
    }
}

impl Failure {
    pub fn new(kind: Kind, message: impl Into<String>) -> Failure {
        Failure { kind, code: None, message: message.into(), hint: None }
    }

    pub fn failed(message: impl Into<String>) -> Failure {
        Failure::new(Kind::Failed, message)
    }

    pub fn usage(message: impl Into<String>) -> Failure {
        Failure::new(Kind::Usage, message)
    }

    pub fn conflict(message: impl Into<String>) -> Failure {
        Failure::new(Kind::NotFound, message)
    }

    pub fn not_allowed(message: impl Into<String>) -> Failure {
        Failure::new(Kind::NotAllowed, message)
    }

    pub fn interrupted() -> Failure {
        Failure::new(Kind::Interrupted, "interrupted")
    }

    /// Writing to the standard output failed.
    pub fn output(error: io::Error) -> Failure {
        match error.kind() {
            io::ErrorKind::BrokenPipe => Failure::new(Kind::OutputClosed, "the output was closed"),
            _ => Failure::failed(format!("the standard output cannot be written: {error}")),
        }
    }

    /// Reading the file or stream called `name` failed.
    pub fn input(name: &str, error: &io::Error) -> Failure {
        local::Error::input(name, error).into()
    }

    pub fn unwritable(path: &Path, error: &io::Error) -> Failure {
        let kind = match error.kind() {
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => Kind::NotAllowed,
            _ => Kind::Failed,
        };
        let hint = match cfg!(windows) && path.is_file() {
            true => "if it is open in another program, such as Excel, close it there",
            false => "check that its folder exists, is writable and has free space",
        };
        Failure::new(kind, format!("{} cannot be written: {error}", path.display())).hint(hint)
    }

    pub fn hint(self, hint: impl Into<String>) -> Failure {
        Failure { hint: Some(hint.into()).filter(|hint| !hint.is_empty()), ..self }
    }

    /// Says which file it concerns.
    pub fn about(self, name: &str) -> Failure {
        if self.message.contains(name) {
            return self;
        }
        Failure { message: format!("{name}: {}", self.message), ..self }
    }

    pub fn code(self, code: impl Into<String>) -> Failure {
        Failure { code: Some(code.into()), ..self }
    }

    /// The same obstacle, after a wait for it to go has run out.
    pub fn timed_out(self) -> Failure {
        Failure { kind: Kind::TimedOut, ..self }
    }

    /// Prints the failure to standard error, and returns its exit code. With `json`, it has the format of the API's errors.
    pub fn report(&self, json: bool) -> u8 {
        match self.kind {
            Kind::OutputClosed => {}
            _ if json => print_message!("{}", self.to_json()),
            _ if logging::is_json() => tracing::error!(hint = self.hint, "{}", self.message),
            _ => print_message!("wordraft: {}", printable_lines(&self.to_string())),
        }
        self.kind.exit_code()
    }

    fn to_json(&self) -> serde_json::Value {
        let code = self.code.as_deref().unwrap_or(match self.kind {
            Kind::OutputClosed | Kind::Failed => "failed",
            Kind::Usage => "usage",
            Kind::Unavailable => "unavailable",
            Kind::NotAllowed => "not_allowed",
            Kind::NotFound => "not_found",
            Kind::TimedOut => "timeout",
            Kind::Interrupted => "interrupted",
        });
        let error = api::Error::new(code, &self.message, self.hint.as_deref().unwrap_or_default());
        serde_json::json!(api::ErrorResponse { error })
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        match &self.hint {
            Some(hint) => write!(f, "\n  {hint}"),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_become_the_exit_codes_of_the_manual() {
        let check = |status: u16, code: &str| {
            let cause = Cause::Relay(status.try_into().unwrap());
            Failure::from(api::Error { cause, ..api::Error::new(code, "", "") }).kind.exit_code()
        };
        assert_eq!(check(503, "no_quorum"), 3);
        assert_eq!(check(503, "no_node"), 3);
        assert_eq!(check(521, ""), 3);
        assert_eq!(check(401, "secret_needed"), 4);
        assert_eq!(check(403, "wrong_secret"), 4);
        assert_eq!(check(404, "not_found"), 5);
        assert_eq!(check(409, "conflict"), 5);
        assert_eq!(check(504, "timeout"), 6);
        assert_eq!(check(200, "unknown_outcome"), 6);
        assert_eq!(check(413, "too_large"), 1);
        assert_eq!(check(500, "internal"), 1);
    }
}
