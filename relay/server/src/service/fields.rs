//! Sets the fields (metadata) of stored texts, resolving names and paths to documents.

use super::ServiceResult;
use super::placing::tidy;
use crate::driver::NodeHandle;
use base::ids::DocumentId;
use node::api::{ErrorCode, Request, RequestError};
use node::sources::{Sources, TABLE};
use node::state_machine::{Document, FIELDS_MAX, TextFields, check_fields};
use questions::fields::value_of;
use std::collections::{BTreeMap, BTreeSet};
use stored::chosen::{AllFields, refusal, unknown};
use stored::names::Names;

impl NodeHandle {
    /// Sets fields of the texts with these names or ids. An empty value removes a field. Returns the number of texts.
    pub async fn describe_texts<E: From<RequestError>>(
        &self,
        changes: Vec<(String, TextFields)>,
        may_describe: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<usize, E> {
        let catalogue = self.catalogue().await?;
        let mut fields = resolve(&catalogue.texts, &catalogue.fields, changes)?;
        for (text, changes) in &mut fields {
            make_space(catalogue.fields.get(text), changes);
        }
        let texts: Vec<&Document> =
            catalogue.texts.iter().filter(|text| fields.contains_key(&text.id)).collect();
        texts.iter().copied().try_for_each(may_describe)?;
        self.set_fields(fields).await?;
        Ok(texts.len() - catalogue.sources().redundant(&texts, &BTreeSet::new()).len())
    }

    pub async fn set_fields(&self, texts: AllFields) -> ServiceResult<()> {
        let (mut batch, mut bytes) = (AllFields::new(), 0);
        for (id, fields) in texts {
            let fields = tidy(fields);
            bytes += fields.iter().map(|(name, value)| name.len() + value.len() + 32).sum::<usize>();
            batch.insert(id, fields);
            if bytes > BATCH_BYTES {
                bytes = 0;
                self.request(Request::SetFields { texts: std::mem::take(&mut batch) }).await?;
            }
        }
        if !batch.is_empty() {
            self.request(Request::SetFields { texts: batch }).await?;
        }
        Ok(())
    }
}

/// The target size of one command, well below the limit.
const BATCH_BYTES: usize = 128 << 10;

/// The user may have all of a text's fields, so the one with its table gives way.
fn make_space(known: Option<&TextFields>, changes: &mut TextFields) {
    let Some(known) = known.filter(|known| known.contains_key(TABLE)) else { return };
    let added = changes.iter().filter(|(name, value)| !value.is_empty() && value_of(known, name).is_none());
    if known.len() + added.count() > FIELDS_MAX {
        changes.insert(TABLE.to_owned(), String::new());
    }
}

/// Matches each name exactly, then as an id, then as a path. Copies that are not named get their original's fields.
fn resolve(
    texts: &[Document],
    known: &AllFields,
    changes: Vec<(String, TextFields)>,
) -> ServiceResult<AllFields> {
    let (names, mut resolved, mut others) = (Names::of(texts), AllFields::new(), Vec::new());
    let by_id: BTreeMap<DocumentId, &Document> = texts.iter().map(|text| (text.id, text)).collect();
    let mut originals = BTreeSet::new();
    let mut describe = |text: &Document, fields: &TextFields| {
        resolved.entry(text.id).or_default().extend(fields.clone());
    };
    for (name, fields) in &changes {
        check_fields(fields).map_err(|message| refusal(ErrorCode::BadRequest, message))?;
        let named = names.exactly(name);
        match name.parse().ok().and_then(|id| by_id.get(&id)).filter(|_| named.is_empty()) {
            Some(text) => describe(text, fields),
            None if named.is_empty() => others.push((name, fields)),
            None => named.into_iter().for_each(|text| {
                describe(text, fields);
                originals.insert(text.id);
            }),
        }
    }
    let mut missing = Vec::new();
    for (path, fields) in others {
        let mut found = names.by_path(path)?;
        // Skips texts that another entry has matched.
        found.retain(|text| !resolved.contains_key(&text.id));
        if found.is_empty() {
            missing.push(path.as_str());
        }
        for text in found {
            resolved.insert(text.id, fields.clone());
            originals.insert(text.id);
        }
    }
    if !missing.is_empty() {
        return Err(unknown(&names, &missing));
    }
    for (copy, original) in Sources::new(texts, known).copies_of(&originals) {
        let fields = resolved[&original].clone();
        resolved.entry(copy).or_insert(fields);
    }
    Ok(resolved)
}

#[cfg(test)]
mod tests {
    use super::*;
    use stored::samples::{document, files};

    #[test]
    fn texts_are_described_by_name_or_id_and_none_if_one_is_unknown() {
        let texts = [document(1, "novel", "a"), document(2, "novel", "b"), document(3, "essay", "c")];
        let field =
            |name: &str, key: &str| (name.to_owned(), TextFields::from([(key.to_owned(), "x".to_owned())]));
        let resolved = resolve(
            &texts,
            &AllFields::new(),
            vec![field("novel", "a"), field(&texts[1].id.to_string(), "b")],
        )
        .unwrap();
        let fields: Vec<usize> = resolved.values().map(TextFields::len).collect();
        assert_eq!(fields, [1, 2]);
        let unknown = resolve(
            &texts,
            &AllFields::new(),
            vec![field("novel", "a"), field("play", "b"), field("poem", "b")],
        );
        assert_eq!(unknown.unwrap_err().message, "2 texts were not found: \"play\", \"poem\"");
        assert_eq!(
            resolve(&texts, &AllFields::new(), vec![field("novel", "a=b")]).unwrap_err().code,
            ErrorCode::BadRequest
        );
    }

    #[test]
    fn the_last_parts_of_a_path_name_what_is_described() {
        let texts = files();
        let describe = |rows: &[(&str, &str)]| {
            let row = |(name, group): &(&str, &str)| {
                let fields = TextFields::from([("group".to_owned(), (*group).to_owned())]);
                ((*name).to_owned(), fields)
            };
            let described = resolve(&texts, &AllFields::new(), rows.iter().map(row).collect())?;
            let group = |(id, fields): (DocumentId, TextFields)| (id.as_bytes()[0], fields["group"].clone());
            ServiceResult::Ok(described.into_iter().map(group).collect::<Vec<_>>())
        };
        let described = |expected: &[(u8, &str)]| {
            Ok(expected.iter().map(|(id, group)| (*id, (*group).to_owned())).collect::<Vec<_>>())
        };
        assert_eq!(
            describe(&[("emma.txt", "x"), ("GPL-2.txt", "y")]),
            described(&[(1, "x"), (3, "y"), (5, "y")])
        );
        assert_eq!(
            describe(&[("GPL-2.txt", "x"), ("licences/GPL-2.txt", "y")]),
            described(&[(3, "y"), (5, "x")]),
            "each has a row of its own"
        );
        assert_eq!(describe(&[("my/novels/emma.txt", "x")]), described(&[(1, "x")]));
        assert!(
            describe(&[("my/novels/emma.txt", "x"), ("emma.txt", "y")]).is_err(),
            "one text for two rows"
        );
    }
}
