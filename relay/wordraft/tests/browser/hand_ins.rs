//! Pupils hand in over plain http, correct their texts, and read the others' only once the teacher reveals them.

use crate::lab::shows;
use crate::links::scanned;
use crate::rooms::new_room;
use testkit::cluster::TIMEOUT;
use testkit::machine::{Machine, start_all};
use testkit::{Browser, Tab};

/// A name counts once its field loses the focus.
pub async fn enter_name(pupil: &Tab, name: &str) {
    pupil.type_into("#pupil-name", &format!("{name}\u{e004}")).await;
}

pub async fn hand_in(pupil: &Tab, text: &str) {
    pupil.type_into("#pupil-title", "Summer").await;
    pupil.type_into("#pupil-text", text).await;
    pupil.click("#send").await;
    shows(pupil, "#own .essay", text).await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_round_hides_the_texts_until_it_is_revealed_and_the_next_starts_without_ticks() {
    let [relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.element("#invite .copyable").await;
    assert!(!teacher.text("#invite").await.contains("#contribute"), "the class may be watching");
    teacher.click("#hand-ins").await;
    teacher.until("document.activeElement.id == 'round-name'", TIMEOUT).await;
    teacher.type_into("#round-name", "Week 1").await;
    teacher.has_no_barriers("rounds").await;
    teacher.click("#open-round").await;
    let code = teacher.text("#code").await;
    let link = scanned(&teacher, 0).await;

    let ana = browser.open(&link).await;
    enter_name(&ana, "Ana").await;
    ana.has_no_barriers("hand-in-form").await;
    shows(&teacher, "#projector .writing", "Ana").await;
    teacher.screenshot("round-still-writing").await;
    hand_in(&ana, "We swam in the see.").await;
    ana.reload().await;
    ana.click("#correct").await;
    ana.run("document.querySelector('#pupil-text').value = ''").await;
    ana.type_into("#pupil-text", "We swam in the sea.").await;
    ana.run("window.confirm = question => (window.asked = question, true)").await;
    ana.click("#send").await;
    shows(&ana, "#own .essay", "the sea.").await;
    assert!(ana.run("return window.asked").await.as_str().unwrap().contains("“Summer” by Ana"));
    ana.has_no_barriers("hand-in-receipt").await;

    // Another phone, which types the code.
    let phone = Browser::start().await;
    let ben = phone.open(link.split('#').next().unwrap()).await;
    ben.type_into("#join-code", &code).await;
    ben.type_into("#join-name", "<b>Ben\u{e007}").await;
    shows(&teacher, "#projector .writing", "<b>Ben").await;
    hand_in(&ben, "I read in the garden.").await;
    assert!(!ben.text("body").await.contains("Ana"));
    shows(&teacher, "#handed-in", "2 handed in").await;
    teacher.until("!document.querySelector('#still-writing')", TIMEOUT).await;
    teacher.has_no_barriers("round").await;

    teacher.click("#reveal-round").await;
    ben.click("#others summary").await;
    shows(&ben, "#others .essay", "We swam in the sea.").await;
    shows(&ana, "#others summary", "<b>Ben: Summer").await;
    ben.has_no_barriers("hand-in-revealed").await;

    teacher.click("#explore-round").await;
    teacher.until("document.querySelector('#total-words')?.textContent == '10'", TIMEOUT).await;
    shows(&teacher, "#documents", "Ana: Summer").await;
    teacher.element("#frequent.projected .cloud text").await;
    teacher.screenshot("round-words").await;
    teacher.click("#invite > summary").await;
    teacher.click("#hand-ins").await;
    teacher.type_into("#round-name", "Week 2: what would you change in our town, and why?\u{e007}").await;
    shows(&teacher, "#handed-in", "Nobody has handed in yet").await;
    teacher
        .until("document.querySelector('#code')?.getBoundingClientRect().bottom < innerHeight", TIMEOUT)
        .await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_classmate_who_has_joined_the_room_sees_a_hand_in_only_once_it_is_revealed() {
    let [relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.click("#hand-ins").await;
    teacher.type_into("#round-name", "Week 1\u{e007}").await;
    teacher.element("#code").await;
    let pupil = browser.open(&scanned(&teacher, 0).await).await;
    pupil.type_into("#pupil-name", "Zzana").await;
    hand_in(&pupil, "We swam in the sea.").await;

    let room = teacher.run("return location.pathname.split('/')[2]").await;
    let link = relay.link().replace("lobby", room.as_str().unwrap());
    testkit::wordraft(&["documents", "add", "--name", "notes", "-", "--relay", &link], b"A rose")
        .await
        .output();
    let invitation = testkit::wordraft(&["link", "--contribute", "--relay", &link], b"").await.output();
    let classmate = browser.open(invitation.lines().next().unwrap()).await;
    shows(&classmate, "#documents", "notes").await;
    assert!(!classmate.text("body").await.contains("Zzana"));

    teacher.click("#reveal-round").await;
    shows(&classmate, "#documents", "Zzana").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_pupil_whose_name_was_corrected_replaces_her_text_and_another_name_is_announced() {
    let [relay] = start_all([Machine::local()]).await;
    let browser = Browser::start().await;
    let teacher = new_room(&browser, &relay).await;
    teacher.joined().await;
    teacher.click("#invite > summary").await;
    teacher.click("#hand-ins").await;
    teacher.type_into("#round-name", "Week 1\u{e007}").await;
    teacher.element("#code").await;
    let pupil = browser.open(&scanned(&teacher, 0).await).await;
    pupil.type_into("#pupil-name", "Aan").await;
    hand_in(&pupil, "We swam in the see.").await;

    let room = teacher.run("return location.pathname.split('/')[2]").await;
    let link = relay.link().replace("lobby", room.as_str().unwrap());
    let describe = ["documents", "describe", "author=Aan", "--field=author=Ana", "--relay", &link];
    testkit::wordraft(&describe, b"").await.output();

    // Returns the last question that the pupil has confirmed.
    let correct = async |name: &str, text: &str| {
        pupil.reload().await;
        pupil.click("#correct").await;
        pupil.element("#pupil-text").await;
        pupil.run("window.confirm = question => (window.asked = question, true)").await;
        pupil
            .run("for (const id of ['pupil-name', 'pupil-text']) document.getElementById(id).value = ''")
            .await;
        enter_name(&pupil, name).await;
        pupil.type_into("#pupil-text", text).await;
        pupil.click("#send").await;
        shows(&pupil, "#own .essay", text).await;
        pupil.run("return window.asked").await.as_str().unwrap().to_owned()
    };
    let texts =
        async || testkit::wordraft(&["words", "--json", "--relay", &link], b"").await.json()["texts"].clone();

    assert!(correct("Ana", "We swam in the sea.").await.starts_with("Replace “Summer” by Ana?"));
    assert_eq!(texts().await, 1);
    assert!(correct("Ben", "I read in the garden.").await.ends_with("by Ana stays handed in too."));
    assert_eq!(texts().await, 2);
}
