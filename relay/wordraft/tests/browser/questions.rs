//! Somebody asks the texts on the page, and sends the others a link to the answer.

use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, Http, Tab, TestRelay};

async fn asked(tab: &Tab, phrase: &str) {
    tab.element("#phrase").await;
    tab.run("document.querySelector('#phrase').value = ''").await;
    tab.type_into("#phrase", phrase).await;
    tab.click("#ask-word button").await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn every_view_answers_and_a_link_shows_the_same() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let voyage =
        "The old ship left, and the deep sea was calm. ".repeat(30) + "Nobody saw the cold sea again.";
    let garden = "A rose is a rose; roses are red. The sea is far. ".repeat(40);
    for (name, text) in [("voyage.txt", voyage), ("garden.txt", garden)] {
        room.post(&format!("documents?name={name}"), text).await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;

    tab.until("document.querySelectorAll('#documents .name').length == 2", TIMEOUT).await;
    tab.click("#tab-keywords").await;
    tab.click("#typical option:nth-child(2)").await;
    tab.until("document.querySelector('#typical-words caption')?.innerText.includes('voyage')", TIMEOUT)
        .await;
    let words = "return [...document.querySelectorAll('#typical-words table')].map((table) => table.innerText).join('|')";
    let words = tab.run(words).await.as_str().unwrap().to_owned();
    let (of_voyage, of_garden) = words.split_once('|').unwrap();
    assert!(of_voyage.contains("voyage.txt") && of_voyage.contains("ship"), "{words}");
    assert!(of_garden.contains("garden.txt") && of_garden.contains("rose"), "{words}");
    tab.click("#typical-words .explained .small").await;
    assert!(tab.text("#typical-words .formulas").await.contains("G2 = 2 × ("));

    asked(&tab, "sea").await;
    tab.until("document.querySelectorAll('#dispersion tbody tr').length == 2", TIMEOUT).await;
    let headline = tab.text("#headline").await;
    assert!(headline.contains("Times\n71\n") && headline.contains("Texts\n2 of 2"), "{headline}");
    tab.until("document.querySelectorAll('#concordance tr[dir]').length == 50", TIMEOUT).await;
    tab.click("#concordance .more").await;
    tab.until("document.querySelectorAll('#concordance tr[dir]').length == 71", TIMEOUT).await;
    tab.click("#concordance tr[dir] button").await;
    assert_eq!(tab.text("#concordance .passage mark").await, "sea");
    tab.until("document.querySelector('#collocates tbody').innerText.includes('deep')", TIMEOUT).await;
    tab.click("#dispersion tbody .strip div").await;
    assert_eq!(tab.text("#dispersion .passage mark").await, "sea");

    let address = tab.run("return location.href").await.as_str().unwrap().to_owned();
    assert!(address.contains("?word=sea"), "{address}");
    let other = browser.open(&address).await;
    other.until("document.querySelectorAll('#concordance tr[dir]').length == 50", TIMEOUT).await;

    // What somebody types stays while others bring texts.
    tab.run("document.querySelector('#phrase').value = ''").await;
    tab.type_into("#phrase", "half a que").await;
    room.post("documents?name=later.txt", "more").await.unwrap().ok();
    tab.until("document.querySelectorAll('#documents .name').length == 3", TIMEOUT).await;
    assert_eq!(tab.run("return document.querySelector('#phrase').value").await, "half a que");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn warnings_are_shown_once_and_leave_with_their_answer() {
    let relay = TestRelay::start(1).await;
    for _ in 0..2 {
        relay.room().post("documents?name=log.txt", "The deep sea. ".repeat(9)).await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;

    asked(&tab, "sea?").await;
    tab.until(
        "document.querySelector('#warnings')?.innerText.includes('If you meant a question mark')",
        TIMEOUT,
    )
    .await;

    // The dispersion and the collocates both leave out the copy.
    asked(&tab, "sea").await;
    tab.element("#collocates table").await;
    assert_eq!(tab.text("#warnings").await, "Left out: 1 text with the same name and content as another.");
    tab.screenshot("warnings").await;
    browser.close().await;
}

/// Three texts of three years.
async fn store(room: &Http) {
    let texts = [
        ("voyage", "1815", "The old ship left, and the deep sea was calm. ".repeat(30)),
        ("garden", "1820", "A rose is a rose; roses are red. The sea is far. ".repeat(40)),
        ("diary", "1832", "The old ship came back. ".repeat(20)),
    ];
    for (name, year, text) in texts {
        room.post(&format!("documents?name={name}"), text).await.unwrap().ok();
        let said = json!({ "texts": [{ "text": name, "fields": { "year": year } }] });
        let said = room.request(reqwest::Method::PATCH, "documents").json(&said).send().await.unwrap();
        assert_eq!(said.status(), 200);
    }
}

const ROWS: &str = "[...document.querySelectorAll('#frequent tbody th')].map((phrase) => phrase.innerText)";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test"]
async fn phrases_are_counted_once_searched_and_asked_about() {
    let relay = TestRelay::start(1).await;
    store(&relay.room()).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab.click("#tab-words").await;
    tab.choose("#length", "3").await;
    tab.until(&format!("{ROWS}.length == 20 && {ROWS}[0] == 'the old ship'"), TIMEOUT).await;

    tab.click("#frequent .more").await;
    tab.until(&format!("{ROWS}.length > 20"), TIMEOUT).await;
    tab.type_into("#begins", "rose").await;
    tab.until(&format!("{ROWS}.every((phrase) => phrase.startsWith('rose'))"), TIMEOUT).await;
    tab.has_no_barriers("phrases").await;

    let address = tab.run("return location.href").await.as_str().unwrap().to_owned();
    assert!(address.contains("?frequent=words&length=3"), "{address}");
    // Earlier releases had a tab for phrases, and links to it.
    let other = browser.open(&address.replace("frequent=words&length=3", "phrases=3")).await;
    other.until(&format!("{ROWS}.length == 20"), TIMEOUT).await;
    let jobs = relay.room().get("jobs").await.unwrap().ok().json();
    let of_phrases = jobs["jobs"].as_array().unwrap().iter().filter(|job| job["sequence"] == 3);
    assert_eq!(of_phrases.count(), 1, "the second tab has the same count: {jobs}");

    other.click("#frequent tbody button").await;
    other.until("document.querySelector('#headline')?.innerText.includes('Rank')", TIMEOUT).await;
    let headline = other.text("#headline").await;
    assert!(headline.contains("Times\n50\n") && headline.contains("Rank\n1 of "), "{headline}");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn answers_stay_while_the_relay_is_away() {
    let mut relay = TestRelay::start(1).await;
    store(&relay.room()).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    asked(&tab, "sea").await;
    let is_shown = "document.querySelector('#headline') && document.querySelector('#concordance tr[dir]')";
    tab.until(is_shown, TIMEOUT).await;
    tab.type_into("#phrase", " and more").await;
    relay.kill();
    tab.until("document.querySelector('#connection.waiting')", TIMEOUT).await;
    let is_there = format!("{is_shown} && document.querySelector('#phrase').value == 'sea and more'");
    tab.until(&is_there, TIMEOUT).await;
    relay.restart().await;
    tab.until("document.querySelector('#connection.good')", TIMEOUT).await;
    assert!(tab.run(&format!("return Boolean({is_there})")).await.as_bool().unwrap());
}

/// The word list goes by the rules that somebody chose where texts come in, and so does its link.
#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn words_are_listed_with_custom_rules() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    for (name, text) in [("lettre", "L’école, une école de 1815"), ("essai", "Ecole de musique")] {
        room.post(&format!("documents?name={name}"), text).await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let list = |expected: &str| {
        let rows = "[...document.querySelectorAll('#frequent tbody tr')].map((row) => [...row.querySelectorAll('th, .number')].map((cell) => cell.innerText).join(' '))";
        format!("{rows}.join('|').startsWith('{expected}')")
    };
    tab.click("#tab-words").await;
    tab.until(&list("de 2 250,000 2 "), TIMEOUT).await;
    tab.click("#method summary").await;
    tab.click(".rules summary").await;
    for option in [1, 2, 3] {
        tab.click(&format!(".rules fieldset label:nth-of-type({option})")).await;
    }
    tab.until(&list("ecole 3 428,571 2 "), TIMEOUT).await;
    tab.has_no_barriers("frequent").await;
    tab.click("#tab-words").await;
    let address = tab.run("return location.href").await.as_str().unwrap().to_owned();
    assert!(address.contains("?frequent=words&rules=words%2Celision%2Cno-accents%2Cno-numbers"), "{address}");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_view_only_link_shows_figures_and_neither_lines_nor_phrases() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct-horse").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let token = RoomToken::member("correct-horse");
    let room = Http::with_token(&relay.room().url(""), &token.to_text());
    store(&room).await;
    room.get("words").await.unwrap().ok();
    let watch = Invitation::new(&token, &"lobby".parse().unwrap(), Permission::View, None);
    let browser = Browser::start().await;
    let watching = browser.open(&format!("{}?phrases=2&mentioning=sea#{watch}", relay.link())).await;
    watching.until(&format!("{ROWS}.includes('rose') && !{ROWS}.join().includes(' ')"), TIMEOUT).await;
    assert_eq!(watching.run("return document.querySelector('#length, #mentioning')").await, json!(null));

    let texts = room.get("documents").await.unwrap().ok().json();
    let ids: Vec<_> = texts["documents"].as_array().unwrap().iter().map(|text| &text["id"]).collect();
    room.post_json("jobs", &json!({ "documents": ids, "sequence": 2 })).await.unwrap().ok();
    watching.goto(&format!("{}#{watch}", relay.link())).await;
    watching
        .until("document.querySelector('#job-state')?.innerText.includes('2-word phrases')", TIMEOUT)
        .await;
    watching.until("document.querySelector('#job')?.dataset.state == 'done'", TIMEOUT).await;
    assert_eq!(watching.run("return document.body.innerText.includes('old ship')").await, json!(false));

    asked(&watching, "sea").await;
    watching.until("document.querySelector('#dispersion')?.innerText.includes('Short texts')", TIMEOUT).await;
    let text = "return document.querySelector('#concordance, #collocates, #dispersion td button, #dispersion svg, #mention')";
    assert_eq!(watching.run(text).await, json!(null));
    watching.has_no_barriers("watching-word").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn trends_and_variety_have_plots_with_tables_behind_them() {
    let relay = TestRelay::start(1).await;
    store(&relay.room()).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    asked(&tab, "ship").await;
    tab.until("document.querySelectorAll('#grouped tbody tr').length == 3", TIMEOUT).await;
    tab.choose("#by", "year").await;
    tab.until("document.querySelectorAll('#grouped .point').length == 3", TIMEOUT).await;
    tab.click("#grouped summary").await;
    assert!(tab.text("#grouped tbody").await.starts_with("1815"));
    tab.has_no_barriers("word").await;
    let address = tab.run("return location.href").await.as_str().unwrap().to_owned();
    assert!(address.contains("?word=ship&by=year"), "{address}");

    tab.click("#tab-variety").await;
    tab.until("document.querySelectorAll('#variety .figures tbody tr').length == 3", TIMEOUT).await;
    // No text has 1,000 words.
    tab.choose("#variety select", "1000").await;
    tab.until("document.querySelector('#variety .figures tbody')?.innerText.includes('–')", TIMEOUT).await;
    tab.choose("#variety select", "100").await;
    tab.until("document.querySelector('#variety .figures tbody')?.innerText.includes('0.09')", TIMEOUT).await;
    tab.click("#variety .explained .small").await;
    assert!(tab.text("#variety .formulas").await.contains('/'));
    tab.until("document.querySelector('#zipf .point')", TIMEOUT).await;
    tab.has_no_barriers("variety").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn texts_are_described_chosen_and_compared_by_group() {
    let relay = TestRelay::start(1).await;
    let room = relay.room();
    let texts = [("voyage", "the deep sea "), ("island", "a far sea "), ("garden", "a red rose by the sea ")];
    for (name, text) in texts {
        room.post(&format!("documents?name={name}"), text.repeat(20)).await.unwrap().ok();
    }
    let browser = Browser::start().await;
    let (tab, other) = (browser.open(&relay.link()).await, browser.open(&relay.link()).await);
    tab.joined().await;
    tab.click("#describe summary").await;
    tab.until("document.querySelectorAll('#describe input[type=checkbox]').length == 3", TIMEOUT).await;
    assert_eq!(tab.run("return document.querySelectorAll('#filter .menus .popover').length").await, 0);

    tab.type_into("#field", "author").await;
    for (value, ticked) in [("Ada <b>", vec!["island", "voyage"]), ("Bo", vec!["garden"])] {
        tab.run_with(
            "for (const label of document.querySelectorAll('#describe .ticks label'))
                if (arguments[0].includes(label.innerText.trim())) label.click()",
            vec![json!(ticked)],
        )
        .await;
        tab.type_into("#value", value).await;
        tab.click("#describe button[type=submit]").await;
        tab.until(
            &format!(
                "[...document.querySelectorAll('#documents input')].some((cell) => cell.value == '{value}')"
            ),
            TIMEOUT,
        )
        .await;
    }
    tab.has_no_barriers("described").await;
    tab.click("#describe button[type=submit]").await;
    assert_eq!(tab.text("#describe [role=alert]").await, "Select at least one text.");

    // Others see it at once.
    asked(&other, "sea").await;
    let headline =
        |texts: &str| format!("document.querySelector('#headline')?.innerText.includes('Texts\\n{texts}')");
    other.until(&headline("3 of 3"), TIMEOUT).await;
    other.open_filter("author").await;
    other
        .until("document.querySelector('#filter-author .ticks')?.textContent == 'AuthorAda <b>2Bo1'", TIMEOUT)
        .await;
    other.click("#filter-author [value='Ada <b>']").await;
    other.until(&headline("2 of 2"), TIMEOUT).await;
    assert_eq!(other.text("#word .asked").await, "“sea” · Ada <b>");
    let address = other.run("return location.href").await.as_str().unwrap().to_owned();
    assert!(address.contains("texts=author%3DAda"), "{address}");
    tab.goto(&address).await;
    tab.until(&headline("2 of 2"), TIMEOUT).await;
    assert!(tab.text("#remaining").await.contains("2 of 3 texts"));
    tab.has_no_barriers("group").await;

    // The first two groups stand there already.
    tab.click("#tab-keywords").await;
    tab.until("document.querySelectorAll('#typical-words caption').length == 2", TIMEOUT).await;
    let sides = tab.text("#typical-words .charts").await;
    assert!(sides.contains("Keywords of Ada <b>") && sides.contains("Keywords of Bo"), "{sides}");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn stop_words_are_hidden_by_default() {
    let relay = TestRelay::start(1).await;
    store(&relay.room()).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    tab.click("#tab-words").await;
    tab.choose("#length", "3").await;
    tab.until(&format!("{ROWS}[0] == 'the old ship'"), TIMEOUT).await;
    tab.click("#frequent .hiding summary").await;
    let english = "[...document.querySelectorAll('#frequent .hiding label')].find((label) => label.innerText.startsWith('English'))";
    tab.until(english, TIMEOUT).await;
    tab.run(&format!("{english}.click()")).await;
    tab.until(&format!("{ROWS}.length && !{ROWS}.some((phrase) => phrase.startsWith('the '))"), TIMEOUT)
        .await;
    assert!(tab.text("#frequent .hiding p").await.contains("common English words"));

    // The next time too.
    tab.reload().await;
    tab.until(&format!("{ROWS}.length && !{ROWS}.some((phrase) => phrase.startsWith('the '))"), TIMEOUT)
        .await;
    tab.click("#frequent .hiding p button").await;
    tab.until(&format!("{ROWS}[0] == 'the old ship'"), TIMEOUT).await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn given_words_are_tabulated_by_text_and_by_year() {
    let relay = TestRelay::start(1).await;
    store(&relay.room()).await;
    let browser = Browser::start().await;
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    let shows = |cells: &str| {
        format!(
            "[...document.querySelectorAll('.sheet tr > *')].map((it) => it.innerText).join(' ') == '{cells}'"
        )
    };
    tab.click("#tab-frequencies").await;
    // U+E007 is the Enter key.
    tab.type_into("#frequencies-input", "sea, old ship\u{e007}").await;
    tab.until(&shows("word diary garden voyage sea 0 83,333 100,000 old ship 200,000 0 100,000"), TIMEOUT)
        .await;
    tab.screenshot("frequencies").await;
    tab.has_no_barriers("frequencies").await;
    tab.choose("#frequencies select", "year").await;
    tab.click("#frequencies [type=checkbox]").await;
    let by_year = shows("word 1815 1820 1832 sea 30 40 0 old ship 30 0 20");
    tab.until(&by_year, TIMEOUT).await;

    let other = browser.open(tab.run("return location.href").await.as_str().unwrap()).await;
    other.until(&by_year, TIMEOUT).await;
    assert_eq!(other.run("return document.querySelector('#frequencies-input').value").await, "sea, old ship");
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}
