//! The two sides of a comparison, and the counts that fit some texts.

use crate::chosen::{Checkpoint, Chosen, Stored, choose_within};
use crate::{Catalogue, Selected, ServiceResult, request_error, result_of};
use base::ids::{DocumentId, JobId};
use base::limits;
use node::api::{ErrorCode, RequestError};
use node::state_machine::{Document, Job, JobKind, TextFields};
use questions::Readings;
use questions::row_groups::Item;
use questions::selection::{UsedFields, has_condition};
use std::collections::BTreeSet;
use std::sync::Arc;
use words::Mode;

/// The length of the summary of a count that a question starts, the same as the page requests.
pub const TOP: u32 = 50;

pub struct Side {
    pub name: String,
    pub counted: Counted,
    /// What its selection has guessed or left out.
    pub warnings: Vec<String>,
    used_fields: UsedFields,
}

impl Side {
    fn texts(&self) -> &[Document] {
        match &self.counted {
            Counted::Job(_) => &[],
            Counted::Texts(texts) => texts,
            Counted::Rows(texts) => &texts.documents,
        }
    }
}

/// The warnings of both sides, each once.
pub fn warnings_of([a, b]: &[Side; 2]) -> Vec<String> {
    a.warnings
        .iter()
        .chain(b.warnings.iter().filter(|warning| !a.warnings.contains(warning)))
        .cloned()
        .collect()
}

pub enum Counted {
    Job(Arc<Job>),
    /// Sorted by name. That is usually their order on disk too, so a count reads them sequentially.
    Texts(Vec<Document>),
    /// Some of them are rows, which the asker counts without a job.
    Rows(Box<Selected>),
}

/// Texts are counted as the job on the other side was, or else in `mode`.
pub fn common_rules(sides: &[Side; 2], mode: Mode) -> ServiceResult<(Mode, JobKind)> {
    let mut rules = sides.iter().filter_map(|side| match &side.counted {
        Counted::Job(job) => Some((job.options.mode, job.kind)),
        Counted::Texts(_) | Counted::Rows(_) => None,
    });
    let (mode, kind) = rules.next().unwrap_or((mode, JobKind::Words));
    if let Some((other, _)) = rules.find(|other| (other.0.current(), other.1) != (mode.current(), kind)) {
        let message = match other.current() == mode.current() {
            true => "one count is of words, and the other of phrases".to_owned(),
            false => format!("one count is in the mode {mode}, and the other in {other}"),
        };
        return Err(refusal(message, "count the texts of one of them again"));
    }
    if mode.has_legacy_rules() && sides.iter().any(|side| !matches!(side.counted, Counted::Job(_))) {
        return Err(refusal(
            "the word rules have changed since that count was made",
            "count again, and compare the new count",
        ));
    }
    Ok((mode, kind))
}

/// Whether it counts each of these texts once, and no other.
pub fn is_count_of(job: &Job, texts: &[Document], rules: (Mode, JobKind)) -> bool {
    if (job.options.mode, job.kind) != rules || job.documents.len() != texts.len() {
        return false;
    }
    let counted: BTreeSet<&DocumentId> = job.documents.iter().collect();
    texts.iter().all(|text| counted.contains(&text.id) && job.has_read(text))
}

/// What `a` and `b` name: texts, or a job by its id. Without a name, `b` is the other texts that have the fields by which `a` is selected.
pub fn sides(
    catalogue: &Catalogue,
    jobs: &[Job],
    a: &str,
    b: &str,
    checkpoint: Checkpoint<'_>,
) -> ServiceResult<[Side; 2]> {
    if a.trim().is_empty() {
        return Err(refusal("there is nothing to compare", "name texts, or a finished count"));
    }
    let a = side(checkpoint, catalogue, jobs, a)?;
    let b = if b.trim().is_empty() {
        others(checkpoint, catalogue, &a)?
    } else {
        side(checkpoint, catalogue, jobs, b)?
    };

    // One warning about all texts takes the place of those about each side.
    let mut both = [a, b];
    let mut readings = Readings::default();
    for side in &mut both {
        let own = catalogue.readings(side.texts());
        side.warnings.retain(|warning| Some(warning) != own.warning().as_ref());
        readings.merge(own);
    }
    both[0].warnings.extend(readings.warning());
    Ok(both)
}

fn others(checkpoint: Checkpoint<'_>, catalogue: &Catalogue, a: &Side) -> ServiceResult<Side> {
    let (mut named, mut rows): (BTreeSet<DocumentId>, Vec<bool>) = match &a.counted {
        Counted::Job(job) => (job.documents.iter().copied().collect(), rows_of_job(catalogue, job)),
        Counted::Texts(texts) => {
            (texts.iter().map(|text| text.id).collect(), vec![false; catalogue.tables.rows.len()])
        }
        Counted::Rows(texts) => (texts.documents.iter().map(|text| text.id).collect(), texts.rows.clone()),
    };
    named.extend(catalogue.identities.copies_of(&named).into_keys());
    catalogue.tables.rows.add_copies(&mut rows);

    let mut others = choose_within(catalogue, "", Stored::Once, checkpoint)?;
    others.texts.retain(|document| !named.contains(&document.id));
    others.rows.iter_mut().zip(rows).for_each(|(is_other, is_named)| *is_other &= !is_named);

    let bare = TextFields::new();
    let fields_of = |text: &Document| catalogue.fields.get(&text.id).unwrap_or(&bare);
    let mut texts = Vec::new();
    for text in others.texts {
        let fields = fields_of(&text);
        texts.push((text, fields));
    }
    let by_fields = a.used_fields.narrow(&mut texts, Some(&catalogue.tables.rows), &mut others.rows);
    others.texts = texts.into_iter().map(|(text, _)| text).collect();

    let name = match size(catalogue, &others) {
        0 => return Err(refusal("there are no other texts", "add one to compare with")),
        1 => first_name(catalogue, &others).unwrap_or_default(),
        several => by_fields.unwrap_or_else(|| format!("{several} other texts")),
    };
    Ok(Side {
        name,
        counted: counted(catalogue, others)?,
        warnings: Vec::new(),
        used_fields: UsedFields::default(),
    })
}

fn rows_of_job(catalogue: &Catalogue, job: &Job) -> Vec<bool> {
    let tables = &catalogue.tables;
    let mut rows = vec![false; tables.rows.len()];
    for id in &job.documents {
        let slots = tables.rows.find(*id).map(|slot| slot as usize..slot as usize + 1);
        let slots = slots.or_else(|| Some(tables.rows.slots_of_table(tables.position(*id)?)));
        rows[slots.unwrap_or_default()].fill(true);
    }
    rows
}

/// The number of chosen texts, as the client knows them.
fn size(catalogue: &Catalogue, chosen: &Chosen) -> usize {
    if !catalogue.hides_rows() {
        return chosen.len();
    }
    let mut rows = Chosen { rows: chosen.rows.clone(), ..Chosen::default() };
    chosen.texts.len() + rows.take_tables(&catalogue.tables).len()
}

fn first_name(catalogue: &Catalogue, chosen: &Chosen) -> Option<String> {
    let first = catalogue.tables.in_order(&chosen.rows, &chosen.texts).and_then(|rows| rows.items().next());
    match first.unwrap_or(Item::Text(0)) {
        Item::Row(slot) if catalogue.hides_rows() => {
            Some(catalogue.tables.stored[catalogue.tables.rows.table_of(slot)].text.name.clone())
        }
        Item::Row(slot) => Some(catalogue.tables.rows.name(slot)),
        Item::Text(text) => Some(chosen.texts.get(text)?.name.clone()),
    }
}

fn counted(catalogue: &Catalogue, chosen: Chosen) -> ServiceResult<Counted> {
    let selected = catalogue.selected(chosen, Mode::default());
    selected.check_tables()?;
    Ok(if selected.has_rows() {
        Counted::Rows(Box::new(selected))
    } else {
        Counted::Texts(selected.documents)
    })
}

impl Selected {
    /// What a job has to name to count them, as it must for phrases. `None` if that is too much.
    pub fn for_job(self) -> Option<Vec<Document>> {
        let Selected { documents, rows, tables, .. } = self;
        let mut chosen = Chosen { texts: documents, rows, ..Chosen::default() };
        let mut whole = Vec::new();
        if chosen.len() > limits::JOB_DOCUMENTS_MAX {
            whole = chosen.take_whole_tables(&tables, Stored::Once);
        }
        if chosen.len() + whole.len() > limits::JOB_DOCUMENTS_MAX {
            return None;
        }

        let rows: Vec<Document> = chosen.slots().map(|slot| tables.document(slot)).collect();
        let whole = whole.into_iter().map(|table| tables.stored[table].text.clone());
        Some(chosen.texts.into_iter().chain(rows).chain(whole).collect())
    }
}

fn side(checkpoint: Checkpoint<'_>, catalogue: &Catalogue, jobs: &[Job], named: &str) -> ServiceResult<Side> {
    let id = named.trim().parse::<JobId>().ok();
    if let Some(job) = id.and_then(|id| jobs.iter().find(|job| job.id == id)) {
        result_of(job)?;
        let first = job.documents.first().and_then(|id| catalogue.any_text(*id));
        let name = and_more(
            first.as_ref().map_or("a text that was deleted", |text| &text.name),
            job.documents.len(),
        );
        return Ok(Side {
            name,
            counted: Counted::Job(Arc::new(job.clone())),
            warnings: Vec::new(),
            used_fields: UsedFields::default(),
        });
    }
    let texts = choose_within(catalogue, named, Stored::Once, checkpoint)?;
    let first = first_name(catalogue, &texts).ok_or_else(|| refusal("there are no texts", "add some"))?;
    let name = if has_condition(named) {
        named.trim().to_owned()
    } else {
        and_more(&first, size(catalogue, &texts))
    };
    Ok(Side {
        name,
        warnings: texts.warnings.clone(),
        used_fields: texts.used_fields.clone(),
        counted: counted(catalogue, texts)?,
    })
}

/// `novel.txt and 2 more`.
fn and_more(first: &str, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first.to_owned() }
}

pub fn refusal(message: impl Into<String>, hint: &str) -> RequestError {
    request_error(ErrorCode::BadRequest, message, hint)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::samples::{document, room_of};

    #[test]
    fn reviews_are_compared_with_reviews_and_a_named_text_with_all() {
        let texts =
            [(1, "bad"), (3, "fine"), (5, "great"), (7, "emma")].map(|(id, name)| document(id, name, name));
        let rating = |value: &str| TextFields::from([("rating".to_owned(), value.to_owned())]);
        let fields = texts.iter().map(|text| text.id).zip(["1", "4", "5"].map(rating)).collect();
        let room = room_of(&texts, &fields);

        let others = |a: &str| {
            let [_, b] = sides(&room, &[], a, "", &|| Ok(())).unwrap();
            let names: Vec<&str> = b.texts().iter().map(|text| text.name.as_str()).collect();
            format!("{}: {}", b.name, names.join(" "))
        };
        assert_eq!(others("rating<3"), "rating 4 or 5: fine great");
        assert_eq!(others("bad"), "3 other texts: emma fine great");
    }
}
