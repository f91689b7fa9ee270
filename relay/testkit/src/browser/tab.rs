//! Drives and inspects one browser tab.

use super::Session;
use crate::screenshots;
use crate::wait::{TIMEOUT, until};
use fantoccini::Locator;
use fantoccini::elements::Element;
use fantoccini::error::CmdError;
use fantoccini::wd::WindowHandle;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The default window size.
const WIDTH: u32 = 1280;
const HEIGHT: u32 = 900;

/// The variable with the path of `axe.min.js`.
const AXE: &str = "AXE";

pub struct Tab {
    session: Arc<Session>,
    window: WindowHandle,
}

/// An emulated screen.
#[derive(Clone, Copy, Debug)]
pub enum Screen {
    Desktop,
    Phone,
}

#[derive(Clone, Copy, Debug)]
pub enum Scheme {
    Light,
    Dark,
}

impl Tab {
    pub(super) fn new(session: Arc<Session>, window: WindowHandle) -> Tab {
        Tab { session, window }
    }

    /// Runs the body of a function and returns its value; a promise is awaited.
    pub async fn run(&self, script: &str) -> Value {
        self.run_with(script, Vec::new()).await
    }

    /// Like [`Tab::run`], passing `arguments` to the script.
    pub async fn run_with(&self, script: &str, arguments: Vec<Value>) -> Value {
        self.try_run(script, arguments).await.unwrap_or_else(|error| panic!("{script}: {error}"))
    }

    pub async fn try_run(&self, script: &str, arguments: Vec<Value>) -> Result<Value, CmdError> {
        self.session.at(&self.window).await?.execute(script, arguments).await
    }

    /// Waits until an expression is true. On a timeout, panics with the page's text.
    pub async fn until(&self, expression: &str, time_max: Duration) {
        let script = format!("return Boolean({expression}) || document.body.innerText");
        until(expression, time_max, async || match self.try_run(&script, Vec::new()).await {
            Ok(Value::Bool(true)) => Ok(()),
            other => Err(format!("{other:?}")),
        })
        .await;
    }

    /// Waits until the page's own node is a member of its cluster. Returns its id.
    pub async fn joined(&self) -> String {
        self.until("document.querySelector('#connection[data-role]:not([data-role=joining])')", TIMEOUT)
            .await;
        let node = self.run("return document.querySelector('#connection').dataset.node").await;
        node.as_str().expect("an id is a text").to_owned()
    }

    /// Opens the view *Cluster* and returns to *Texts*. The hidden view stays up to date, so scripts can read it.
    pub async fn load_cluster_view(&self) {
        self.element("#to-cluster").await;
        self.run("document.querySelector('#to-cluster').click()").await;
        self.element("#members").await;
        self.run("document.querySelector('#to-texts').click()").await;
    }

    /// Clicks *Leave* in the menu.
    pub async fn leave(&self) {
        self.click("#menu summary").await;
        self.click("#stop").await;
    }

    /// Clicks a control that saves a file, and returns the file's bytes.
    pub async fn download(&self, selector: &str) -> Vec<u8> {
        self.run(
            "window.saved = null;
             HTMLAnchorElement.prototype.click = function () { window.saved = window.blobs[this.href]; };
             window.made ??= URL.createObjectURL;
             URL.createObjectURL = (blob) => { const url = made.call(URL, blob); (window.blobs ??= {})[url] = blob; return url; };",
        )
        .await;
        self.click(selector).await;
        self.until("window.saved", TIMEOUT).await;
        let read = "return new Promise((done) => {
            const reader = new FileReader();
            reader.onload = () => done(reader.result.split(',')[1]);
            reader.readAsDataURL(window.saved);
        })";
        let encoded = self.run(read).await;
        data_encoding::BASE64
            .decode(encoded.as_str().expect("a text").as_bytes())
            .expect("browsers write valid Base64")
    }

    /// Saves a file from the export menu. `label` is such as `PNG: word cloud`.
    pub async fn export(&self, label: &str) -> Vec<u8> {
        self.click("#export summary").await;
        let file = self.download(&format!("#export [aria-label='{label}']")).await;
        self.click("#export summary").await;
        file
    }

    /// The visible text of the first match of `selector`.
    pub async fn text(&self, selector: &str) -> String {
        let element = self.element(selector).await;
        element.text().await.unwrap_or_else(|error| panic!("{selector} has no text: {error}"))
    }

    /// WebDriver clicks at the position where it last saw the element, which may have moved since, as members join or answers
    /// arrive. A click that lands elsewhere is therefore stopped before the page sees it, and repeated.
    pub async fn click(&self, selector: &str) {
        const GUARD: &str = "const wanted = arguments[0];
            window.clickGuard?.abort();
            Object.assign(window, { clickGuard: new AbortController(), clickMissed: false });
            addEventListener('click', (click) => {
                window.clickGuard.abort();
                window.clickMissed = click.isTrusted && !wanted.contains(click.target);
                if (window.clickMissed) { click.preventDefault(); click.stopImmediatePropagation(); }
            }, { capture: true, signal: window.clickGuard.signal });";
        self.unfold(selector).await;
        until(&format!("a click on {selector}"), TIMEOUT, async || {
            let element = self.element(selector).await;
            self.try_run(GUARD, vec![json!(element)]).await.map_err(|error| error.to_string())?;
            element.click().await.map_err(|error| error.to_string())?;
            // The click may have closed the page.
            match self.try_run("window.clickGuard?.abort(); return window.clickMissed", Vec::new()).await {
                Ok(Value::Bool(true)) => Err("the element moved".to_owned()),
                _ => Ok(()),
            }
        })
        .await;
    }

    /// Opens the menus and folded sections around an element, as its user would.
    async fn unfold(&self, selector: &str) {
        const UNFOLD: &str = "const folded = [];
            for (let inner = arguments[0]; inner.parentElement; inner = inner.parentElement) {
                if (inner.parentElement.matches('details:not([open])') && !inner.matches('summary')) folded.unshift(inner.parentElement);
            }
            folded.forEach((details) => details.firstElementChild.click());";
        let element = self.element(selector).await;
        // It may have been rendered again, and the click says if it is out of reach.
        let _stale = self.try_run(UNFOLD, vec![json!(element)]).await;
    }

    /// Opens the filter's menu for a field.
    pub async fn open_filter(&self, field: &str) {
        self.click("#more-filters > summary").await;
        self.click(&format!("#more-filters [data-field='{field}']")).await;
        self.element(&format!("#filter-{field}[open]")).await;
    }

    pub async fn type_into(&self, selector: &str, text: &str) {
        self.unfold(selector).await;
        let element = self.element(selector).await;
        element.send_keys(text).await.unwrap_or_else(|error| panic!("{selector} takes no keys: {error}"));
    }

    /// Chooses files in an `<input type="file">`, seen or not.
    pub async fn choose_files(&self, selector: &str, files: &[&Path]) {
        let paths: Vec<String> = files.iter().map(|file| file.display().to_string()).collect();
        self.type_into(selector, &paths.join("\n")).await;
    }

    /// Drops files onto an element, as if dragged from a file manager.
    pub async fn drop_files(&self, target: &str, files: &[&Path]) {
        // With autocomplete, Chromium may save the files' names in its profile, which a real drop does not cause.
        // The input stays outside the body, which the application empties when it starts.
        self.run(
            "const hand = document.documentElement.appendChild(document.createElement('input'));
             Object.assign(hand, { id: 'hand', type: 'file', multiple: true, autocomplete: 'off' });",
        )
        .await;
        self.choose_files("#hand", files).await;
        let script = "const target = document.querySelector(arguments[0]);
            const hand = document.querySelector('#hand');
            const data = new DataTransfer();
            for (const file of hand.files) data.items.add(file);
            hand.remove();
            for (const type of ['dragenter', 'dragover', 'drop'])
                target.dispatchEvent(new DragEvent(type, { dataTransfer: data, bubbles: true, cancelable: true }));";
        self.run_with(script, vec![json!(target)]).await;
    }

    /// Waits for an element to appear.
    pub async fn element(&self, selector: &str) -> Element {
        until(selector, TIMEOUT, async || {
            let client = self.session.at(&self.window).await?;
            client.find(Locator::Css(selector)).await
        })
        .await
    }

    /// Waits for an element in the page's first frame, which may be of another origin, and returns its text.
    pub async fn text_in_frame(&self, selector: &str) -> String {
        until(selector, TIMEOUT, async || {
            let client = self.session.at(&self.window).await?;
            client.enter_frame(0).await?;
            client.find(Locator::Css(selector)).await?.text().await
        })
        .await
    }

    pub async fn goto(&self, url: &str) {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        client.goto(url).await.unwrap_or_else(|error| panic!("{url} does not open: {error}"));
    }

    pub async fn reload(&self) {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        client.refresh().await.expect("a page can be loaded again");
    }

    pub async fn back(&self) {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        client.back().await.expect("there is a page before this one");
    }

    pub async fn close(self) {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        client.close_window().await.expect("a tab can be closed");
    }

    /// Ends its renderer at once, as when memory runs out: no handler of the page runs.
    pub async fn crash(self) {
        // A crashed renderer cannot reply, so an error is expected.
        let crash = self.session.dev_tools(&self.window, "Page.crash", json!({}));
        let _ = tokio::time::timeout(Duration::from_secs(5), crash).await;
        if let Ok(client) = self.session.at(&self.window).await {
            let _ = client.close_window().await;
        }
    }

    /// Puts its window out of sight, or back. Without [`super::Browser::start_throttled`] the page notices nothing but
    /// the change of its visibility.
    pub async fn set_hidden(&self, hidden: bool) {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        let moved =
            if hidden { client.minimize_window().await } else { client.set_window_size(WIDTH, HEIGHT).await };
        moved.expect("a window can be minimised and restored");
    }

    /// Freezes the page and its workers as Chromium does with tabs that were hidden for long, or thaws them.
    pub async fn set_frozen(&self, frozen: bool) {
        let state = if frozen { "frozen" } else { "active" };
        self.dev_tools("Page.setWebLifecycleState", json!({ "state": state })).await;
    }

    pub async fn set_scheme(&self, scheme: Scheme) {
        let value = match scheme {
            Scheme::Light => "light",
            Scheme::Dark => "dark",
        };
        let features = json!([{ "name": "prefers-color-scheme", "value": value }]);
        self.dev_tools("Emulation.setEmulatedMedia", json!({ "features": features })).await;
    }

    pub async fn set_screen(&self, screen: Screen) {
        let (width, height, scale, mobile) = match screen {
            Screen::Desktop => (WIDTH, HEIGHT, 1, false),
            Screen::Phone => (360, 780, 2, true),
        };
        let metrics =
            json!({ "width": width, "height": height, "deviceScaleFactor": scale, "mobile": mobile });
        self.dev_tools("Emulation.setDeviceMetricsOverride", metrics).await;
    }

    /// The accessibility violations that axe-core finds on the page.
    pub async fn barriers(&self) -> Vec<String> {
        let path = std::env::var(AXE).expect("AXE names axe.min.js: `cargo xtask test browser` sets it");
        let axe = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{AXE}={path}: {error}"));
        let script = format!(
            "{axe};
            const told = ({{ id, nodes }}) => nodes.map((node) => `${{id}}: ${{node.html}} ${{node.failureSummary}}`);
            const tags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
            return axe.run({{ runOnly: tags }}).then(({{ violations }}) => violations.flatMap(told));"
        );
        serde_json::from_value(self.run(&script).await).expect("a list of texts")
    }

    /// Checks accessibility in both themes and on both screens, and saves screenshots. Without `AXE`, it only saves one.
    pub async fn has_no_barriers(&self, state: &str) {
        if std::env::var_os(AXE).is_none() {
            self.screenshot(state).await;
            return;
        }
        let mut found = Vec::new();
        for screen in [Screen::Phone, Screen::Desktop] {
            self.set_screen(screen).await;
            for scheme in [Scheme::Dark, Scheme::Light] {
                self.set_scheme(scheme).await;
                let barriers = self.barriers().await.into_iter();
                found.extend(barriers.map(|barrier| format!("{screen:?} {scheme:?}: {barrier}")));
                self.screenshot(&format!("{state}-{screen:?}-{scheme:?}").to_lowercase()).await;
            }
            let is_wide = "return document.documentElement.scrollWidth > innerWidth";
            assert_eq!(self.run(is_wide).await, false, "{state} is wider than a {screen:?}");
        }
        assert!(found.is_empty(), "{state}\n{}", found.join("\n"));
    }

    /// While this is on, timers of a second or more that the page starts do not fire, so that what is shown only briefly
    /// stays. Workers are not affected.
    pub async fn hold_timers(&self, is_held: bool) {
        // Timeouts and intervals share their ids, so the page can cancel a timeout that has become an interval.
        let script = "if (window.holdsTimers === undefined) {
                const [timeout, interval] = [setTimeout, setInterval];
                window.setInterval = (run, ms) => interval(() => (ms >= 1000 && holdsTimers) || run(), ms);
                window.setTimeout = (run, ms, ...rest) => {
                    if (!(ms >= 1000)) return timeout(run, ms, ...rest);
                    const id = setInterval(() => { clearInterval(id); run(...rest); }, ms);
                    return id;
                };
            }
            window.holdsTimers = arguments[0];";
        self.run_with(script, vec![json!(is_held)]).await;
    }

    /// Selects an option of a `<select>`.
    pub async fn choose(&self, selector: &str, value: &str) {
        // One script finds the menu and changes it, since a newer answer can replace it at any time.
        let script = "const select = document.querySelector(arguments[0]);
            select.value = arguments[1];
            select.dispatchEvent(new Event('change', { bubbles: true }));";
        until(&format!("a choice in {selector}"), TIMEOUT, async || {
            self.try_run(script, vec![json!(selector), json!(value)]).await.map_err(|error| error.to_string())
        })
        .await;
    }

    /// Any command of the DevTools protocol.
    pub async fn dev_tools(&self, method: &str, parameters: Value) -> Value {
        let answer = self.session.dev_tools(&self.window, method, parameters).await;
        answer.unwrap_or_else(|error| panic!("{method}: {error}"))
    }

    /// Saves `target/screenshots/NAME.png`.
    pub async fn screenshot(&self, name: &str) -> PathBuf {
        let client = self.session.at(&self.window).await.expect("the tab is open");
        let png = client.screenshot().await.expect("chromedriver takes screenshots");
        let path = screenshots().join(format!("{name}.png"));
        std::fs::create_dir_all(screenshots()).expect("target can be written");
        std::fs::write(&path, png).expect("target can be written");
        path
    }
}
