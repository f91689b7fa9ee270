//! Hidden words are rows that are not shown. No figure knows of them.

use super::{Server, error_of};
use crate::api::{CollocateList, StopWordLists};
use measures::ComparisonReport;
use serde_json::{Value, json};

const TEXT: &str = "The sea, the SEA. Don’t see the deep sea of ships; ships don't see the sea.";

/// Those of a page after the other.
async fn words(server: &Server, job: &str, query: &str) -> Vec<(String, u64)> {
    let (mut words, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = server.json(&format!("jobs/{job}/words?limit=2&{query}{cursor}")).await;
        let found = page["words"].as_array().unwrap().iter();
        words.extend(
            found.map(|word| (word["word"].as_str().unwrap().to_owned(), word["count"].as_u64().unwrap())),
        );
        match page["cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return words,
        }
    }
}

#[tokio::test]
async fn words_of_a_job_are_hidden_in_any_form_and_phrases_by_their_ends() {
    let server = Server::start().await;
    for mode in ["words", "unicode"] {
        let job = server.count(&[TEXT], mode).await;
        for order in ["count", "word"] {
            let all = words(&server, &job, &format!("order={order}")).await;
            let shown =
                words(&server, &job, &format!("order={order}&stop_words=English&without=SHIPS,+boat")).await;
            let hidden = ["the", "don't", "don’t", "of", "ships"];
            let expected: Vec<_> = all.into_iter().filter(|(word, _)| !hidden.contains(&&**word)).collect();
            assert_eq!(shown, expected);
            assert_eq!(shown.len(), 3, "{shown:?}");
        }
        let csv =
            server.get(&format!("jobs/{job}/words?format=csv&stop_words=english&without=ships%0A")).await;
        assert_eq!(csv.text().await.unwrap(), "word,count\nsea,4\nsee,2\ndeep,1\n");
    }
    let body = json!({"documents": [server.add("text", TEXT).await], "sequence": 2});
    let job: Value =
        server.request(reqwest::Method::POST, "jobs").json(&body).send().await.unwrap().json().await.unwrap();
    let job = job["id"].as_str().unwrap();
    server.get(&format!("jobs/{job}/events")).await.text().await.unwrap();
    let phrases = words(&server, job, "stop_words=english").await;
    let expected =
        [("don't see", 2), ("deep sea", 1), ("sea don't", 1), ("ships don't", 1), ("ships ships", 1)];
    assert_eq!(phrases, expected.map(|(phrase, count)| (phrase.to_owned(), count)));
}

#[tokio::test]
async fn answers_have_the_same_figures_without_hidden_words() {
    let server = Server::start().await;
    server.add("one", TEXT).await;
    server.add("other", "The hills and the valleys of the hills").await;
    let collocates = async |query: &str| -> CollocateList {
        let answer =
            server.json(&format!("collocates?word=sea&min=1&sort=together&documents=one{query}")).await;
        serde_json::from_value(answer).unwrap()
    };
    let mut all = collocates("").await;
    all.collocates.retain(|found| !["the", "don't", "of"].contains(&&*found.word));
    assert_eq!(collocates("&stop_words=english").await, all);

    let compare = async |query: &str| -> ComparisonReport {
        serde_json::from_value(server.json(&format!("compare?a=one&b=other&min=1{query}")).await).unwrap()
    };
    let mut all = compare("").await;
    for words in [&mut all.typical.a, &mut all.typical.b] {
        words.retain(|found| !["the", "don't", "of", "and", "hills"].contains(&&*found.word));
        words.truncate(2);
    }
    assert_eq!(compare("&stop_words=english&without=hills&top=2").await, all);
}

#[tokio::test]
async fn languages_without_a_list_are_refused_and_the_others_listed() {
    let server = Server::start().await;
    let matched: StopWordLists =
        serde_json::from_value(server.json("stop-words?words=und+der+die+meer").await).unwrap();
    let best = matched.languages.iter().max_by_key(|list| list.matches).unwrap();
    assert_eq!((best.name.as_str(), best.matches), ("german", Some(3)));
    let dutch = matched.languages.iter().find(|list| list.name == "dutch").unwrap();
    assert!(dutch.matches.unwrap() > 1);
    assert_eq!(
        matched.languages.iter().filter_map(|list| list.own_matches).sum::<u64>(),
        4,
        "no word counts twice"
    );
    let lists: StopWordLists = serde_json::from_value(server.json("stop-words").await).unwrap();
    assert!(lists.languages.iter().any(|list| list.name == "english" && list.words > 100), "{lists:?}");
    let job = server.count(&[TEXT], "words").await;
    for route in [&*format!("jobs/{job}/words?"), "collocates?word=sea&", "compare?a=text&"] {
        let refused = server.get(&format!("{route}stop_words=english,klingon")).await;
        assert_eq!(error_of(refused).await, (400, "bad_request".to_owned()), "{route}");
    }
}
