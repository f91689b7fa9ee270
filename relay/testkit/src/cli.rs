//! Runs `wordraft` commands and captures their output.

use crate::built_program;
use std::path::PathBuf;
use std::process::Stdio;
use tokio::io::AsyncWriteExt as _;

#[derive(Debug)]
pub struct Finished {
    /// The exit code; none if a signal ended it.
    pub code: Option<i32>,
    pub stdout: Vec<u8>,
    pub stderr: String,
}

impl Finished {
    /// The standard output of a command that must have succeeded.
    pub fn output(&self) -> String {
        assert_eq!(self.code, Some(0), "the command failed: {}", self.stderr);
        String::from_utf8_lossy(&self.stdout).into_owned()
    }

    pub fn json(&self) -> serde_json::Value {
        let output = self.output();
        serde_json::from_str(&output).unwrap_or_else(|error| panic!("this is not JSON ({error}):\n{output}"))
    }
}

/// Runs `wordraft ARGUMENTS` to its end, with `stdin` as its input.
pub async fn wordraft(arguments: &[&str], stdin: &[u8]) -> Finished {
    let mut command = tokio::process::Command::new(wordraft_binary());
    command
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    let mut child =
        command.spawn().unwrap_or_else(|error| panic!("cannot start wordraft {arguments:?}: {error}"));
    let mut input = child.stdin.take().expect("the input was asked for as a pipe");
    let feed = async {
        // The command may exit without reading all of its input.
        let _ = input.write_all(stdin).await;
        drop(input);
    };
    let (output, ()) = tokio::join!(child.wait_with_output(), feed);
    let output = output.expect("our own child can be waited for");
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    Finished { code: output.status.code(), stdout: output.stdout, stderr }
}

/// The binary under test: `$WORDRAFT`, or the one that cargo built for these tests.
pub fn wordraft_binary() -> PathBuf {
    std::env::var_os("WORDRAFT").map_or_else(built_program, PathBuf::from)
}
