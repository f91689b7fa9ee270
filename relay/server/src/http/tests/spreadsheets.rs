//! Tests of table exports for spreadsheets and programs.

use super::Server;
use reqwest::Method;
use reqwest::header::USER_AGENT;

#[tokio::test]
async fn words_that_look_like_formulas_stay_words() {
    let server = Server::start().await;
    let text = "=1+1 -5 +1.5 -5+a1 - @bob two";
    let count = server.request(Method::POST, "count?mode=whitespace").body(text).send().await.unwrap();
    assert!(count.status().is_success());
    let jobs = server.json("jobs").await;
    let path = format!("jobs/{}/words?format=csv&order=bytes", jobs["jobs"][0]["id"].as_str().unwrap());
    let (escaped, raw) = ("+1.5 '- -5 '-5+a1 '=1+1 '@bob two", "+1.5 - -5 -5+a1 =1+1 @bob two");
    for (program, parameter, expected) in
        [("Mozilla/5.0", "", escaped), ("curl/8.5.0", "&raw=true", raw), ("wordraft/0.2.0", "", raw)]
    {
        let request = server.request(Method::GET, &format!("{path}{parameter}")).header(USER_AGENT, program);
        let table = request.send().await.unwrap().text().await.unwrap();
        let words: Vec<&str> = table.lines().filter_map(|line| line.strip_suffix(",1")).collect();
        assert_eq!(words.join(" "), expected, "{program}");
    }
}
