//! A person deletes the rows that meet a condition, while a colleague changes the table and a third person reads it.
//!
//! The model selects the rows itself, on the state that the deletion has read. Every read must have all of them or none, and all others.

use super::{Contents, Rows, View, WATCH_PAUSE, together};
use crate::doubts::{Case, Offer, Source};
use crate::sabotage::DELETED_OTHERWISE;
use crate::stored_clients::files::Version;
use crate::stored_clients::tables::{Client, pick};
use base::ids::DocumentId;
use base::rng::Rng;
use catalogue::identity::Intent;
use node::api::{ErrorCode, Request};
use rows::{RowSet, Values};
use std::cell::RefCell;
use std::collections::BTreeSet;
use stored::Cluster as _;
use stored::tables::Listing;

/// The value that the condition names.
const WITHDRAWN: &str = "no";

/// The condition spares these values. A deletion takes a value as it is written.
const SPARED: [&str; 3] = ["yes", "No", "not yet"];

/// The column that the condition tests. No other case has it, since a condition reaches the whole room.
struct Consent {
    column: String,
    /// How many of four rows meet the condition, on average.
    withdrawn_quarters: u64,
}

impl Consent {
    fn cell(&self, value: &str) -> Values {
        [(self.column.clone(), value.to_owned())].into()
    }

    fn draw_cell(&self, rng: &mut Rng) -> Values {
        let is_withdrawn = rng.below(4) < self.withdrawn_quarters;
        self.cell(if is_withdrawn { WITHDRAWN } else { SPARED[rng.below(SPARED.len() as u64) as usize] })
    }

    fn is_withdrawn(&self, fields: &Values) -> bool {
        fields.get(&self.column).is_some_and(|value| value == WITHDRAWN)
    }

    /// A current row takes all its versions with it. An earlier version goes alone.
    fn select(&self, table: &Contents) -> BTreeSet<Version> {
        let mut selected = BTreeSet::new();
        for (row, _) in table.current.iter().filter(|(_, fields)| self.is_withdrawn(fields)) {
            selected.insert(*row);
            selected.extend(table.earlier.keys().filter(|version| version.key == row.key));
        }
        selected.extend(table.earlier.iter().filter(|(_, fields)| self.is_withdrawn(fields)).map(|it| it.0));
        selected
    }
}

/// What the colleague does meanwhile. It brings back no deleted row, so its order with the deletion does not matter.
enum Rival {
    /// Types the value of the condition for the row with this id.
    Withdraws(DocumentId),
    Imports(Rows),
}

/// What is known at one moment about the two changes.
#[derive(Clone, Debug)]
struct Progress {
    /// The states that the table can have without the deletion. The one before the colleague's change goes once that is acknowledged.
    states: Vec<Contents>,
    /// The rows that the deletion has selected. The set is empty until then.
    selected: BTreeSet<Version>,
    is_deleted: bool,
}

impl Progress {
    fn new(states: Vec<Contents>) -> RefCell<Progress> {
        RefCell::new(Progress { states, selected: BTreeSet::new(), is_deleted: false })
    }

    fn is_settled(&self) -> bool {
        self.is_deleted && self.states.len() == 1
    }

    /// Whether a read that began at this point can find `seen`, if the deletion has `selected` these rows by its end.
    fn allows(&self, seen: &Contents, selected: &BTreeSet<Version>) -> bool {
        let is_before = !self.is_deleted && self.states.contains(seen);
        is_before || self.states.iter().any(|state| without(state, selected) == *seen)
    }
}

fn without(table: &Contents, rows: &BTreeSet<Version>) -> Contents {
    let mut rest = table.clone();
    rest.current.retain(|row, _| !rows.contains(row));
    rest.earlier.retain(|row, _| !rows.contains(row));
    rest
}

impl Client {
    pub(super) async fn delete_by_condition(&self, case: &mut Case) -> Result<(), String> {
        let column = format!("consent{}", self.next_number());
        let consent = Consent { column, withdrawn_quarters: 1 + self.room.rng().below(4) };
        let offer = Offer { source: Source::new(&case.names[0], None), intent: Intent::Replace };

        // The second import makes earlier versions.
        let mut before = Contents::default();
        for _ in 0..2 {
            let rows = self.draw_responses(&before, &consent);
            self.import_unasked(&offer, &rows).await?;
            before.replace(&offer, &rows);
        }

        let (rival, after) = self.draw_rival(case, &offer, &before, &consent).await?;
        let progress = Progress::new(vec![before, after]);
        let change = async {
            self.room.pause(WATCH_PAUSE).await;
            match &rival {
                Rival::Withdraws(row) => self.type_field(*row, &consent.column, WITHDRAWN).await?,
                Rival::Imports(rows) => self.import_unasked(&offer, rows).await?,
            }
            progress.borrow_mut().states.remove(0);
            Ok(())
        };
        let delete = async {
            self.room.pause(WATCH_PAUSE).await;
            let ids = self.delete_withdrawn(case, &consent, &progress).await?;

            // A client that misses the reply sends the same request again.
            self.delete(ids).await
        };
        together(vec![Box::pin(change), Box::pin(delete), Box::pin(self.watch(case, &progress))]).await?;

        // A second run of the command finds only a row that the colleague has withdrawn since the first.
        let (_, rest) = self.checked_view(case, &progress).await?;
        let repetition = Progress::new(vec![rest]);
        self.delete_withdrawn(case, &consent, &repetition).await?;
        self.checked_view(case, &repetition).await.map(drop)
    }

    /// Draws a file that keeps, corrects or drops each current row, and has new ones.
    fn draw_responses(&self, table: &Contents, consent: &Consent) -> Rows {
        let rng = &mut self.room.rng();
        let mut rows = Rows::new();
        for (&row, fields) in &table.current {
            match rng.below(6) {
                0 => {}
                1..4 => _ = rows.insert(self.corrected(row), consent.draw_cell(rng)),
                _ => _ = rows.insert(row, consent.cell(&fields[&consent.column])),
            }
        }
        for _ in 0..1 + rng.below(4) {
            rows.insert(self.new_row(), consent.draw_cell(rng));
        }
        rows
    }

    /// Returns the colleague's change, and what it makes of the table.
    async fn draw_rival(
        &self,
        case: &Case,
        offer: &Offer,
        table: &Contents,
        consent: &Consent,
    ) -> Result<(Rival, Contents), String> {
        let (view, _) = self.checked_view(case, &Progress::new(vec![table.clone()])).await?;
        let rng = &mut self.room.rng();
        let mut after = table.clone();

        if rng.below(2) == 0 {
            let ((_, row), id) = pick(rng, view.ids.into_iter()).expect("the table has rows");
            after.current.entry(row).or_default().extend(consent.cell(WITHDRAWN));
            return Ok((Rival::Withdraws(id), after));
        }

        let spared = table.current.iter().filter(|(_, fields)| !consent.is_withdrawn(fields));
        let mut rows: Rows =
            spared.map(|(row, fields)| (*row, consent.cell(&fields[&consent.column]))).collect();
        rows.insert(self.new_row(), consent.cell(SPARED[0]));
        after.replace(offer, &rows);
        Ok((Rival::Imports(rows), after))
    }

    /// Does what `documents rm` does with the condition. Returns the ids in its request.
    async fn delete_withdrawn(
        &self,
        case: &Case,
        consent: &Consent,
        progress: &RefCell<Progress>,
    ) -> Result<Vec<DocumentId>, String> {
        let (ids, table) = loop {
            let (view, table) = self.checked_view(case, progress).await?;
            match view.catalogue.deletion(&[format!("{}={WITHDRAWN}", consent.column)]) {
                Ok(plan) => break ([plan.earlier, plan.current].concat(), table),
                Err(error) if error.code == ErrorCode::NotFound => break (Vec::new(), table),
                // Another client's table cannot be read at the moment.
                Err(error) if error.code == ErrorCode::NotReady => self.room.pause(WATCH_PAUSE).await,
                Err(error) => return Err(format!("a deletion by a condition was refused: {error}")),
            }
        };

        progress.borrow_mut().selected = consent.select(&table);
        self.delete_rows(ids.clone()).await?;
        progress.borrow_mut().is_deleted = true;
        Ok(ids)
    }

    /// Sends the rows either as a list, or as the set that a deletion uses for many.
    async fn delete_rows(&self, ids: Vec<DocumentId>) -> Result<(), String> {
        let as_set = self.room.rng().below(2) == 0;
        let Some(&first) = ids.first().filter(|_| as_set) else { return self.delete(ids).await };

        self.persist(async |link| {
            let tables = Listing::read(&link).await?.tables.tables;
            let own = tables.iter().filter(|table| rows::is_in_table(table.id, first));
            let rows = own.map(|table| RowSet::new(table.id, &ids)).collect();
            link.send(Request::DeleteTexts { ids: Vec::new(), rows, keeps_results: false }).await.map(drop)
        })
        .await
    }

    async fn watch(&self, case: &Case, progress: &RefCell<Progress>) -> Result<(), String> {
        while !progress.borrow().is_settled() {
            self.room.pause(WATCH_PAUSE).await;
            self.checked_view(case, progress).await?;
        }
        Ok(())
    }

    /// Reads the table, and checks that it could have had this state during the read.
    async fn checked_view(
        &self,
        case: &Case,
        progress: &RefCell<Progress>,
    ) -> Result<(View, Contents), String> {
        let at_start = progress.borrow().clone();
        let view = self.view(case).await?;
        let seen = view.tables.values().next().cloned().unwrap_or_default();

        let selected = &progress.borrow().selected;
        if view.tables.len() > 1 || !at_start.allows(&seen, selected) {
            let found = &view.tables;
            return Err(format!(
                "{DELETED_OTHERWISE} {selected:?}: a read has found {found:?} after {at_start:?}"
            ));
        }
        Ok((view, seen))
    }
}
