//! The page's download size stays within its budget.

use testkit::TestRelay;

/// Kilobytes with Brotli and with gzip. The first group takes files, the second shows the page, and the third is the tab's node.
const BUDGETS: [(&[&str], [usize; 2]); 3] = [
    (&["index.html", "style-", "icon-"], [15, 15]),
    (&["app-"], [570, 780]),
    (&["worker", "counter.js", "counter_bg", "counter_loader"], [930, 1260]),
];

#[tokio::test]
async fn what_every_visitor_loads_is_within_the_budget() {
    let relay = TestRelay::start(0).await;
    let dist = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist")).unwrap();
    let names = dist.map(|file| file.unwrap().file_name().into_string().unwrap());
    let names: Vec<String> = names.filter(|name| !name.ends_with(".br")).collect();
    let origin = testkit::Http::new(&format!("http://127.0.0.1:{}", relay.port()));
    for (prefixes, budgets) in BUDGETS {
        for (accepted, budget) in ["gzip, br", "gzip"].into_iter().zip(budgets) {
            let mut bytes = 0;
            for prefix in prefixes {
                let files: Vec<&String> = names.iter().filter(|name| name.starts_with(prefix)).collect();
                assert!(!files.is_empty(), "the page has no file {prefix}");
                for name in files {
                    let request =
                        origin.request(reqwest::Method::GET, name).header("accept-encoding", accepted);
                    let answer = request.send().await.unwrap().error_for_status().unwrap();
                    bytes += answer.bytes().await.unwrap().len();
                }
            }
            let size = format!("{prefixes:?} with {accepted}: {} of {budget} kB", bytes / 1000);
            println!("{size}");
            assert!(bytes / 1000 <= budget, "{size}. Is this the page of `cargo xtask page`?");
        }
    }
}
