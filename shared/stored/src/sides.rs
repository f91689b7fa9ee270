//! The two sides of a comparison, and the counts that fit some texts.

use crate::chosen::{Checkpoint, Stored, choose_within};
use crate::{Catalogue, ServiceResult, request_error, result_of};
use base::ids::{DocumentId, JobId};
use node::api::{ErrorCode, RequestError};
use node::internal::has_read;
use node::program::Level;
use node::state_machine::{Document, Job, JobKind, mode_at};
use questions::selection::has_condition;
use std::collections::BTreeSet;
use std::sync::Arc;
use words::Mode;

/// The length of the summary of a count that a question starts, the same as the page requests.
pub const TOP: u32 = 50;

pub struct Side {
    pub name: String,
    pub counted: Counted,
}

pub enum Counted {
    Job(Arc<Job>),
    /// Sorted by name. That is usually their order on disk too, so a count reads them sequentially.
    Texts(Vec<Document>),
}

/// The mode with its earlier rules, as long as the cluster counts with those. Searches then agree with word lists.
pub fn mode_in_use(level: Level, wanted: Mode) -> Mode {
    let counted = mode_at(level, wanted);
    if counted.is_words() { counted } else { wanted }
}

/// Texts are counted as the job on the other side was, or else in `mode`.
pub fn common_rules(sides: &[Side; 2], mode: Mode) -> ServiceResult<(Mode, JobKind)> {
    let mut rules = sides.iter().filter_map(|side| match &side.counted {
        Counted::Job(job) => Some((job.options.mode, job.kind)),
        Counted::Texts(_) => None,
    });
    let (mode, kind) = rules.next().unwrap_or((mode, JobKind::Words));
    if let Some((other, _)) = rules.find(|other| (other.0.current(), other.1) != (mode.current(), kind)) {
        let message = match other.current() == mode.current() {
            true => "one count is of words, and the other of phrases".to_owned(),
            false => format!("one count is in the mode {mode}, and the other in {other}"),
        };
        return Err(refusal(message, "count the texts of one of them again"));
    }
    Ok((mode, kind))
}

/// Whether it counts each of these texts once, and no other.
pub fn is_count_of(job: &Job, texts: &[Document], rules: (Mode, JobKind)) -> bool {
    if (job.options.mode, job.kind) != rules || job.documents.len() != texts.len() {
        return false;
    }
    let counted: BTreeSet<&DocumentId> = job.documents.iter().collect();
    texts.iter().all(|text| counted.contains(&text.id) && has_read(job, text))
}

/// What `a` and `b` name: texts, or a job by its id. Without a name, `b` is all other texts.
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
    if !b.trim().is_empty() {
        return Ok([a, side(checkpoint, catalogue, jobs, b)?]);
    }
    let mut named: BTreeSet<DocumentId> = match &a.counted {
        Counted::Job(job) => job.documents.iter().copied().collect(),
        Counted::Texts(texts) => texts.iter().map(|text| text.id).collect(),
    };
    named.extend(catalogue.sources().copies_of(&named).into_keys());
    let mut others = choose(checkpoint, catalogue, "")?;
    others.retain(|document| !named.contains(&document.id));
    let name = match others.as_slice() {
        [] => return Err(refusal("there are no other texts", "add one to compare with")),
        [one] => one.name.clone(),
        several => format!("{} other texts", several.len()),
    };
    Ok([a, Side { name, counted: Counted::Texts(others) }])
}

fn side(checkpoint: Checkpoint<'_>, catalogue: &Catalogue, jobs: &[Job], named: &str) -> ServiceResult<Side> {
    let id = named.trim().parse::<JobId>().ok();
    if let Some(job) = id.and_then(|id| jobs.iter().find(|job| job.id == id)) {
        result_of(job)?;
        let first = catalogue.texts.iter().find(|document| job.documents.first() == Some(&document.id));
        let first = first.map_or("a text that was deleted", |document| &document.name);
        let name = and_more(first, job.documents.len());
        return Ok(Side { name, counted: Counted::Job(Arc::new(job.clone())) });
    }
    let texts = choose(checkpoint, catalogue, named)?;
    let first = texts.first().ok_or_else(|| refusal("there are no texts", "add some"))?;
    let name =
        if has_condition(named) { named.trim().to_owned() } else { and_more(&first.name, texts.len()) };
    Ok(Side { name, counted: Counted::Texts(texts) })
}

fn choose(checkpoint: Checkpoint<'_>, catalogue: &Catalogue, which: &str) -> ServiceResult<Vec<Document>> {
    Ok(choose_within(&catalogue.texts, &catalogue.fields, which, Stored::Once, checkpoint)?.texts)
}

/// `novel.txt and 2 more`.
fn and_more(first: &str, count: usize) -> String {
    if count > 1 { format!("{first} and {} more", count - 1) } else { first.to_owned() }
}

pub fn refusal(message: impl Into<String>, hint: &str) -> RequestError {
    request_error(ErrorCode::BadRequest, message, hint)
}
