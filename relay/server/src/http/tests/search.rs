//! Questions about words in stored texts.

use super::{Server, error_of};
use crate::api::{CollocateList, FrequencyList, LineList, SpreadList, VarietyList};
use crate::budget::{PROCESS, Queue};
use serde::de::DeserializeOwned;
use serde_json::json;

async fn ask<T: DeserializeOwned>(server: &Server, question: &str) -> T {
    serde_json::from_value(server.json(question).await).unwrap()
}

/// Longer than many chunks, with a hit in every line.
fn long_text() -> String {
    (0..200_000).map(|line| format!("line {line} of the deep sea and so on\n")).collect()
}

#[tokio::test]
async fn a_concordance_is_paginated() {
    let server = Server::start().await;
    let long = server.add("b long", long_text()).await;
    server.add("a short", "The deep\nSEA, the see.").await;
    let first: LineList = ask(&server, "find?phrase=deep+sea&width=1&limit=3").await;
    assert_eq!(first.hits, None, "it stops when it has a page");
    let texts: Vec<_> =
        first.lines.iter().map(|line| (&*line.name, line.at, &*line.left, &*line.right)).collect();
    assert_eq!(
        texts,
        [("a short", 4, "The ", ", the"), ("b long", 14, "the ", " and"), ("b long", 47, "the ", " and")]
    );
    assert_eq!(first.lines[0].hit, "deep\nSEA");

    // All pages together have every hit once, in each order.
    for sort in ["text", "left", "right"] {
        let (mut places, mut cursor) = (Vec::new(), String::new());
        loop {
            let question = format!("find?phrase=19999%3F+of&documents={long}&sort={sort}&limit=4{cursor}");
            let page: LineList = ask(&server, &question).await;
            assert!(sort == "text" || page.hits == Some(10));
            places.extend(page.lines.iter().map(|line| line.at));
            match page.cursor {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        let text = long_text();
        let expected: Vec<u64> =
            (199_990..200_000).map(|line| text.find(&format!("{line} of")).unwrap() as u64).collect();
        places.sort_unstable();
        assert_eq!(places, expected, "{sort}");
    }
    let nothing: LineList = ask(&server, "find?phrase=ocean").await;
    assert_eq!((nothing.hits, nothing.lines.len(), nothing.cursor), (Some(0), 0, None));
}

/// The worked example of the literature: texts of 1,000 to 4,000 words.
#[tokio::test]
async fn a_word_list_says_in_how_many_texts_and_how_evenly() {
    let server = Server::start().await;
    let nothing: FrequencyList = ask(&server, "words").await;
    assert_eq!((nothing.total, nothing.texts, nothing.words.len()), (0, 0, 0));
    for (name, words, hits) in [("a", 1000, 5), ("b", 2000, 5), ("c", 3000, 10), ("d", 4000, 0), ("e", 0, 0)]
    {
        server.add(name, "Sea ".repeat(hits) + &"word ".repeat(words - hits) + "\n").await;
    }
    let first: FrequencyList = ask(&server, "words?limit=1").await;
    assert_eq!((first.total, first.texts, &*first.words[0].word), (10_000, 4, "word"));
    let next: FrequencyList = ask(&server, &format!("words?cursor={}", first.cursor.unwrap())).await;
    let [sea] = &next.words[..] else { panic!("{next:?}") };
    assert_eq!((&*sea.word, sea.count, sea.per_million, sea.texts), ("sea", 20, 2000.0, Some(3)));
    assert_eq!((sea.dp, next.cursor), (Some(0.4), None));
    let one: FrequencyList = ask(&server, "words?documents=a&prefix=S").await;
    assert_eq!(
        (one.total, one.words[0].count, one.words[0].texts, one.words[0].dp),
        (1000, 5, Some(1), None)
    );
    // The job of the first question answers the second.
    assert_eq!(server.json("jobs").await["jobs"].as_array().unwrap().len(), 2);
}

#[tokio::test]
async fn range_and_dispersion_do_not_depend_on_the_page_size() {
    let server = Server::start().await;
    for (name, text) in [("a", "sea hill sea"), ("b", "a deep blue sea"), ("c", "no water")] {
        server.add(name, text).await;
    }
    let one: FrequencyList = ask(&server, "words?limit=1").await;
    let all: FrequencyList = ask(&server, "words").await;
    assert_eq!((&*one.words[0].word, one.words[0].texts), ("sea", Some(2)));
    assert_eq!(one.words[0], all.words[0]);
}

#[tokio::test]
async fn collocates_are_the_same_with_a_count_and_without() {
    let server = Server::start().await;
    let text = "the deep sea is deep. a sea of words\n";
    let texts = [text.repeat(3), format!("no {text}")];
    let ids = [server.add("one", texts[0].clone()).await, server.add("two", texts[1].clone()).await];
    let question = "collocates?word=sea&left=1&right=2&min=1&sort=together";
    let counted_here: CollocateList = ask(&server, question).await;
    assert_eq!((counted_here.hits, counted_here.total, counted_here.window), (8, 37, [1, 2]));
    let first = &counted_here.collocates[0];
    assert_eq!((&*first.word, first.together, first.left, first.right, first.count), ("deep", 8, 4, 4, 8));
    assert!(first.formulas[0].starts_with("logDice = 14 + log2(2 × 8 / (8 + 8))"), "{:?}", first.formulas);
    let explained: CollocateList = ask(&server, &format!("{question}&explain=of")).await;
    assert_eq!(explained.collocates.iter().map(|found| &*found.word).collect::<Vec<_>>(), ["of"]);

    // A count of one text, twice, is none of both.
    for counted in [[&ids[0], &ids[0]], [&ids[0], &ids[1]]] {
        let body = json!({"documents": counted, "mode": "words"});
        let job = server.request(reqwest::Method::POST, "jobs").json(&body).send().await.unwrap();
        let job: serde_json::Value = job.json().await.unwrap();
        server.get(&format!("jobs/{}/events", job["id"].as_str().unwrap())).await.text().await.unwrap();
        assert_eq!(ask::<CollocateList>(&server, question).await, counted_here);
    }
}

#[tokio::test]
async fn dispersion_lists_positions_per_text() {
    let server = Server::start().await;
    for (name, words, hits) in [("1", 1000, 5), ("2", 2000, 5), ("3", 3000, 10), ("4", 4000, 0)] {
        server.add(name, "sea ".repeat(hits) + &"word ".repeat(words - hits)).await;
    }
    let spread: SpreadList = ask(&server, "dispersion?phrase=sea").await;
    let rounded = |value: Option<f64>| (value.unwrap() * 1e4).round() / 1e4;
    let measures = [spread.dp, spread.dp_norm, spread.juilland_d].map(rounded);
    assert_eq!((spread.hits, spread.range, measures), (20, [3, 4], [0.4, 0.4444, 0.6154]));
    let first = &spread.texts[0];
    assert_eq!((first.total, first.hits, first.per_million, first.places[0]), (1000, 5, 5000.0, 0.0));
    assert_eq!((spread.texts[3].hits, spread.texts[3].places.len()), (0, 0));
    let one: SpreadList = ask(&server, "dispersion?phrase=sea&documents=1").await;
    assert_eq!((one.hits, one.dp, one.formulas.len()), (5, None, 0));
}

#[tokio::test]
async fn trends_list_frequencies_per_group() {
    let server = Server::start().await;
    for (name, text) in [("a", "a sea"), ("b", "the sea, the sea"), ("c", "hills"), ("d", "a sea of hills")] {
        server.add(name, text).await;
    }
    assert_eq!(error_of(server.get("dispersion?phrase=sea&by=year").await).await.0, 404, "nobody said one");
    let described = json!({"texts": [
        {"text": "a", "fields": {"Year": "1815"}},
        {"text": "b", "fields": {"year": "95"}},
        {"text": "c", "fields": {"year": "1815"}},
    ]});
    let request = server.request(reqwest::Method::PATCH, "documents").json(&described);
    assert_eq!(request.send().await.unwrap().status(), 200);
    let spread = server.json("dispersion?phrase=sea&by=year").await;
    let group = |value: Option<&str>, texts: u64, total: u64, hits: u64| {
        let per_million = hits as f64 / total as f64 * 1e6;
        json!({"value": value, "texts": texts, "total": total, "hits": hits, "per_million": per_million})
    };
    let groups = [group(Some("95"), 1, 4, 2), group(Some("1815"), 2, 3, 1), group(None, 1, 4, 1)];
    assert_eq!((&spread["by"], &spread["groups"]), (&json!("year"), &json!(groups)));
    let table = server.json("frequencies?words=sea,hills&by=year").await;
    assert_eq!(
        [&table["rows"][0]["hits"], &table["rows"][1]["hits"]],
        [&json!([2, 1, 1]), &json!([0, 1, 1])]
    );
    assert_eq!([&table["columns"][1]["name"], &table["columns"][1]["total"]], [&json!("1815"), &json!(3)]);
    let mut without = spread.clone();
    ["by", "groups"].iter().for_each(|field| _ = without.as_object_mut().unwrap().remove(*field));
    assert_eq!(server.json("dispersion?phrase=sea").await, without);
}

#[tokio::test]
async fn variety_is_the_same_with_a_count_and_without() {
    let server = Server::start().await;
    let text = "the cat saw the dog and the dog saw a bird near the old tree and the cat ran to a tree";
    let ids = [server.add("a", text).await, server.add("b", "The whole cata-\nlogue: the catalogue").await];
    let one: VarietyList = ask(&server, "variety?documents=a&window=10").await;
    let rounded = |value: f64| (value * 1e4).round() / 1e4;
    let found = &one.texts[0];
    assert_eq!((&found.document, found.total, found.different, found.once), (&ids[0], 22, 12, 5));
    let measures = [Some(found.ttr), found.standardised_ttr, found.moving_ttr, one.zipf.slope];
    assert_eq!(measures.map(|value| rounded(value.unwrap())), [0.5455, 0.75, 0.8154, -0.5885]);
    assert_eq!((one.together.different, one.zipf.points.len(), found.formulas.len()), (12, 12, 4));

    let both: VarietyList = ask(&server, "variety").await;
    assert_eq!((both.window, both.texts[0].moving_ttr, both.texts[1].total), (1000, None, 5));
    assert_eq!((both.together.total, both.together.different, both.together.once), (27, 14, 6));
    for texts in [&ids[..1], &ids] {
        let body = json!({"documents": texts, "mode": "words"});
        let job = server.request(reqwest::Method::POST, "jobs").json(&body).send().await.unwrap();
        let job: serde_json::Value = job.json().await.unwrap();
        server.get(&format!("jobs/{}/events", job["id"].as_str().unwrap())).await.text().await.unwrap();
    }
    assert_eq!(ask::<VarietyList>(&server, "variety?documents=a&window=10").await, one);
    assert_eq!(ask::<VarietyList>(&server, "variety").await, both);

    // Nine words a line, of which one is new. Windows go on from chunk to chunk.
    server.add("long", long_text()).await;
    let long: VarietyList = ask(&server, "variety?documents=long&window=18").await;
    let found = &long.texts[0];
    assert_eq!((found.total, found.different, found.once), (1_800_000, 200_008, 200_000));
    assert_eq!([found.standardised_ttr, found.moving_ttr], [Some(10.0 / 18.0); 2]);
}

#[tokio::test]
async fn invalid_questions_are_explained() {
    let server = Server::start().await;
    server.add("text", "a sea").await;
    for (question, status) in [
        ("find", 400),
        ("find?phrase=-", 400),
        ("find?phrase=sea&width=51", 400),
        ("find?phrase=sea&limit=0", 400),
        ("find?phrase=sea&limit=50001", 400),
        ("find?phrase=sea&cursor=x", 400),
        ("find?phrase=sea&cursor=aaaaaaaaaaaaaaaa-1-", 404),
        ("find?phrase=sea&documents=other", 404),
        ("collocates?word=sea&left=51", 400),
        ("collocates?word=sea&sort=beauty", 400),
        ("collocates?word=sea&limit=10001", 400),
        ("dispersion?phrase=", 400),
        ("dispersion?word=sea", 400),
        ("frequencies?words=,", 400),
        ("frequencies?words=sea&list=words.txt", 400),
        ("frequencies?words=sea&by=year", 404),
        ("variety?limit=1", 400),
        ("variety?window=0", 400),
        ("variety?window=100001", 400),
        ("variety?documents=other", 404),
    ] {
        assert_eq!(error_of(server.get(question).await).await.0, status, "{question}");
    }
}

#[tokio::test]
async fn a_mistake_gets_its_status_while_the_room_is_busy() {
    let server = Server::start().await;
    server.add("log", "The deep sea.").await;
    let mut running = Vec::new();
    for _ in 0..base::limits::ROOM_QUESTIONS_MAX {
        running.push(PROCESS.admit(&Default::default(), Queue::Questions).await);
    }

    for (question, status) in [
        ("find?phrase=sea&documents=diary", 404),
        ("find?phrase=sea&lemmas=verbs", 404),
        ("find?phrase=(sea&regex=true", 400),
    ] {
        assert_eq!(server.get(question).await.status(), status, "{question}");
    }
}

#[tokio::test]
async fn a_word_list_is_marked_and_is_none_of_the_texts() {
    let server = Server::start().await;
    let text = server.add("log", "We go.").await;
    let list = server.add("[wordraft word list] verbs", "go -> went").await;

    assert_eq!(server.json(&format!("documents/{list}")).await["word_list"], "verbs");
    assert_eq!(server.json(&format!("documents/{text}")).await.get("word_list"), None);
    assert_eq!(server.json("dispersion?phrase=go").await["hits"], 1);
}
