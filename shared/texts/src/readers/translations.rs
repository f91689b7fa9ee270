//! Reader for gettext's catalogues (.po), as a table of `source` and `target`. Only one language is counted at a time.

use crate::input::Refusal;
use crate::records::{Records, SOURCE, TARGET};

pub fn gettext(text: &str, records: &mut Records<'_>) -> Result<(), Refusal> {
    records.columns(&[SOURCE, TARGET], &["msgid", "msgstr"].map(String::from));
    let (mut entry, mut cell, mut number) = ([String::new(), String::new()], None, 0);
    // A last keyword ends the last entry.
    for line in text.lines().map(str::trim).chain(["msgid \"\""]) {
        let Some((keyword, quoted)) = line.split_once('"').filter(|_| !line.starts_with('#')) else {
            continue;
        };
        match keyword.trim() {
            "" => {}
            "msgid" => {
                // The entry without a source is the catalogue's header.
                if !entry[0].is_empty() {
                    number += 1;
                    records.record(number, &entry)?;
                }
                (entry, cell) = (Default::default(), Some(0));
            }
            // Plural forms repeat the sentence.
            keyword => cell = matches!(keyword, "msgstr" | "msgstr[0]").then_some(1),
        }
        if let Some(cell) = cell {
            let mut letters = quoted.strip_suffix('"').unwrap_or(quoted).chars();
            while let Some(letter) = letters.next() {
                entry[cell].push(match letter {
                    '\\' => letters.next().map_or('\\', |escaped| {
                        if matches!(escaped, 'n' | 't' | 'r') { '\n' } else { escaped }
                    }),
                    _ => letter,
                });
            }
        }
    }
    Ok(())
}
