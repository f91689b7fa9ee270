//! The identity of the user who runs a command: a display name, and a key by which a relay recognises contributors.

use crate::driver::user_directory;
use data_encoding::BASE32_NOPAD;
use relay::os::{host_name, random_bytes, replace_file};
use std::path::Path;
use std::{env, fs};

const FILE_NAME: &str = "client-key";

/// The login name, or else the host name.
pub fn name() -> String {
    let named = ["USER", "USERNAME"].into_iter().filter_map(|variable| env::var(variable).ok());
    named.into_iter().find(|name| !name.is_empty()).unwrap_or_else(host_name)
}

/// Created on first use, and saved in the user's data directory. `None` if it cannot be saved.
pub fn key() -> Option<String> {
    key_in(&user_directory().ok()?)
}

fn key_in(directory: &Path) -> Option<String> {
    if let Ok(key) = fs::read_to_string(directory.join(FILE_NAME)) {
        return Some(key);
    }
    let key = BASE32_NOPAD.encode(&random_bytes::<16>()).to_ascii_lowercase();
    fs::create_dir_all(directory).ok()?;
    replace_file(directory, FILE_NAME, key.as_bytes()).ok()?;
    Some(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_stays_the_same() {
        let directory = tempfile::tempdir().unwrap();
        let folder = directory.path().join("wordraft");
        let key = key_in(&folder).unwrap();
        assert!(key.len() == 26 && key_in(&folder) == Some(key));
        assert_eq!(key_in(&directory.path().join("wordraft/client-key")), None);
    }
}
