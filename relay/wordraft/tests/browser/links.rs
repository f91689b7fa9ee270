//! The links under *Invite*, as people copy them and as phones read them.

use node::wire::identity::RoomToken;
use rqrr::PreparedImage;
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Http, Tab, TestRelay};

/// What a camera reads from the code number `index` of a page.
pub async fn scanned(tab: &Tab, index: usize) -> String {
    let code = format!("document.querySelectorAll('svg.qr')[{index}]");
    let side = tab.run(&format!("return {code}.viewBox.baseVal.width")).await.as_u64().unwrap() as usize;
    let squares = tab.run(&format!("return {code}.lastElementChild.getAttribute('d')")).await;
    let mut dark = vec![false; side * side];
    for square in squares.as_str().unwrap().split('M').skip(1) {
        let (x, rest) = square.split_once(' ').unwrap();
        let (y, _) = rest.split_once('h').unwrap();
        dark[y.parse::<usize>().unwrap() * side + x.parse::<usize>().unwrap()] = true;
    }
    const DOT: usize = 4;
    let mut image =
        PreparedImage::prepare_from_bitmap(side * DOT, side * DOT, |x, y| dark[y / DOT * side + x / DOT]);
    image.detect_grids()[0].decode().unwrap().1
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn one_link_contributes_and_the_other_is_view_only() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    // What others open is the proxy's address; this test has no other than the relay's own.
    const PUBLIC: &str = "https://words.example";
    let arguments = ["--secret-file", secret.path().to_str().unwrap(), "--public-url", PUBLIC];
    let relay = TestRelay::start_with(1, &arguments).await;
    let here = format!("http://127.0.0.1:{}", relay.port());
    let link = format!("{here}/r/lobby#correct-horse");
    let browser = Browser::start().await;
    let tab = browser.open(&link).await;
    tab.click("#invite > summary").await;
    tab.until("document.querySelectorAll('svg.qr').length == 3", TIMEOUT).await;
    let contribute = scanned(&tab, 0).await;
    assert!(contribute.starts_with(&format!("{PUBLIC}/r/lobby#contribute.20")), "it expires: {contribute}");
    let watch = scanned(&tab, 1).await;
    assert!(watch.starts_with(&format!("{PUBLIC}/r/lobby#watch.")), "{watch}");

    // As on a page that came without TLS.
    tab.run("Object.defineProperty(navigator, 'clipboard', { value: undefined })").await;
    let button = "[aria-label$='view-only link']";
    tab.hold_timers(true).await;
    tab.click(button).await;
    tab.until(&format!("document.querySelector(\"{button}\").textContent == 'Copied'"), TIMEOUT).await;
    tab.until(&format!("document.activeElement.matches(\"#invite[open] {button}\")"), TIMEOUT).await;
    tab.screenshot("links").await;
    tab.hold_timers(false).await;

    let watching = browser.open(&watch.replace(PUBLIC, &here)).await;
    watching.load_cluster_view().await;
    watching.until("document.querySelectorAll('#members tbody tr').length == 2", TIMEOUT).await;
    let address = format!("http://127.0.0.1:{}/api/v1/rooms/lobby", relay.port());
    let room = Http::with_token(&address, &RoomToken::member("correct-horse").to_text());
    let text = room.post("documents?name=roses", "a rose is a rose").await.unwrap().ok().json();
    room.post_json("jobs", &json!({"documents": [text["id"]]})).await.unwrap().ok();
    watching.until("document.querySelector('#total-words')?.textContent == '5'", TIMEOUT).await;
    assert_eq!(watching.text("#documents .name").await, "Short texts");
    // But for those that only look.
    let controls = "[...document.querySelectorAll('main button, main input')]
        .filter(it => it.checkVisibility() && !it.closest('.search, #filter, .tabs, #most-frequent, .name'))";
    assert_eq!(watching.run(&format!("return {controls}.map(it => it.textContent)")).await, json!([]));
    watching.screenshot("watching").await;

    // Last: had it been closed, it would be a member for another 30 s.
    let contributing = browser.open(&contribute.replace(PUBLIC, &here)).await;
    contributing.joined().await;
    contributing.until("document.querySelector('#documents .name')?.textContent == 'roses'", TIMEOUT).await;
    let buttons = "return [...document.querySelectorAll('#documents button')].map(it => it.textContent)";
    assert_eq!(contributing.run(buttons).await, json!(["roses", "Count"]), "somebody else has added it");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}
