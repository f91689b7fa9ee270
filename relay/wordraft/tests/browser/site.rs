//! The page from a plain static host, in a subfolder: its tabs form a cluster, answer by themselves, and work offline.

use crate::lab::shows;
use base::rng::Rng;
use node::program::Level;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Process, Tab, TestRelay, Text, wordraft};

const FOLDER: &str = "some/where";

const PDF: &str = "%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 600 800]/Contents 4 0 R
  /Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>>> endobj
4 0 obj <</Length 59>> stream
BT /F 12 Tf 50 700 Td (The ferry sailed in the night) Tj ET
endstream endobj
trailer <</Root 1 0 R>>";

/// `python3 -m http.server`, with a copy of the site.
struct Host {
    root: TempDir,
    port: u16,
    process: Process,
}

impl Host {
    async fn start() -> Host {
        let site = testkit::site();
        assert!(site.join("index.html").is_file(), "`cargo xtask site` builds the site");
        let root = tempfile::tempdir().unwrap();
        let copy = root.path().join(FOLDER);
        fs::create_dir_all(copy.parent().unwrap()).unwrap();
        assert!(Command::new("cp").arg("-r").args([site, copy]).status().unwrap().success());

        let port = testkit::reserve_port();
        let mut server = Command::new("python3");
        server.args(["-u", "-m", "http.server", "--bind", "127.0.0.1", &port.to_string()]).current_dir(&root);
        let mut process = Process::start("the static host", server);
        process.logged("that it serves", |line| line.contains("Serving").then_some(())).await;
        Host { root, port, process }
    }

    fn link(&self) -> String {
        format!("http://127.0.0.1:{}/{FOLDER}/", self.port)
    }

    fn file(&self, name: &str) -> PathBuf {
        self.root.path().join(FOLDER).join(name)
    }

    fn assert_only_own_files_were_requested(&self) {
        let requests: Vec<String> =
            self.process.log().into_iter().filter(|line| line.contains("HTTP/1")).collect();
        assert!(requests.len() > 20, "{requests:?}");
        for request in requests {
            let path = path_in(&request);
            assert!(
                path.is_some_and(|path| path.starts_with("?view=") || self.file(path).exists()),
                "{request}"
            );
        }
    }
}

/// The file of the site that a line of the host's log asks for.
fn path_in(request: &str) -> Option<&str> {
    request.split_once(&format!("\"GET /{FOLDER}/")).and_then(|(_, rest)| rest.split(' ').next())
}

async fn open(browser: &Browser, link: &str) -> Tab {
    let tab = browser.open(link).await;
    tab.joined().await;
    tab
}

async fn see_total(tab: &Tab, total: u64) {
    let shown = "document.querySelector('#frequent #total-words')?.textContent.replaceAll(',', '')";
    tab.click("#tab-words").await;
    tab.until(&format!("{shown} == '{total}'"), 2 * TIMEOUT).await;
}

async fn download(tab: &Tab, to: &Path) {
    tab.click("#menu > summary").await;
    tab.click("#list-rooms").await;
    fs::write(to, tab.download("#storage .download").await).unwrap();
}

async fn local(arguments: &[&str], files: &Path) -> Value {
    wordraft(&[arguments, &["--json", "--local", files.to_str().unwrap()]].concat(), b"").await.json()
}

/// `files` has the same texts as the tab.
async fn ask_every_question(tab: &Tab, files: &Path) {
    let words = local(&["words", "--limit=1000"], files).await;
    see_total(tab, words["total"].as_u64().unwrap()).await;
    let ferry = words["words"].as_array().unwrap().iter().find(|it| it["word"] == "ferry").unwrap();

    tab.run("document.querySelector('#phrase').value = ''").await;
    tab.type_into("#phrase", "ferry\u{e007}").await;
    let lines = "document.querySelectorAll('#concordance tr[dir]').length";
    tab.until(&format!("{lines} == {}", ferry["count"]), TIMEOUT).await;
    let answers = [
        ("trend", "#trend svg"),
        ("keywords", "#typical-words .charts, .cards"),
        ("variety", "#variety table"),
        ("frequencies", ".answers table"),
        ("rows", "#rows td.text"),
        ("read", "#reader article"),
    ];
    for (name, answer) in answers {
        tab.click(&format!("#tab-{name}")).await;
        tab.element(answer).await;
        assert_eq!(
            tab.run("return document.querySelector('.answers [role=alert]')?.innerText").await,
            Value::Null
        );
    }

    tab.click("#tab-words").await;
    tab.choose("#length", "2").await;
    shows(tab, "#frequent .ranking th", "Phrase").await;
    tab.choose("#length", "1").await;
    shows(tab, "#frequent .ranking th", "Word").await;
}

async fn work_online_and_offline(start: impl AsyncFn(TempDir) -> Browser) {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, content: &str| {
        let path = folder.path().join(name);
        fs::write(&path, content).unwrap();
        path
    };
    let letter = write("letter.rtf", r"{\rtf1 The ferry was late, and the ferry was full.}");
    let report = write("report.pdf", PDF);
    let table =
        write("survey.csv", "stars,answer\n1,The ferry never came at all\n5,A calm and pleasant crossing\n");
    let mut host = Host::start().await;
    let browser = start(tempfile::tempdir().unwrap()).await;
    assert!(fs::read_to_string(host.file("index.html")).unwrap().contains("never leave this browser"));

    let tab = open(&browser, &host.link()).await;
    shows(&tab, "#readers", "never leave this browser").await;
    tab.choose_files("#file", &[&letter, &report]).await;
    tab.until("document.querySelector('#total-words')?.textContent == '15'", TIMEOUT).await;
    tab.choose_files("#file", &[&table]).await;
    tab.click("#use-table").await;
    tab.element("#tables .name").await;
    tab.until("!document.querySelector('#table-progress')", TIMEOUT).await;
    write("survey.csv", "The ferry never came at all. A calm and pleasant crossing");
    ask_every_question(&tab, folder.path()).await;
    tab.until("navigator.serviceWorker.controller", 4 * TIMEOUT).await;

    host.process.kill();
    host.assert_only_own_files_were_requested();
    let browser = start(browser.close().await).await;
    let tab = open(&browser, &host.link()).await;
    tab.choose_files("#file", &[&write("offline.html", "<html><p>日本語の本を読む ferry</p>")]).await;
    shows(&tab, ".side h2", "5 texts").await;
    ask_every_question(&tab, folder.path()).await;
    browser.open(&format!("{}manual/site.html", host.link())).await.element("h1").await;
    browser.open(&format!("{}lab/#lesson.1", host.link())).await.element("#sentence").await;
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn chromium_answers_every_question_and_again_without_the_host() {
    work_online_and_offline(Browser::start_with).await;
}

#[tokio::test]
#[ignore = "needs Firefox: cargo xtask test firefox"]
async fn firefox_answers_every_question_and_again_without_the_host() {
    work_online_and_offline(Browser::start_firefox_with).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_file_dropped_while_the_room_starts_is_counted_by_the_current_word_rules() {
    let host = Host::start().await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("recipe.txt");
    fs::write(&file, "_Salt_ and H₂O").unwrap();
    let browser = Browser::start().await;
    let tab = browser.open(&host.link()).await;
    tab.element("#drop").await;
    tab.drop_files("#drop", &[&file]).await;
    shows(&tab, "#job[data-state=done] #total-words", "3").await;

    // Only a count by the rules of the cluster's level gives a word its rank.
    tab.load_cluster_view().await;
    shows(&tab, "#level", &format!("level {}", Level::NEWEST)).await;
    tab.type_into("#phrase", "salt\u{e007}").await;
    shows(&tab, "#headline", "Rank1 of 3").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_file_dropped_before_its_reader_is_built_waits_with_a_message() {
    let host = Host::start().await;
    fs::remove_file(host.file("offline.js")).unwrap();
    let report = host.file("report.pdf");
    fs::write(&report, PDF).unwrap();
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;
    let version = tab.run("return document.getElementById('site').content").await;
    let loader = host.file(version.as_str().unwrap()).join("files_loader.js");
    let built = host.file("built.js");
    fs::rename(&loader, &built).unwrap();
    let drop_too_early = async || {
        fs::write(&loader, include_str!("../../../../web-peer/building.js")).unwrap();
        tab.choose_files("#file", &[&report]).await;
        shows(&tab, ".uploads", "still being compiled").await;
    };

    drop_too_early().await;
    tab.has_no_barriers("reader-being-built").await;
    fs::remove_file(&loader).unwrap();
    shows(&tab, "body", "its build has failed").await;

    drop_too_early().await;
    fs::rename(built, &loader).unwrap();
    shows(&tab, "#job[data-state=done] #total-words", "6").await;
    assert_eq!(tab.run("return !document.querySelector('#build-progress')").await, true);
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn near_misses_are_found_in_texts_that_were_not_counted_together() {
    let host = Host::start().await;
    let folder = tempfile::tempdir().unwrap();
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;

    for number in 1..=3 {
        let file = folder.path().join(format!("day{number}.txt"));
        fs::write(&file, format!("On day {number} the cafe was a café")).unwrap();
        tab.drop_files("#drop", &[&file]).await;
        shows(&tab, "#job[data-state=done] #job-title", &format!("day{number}")).await;

        tab.run("document.querySelector('#phrase').value = ''").await;
        tab.type_into("#phrase", "cafe\u{e007}").await;
        shows(&tab, "#warnings .missed", &format!("{number} more in café")).await;
    }
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn the_first_load_is_below_one_megabyte_with_brotli() {
    let host = Host::start().await;
    let browser = Browser::start().await;
    // The service worker would add all other files.
    fs::remove_file(host.file("offline.js")).unwrap();
    let tab = open(&browser, &host.link()).await;
    tab.element("#example-words").await;
    // What the page asks for once it has joined counts too.
    tokio::time::sleep(Duration::from_secs(2)).await;

    let dist = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dist");
    let mut names = Vec::new();
    let mut bytes = 0;
    for request in host.process.log().iter().filter(|line| line.contains("\" 200 ")) {
        let path = path_in(request).map(|path| if path.is_empty() { "index.html" } else { path }).unwrap();
        let name = path.rsplit('/').next().unwrap();
        let packed = fs::metadata(dist.join(format!("{name}.br")));
        bytes += packed.or_else(|_| fs::metadata(host.file(path))).unwrap().len();
        names.push(name.to_owned());
    }

    println!("the site's first load: {} kB", bytes / 1000);
    assert!(names.contains(&"worker_bg.wasm".to_owned()), "{names:?}");
    assert!(bytes < 1_000_000, "{bytes} bytes in {names:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_download_leads_to_a_relay_and_back() {
    let host = Host::start().await;
    let relay = TestRelay::start(1).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("texts.zip");
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;
    tab.has_no_barriers("site").await;
    tab.click("#example-trend").await;
    tab.element("#trend .line").await;
    tab.click("#invite > summary").await;
    shows(&tab, "#invite", "Sharing needs a relay").await;
    tab.has_no_barriers("site-invite").await;
    tab.run("document.querySelector('#invite').open = false").await;
    download(&tab, &file).await;
    tab.has_no_barriers("site-storage").await;

    wordraft(&["documents", "add", file.to_str().unwrap(), "--relay", &relay.link()], b"").await.output();
    let flett = relay.room().get("words?documents=author%3DFlett").await.unwrap().ok().json();
    assert_eq!(flett["texts"], 5);
    fs::write(&file, relay.room().get("download").await.unwrap().ok().body).unwrap();

    let other = Browser::start().await;
    let tab = open(&other, &host.link()).await;
    tab.drop_files("#drop", &[&file]).await;
    tab.element("#job[data-state=done]").await;
    see_total(&tab, 7696).await;
    tab.open_filter("author").await;
    tab.click("#filter-author [value=Flett]").await;
    tab.click("#filter-author summary").await;
    see_total(&tab, flett["total"].as_u64().unwrap()).await;
    let errors = other.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn every_acknowledged_text_is_in_the_last_tab_after_others_were_closed_frozen_and_reloaded() {
    let number_in = |name, default| std::env::var(name).map_or(default, |number| number.parse().unwrap());
    let mut rng = Rng::from_u64(number_in("SEED", 1));
    let host = Host::start().await;
    let browser = Browser::start().await;
    let mut tabs = Vec::new();
    let mut frozen: Option<Tab> = None;
    let mut total = 0;

    let rounds = number_in("ROUNDS", 10);
    for round in 1..=rounds {
        while tabs.len() < 1 + rng.below(4) as usize {
            tabs.push(browser.open(&host.link()).await);
        }
        let text = Text::generate(20_000, round);
        let writer = &tabs[rng.below(tabs.len() as u64) as usize];
        writer.drop_files("#drop", &[text.path()]).await;
        let stored = format!("document.querySelector('.side h2')?.textContent.startsWith('{round} text')");
        writer.until(&stored, 4 * TIMEOUT).await;
        total += text.total;

        // The oldest tab has the relay, and often the lead.
        let at = rng.below(2) * rng.below(tabs.len() as u64);
        let victim = tabs.remove(at as usize);
        let fault = rng.below(4);
        println!("round {round}: fault {fault} for tab {at} of {}", tabs.len() + 1);
        match fault {
            0 => victim.close().await,
            1 => victim.crash().await,
            2 => {
                victim.reload().await;
                tabs.push(victim);
            }
            _ => {
                victim.set_frozen(true).await;
                if let Some(earlier) = frozen.replace(victim) {
                    earlier.set_frozen(false).await;
                    tabs.push(earlier);
                }
            }
        }
        tokio::time::sleep(Duration::from_millis(rng.below(2) * rng.below(3000))).await;
    }

    let last = browser.open(&host.link()).await;
    for tab in tabs.into_iter().chain(frozen) {
        tab.set_frozen(false).await;
        tab.close().await;
    }
    last.until("document.querySelector('#connection')?.textContent == '1 tab'", 4 * TIMEOUT).await;
    last.until("document.querySelector('#connection').dataset.role == 'leader'", 4 * TIMEOUT).await;
    see_total(&last, total).await;

    // Without stand-ins, this tab must hold them all.
    let slots = "return navigator.locks.query().then(({ held }) => held.filter((lock) => lock.name.includes('slot')).length)";
    testkit::until("the stand-ins to stop", 4 * TIMEOUT, async || {
        (last.run(slots).await == 1).then_some(()).ok_or("some run")
    })
    .await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("texts.zip");
    download(&last, &file).await;
    let words = local(&["words"], &file).await;
    assert_eq!([&words["texts"], &words["total"]], [&json!(rounds), &json!(total)]);
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_count_survives_a_crash_and_the_closing_of_the_leading_tab() {
    let host = Host::start().await;
    let browser = Browser::start().await;
    let first = open(&browser, &format!("{}?view=cluster", host.link())).await;
    let second = browser.opened_by(first.click("#open-voter")).await;
    shows(&second, "#experiment", "Open one more tab").await;
    let third = browser.opened_by(second.click("#open-voter")).await;
    shows(&third, "#experiment", "This tab leads").await;

    let mut tabs = vec![first, second, third];
    crate::crash::crash_the_leader(&tabs[0]).await;
    tabs[0].screenshot("site-crash").await;
    tabs[0].click("#slow-count").await;
    tabs[0].until("document.querySelector('#parts[data-state=running] .done')", 4 * TIMEOUT).await;
    // The new tabs ask to lead, and no tab has the star during a transfer.
    let leader = testkit::until("a tab to lead", TIMEOUT, async || {
        for (at, tab) in tabs.iter().enumerate() {
            if tab.run("return document.title.startsWith('★')").await == true {
                return Ok(at);
            }
        }
        Err("none has the star")
    })
    .await;
    tabs.remove(leader).close().await;
    tabs[0].until("document.querySelector('#parts[data-state=done]')", 4 * TIMEOUT).await;
    shows(&tabs[0], "#parts h3", "2,637,171 words").await;
    tabs[0].screenshot("site-election").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_new_version_waits_for_the_last_tab_of_the_old_one_and_keeps_the_texts() {
    const VERSION: &str = "return document.getElementById('site').content.slice(2, -1)";
    const NEW: &str = "0123456789abcdef";
    let host = Host::start().await;
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;
    tab.click("#example-words").await;
    tab.element("#job[data-state=done]").await;
    tab.until("navigator.serviceWorker.controller", 4 * TIMEOUT).await;

    let old = tab.run(VERSION).await.as_str().unwrap().to_owned();
    fs::rename(host.file(&old), host.file(NEW)).unwrap();
    for name in ["index.html", "lab/index.html", "offline.js"] {
        let file = host.file(name);
        fs::write(&file, fs::read_to_string(&file).unwrap().replace(&old, NEW)).unwrap();
    }
    tab.run("navigator.serviceWorker.ready.then((it) => (window.registration = it).update())").await;
    tab.until("window.registration?.waiting", 4 * TIMEOUT).await;
    let second = open(&browser, &host.link()).await;
    assert_eq!(second.run(VERSION).await, *old);
    see_total(&second, 7696).await;

    let browser = Browser::start_with(browser.close().await).await;
    let tab = open(&browser, &host.link()).await;
    assert_eq!(tab.run(VERSION).await, NEW);
    see_total(&tab, 7696).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_text_beyond_the_quota_is_refused_and_the_others_stay() {
    let host = Host::start().await;
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;
    tab.click("#example-words").await;
    tab.element("#job[data-state=done]").await;
    tab.until("navigator.serviceWorker.controller", 4 * TIMEOUT).await;

    let used = tab.run("return navigator.storage.estimate().then((it) => it.usage)").await.as_u64().unwrap();
    let origin = format!("http://127.0.0.1:{}", host.port);
    tab.dev_tools("Storage.overrideQuotaForOrigin", json!({"origin": origin, "quotaSize": used + 8_000_000}))
        .await;
    tab.reload().await;
    tab.joined().await;
    let large = Text::generate(40_000_000, 1);
    tab.drop_files("#drop", &[large.path()]).await;
    tab.until("document.querySelector('.problem')?.innerText.includes('has no room for more')", 4 * TIMEOUT)
        .await;
    tab.screenshot("site-quota").await;

    tab.reload().await;
    shows(&tab, ".side h2", "30 texts").await;
    see_total(&tab, 7696).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_erases_a_deleted_row_within_a_minute() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("survey.csv");
    let table =
        "code,answer\nfirst,A calm and pleasant crossing\nmarkercell,The markertext ferry never came\n";
    fs::write(&path, table).unwrap();
    let host = Host::start().await;
    let browser = Browser::start().await;
    let tab = open(&browser, &host.link()).await;
    tab.choose_files("#file", &[&path]).await;
    tab.click("#use-table").await;
    tab.element("#job[data-state=done]").await;

    let files = browser.profile().join("Default/File System");
    let has_marker =
        || Command::new("grep").args(["-rqaE", "marker(cell|text)"]).arg(&files).status().unwrap().success();
    assert!(has_marker());

    tab.type_into(".stored > [type=search]", "markercell").await;
    tab.click("#documents .name").await;
    tab.click("#documents [aria-label^=Delete]").await;
    tab.click("#documents .undo + button").await;
    shows(&tab, "#tables", "1 row").await;
    let is_erased = async || if has_marker() { Err("a file has it".to_owned()) } else { Ok(()) };
    testkit::until("that the row is erased", Duration::from_secs(60), is_erased).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_restores_rows_and_sets_their_fields_from_a_sheet() {
    let host = Host::start().await;

    let browser = Browser::start().await;
    crate::tables::describe_rows_by_a_sheet(&open(&browser, &host.link()).await).await;

    let browser = Browser::start().await;
    crate::tables::restore_a_row(&open(&browser, &host.link()).await).await;
}
