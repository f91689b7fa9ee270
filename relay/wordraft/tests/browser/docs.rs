//! The page on which the API can be tried works under the policy that it is sent with.

use node::wire::identity::RoomToken;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_route_is_tried_with_the_token_of_the_room() {
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "correct horse").unwrap();
    let relay = TestRelay::start_with(1, &["--secret-file", secret.path().to_str().unwrap()]).await;
    let browser = Browser::start().await;
    let tab = browser.open(&format!("http://127.0.0.1:{}/api/docs", relay.port())).await;
    tab.until("document.querySelector('.btn.authorize')", TIMEOUT).await;
    tab.click(".btn.authorize").await;
    tab.type_into(".auth-container input", &RoomToken::member("correct horse").to_text()).await;
    tab.click(".auth-btn-wrapper .authorize").await;
    tab.click(".auth-btn-wrapper .btn-done").await;

    tab.click("#operations-cluster-show_cluster .opblock-summary-control").await;
    tab.click("#operations-cluster-show_cluster .execute").await;
    let answer = "document.querySelector('.live-responses-table .highlight-code')?.innerText";
    tab.until(&format!("{answer}?.includes('\"healthy\": true')"), TIMEOUT).await;
    tab.screenshot("api_docs").await;
    let errors = browser.console_errors().await;
    assert!(errors.is_empty(), "{errors:?}");
    browser.close().await;
}
