//! Names of people and texts, and the teacher's view of a class.

use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Tab, TestRelay};

/// Waits until some element that matches contains the text.
pub async fn see(tab: &Tab, selector: &str, text: &str) {
    let all = format!("[...document.querySelectorAll(`{selector}`)]");
    tab.until(&format!("{all}.some((it) => it.textContent.includes(`{text}`))"), TIMEOUT).await;
}

pub async fn paste(tab: &Tab, name: &str, title: &str, text: &str) {
    tab.click("#paste").await;
    for (control, value) in [("#pasted-by", name), ("#pasted-title", title), ("#pasted", text)] {
        tab.type_into(control, value).await;
    }
    tab.click(".paste button").await;
    see(tab, "#arrival", name).await;
    tab.element("#job[data-state=done]").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_teacher_sees_the_whole_class_and_who_wrote_what() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let (token, browser) = (RoomToken::member("correct-horse"), Browser::start().await);
    let open = async |permission| {
        let invitation = Invitation::new(&token, &"lobby".parse().unwrap(), permission, None);
        browser.open(&format!("{}#{invitation}", relay.link())).await
    };
    let hand_in = async |name, text: &str| {
        let tab = open(Permission::Contribute).await;
        tab.element("#documents").await;
        paste(&tab, name, "Mi plan", &text.repeat(10)).await;
        tab
    };
    let (teacher, viewer) = (open(Permission::Manage).await, open(Permission::View).await);
    paste(&teacher, "Eva", "Mi plan", &"sol tren ".repeat(10)).await;
    let ana = hand_in("Ana", "sol playa ").await;
    ana.has_no_barriers("arrival").await;
    see(&teacher, "#frequent #total-words", "40").await;
    hand_in("Bruno", "sol monte ").await.close().await;
    for tab in [&teacher, &viewer] {
        see(tab, "#total-words", "60").await;
        see(tab, ".ranking", "monte").await;
    }
    see(&teacher, ".asked", "3 texts").await;
    see(&viewer, ".asked", "Short texts").await;
    teacher.has_no_barriers("class").await;

    teacher.type_into("#phrase", "sol").await;
    for (tab, answer) in [
        ("context", "#concordance"),
        ("context", "#dispersion"),
        ("read", "#reader h2"),
        ("trend", "#trend svg"),
        ("keywords", "#distinctive"),
        ("frequencies", ".sheet"),
        ("variety", "#variety"),
    ] {
        teacher.click(&format!("#tab-{tab}")).await;
        see(&teacher, answer, "Ana: Mi plan").await;
    }
    hand_in("Carla", "sol río ").await.close().await;
    see(&teacher, ".side h2", "4 texts").await;
    see(&teacher, "#variety", "Bruno: Mi plan").await;
    teacher.has_no_barriers("class-vocabulary").await;

    assert_eq!(ana.run("return document.querySelectorAll('[aria-label^=Rename]').length").await, 1);
    ana.click("#documents tbody:has(input) .name").await;
    ana.click("[aria-label^=Rename]").await;
    ana.type_into(".rename input", " \u{e007}").await;
    see(&ana, ".rename [role=alert]", "cannot be empty").await;
    ana.run("document.querySelector('.unfold').click()").await;
    ana.click("#paste").await;
    ana.has_no_barriers("rename").await;
    ana.type_into(".rename input", "La playa\u{e007}").await;
    for tab in [&ana, &teacher] {
        see(tab, "#documents .name", "La playa").await;
    }
    assert_eq!(viewer.text("#documents .name").await, "Short texts");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_name_survives_a_reload_and_is_not_put_on_collected_texts() {
    let (relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let (tab, folder) = (browser.open(&relay.link()).await, tempfile::tempdir().unwrap());
    paste(&tab, "Eva", "notes.html", "<b>bold</b>").await;
    see(&tab, "#my-name", "Eva").await;
    tab.reload().await;
    tab.element("#documents").await;
    let files = ["essay.txt", "Birch 1901.txt", "one.txt", "two.txt"].map(|name| folder.path().join(name));
    files.iter().for_each(|file| std::fs::write(file, "a rose").unwrap());
    let see_authors = async |expected: &str| {
        let cells = "[...document.querySelectorAll('input[data-field=author]')]";
        tab.until(&format!("{cells}.map((it) => it.value).join() == '{expected}'"), TIMEOUT).await;
    };
    for (some, said) in
        [(&files[..1], "essay.txt, by Eva"), (&files[1..2], "Birch"), (&files[2..], "2 texts")]
    {
        tab.drop_files("#drop", &some.iter().map(|file| &**file).collect::<Vec<_>>()).await;
        see(&tab, "#arrival", said).await;
    }
    see_authors(",Eva,Eva,,").await;
    for expected in [",Eva,Eva,Eva,Eva", ",Eva,Eva,,"] {
        tab.click("#authorship").await;
        see_authors(expected).await;
    }
}
