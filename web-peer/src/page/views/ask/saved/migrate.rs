//! Moves the saved answers of releases up to 0.5.0 out of their keys, which every member has.

use super::store::{self, Saved, ask, parsed};
use crate::page::state::controller::Controller;
use api::migrate::{SAVED_FIGURES, SAVED_SUMMARIES};
use base::ids::{DocumentId, Hash};
use base::limits;
use node::api::{Consistency, KeyQuery, KeyView, Reply, Request};
use node::state_machine::{Condition, Key, KeyChange, KeyOperation};
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;

/// Moves them in the order in which they were saved. It can be interrupted, and several tabs can run it at once.
///
/// An answer that cannot be moved keeps its keys, and holds up no other.
pub async fn move_answers(controller: &Controller) -> Result<(), String> {
    let summaries = keys_with(controller, SAVED_SUMMARIES, Values::Without).await?;
    let mut ids = BTreeSet::new();
    for view in summaries.iter().chain(&keys_with(controller, SAVED_FIGURES, Values::Without).await?) {
        let key = view.key.as_str();
        ids.extend(key.strip_prefix(SAVED_SUMMARIES).or(key.strip_prefix(SAVED_FIGURES)).map(str::to_owned));
    }

    let mut outcome = Ok(());
    for id in ids {
        outcome = outcome.and(move_answer(controller, &id).await);
    }
    outcome
}

async fn move_answer(controller: &Controller, id: &str) -> Result<(), String> {
    let mut halves = Vec::new();
    for prefix in [SAVED_FIGURES, SAVED_SUMMARIES] {
        let key = [prefix, id].concat();
        halves.extend(
            keys_with(controller, &key, Values::With).await?.into_iter().find(|it| it.key.as_str() == key),
        );
    }

    // A single key is what an interrupted saving or deletion has left.
    if let [figures, summary] = &halves[..] {
        let (Some(figures), Some(summary)) = (value_of(figures), value_of(summary)) else {
            return Err(format!(
                "the key {SAVED_FIGURES}{id} or its summary cannot be read. Delete them under Keys"
            ));
        };
        store::save(controller, document_of(id), &Saved { summary, figures }).await?;
    }
    for half in halves {
        delete(controller, half.key).await;
    }
    Ok(())
}

fn value_of<T: DeserializeOwned>(key: &KeyView) -> Option<T> {
    parsed(key.value.as_deref()?)
}

#[derive(PartialEq)]
enum Values {
    With,
    Without,
}

async fn keys_with(controller: &Controller, prefix: &str, values: Values) -> Result<Vec<KeyView>, String> {
    let query = KeyQuery {
        prefix: prefix.to_owned(),
        after: None,
        limit: limits::KEYS_PAGE_MAX as u32,
        values: values == Values::With,
    };
    match ask(controller, Request::ListKeys { query, consistency: Consistency::Linearizable }).await? {
        Reply::Keys { keys, .. } => Ok(keys),
        _ => Ok(Vec::new()),
    }
}

/// Every attempt gives an answer the same id, so it is never saved twice.
fn document_of(id: &str) -> DocumentId {
    let digest = Hash::of(id.as_bytes());
    DocumentId::from_bytes(std::array::from_fn(|at| digest.as_bytes()[at]))
}

/// If it fails, another tab has deleted the key, or the next visit will.
async fn delete(controller: &Controller, key: Key) {
    let change = KeyChange { key, condition: Condition::Any, operation: KeyOperation::Delete };
    let _may_be_gone = ask(controller, Request::ChangeKey { change }).await;
}
