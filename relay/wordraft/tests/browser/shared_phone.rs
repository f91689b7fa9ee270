//! Pupils share a phone, which reaches the teacher's laptop over plain HTTP and so has no secure context.

use crate::hand_ins::{enter_name, hand_in};
use crate::lab::shows;
use crate::links::scanned;
use crate::rooms::new_room;
use testkit::cluster::TIMEOUT;
use testkit::machine::{Machine, start_all};
use testkit::{Browser, Tab};

/// What the projector shows of a round.
struct Round {
    code: String,
    link: String,
}

impl Round {
    /// Fills in the form of *Collect hand-ins*.
    async fn open(teacher: &Tab, name: &str) -> Round {
        teacher.type_into("#round-name", name).await;
        teacher.click("#open-round").await;
        let code = teacher.text("#code").await;

        let mut link: reqwest::Url = scanned(teacher, 0).await.parse().unwrap();
        link.set_host(Some(Browser::INSECURE_HOST)).unwrap();
        Round { code, link: link.into() }
    }

    async fn scan(&self, phone: &Browser) -> Tab {
        let tab = phone.open(&self.link).await;
        tab.element("#round-state").await;
        assert_eq!(tab.run("return isSecureContext").await, false);
        tab
    }

    async fn type_code(&self, tab: &Tab, name: &str) {
        tab.goto(self.link.split('#').next().unwrap()).await;
        tab.type_into("#join-code", &self.code).await;
        tab.type_into("#join-name", &format!("{name}\u{e007}")).await;
    }
}

async fn collect_hand_ins(laptop: &Browser, relay: &Machine) -> Tab {
    let teacher = new_room(laptop, relay).await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.click("#hand-ins").await;
    teacher
}

/// Waits until the tab shows a form with this name and text, and no text that was handed in.
async fn see_form(tab: &Tab, name: &str, text: &str) {
    let has = |id: &str, value: &str| format!("document.getElementById('{id}')?.value === '{value}'");
    tab.until(&format!("{} && {}", has("pupil-name", name), has("pupil-text", text)), TIMEOUT).await;
    assert_eq!(tab.run("return document.querySelector('#own')").await, serde_json::Value::Null);
}

/// Waits until the relay has answered a request with the pupil's name, which shows any text of that pupil.
async fn see_writing(teacher: &Tab, name: &str) {
    shows(teacher, "#projector .writing", name).await;
}

async fn sign_out(tab: &Tab) {
    tab.run("window.confirm = () => true").await;
    tab.click("#sign-out").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn the_next_pupil_gets_an_empty_form_and_each_finds_her_own_text_or_draft() {
    let [relay] = start_all([Machine::local()]).await;
    let laptop = Browser::start().await;
    let teacher = collect_hand_ins(&laptop, &relay).await;
    let round = Round::open(&teacher, "Week 1").await;
    let phone = Browser::start_phone(None).await;
    let tab = round.scan(&phone).await;
    enter_name(&tab, "Ana").await;
    hand_in(&tab, "We swam in the sea.").await;

    // The next name begins with the first.
    round.type_code(&tab, "Anabel").await;
    see_writing(&teacher, "Anabel").await;
    see_form(&tab, "Anabel", "").await;
    tab.type_into("#pupil-text", "Not sent yet").await;
    tab.reload().await;
    see_form(&tab, "Anabel", "Not sent yet").await;

    tab.goto("about:blank").await;
    tab.back().await;
    see_form(&tab, "", "").await;
    tab.close().await;

    let phone = Browser::start_phone(Some(phone.close().await)).await;
    let tab = round.scan(&phone).await;
    see_form(&tab, "", "").await;
    enter_name(&tab, "Cem").await;
    see_writing(&teacher, "Cem").await;
    see_form(&tab, "Cem", "").await;

    tab.click("#next-pupil").await;
    see_form(&tab, "", "").await;
    enter_name(&tab, "anabel").await;
    see_form(&tab, "anabel", "Not sent yet").await;

    let other_tab = round.scan(&phone).await;
    enter_name(&other_tab, "Ana").await;
    shows(&other_tab, "#own .essay", "We swam in the sea.").await;
    see_form(&tab, "", "").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn signing_out_reaches_all_tabs_and_closes_only_that_pupils_text() {
    let [relay] = start_all([Machine::local()]).await;
    let laptop = Browser::start().await;
    let teacher = collect_hand_ins(&laptop, &relay).await;
    let round = Round::open(&teacher, "Week 1").await;
    let phone = Browser::start_phone(None).await;
    let first = round.scan(&phone).await;
    enter_name(&first, "Ana").await;
    hand_in(&first, "We swam in the sea.").await;
    round.type_code(&first, "Ben").await;
    hand_in(&first, "I read in the garden.").await;

    let second = round.scan(&phone).await;
    enter_name(&second, "Ben").await;
    for tab in [&first, &second] {
        shows(tab, "#own .essay", "garden").await;
    }
    shows(&teacher, "#handed-in", "2 handed in").await;
    teacher.until("!document.querySelector('#still-writing')", TIMEOUT).await;

    sign_out(&second).await;
    for tab in [&first, &second] {
        see_form(tab, "", "").await;
    }

    enter_name(&first, "Ben").await;
    see_writing(&teacher, "Ben").await;
    see_form(&first, "Ben", "").await;
    enter_name(&second, "Ana").await;
    shows(&second, "#own .essay", "We swam in the sea.").await;
}

/// It takes the steps of `docs/teaching.md`, and uses nothing but the page.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_lesson_with_two_rounds_works_on_one_phone() {
    let [relay] = start_all([Machine::local()]).await;
    let laptop = Browser::start().await;
    let teacher = collect_hand_ins(&laptop, &relay).await;
    let phone = Browser::start_phone(None).await;

    let holidays = Round::open(&teacher, "Holidays").await;
    let tab = holidays.scan(&phone).await;
    enter_name(&tab, "Ana").await;
    hand_in(&tab, "We swam in the see.").await;
    tab.click("#next-pupil").await;
    see_form(&tab, "", "").await;
    enter_name(&tab, "Ben").await;
    hand_in(&tab, "I read in the garden.").await;

    holidays.type_code(&tab, "Ana").await;
    tab.click("#correct").await;
    see_form(&tab, "Ana", "We swam in the see.").await;
    tab.run("document.querySelector('#pupil-text').value = ''; window.confirm = () => true").await;
    tab.type_into("#pupil-text", "We swam in the sea.").await;
    tab.click("#send").await;
    shows(&tab, "#own .essay", "the sea.").await;
    shows(&teacher, "#handed-in", "2 handed in").await;

    teacher.click("#close-round").await;
    shows(&tab, "#round-state", "closed").await;
    tab.click("#next-pupil").await;
    tab.type_into("#name-form #pupil-name", "Ben\u{e007}").await;
    shows(&tab, "#own .essay", "garden").await;
    assert!(!tab.text("body").await.contains("Ana"));
    teacher.click("#reveal-round").await;
    tab.click("#others summary").await;
    shows(&tab, "#others .essay", "We swam in the sea.").await;

    teacher.click("#all-rounds").await;
    let pets = Round::open(&teacher, "Pets").await;
    shows(&teacher, "#handed-in", "Nobody has handed in yet").await;
    let tab = pets.scan(&phone).await;
    for (name, text) in [("Ben", "My quokka sleeps."), ("Ana", "Two cats.")] {
        see_form(&tab, "", "").await;
        enter_name(&tab, name).await;
        hand_in(&tab, text).await;
        sign_out(&tab).await;
    }
    see_form(&tab, "", "").await;
    tab.has_no_barriers("hand-in-signed-out").await;
    shows(&teacher, "#handed-in", "2 handed in").await;

    teacher.click("#explore-round").await;
    teacher.until("document.querySelector('#total-words')?.textContent == '5'", TIMEOUT).await;
}
