//! `wordraft open`: from files to the page in one command.

use super::client::Client;
use super::documents::{self, Storing};
use super::doubts::{Answer, Purpose};
use super::failure::Failure;
use super::link::Link;
use super::output::{Output, printable};
use super::project::{self, Project};
use super::{Global, client, local_network, own_relay, relay, signals};
use api::client::{Request, StatusCode};
use api::{Options, Submission};
use local::Input;
use server::api::ClusterView;
use server::host::OwnUser;
use server::one_time_link::OneTimeLink;
use std::net::{SocketAddr, TcpListener};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;
use tokio::net::TcpStream;
use wordraft_relay::system_user;

/// How long the program on the relay's port may take to say what it is.
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a browser may take to start and fetch its link.
const BROWSER_TIMEOUT: Duration = Duration::from_secs(60);

/// Where the relay listens if another user has its port. A browser stores its data by port, so a random one would leave copies behind.
const SPARE_PORTS: Range<u16> = 13_000..13_100;

/// The most frequent words, by which the page recognises the language.
const PAGE_WORDS: u32 = 50;

const KEEP_OPEN: &str = "Keep this window open while you work. Ctrl-C quits; your texts are kept.";

/// Open the page in a browser, with these files
///
/// If you have no relay running on this computer, this command starts one that only you can use, and runs until you press Ctrl-C.
/// The texts are still there at the next start.
#[derive(Debug, clap::Args)]
#[command(mut_group("Storing", |group| group.args(Storing::ids()).requires("texts")))]
#[command(mut_group("Answer", |group| group.conflicts_with("project")))]
#[command(group(clap::ArgGroup::new("texts").args(["files", "project"])))]
pub struct Arguments {
    /// Files, directories, or patterns such as 'docs/**/*.txt'
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Give this folder its own room, and follow its edits, renames and deletions until you press Ctrl-C
    #[arg(long, value_name = "FOLDER")]
    project: Option<PathBuf>,
    /// Forget the options with which the project has read its files so far
    #[arg(long, requires = "project")]
    reset_options: bool,
    /// Only print the link, including its secret
    #[arg(long)]
    no_browser: bool,
    #[command(flatten)]
    answer: Answer,
    #[command(flatten)]
    options: project::Options,
}

pub async fn run(global: &Global, mut arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    // A mistyped name should start nothing.
    let inputs = arguments.options.storing.inputs(arguments.files.clone())?;
    arguments.project = arguments.project.as_deref().map(project::folder).transpose()?;
    arguments.options.storing.check()?;
    if arguments.project.is_some() && global.search.room.is_some() {
        return Err(Failure::usage("a project has a room of its own").hint("leave out --room or --project"));
    }

    let link = &global.relay;
    // A link with a secret belongs to a relay with other options than we would start it with.
    let address = link.local_address().filter(|_| link.pass().is_none());
    if let Some(address) = address {
        if TcpStream::connect(address).await.is_err() {
            return serve(address, address, link, &inputs, &arguments, output).await;
        }
        if !system_user::owns_listener(address).await {
            let spare = spare_address(address)?;
            print_message!("Another user has port {}, so your relay uses {}.", address.port(), spare.port());
            return serve(address, spare, link, &inputs, &arguments, output).await;
        }
    }
    if arguments.project.is_none() {
        signals::exit_on_signal(global.json, || std::future::ready(()));
    }
    let link = match address {
        Some(address) => of_running_relay(link, address.port()).await?,
        None => link.clone(),
    };
    client::of(&link)?.get::<ClusterView>("cluster").await.map(drop).or_else(|error| {
        // A relay without nodes has no cluster until a tab opens.
        if error.is(api::code::NO_NODE) {
            return Ok(());
        }
        let hint = "start that relay, or leave out the link and its secret to work on this computer";
        Err(if error.status().is_none() { error.with_hint(hint) } else { error })
    })?;

    let Some(folder) = &arguments.project else { return show(&link, &inputs, &arguments, output).await };
    tokio::select! {
        _ = signals::received() => Ok(()),
        end = follow(&link, folder, &arguments, output) => end,
    }
}

fn spare_address(taken: SocketAddr) -> Result<SocketAddr, Failure> {
    let mut spare = SPARE_PORTS.map(|port| SocketAddr::new(taken.ip(), port));
    spare.find(|address| TcpListener::bind(address).is_ok()).ok_or_else(|| {
        Failure::conflict(format!("another user has port {}, and all spare ports are in use", taken.port()))
            .hint("choose a free port, which has its own texts: wordraft open --relay 127.0.0.1:PORT")
    })
}

/// Checks that a relay is what listens on the port, and adds its secret to the link if it asks for one.
async fn of_running_relay(link: &Link, port: u16) -> Result<Link, Failure> {
    let client = client::of(link)?;
    let probe = async {
        let mut response = client.exchange(Request::get("cluster")).await.ok()?;
        let body = response.bytes().await.ok()?;
        let is_relay = serde_json::from_slice::<ClusterView>(&body).is_ok()
            || api::Error::in_body(response.status, &body).is_some();
        is_relay.then_some(response.status)
    };
    match tokio::time::timeout(PROBE_TIMEOUT, probe).await {
        Ok(Some(StatusCode::UNAUTHORIZED)) => {
            let file = server::host::Saved::for_port(port).secret_file;
            Ok(link.clone().or_pass(file.and_then(|file| local_network::read_secret(&file).ok())))
        }
        Ok(Some(_)) => Ok(link.clone()),
        _ => Err(Failure::conflict(format!("another program uses port {port}")).hint(format!(
            "stop it, or use another port, which has its own texts: wordraft open --relay 127.0.0.1:{}. \
             If it is a relay with TLS, pass its link with --relay",
            port.wrapping_add(1)
        ))),
    }
}

/// Runs the relay that links expect at one address, with its texts, until a signal arrives. It may have to listen at another.
async fn serve(
    expected: SocketAddr,
    listen: SocketAddr,
    link: &Link,
    inputs: &[Input],
    arguments: &Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut signal = pin!(signals::received());
    let options = relay::Arguments::resuming(expected.port(), listen);
    let Some(running) = signals::unless(&mut signal, relay::start(options)).await.transpose()? else {
        return Ok(());
    };
    let is_found_by_link = listen == expected && running.own_user == OwnUser::NeedsNoSecret;
    let _registration = if is_found_by_link { None } else { own_relay::register(expected, &running) };
    let secret = running.secret_file.as_deref().map(local_network::read_secret).transpose()?;
    let link = Link::new(format!("http://{}", running.addr), link.room().clone(), None).or_pass(secret);
    if let Some(folder) = &arguments.project {
        let signal = tokio::select! {
            signal = signal => signal,
            end = follow(&link, folder, arguments, output) => {
                let _the_first_failure_matters = running.shutdown().await;
                return end;
            }
        };
        return signals::stop(signal, running.shutdown()).await;
    }

    let mut end = Err(Failure::interrupted());
    let showing = async {
        end = show(&link, inputs, arguments, output).await;
        // A refused file is no reason to close the page with the others.
        if let Err(failure) = &end {
            failure.report(output.is_json());
        }
        print_message!("{KEEP_OPEN}");
        std::future::pending().await
    };
    let signal = tokio::select! {
        signal = signal => signal,
        never = showing => never,
    };
    signals::stop(signal, running.shutdown()).await.and(end)
}

/// Stores the files, and opens the page even if some of them are unreadable.
async fn show(
    link: &Link,
    inputs: &[Input],
    arguments: &Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut stored = Vec::new();
    let mut known = 0;
    let client = client::of(link)?;
    let end = documents::store(
        &client,
        inputs,
        None,
        &arguments.options.storing,
        (Purpose::Open, arguments.answer),
        |document| {
            match document.unchanged {
                true => known += 1,
                false => stored.push(document),
            }
            Ok(())
        },
    )
    .await;
    if !stored.is_empty() && !arguments.no_browser {
        let _the_page_offers_it_too = count_all(&client).await;
    }

    let shown = shown(link, arguments);
    if output.is_json() {
        output.json(&serde_json::json!({"link": shown, "documents": stored}))?;
    } else {
        match (stored.len(), known) {
            (0, 0) => {}
            (new, known) => print_message!("Texts: {new} added, {known} already stored."),
        }
        output.line(shown)?;
    }
    output.flush()?;
    end.and(start_browser(link, arguments).await)
}

/// Gives the page an answer to open on.
async fn count_all(client: &Client) -> Result<(), Failure> {
    let documents = documents::chosen_once(client, "").await?.iter().map(|text| text.id).collect();
    let options = Options { mode: None, top: PAGE_WORDS, verify: 1, sequence: 1 };
    client.submit(&Submission { documents, options }).await?;
    Ok(())
}

/// Opens the page on a project, and follows its folder. Returns only if it has no room, or if another process follows it.
async fn follow(
    relay: &Link,
    folder: &Path,
    arguments: &Arguments,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut project = Project::open(relay, folder, &arguments.options, arguments.reset_options).await?;
    let update = if project.is_followed_here() { Some(project.update().await) } else { None };

    let shown = shown(&project.link, arguments);
    if output.is_json() {
        let files = update.as_ref().and_then(|update| update.as_ref().ok());
        output.json(&serde_json::json!({"link": shown, "room": project.link.room(), "files": files}))?;
    } else {
        output.line(shown)?;
    }
    output.flush()?;
    let browser = start_browser(&project.link, arguments).await;

    let Some(update) = update else {
        print_message!("Another wordraft follows this folder already, with the options that it was given.");
        return browser;
    };
    if let Ok(changes) = &update {
        project.report(changes);
    }
    for failure in [browser.as_ref().err(), update.as_ref().err()].into_iter().flatten() {
        failure.report(output.is_json());
    }
    print_message!("Following {}. {KEEP_OPEN}", printable(&folder.to_string_lossy()));
    project.follow(update.err(), output.is_json()).await
}

/// The terminal may be on a projector.
fn shown(link: &Link, arguments: &Arguments) -> String {
    if arguments.no_browser { link.for_browser() } else { link.to_string() }
}

/// Other users can list a browser's arguments, so a link with a secret or an invitation is not among them.
async fn start_browser(link: &Link, arguments: &Arguments) -> Result<(), Failure> {
    const REMEDY: &str = "open the link yourself; --no-browser prints all of it";
    let not_started = |_| Failure::failed("no browser could be started").hint(REMEDY);
    if arguments.no_browser {
        return Ok(());
    }
    if link.pass().is_none() {
        return open::that_detached(link.for_browser()).map_err(not_started);
    }

    let once = OneTimeLink::to(&link.for_browser()).await.map_err(not_started)?;
    open::that_detached(&once.url).map_err(not_started)?;
    if tokio::time::timeout(BROWSER_TIMEOUT, once.until_opened()).await.is_err() {
        print_message!("No browser has opened the page: {REMEDY}.");
    }
    Ok(())
}
