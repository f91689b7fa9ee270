//! Tabs and servers in one cluster, as people use them: real Chromium, real processes, real texts.

use serde_json::Value;
use std::path::Path;
use std::time::Instant;
use testkit::browser::{Scheme, Screen};
use testkit::cluster::{TIMEOUT, members};
use testkit::{Browser, Cluster, Gate, Hold, Tab, TestNode, TestRelay, Text, until};
use words::Mode;
use words::sample::{Sample, SampleOptions};

const THREE_VOTERS: &str = "document.querySelector('#cluster-sentence')?.dataset.voters == 3";

/// A tab that has become a member, and its node's id and name.
struct Member {
    tab: Tab,
    node: String,
    name: String,
}

impl Member {
    async fn join(browser: &Browser, link: &str) -> Member {
        Member::of(browser.open(link).await).await
    }

    async fn of(tab: Tab) -> Member {
        let node = tab.joined().await;
        tab.load_cluster_view().await;
        let name = tab.run("return document.querySelector('#my-name').textContent").await;
        let name = name.as_str().expect("a name is a text").to_owned();
        Member { tab, node, name }
    }

    /// The job on show, once there is one in that state.
    async fn job(&self, state: &str) -> String {
        let selector = format!("#job[data-state={state}]");
        self.tab.until(&format!("document.querySelector('{selector}')"), TIMEOUT).await;
        let job = self.tab.run("return document.querySelector('#job').dataset.job").await;
        job.as_str().expect("an id is a text").to_owned()
    }

    async fn drop_text(&self, text: &Text) {
        self.drop_texts(&[text]).await;
    }

    async fn drop_texts(&self, texts: &[&Text]) {
        let paths: Vec<&Path> = texts.iter().map(|text| text.path()).collect();
        self.tab.drop_files("#drop", &paths).await;
    }

    async fn leader(&self) -> Value {
        self.tab.run("return document.querySelector('#members [data-role=leader]')?.dataset.node").await
    }

    /// The page's totals are the text's.
    async fn assert_shows(&self, job: &str, text: &Text) {
        let shown = format!("document.querySelector('#job[data-job=\"{job}\"][data-state=done]')");
        self.tab.until(&shown, TIMEOUT).await;
        for (id, expected) in [("words", text.total), ("unique", text.unique()), ("lines", text.lines)] {
            let number = self.tab.text(&format!("#total-{id}")).await.replace(',', "");
            assert_eq!(number, expected.to_string(), "{id} on the page of {}", self.name);
        }
    }

    async fn assert_tells_its_share(&self, result: &Value) {
        let has_worked = result["workers"].as_array().unwrap().iter().any(|share| share["node"] == self.node);
        let expected = if has_worked { "This tab did" } else { "This tab had no part" };
        let says_so = format!("document.querySelector('#standing').textContent.includes('{expected}')");
        self.tab.until(&says_so, TIMEOUT).await;
    }

    async fn assert_shows_slow_count(&self, job: &str, total: u64) {
        self.tab.load_cluster_view().await;
        let title = format!("document.querySelector('#parts[data-job=\"{job}\"][data-state=done] h3')");
        self.tab
            .until(&format!("{title}?.textContent.includes(' {} words')", thousands(total)), TIMEOUT)
            .await;
    }

    /// The complete table as a person gets it, by the button under the result.
    async fn downloaded_csv(&self) -> String {
        let file =
            String::from_utf8(self.tab.export("CSV: the whole count").await).expect("CSV files are UTF-8");
        // What it has for spreadsheets aside: a mark, other line ends, and how often in a million.
        let rows = file.trim_start_matches('\u{feff}').lines();
        let but_last = |row: &str| row.rsplit_once(',').expect("three columns").0.to_owned() + "\n";
        rows.map(but_last).collect()
    }
}

async fn members_in(browser: &Browser, link: &str, tabs: usize) -> Vec<Member> {
    let mut members = Vec::new();
    for _ in 0..tabs {
        members.push(Member::join(browser, link).await);
    }
    members
}

/// Tabs that are opened through this gate cannot load their counting workers, so a count stays running until it opens.
async fn gate_for_counts(relay: &TestRelay) -> Gate {
    let gate = Gate::start(relay.port()).await;
    gate.hold(Hold::Requests("GET /counter"));
    gate
}

/// How many bytes of a result were counted by members of a kind.
fn bytes_by(result: &Value, kind: &str) -> u64 {
    let workers = result["workers"].as_array().expect("a list");
    workers.iter().filter(|worker| worker["kind"] == kind).filter_map(|worker| worker["bytes"].as_u64()).sum()
}

async fn assert_no_errors(browser: &Browser) {
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "errors in the console: {errors:#?}");
}

/// `1234567` as `1,234,567`.
fn thousands(number: u64) -> String {
    let digits = number.to_string();
    let groups: Vec<&str> =
        digits.as_bytes().rchunks(3).rev().map(|group| str::from_utf8(group).unwrap()).collect();
    groups.join(",")
}

async fn take_pictures(tab: &Tab, name: &str) {
    for (scheme, scheme_name) in [(Scheme::Light, "light"), (Scheme::Dark, "dark")] {
        tab.set_scheme(scheme).await;
        for (screen, screen_name) in [(Screen::Desktop, "wide"), (Screen::Phone, "phone")] {
            tab.set_screen(screen).await;
            tab.screenshot(&format!("{name}-{scheme_name}-{screen_name}")).await;
        }
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn tabs_and_servers_count_a_text_together() {
    let relay = TestRelay::start(3).await;
    let _server = TestNode::start(&relay.link(), "Outpost");
    let cluster = relay.cluster();
    cluster.see_member("Outpost").await;
    let browser = Browser::start().await;
    let tabs = members_in(&browser, &relay.link(), 3).await;
    // Four servers anchor the quorum, so all three tabs may vote.
    let view = cluster.see_voters(7).await;
    assert!(tabs.iter().all(|tab| members(&view).iter().any(|member| member["node"] == tab.node)));

    cluster.make_leader(&tabs[0].node).await;
    let text = Text::generate(50_000_000, 1);
    tabs[1].drop_text(&text).await;
    let job = tabs[1].job("done").await;
    let result = cluster.assert_exact(&job, &text).await;
    assert!(bytes_by(&result, "tab") > 0 && bytes_by(&result, "server") > 0, "{}", result["workers"]);
    for tab in &tabs {
        tab.assert_shows(&job, &text).await;
        tab.assert_tells_its_share(&result).await;
    }
    assert!(tabs[2].downloaded_csv().await == text.csv(), "the file that the page offers");
    take_pictures(&tabs[1].tab, "cluster").await;

    let csv = text.csv();
    let (word, count) = csv.lines().nth(1).and_then(|line| line.split_once(',')).expect("a word");
    tabs[1].tab.type_into("#find", word).await;
    tabs[1]
        .tab
        .until(
            &format!("document.querySelector('#most-frequent tbody th')?.textContent == '{word}'"),
            TIMEOUT,
        )
        .await;
    let first = "const row = document.querySelector('#most-frequent tbody tr'); return [row.cells[0].textContent, row.cells[1].textContent]";
    assert_eq!(tabs[1].tab.run(first).await, serde_json::json!([word, thousands(count.parse().unwrap())]));

    let several = [Text::generate(300_000, 2), Text::generate(200_000, 3), Text::generate(1000, 4)];
    tabs[1].drop_texts(&several.each_ref()).await;
    tabs[1].tab.until("document.querySelector('#per-document')", TIMEOUT).await;
    let column = "return Array.from(document.querySelectorAll('#per-document td:nth-child(2)'), (td) => td.textContent)";
    let expected = several.each_ref().map(|text| thousands(text.total));
    assert_eq!(tabs[1].tab.run(column).await, serde_json::json!(expected));
    tabs[1].tab.set_screen(Screen::Desktop).await;
    tabs[1].tab.click("#per-document summary").await;
    tabs[1].tab.run("document.querySelector('#per-document').scrollIntoView({ block: 'center' })").await;
    tabs[1].tab.screenshot("several-texts").await;

    tabs[2].tab.leave().await;
    tabs[2].tab.until("document.querySelector('.notice')", TIMEOUT).await;
    tabs[2].tab.screenshot("stopped").await;
    cluster
        .see("the stopped tab gone", |view| {
            members(view).iter().all(|member| member["node"] != tabs[2].node || member["online"] == false)
        })
        .await;
    assert_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn every_tab_counts_a_part_of_a_novel_and_the_page_says_so() {
    let relay = TestRelay::start(3).await;
    let cluster = relay.cluster();
    let browser = Browser::start().await;
    let mut tabs = members_in(&browser, &relay.link(), 3).await;
    let shown_job = "return document.querySelector('#job[data-state=done]')?.dataset.job";
    let finished_after = async |tab: &Tab, earlier: &Value| {
        let is_new = |job: &Value| job.is_string() && job != earlier;
        until("the next count", TIMEOUT, async || Some(tab.run(shown_job).await).filter(is_new).ok_or(()))
            .await
    };

    // A server repeats the part of a tab that is late, as on a busy machine.
    let mut job = Value::Null;
    let mut line = String::new();
    for seed in 0..10 {
        let novel = Text::generate(700_000, seed);
        tabs[0].drop_text(&novel).await;
        job = finished_after(&tabs[0].tab, &job).await;
        cluster.assert_exact(job.as_str().unwrap(), &novel).await;
        line = tabs[0].tab.text("#job #work summary").await;
        if line.contains(" 3 tabs") {
            break;
        }
    }
    assert!(line.starts_with("Counted by ") && line.contains(" 3 tabs"), "{line}");

    tabs[0].tab.click("#job #work summary").await;
    let names = "return Array.from(document.querySelectorAll('#job #workers [data-kind=tab] bdi'), (it) => it.textContent)";
    let names = tabs[0].tab.run(names).await;
    assert!(tabs.iter().all(|tab| names.as_array().unwrap().contains(&tab.name.as_str().into())), "{names}");
    tabs[0].tab.run("document.querySelector('#job #work').scrollIntoView({ block: 'center' })").await;
    take_pictures(&tabs[0].tab, "counted-by").await;

    let novel = Text::generate(700_000, 10);
    let leaving = tabs.pop().unwrap();
    tabs[0].drop_text(&novel).await;
    leaving.tab.close().await;
    let job = finished_after(&tabs[0].tab, &job).await;
    cluster.assert_exact(job.as_str().unwrap(), &novel).await;
    tabs[0].assert_shows(job.as_str().unwrap(), &novel).await;
    assert_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_count_finishes_with_all_tabs_hidden() {
    let relay = TestRelay::start(0).await;
    let (gate, browser) = (gate_for_counts(&relay).await, Browser::start_throttled().await);
    let tabs = members_in(&browser, &gate.link(), 3).await;
    tabs[0].tab.until(THREE_VOTERS, TIMEOUT).await;
    let text = Text::generate(20_000_000, 5);
    tabs[0].drop_text(&text).await;
    let job = tabs[0].job("running").await;
    for tab in &tabs {
        tab.tab.set_hidden(true).await;
        tab.tab.until("document.visibilityState === 'hidden'", TIMEOUT).await;
    }
    gate.reached().await;
    gate.open();
    for tab in &tabs {
        tab.assert_shows(&job, &text).await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn tabs_alone_survive_their_leader_and_find_everything_again() {
    let relay = TestRelay::start(0).await;
    let (gate, browser) = (gate_for_counts(&relay).await, Browser::start().await);
    let mut tabs = members_in(&browser, &gate.link(), 3).await;
    tabs[0].tab.until(THREE_VOTERS, TIMEOUT).await;
    let text = Text::generate(5_000_000, 2);
    tabs[1].drop_text(&text).await;
    let job = tabs[1].job("running").await;
    gate.reached().await;
    let at = until("a tab that leads", TIMEOUT, async || {
        let leader = tabs[1].leader().await;
        tabs.iter().position(|tab| leader == tab.node).ok_or(leader)
    });
    let at = at.await;
    let lost = tabs.remove(at);
    lost.tab.close().await;
    gate.open();
    for tab in &tabs {
        tab.assert_shows(&job, &text).await;
        assert_ne!(tab.leader().await, lost.node, "another tab leads");
    }
    assert!(tabs[1].downloaded_csv().await == text.csv(), "the table after the loss of the leader");

    for tab in tabs {
        tab.tab.close().await;
    }
    for tab in members_in(&browser, &gate.link(), 3).await {
        tab.assert_shows(&job, &text).await;
        tab.tab.element("#documents .name").await;
        assert!(tab.downloaded_csv().await == text.csv(), "the table after all tabs were closed");
    }
    assert_no_errors(&browser).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_leading_tab_that_is_about_to_go_hands_over() {
    let relay = TestRelay::start(3).await;
    let cluster = relay.cluster();
    let browser = Browser::start().await;
    let tab = Member::join(&browser, &relay.link()).await;
    let other = Member::join(&browser, &relay.link()).await;
    cluster.see_voters(5).await;
    // It is visible, connected and well: nothing but its own word takes leadership from it.
    for [goes, is_back] in [
        [
            "window.dispatchEvent(new PageTransitionEvent('pagehide', { persisted: true }))",
            "window.dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))",
        ],
        ["document.dispatchEvent(new Event('freeze'))", "document.dispatchEvent(new Event('resume'))"],
    ] {
        cluster.make_leader(&tab.node).await;
        tab.tab.run(goes).await;
        cluster.see("a server to lead", |view| leader_kind(view) == Some("server")).await;
        tab.tab.run(is_back).await;
    }
    cluster.make_leader(&tab.node).await;
    tab.tab.leave().await;
    cluster.see("a server to lead", |view| leader_kind(view) == Some("server")).await;
    tab.tab.until("document.querySelector('.notice')", TIMEOUT).await;

    cluster.make_leader(&other.node).await;
    let closed = Instant::now();
    other.tab.close().await;
    cluster.see("another leader", |view| leader_kind(view) == Some("server")).await;
    println!("a leading tab was closed, and a server leads after {:?}", closed.elapsed());
}

fn leader_kind(view: &Value) -> Option<&str> {
    members(view).iter().find(|member| member["role"] == "leader")?["kind"].as_str()
}

/// When each of these was first there.
const NOTE_TIMES: &str = "
    window.times = {};
    new MutationObserver(() => {
        for (const selector of ['#members .gone', '#trouble'])
            if (document.querySelector(selector)) times[selector] ??= performance.now();
    }).observe(document, { subtree: true, childList: true, attributes: true });";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_lost_majority_is_explained_to_the_remaining_tabs() {
    let relay = TestRelay::start(0).await;
    let browser = Browser::start().await;
    let mut tabs = members_in(&browser, &relay.link(), 3).await;
    tabs[0].tab.until(THREE_VOTERS, TIMEOUT).await;
    let gone: Vec<String> = tabs.iter().skip(1).map(|tab| tab.name.clone()).collect();
    let top = "return document.querySelector('main').getBoundingClientRect().top";
    let top_before = tabs[0].tab.run(top).await;
    tabs[0].tab.run(NOTE_TIMES).await;
    for tab in tabs.drain(1..) {
        tab.tab.close().await;
    }
    let left = &tabs[0];
    left.tab.until("document.querySelector('#trouble[data-code=NoMajority]')", TIMEOUT).await;
    let waited_ms = left.tab.run("return times['#trouble'] - times['#members .gone']").await;
    assert!(waited_ms.as_f64() >= Some(2900.0), "a healthy cluster needs less time: {waited_ms}");
    assert_eq!(left.tab.run(top).await, top_before, "a warning does not move the page");
    let (trouble, remedy) = (left.tab.text("#trouble strong").await, left.tab.text("#remedy").await);
    assert!(trouble.starts_with("Only 1 of 3 voters is online, and 2 are needed."), "{trouble}");
    assert!(gone.iter().all(|name| remedy.contains(name)), "{remedy}");
    left.tab.click("#to-cluster").await;
    assert_eq!(left.tab.text(".lead h2").await, "Waiting for 1 more member");
    left.tab.has_no_barriers("majority-lost").await;
    let other_device = Browser::start().await;
    let newcomer = other_device.open(&relay.link()).await;
    let is_named =
        |name: &String| format!("document.querySelector('#trouble')?.innerText.includes('{name}')");
    newcomer.until(&gone.iter().map(is_named).collect::<Vec<_>>().join(" && "), TIMEOUT).await;
    newcomer.close().await;
    // A new tab takes up what a closed one left, so it is that voter again.
    let returned = Member::join(&browser, &relay.link()).await;
    assert_eq!(Some(&returned.name), gone.last());
    left.tab.until("!document.querySelector('#trouble')", TIMEOUT).await;

    returned.tab.close().await;
    left.tab.click("#new-room").await;
    left.tab.until("!location.pathname.includes('/lobby')", TIMEOUT).await;
    left.tab.joined().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_job_outlives_the_relay() {
    let mut relay = TestRelay::start(3).await;
    let cluster = relay.cluster();
    let _server = TestNode::start(&relay.link(), "Outpost");
    cluster.see_member("Outpost").await;
    let browser = Browser::start().await;
    let tabs = members_in(&browser, &relay.link(), 2).await;
    let job = running_count(&cluster, &tabs[0]).await;
    relay.kill();
    tabs[0].tab.until("document.querySelector('#connection.waiting')", TIMEOUT).await;
    tabs[0].tab.screenshot("relay-gone").await;
    relay.restart().await;
    let total = assert_sample_is_exact(&cluster, &job).await;
    for tab in &tabs {
        tab.tab.until("document.querySelector('#connection.good')", TIMEOUT).await;
        cluster.see_member(&tab.name).await;
        tab.assert_shows_slow_count(&job, total).await;
    }
    cluster.see_member("Outpost").await;
}

/// Rounds of [`joining_and_leaving_tabs_do_not_disturb_the_others`]; `ROUNDS=20` shows more than CI has time for.
fn rounds() -> u64 {
    std::env::var("ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(3)
}

/// In the middle of each count, its leader is killed, a tab is closed, another is loaded again, and a node joins.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn joining_and_leaving_tabs_do_not_disturb_the_others() {
    let relay = TestRelay::start(3).await;
    let cluster = relay.cluster();
    println!("the cluster can be watched at {}", relay.link());
    let mut server = TestNode::start(&relay.link(), "Outpost");
    let browser = Browser::start().await;
    let mut tabs = members_in(&browser, &relay.link(), 3).await;
    for round in 1..=rounds() {
        let leader = cluster.see_member("Outpost").await;
        cluster.make_leader(&leader).await;
        let job = running_count(&cluster, &tabs[0]).await;

        server.kill();
        let closed = tabs.pop().expect("three tabs");
        closed.tab.close().await;
        tabs[1].tab.reload().await;
        let mut joined = TestNode::start(&relay.link(), &format!("Helper {round}"));
        let after = cluster.job(&job).await.map(|job| job["state"].clone());
        let total = assert_sample_is_exact(&cluster, &job).await;
        for tab in &tabs {
            tab.assert_shows_slow_count(&job, total).await;
        }
        println!("round {round}: exact, disturbed while {after:?}");

        joined.stop().await;
        server.restart();
        tabs.push(Member::join(&browser, &relay.link()).await);
    }
    assert_no_errors(&browser).await;
}

/// Starts a slow count, since servers cannot be held at a gate. The page stores its sample again, so that no result is cached.
async fn running_count(cluster: &Cluster, member: &Member) -> String {
    let room = cluster.room();
    let jobs = room.get("jobs").await.expect("an answer").ok().json();
    let earlier = jobs["jobs"].as_array().expect("a list").iter().flat_map(|job| job["documents"].as_array());
    for id in earlier.flatten().filter_map(|id| id.as_str()) {
        room.delete(&format!("documents/{id}")).await.expect("an answer");
    }

    let button = "document.querySelector('#slow-count:not([data-document]):enabled')";
    member.tab.until(button, TIMEOUT).await;
    member.tab.run(&format!("{button}.click()")).await;
    member.tab.until("document.querySelector('#parts[data-state=running]')", TIMEOUT).await;
    let job = member.tab.run("return document.querySelector('#parts').dataset.job").await;
    job.as_str().expect("an id is a text").to_owned()
}

/// Waits for a slow count, and compares it with a count of the sample by one thread. Returns the number of words.
async fn assert_sample_is_exact(cluster: &Cluster, job: &str) -> u64 {
    let bytes = node::state_machine::Document::SAMPLE_BYTES;
    let mut text = Vec::new();
    Sample::new(SampleOptions { bytes, ..SampleOptions::default() }).fill(&mut text, bytes as usize);
    let expected = words::count_all(Mode::default(), [text]).expect("the sample can be counted");

    let result = cluster.result(job).await;
    let totals = expected.totals();
    for (key, expected) in
        [("total", totals.total), ("unique", totals.unique), ("bytes", bytes), ("lines", totals.lines)]
    {
        assert_eq!(result[key], expected, "{key}: {result}");
    }
    let counted = result["workers"].as_array().expect("a list").iter().map(|worker| worker["bytes"].as_u64());
    assert_eq!(counted.sum::<Option<u64>>(), Some(bytes), "each byte is counted once");

    let path = format!("jobs/{job}/words?format=csv&raw=true");
    let csv = until("the complete table", TIMEOUT, async || {
        let answer = cluster.room().get(&path).await.map_err(|error| error.to_string())?;
        if answer.status == 200 { Ok(answer.text()) } else { Err(answer.text()) }
    });
    let csv = csv.await;
    let rows = csv.lines().skip(1).filter_map(|row| row.rsplit_once(','));
    let mut found: Vec<_> = rows
        .map(|(word, count)| (word.trim_matches('"').as_bytes().to_vec(), count.parse().unwrap()))
        .collect();
    found.sort();
    assert!(expected.iter().eq(found), "the table differs from the reference");
    totals.total
}
