//! Handles SIGINT and SIGTERM, or the console's events on Windows: the first signal starts a clean exit, the second exits immediately.

use super::failure::Failure;
use super::table_file;
#[cfg(unix)]
use signal_hook::consts::{SIGINT, SIGTERM};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
#[cfg(unix)]
use tokio::signal::unix::{SignalKind, signal};
#[cfg(windows)]
use tokio::signal::windows::{ctrl_break, ctrl_close, ctrl_shutdown};

const CLEANUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Set when a signal has come and the process is about to end.
static ENDING: AtomicBool = AtomicBool::new(false);

/// Never returns once a signal has arrived, so that the signal handler decides the exit code.
pub async fn wait_if_exiting() {
    if ENDING.load(Ordering::SeqCst) {
        std::future::pending::<()>().await;
    }
}

/// The blocking form of [`wait_if_exiting`]. Input that ended because its sender was interrupted must not count as complete.
pub fn block_if_exiting() {
    while ENDING.load(Ordering::SeqCst) {
        std::thread::park();
    }
}

/// Ends the process at the first signal, after `cleanup`; a second signal does not wait for that.
pub fn exit_on_signal<F>(json: bool, cleanup: impl FnOnce() -> F + Send + 'static)
where
    F: Future<Output = ()> + Send,
{
    tokio::spawn(async move {
        received().await;
        ENDING.store(true, Ordering::SeqCst);
        tokio::select! {
            _ = tokio::time::timeout(CLEANUP_TIMEOUT, cleanup()) => {}
            _ = received() => {}
        }
        exit(json);
    });
}

/// Exits at the first signal. For commands without an async runtime.
#[cfg(unix)]
pub fn exit_on_signal_blocking(json: bool) {
    if let Ok(mut signals) = signal_hook::iterator::Signals::new([SIGINT, SIGTERM]) {
        std::thread::spawn(move || {
            signals.forever().next();
            ENDING.store(true, Ordering::SeqCst);
            exit(json)
        });
    }
}

#[cfg(windows)]
pub fn exit_on_signal_blocking(json: bool) {
    if let Ok(runtime) = tokio::runtime::Builder::new_current_thread().build() {
        std::thread::spawn(move || {
            runtime.block_on(received());
            ENDING.store(true, Ordering::SeqCst);
            exit(json)
        });
    }
}

fn exit(json: bool) -> ! {
    table_file::remove_unfinished();
    std::process::exit(Failure::interrupted().report(json).into())
}

/// Runs a step of a server's start, unless `signal` comes first. It listens before the step does anything: a server answers
/// requests before its start is complete, and whoever has seen an answer may stop it.
pub async fn unless<T>(signal: impl Future, step: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        _ = signal => None,
        done = step => Some(done),
    }
}

/// Waits for a graceful shutdown, unless a second signal arrives.
pub async fn stop(signal: &str, stopping: impl Future<Output = ()>) -> Result<(), Failure> {
    tracing::info!(signal, "stopping; a second signal stops immediately");
    tokio::select! {
        () = stopping => Ok(()),
        _ = received() => Err(Failure::interrupted()),
    }
}

/// Waits for a termination signal, and returns its name.
pub async fn received() -> &'static str {
    #[cfg(unix)]
    if let Ok(mut terminate) = signal(SignalKind::terminate()) {
        return tokio::select! {
            _ = tokio::signal::ctrl_c() => "SIGINT",
            _ = terminate.recv() => "SIGTERM",
        };
    }
    // Closing the window is how many people stop a program. Windows then allows it five seconds.
    #[cfg(windows)]
    if let (Ok(mut on_break), Ok(mut on_close), Ok(mut on_shutdown)) =
        (ctrl_break(), ctrl_close(), ctrl_shutdown())
    {
        return tokio::select! {
            _ = tokio::signal::ctrl_c() => "SIGINT",
            _ = on_break.recv() => "SIGTERM",
            _ = on_close.recv() => "SIGTERM",
            _ = on_shutdown.recv() => "SIGTERM",
        };
    }
    drop(tokio::signal::ctrl_c().await);
    "SIGINT"
}
