//! The signals that `wordraft lock` passes on to its command, instead of ending and leaving that without a lock.

use std::ffi::c_int;
#[cfg(unix)]
use std::task::Poll;
#[cfg(unix)]
use tokio::signal::unix::{self, SignalKind};

/// The number of a signal. Windows has only these two, which stand for its console's events.
pub type Signal = c_int;
pub const INTERRUPT: Signal = libc::SIGINT;
pub const TERMINATE: Signal = libc::SIGTERM;

/// Catches signals from its creation on, so that none is lost between two calls of [`Signals::next`].
pub struct Signals {
    #[cfg(unix)]
    caught: Vec<(Signal, unix::Signal)>,
}

#[cfg(unix)]
impl Signals {
    /// Catches the signals that end a process by default. Those of a crash are left out, since no process can continue after one.
    pub fn catch() -> Signals {
        use libc::{SIGABRT, SIGALRM, SIGPROF, SIGSYS, SIGUSR1, SIGUSR2, SIGVTALRM, SIGXCPU, SIGXFSZ};

        let mut signals = Signals { caught: Vec::new() };
        signals.add([INTERRUPT, TERMINATE, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGPROF]);
        signals.add([SIGABRT, SIGSYS, SIGXCPU, SIGXFSZ]);
        #[cfg(target_os = "linux")]
        {
            signals.add([libc::SIGIO, libc::SIGPWR, libc::SIGSTKFLT]);
            signals.add(libc::SIGRTMIN()..=libc::SIGRTMAX());
        }
        signals
    }

    /// Also catches those of a terminal. Call it after the command's start, so that the command ignores them if `nohup` says so.
    pub fn catch_from_terminal(&mut self) {
        self.add([libc::SIGHUP, libc::SIGQUIT]);

        // Ctrl-Z would stop the renewals of the lock, but not the command. A handler stays installed without its stream.
        let _never_suspended = unix::signal(SignalKind::from_raw(libc::SIGTSTP));
    }

    fn add(&mut self, signals: impl IntoIterator<Item = Signal>) {
        for signal in signals {
            // Emulators and debuggers reserve some signals for themselves.
            if let Ok(stream) = unix::signal(SignalKind::from_raw(signal)) {
                self.caught.push((signal, stream));
            }
        }
    }

    pub async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            for (signal, stream) in &mut self.caught {
                if stream.poll_recv(context).is_ready() {
                    return Poll::Ready(*signal);
                }
            }
            Poll::Pending
        })
        .await
    }
}

#[cfg(windows)]
impl Signals {
    pub fn catch() -> Signals {
        Signals {}
    }

    pub fn catch_from_terminal(&mut self) {}

    pub async fn next(&mut self) -> Signal {
        if crate::cli::signals::received().await == "SIGINT" { INTERRUPT } else { TERMINATE }
    }
}
