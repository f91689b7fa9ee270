//! The page's download size stays within its budget, and what not every visitor needs is loaded on demand.

use serde_json::json;
use testkit::cluster::TIMEOUT;
use testkit::{Browser, TestRelay};

/// Kilobytes with Brotli and with gzip, for the files whose names contain one of the strings.
const BUDGETS: [(&[&str], [usize; 2]); 5] = [
    // The page takes files once these have arrived.
    (&["index.html", "style-", "icon-"], [11, 15]),
    // With the first group and the static site's part, this is the first load: at most 1 MB.
    (&["app-", "worker", "translation"], [965, 1265]),
    (&PARTS, [1080, 1345]),
    (&["counter.js", "counter_bg", "counter_loader"], [256, 335]),
    (&["dictionaries-"], [2100, 2500]),
];

/// The parts of the application that are loaded on demand.
const PARTS: [&str; 2] = ["-split_", "-chunk_"];

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn the_page_is_within_its_budget() {
    let relay = TestRelay::start(0).await;
    let dist = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist")).unwrap();
    let names = dist.map(|file| file.unwrap().file_name().into_string().unwrap());
    let names: Vec<String> = names.filter(|name| !name.ends_with(".br")).collect();
    let origin = testkit::Http::new(&format!("http://127.0.0.1:{}", relay.port()));
    let is_part = |name: &str| PARTS.iter().any(|part| name.contains(part));
    for (patterns, budgets) in BUDGETS {
        for (accepted, budget) in ["gzip, br", "gzip"].into_iter().zip(budgets) {
            let mut bytes = 0;
            for pattern in patterns {
                let is_meant = |name: &&String| name.contains(pattern) && is_part(name) == is_part(pattern);
                let files: Vec<&String> = names.iter().filter(is_meant).collect();
                assert!(!files.is_empty(), "no file {pattern}. Is this the page of `cargo xtask page`?");
                for name in files {
                    let request =
                        origin.request(reqwest::Method::GET, name).header("accept-encoding", accepted);
                    let answer = request.send().await.unwrap().error_for_status().unwrap();
                    bytes += answer.bytes().await.unwrap().len();
                }
            }
            let size = format!("{patterns:?} with {accepted}: {} of {budget} kB", bytes / 1000);
            println!("{size}");
            assert!(bytes / 1000 <= budget, "{size}");
        }
    }
}

/// The parts that the tab has loaded, and whether a worker has loaded the counting module.
const LOADED: &str = "
    const parts = performance.getEntriesByType('resource').flatMap((file) => file.name.match(/split_\\w+/) ?? []).sort();
    const counter = fetch('/counter_loader.js', { cache: 'only-if-cached', mode: 'same-origin' });
    return counter.then((cached) => cached.ok, () => false).then((counter) => ({ parts, counter }));";

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn views_and_counting_workers_are_loaded_on_demand() {
    let (mut relay, browser) = (TestRelay::start(1).await, Browser::start().await);
    let tab = browser.open(&relay.link()).await;
    tab.joined().await;
    assert_eq!(tab.run(LOADED).await, json!({ "parts": [], "counter": false }));
    tab.click("#example-words").await;
    tab.element("#most-frequent").await;
    assert_eq!(tab.run(LOADED).await, json!({ "parts": ["split_files", "split_texts"], "counter": true }));

    relay.kill();
    tab.click("#to-keys").await;
    tab.until("document.querySelector('#keys .unloaded')?.innerText.includes('when the relay')", TIMEOUT)
        .await;
    tab.has_no_barriers("unloaded").await;
    relay.restart().await;
    tab.element("#find-key").await;
}
