//! Finished counts beside each other.

use super::{Server, error_of};
use measures::{ComparedTexts, ComparisonReport, Keywords};
use questions::Answered;
use serde_json::{Value, json};
use words::{Mode, count_all};

/// Words that come up to so often, each text with some of its own.
fn text(of: usize, often: usize) -> String {
    (0..3000).map(|word| format!("w{} ", if word % of == 0 { word % often } else { word })).collect()
}

#[tokio::test]
async fn stored_counts_are_compared_as_tables_in_memory_are() {
    let server = Server::start().await;
    let texts = [text(2, 90), text(3, 70)];
    let tables = texts.each_ref().map(|text| count_all(Mode::Words, [text.as_bytes()]).unwrap());
    let mut typical = Keywords::new(tables.each_ref().map(|table| table.totals().total), 2, 30);
    tables[0].for_each_with(&tables[1], |word, counts| typical.offer(counts, || word.to_vec()));

    let ids = [server.add("novel", texts[0].clone()).await, server.add("essay", texts[1].clone()).await];
    let compare = async |query: &str| server.json(&format!("compare?{query}")).await;
    let compared = compare("a=novel&b=essay&top=30").await;
    let job = |side: usize| compared["texts"][side]["job"].as_str().unwrap();
    let of = |name: &str, side: usize| ComparedTexts {
        name: name.to_owned(),
        total: tables[side].totals().total,
        unique: tables[side].totals().unique,
        job: Some(job(side).parse().unwrap()),
    };
    let expected = ComparisonReport::new(Mode::Words, [of("novel", 0), of("essay", 1)], typical.finish());
    assert_eq!(expected.typical.a.len(), 30);

    // As text: figures that are read back may differ in their last digit.
    let work = serde_json::from_value(compared["work"].clone()).unwrap();
    let expected = Answered { work: Some(work), ..Answered::plain(expected, Vec::new()) };
    let answer = server.get("compare?a=novel&b=essay&top=30").await.text().await.unwrap();
    assert_eq!(answer, serde_json::to_string(&expected).unwrap());

    // The same counts, however they are named.
    for (a, b) in [(job(0), job(1)), (&*ids[0], &*ids[1]), (job(0), ""), ("novel", job(1))] {
        assert_eq!(compare(&format!("a={a}&b={b}&top=30")).await, compared, "{a} and {b}");
    }
    assert_eq!(server.json("jobs").await["jobs"].as_array().unwrap().len(), 2, "each text is counted once");

    let word = &compared["typical"]["b"][3];
    let explained = compare(&format!("a=novel&explain={}", word["word"].as_str().unwrap())).await;
    assert_eq!((&explained["count"], &explained["formulas"]), (&word["count"], &word["formulas"]));
}

#[tokio::test]
async fn invalid_comparisons_are_explained() {
    let server = Server::start().await;
    let refusal = async |query: &str| error_of(server.get(&format!("compare?{query}")).await).await;
    assert_eq!(refusal("b=x").await, (400, "bad_request".to_owned()));
    assert_eq!(refusal("a=x").await, (404, "not_found".to_owned()));
    let alone = server.add("novel", "one two two").await;
    assert_eq!(refusal("a=novel").await.0, 400, "there is nothing else");
    server.add("nothing", "").await;
    assert_eq!(refusal("a=novel&b=nothing").await.0, 400, "there are no words");
    server.add("essay", "three").await;
    assert_eq!(refusal("a=novel&b=essay&explain=four").await.0, 404);
    assert_eq!(refusal("a=novel&b=essay&top=100001").await.0, 400);
    let job = server.count(&["other"], "ascii").await;
    let body = json!({"documents": [alone], "mode": "whitespace"});
    let other: Value =
        server.request(reqwest::Method::POST, "jobs").json(&body).send().await.unwrap().json().await.unwrap();
    let other = other["id"].as_str().unwrap();
    assert_eq!(refusal(&format!("a={other}&b={job}")).await.0, 409, "it still runs");
    server.get(&format!("jobs/{other}/events")).await.text().await.unwrap();
    assert_eq!(refusal(&format!("a={other}&b={job}")).await.0, 400, "they have different modes");
}
