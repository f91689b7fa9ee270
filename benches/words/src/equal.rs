//! Real texts of many languages, counted with every available instruction set and mode, and compared with the references.

use anyhow::ensure;
use others::packages::{LANGUAGES, Packages};
use std::collections::BTreeSet;
use std::path::Path;
use wordraft_words::{InstructionSet, Mode, count_by, reference};

/// Fewer are no proof.
const LANGUAGES_MIN: usize = 10;

pub fn report(directory: &Path) -> anyhow::Result<()> {
    let packages = Packages::new(directory.join("packages"))?;
    let (mut languages, mut bytes) = (BTreeSet::<&str>::new(), 0);
    for (package, adds) in LANGUAGES {
        let mut text = Vec::new();
        if let Err(reason) = packages.read(package, &mut text) {
            println!("left out: {package}: {reason:#}");
            continue;
        }
        for mode in Mode::ALL {
            let expected = reference::table(mode, &text);
            for ability in InstructionSet::all() {
                let is_equal = count_by(ability, mode, &text) == expected;
                ensure!(is_equal, "{package}: another table than the reference's in {mode} by {ability:?}");
            }
            println!("{package}: {} words in {mode}", expected.totals().total);
        }
        bytes += text.len();
        languages.extend(*adds);
    }
    let (count, megabytes) = (languages.len(), bytes / 1_000_000);
    ensure!(count >= LANGUAGES_MIN, "only {count} languages could be had");
    println!("\n{count} languages, {megabytes} MB: every table is that of the reference");
    println!("{}", languages.into_iter().collect::<Vec<_>>().join(" "));
    Ok(())
}
