//! Clients of memcached count and swap while one leader after the other is killed: is what they are told one history?

use base::rng::Rng;
use linearizability::{Answer, Condition, Operation, Request, check};
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use testkit::cluster::TIMEOUT;
use testkit::{TestNode, TestRelay, until};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

const NAMES: [&str; 3] = ["Ash", "Birch", "Cedar"];
const CLIENTS: u32 = 8;
const COUNTERS: u64 = 2;
const REGISTERS: u64 = 3;

/// The answers that the clients get before each kill, and again before the restart.
const ANSWERS: usize = 500;

/// Whoever is not answered for so long turns to another server, and will never know.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(5);

/// `ROUNDS=30 cargo test -p wordraft --test servers memcached_failover:: -- --ignored --nocapture` kills 30 leaders.
fn rounds() -> usize {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(2)
}

struct Common {
    listeners: Mutex<Vec<SocketAddr>>,
    history: Mutex<Vec<Operation>>,
    longest: Mutex<Duration>,
    is_over: AtomicBool,
    began: Instant,
}

struct Client {
    common: Arc<Common>,
    number: u32,
    rng: Rng,
    stream: Option<BufReader<TcpStream>>,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "repeats the simulator with real processes: cargo xtask test rounds"]
async fn increments_and_swaps_are_linearizable_while_leaders_die() {
    let relay = TestRelay::start(0).await;
    let arguments = ["--http", "127.0.0.1:0", "--memcached", "127.0.0.1:0"];
    let mut servers = NAMES.map(|name| TestNode::start_with(&relay.link(), name, &arguments));
    let mut clusters = Vec::new();
    let mut listeners = Vec::new();
    for server in &mut servers {
        clusters.push(server.cluster().await);
        listeners.push(listener(server).await);
    }
    clusters[0].see_voters(NAMES.len()).await;
    let common = Arc::new(Common {
        listeners: Mutex::new(listeners),
        history: Mutex::default(),
        longest: Mutex::default(),
        is_over: AtomicBool::new(false),
        began: Instant::now(),
    });
    let clients: Vec<_> = (0..CLIENTS).map(|number| tokio::spawn(work(common.clone(), number))).collect();
    for round in 0..rounds() {
        common.see_progress().await;
        let view = clusters[round % NAMES.len()].see_voters(NAMES.len()).await;
        let leader = testkit::cluster::members(&view).iter().find(|member| member["role"] == "leader");
        let name = leader.and_then(|leader| leader["name"].as_str()).expect("a healthy quorum has a leader");
        let at = NAMES.iter().position(|other| name == *other).expect("one of ours");
        servers[at].kill();
        println!("round {round}: {name} killed after {} operations", common.history.lock().unwrap().len());
        common.see_progress().await;
        servers[at].restart();
        clusters[at] = servers[at].cluster().await;
        let listener = listener(&mut servers[at]).await;
        common.listeners.lock().unwrap()[at] = listener;
    }
    common.is_over.store(true, Ordering::Relaxed);
    for client in clients {
        client.await.expect("no client panics");
    }
    let history = std::mem::take(&mut *common.history.lock().unwrap());
    let answered = answered(&history);
    let longest = *common.longest.lock().unwrap();
    println!("{answered} of {} operations were answered, the slowest after {longest:?}", history.len());
    check(&history).unwrap_or_else(|violation| panic!("{violation}"));
}

fn answered(history: &[Operation]) -> usize {
    history.iter().filter(|operation| operation.answered.is_some()).count()
}

impl Common {
    async fn see_progress(&self) {
        let before = answered(&self.history.lock().unwrap());
        until("more answers", TIMEOUT, async || match answered(&self.history.lock().unwrap()) - before {
            ANSWERS.. => Ok(()),
            few => Err(few),
        })
        .await;
    }
}

async fn listener(server: &mut TestNode) -> SocketAddr {
    let address = |line: &str| line.split_once("memcached=")?.1.split_whitespace().next()?.parse().ok();
    server.process().logged("the address for memcached", address).await
}

async fn work(common: Arc<Common>, number: u32) {
    let mut client = Client { common, number, rng: Rng::from_u64(number.into()), stream: None };
    let mut value = u64::from(number + 1) << 32;
    while !client.common.is_over.load(Ordering::Relaxed) {
        value += 1;
        if client.rng.below(2) == 0 {
            let key = format!("counter-{}", client.rng.below(COUNTERS));
            if client.attempt(&key, Request::Increase(1)).await == Some(Answer::NoKey) {
                client.attempt(&key, Request::Put(0, Condition::Absent)).await;
            }
            continue;
        }
        let key = format!("register-{}", client.rng.below(REGISTERS));
        match client.attempt(&key, Request::Get).await {
            Some(Answer::Found(Some((_, version)))) if client.rng.below(4) > 0 => {
                client.attempt(&key, Request::Put(value, Condition::Version(version))).await;
            }
            Some(Answer::Found(_)) => _ = client.attempt(&key, Request::Put(value, Condition::Any)).await,
            _ => {}
        }
    }
}

impl Client {
    /// Remembers what came of it, unless it certainly changed nothing.
    async fn attempt(&mut self, key: &str, request: Request) -> Option<Answer> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => self.connect().await?,
        };
        let moment = |common: &Common| common.began.elapsed().as_micros() as u64;
        let called_at = moment(&self.common);
        let answer = tokio::time::timeout(ANSWER_TIME_MAX, ask(&mut stream, key, request)).await;
        let took = Duration::from_micros(moment(&self.common) - called_at);
        let mut longest = self.common.longest.lock().unwrap();
        *longest = took.max(*longest);
        drop(longest);
        let answer = match answer {
            Ok(Ok(Told::Answer(answer))) => Some(answer),
            // Another server may know a leader.
            Ok(Ok(Told::Refused)) => return None,
            Ok(Ok(Told::Unknown) | Err(_)) | Err(_) => None,
        };
        if answer.is_some() {
            self.stream = Some(stream);
        }
        if answer.is_some() || request != Request::Get {
            let answered = answer.map(|answer| (moment(&self.common), answer));
            let operation =
                Operation { client: self.number, key: key.to_owned(), called_at, request, answered };
            self.common.history.lock().unwrap().push(operation);
        }
        answer
    }

    async fn connect(&mut self) -> Option<BufReader<TcpStream>> {
        let listener = {
            let listeners = self.common.listeners.lock().unwrap();
            listeners[self.rng.below(listeners.len() as u64) as usize]
        };
        match TcpStream::connect(listener).await {
            Ok(stream) => Some(BufReader::new(stream)),
            Err(_) => {
                tokio::time::sleep(Duration::from_millis(10)).await;
                None
            }
        }
    }
}

enum Told {
    Answer(Answer),
    Refused,
    Unknown,
}

async fn ask(stream: &mut BufReader<TcpStream>, key: &str, request: Request) -> io::Result<Told> {
    let command = match request {
        Request::Get => format!("gets {key}\r\n"),
        Request::Increase(by) => format!("incr {key} {by}\r\n"),
        Request::Put(value, condition) => {
            let (name, version) = match condition {
                Condition::Any => ("set", String::new()),
                Condition::Absent => ("add", String::new()),
                Condition::Version(version) => ("cas", format!(" {version}")),
            };
            let value = value.to_string();
            format!("{name} {key} 0 0 {}{version}\r\n{value}\r\n", value.len())
        }
        Request::Delete(_) => format!("delete {key}\r\n"),
    };
    stream.get_mut().write_all(command.as_bytes()).await?;
    let line = line(stream).await?;
    let answer = match (request, line.as_str()) {
        (_, "SERVER_ERROR outcome unknown") => return Ok(Told::Unknown),
        (_, line) if line.starts_with("SERVER_ERROR") => return Ok(Told::Refused),
        (Request::Get, "END") => Answer::Found(None),
        (Request::Get, found) => {
            let version = found.rsplit(' ').next().and_then(|version| version.parse().ok());
            let value = self::line(stream).await?.parse().expect("a value that some client wrote");
            self::line(stream).await?;
            Answer::Found(Some((value, version.expect("gets tells the version"))))
        }
        (_, "STORED") => Answer::Stored,
        (_, "EXISTS") => Answer::Exists,
        (Request::Put(_, Condition::Absent), "NOT_STORED") => Answer::Exists,
        (Request::Put(..), "NOT_FOUND") => Answer::Conflict(None),
        (Request::Increase(_) | Request::Delete(_), "NOT_FOUND") => Answer::NoKey,
        (Request::Delete(_), "DELETED") => Answer::Deleted,
        (Request::Increase(_), number) => Answer::Counted(number.parse().expect("a number")),
        (request, line) => panic!("nobody expected {line:?} to {request:?}"),
    };
    Ok(Told::Answer(answer))
}

async fn line(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    match line.strip_suffix("\r\n") {
        Some(line) => Ok(line.to_owned()),
        None => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}
