//! Applies the filter to the two sides of a comparison.

use super::LISTED_MAX;
use crate::page::state::fields::{Value, written};
use crate::page::state::filter::{all_of, passing};
use crate::page::state::model::Model;
use crate::page::state::selection::Chosen;
use base::ids::DocumentId;
use std::collections::BTreeSet;

pub struct Narrowed {
    /// The selections that the relay compares.
    pub sides: [String; 2],
    /// What the filter has done, unless there is none.
    pub remark: Option<String>,
}

pub fn narrowed(model: &Model, sides: [&str; 2], filter: &str) -> Narrowed {
    let fields = model.fields_of_texts();
    let texts = model.texts();
    let unchanged = |remark: Option<&str>| Narrowed {
        sides: sides.map(str::to_owned),
        remark: remark.map(str::to_owned),
    };
    let ignored = || unchanged(Some("The filter doesn’t apply to this comparison."));
    if filter.is_empty() || sides.contains(&filter) {
        return unchanged(None);
    }

    // A filter on the field that is compared would leave one side empty.
    let [a, b] = sides.map(|side| Chosen::read(side, &fields));
    let is_compared =
        |name: &str| a.clauses().iter().chain(b.clauses()).any(|clause| clause.field.name == name);
    let filter = Chosen::read(filter, &fields);
    let limits: Vec<Value> = match &filter {
        // A list of ids cannot be joined with a condition on rows.
        Chosen::Texts(ids) if ids.iter().any(|id| model.table_of(*id).is_some()) => return ignored(),
        Chosen::Texts(ids) => {
            let label = filter.name(&texts).unwrap_or_default();
            vec![Value { label, texts: ids.clone(), ..Value::default() }]
        }
        Chosen::Written(_) => return ignored(),
        _ => filter
            .clauses()
            .iter()
            .filter(|it| !is_compared(&it.field.name))
            .map(|it| it.value.clone())
            .collect(),
    };
    let Some(allowed) = passing(limits.iter()) else {
        return unchanged(Some(
            "The filter is on the field that is compared, so the two sides take its place.",
        ));
    };

    let within = |side: &Chosen<'_>, as_written: &str| match side {
        Chosen::Filter(clauses) => {
            Some(all_of(&clauses.iter().map(|clause| &clause.value).chain(&limits).collect::<Vec<_>>()))
        }
        // A single text, or a frequency list, was chosen by hand.
        Chosen::Texts(ids)
            if ids.iter().all(|id| model.documents.contains_key(id) || model.word_lists.contains_key(id)) =>
        {
            Some(as_written.to_owned())
        }
        _ => None,
    };

    let second =
        if sides[1].is_empty() { others_within(&a, &allowed, &limits) } else { within(&b, sides[1]) };
    let (Some(first), Some(second)) = (within(&a, sides[0]), second) else { return ignored() };
    if [&*first, &*second] == sides {
        return unchanged(None);
    }
    let labels: Vec<&str> = limits.iter().map(|limit| &*limit.label).collect();
    Narrowed { sides: [first, second], remark: Some(format!("Only among: {}.", labels.join(", "))) }
}

/// The selection of the others of `side` among the texts that the `limits` have `allowed`. Like the relay's, they have the fields of `side`.
fn others_within(side: &Chosen<'_>, allowed: &BTreeSet<DocumentId>, limits: &[Value]) -> Option<String> {
    let mut rest = Value { texts: allowed - &side.texts()?, ..Value::default() };
    for clause in side.clauses().iter().filter(|clause| !clause.field.is_table()) {
        let with_field: BTreeSet<DocumentId> =
            clause.field.every().iter().flat_map(|value| value.texts.iter().copied()).collect();
        // A field that only the selected texts have merely marks them.
        if clause.field.texts() > clause.value.len() {
            rest.texts = &rest.texts & &with_field;
        }
    }
    if let [clause] = side.clauses() {
        let is_mark = clause.field.is_table() || clause.field.texts() == clause.value.len();
        rest.condition =
            if is_mark { clause.negated() } else { clause.others().and_then(|others| others.condition) };
    }

    let all: Vec<&Value> = [&rest].into_iter().chain(limits).collect();
    let is_short = all.iter().all(|value| value.condition.is_some());
    if limits.iter().all(|limit| limit.rows > 0) {
        return is_short.then(|| all_of(&all));
    }
    (!rest.texts.is_empty() && (is_short || rest.texts.len() <= LISTED_MAX))
        .then(|| if is_short { all_of(&all) } else { written(&rest.texts) })
}
