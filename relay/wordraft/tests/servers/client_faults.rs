//! The command line, Python and JavaScript behave alike when their relay fails during an operation.

use futures_util::future::join_all;
use std::ffi::OsString;
use std::process::Command;
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, SECRET, leader, start_all};
use testkit::network::{is_inside, run_inside};
use testkit::{Gate, Hold, Network, Process, Text, until, wordraft, wordraft_binary};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Refused,
    Killed,
    Hung,
    CutOff,
    NoLeader,
}

/// The exit codes of the command line, which the scripts for the packages imitate.
const DONE: i32 = 0;
const UNAVAILABLE: i32 = 3;
const MAY_HAVE_HAPPENED: i32 = 6;

const OPERATIONS: [&str; 5] = ["read", "write", "watch", "upload", "count"];

/// `docs/relays.md` has this table. Without a leader, the last three wait until there is one again.
const TABLE: [(Fault, [i32; 5]); 5] = [
    (Fault::Refused, [DONE; 5]),
    (Fault::Killed, [DONE, MAY_HAVE_HAPPENED, DONE, DONE, DONE]),
    (Fault::Hung, [DONE, MAY_HAVE_HAPPENED, DONE, DONE, DONE]),
    (Fault::CutOff, [DONE; 5]),
    (Fault::NoLeader, [UNAVAILABLE, UNAVAILABLE, DONE, DONE, DONE]),
];

/// Each client's name, and the words that start it.
fn clients() -> [(&'static str, Vec<OsString>); 3] {
    let variable = |name| std::env::var_os(name).expect("`cargo xtask test packages` sets it");
    [
        ("command", vec![wordraft_binary().into()]),
        ("python", vec![variable("PYTHON"), variable("PYTHON_CLIENT")]),
        ("javascript", vec!["node".into(), variable("JAVASCRIPT_CLIENT")]),
    ]
}

/// One client's operation, with a gate to each relay.
struct Cell {
    name: String,
    operation: &'static str,
    process: Process,
    gates: Vec<Gate>,
}

impl Cell {
    /// The operation stops half-way at the first relay, and cannot reach the others, until the gates open.
    async fn start(
        name: String,
        program: &[OsString],
        operation: &'static str,
        machines: &[Machine],
        fault: Fault,
        text: &Text,
    ) -> Cell {
        let (words, hold) = match operation {
            "read" => ("kv get started".to_owned(), Hold::Requests("GET /api/v1/rooms/lobby/kv/")),
            "write" => (format!("kv put {name} written"), Hold::Requests("PUT ")),
            "watch" => (format!("kv watch {fault:?}/ --after 0"), Hold::Requests("NONE")),
            "upload" => {
                (format!("documents add {} --name {name}", text.path().display()), Hold::After(5 << 20))
            }
            _ => (
                "count --csv --documents counted".to_owned(),
                Hold::Requests("GET /api/v1/rooms/lobby/count"),
            ),
        };
        let gates = join_all(machines.iter().map(|machine| Gate::to(machine.address))).await;
        let mut hosts: Vec<String> = gates.iter().map(Gate::host).collect();
        if fault == Fault::Refused {
            hosts[0] = machines[0].address.to_string();
        } else {
            gates.iter().zip([hold, Hold::After(0), Hold::After(0)]).for_each(|(gate, hold)| gate.hold(hold));
        }
        let mut command = Command::new(&program[0]);
        command.args(&program[1..]).args(words.split(' '));
        command
            .env("WORDRAFT_RELAY", format!("http://{}/r/lobby#{SECRET}", hosts.join(",")))
            .env("no_proxy", "*");
        Cell { process: Process::start(&name, command), name, operation, gates }
    }

    async fn shows(&mut self, value: &str) {
        self.process.logged(value, |line| line.ends_with(value).then_some(())).await;
    }

    /// Its exit code, once its result has been checked.
    async fn outcome(&mut self, survivor: &Machine, text: &Text) -> i32 {
        if self.operation == "watch" {
            self.shows("= after").await;
            let log: Vec<String> =
                self.process.log().into_iter().filter(|line| line.contains(" = ")).collect();
            assert!(log.len() == 2 && log[0].ends_with("= before"), "{}: {log:?}", self.name);
            return DONE;
        }
        let code = self.process.end().await.code().expect("an exit code");
        match (self.operation, code) {
            ("read", DONE) => self.shows("yes").await,
            ("write", DONE) => assert_eq!(survivor.cluster().get(&self.name).await, "written"),
            ("count", DONE) => self.shows("sea,2").await,
            ("upload", DONE) => {
                let all = survivor.room().get("documents").await.unwrap().json();
                let named =
                    all["documents"].as_array().unwrap().iter().filter(|text| text["name"] == self.name);
                let sizes: Vec<_> = named.map(|text| text["bytes"].as_u64().unwrap()).collect();
                assert_eq!(sizes, [text.path().metadata().unwrap().len()], "{}", self.name);
            }
            _ => {}
        }
        code
    }
}

#[test]
#[ignore = "needs the packages and user namespaces: cargo xtask test packages"]
fn all_clients_behave_alike_under_each_fault() {
    testkit::use_default_timeouts();
    if !is_inside() {
        return run_inside(all_clients_behave_alike_under_each_fault);
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        let network = Network::new();
        let mut machines = start_all([2, 3, 4].map(|number| Machine::on(network.host(number)))).await;
        let add = ["documents", "add", "-", "--name", "counted", "--relay", &machine::link(&machines)];
        wordraft(&add, b"sea sea").await.output();
        let text = Text::generate(6 << 20, 1);
        for (fault, expected) in TABLE {
            let at = leader(&machines).await;
            machines.rotate_left(at);
            let found = run(fault, &mut machines, &text).await;
            println!("{fault:?}: {found:?}");
            assert_eq!(found, clients().map(|(name, _)| (name, expected.to_vec())), "{fault:?}");
        }
    });
}

/// Runs all operations of all clients at once. The first machine leads, and is the one that they use.
async fn run(fault: Fault, machines: &mut [Machine; 3], text: &Text) -> Vec<(&'static str, Vec<i32>)> {
    machines[0].cluster().put(&format!("{fault:?}/1"), "before").await;
    if fault == Fault::Refused {
        inflict(fault, machines).await;
    }
    let mut cells = Vec::new();
    for (client, program) in clients() {
        for operation in OPERATIONS {
            let mut cell = Cell::start(
                format!("{fault:?}-{client}-{operation}"),
                &program,
                operation,
                machines,
                fault,
                text,
            )
            .await;
            match operation {
                "watch" => cell.shows("= before").await,
                _ if fault == Fault::Refused => {}
                _ => cell.gates[0].reached().await,
            }
            cells.push(cell);
        }
    }
    if fault != Fault::Refused {
        inflict(fault, machines).await;
    }
    cells.iter().flat_map(|cell| &cell.gates).for_each(Gate::open);
    if fault == Fault::NoLeader {
        join_all(
            cells
                .iter_mut()
                .filter(|cell| OPERATIONS[..2].contains(&cell.operation))
                .map(|cell| cell.process.end()),
        )
        .await;
        machines[1..].iter_mut().for_each(Machine::restart);
        leader(machines).await;
    }
    machines[1].cluster().put(&format!("{fault:?}/2"), "after").await;
    let outcomes = join_all(cells.iter_mut().map(|cell| cell.outcome(&machines[1], text))).await;
    match fault {
        Fault::Refused | Fault::Killed => machines[0].restart(),
        Fault::Hung => machines[0].process().resume(),
        Fault::CutOff => machines[0].host().cut_from(&[]),
        Fault::NoLeader => {}
    }
    clients()
        .iter()
        .zip(outcomes.chunks(OPERATIONS.len()))
        .map(|((name, _), row)| (*name, row.to_vec()))
        .collect()
}

/// Returns once the cluster has noticed the fault.
async fn inflict(fault: Fault, [first, second, third]: &mut [Machine; 3]) {
    match fault {
        Fault::Refused | Fault::Killed => first.process().kill(),
        Fault::Hung => first.process().pause(),
        Fault::CutOff => first.host().cut_from(&[second.host().address, third.host().address]),
        Fault::NoLeader => {
            [&mut *second, &mut *third].into_iter().for_each(|machine| machine.process().kill())
        }
    }
    if matches!(fault, Fault::CutOff | Fault::NoLeader) {
        first.cluster().see("no leader", |view| view["leader"].is_null()).await;
    }
    for machine in [second, third].into_iter().filter(|_| fault != Fault::NoLeader) {
        let read = async || {
            machine.room().get("kv/started").await.ok().filter(|answer| answer.status == 200).ok_or("none")
        };
        until("a read", TIMEOUT, read).await;
    }
}
