//! Clients that go through one short [`Case`] after another: [exports] that raise questions, [races] of two imports, and [deletions].
//!
//! Each case has its own tables, and deletes them at its end. A command that timed out and is applied much later therefore disturbs no
//! later case.

mod deletions;
mod exports;
mod races;

use super::Task;
use super::files::{self, Version};
use super::room::Link;
use super::tables::{Client, PAUSE};
use crate::doubts::{Case, GRADE, Offer};
use base::ids::DocumentId;
use base::time::Duration;
use catalogue::identity::Doubt;
use corpus::storage::Standing;
use node::api::{ErrorCode, Request};
use rows::Values;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use stored::tables::{Import, Imported};
use stored::{Catalogue, Cluster};

/// The longest pause before a case.
const CASE_PAUSE: Duration = Duration::from_secs(3);

/// The longest pause between two reads that watch a change.
const WATCH_PAUSE: Duration = Duration::from_millis(100);

pub fn all(client: impl Fn() -> Client) -> Vec<Task> {
    vec![
        Box::pin(client().repeat(Client::import_exports)),
        Box::pin(client().repeat(Client::race_imports)),
        Box::pin(client().repeat(Client::delete_by_condition)),
    ]
}

/// Rows with their fields, apart from the cells that identify them.
type Rows = BTreeMap<Version, Values>;

/// One state of a table.
#[derive(Clone, Debug, Default, PartialEq)]
struct Contents {
    current: Rows,
    earlier: Rows,
}

impl Contents {
    /// Lets the `rows` of a file count in place of the current ones. A grade passes to the next version of its row.
    fn replace(&mut self, offer: &Offer, rows: &Rows) {
        self.earlier.append(&mut self.current);
        for (row, cells) in rows {
            let mut fields = offer.source.fields();
            fields.extend(cells.clone());

            let latest = self.earlier.iter().rfind(|(old, _)| old.key == row.key);
            if let Some(grade) = latest.and_then(|(_, old)| old.get(GRADE)) {
                fields.insert(GRADE.to_owned(), grade.clone());
            }
            self.earlier.remove(row);
            self.current.insert(*row, fields);
        }
    }
}

/// The tables of a case, as one read has found them.
struct View {
    catalogue: Catalogue,
    /// The tables that have any rows.
    tables: BTreeMap<DocumentId, Contents>,
    /// The ids of the current rows, by their tables and their versions.
    ids: BTreeMap<(DocumentId, Version), DocumentId>,
}

impl View {
    fn of(catalogue: Catalogue, case: &Case) -> Result<View, String> {
        let list = &catalogue.tables.rows;
        let mut tables = BTreeMap::<DocumentId, Contents>::new();
        let mut ids = BTreeMap::new();
        for (slot, standing) in (0..).zip(list.standings()) {
            let (table, row) = list.row(slot);
            if *standing == Standing::Gone || !case.names.contains(&table.name) {
                continue;
            }

            let mut fields = table.fields_of(row);
            let version = Version::of(&fields).ok_or(format!("a row has only the fields {fields:?}"))?;
            fields.retain(|name, _| !version.cells().contains_key(name));

            let contents = tables.entry(table.id).or_default();
            if *standing == Standing::EarlierVersion {
                contents.earlier.insert(version, fields);
            } else if contents.current.insert(version, fields).is_some() {
                return Err(format!("{version:?} counts twice in {}", table.name));
            } else {
                ids.insert((table.id, version), table.id_of(row));
            }
        }

        // An import that learns late which table it replaces stores unchanged rows again, as versions of themselves.
        for Contents { current, earlier } in tables.values_mut() {
            earlier.retain(|row, _| !current.contains_key(row));
        }
        Ok(View { catalogue, tables, ids })
    }
}

/// A part of a case that runs at the same time as others.
type Branch<'a> = Pin<Box<dyn Future<Output = Result<(), String>> + 'a>>;

/// Runs all branches to their ends, or until one fails.
async fn together(mut branches: Vec<Branch<'_>>) -> Result<(), String> {
    poll_fn(|context| {
        for mut branch in std::mem::take(&mut branches) {
            match branch.as_mut().poll(context) {
                Poll::Ready(outcome) => outcome?,
                Poll::Pending => branches.push(branch),
            }
        }
        if branches.is_empty() { Poll::Ready(Ok(())) } else { Poll::Pending }
    })
    .await
}

impl Client {
    async fn repeat(
        self,
        play: impl AsyncFn(&Client, &mut Case) -> Result<(), String>,
    ) -> Result<(), String> {
        while self.room.continues(CASE_PAUSE).await {
            let mut case = Case::new(self.next_number(), &mut self.room.rng());
            play(&self, &mut case).await?;

            let tables = self.view(&case).await?.tables.into_keys().collect();
            self.delete(tables).await?;
        }
        Ok(())
    }

    fn next_number(&self) -> u32 {
        self.model.borrow_mut().next_number()
    }

    fn corrected(&self, row: Version) -> Version {
        Version { number: self.next_number(), ..row }
    }

    /// Waits until all tables of a case can be read.
    async fn view(&self, case: &Case) -> Result<View, String> {
        loop {
            let catalogue = self.persist(async |link| Catalogue::read(&link, &self.cache).await).await?;
            if !catalogue.tables.unreadable.iter().any(|table| case.names.contains(&table.name)) {
                self.model.borrow_mut().checked += 1;
                return View::of(catalogue, case);
            }
            self.room.pause(PAUSE).await;
        }
    }

    /// Repeats an import under one id until it is stored or raises a question.
    async fn import(&self, offer: &Offer, rows: &Rows) -> Result<Result<Imported, Doubt>, String> {
        let id = DocumentId::random(&mut self.room.rng());
        let table = files::new_table(&offer.source.name, offer.placement(), offer.given_fields(), id);
        let lines = Vec::from_iter(rows.clone());
        let import = async |link| {
            files::offer(Import::begin(link, self.cache.clone(), table.clone()).await?, &lines).await
        };
        self.persist(import).await
    }

    /// Imports a file that leaves no doubt about which table it replaces.
    async fn import_unasked(&self, offer: &Offer, rows: &Rows) -> Result<(), String> {
        let outcome = self.import(offer, rows).await?;
        outcome.map(drop).map_err(|doubt| format!("an import that replaces has raised a question: {doubt}"))
    }

    /// Types a field, unless its row has been deleted meanwhile.
    async fn type_field(&self, row: DocumentId, name: &str, value: &str) -> Result<(), String> {
        let request =
            Request::SetFields { texts: [(row, [(name.to_owned(), value.to_owned())].into())].into() };
        let send = async |link: Link| match link.send(request.clone()).await {
            Err(error) if error.code != ErrorCode::NotFound => Err(error),
            _ => Ok(()),
        };
        self.persist(send).await
    }

    /// The tables of a case are too small to lose their rows as a set.
    async fn delete(&self, ids: Vec<DocumentId>) -> Result<(), String> {
        if ids.is_empty() {
            return Ok(());
        }
        let request = Request::DeleteTexts { ids, rows: Vec::new(), keeps_results: false };
        self.persist(async |link| link.send(request.clone()).await.map(drop)).await
    }
}
