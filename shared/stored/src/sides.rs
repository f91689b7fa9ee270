//! The sides of a comparison.

use crate::chosen::{Chosen, Stored, choose_within};
use crate::selected::ids_of;
use crate::{Catalogue, FindJob, Selected, ServiceResult, Source, Wanted, request_error, result_of};
use base::ids::DocumentId;
use corpus::Budget;
use corpus::selection::{UsedFields, has_condition};
use corpus::storage::Item;
use node::api::{ErrorCode, RequestError};
use node::state_machine::TextFields;
use questions::Readings;
use questions::report::counted;
use std::collections::BTreeSet;
use std::sync::Arc;
use words::Mode;

#[derive(Clone)]
pub struct Side {
    /// If the side is a job, this has only its count.
    pub texts: Selected,
    naming: Naming,
    used_fields: UsedFields,
}

/// A search can still narrow a side, so its name is made last.
#[derive(Clone)]
enum Naming {
    Given(String),
    /// After its first text.
    First,
    /// They are the others, for which their fields may have a name.
    Others(Option<String>),
}

impl AsMut<Selected> for Side {
    fn as_mut(&mut self) -> &mut Selected {
        &mut self.texts
    }
}

impl Side {
    /// See [`Selected::refine`]. Its error says which side has no hit.
    pub(crate) fn refine(&mut self, source: &impl Source) -> ServiceResult<()> {
        let name = self.texts.pending.search.as_ref().map(|_| self.name());
        self.texts.refine(source).map_err(|error| match name.filter(|_| self.texts.is_empty()) {
            Some(name) => RequestError { message: format!("{name}: {}", error.message), ..error },
            None => error,
        })
    }

    pub fn name(&self) -> String {
        let Selected { documents, tables, rows, hides_rows, .. } = &self.texts;
        let of_rows = rows.iter().filter(|it| **it).count();
        let of_tables = self.texts.table_positions().count();
        let size = documents.len() + if *hides_rows { of_tables } else { of_rows };

        // A table stands for its rows, unless only one is meant.
        let first = || match tables.in_order(rows, documents).items().next() {
            Some(Item::Row(slot)) if of_rows == 1 && !hides_rows => tables.rows.name(slot),
            Some(Item::Row(slot)) => tables.stored[tables.rows.table_of(slot)].text.name.clone(),
            Some(Item::Text(text)) => documents[text].name.clone(),
            None => String::new(),
        };

        match &self.naming {
            Naming::Given(name) => name.clone(),
            Naming::Others(by_fields) if size > 1 => {
                by_fields.clone().unwrap_or_else(|| counted(size as u64, "other text"))
            }
            Naming::First | Naming::Others(_) => and_more(&first(), documents.len() + of_tables),
        }
    }
}

/// What a comparison is made with.
#[derive(Clone, Copy, Debug)]
pub enum Other<'a> {
    /// Texts, or a job by its id.
    Named(&'a str),
    /// The other texts that have the fields by which the target is selected. A search then divides the texts if the target is all of them.
    Rest,
    /// A frequency list, so there is only one side.
    List,
}

impl<'a> Other<'a> {
    /// Takes the parameter that names it, which may be blank.
    pub fn new(which: &'a str, has_list: bool) -> Other<'a> {
        match which.trim() {
            _ if has_list => Other::List,
            "" => Other::Rest,
            which => Other::Named(which),
        }
    }
}

impl Catalogue {
    /// The sides of a comparison. [`Wanted::which`] is its target, and its search applies to both.
    pub fn sides(
        &self,
        wanted: &Wanted,
        other: Other<'_>,
        find_job: FindJob<'_>,
        budget: &dyn Budget,
    ) -> ServiceResult<Vec<Side>> {
        if wanted.which.trim().is_empty() {
            return Err(refusal("there is nothing to compare", "name texts, or a finished count"));
        }
        let mut sides = vec![self.side(&wanted.which, find_job, budget)?];
        match other {
            Other::Named(which) => sides.push(self.side(which, find_job, budget)?),
            Other::Rest => sides.push(self.others(&sides[0], wanted.mentioning.as_deref(), budget)?),
            Other::List => {}
        }
        if let [target, rest] = &mut sides[..]
            && let Some(search) = wanted.mentioning.as_ref().filter(|_| rest.texts.pending.keeps_others)
        {
            target.naming = Naming::Given(format!("texts that mention {search}"));
        }

        // One warning about all texts takes the place of those about each side.
        let mut readings = Readings::default();
        let (mode, length) = common_rules(&sides, wanted)?;
        for Side { texts, .. } in sides.iter_mut().filter(|side| side.texts.count.job().is_none()) {
            let own = self.readings(&texts.documents);
            texts.warnings.retain(|warning| Some(warning) != own.warning().as_ref());
            readings.merge(own);

            texts.mode = mode;
            texts.length = length;
            texts.pending.search.clone_from(&wanted.mentioning);
            texts.check_tables()?;
        }
        sides[0].texts.warnings.extend(readings.warning());
        Ok(sides)
    }

    fn side(&self, which: &str, find_job: FindJob<'_>, budget: &dyn Budget) -> ServiceResult<Side> {
        if let Some(job) = which.trim().parse().ok().map(find_job).transpose()?.flatten() {
            result_of(&job)?;
            let first = job.documents.first().and_then(|id| self.any_text(*id));
            let name = and_more(
                first.as_ref().map_or("a text that was deleted", |text| &text.name),
                job.documents.len(),
            );
            let name = if job.is_whole() { name } else { format!("a selection from {name}") };
            let texts = Selected::of_job(Arc::new(job));
            return Ok(Side { texts, naming: Naming::Given(name), used_fields: UsedFields::default() });
        }

        let chosen = choose_within(self, which, Stored::Once, budget)?;
        if chosen.is_empty() {
            return Err(refusal("there are no texts", "add some"));
        }
        let naming =
            if has_condition(which) { Naming::Given(which.trim().to_owned()) } else { Naming::First };
        Ok(Side {
            used_fields: chosen.used_fields.clone(),
            texts: self.selected(chosen, Mode::default()),
            naming,
        })
    }

    fn others(&self, target: &Side, search: Option<&str>, budget: &dyn Budget) -> ServiceResult<Side> {
        let mut others = choose_within(self, "", Stored::Once, budget)?;
        others.warnings.clear();
        self.unselect(&mut others, &target.texts)?;

        let bare = TextFields::new();
        let mut texts = Vec::new();
        for text in others.texts {
            let fields = self.fields.get(&text.id).unwrap_or(&bare);
            texts.push((text, fields));
        }
        let by_fields = target.used_fields.narrow(&mut texts, Some(&self.tables.rows), &mut others.rows);
        others.texts = texts.into_iter().map(|(text, _)| text).collect();

        if !others.is_empty() {
            let texts = self.selected(others, Mode::default());
            return Ok(Side { texts, naming: Naming::Others(by_fields), used_fields: UsedFields::default() });
        }
        if search.is_none() {
            return Err(refusal("there are no other texts", "add one to compare with"));
        }
        let mut rest = Side { naming: Naming::Others(None), ..target.clone() };
        rest.texts.pending.keeps_others = true;
        Ok(rest)
    }

    /// Takes the texts of a side out of `others`, with their copies.
    fn unselect(&self, others: &mut Chosen, side: &Selected) -> ServiceResult<()> {
        let list = &self.tables.rows;
        let mut named: BTreeSet<DocumentId> = side.documents.iter().map(|text| text.id).collect();
        let mut rows = side.rows.clone();
        rows.resize(list.len(), false);
        if let Some(job) = side.count.job() {
            ids_of(job)?;
            for id in &job.documents {
                let slots = list.find(*id).map(|slot| slot as usize..slot as usize + 1);
                let slots = slots.or_else(|| Some(list.slots_of_table(self.tables.position(*id)?)));
                rows[slots.unwrap_or_default()].fill(true);
            }
            named.extend(&job.documents);
        }

        named.extend(self.identities.copies_of(&named).into_keys());
        list.add_copies(&mut rows);
        others.texts.retain(|document| !named.contains(&document.id));
        others.rows.iter_mut().zip(rows).for_each(|(is_other, is_named)| *is_other &= !is_named);
        Ok(())
    }
}

/// The mode and the length of the phrases. Texts are counted as the job on the other side was, or else as `wanted`.
fn common_rules(sides: &[Side], wanted: &Wanted) -> ServiceResult<(Mode, u8)> {
    let jobs: Vec<&Selected> =
        sides.iter().map(|side| &side.texts).filter(|texts| texts.count.job().is_some()).collect();
    let Some(&&Selected { mode, length, .. }) = jobs.first() else { return Ok((wanted.mode, wanted.length)) };

    if wanted.mentioning.is_some() {
        return Err(refusal(
            "a finished count cannot be searched",
            "name its texts, or leave out the option mentioning",
        ));
    }
    if wanted.length > 1 && wanted.length != length {
        return Err(refusal(
            "that count has another length",
            "name its texts, or leave out the option length",
        ));
    }
    if let Some(other) =
        jobs.iter().find(|other| (other.mode.current(), other.length) != (mode.current(), length))
    {
        let message = match other.mode.current() == mode.current() {
            true => "one count is of words, and the other of phrases".to_owned(),
            false => format!("one count is in the mode {mode}, and the other in {}", other.mode),
        };
        return Err(refusal(message, "count the texts of one of them again"));
    }
    if mode.has_legacy_rules() && jobs.len() < sides.len() {
        return Err(refusal(
            "the word rules have changed since that count was made",
            "count again, and compare the new count",
        ));
    }
    if sides.len() == 1 && length > 1 {
        return Err(refusal(
            "a reference list has single words, and this count has phrases",
            "compare two counts",
        ));
    }
    Ok((mode, length))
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
            let wanted = Wanted { which: a.to_owned(), ..Wanted::new(&Default::default(), 1) };
            let b = room.sides(&wanted, Other::Rest, &|_| Ok(None), &corpus::Unlimited).unwrap().remove(1);
            let names: Vec<&str> = b.texts.documents.iter().map(|text| text.name.as_str()).collect();
            format!("{}: {}", b.name(), names.join(" "))
        };
        assert_eq!(others("rating<3"), "rating 4 or 5: fine great");
        assert_eq!(others("bad"), "3 other texts: emma fine great");
    }
}
