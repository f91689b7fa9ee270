//! Stores a table while its file is being read. Nothing of it counts before one commit at the end.

use super::changes::supersede;
use super::doubts::add_resemblance;
use super::fitting::Fitting;
use super::writing::{ATTEMPTS_MAX, Draft, Writer, too_large};
use super::{ColumnCache, StoredTable, Tables, malformed};
use crate::migrate::SingleRows;
use crate::{Catalogue, Cluster, ServiceResult, request_error};
use api::OtherVersions;
use base::ids::{DocumentId, Hash};
use base::limits;
use base::paths::are_alike;
use catalogue::identity::{Doubt, InDoubt, Intent, Verdict};
use catalogue::{Fields, Home, Place, Placement, Resemblance, Rights};
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, Origin, Retention};
use questions::fields::{is_same_field, value_of};
use questions::report::counted;
use rows::labels::Label;
use rows::{Columns, GroupRecord, Leaving, NewGroup, Paired, Pairing, Table, TableRecord, Tally};
use std::ops::Range;
use std::sync::Arc;

/// What a client says of a table.
#[derive(Clone, Debug)]
pub struct NewTable {
    pub name: String,
    pub label: Label,
    /// The headers of the columns that become its texts.
    pub text_columns: Vec<String>,
    pub retention: Retention,
    pub rights: Rights,
    /// A file outside or inside a project.
    pub placement: Placement,
    /// Those of all its rows. An empty value leaves out the column of that name.
    pub fields: Fields,
    /// The id that a new table gets. If a table has it, this is a repetition of the request that has stored that.
    pub id: Option<DocumentId>,
    /// The size of its file, if that is known.
    pub bytes: Option<u64>,
    /// Set if it comes from a room's download.
    pub download: Option<FromDownload>,
}

/// Where a table of a room's download comes from.
#[derive(Clone, Debug)]
pub struct FromDownload {
    /// The table's id in the room that was downloaded.
    pub original: DocumentId,
    /// The tables that stand for the download's earlier ones. Tables that arrive together are no versions of each other.
    pub arrived: Vec<DocumentId>,
    word_rules: Option<words::Mode>,
}

impl FromDownload {
    pub fn new(table: &rows::DownloadedTable, arrived: Vec<DocumentId>) -> FromDownload {
        let word_rules = table.word_rules.as_ref().and_then(|name| name.parse().ok());
        FromDownload { original: table.id, arrived, word_rules }
    }

    /// Every download of a table has the same source.
    fn file(&self) -> Hash {
        Hash::of(format!("downloaded table {}", self.original).as_bytes())
    }
}

#[derive(Debug)]
pub struct Imported {
    pub table: DocumentId,
    pub is_unchanged: bool,
    /// Whether nothing was stored, because a person has deleted this table from its project.
    pub is_withdrawn: bool,
    pub versions: OtherVersions,
    pub trashed: usize,
    pub notes: Vec<String>,
}

pub struct Import<C: Cluster> {
    cluster: C,
    cache: Arc<ColumnCache>,
    new: NewTable,
    /// The table with which `pairing` compares the rows. Unchanged ones are not stored again.
    base: Option<DocumentId>,
    /// The number of imports that the base had when this one began.
    base_imports: Option<u32>,
    /// The id that the table gets if it is a new one.
    new_id: DocumentId,
    writer: Writer<C>,
    pairing: Pairing,
    fitting: Fitting,
    /// The new groups. Their columns are stored last, since only the whole file shows which typed fields its rows inherit.
    columns: Vec<Columns>,
    texts: Vec<Range<u32>>,
    column_bytes: usize,
}

pub(super) fn have_same_columns(table: &StoredTable, label: &Label, text_columns: &[String]) -> bool {
    let own = &table.listed.stored.record.text_columns;
    let have_same_headers = own.len() == text_columns.len()
        && own.iter().zip(text_columns).all(|(one, other)| is_same_field(one, other));
    table.label().has_same_sheet(label)
        && (have_same_headers && !own.is_empty() || table.label().may_be_one_table(label))
}

impl NewTable {
    /// The table that it probably replaces, judging by its name and its place alone.
    fn likely_base(&self, tables: &Tables) -> Option<DocumentId> {
        let Placement::File { file, intent } = self.placement else {
            let at_place = |table: &&StoredTable| Some(&table.listed.place) == self.place().as_ref();
            return tables.stored.iter().find(at_place).map(|table| table.text.id);
        };

        // A mere namesake is replaced only if no other table turns out to have the file's rows.
        let intent = match intent {
            Intent::Add(_) => return self.id.filter(|id| tables.position(*id).is_some()),
            Intent::Replace => Intent::Follow(InDoubt::Ask),
            Intent::Follow(_) | Intent::ReplaceThis(_) => intent,
        };
        match self.verdict(tables, (file, intent), None) {
            Verdict::Succeed(earlier) => earlier.first().copied(),
            Verdict::Ask(doubt) if doubt.can_replace() => Some(doubt.candidates[0].id),
            Verdict::Ask(_) | Verdict::Add { .. } => None,
        }
    }

    /// Fails if a table that it may replace or repeat cannot be read. Otherwise the rows would be added a second time.
    fn check_readable(&self, tables: &Tables) -> ServiceResult<()> {
        let may_replace = self.intent() != Some(Intent::Add(InDoubt::KeepBoth));
        let needs_all_rows = self.needs_all_rows(tables);
        let may_be_meant = |table: &&Document| {
            let may_be_rival = needs_all_rows || may_replace && are_alike(&table.name, &self.name);
            Some(table.id) == self.id || may_be_rival && table.expires_at.is_none()
        };
        tables.unreadable.iter().find(may_be_meant).map_or(Ok(()), |table| tables.check_readable(table.id))
    }

    /// Whether it could be another export of any table, whatever its name. Its own file's table or *Keep both* settles that.
    fn needs_all_rows(&self, tables: &Tables) -> bool {
        let is_own = |table: &StoredTable| match self.placement {
            Placement::File { file, .. } => {
                file.is_some() && table.listed.place.file() == file && table.text.name == self.name
            }
            _ => Some(&table.listed.place) == self.place().as_ref(),
        };
        let is_compared = matches!(self.placement, Placement::File { .. } | Placement::Project { .. });
        is_compared && !self.keeps_both() && !tables.stored.iter().any(is_own)
    }

    fn keeps_both(&self) -> bool {
        matches!(self.intent(), Some(Intent::Add(InDoubt::KeepBoth) | Intent::Follow(InDoubt::KeepBoth)))
    }

    /// A project has none.
    fn intent(&self) -> Option<Intent> {
        if let Placement::File { intent, .. } = self.placement { Some(intent) } else { None }
    }

    fn place(&self) -> Option<Place> {
        let Placement::Project { reading, part } = &self.placement else { return None };
        Some(Place::Project { path: reading.path.clone(), part: part.clone() })
    }

    fn home(&self, tables: &Tables) -> Option<Home> {
        match self.placement.clone() {
            Placement::File { file, .. } => {
                Some(Home::File { file, compared: tables.ids(), asks_about_rows: !self.keeps_both() })
            }
            Placement::Project { reading, part } => {
                Some(Home::Project { reading, part, resemblance: Resemblance::default() })
            }
            Placement::HandIn { .. }
            | Placement::DownloadedHandIn(_)
            | Placement::Table(_)
            | Placement::SavedAnswer { .. }
            | Placement::Nowhere => None,
        }
    }
}

fn changed_meanwhile() -> RequestError {
    request_error(
        ErrorCode::Conflict,
        "the table was changed or deleted while its file was being read",
        "add the file again",
    )
}

fn reused_key() -> RequestError {
    request_error(ErrorCode::Reused, "the key was used for another table", "use a new key")
}

impl<C: Cluster> Import<C> {
    pub async fn begin(cluster: C, cache: Arc<ColumnCache>, mut new: NewTable) -> ServiceResult<Import<C>> {
        // What it replaced would expire with it, or its rows would be kept for good.
        if new.retention != Retention::Keep {
            new.placement = Placement::ALONE;
            new.download = None;
        }
        if let (Placement::File { file, intent }, Some(download)) = (&mut new.placement, &new.download) {
            *file = Some(download.file());

            // A download may be older than the table that an earlier one has restored, so it replaces that only on request.
            if let Intent::Follow(in_doubt) = *intent {
                *intent = Intent::Add(in_doubt);
            }
        }

        let left_out =
            new.fields.extract_if(.., |_, field| field.value.is_empty()).map(|(name, _)| name).collect();

        let catalogue = Catalogue::read(&cluster, &cache).await?;
        new.check_readable(&catalogue.tables)?;

        let base = new.likely_base(&catalogue.tables);
        let new_id = new.id.unwrap_or_else(|| cluster.new_id());
        let known = base.and_then(|id| catalogue.tables.table(id));
        let pairing = Pairing::new(known.unwrap_or(&Table::new(new_id, String::new())));
        Ok(Import {
            writer: Writer::open(&cluster, &new.name, new.retention, new.rights, new.bytes).await?,
            cluster,
            cache,
            new,
            base,
            base_imports: base.and_then(|id| catalogue.tables.imports_of(id)),
            new_id,
            pairing,
            fitting: Fitting::without(left_out),
            columns: Vec::new(),
            texts: Vec::new(),
            column_bytes: 0,
        })
    }

    /// Takes the next rows of the file. `text_columns` are all that have had texts so far.
    pub async fn take(&mut self, mut group: NewGroup, text_columns: Vec<String>) -> ServiceResult<()> {
        self.new.text_columns = text_columns;
        self.fitting.check(&mut group.columns)?;
        let Some(NewGroup { texts, columns }) = self.pairing.take(group).map_err(malformed)? else {
            return self.keep_alive().await;
        };

        self.column_bytes += columns.bytes();
        if self.column_bytes > limits::TABLE_COLUMN_BYTES_MAX {
            return Err(too_large());
        }
        self.texts.push(self.writer.put(texts).await?);
        self.columns.push(columns);
        Ok(())
    }

    /// The node drops an upload of which it hears nothing for a while.
    pub fn keep_alive(&self) -> impl Future<Output = ServiceResult<()>> + use<C> {
        self.writer.keep_alive()
    }

    /// Commits the table, unless it may be a version of a stored one and the client wants to be asked.
    pub async fn finish(mut self, origin: Origin) -> ServiceResult<Result<Imported, Doubt>> {
        let mut notes = Vec::from_iter(self.fitting.note());
        let columns: Vec<Arc<Columns>> = self.columns.drain(..).map(Arc::new).collect();
        let texts = std::mem::take(&mut self.texts);
        let is_repeated = self.base.is_some() && matches!(self.new.intent(), Some(Intent::Add(_)));

        let mut outcome = None;
        let mut is_done = false;
        for _ in 0..ATTEMPTS_MAX {
            let catalogue = Catalogue::read(&self.cluster, &self.cache).await?;
            is_done = self.writer.has_won(&catalogue);
            if is_done {
                break;
            }

            // Another import may have added a table while the file was being read.
            let tables = &*catalogue.tables;
            self.base.map_or(Ok(()), |base| tables.check_readable(base))?;
            self.new.check_readable(tables)?;
            if let Some(imported) = self.repeated_download(tables) {
                return Ok(Ok(imported));
            }

            let earlier = match self.earlier_tables(tables, is_repeated) {
                Ok(earlier) => earlier,
                Err(doubt) => return Ok(Err(doubt)),
            };

            let target = self.base.filter(|base| earlier.contains(base)).or(earlier.first().copied());
            let single_rows = SingleRows::of(&catalogue, &self.new, &columns).filter(|_| target.is_none());
            if let Some(doubt) = single_rows.as_ref().and_then(|rows| rows.doubt(&self.new)) {
                return Ok(Err(doubt));
            }

            let (mut draft, mut imported, mut tally) =
                self.plan(tables, target, (&columns, &texts), origin.clone())?;
            if let Some(rows) = single_rows {
                rows.pass_on_fields(&mut draft.table, &self.new, &mut tally);
                draft.former_rows = rows.ids();
            }
            add_resemblance(&self.cluster, &self.cache, tables, &self.pairing, &mut draft).await?;
            if is_repeated && !imported.is_unchanged {
                return Err(reused_key());
            }

            let report = if is_repeated {
                Some(Default::default())
            } else {
                self.writer.commit(tables, draft).await?
            };
            imported.is_withdrawn = report.as_ref().is_some_and(|report| report.is_withdrawn);
            outcome = Some((imported, tally, earlier));
            if let Some(report) = report {
                if let Some(doubt) = report.doubt {
                    return Ok(Err(doubt));
                }
                is_done = true;
                notes.extend(api::notes_on_fields(&[], &report.fields_left_behind));
                break;
            }
        }
        let (mut imported, mut tally, earlier) = outcome.filter(|_| is_done).ok_or_else(changed_meanwhile)?;

        for copy in earlier.into_iter().filter(|copy| *copy != imported.table && !imported.is_unchanged) {
            let tables = [copy, imported.table];
            supersede(&self.cluster, &self.cache, tables, (self.new.rights, Leaving::AsVersions), &mut tally)
                .await?;
        }
        notes.extend(notes_on(&tally));
        imported.notes = notes;
        imported.trashed = tally.trashed;
        imported.versions.replaced_rows = tally.replaced.len();
        imported.versions.kept_rows = tally.kept.len();
        Ok(Ok(imported))
    }

    /// The tables that the file replaces, now that all its rows are known.
    fn earlier_tables(&self, tables: &Tables, is_repeated: bool) -> Result<Vec<DocumentId>, Doubt> {
        match self.new.placement {
            Placement::File { file, intent } if !is_repeated && intent != Intent::Add(InDoubt::KeepBoth) => {
                match self.new.verdict(tables, (file, intent), Some(&|| self.pairing.likeness())) {
                    Verdict::Add { .. } => Ok(Vec::new()),
                    Verdict::Succeed(earlier) => Ok(earlier),
                    Verdict::Ask(doubt) => Err(doubt),
                }
            }
            _ => Ok(Vec::from_iter(self.base)),
        }
    }

    /// The stored table of which a download has nothing new. It may have been corrected since, and stays as it is.
    fn repeated_download(&self, tables: &Tables) -> Option<Imported> {
        let download = self.new.download.as_ref().filter(|_| self.new.place().is_none())?;
        let is_same = |stored: &&StoredTable| {
            stored.text.id == download.original || stored.listed.place.file() == Some(download.file())
        };
        let mut same = tables.stored.iter().filter(is_same).filter_map(|stored| tables.table(stored.text.id));
        let table = same.find(|table| self.pairing.has_only_texts_of(table))?;

        let versions = OtherVersions::default();
        let notes = vec![
            "the room has this table already, and keeps its own fields; to get those of the download, delete the table first".to_owned(),
        ];
        Some(Imported {
            table: table.id,
            is_unchanged: true,
            is_withdrawn: false,
            versions,
            trashed: 0,
            notes,
        })
    }

    /// Plans the next version of the `target`, or else a new table. The new groups have these `columns` and `texts`.
    fn plan<'a>(
        &self,
        tables: &'a Tables,
        target: Option<DocumentId>,
        (mut columns, mut texts): (&[Arc<Columns>], &'a [Range<u32>]),
        origin: Origin,
    ) -> ServiceResult<(Draft<'a>, Imported, Tally)> {
        let at = target.map(|id| tables.position(id).ok_or_else(changed_meanwhile)).transpose()?;
        let old = at.map_or_else(
            || Table::new(self.new_id, String::new()),
            |at| tables.rows.tables()[at].table.clone(),
        );

        // Only the whole file may show which table it replaces. By then, even its unchanged rows are stored.
        let is_late = target != self.base;

        // Another import may have stored the same file meanwhile, such as an attempt whose reply was lost.
        let is_overtaken = target.and_then(|id| tables.imports_of(id)) != self.base_imports;
        let repeated = if is_late || is_overtaken { self.pairing.repeated_in(&old) } else { None };
        if repeated.is_some() {
            (columns, texts) = (&[], &[]);
        } else if is_late && self.pairing.has_found_rows() {
            return Err(changed_meanwhile());
        }

        let before = counted_rows(&old);
        let leaving =
            if self.new.place().is_some() { Leaving::ToTrash(tables.now) } else { Leaving::AsVersions };
        let groups = columns.iter().map(|columns| (GroupRecord::default(), columns.clone())).collect();
        let pairing = repeated.as_ref().unwrap_or(&self.pairing);
        let Paired { mut table, rows, mut tally } = pairing.finish(old, groups, leaving);
        if is_late {
            tally.replaced = table.drop_repeated(tally.replaced);
        }

        if target.is_none()
            && let Some(original) = self.new.original(tables, &|| self.pairing.likeness())
        {
            let pairs = rows.iter().zip(original.current_rows()).map(|((own, _), theirs)| [*own, theirs]);
            table.add_copies(original, pairs);
        }

        // A new value for the whole table is a later statement than what was typed for its rows.
        for (name, given) in &self.new.fields {
            if target.is_some() && value_of(&table.fields, name) != Some(&given.value) {
                table.forget_typed(name);
            }
        }

        let is_unchanged = columns.is_empty()
            && tally.replaced.is_empty()
            && tally.trashed == 0
            && counted_rows(&table) == before;
        let imported = Imported {
            table: table.id,
            is_unchanged,
            is_withdrawn: false,
            versions: OtherVersions::default(),
            trashed: 0,
            notes: Vec::new(),
        };

        let earlier = at.map(|at| &tables.stored[at]);
        let record = TableRecord {
            label: self.new.label.clone(),
            text_columns: self.new.text_columns.clone(),
            imports: earlier.map_or(0, |earlier| earlier.listed.stored.record.imports) + 1,
            ..TableRecord::default()
        };
        let draft = Draft {
            earlier,
            table,
            appended: texts,
            record,
            home: self.new.home(tables),
            fields: self.new.fields.clone(),
            origin: Some(origin),
            former_rows: Vec::new(),
            is_batch: false,
            has_other_rows: !is_unchanged,
            has_lost_rows: tally.trashed > 0,
            word_rules: self.new.download.as_ref().and_then(|download| download.word_rules),
        };
        Ok((draft, imported, tally))
    }
}

fn counted_rows(table: &Table) -> usize {
    table.groups.iter().map(|group| group.columns.len() - group.columns.retired.len()).sum()
}

pub(super) fn notes_on(tally: &Tally) -> impl Iterator<Item = String> {
    let left_behind = tally.left_behind.iter().map(|(name, rows)| {
        let rows = counted(*rows as u64, "row");
        format!("the field \"{name}\" of {rows} was not passed on, because no row of the file is certain to be the same")
    });
    let overwritten = tally.overwritten.iter().map(|(name, rows)| {
        let rows = counted(*rows as u64, "row");
        format!("the typed field \"{name}\" of {rows} has given way to a new value in the file")
    });
    let left_out = (tally.left_out > 0).then(|| {
        let rows = counted(tally.left_out as u64, "row");
        format!("left out: {rows} that somebody has deleted in the room, and that the file still has")
    });
    left_behind.chain(overwritten).chain(left_out)
}
