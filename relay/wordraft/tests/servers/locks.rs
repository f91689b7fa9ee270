//! `wordraft lock`.

use crate::disturbance::number;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Finished, Network, until, wordraft};

/// Runs a line of the shell under the lock. `$0` is a file for it to write to.
async fn locked(link: &str, options: &[&str], line: &str, file: &Path) -> Finished {
    let command = ["--", "sh", "-c", line, file.to_str().unwrap()];
    wordraft(&[&["lock", "job", "--relay", link], options, &command].concat(), b"").await
}

fn lines(file: &Path) -> Vec<String> {
    std::fs::read_to_string(file).unwrap_or_default().lines().map(str::to_owned).collect()
}

async fn until_longer(file: &Path, count: usize) {
    until("another line", TIMEOUT, async || (lines(file).len() > count).then_some(()).ok_or("none")).await;
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn the_command_gets_a_growing_token_and_gives_its_exit_code() {
    let [machine] = start_all([Machine::local()]).await;
    let mut tokens = Vec::new();
    for (end, code) in [("exit 0", 0), ("exit 42", 42), ("kill -9 $$", 137)] {
        let line = format!("echo $WORDRAFT_LOCK_TOKEN; {end}");
        // Only a lock that was released can be taken again in time.
        let run = locked(&machine.link(), &["--ttl", "1h", "--timeout", "2m"], &line, Path::new("sh")).await;
        assert_eq!(run.code, Some(code), "{}", run.stderr);
        tokens.push(String::from_utf8(run.stdout).unwrap().trim().parse::<u64>().unwrap());
    }
    assert!(tokens.is_sorted_by(|one, next| one < next), "{tokens:?}");
    let missing = wordraft(&["lock", "job", "--relay", &machine.link(), "--", "/no/such/program"], b"").await;
    assert!(missing.code == Some(1) && missing.stderr.contains("cannot be started"), "{missing:?}");
    assert_eq!(machine.room().get("kv/job").await.unwrap().status, 404);
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn others_wait_and_a_lost_lock_ends_the_command_with_its_children() {
    let [machine] = start_all([Machine::local()]).await;
    let (link, file) = (machine.link(), tempfile::NamedTempFile::new().unwrap());
    // The child ignores SIGTERM, and would keep the command's output open, and this test waiting.
    let holder =
        locked(&link, &[], r#"(trap '' TERM; echo held >> "$0"; exec sleep 1000) & wait"#, file.path());
    let intruder = async {
        until_longer(file.path(), 0).await;
        let late = locked(&link, &["--timeout", "1s"], r#"echo late >> "$0""#, file.path()).await;
        assert_eq!(late.code, Some(6), "{late:?}");
        machine.cluster().put("job", "taken").await;
    };
    let (holder, ()) =
        tokio::time::timeout(TIMEOUT, async { tokio::join!(holder, intruder) }).await.expect("an end");
    assert!(holder.code == Some(5) && holder.stderr.contains("the lock was lost"), "{holder:?}");
    assert_eq!(
        (lines(file.path()), machine.cluster().get("job").await.as_str()),
        (vec!["held".to_owned()], "taken")
    );
}

/// `ROUNDS=50` for a long run.
#[test]
#[ignore = "needs user namespaces: cargo xtask test operations"]
fn holders_never_overlap_while_leaders_fail() {
    testkit::use_default_timeouts();
    if !is_inside() {
        return run_inside(holders_never_overlap_while_leaders_fail);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let mut machines = start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        let (file, is_done) = (tempfile::NamedTempFile::new().unwrap(), AtomicBool::new(false));
        let all = machine::link(&machines);
        // One that knows only a single relay loses the lock with it, and must end its command.
        let links = [all.clone(), all, machines[0].link(), machines[1].link()];
        let compete = async |link: &String| {
            let line = r#"for n in $(seq 70); do echo $WORDRAFT_LOCK_TOKEN >> "$0"; sleep 0.05; done"#;
            let mut lost = 0;
            while !is_done.load(Ordering::Relaxed) {
                let run = locked(link, &["--ttl", "3s", "--timeout", "10s"], line, file.path()).await;
                assert!(matches!(run.code, Some(0 | 3 | 5 | 6)), "{run:?}");
                lost += usize::from(run.code == Some(5));
                tokio::time::sleep(std::time::Duration::from_millis(200)).await;
            }
            lost
        };
        let disturb = async {
            for round in 0..number("ROUNDS").unwrap_or(3) {
                fail_leader(&mut machines, round, file.path()).await;
            }
            is_done.store(true, Ordering::Relaxed);
        };
        let (lost, ()) = tokio::join!(futures_util::future::join_all(links.iter().map(compete)), disturb);
        // Each command writes all the time, so an overlap shows as an earlier token after a later one.
        let mut tokens: Vec<u64> = lines(file.path()).iter().map(|line| line.parse().unwrap()).collect();
        tokens.dedup();
        println!("{} holders; locks lost by each client: {lost:?}", tokens.len());
        assert!(tokens.len() > 3 && tokens.is_sorted(), "{tokens:?}");
    });
}

/// The fault lasts until another holder has begun.
async fn fail_leader(machines: &mut [Machine; 3], round: u64, file: &Path) {
    let at = leader(machines).await;
    machines.rotate_left(at);
    let [victim, second, third] = machines;
    until_longer(file, lines(file).len()).await;
    let holder = lines(file).pop();
    match round % 3 {
        0 => victim.process().kill(),
        1 => victim.process().pause(),
        _ => victim.host().cut_from(&[second.host().address, third.host().address]),
    }
    until("the next holder", TIMEOUT, async || (lines(file).pop() != holder).then_some(()).ok_or("the same"))
        .await;
    match round % 3 {
        0 => victim.restart(),
        1 => victim.process().resume(),
        _ => victim.host().cut_from(&[]),
    }
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn the_programs_of_a_script_get_time_to_stop_even_if_they_are_suspended() {
    let [machine] = start_all([Machine::local()]).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let program = r#"trap 'sleep 0.3; echo clean >> "$0"; exit' TERM; echo held >> "$0"; kill -STOP 0"#;
    let mut command = std::process::Command::new(testkit::wordraft_binary());
    command.args(["lock", "job", "--relay", &machine.link(), "--ttl", "2m", "--", "sh", "-c"]);
    command.args([r#"sh -c "$0" "$1"; echo done"#, program]).arg(file.path());
    let mut holder = testkit::Process::start("lock", command);

    until_longer(file.path(), 0).await;
    holder.terminate().await;
    assert_eq!(lines(file.path()), ["held", "clean"]);
}

#[tokio::test]
#[cfg_attr(windows, ignore = "needs Unix: sh")]
async fn a_command_that_waits_for_the_terminal_is_ended_and_frees_the_lock() {
    let [machine] = start_all([Machine::local()]).await;
    let run = locked(&machine.link(), &[], "kill -TTIN 0", Path::new("sh")).await;
    assert!(run.code == Some(1) && run.stderr.contains("tried to use the terminal"), "{run:?}");
    assert_eq!(machine.room().get("kv/job").await.unwrap().status, 404);
}

/// Starts a script that notes these signals in the file, and otherwise waits. Its first line there is its process id.
#[cfg(target_os = "linux")]
async fn start_noting(machine: &Machine, signals: &[i32], file: &Path) -> testkit::Process {
    let mut script = String::new();
    for signal in signals {
        script += &format!(r#"trap 'echo {signal} >> "$0"' {signal}; "#);
    }
    // Some of the signals make `sleep` dump its core.
    script += r#"ulimit -c 0; echo $$ >> "$0"; while :; do sleep 0.1 & wait; done"#;

    let mut command = std::process::Command::new(testkit::wordraft_binary());
    command
        .args(["lock", "job", "--relay", &machine.link(), "--ttl", "2m", "--", "sh", "-c", &script])
        .arg(file);
    let holder = testkit::Process::start("lock", command);
    until_longer(file, 0).await;
    holder
}

#[cfg(target_os = "linux")]
async fn see_passed_on(holder: &testkit::Process, signal: i32, file: &Path) {
    let before = lines(file).len();
    let kill = format!("kill -{signal} {}", holder.pid());
    assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    until_longer(file, before).await;
    assert_eq!(lines(file).pop(), Some(signal.to_string()));
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn signals_reach_the_command_which_keeps_the_lock() {
    use libc::{SIGABRT, SIGALRM, SIGIO, SIGPWR, SIGTERM, SIGUSR1, SIGUSR2, SIGXCPU};
    let [machine] = start_all([Machine::local()]).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let signals =
        [SIGUSR1, SIGUSR2, SIGALRM, SIGABRT, SIGXCPU, SIGIO, SIGPWR, libc::SIGRTMAX(), SIGTERM, SIGUSR1];
    let mut holder = start_noting(&machine, &signals, file.path()).await;

    for signal in signals {
        see_passed_on(&holder, signal, file.path()).await;
    }
    assert_eq!(holder.ended(), None);
    assert!(machine.cluster().get("job").await.contains(&format!("process {}", holder.pid())));
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn a_command_does_not_outlive_a_holder_that_is_killed() {
    let [machine] = start_all([Machine::local()]).await;
    let file = tempfile::NamedTempFile::new().unwrap();
    let holder = start_noting(&machine, &[libc::SIGUSR1], file.path()).await;
    // The holder passes signals on only once it has finished starting the command.
    see_passed_on(&holder, libc::SIGUSR1, file.path()).await;

    let kill = format!("kill -KILL {}", holder.pid());
    assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    let status = format!("/proc/{}/status", lines(file.path())[0]);
    until("the script's end", TIMEOUT, async || match std::fs::read_to_string(&status) {
        Ok(status) if !status.contains("(zombie)") => Err(status),
        Ok(_) | Err(_) => Ok(()),
    })
    .await;
}
