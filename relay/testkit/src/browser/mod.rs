//! A headless Chromium or Firefox with one profile, and its tabs.
//!
//! The tabs of a [`Browser`] share storage and locks. Each has its own renderer, so that it can crash alone. An extra
//! empty window keeps the browser alive when all tabs are closed.

mod tab;

pub use tab::{Scheme, Screen, Tab};

use crate::os::exe;
use crate::process::Process;
use crate::wait::{TIMEOUT, until};
use fantoccini::error::CmdError;
use fantoccini::wd::{Capabilities, WebDriverCompatibleCommand, WindowHandle};
use fantoccini::{Client, ClientBuilder};
use http::Method;
use hyper_util::client::legacy::connect::HttpConnector;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use tempfile::TempDir;
use tokio::sync::{Mutex, MutexGuard};
use url::{ParseError, Url};

const ARGUMENTS: [&str; 12] = [
    "--headless=new",
    // Containers and CI run as root, where the sandbox cannot start.
    "--no-sandbox",
    "--disable-dev-shm-usage",
    "--disable-gpu",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-quic",
    "--disable-extensions",
    // Each window would load two hidden pages for its address bar, which takes seconds of processor time.
    "--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup",
    "--window-size=1280,900",
];

/// Left out of chromedriver's own arguments, so that hidden tabs are slowed down as they are for people.
const THROTTLING_SWITCHES: [&str; 3] = [
    "disable-background-timer-throttling",
    "disable-backgrounding-occluded-windows",
    "disable-renderer-backgrounding",
];

pub struct Browser {
    session: Arc<Session>,
    /// Never closed: a session ends with its last window.
    empty_window: WindowHandle,
    profile: TempDir,
    // Last: dropping it ends the driver and the browser, which use the profile until then.
    driver: Process,
}

/// WebDriver has a single current window, which the lock protects.
pub(crate) struct Session {
    client: Mutex<Client>,
}

/// A message in the console of a page or of a worker, or a request that failed.
#[derive(Clone, Debug)]
pub struct ConsoleMessage {
    /// `SEVERE`, `WARNING`, `INFO` or `DEBUG`.
    pub level: String,
    pub text: String,
}

impl Browser {
    /// Unlike a loopback address, this name gives a page over plain HTTP no secure context.
    pub const INSECURE_HOST: &str = "laptop.test";

    pub async fn start() -> Browser {
        Browser::launch(&[], json!({}), &[]).await
    }

    /// Trusts the certificate authority whose public key (SubjectPublicKeyInfo) has this SHA-256 hash.
    pub async fn start_trusting(authority: &[u8]) -> Browser {
        let trust =
            format!("--ignore-certificate-errors-spki-list={}", data_encoding::BASE64.encode(authority));
        Browser::launch(&[], json!({}), &[&trust]).await
    }

    /// With the throttling of hidden tabs that chromedriver switches off otherwise.
    pub async fn start_throttled() -> Browser {
        Browser::launch(&THROTTLING_SWITCHES, json!({}), &[]).await
    }

    /// With site data blocked, so that tabs keep everything in memory.
    pub async fn start_without_disk() -> Browser {
        Browser::launch(&[], json!({ "profile.default_content_setting_values.cookies": 2 }), &[]).await
    }

    /// A phone in a classroom. It finds loopback under [`Browser::INSECURE_HOST`], with the profile that [`Browser::close`] has
    /// returned, or a new one.
    pub async fn start_phone(profile: Option<TempDir>) -> Browser {
        let profile =
            profile.unwrap_or_else(|| tempfile::tempdir().expect("a directory for a test can be made"));
        let rule = format!("--host-resolver-rules=MAP {} 127.0.0.1", Browser::INSECURE_HOST);
        Browser::launch_with(profile, &[], json!({}), &[&rule, "--no-proxy-server"]).await
    }

    /// With the profile that [`Browser::close`] has returned.
    pub async fn start_with(profile: TempDir) -> Browser {
        Browser::launch_with(profile, &[], json!({}), &[]).await
    }

    async fn launch(excluded_switches: &[&str], preferences: Value, switches: &[&str]) -> Browser {
        let profile = tempfile::tempdir().expect("a directory for a test can be made");
        Browser::launch_with(profile, excluded_switches, preferences, switches).await
    }

    async fn launch_with(
        profile: TempDir,
        excluded_switches: &[&str],
        preferences: Value,
        switches: &[&str],
    ) -> Browser {
        require_page("index.html");
        let mut command = Command::new(program("CHROMEDRIVER", &["chromedriver"]));
        // Given port 0, it picks one for IPv6, and exits if that is taken for IPv4.
        command.arg(format!("--port={}", crate::reserve_port()));
        let mut driver = Process::start("chromedriver", command);
        let port = driver.logged("a port", driver_port).await;
        let capabilities = capabilities(profile.path(), excluded_switches, &preferences, switches);
        Browser::connect(driver, port, capabilities, profile).await
    }

    /// Firefox has neither the console log nor the DevTools protocol that some methods use.
    pub async fn start_firefox() -> Browser {
        Browser::start_firefox_with(tempfile::tempdir().expect("a directory for a test can be made")).await
    }

    /// With the profile that [`Browser::close`] has returned.
    pub async fn start_firefox_with(profile: TempDir) -> Browser {
        require_page("index.html");
        let (mut command, port) =
            (Command::new(program("GECKODRIVER", &["geckodriver"])), crate::reserve_port());
        command.args(["--port", &port.to_string(), "--websocket-port", "0"]);
        // As root, Firefox refuses a home folder of another user, which is what GitHub's containers have.
        command.env("HOME", profile.path());
        let mut driver = Process::start("geckodriver", command);
        driver.logged("that it listens", |line| line.contains("Listening on").then_some(())).await;
        let binary = program("FIREFOX", &["firefox", "firefox-esr"]);
        let options = json!({ "binary": binary, "args": ["-headless", "--width=1280", "--height=900", "-profile", profile.path()] });
        Browser::connect(
            driver,
            port,
            [("moz:firefoxOptions".to_owned(), options)].into_iter().collect(),
            profile,
        )
        .await
    }

    async fn connect(driver: Process, port: u16, capabilities: Capabilities, profile: TempDir) -> Browser {
        let client = ClientBuilder::new(HttpConnector::new())
            .capabilities(capabilities)
            .connect(&format!("http://127.0.0.1:{port}"))
            .await
            .unwrap_or_else(|error| panic!("{} gives no session: {error}", driver.name()));
        let empty_window = client.window().await.expect("a browser starts with a window");
        let session = Session { client: Mutex::new(client) };
        Browser { session: Arc::new(session), empty_window, profile, driver }
    }

    /// Opens `url` in a window of its own. Headless Chromium shows all tabs of a window at once, so that a tab is
    /// hidden ([`Tab::set_hidden`]) only together with its window.
    pub async fn open(&self, url: &str) -> Tab {
        // The current window may be one that was closed, and then WebDriver does nothing at all.
        let client = self.session.at(&self.empty_window).await.expect("the empty window is there");
        let window = client.new_window(false).await.expect("a browser opens windows").handle;
        client.switch_to_window(window.clone()).await.expect("the new window is there");
        client.goto(url).await.unwrap_or_else(|error| panic!("{url} does not open: {error}"));
        drop(client);
        Tab::new(Arc::clone(&self.session), window)
    }

    /// The tab that `action` opens, such as a click on a link with `target=_blank`.
    pub async fn opened_by(&self, action: impl Future<Output = ()>) -> Tab {
        let windows = async || self.session.client.lock().await.windows().await.expect("a list of windows");
        let before = windows().await;
        action.await;
        let window = until("a new tab", TIMEOUT, async || {
            windows().await.into_iter().find(|window| !before.contains(window)).ok_or("none")
        });
        Tab::new(Arc::clone(&self.session), window.await)
    }

    /// What all tabs and their workers wrote to the console since the last call.
    pub async fn console(&self) -> Vec<ConsoleMessage> {
        let client = self.session.at(&self.empty_window).await.expect("the empty window is there");
        let entries = client.issue_cmd(BrowserLog).await.expect("chromedriver keeps a log");
        entries.as_array().into_iter().flatten().map(ConsoleMessage::of).collect()
    }

    /// The errors among the new console messages.
    pub async fn console_errors(&self) -> Vec<ConsoleMessage> {
        let mut messages = self.console().await;
        messages.retain(|message| message.level == "SEVERE");
        messages
    }

    /// For tests that ask how much memory or time the browser takes.
    pub fn driver_pid(&self) -> u32 {
        self.driver.pid()
    }

    /// Where OPFS, IndexedDB and the rest lie.
    pub fn profile(&self) -> &Path {
        self.profile.path()
    }

    /// Ends the browser and waits until it has. Dropping it does the same without the waiting. Returns its profile.
    pub async fn close(self) -> TempDir {
        let client = self.session.client.lock().await.clone();
        client.close().await.expect("a session can be ended");
        self.profile
    }
}

impl Session {
    async fn at(&self, window: &WindowHandle) -> Result<MutexGuard<'_, Client>, CmdError> {
        let client = self.client.lock().await;
        client.switch_to_window(window.clone()).await?;
        Ok(client)
    }

    async fn dev_tools(
        &self,
        window: &WindowHandle,
        method: &str,
        parameters: Value,
    ) -> Result<Value, CmdError> {
        self.at(window).await?.issue_cmd(DevTools { method: method.to_owned(), parameters }).await
    }
}

impl ConsoleMessage {
    fn of(entry: &Value) -> ConsoleMessage {
        let text = |key: &str| entry[key].as_str().unwrap_or_default().to_owned();
        ConsoleMessage { level: text("level"), text: text("message") }
    }
}

fn capabilities(
    profile: &Path,
    excluded_switches: &[&str],
    preferences: &Value,
    switches: &[&str],
) -> Capabilities {
    let mut arguments: Vec<String> =
        ARGUMENTS.iter().chain(switches).map(|argument| (*argument).to_owned()).collect();
    arguments.push(format!("--user-data-dir={}", profile.display()));
    let browser = program("CHROMIUM", &["chromium", "chromium-browser", "google-chrome"]);
    let capabilities = json!({
        "goog:chromeOptions": {
            "args": arguments, "binary": browser, "excludeSwitches": excluded_switches, "prefs": preferences,
        },
        "goog:loggingPrefs": { "browser": "ALL" },
        // An unexpected dialog stays, so that the test meets it.
        "unhandledPromptBehavior": "ignore",
    });
    capabilities.as_object().expect("written as an object").clone()
}

/// The program that a variable names, or the first of some names on PATH.
fn program(variable: &str, names: &[&str]) -> PathBuf {
    let on_path = |name: &&str| {
        let path = std::env::var_os("PATH").unwrap_or_default();
        std::env::split_paths(&path).map(|directory| directory.join(exe(name))).find(|path| path.is_file())
    };
    let suite = if variable.starts_with("CHROM") { "" } else { " firefox" };
    let named = std::env::var_os(variable).map(PathBuf::from);
    named
        .or_else(|| names.iter().find_map(on_path))
        .unwrap_or_else(|| panic!("there is no {} on PATH. `cargo xtask test{suite}` installs it", names[0]))
}

/// Fails at once if this file of the page has not been built, instead of waiting for an element that never appears.
/// Release builds embed the page.
pub fn require_page(file: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dist").join(file);
    let is_embedded = !crate::wordraft_binary().ends_with(exe("debug/wordraft"));
    assert!(is_embedded || path.exists(), "dist/{file} is missing. `cargo xtask page` builds it");
}

/// `ChromeDriver was started successfully on port 39813.`
fn driver_port(line: &str) -> Option<u16> {
    line.split_once("started successfully on port ")?.1.trim_end_matches('.').parse().ok()
}

/// One command of the DevTools protocol, such as `Page.crash`.
#[derive(Debug)]
struct DevTools {
    method: String,
    parameters: Value,
}

impl WebDriverCompatibleCommand for DevTools {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, ParseError> {
        in_session(base, session, "goog/cdp/execute")
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(json!({ "cmd": self.method, "params": self.parameters }).to_string()))
    }
}

/// The command that fetches new console messages.
#[derive(Debug)]
struct BrowserLog;

impl WebDriverCompatibleCommand for BrowserLog {
    fn endpoint(&self, base: &Url, session: Option<&str>) -> Result<Url, ParseError> {
        in_session(base, session, "se/log")
    }

    fn method_and_body(&self, _: &Url) -> (Method, Option<String>) {
        (Method::POST, Some(json!({ "type": "browser" }).to_string()))
    }
}

fn in_session(base: &Url, session: Option<&str>, command: &str) -> Result<Url, ParseError> {
    base.join(&format!("session/{}/{command}", session.unwrap_or_default()))
}
