//! A child process whose output is kept, and that never outlives its test.

use crate::os::{self, Signal};
use crate::wait::{TIMEOUT, until};
use std::io::{BufRead as _, BufReader, Read};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex};

/// Lines of a log that are shown when its test fails.
const LINES_SHOWN: usize = 60;

pub struct Process {
    name: String,
    child: Child,
    log: Arc<Mutex<Vec<String>>>,
}

impl Process {
    /// Starts `command` in a process group of its own, with everything that it prints going to its log.
    pub fn start(name: &str, mut command: Command) -> Process {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.envs(crate::timeout_variable());
        os::own_group(&mut command);
        let mut child =
            command.spawn().unwrap_or_else(|error| panic!("cannot start {name} ({command:?}): {error}"));
        let log = Arc::new(Mutex::new(Vec::new()));
        keep(child.stdout.take(), &log);
        keep(child.stderr.take(), &log);
        Process { name: name.to_owned(), child, log }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    pub fn log(&self) -> Vec<String> {
        self.log.lock().expect("the threads that fill the log do not panic").clone()
    }

    /// Waits for a log line that `find` matches. Panics if the process exits first.
    pub async fn logged<T>(&mut self, what: &str, find: impl Fn(&str) -> Option<T>) -> T {
        let name = self.name.clone();
        let wanted = format!("{what} in the log of {name}");
        let found = until(&wanted, TIMEOUT, async || {
            // The threads that read its output let go of the log when they have read all of it.
            let ended = self.ended().filter(|_| Arc::strong_count(&self.log) == 1);
            match (self.log().iter().find_map(|line| find(line)), ended) {
                (Some(found), _) => Ok(Ok(found)),
                (None, Some(status)) => Ok(Err(status)),
                (None, None) => Err("nothing like it yet"),
            }
        });
        found.await.unwrap_or_else(|status| panic!("{name} ended with {status} before there was {what}"))
    }

    /// How it ended, if it did.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("our own child can be waited for")
    }

    pub async fn end(&mut self) -> ExitStatus {
        let what = format!("the end of {}", self.name);
        until(&what, TIMEOUT, async || self.ended().ok_or("still running")).await
    }

    /// Kills it and its children, and waits for the exit.
    pub fn kill(&mut self) {
        os::kill_with_children(&mut self.child);
        self.child.wait().expect("our own child can be waited for");
    }

    /// Sends SIGINT and waits for the exit. On Windows it kills instead, because safe Rust cannot send Ctrl-C there.
    pub async fn stop(&mut self) -> ExitStatus {
        if cfg!(windows) {
            self.kill();
        } else {
            self.signal(Signal::Interrupt);
        }
        self.end().await
    }

    /// Sends SIGTERM and waits for the exit.
    pub async fn terminate(&mut self) -> ExitStatus {
        self.ask_to_terminate();
        self.end().await
    }

    /// Sends SIGTERM.
    pub fn ask_to_terminate(&self) {
        self.signal(Signal::Terminate);
    }

    /// Sends SIGSTOP. Connections stay open, as on a suspended machine.
    pub fn pause(&self) {
        self.signal(Signal::Stop);
    }

    pub fn resume(&self) {
        self.signal(Signal::Continue);
    }

    fn signal(&self, signal: Signal) {
        os::send(self.pid(), signal).unwrap_or_else(|error| panic!("{}: no signal: {error}", self.name));
    }

    fn print_log(&self) {
        let log = self.log();
        eprintln!("---- the last of {} lines of {} ----", log.len(), self.name);
        log[log.len().saturating_sub(LINES_SHOWN)..].iter().for_each(|line| eprintln!("{line}"));
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_log();
        }
        // Its children too, even when it ended before them.
        os::kill_with_children(&mut self.child);
        let _ = self.child.wait();
    }
}

fn keep(output: Option<impl Read + Send + 'static>, log: &Arc<Mutex<Vec<String>>>) {
    let output = output.expect("the output was asked for as a pipe");
    let log = Arc::clone(log);
    std::thread::spawn(move || {
        for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
            // On Windows, chromedriver ends its lines with CRLF.
            let line = String::from_utf8_lossy(&line).trim_end_matches('\r').to_owned();
            log.lock().expect("the lock is not poisoned").push(line);
        }
    });
}

/// The port in the first `http://127.0.0.1:PORT` of a line, or that of a relay whose link names another address.
pub fn port_in(line: &str) -> Option<u16> {
    let up = || line.split_once("the relay is up addr=127.0.0.1:");
    let (_, rest) = line.split_once("http://127.0.0.1:").or_else(up)?;
    let digits = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
    rest[..digits].parse().ok().filter(|port| *port != 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> Process {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Process::start("shell", command)
    }

    #[tokio::test]
    #[cfg_attr(windows, ignore = "needs Unix: sh")]
    async fn the_output_of_a_process_can_be_awaited() {
        let mut process = shell("echo one; echo 'open http://127.0.0.1:4711/r/lobby' >&2; exit 3");
        assert_eq!(process.logged("a link", port_in).await, 4711);
        assert_eq!(process.end().await.code(), Some(3));
    }

    #[tokio::test]
    #[cfg_attr(windows, ignore = "needs Unix: sh")]
    async fn a_killed_process_takes_its_children_along() {
        let mut process = shell("sleep 1000 & echo child=$!; wait");
        let child = process.logged("a child", |line| line.strip_prefix("child=")?.parse::<u32>().ok()).await;
        process.kill();
        until(
            "the end of the child",
            TIMEOUT,
            async || if os::is_alive(child) { Err("alive") } else { Ok(()) },
        )
        .await;
    }

    #[tokio::test]
    #[cfg_attr(windows, ignore = "needs Unix: sh")]
    async fn a_signalled_process_may_end_in_its_own_way() {
        // A shell cannot trap SIGINT if it inherits it as ignored, as in a background job.
        let mut process = shell("trap 'echo bye; exit 0' TERM; echo ready; while :; do sleep 0.05; done");
        process.logged("ready", |line| (line == "ready").then_some(())).await;
        assert!(process.terminate().await.success());
        process.logged("its last words", |line| (line == "bye").then_some(())).await;
    }

    #[test]
    fn ports_are_read_from_links() {
        assert_eq!(port_in("listening on http://127.0.0.1:3000/r/lobby"), Some(3000));
        assert_eq!(port_in("http://127.0.0.1:8080"), Some(8080));
        assert_eq!(port_in("http://127.0.0.1:0/"), None);
        assert_eq!(port_in("http://example.org:80/"), None);
    }
}
