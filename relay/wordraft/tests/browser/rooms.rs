//! A teacher's room: pupils join it by code, its links give no more than they say, and it outlasts every tab.

use crate::links::scanned;
use futures_util::future::join_all;
use reqwest::Method;
use serde_json::json;
use std::cell::Cell;
use std::time::Instant;
use testkit::cluster::TIMEOUT;
use testkit::machine::{self, Machine, SECRET, start_all};
use testkit::network::{Network, is_inside, run_inside};
use testkit::{Browser, Http, Tab, TestNode};

const PUPILS: [&str; 6] = ["Ana", "Ben", "Çelik", "<b>Dara", "Eli", "Fen"];

async fn says(tab: &Tab, selector: &str, text: &str) {
    tab.until(&format!("document.querySelector({selector:?})?.innerText.includes({text:?})"), TIMEOUT).await;
}

async fn choose_in_menu(tab: &Tab, item: &str) {
    tab.click("#menu > summary").await;
    tab.click(item).await;
}

pub async fn new_room(browser: &Browser, relay: &Machine) -> Tab {
    let teacher = browser.open(&relay.link()).await;
    choose_in_menu(&teacher, "#create-room").await;
    teacher.type_into("#room-name", "Español 7b").await;
    teacher.has_no_barriers("new-room").await;
    teacher.click("#create .primary").await;
    says(&teacher, ".top .room", "Español 7b").await;
    teacher
}

/// Returns the address in the QR code.
async fn project(teacher: &Tab) -> String {
    teacher.click("#invite > summary").await;
    teacher.click("#project").await;
    teacher.element("#code").await;
    scanned(teacher, 0).await
}

async fn join(browser: &Browser, address: &str, name: &str) -> Tab {
    let pupil = browser.open(address).await;
    pupil.type_into("#join-name", &format!("{name}\u{e007}")).await;
    pupil
}

async fn paste(tab: &Tab, text: &str) {
    tab.joined().await;
    tab.until("document.querySelector('#readers')?.textContent.includes('They’re') || document.querySelector('#readers')?.textContent.includes('Only')", TIMEOUT).await;
    tab.click("#paste").await;
    tab.type_into("#pasted-title", "Mi verano").await;
    tab.type_into("#pasted", text).await;
    tab.click(".paste .primary").await;
}

/// Presses *Copy link*, and returns the link with what the page says about it.
async fn copy_link(tab: &Tab) -> [String; 2] {
    tab.run("window.copied = null; Object.defineProperty(navigator, 'clipboard', { configurable: true, value: { writeText: async (text) => window.copied = text } })").await;
    tab.click("#export > summary").await;
    tab.click(".share > button").await;
    let promise = tab.text(".share > small").await;
    if promise.contains("as it is now") {
        tab.element(".share > [role=status]").await;
    }
    tab.click("#export > summary").await;
    [tab.run("return copied").await.as_str().unwrap().to_owned(), promise]
}

#[test]
#[ignore = "needs Chromium and user namespaces: cargo xtask test operations"]
fn essays_and_result_links_outlast_all_tabs_a_restart_and_a_lost_disk() {
    if !is_inside() {
        return run_inside(essays_and_result_links_outlast_all_tabs_a_restart_and_a_lost_disk);
    }
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let network = Network::new();
        lesson(&mut start_all([Machine::on(network.host(2))]).await).await;
        lesson(&mut start_all([3, 4, 5].map(|number| Machine::on(network.host(number)))).await).await;
    });
}

async fn lesson(relays: &mut [Machine]) {
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relays[0]).await;
    let address = project(&teacher).await;
    for (number, name) in PUPILS.iter().enumerate() {
        let pupil = join(&browser, &address, name).await;
        paste(&pupil, &format!("La playa tiene {number} olas.")).await;
        says(&pupil, "#arrival", name).await;
        pupil.close().await;
    }
    says(&teacher, "#joined", "6 joined, 6 added").await;
    teacher.has_no_barriers("projector").await;
    teacher.click("#door").await;
    teacher.element("#closed").await;
    let late = join(&browser, &address, "Late").await;
    says(&late, "#join", "no longer works").await;
    late.has_no_barriers("entrance").await;
    teacher.click("#door").await;
    late.run("document.querySelector('#join-code').value = ''").await;
    late.type_into("#join-code", &format!("{}\u{e007}", teacher.text("#code").await)).await;
    says(&teacher, "#projector ul", "Late").await;
    teacher.reload().await;
    says(&teacher, ".answers", "playa").await;
    let [words, _] = copy_link(&teacher).await;
    teacher.click("#tab-keywords").await;
    teacher
        .until(
            "[...document.querySelectorAll('.cards p button')].filter(it => it.scrollWidth <= it.clientWidth).map(it => it.textContent).sort().join('') == '012345'",
            TIMEOUT,
        )
        .await;
    teacher.type_into("#phrase", "playa\u{e007}").await;
    teacher.element("#concordance").await;
    let [figures, _] = copy_link(&teacher).await;
    let lines = format!("{}&?word=playa&rules=words", invitations(&teacher).await[2]);
    drop(browser);

    relays.iter_mut().for_each(|relay| relay.process().kill());
    if relays.len() > 1 {
        relays[0].lose_disk();
    }
    relays.iter_mut().for_each(Machine::restart);
    machine::leader(relays).await;
    let browser = Browser::start().await;
    says(&browser.open(&words).await, ".answers", "playa").await;
    let viewer = browser.open(&figures).await;
    says(&viewer, "#saved", "playa").await;
    assert!(!viewer.text("body").await.contains("playa tiene"), "a shared answer has no quotations");
    let colleague = browser.open(&lines).await;
    for (number, name) in PUPILS.iter().enumerate() {
        says(&colleague, "#concordance", &format!("tiene {number} olas")).await;
        says(&colleague, "#concordance", name).await;
    }
    colleague.click("#concordance .place").await;
    says(&colleague, ".passage", "La playa tiene").await;
}

/// How many of viewing, reading, contributing and managing the link allows in its room. It must allow nothing elsewhere.
async fn rights_of(link: &str, other_room: &str) -> usize {
    let (page, fragment) = link.split_once('#').unwrap();
    let ((origin, room), pass) = (page.split_once("/r/").unwrap(), fragment.split('&').next().unwrap());
    let http = Http::with_token(&format!("{origin}/api/v1"), pass);
    let allowed = async |room: &str| {
        let routes = [
            (Method::GET, "documents"),
            (Method::GET, "find?phrase=a"),
            (Method::POST, "preview"),
            (Method::PUT, "kv/a"),
        ];
        let sent = routes.map(|(method, path)| http.request(method, &format!("rooms/{room}/{path}")).send());
        join_all(sent)
            .await
            .into_iter()
            .filter(|answer| ![403, 404].contains(&answer.as_ref().unwrap().status().as_u16()))
            .count()
    };
    assert_eq!([allowed("lobby").await, allowed(other_room).await], [0, 0], "{link}");
    assert_eq!(http.get("rooms").await.unwrap().status, 403);
    allowed(room).await
}

async fn invitations(tab: &Tab) -> Vec<String> {
    tab.click("#invite > summary").await;
    tab.element("#invite .copyable").await;
    let links = "document.querySelector('#invite').open = false; return [...document.querySelectorAll('#invite .copyable code')].map(it => it.textContent)";
    serde_json::from_value(tab.run(links).await).unwrap()
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn every_link_that_the_page_copies_allows_what_it_says_and_only_in_its_room() {
    let ([relay], browser) = (start_all([Machine::local()]).await, Browser::start().await);
    let other = testkit::wordraft(&["rooms", "create", "other", "--json", "--relay", &relay.link()], b"")
        .await
        .json();
    let rights = async |link: &String| rights_of(link, other["room"].as_str().unwrap()).await;
    let teacher = new_room(&browser, &relay).await;
    teacher.joined().await;
    teacher.click("#example-words").await;
    teacher.element("#most-frequent").await;
    let links = invitations(&teacher).await;
    assert_eq!(join_all(links.iter().map(rights)).await, [3, 1, 2, 4]);
    let pupil = browser.open(&links[0]).await;
    pupil.until("document.querySelector('#documents') && !document.querySelector('#invite')", TIMEOUT).await;

    // The texts are short, so a view-only link can ask only for their word list. The other figures are saved for it.
    let views = [
        ("words", 1, false),
        ("context", 1, true),
        ("read", 2, false),
        ("trend", 1, true),
        ("keywords", 1, true),
        ("variety", 1, true),
        ("frequencies", 1, true),
    ];
    let result = "const it = document.querySelector('.answers'); return it?.querySelector('table, svg, article') && !it.querySelector('.warning, progress') && (it.querySelector('h2')?.textContent ?? 'untitled')";
    teacher.type_into("#phrase", "herring\u{e007}").await;
    for (view, expected, is_saved) in views {
        teacher.click(&format!("#tab-{view}")).await;
        teacher.until(&format!("(() => {{ {result} }})()"), TIMEOUT).await;
        let ([link, promise], heading) = (copy_link(&teacher).await, teacher.run(result).await);
        assert_eq!(
            (rights(&link).await, promise.contains("read all texts")),
            (expected, expected == 2),
            "{view}"
        );
        assert!(promise.contains("expires on"), "{promise}");
        let colleague = browser.open(&link).await;
        assert_eq!(link.contains("answer="), is_saved, "{view}");
        if is_saved {
            colleague.element("#saved article :is(img, table)").await;
        } else {
            colleague.until(&format!("(() => {{ {result} }})() == {heading}"), TIMEOUT).await;
        }
        assert_eq!(rights(&copy_link(&colleague).await[0]).await, expected);
        colleague.close().await;
    }
    pupil.click("#export > summary").await;
    pupil.element("#downloads").await;
    assert_eq!(pupil.run("return document.querySelector('.share > button')").await, json!(null));

    let lobby = browser.open(&relay.link()).await;
    let has_secret = format!(
        "return (document.documentElement.outerHTML + location.href + JSON.stringify(localStorage)).includes({SECRET:?})"
    );
    for tab in [&teacher, &lobby] {
        tab.joined().await;
        tab.load_cluster_view().await;
        invitations(tab).await;
        assert_eq!(tab.run(&has_secret).await, json!(false));
    }
    for control in ["#invite > summary", "#more-links > summary", "#show-secret"] {
        lobby.click(control).await;
    }
    says(&lobby, "#invite", SECRET).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn my_rooms_opens_downloads_and_deletes_and_only_the_last_copy_asks() {
    let ([relay], browser) = (start_all([Machine::local()]).await, Browser::start().await);
    let asks = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))";
    let first = new_room(&browser, &relay).await;
    paste(&first, "La playa").await;
    first.element("#most-frequent").await;
    assert_eq!(first.run(&format!("return {asks}")).await, json!(false));
    choose_in_menu(&first, "#create-room").await;
    first.click("#only-browsers").await;
    first.click("#create .primary").await;
    says(&first, "#readers", "Only the browsers").await;
    paste(&first, "El mar").await;
    first.until(asks, TIMEOUT).await;
    assert!(copy_link(&first).await[1].contains("only while a browser"));

    let next_week = browser.open(&format!("http://{}/", relay.address)).await;
    next_week.click("#my-rooms a").await;
    says(&next_week, "#documents", "Mi verano").await;
    choose_in_menu(&next_week, "#list-rooms").await;
    assert!(next_week.download("#my-rooms .download").await.starts_with(b"PK"));
    next_week.has_no_barriers("my-rooms").await;
    next_week.run("window.confirm = () => true").await;
    next_week.click("#my-rooms .delete").await;
    says(&next_week, "#refused", "This room was deleted").await;
}

/// Clicks *Remove* in a row of the teacher's table of members.
fn over_plain_http(address: &str) -> String {
    let mut address: reqwest::Url = address.parse().unwrap();
    address.set_host(Some(Browser::INSECURE_HOST)).unwrap();
    address.into()
}

async fn remove(teacher: &Tab, row: &str) {
    let button = format!("{row} button[aria-label^=Remove]");
    teacher.until(&format!("document.querySelector({button:?})"), TIMEOUT).await;
    teacher.run(&format!("document.querySelector({button:?}).click()")).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_removed_phone_stays_out_after_a_reload_and_its_classmate_stays_in() {
    let [mut relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    let address = project(&teacher).await;
    // Over plain HTTP, a phone has no disk, and so is a new member after each reload.
    let phone = Browser::start_phone(None).await;
    let stranger = join(&phone, &over_plain_http(&address), "Stranger").await;
    let node = stranger.joined().await;
    let pupil = join(&browser, &address, "Ana").await;
    pupil.joined().await;
    teacher.click("#door").await;
    teacher.element("#closed").await;
    teacher.click("#projector .title button").await;

    teacher.load_cluster_view().await;
    remove(&teacher, &format!("#members tr[data-node='{node}']")).await;
    stranger.element("#refused").await;
    // The relay revokes the link just after it has blocked the member.
    let is_logged = |line: &str| line.contains("link revoked").then_some(());
    relay.process().logged("the revocation", is_logged).await;
    stranger.reload().await;
    says(&stranger, "#refused", "revoked this link").await;

    paste(&pupil, "La playa").await;
    says(&pupil, "#arrival", "Ana").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_stranger_who_has_closed_the_tab_can_still_be_removed() {
    let [mut relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    let address = project(&teacher).await;
    let phone = Browser::start_phone(None).await;
    let stranger = join(&phone, &over_plain_http(&address), "Stranger").await;
    stranger.joined().await;
    let link = stranger.run("return location.href").await;
    stranger.close().await;
    teacher.click("#door").await;
    teacher.element("#closed").await;
    teacher.click("#projector .title button").await;

    teacher.load_cluster_view().await;
    remove(&teacher, "#absent-guests li").await;
    let is_logged = |line: &str| line.contains("link revoked").then_some(());
    relay.process().logged("the revocation", is_logged).await;
    let stranger = phone.open(link.as_str().unwrap()).await;
    says(&stranger, "#refused", "revoked this link").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_page_revokes_a_link_and_names_those_who_share_one() {
    let [relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    teacher.joined().await;
    let links = invitations(&teacher).await;
    let viewer = browser.open(&links[1]).await;
    says(&viewer, ".top .room", "Español 7b").await;
    let mut guests = ["Ben", "Eli"].map(|name| TestNode::start(&links[0], name));

    for control in ["#invite > summary", "#more-links > summary"] {
        teacher.click(control).await;
    }
    teacher.type_into("#revoked-link", &format!("{}\u{e007}", links[1])).await;
    says(&teacher, "#revoke", "The link is revoked").await;
    says(&viewer, "#refused", "revoked this link").await;
    let is_replaced = format!("!document.querySelector('#invite').textContent.includes({:?})", links[1]);
    teacher.until(&is_replaced, TIMEOUT).await;
    teacher.click("#invite > summary").await;

    teacher.load_cluster_view().await;
    teacher
        .until(
            "['Ben', 'Eli'].every(name => document.querySelector('#members')?.textContent.includes(name))",
            TIMEOUT,
        )
        .await;
    teacher.run("window.confirm = (question) => Boolean(window.asked = question)").await;
    remove(&teacher, "tr:has([aria-label='Remove: Ben'])").await;
    teacher.until("window.asked?.includes('locks out Eli')", TIMEOUT).await;
    for guest in &mut guests {
        assert_eq!(guest.process().end().await.code(), Some(4));
    }
}

/// `TABS=30` is a whole class.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_class_joins_by_code_while_a_client_at_the_same_address_guesses() {
    let ([relay], browser) = (start_all([Machine::local()]).await, Browser::start().await);
    let teacher = new_room(&browser, &relay).await;
    let (address, tabs) = (project(&teacher).await, crate::class::tabs());
    // Pupils open the entrance on their own devices. Here, one browser has to open all windows in turn.
    let (mut pupils, opening) = (Vec::new(), Instant::now());
    for _ in 0..tabs {
        pupils.push(browser.open(&address).await);
    }
    println!("{tabs} tabs opened in {:?}", opening.elapsed());
    let (guesser, guesses, started) =
        (Http::new(&format!("http://{}", relay.address)), Cell::new(0_u32), Instant::now());
    let guess = async |_| loop {
        let digits = format!("{:08}", guesses.replace(guesses.get() + 1));
        let code: String =
            digits.bytes().map(|digit| char::from(b"BCDFGHJKLM"[usize::from(digit - b'0')])).collect();
        assert_eq!(guesser.post_json("api/v1/join", &json!({"code": code})).await.unwrap().status, 404);
    };
    let class = async {
        for (number, pupil) in pupils.iter().enumerate() {
            pupil.type_into("#join-name", &format!("P{number}\u{e007}")).await;
        }
        says(&teacher, "#joined", &format!("{tabs} joined")).await;
    };
    tokio::select! {
        _ = join_all((0..100).map(guess)) => unreachable!(),
        () = class => println!("{tabs} tabs joined in {:?}, during {} guesses", started.elapsed(), guesses.get()),
    }
    teacher.screenshot("class-joined").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_page_names_a_room_with_a_lost_essay_and_downloads_the_rest() {
    let [mut relay] = start_all([Machine::local()]).await;
    let api = Http::with_token(&format!("http://{}/api/v1", relay.address), &machine::token(SECRET));
    let created = api.post_json("rooms", &json!({"name": "Español 7b"})).await.unwrap().ok().json();
    let room = format!("rooms/{}", created["room"].as_str().unwrap());
    api.post(&format!("{room}/documents?name=verano"), "Mi verano").await.unwrap().ok();
    relay.process().kill();
    for file in ["blocks.data", "blocks.redb"] {
        std::fs::remove_file(relay.data().join(&room).join(file)).unwrap();
    }
    relay.restart();
    relay.cluster().see("the loss", |view| view["problems"].to_string().contains("texts_lost")).await;

    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.click("#to-cluster").await;
    says(&tab, "#cluster-sentence", "lost in the room espanol-7b").await;
    tab.screenshot("room-in-trouble").await;

    choose_in_menu(&tab, "#list-rooms").await;
    says(&tab, "#my-rooms", "Parts of texts are lost").await;
    assert!(tab.download("[aria-label='Download: Español 7b']").await.starts_with(b"PK"));
    says(&tab, "#my-rooms", "MISSING.txt").await;
    tab.screenshot("room-in-trouble-listed").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn my_rooms_the_list_and_the_filter_show_one_number_of_texts() {
    let [relay] = start_all([Machine::local()]).await;
    let created =
        testkit::wordraft(&["rooms", "create", "class", "--json", "--relay", &relay.link()], b"").await;
    let room = created.json()["room"].as_str().unwrap().to_owned();
    let http =
        Http::with_token(&format!("http://{}/api/v1/rooms/{room}", relay.address), &machine::token(SECRET));
    for (parameters, content) in [
        ("name=essay", "a draft"),
        ("name=essay&replace=name", "the corrected essay"),
        ("name=letter", "Dear Ash"),
        ("name=post/letter", "Dear Ash"),
        ("name=[wordraft word list] verbs", "go -> went"),
        ("name=query&keep=false", "only for a count"),
        ("name=t.csv&column=text&rows=true", "pupil,text\nAna,ferry\nBo,harbour\nCy,tide\nDev,gulls\n"),
    ] {
        http.post(&format!("documents?{parameters}"), content).await.unwrap().ok();
    }

    let browser = Browser::start().await;
    let tab = browser.open(&format!("http://{}/r/{room}#{SECRET}", relay.address)).await;
    says(&tab, ".side h2", "6 texts").await;
    tab.until("document.querySelector('#remaining')?.textContent == 'All 6 texts'", TIMEOUT).await;
    choose_in_menu(&tab, "#list-rooms").await;
    says(&tab, "#my-rooms", "6 texts, last used").await;
}
