//! The page's download size stays within its budget.

use testkit::TestRelay;

/// Gzipped kilobytes. The main thread needs the first group before it can take a text; every member then loads the second.
const BUDGETS: [(&[&str], usize); 2] = [
    (&["index.html", "app-", "style-", "icon-"], 830),
    (&["worker", "counter.js", "counter_bg", "counter_loader"], 1500),
];

#[tokio::test]
async fn what_every_visitor_loads_is_within_the_budget() {
    let relay = TestRelay::start(0).await;
    let dist = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist")).unwrap();
    let names: Vec<String> = dist.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
    let origin = testkit::Http::new(&format!("http://127.0.0.1:{}", relay.port()));
    for (prefixes, budget) in BUDGETS {
        let mut bytes = 0;
        for prefix in prefixes {
            let files: Vec<&String> = names.iter().filter(|name| name.starts_with(prefix)).collect();
            assert!(!files.is_empty(), "the page has no file {prefix}");
            for name in files {
                let answer = origin
                    .request(reqwest::Method::GET, name)
                    .header("accept-encoding", "gzip")
                    .send()
                    .await
                    .unwrap();
                bytes += answer.error_for_status().unwrap().bytes().await.unwrap().len();
            }
        }
        println!("{prefixes:?}: {} of {budget} kB", bytes / 1000);
        assert!(
            bytes / 1000 <= budget,
            "{prefixes:?} are {} kB. Is this the page of `cargo xtask page`?",
            bytes / 1000
        );
    }
}
