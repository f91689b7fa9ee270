//! The lab's page: lessons, free play, handing in, and recordings.

use ::lab::Run;
use ::lab::lessons::LESSONS;
use ::lab::simulated::{Runner, Settings};
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use serde_json::json;
use std::fs;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestNode, TestRelay, wordraft};

/// WebDriver's codes.
const END: &str = "\u{e010}";
const ENTER: &str = "\u{e007}";
const SELECT_ALL: &str = "\u{e009}a\u{e000}";
const LEFT: &str = "\u{e012}";
const RIGHT: &str = "\u{e014}";
const PAGE_DOWN: &str = "\u{e00f}";

const SECRET: &str = "correct-horse";

fn address(relay: &TestRelay, rest: &str) -> String {
    testkit::browser::require_page("lab");
    format!("http://127.0.0.1:{}/lab{rest}", relay.port())
}

pub async fn shows(tab: &Tab, selector: &str, text: &str) {
    let condition =
        format!("document.querySelector({})?.textContent.includes({})", json!(selector), json!(text));
    tab.until(&condition, TIMEOUT).await;
}

async fn hand_in_link(tab: &Tab) -> String {
    tab.element("#hand-in").await.prop("href").await.unwrap().unwrap()
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn each_lesson_is_handed_in_with_the_fingerprint_of_the_native_run() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let tab = browser.open(&address(&relay, "")).await;
    let mut link = String::new();
    for (lesson, number) in LESSONS.iter().zip(1..) {
        tab.goto(&address(&relay, &format!("#lesson.{number}"))).await;
        shows(&tab, "#title", lesson.title).await;
        tab.click("#skip").await;
        let right = 1 + lesson.answers.iter().position(|answer| answer.alternative.is_none()).unwrap();
        tab.click(&format!("[name=answer][value='{right}']")).await;
        tab.click("#predict").await;
        shows(&tab, ".takeaway", lesson.takeaway).await;
        link = hand_in_link(&tab).await;
        let native = Run::of(lesson.scene.parse().unwrap()).fingerprint();
        assert!(link.contains(&format!("run.{native}")), "{native} is not in {link}");
        tab.goto(&link).await;
        shows(&tab, "#result", "The link is intact").await;
        shows(&tab, "#lesson", "which is right").await;
    }
    tab.goto(&link.replace("110.write", "111.write")).await;
    shows(&tab, "#result", "doesn't match").await;
    shows(&tab, "#lesson", "The student has changed the scene").await;
    tab.goto(&link.replace(::lab::core(), "00000000").replace("110.write", "111.write")).await;
    shows(&tab, "#result", "another version").await;
    assert!(browser.console_errors().await.is_empty());
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_wrong_prediction_plays_the_run_in_which_it_is_right() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let tab = browser.open(&address(&relay, "")).await;
    tab.element(".lessons").await;
    tab.has_no_barriers("lab").await;
    tab.click("[href='#lesson.6']").await;
    tab.type_into("#stage", &format!("{END}{RIGHT}{PAGE_DOWN}")).await;
    shows(&tab, "#sentence", "A learns that C has x=2: 3 of 5 copies.").await;
    tab.has_no_barriers("lab-question").await;

    tab.click("[name=answer][value='1']").await;
    tab.click("#predict").await;
    tab.click("#as-text").await;
    tab.type_into("#stage", END).await;
    shows(&tab, "#sentence", "E leads term 5 without entry 25 (x=2), which was committed.").await;
    shows(&tab, "#verdict", "leader completeness").await;
    tab.has_no_barriers("lab-violation").await;
    tab.click("#real").await;
    shows(&tab, ".story", "C removes x=2, which the leader does not have.").await;

    tab.goto(&address(&relay, "?show#lesson.2")).await;
    tab.type_into("#stage", &PAGE_DOWN.repeat(2)).await;
    shows(&tab, ".takeaway", LESSONS[1].takeaway).await;
    tab.screenshot("lab-projector").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_stale_read_is_built_by_hand_and_the_past_is_changed() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let tab = browser.open(&address(&relay, "#servers.5")).await;
    tab.click("#switches summary").await;
    tab.click("[name=check-quorum]").await;
    tab.choose("#rule", "read-without-round").await;
    tab.click("[data-action='cut A']").await;
    tab.type_into("#stage", &format!("{END}2w{END}1r{END}")).await;
    shows(&tab, "#sentence", "No order of the requests explains why A told its client that x is 0.").await;
    tab.has_no_barriers("lab-free-play").await;
    let picture = String::from_utf8(tab.download("#save").await).unwrap();
    assert!(picture.contains("xmlns=\"http://www.w3.org/2000/svg\"") && picture.contains("★ A"), "{picture}");

    // Before the read, the cut heals. The run with the violation stays.
    tab.type_into("#stage", &LEFT.repeat(4)).await;
    tab.click("[data-action=heal]").await;
    shows(&tab, "#checker", "nothing wrong").await;
    tab.click(".branches button:nth-last-child(2)").await;
    shows(&tab, "#checker", "linearizability").await;
    tab.reload().await;
    shows(&tab, "#checker", "linearizability").await;

    tab.goto(&address(&relay, "#100.write.%3Cb%3E=1.at.A")).await;
    shows(&tab, "#error", "line 1: a key has 1 to 8 lower-case letters, unlike “<b>”").await;
    assert_eq!(tab.run("return document.querySelector('#scene').value").await, "100 write <b>=1 at A");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn the_simulator_loads_on_demand_and_matches_native_results() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let tab = browser.open(&address(&relay, "")).await;
    tab.element(".bugs").await;
    let is_loaded = "return performance.getEntriesByType('resource').some((file) => file.name.includes('split_simulator'))";
    assert_eq!(tab.run(is_loaded).await, false);
    let link = "simulator/break.links-speak-for-all";
    tab.click(&format!("[href='#{link}']")).await;
    let native = Runner::new(Settings::of_link(link).unwrap().unwrap()).finish();
    shows(&tab, "#sentence", &native.verdict.unwrap().text).await;
    shows(&tab, "#verdict", "authenticity").await;
    shows(&tab, "#fingerprint", &native.fingerprint).await;
    assert_eq!(tab.run(is_loaded).await, true);
    assert_eq!(tab.run("return location.hash").await, format!("#{}", native.settings.link()));
    tab.has_no_barriers("lab-simulator").await;

    tab.choose("#rule", "").await;
    shows(&tab, "#checker", "nothing wrong").await;
    let fails = |seed: u64, rule: &str| {
        let link = format!("simulator/seed.{seed}/several.relays/break.{rule}");
        Runner::new(Settings::of_link(&link).unwrap().unwrap()).finish().verdict.is_some()
    };
    let fits = |seed: &u64| fails(*seed, "rows-before-bytes") && !fails(*seed, "first-opinion-is-believed");
    let seed = (4..40).find(fits).expect("a seed with real stores and without a faulty member");
    tab.type_into("#seed", &format!("{SELECT_ALL}{seed}{ENTER}")).await;
    shows(&tab, ".branches [aria-pressed=true]", &format!("Seed {seed}, several relays")).await;
    tab.choose("#rule", "rows-before-bytes").await;
    shows(&tab, "#verdict", "durability").await;
    tab.choose("#rule", "first-opinion-is-believed").await;
    tab.click("#search").await;
    shows(&tab, "#verdict", "correctness").await;
    tab.type_into("#seed", &format!("{SELECT_ALL}15{ENTER}")).await;
    shows(&tab, ".branches [aria-pressed=true]", "Seed 15, several relays, first-opinion-is-believed").await;
    assert!(browser.console_errors().await.is_empty());
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_recordings_of_killed_nodes_open_on_one_timeline() {
    let directory = tempfile::tempdir().unwrap();
    let files = ["heron", "otter"].map(|name| directory.path().join(format!("{name}.recording")));
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let start = |name, file: &std::path::Path| {
        TestNode::start_with(&relay.link(), name, &["--record", file.to_str().unwrap()])
    };
    let mut nodes = [start("Quiet Heron", &files[0]), start("<i>Otter</i>", &files[1])];
    relay.cluster().see_voters(3).await;
    let heron = relay.cluster().see_member("Quiet Heron").await;
    relay.cluster().make_leader(&heron).await;
    wordraft(&["kv", "put", "--relay", &relay.link(), "x", "7"], b"").await.output();
    let tab = browser.open(&address(&relay, "")).await;
    nodes.iter_mut().for_each(TestNode::kill);

    // From `wordraft node --record` of that release.
    let released = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/browser/603609b.recording");
    tab.choose_files("[type=file]", &[&released]).await;
    shows(&tab, "#error", "made by wordraft \"0.2.0\" (peers' protocol 4, state 7)").await;
    tab.choose_files("[type=file]", &[&files[0], &files[1]]).await;
    shows(&tab, "#sentence", "breaks off, as after a crash").await;
    tab.click("#as-text").await;
    for told in ["Quiet Heron wins term", "<i>Otter</i> follows Quiet Heron", " commits x=7"] {
        shows(&tab, ".story", told).await;
    }
    tab.has_no_barriers("lab-recordings").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn the_lab_is_small_and_may_be_framed_unlike_a_room() {
    let relay = TestRelay::start(0).await;
    let origin = testkit::Http::new(&format!("http://127.0.0.1:{}", relay.port()));
    let get = async |path: &str| {
        origin.request(reqwest::Method::GET, path).header("accept-encoding", "gzip").send().await.unwrap()
    };
    let policy =
        async |path| get(path).await.headers()["content-security-policy"].to_str().unwrap().to_owned();
    assert!(
        policy("r/lobby").await.contains("frame-ancestors 'none'")
            && !policy("lab").await.contains("frame-ancestors")
    );

    let dist = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dist");
    assert!(
        !fs::read_to_string(dist.join("index.html")).unwrap().contains("\"/lab/"),
        "a room loads nothing of the lab"
    );
    let mut bytes = 0;
    for name in
        fs::read_dir(dist.join("lab")).unwrap().map(|file| file.unwrap().file_name().into_string().unwrap())
    {
        if !name.ends_with(".br") && !name.contains("split_simulator") {
            bytes +=
                get(&format!("lab/{name}")).await.error_for_status().unwrap().bytes().await.unwrap().len();
        }
    }
    println!("the lab with gzip: {} of 1170 kB", bytes / 1000);
    assert!((100_000..=1_170_000).contains(&bytes), "{bytes}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_scene_plays_in_a_frame_of_another_origin_without_taking_the_focus() {
    let (relay, browser) = (TestRelay::start(0).await, Browser::start().await);
    let directory = tempfile::tempdir().unwrap();
    let (page, scene) = (directory.path().join("page.html"), address(&relay, "?embed#300.crash.A"));
    fs::write(&page, format!("<input id=own autofocus><iframe src='{scene}' width=900 height=700></iframe>"))
        .unwrap();
    let tab = browser.open(&format!("file://{}", page.display())).await;
    assert!(tab.text_in_frame("#logs").await.contains("follows A"));
    assert_eq!(tab.run("return document.activeElement.id").await, "own");
    tab.screenshot("lab-embedded").await;
}

pub async fn protected_relay(nodes: usize) -> TestRelay {
    let secret = tempfile::NamedTempFile::new().unwrap();
    fs::write(&secret, SECRET).unwrap();
    TestRelay::start_with(nodes, &["--chaos", "--json", "--secret-file", secret.path().to_str().unwrap()])
        .await
}

/// A link to a view of a [`protected_relay`].
pub fn invitation(relay: &TestRelay, view: &str, permission: Permission) -> String {
    let pass = Invitation::new(&RoomToken::member(SECRET), &Default::default(), permission, None);
    format!("http://127.0.0.1:{}/r/lobby/{view}#{pass}", relay.port())
}

/// Opens the room with a secret, and returns its tabs and the teacher's link.
async fn class(relay: &mut TestRelay, browser: &Browser, size: usize) -> (Vec<Tab>, String) {
    let links = relay
        .process()
        .logged("its links", |line| serde_json::from_str::<serde_json::Value>(line).ok())
        .await;
    let mut tabs = Vec::new();
    for _ in 0..size {
        let tab = browser.open(links["link"].as_str().unwrap()).await;
        tab.joined().await;
        tabs.push(tab);
    }
    (tabs, links["lab_link"].as_str().unwrap().to_owned())
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_class_cuts_off_its_leader_and_plays_the_election_again() {
    let mut relay = protected_relay(0).await;
    let browser = Browser::start().await;
    let (members, link) = class(&mut relay, &browser, 8).await;
    // The address that earlier releases printed.
    let teacher = browser.open(&link.replace("/standalone", "")).await;
    shows(&teacher, "#room", "of 8 members vote").await;
    teacher.click("#vote").await;
    let voters =
        "[...document.querySelectorAll('.faults small')].filter((it) => it.textContent == 'votes').length";
    teacher
        .until(&format!("{voters} == 7 && document.querySelectorAll('#logs tbody tr').length == 8"), TIMEOUT)
        .await;
    let students_link = teacher.element("#student-link").await.prop("href").await.unwrap().unwrap();
    let student = browser.open(&students_link).await;
    let leaders = "[...document.querySelectorAll('#logs .name')].map((it) => it.textContent).filter((it) => it.startsWith('★ '))";
    let name = async |tab: &Tab, other: &str| {
        let found = format!("(window.leaders = {leaders}).length == 1 && leaders[0] != '★ {other}'");
        tab.until(&found, TIMEOUT).await;
        tab.run("return leaders[0].slice(2)").await.as_str().unwrap().to_owned()
    };
    let old = name(&teacher, "").await;
    teacher.click(&format!("[aria-label='Cut off: {old}']")).await;

    shows(&student, "#logs", "cut off").await;
    let new = name(&student, &old).await;
    assert_eq!(student.run("return document.querySelector('.faults')").await, json!(null));
    teacher.screenshot("lab-room").await;
    student.click("#again").await;
    student.element("#live").await;
    student.click("#as-text").await;
    for told in [
        format!("{old} is cut off from all others. Caused by the teacher."),
        format!(" for {new} in term "),
        format!("{new} wins term "),
    ] {
        shows(&student, ".story", &told).await;
    }
    let story = student.text(".story").await;
    let won = story.lines().rfind(|line| line.contains(&format!("{new} wins term"))).unwrap();
    assert!(won.matches(", ").count() >= 2 && !won.contains(&old), "at least four of seven voted: {won}");
    student.has_no_barriers("lab-room-again").await;

    predicts_and_nothing_more(&relay, &student, &students_link).await;

    // The fault ends by itself.
    teacher.until(&format!("document.querySelector(\"[aria-label='Cut off: {old}']\")"), TIMEOUT).await;
    shows(&teacher, "#logs", &format!("{old}follows")).await;
    teacher.has_no_barriers("lab-room").await;
    drop(members);
}

/// The students' token stores a prediction, opens no other route, and shows no keys.
async fn predicts_and_nothing_more(relay: &TestRelay, student: &Tab, link: &str) {
    let token = link.split(['#', '/']).nth_back(1).unwrap();
    for (method, path) in [
        (reqwest::Method::POST, "lab/faults"),
        (reqwest::Method::GET, "kv"),
        (reqwest::Method::GET, "cluster"),
    ] {
        assert_eq!(
            relay.room().request(method, path).bearer_auth(token).send().await.unwrap().status(),
            403,
            "{path}"
        );
    }
    student.goto(&link.replace("/room", "/lesson.2")).await;
    student.click("#skip").await;
    student.click("[name=answer][value='3']").await;
    student.click("#predict").await;
    shows(student, "#predictions", "1 Both A and one of the others").await;
    let report = relay
        .room()
        .request(reqwest::Method::GET, "lab?replay=true")
        .bearer_auth(token)
        .send()
        .await
        .unwrap();
    let report = String::from_utf8_lossy(&report.bytes().await.unwrap()).into_owned();
    assert!(report.contains("key") && !report.contains("lab/2/"));
}

fn framed(selector: &str) -> String {
    format!("frames[0]?.document.querySelector({})", json!(selector))
}

async fn frame_shows(tab: &Tab, selector: &str, text: &str) {
    tab.until(&format!("{}?.textContent.includes({})", framed(selector), json!(text)), TIMEOUT).await;
}

async fn click_in_frame(tab: &Tab, selector: &str) {
    tab.until(&framed(selector), TIMEOUT).await;
    tab.run(&format!("{}.click()", framed(selector))).await;
}

/// Opens the live room in a member's page, and returns the tab and the member's name.
async fn member_in_lab(browser: &Browser, link: &str) -> (Tab, String) {
    let tab = browser.open(link).await;
    let name = node::friendly_name(tab.joined().await.parse().unwrap());
    click_in_frame(&tab, "[href='#room']").await;
    frame_shows(&tab, "#logs", &format!("{name}follows")).await;
    (tab, name)
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_contributor_watches_and_predicts_in_its_own_page_and_gets_no_token() {
    let (relay, browser) = (protected_relay(3).await, Browser::start().await);
    let link = invitation(&relay, "lab", Permission::Contribute);
    let (pupil, _) = member_in_lab(&browser, &link).await;
    pupil.until(&format!("!{}", framed(".top, .faults, .qr, [href*=standalone]")), TIMEOUT).await;
    pupil.run("window.isSame = true; history.back()").await;
    click_in_frame(&pupil, "[href='#lesson.2']").await;
    for control in ["#skip", "[name=answer][value='3']", "#predict"] {
        click_in_frame(&pupil, control).await;
    }
    frame_shows(&pupil, "#predictions", "1 Both A and one of the others").await;
    let links =
        pupil.run("return [frames[0].location, ...frames[0].document.links].join(' ')").await.to_string();
    assert!(!links.contains("lobby") && !links.contains("contribute"), "{links}");
    pupil.click("#menu > summary").await;
    pupil.choose("#menu select", "dark").await;
    pupil.until(&format!("window.isSame && {}", framed("[data-theme=dark]")), TIMEOUT).await;

    let report = relay
        .room()
        .request(reqwest::Method::GET, "lab?lesson=1")
        .bearer_auth(link.split_once('#').unwrap().1);
    let report = report.send().await.unwrap().error_for_status().unwrap().bytes().await.unwrap();
    assert!(report.len() < 64, "it has room for a token: {report:?}");
    let viewer = browser.open(&invitation(&relay, "lab", Permission::View)).await;
    assert!(!viewer.text_in_frame(".home").await.contains("the class's cluster"));
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn members_see_who_is_frozen_or_away_and_who_caused_it() {
    let (relay, browser) = (protected_relay(3).await, Browser::start().await);
    let (teacher, by) =
        member_in_lab(&browser, &format!("http://127.0.0.1:{}/r/lobby/lab#{SECRET}", relay.port())).await;
    let (pupil, name) = member_in_lab(&browser, &invitation(&relay, "lab", Permission::Contribute)).await;
    let page = teacher.run("return frames[0].location + frames[0].document.body.innerHTML").await.to_string();
    assert!(
        page.contains("student-link")
            && !page.contains(SECRET)
            && !page.contains(&RoomToken::member(SECRET).to_text())
    );

    for (button, state, cause, connection) in
        [("Freeze", "frozen", "frozen", "good"), ("Disconnect", "away", "disconnected", "waiting")]
    {
        click_in_frame(&teacher, &format!("[aria-label='{button}: {name}']")).await;
        frame_shows(&pupil, "#causes", &format!("{name}: {cause} by {by}")).await;
        frame_shows(&pupil, "#logs", &format!("{name}{state}")).await;
        pupil.element(&format!("#connection.{connection}")).await;
        click_in_frame(&teacher, &format!("[aria-label='Heal: {name}']")).await;
        frame_shows(&pupil, "#logs", &format!("{name}follows")).await;
    }
    pupil.set_frozen(true).await;
    frame_shows(&teacher, "#logs", &format!("{name}frozen")).await;
    pupil.set_frozen(false).await;
    frame_shows(&teacher, "#logs", &format!("{name}follows")).await;
}
