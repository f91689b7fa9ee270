//! Two people import the same new table at once, and each insists on replacing. One of their files must count, and only one.

use super::{Rows, View, WATCH_PAUSE, together};
use crate::doubts::{Case, Offer, Source};
use crate::sabotage::COUNTED_TWICE;
use crate::stored_clients::tables::Client;
use catalogue::identity::Intent;
use rows::Values;
use std::cell::Cell;

impl Client {
    pub(super) async fn race_imports(&self, case: &mut Case) -> Result<(), String> {
        let offers = self.draw_sources(case).map(|source| Offer { source, intent: Intent::Replace });
        let files = self.draw_rival_files();
        let acknowledged = Cell::new(0);

        let import = async |person: usize| {
            self.import_unasked(&offers[person], &files[person]).await?;
            acknowledged.update(|imports| imports + 1);
            Ok(())
        };
        let watch = async {
            loop {
                let promised = acknowledged.get();
                check(&self.view(case).await?, &files, promised > 0)?;
                if promised == files.len() {
                    return Ok(());
                }
                self.room.pause(WATCH_PAUSE).await;
            }
        };
        together(vec![Box::pin(import(0)), Box::pin(import(1)), Box::pin(watch)]).await
    }

    /// Draws two sources that have their name or their file in common, or that only their rows connect.
    fn draw_sources(&self, case: &Case) -> [Source; 2] {
        let [name, other_name] = &case.names;
        let [file, other_file] = case.files.map(Some);
        let pairs = match self.room.rng().below(5) {
            0 => [(name, None), (name, None)],
            1 => [(name, file), (name, file)],
            2 => [(name, file), (name, other_file)],
            3 => [(name, file), (other_name, file)],
            _ => [(name, file), (other_name, other_file)],
        };
        pairs.map(|(name, file)| Source::new(name, file))
    }

    /// Draws two files that are equal, or that differ in one row. They have at least four rows in common.
    fn draw_rival_files(&self) -> [Rows; 2] {
        let rng = &mut self.room.rng();
        let first: Rows = (0..5 + rng.below(3)).map(|_| (self.new_row(), Values::new())).collect();

        let mut second = first.clone();
        if rng.below(3) > 0 {
            let (row, cells) = second.pop_first().expect("the file has rows");
            second.insert(self.corrected(row), cells);
        }
        [first, second]
    }
}

/// `is_promised` says whether an import had been acknowledged when the read began.
fn check(view: &View, files: &[Rows; 2], is_promised: bool) -> Result<(), String> {
    match Vec::from_iter(view.tables.values())[..] {
        [] if is_promised => Err("a table was acknowledged, and is missing".to_owned()),
        [] => Ok(()),
        [table] if files.iter().any(|file| file.keys().eq(table.current.keys())) => Ok(()),
        [table] => Err(format!("two imports at once have made {table:?}, which is neither of their files")),
        _ => Err(COUNTED_TWICE.to_owned()),
    }
}
