//! Tabs whose relay fails move to another, with their node and their work.

use rcgen::{KeyPair, PublicKeyData as _};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject as _;
use sha2::{Digest as _, Sha256};
use testkit::cluster::TIMEOUT;
use testkit::machine::{Machine, leader, start_all};
use testkit::{Browser, Tab, wordraft};

async fn put(tab: &Tab, key: &str) {
    assert!(tab.run(&format!("return wordraft.put('{key}', 'from a tab')")).await.is_u64());
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test released-page"]
async fn a_page_keeps_working_when_its_machine_is_dead() {
    let mut machines = start_all([(); 3].map(|()| Machine::local())).await;
    machines[0].room().post("documents?name=garden", "a rose by the sea").await.unwrap().ok();
    let links = wordraft(&["link", "--watch", "--relay", &machines[0].link()], b"").await.output();
    let browser = Browser::start().await;
    let tab = browser.open(&machines[0].link()).await;
    let node = tab.joined().await;
    let viewer = browser.open(links.lines().next().unwrap()).await;
    viewer.element("#documents .name").await;

    // Only the released page has parts.
    let mut files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../dist")).unwrap();
    if files.any(|file| file.unwrap().file_name().to_string_lossy().contains("split_keys")) {
        let has_loaded =
            "performance.getEntriesByType('resource').some((it) => it.name.includes('split_keys'))";
        tab.until(has_loaded, TIMEOUT).await;
    }

    machines[0].process().kill();
    put(&tab, "moved").await;
    assert_eq!(machines[1].cluster().get("moved").await, "from a tab");
    assert_eq!(tab.joined().await, node);
    tab.element("#moved").await;
    tab.has_no_barriers("moved").await;

    // A question goes to the other relay, and the views need nothing from the dead one.
    tab.type_into(".search input", "rose\n").await;
    tab.element("#concordance tr[dir]").await;
    add_files_without_workers(&tab).await;
    tab.click("#to-keys").await;
    tab.until("document.querySelector('#keys')?.innerText.includes('moved')", TIMEOUT).await;
    tab.click("#to-cluster").await;
    tab.element("#members").await;
    tab.screenshot("moved-cluster").await;
    machines[2].room().post("documents?name=shore", "the sea ".repeat(500)).await.unwrap().ok();
    viewer.until("document.querySelector('#documents').innerText.includes('shore')", TIMEOUT).await;

    browser.opened_by(tab.click("#moved a")).await.joined().await;
}

/// The tab cannot load workers from its dead relay. The others count its plain text, and it says where to add other files.
async fn add_files_without_workers(tab: &Tab) {
    let folder = tempfile::tempdir().unwrap();
    let files = [("field.txt", "green grass"), ("wood.html", "<p>tall trees</p>")].map(|(name, text)| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    });
    tab.drop_files("#drop", &[&files[0], &files[1]]).await;
    tab.until("document.querySelector('#total-words')?.textContent == '2'", TIMEOUT).await;
    let (problem, elsewhere) = (tab.text(".problem").await, tab.text("#moved a").await);
    assert!(problem.contains("wood.html") && problem.contains(&elsewhere), "{problem}");
}

#[tokio::test]
#[ignore = "needs Chromium: cargo xtask test browser"]
async fn a_tab_with_tls_moves_to_another_relay() {
    let mut machines = [(); 3].map(|()| Machine::local());
    let link = machines[0].start_with_tls().await;
    machines[1..].iter_mut().for_each(|machine| machine.join(&link));
    leader(&machines).await;
    let key = PrivateKeyDer::from_pem_file(machines[0].data().join("relay/authority.pem")).unwrap();
    let key = KeyPair::try_from(&key).unwrap().subject_public_key_info();
    let browser = Browser::start_trusting(&Sha256::digest(key)).await;
    let tab = browser.open(&link).await;
    tab.joined().await;
    put(&tab, "before").await;
    machines[0].process().kill();
    put(&tab, "moved").await;
    tab.element("#moved a[href^='https://']").await;
}
