//! The next release promises every public item of the offered crates. Each new one must be listed, so that this is a decision.

use super::listing::Listing;
use anyhow::ensure;
use std::collections::BTreeSet;

pub const FILE: &str = "additions.txt";

/// The file's content right after a release.
pub const NONE: &str =
    "# The public Rust items that the next release will promise for good. See docs/compatibility.md.\n";

/// Fails unless `listed` has exactly the lines that `today` adds to the release.
pub fn check(today: &Listing, released: &Listing, listed: &str) -> anyhow::Result<()> {
    let new: BTreeSet<String> = today.0.difference(&released.0).map(|line| line.join(" ")).collect();
    let listed = listed.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let listed: BTreeSet<String> = listed.map(str::to_owned).collect();

    let unlisted = Vec::from_iter(&new - &listed).join("\n");
    ensure!(
        unlisted.is_empty(),
        "the next release would promise these items for good:\n{unlisted}\n\
         If only our own crates need one, move it into a module `internal`. Otherwise copy its line to xtask/compatibility/{FILE}."
    );
    let stale = Vec::from_iter(&listed - &new).join("\n");
    ensure!(stale.is_empty(), "remove these lines from xtask/compatibility/{FILE}:\n{stale}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_new_items_must_be_listed() {
        let released = Listing::parse("words\n  ::old()");
        let today = Listing::parse("words\n  ::old()\n  ::new()");
        let error = |today, listed| check(today, &released, listed).unwrap_err().to_string();

        check(&released, &released, NONE).unwrap();
        check(&today, &released, "words ::new()").unwrap();
        assert!(error(&today, NONE).contains("for good:\nwords ::new()\nIf"));
        assert!(error(&released, "words ::new()").starts_with("remove these lines"));
    }
}
