//! The page is for everybody: in each of its states axe-core finds nothing that keeps people out, in dark and light, on a desktop and on
//! a phone, and the console stays empty.

use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn nothing_on_any_page_keeps_people_out() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let secret = secret.path().to_str().unwrap();
    let arguments = ["--tls", "--secret-file", secret, "--public-url", "https://words.local"];
    let relay = TestRelay::start_with(1, &arguments).await;
    let browser = Browser::start().await;
    let page = |path: &str| format!("http://127.0.0.1:{}/{path}", relay.port());

    let nameless = browser.open("data:text/html,<button></button>").await;
    assert!(!nameless.barriers().await.is_empty(), "what keeps people out is found");

    let choice = browser.open(&page("r/lobby#correct-horse")).await;
    choice.has_no_barriers("choice").await;
    choice.run("document.querySelectorAll('details').forEach((details) => details.open = true)").await;
    choice.has_no_barriers("choice-open").await;

    let tab = browser.open(&page("r/lobby?here#correct-horse")).await;
    tab.joined().await;
    tab.has_no_barriers("start").await;
    tab.click("#paste").await;
    tab.has_no_barriers("paste").await;
    let texts = tempfile::tempdir().unwrap();
    let [one, other] = ["roses", "more roses"].map(|name| texts.path().join(name));
    [&one, &other].iter().for_each(|path| std::fs::write(path, "a rose is a rose").unwrap());
    tab.choose_files("#file", &[&one, &other]).await;
    tab.until("document.querySelector('#total-words')?.textContent == '10'", TIMEOUT).await;
    tab.type_into("#find", "ro").await;
    tab.until("document.querySelectorAll('#most-frequent tbody tr').length == 1", TIMEOUT).await;
    tab.run("document.querySelectorAll('details:not(.popover)').forEach((details) => details.open = true)")
        .await;
    tab.has_no_barriers("counted").await;
    for panel in ["invite", "menu"] {
        tab.click(&format!("#{panel} > summary")).await;
        tab.has_no_barriers(panel).await;
        // U+E00C is the Escape key.
        tab.type_into(&format!("#{panel} > summary"), "\u{e00c}").await;
        tab.until("!document.querySelector('.popover[open]')", TIMEOUT).await;
    }

    let watch = tab.run("return document.querySelectorAll('#invite .copyable code')[1].textContent").await;
    let (_, watch) = watch.as_str().unwrap().split_once('#').unwrap();
    let watching = browser.open(&page(&format!("r/lobby?here#{watch}"))).await;
    watching.until("document.querySelector('#total-words')?.textContent == '10'", TIMEOUT).await;
    watching.has_no_barriers("watching").await;
    tab.click("#documents .name").await;
    tab.click("#documents .actions button:last-child").await;
    tab.element(".deleting").await;
    assert_eq!(tab.barriers().await, [""; 0]);

    let wrong = browser.open(&page("r/lobby?here#wrong-horse")).await;
    wrong.until("document.querySelector('#refused')", TIMEOUT).await;
    wrong.has_no_barriers("refused").await;

    let docs = browser.open(&page("api/docs")).await;
    docs.until("document.querySelector('.opblock')", TIMEOUT).await;
    docs.has_no_barriers("docs").await;

    let manual = browser.open(&page("manual/questions")).await;
    manual.has_no_barriers("manual").await;

    let said = browser.console().await;
    assert!(said.is_empty(), "{said:?}");
    browser.close().await;
}
