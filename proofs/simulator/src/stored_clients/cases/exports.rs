//! A person imports exports that may be versions of each other, and answers the room's questions.
//!
//! Nobody else changes these tables, so every read must show exactly what the [model](crate::doubts) expects.

use super::{Contents, Rows};
use crate::doubts::{Case, Effect, GRADE};
use crate::stored_clients::tables::{Client, pick};
use base::ids::DocumentId;
use rows::Values;
use std::collections::BTreeMap;

/// With a fourth export, a row that has left a table could return, which the owners of the other tables already test.
const EXPORTS: usize = 3;

/// Two tables with fewer rows in common raise no question.
const SHARED_ROWS_MIN: usize = 4;

type Tables = BTreeMap<DocumentId, Contents>;

/// Whether two tables have most of the smaller one's rows in common. Every row has a unique text.
fn share_rows(one: &Rows, other: &Rows) -> bool {
    let shared = one.keys().filter(|row| other.contains_key(row)).count();
    shared >= SHARED_ROWS_MIN && 2 * shared > one.len().min(other.len())
}

impl Client {
    pub(super) async fn import_exports(&self, case: &mut Case) -> Result<(), String> {
        let mut tables = Tables::new();
        for _ in 0..EXPORTS {
            let rows = self.draw_export(&tables);
            if let Some(table) = self.import_and_answer(case, &mut tables, &rows).await? {
                self.grade_row(case, &mut tables, table).await?;
            }
        }
        self.check_tables(case, &tables).await
    }

    /// Draws a file that has many, some or none of a stored table's rows. A few of them are corrected, and at least one is new.
    fn draw_export(&self, tables: &Tables) -> Rows {
        let rng = &mut self.room.rng();
        let kept_eighths = [0, 5, 8, 8][rng.below(4) as usize];
        let original = pick(rng, tables.values());

        let mut rows = Rows::new();
        for &row in original.iter().flat_map(|table| table.current.keys()) {
            if rng.below(8) < kept_eighths {
                let version = if rng.below(6) == 0 { self.corrected(row) } else { row };
                rows.insert(version, Values::new());
            }
        }

        let size = (rows.len() + 1).max(4 + rng.below(7) as usize);
        while rows.len() < size {
            rows.insert(self.new_row(), Values::new());
        }
        rows
    }

    /// Returns the table that has the rows, unless the person has cancelled.
    async fn import_and_answer(
        &self,
        case: &mut Case,
        tables: &mut Tables,
        rows: &Rows,
    ) -> Result<Option<DocumentId>, String> {
        let mut next = Some(case.draw_offer(&mut self.room.rng()));
        while let Some(offer) = next {
            let effect = case.effect_of(&offer, |id| share_rows(&tables[&id].current, rows));
            let outcome = self.import(&offer, rows).await?;
            effect.check_question(&offer, outcome.as_ref().err())?;

            let Ok(imported) = outcome else {
                self.model.borrow_mut().doubts += 1;
                self.check_tables(case, tables).await?;
                next = offer.draw_answer(&mut self.room.rng());
                continue;
            };

            let replaced = Some(imported.table).filter(|id| tables.contains_key(id));
            if effect != replaced.map_or(Effect::Adds, Effect::Replaces) {
                return Err(format!("{offer:?} has replaced {replaced:?}, but its effect is {effect:?}"));
            }
            tables.entry(imported.table).or_default().replace(&offer, rows);
            case.record(imported.table, &offer, &effect);
            return Ok(Some(imported.table));
        }
        Ok(None)
    }

    /// Grades a row that has no grade. The value names the table and the row, so a grade in any other place is noticed.
    async fn grade_row(&self, case: &Case, tables: &mut Tables, table: DocumentId) -> Result<(), String> {
        let view = self.view(case).await?;
        compare(&view.tables, tables)?;

        let rows = tables.get_mut(&table).into_iter().flat_map(|contents| &mut contents.current);
        let ungraded = rows.filter(|(_, fields)| !fields.contains_key(GRADE));
        let Some((row, fields)) = pick(&mut self.room.rng(), ungraded) else { return Ok(()) };

        let grade = format!("{} of {table}", row.name());
        self.type_field(view.ids[&(table, *row)], GRADE, &grade).await?;
        fields.insert(GRADE.to_owned(), grade);
        Ok(())
    }

    async fn check_tables(&self, case: &Case, expected: &Tables) -> Result<(), String> {
        compare(&self.view(case).await?.tables, expected)
    }
}

fn compare(found: &Tables, expected: &Tables) -> Result<(), String> {
    if found != expected {
        return Err(format!("the exports were read as {found:?} instead of {expected:?}"));
    }
    Ok(())
}
