//! Sets the fields (metadata) of stored texts, resolving names and paths to documents.

use super::ServiceResult;
use crate::driver::NodeHandle;
use crate::long_work;
use base::ids::DocumentId;
use base::paths::last_part;
use corpus::storage::Standing;
use node::api::{ErrorCode, Request, RequestError};
use node::state_machine::{Document, FIELDS_MAX, TextFields, check_fields};
use questions::fields::{normalised, value_of};
use rows::rows_of;
use std::collections::BTreeSet;
use stored::Catalogue;
use stored::chosen::{AllFields, refusal, unknown};
use stored::names_of;
use stored::tables::{EDITED_ROWS_MAX, describe_rows};
use uploads::tidy;

impl NodeHandle {
    /// Sets fields of the texts with these names or ids. An empty value removes a field. Returns the number of texts.
    pub async fn describe_texts<E: From<RequestError>>(
        &self,
        changes: Vec<(String, TextFields)>,
        may_describe: impl Fn(&Document) -> Result<(), E>,
    ) -> Result<usize, E> {
        let catalogue = self.catalogue().await?;
        let mut fields = long_work::run(|| resolve(&catalogue, changes))?;
        let texts: Vec<&Document> =
            catalogue.texts.iter().filter(|text| fields.contains_key(&text.id)).collect();
        texts.iter().copied().try_for_each(&may_describe)?;
        let mut described =
            texts.len() - catalogue.identities.redundant(&texts, &catalogue.fields, &BTreeSet::new()).len();

        let tables = &catalogue.tables;
        let mut rows = vec![false; tables.rows.len()];
        let mut in_blocks = Vec::new();
        for (number, table) in tables.stored.iter().enumerate() {
            let ids: Vec<DocumentId> = fields.range(rows_of(table.text.id)).map(|(id, _)| *id).collect();
            if ids.is_empty() {
                continue;
            }
            may_describe(&table.text)?;

            let is_whole = ids.contains(&table.text.id);
            for slot in tables.rows.slots_of_table(number).filter(|_| is_whole) {
                rows[slot] = tables.rows.standings()[slot] != Standing::Gone;
            }
            for slot in ids.iter().filter_map(|id| tables.rows.find(*id)) {
                rows[slot as usize] = true;
                let (table, row) = tables.rows.row(slot);
                check_room(table.fields_of(row), &fields[&table.id_of(row)])?;
            }
            if is_whole || ids.len() > EDITED_ROWS_MAX {
                let own = ids.into_iter().filter_map(|id| Some((id, tidy(fields.remove(&id)?))));
                in_blocks.push((table.text.id, own.collect::<Vec<_>>()));
            }
        }
        tables.rows.drop_copies(&mut rows, &|_| false);
        described += rows.iter().filter(|is_described| **is_described).count();

        for (table, changes) in in_blocks {
            long_work::run_async(describe_rows(self, &self.columns(), table, &changes)).await?;
        }
        self.set_fields(fields).await?;
        Ok(described)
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

/// The node cannot check this for a row, since it does not know its cells.
fn check_room(mut known: TextFields, changes: &TextFields) -> ServiceResult<()> {
    known.retain(|name, _| value_of(changes, name).is_none());
    known.extend(
        changes
            .iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| (name.clone(), value.clone())),
    );
    if known.len() > FIELDS_MAX {
        return check_fields(&known).map_err(|message| refusal(ErrorCode::BadRequest, message));
    }
    Ok(())
}

/// Matches each name exactly, then as an id, then as a path. Copies that are not named get their original's fields.
fn resolve(catalogue: &Catalogue, changes: Vec<(String, TextFields)>) -> ServiceResult<AllFields> {
    let list = &catalogue.tables.rows;
    let ends: Vec<String> = changes.iter().map(|(name, _)| normalised(last_part(name))).collect();
    let rows = list.with_ends(&ends.iter().map(String::as_str).collect::<Vec<_>>());
    let rows: Vec<Document> = rows.into_iter().map(|slot| catalogue.tables.document(slot)).collect();

    let names = names_of(catalogue.texts.iter().chain(&rows));
    let mut resolved = AllFields::new();
    let mut others = Vec::new();
    let mut originals = BTreeSet::new();
    let mut describe = |text: &Document, fields: &TextFields| {
        resolved.entry(text.id).or_default().extend(fields.clone());
    };
    for (name, fields) in &changes {
        check_fields(fields).map_err(|message| refusal(ErrorCode::BadRequest, message))?;
        let named = names.exactly(name);
        match name.parse().ok().and_then(|id| catalogue.any_text(id)).filter(|_| named.is_empty()) {
            Some(text) => describe(&text, fields),
            None if named.is_empty() => others.push((name, fields)),
            None => named.into_iter().for_each(|text| {
                describe(text, fields);
                originals.insert(text.id);
            }),
        }
    }
    let mut missing = Vec::new();
    for (path, fields) in others {
        let mut found = names.by_path(path).map_err(stored::refused)?;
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
    for (copy, original) in catalogue.identities.copies_of(&originals) {
        let fields = resolved[&original].clone();
        resolved.entry(copy).or_insert(fields);
    }
    for copies in list.copies().filter(|_| !rows.is_empty()) {
        let ids: Vec<DocumentId> = copies.map(|slot| list.id(slot)).collect();
        if let Some(fields) = ids.iter().find(|id| originals.contains(id)).map(|id| resolved[id].clone()) {
            ids.into_iter().for_each(|id| _ = resolved.entry(id).or_insert_with(|| fields.clone()));
        }
    }
    Ok(resolved)
}

#[cfg(test)]
mod tests {
    use super::*;
    use stored::samples::{document, files};

    fn resolve_among(
        texts: &[Document],
        fields: &AllFields,
        changes: Vec<(String, TextFields)>,
    ) -> ServiceResult<AllFields> {
        resolve(&stored::samples::room_of(texts, fields), changes)
    }

    #[test]
    fn texts_are_described_by_name_or_id_and_none_if_one_is_unknown() {
        let texts = [document(1, "novel", "a"), document(2, "novel", "b"), document(3, "essay", "c")];
        let field =
            |name: &str, key: &str| (name.to_owned(), TextFields::from([(key.to_owned(), "x".to_owned())]));
        let resolved = resolve_among(
            &texts,
            &AllFields::new(),
            vec![field("novel", "a"), field(&texts[1].id.to_string(), "b")],
        )
        .unwrap();
        let fields: Vec<usize> = resolved.values().map(TextFields::len).collect();
        assert_eq!(fields, [1, 2]);
        let unknown = resolve_among(
            &texts,
            &AllFields::new(),
            vec![field("novel", "a"), field("play", "b"), field("poem", "b")],
        );
        assert_eq!(unknown.unwrap_err().message, "2 texts were not found: \"play\", \"poem\"");
        assert_eq!(
            resolve_among(&texts, &AllFields::new(), vec![field("novel", "a\tb")]).unwrap_err().code,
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
            let described = resolve_among(&texts, &AllFields::new(), rows.iter().map(row).collect())?;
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
