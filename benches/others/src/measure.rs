//! A process from its start to its end: processor time, time, memory, and what it printed.

use anyhow::{Context, ensure};
use std::io::Read;
use std::process::{Command, Stdio};
use std::time::Instant;
use wait4::Wait4 as _;

/// What a process took.
#[derive(Clone, Copy, Debug)]
pub struct Cost {
    /// User and system time, of all threads.
    pub cpu_seconds: f64,
    pub wall_seconds: f64,
    pub peak_bytes: u64,
}

/// Linux carries the peak of the process that starts another over to it; so this one has to remain small.
const OWN_PEAK_BYTES_MAX: u64 = 6_000_000;

pub fn run(command: &mut Command) -> anyhow::Result<(Cost, String)> {
    let program = command.get_program().to_owned();
    let context = || format!("cannot run {}", program.display());
    let begun = Instant::now();
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().with_context(context)?;
    let mut printed = String::new();
    if let Some(mut stdout) = child.stdout.take() {
        stdout.read_to_string(&mut printed).with_context(context)?;
    }
    let ended = child.wait4().with_context(context)?;
    let wall_seconds = begun.elapsed().as_secs_f64();
    ensure!(ended.status.success(), "{} ended with {}", program.display(), ended.status);
    let cpu_seconds = (ended.rusage.utime + ended.rusage.stime).as_secs_f64();
    Ok((Cost { cpu_seconds, wall_seconds, peak_bytes: ended.rusage.maxrss }, printed))
}

/// Memory is measured rightly from here.
pub fn check_own_size() -> anyhow::Result<()> {
    let (nothing, _) = run(&mut Command::new("true"))?;
    let peak = nothing.peak_bytes;
    ensure!(peak < OWN_PEAK_BYTES_MAX, "a process that does nothing is said to take {peak} bytes");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_output_and_the_work_of_a_process_are_captured() {
        let work = "i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done; echo $i";
        let (cost, printed) = run(Command::new("sh").args(["-c", work])).unwrap();
        assert_eq!(printed, "100000\n");
        assert!(cost.cpu_seconds > 0.0 && cost.wall_seconds > 0.0 && cost.peak_bytes > 0, "{cost:?}");
        assert!(run(Command::new("sh").args(["-c", "exit 3"])).is_err());
    }
}
