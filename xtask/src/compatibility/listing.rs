//! Listings of what an interface offers, and their comparison with the last release. The tests that guard the commands
//! and the HTTP API include this file too.
//!
//! A listing is a sorted outline. Each line of the release must remain, and new lines are allowed. For a restriction,
//! which begins with `!`, it is the other way round: it may go, but must not be added to a released line.

use std::collections::BTreeSet;
use std::path::Path;

/// The variable that makes the tests record their listings. Its value is the commit of the release.
pub const RECORD: &str = "RECORD_RELEASE";

const RESTRICTION: &str = "! ";
const INDENT: &str = "  ";
const BREAKS_SHOWN_MAX: usize = 40;

/// The lines of an outline, each with the lines that it is nested in.
#[derive(Default)]
pub struct Listing(pub BTreeSet<Vec<String>>);

impl Listing {
    /// Returns the new line, as a parent for others.
    pub fn add(&mut self, parent: &[String], text: impl Into<String>) -> Vec<String> {
        let line = [parent, &[text.into()]].concat();
        self.0.insert(line.clone());
        line
    }

    pub fn parse(outline: &str) -> Listing {
        let (mut listing, mut parent) = (Listing::default(), Vec::new());
        for line in outline.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let text = line.trim_start();
            parent.truncate((line.len() - text.len()) / INDENT.len());
            parent = listing.add(&parent, text);
        }
        listing
    }

    pub fn read(file: &Path) -> Result<Listing, String> {
        let outline = std::fs::read_to_string(file);
        Ok(Listing::parse(&outline.map_err(|error| format!("cannot read {}: {error}", file.display()))?))
    }

    pub fn write(&self, file: &Path, commit: &str) -> Result<(), String> {
        let lines = self.0.iter().map(|line| INDENT.repeat(line.len() - 1) + &line[line.len() - 1] + "\n");
        let outline = format!("# Recorded from release {commit}.\n{}", lines.collect::<String>());
        std::fs::write(file, outline).map_err(|error| format!("cannot write {}: {error}", file.display()))
    }

    /// What would break a program that was written against the release. A removed line stands for those nested in it.
    pub fn breaks(&self, released: &Listing) -> Vec<String> {
        let changes = self.0.symmetric_difference(&released.0).filter_map(|line| {
            let (text, parent) = line.split_last()?;
            let is_in_both = parent.is_empty() || self.0.contains(parent) && released.0.contains(parent);
            match (text.strip_prefix(RESTRICTION), released.0.contains(line)) {
                (None, true) if is_in_both => Some(format!("removed or changed: {}", line.join(" "))),
                (Some(text), false) if is_in_both => {
                    Some(format!("new restriction: {} {text}", parent.join(" ")))
                }
                _ => None,
            }
        });
        changes.collect()
    }

    /// Compares with the release in `file`. If nothing breaks and a commit is given, records it as the last release.
    pub fn guard(&self, file: &Path, commit: Option<&str>) -> Result<(), String> {
        report(file, &self.breaks(&Listing::read(file)?))?;
        commit.map_or(Ok(()), |commit| self.write(file, commit))
    }
}

/// Fails if there are breaks.
fn report(file: &Path, breaks: &[String]) -> Result<(), String> {
    if breaks.is_empty() {
        return Ok(());
    }
    let mut shown = breaks[..breaks.len().min(BREAKS_SHOWN_MAX)].to_vec();
    if breaks.len() > shown.len() {
        shown.push(format!("and {} more", breaks.len() - shown.len()));
    }
    Err(format!(
        "this breaks programs that were written against the last release:\n  {}\n\
         Keep the released form. If users gain from the break, give the upgrade step in CHANGELOG.md, and edit \
         xtask/compatibility/{}.",
        shown.join("\n  "),
        file.file_name().unwrap_or_default().display()
    ))
}
