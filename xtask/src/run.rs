//! `cargo xtask run`: from a fresh machine to a running cluster, the counted example and a link to open.
//!
//! The program reads the page from `dist/`, so it can start before the page is built, and what is not needed at once can follow the link.

mod example_room;
mod server;

use crate::background::{self, Background};
use crate::os::Priority;
use crate::workspace::{AS_FOR_TESTS, Step, Workspace, check, note, seconds};
use crate::{example, os, page};
use anyhow::{Context, bail};
use server::{Ended, Server};
use std::io::Write as _;
use std::net::TcpListener;
use std::path::Path;
use std::time::{Duration, Instant};
use wasm_build::{DEV_PROFILE, Part};

const READY_TIME_MAX: Duration = Duration::from_secs(60);
/// Where the commands look for a relay by default.
const DEFAULT_PORT: u16 = 3000;
/// How many further ports to try if the requested one is in use.
const PORTS_TRIED: u16 = 20;

pub struct Options {
    nodes: u16,
    port: u16,
}

impl Options {
    pub fn parse(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options { nodes: 3, port: DEFAULT_PORT };
        let mut arguments = arguments.iter();
        while let Some(name) = arguments.next() {
            let value = arguments.next().ok_or_else(|| format!("{name} needs a value"))?;
            let number =
                value.parse().map_err(|_| format!("{name} takes a number up to 65535, not \"{value}\""))?;
            match name.as_str() {
                "--nodes" => options.nodes = number,
                "--port" => options.port = number,
                _ => return Err(format!("run has no option {name}")),
            }
        }
        Ok(options)
    }
}

pub fn run(workspace: &Workspace, options: &Options) -> anyhow::Result<()> {
    let started = Instant::now();
    page::ensure_target(workspace)?;

    // Each build ends with crates that keep only one core busy. The page's is the shorter, so at a lower priority both end together.
    let application = workspace.cargo(&Part::Application.build(DEV_PROFILE));
    let application = Background::start(workspace, "page", application, Priority::Lower)?;
    build_program(workspace)?;

    let mut server = start(workspace, options)?;
    let ended = match serve(workspace, &mut server, options, application, started) {
        Ok(Some(ended)) => ended,
        // Ctrl-C also stops the compiler, which is not an error.
        Err(error) if !server.stop_asked() => return Err(error),
        _ => server.wait()?,
    };
    match ended {
        Ended::Asked => {
            eprintln!("\nStopped. Your data is still in {}", server.data.display());
            Ok(())
        }
        Ended::Unexpectedly(status) => {
            bail!("the relay exited unexpectedly with {status}\n{}", server.log_tail())
        }
    }
}

fn build_program(workspace: &Workspace) -> anyhow::Result<()> {
    let step = Step::begin("Program", "one binary with the relay, the node and the command line");
    note("the page is compiled alongside it");
    let mut build = workspace.native(&["build", AS_FOR_TESTS, "--bin", "wordraft", "--bin", "page"]);
    check(&mut build).context("the program could not be built")?;
    step.done();
    Ok(())
}

/// Fills the room and builds the page. Returns early if the relay ends meanwhile.
fn serve(
    workspace: &Workspace,
    server: &mut Server,
    options: &Options,
    application: Background,
    started: Instant,
) -> anyhow::Result<Option<Ended>> {
    let has_example = options.nodes > 0 && example_room::fill(workspace, server)?;
    if server.stop_asked() {
        return Ok(None);
    }

    if !application.has_ended() {
        note("waiting for the page to be compiled");
    }
    application.finish().context("the page's code could not be built")?;
    page::build_dev(workspace, &[Part::Application])?;
    announce(workspace, server, if has_example { example::ANSWER } else { "" }, started.elapsed());

    let ended = build_the_rest(workspace, server);
    page::remove_waiting_loaders(workspace)?;
    ended
}

/// Builds what the first answer does not need. Returns early if the relay ends meanwhile.
fn build_the_rest(workspace: &Workspace, server: &mut Server) -> anyhow::Result<Option<Ended>> {
    for (arguments, what) in
        [(&["page", "--dev"][..], "The page's file reader"), (&["page", "--dev", "--lab"], "The lab")]
    {
        let mut build = background::xtask(workspace, arguments)?;
        // In its own process group, the compiler can be stopped with it.
        os::own_group(&mut build);
        let build = Background::start(workspace, "page", build, Priority::Lowest)?;
        if let Some(ended) = server.wait_unless(|| build.has_ended())? {
            return Ok(Some(ended));
        }

        if let Err(error) = build.finish() {
            eprintln!("{what} could not be built: {error:#}");
            break;
        }
        println!("{what} is ready.");
    }
    Ok(None)
}

fn start(workspace: &Workspace, options: &Options) -> anyhow::Result<Server> {
    let title = format!("Start a relay with {} nodes", options.nodes);
    let step = Step::begin(&title, "they elect a leader, and tabs and servers can join");
    let port = free_port(options.port)?;
    if port != options.port {
        note(&format!("port {} is in use; using {port}", options.port));
    }
    let mut server = Server::start(workspace, port, options.nodes)?;
    note(&format!("data in {}, log in {}", server.data.display(), server.log.display()));
    server.wait_until_ready(READY_TIME_MAX)?;
    step.done();
    Ok(server)
}

fn free_port(wanted: u16) -> anyhow::Result<u16> {
    (wanted..=wanted.saturating_add(PORTS_TRIED))
        .find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok())
        .with_context(|| {
            format!("port {wanted} and the next {PORTS_TRIED} are in use; choose another with --port")
        })
}

fn announce(workspace: &Workspace, server: &Server, answer: &str, elapsed: Duration) {
    let (link, program) = (&server.link, shown_path(&workspace.program()));
    println!("\nwordraft is running ({}). Open this link:\n\n    {link}{answer}\n", seconds(elapsed));
    if !link.contains(&format!(":{DEFAULT_PORT}/")) {
        println!("In other terminals, first:  {}", os::export_line("WORDRAFT_RELAY", link));
    }
    println!("To add a server:  {program} node");
    println!("Ctrl-C stops everything. The page's file reader and the lab follow within a few minutes.");
    // Show the link now, even if the output is redirected.
    let _ = std::io::stdout().flush();
}

/// The path relative to the current directory, if it is inside it.
fn shown_path(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(here).unwrap_or(path).display().to_string()
}
