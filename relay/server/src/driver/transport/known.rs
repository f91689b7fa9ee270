//! The addresses of the relays, kept in a node's folder: it can then start while the relay in its link is down.

use std::path::Path;

const FILE_NAME: &str = "relay-addresses.json";

/// A missing or damaged file is ignored: the node learns the addresses again when it connects.
pub(super) fn read(folder: &Path) -> Option<Vec<String>> {
    relay::os::read_json(&folder.join(FILE_NAME)).ok()?
}

pub(super) fn write(folder: &Path, addresses: &[String]) {
    if read(folder).as_deref() == Some(addresses) {
        return;
    }
    let text = serde_json::json!(addresses).to_string();
    if let Err(error) = relay::os::replace_file(folder, FILE_NAME, text.as_bytes()) {
        tracing::warn!(target: super::LOG, %error, "cannot save the addresses of the relays");
    }
}
