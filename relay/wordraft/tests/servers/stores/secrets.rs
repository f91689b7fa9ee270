//! A relay keeps the secret and the certificate authority that a release stored, and a revoked secret stays revoked.

use super::{ask, unpacked};
use std::fs;
use testkit::{Machine, archive, wordraft_binary};

/// The secret and the authority's fingerprint.
fn fragment(link: &str) -> &str {
    link.split_once('#').expect("a link has a secret").1
}

#[tokio::test]
async fn the_secrets_and_the_authority_of_every_release_are_kept() {
    for (release, data) in unpacked("secrets") {
        // The secret with which it is started is the revoked one.
        let mut relay = Machine::local_in(data.path());
        let link = relay.start_with_tls().await;

        let saved = fs::read_to_string(data.path().join("fragment")).unwrap();
        assert_eq!(fragment(&link), saved, "{release}");
        let colour = ask(&link, &wordraft_binary(), &["kv", "get", "colour"]).await;
        assert_eq!(colour.trim_end(), "red", "{release}");
    }
}

#[tokio::test]
#[ignore = "it makes a store: cargo xtask store COMMIT"]
async fn a_store_is_made() {
    let program = archive::released_program();
    let folder = tempfile::tempdir().unwrap();
    let mut relay = Machine::local_in(folder.path());
    relay.program = program.clone();
    relay.start_with_tls().await;
    relay.process().stop().await;

    relay.start_first(&["--tls", "--json", "--new-secret"]);
    let link = relay.printed_link().await;
    ask(&link, &program, &["kv", "put", "colour", "red"]).await;
    relay.process().stop().await;

    fs::write(folder.path().join("fragment"), fragment(&link)).unwrap();
    archive::pack(folder.path(), &archive::new_store("secrets"));
}
