//! Tests of table exports for spreadsheets and programs.

use super::Server;
use reqwest::Method;

#[tokio::test]
async fn words_that_look_like_formulas_stay_words() {
    let server = Server::start().await;
    let text = "=1+1 -5 +1.5 -5+a1 - @bob two";
    let count = server.request(Method::POST, "count?mode=whitespace").body(text).send().await.unwrap();
    assert!(count.status().is_success());
    let jobs = server.json("jobs").await;
    let path = format!("jobs/{}/words?format=csv&order=bytes", jobs["jobs"][0]["id"].as_str().unwrap());
    let (escaped, raw) = ("+1.5 '- -5 '-5+a1 '=1+1 '@bob two", "+1.5 - -5 -5+a1 =1+1 @bob two");
    for (parameter, expected) in [("", escaped), ("&raw=true", raw)] {
        let request = server.request(Method::GET, &format!("{path}{parameter}"));
        let table = request.send().await.unwrap().text().await.unwrap();
        let words: Vec<&str> = table.lines().filter_map(|line| line.strip_suffix(",1")).collect();
        assert_eq!(words.join(" "), expected, "{parameter}");
    }
}
