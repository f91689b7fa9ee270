//! Tests of table exports for spreadsheets and programs.

use super::Server;
use reqwest::Method;
use reqwest::header::USER_AGENT;

#[tokio::test]
async fn words_that_look_like_formulas_stay_words() {
    let server = Server::start().await;
    let count = server.request(Method::POST, "count?mode=whitespace").body("=1+1 two").send().await.unwrap();
    assert!(count.status().is_success());
    let jobs = server.json("jobs").await;
    let path = format!("jobs/{}/words?format=csv", jobs["jobs"][0]["id"].as_str().unwrap());
    for (program, row) in [("Mozilla/5.0", "'=1+1,1"), ("wordraft/0.2.0", "=1+1,1")] {
        let request = server.request(Method::GET, &path).header(USER_AGENT, program);
        let table = request.send().await.unwrap().text().await.unwrap();
        assert!(table.lines().any(|line| line == row), "{program}: {table}");
    }
}
