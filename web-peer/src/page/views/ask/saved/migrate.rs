//! Moves the saved answers of releases up to 0.5.0 out of their keys, which every member has.

use super::store::{self, Saved, ask, parsed};
use crate::page::state::controller::Controller;
use api::migrate::{SAVED_FIGURES, SAVED_SUMMARIES};
use base::ids::{DocumentId, Hash};
use base::limits;
use node::api::{Consistency, KeyQuery, KeyView, Reply, Request};
use node::state_machine::{Condition, Key, KeyChange, KeyOperation};

/// Moves them in the order in which they were saved. It can be interrupted, and several tabs can run it at once.
pub async fn move_answers(controller: &Controller) -> Result<(), String> {
    for KeyView { key, value, .. } in keys_with(controller, SAVED_SUMMARIES).await? {
        let Some(summary) = value.as_deref().and_then(parsed) else { continue };
        let figures_key = key.as_str().replacen(SAVED_SUMMARIES, SAVED_FIGURES, 1);
        let stored =
            keys_with(controller, &figures_key).await?.into_iter().find(|it| it.key.as_str() == figures_key);

        // An interrupted deletion has left a summary without figures.
        if let Some(stored) = stored {
            let Some(figures) = stored.value.as_deref().and_then(parsed) else { continue };
            save_once(controller, id_of(&key), &Saved { summary, figures }).await?;
            delete(controller, stored.key).await;
        }
        delete(controller, key).await;
    }
    Ok(())
}

async fn keys_with(controller: &Controller, prefix: &str) -> Result<Vec<KeyView>, String> {
    let query = KeyQuery {
        prefix: prefix.to_owned(),
        after: None,
        limit: limits::KEYS_PAGE_MAX as u32,
        values: true,
    };
    match ask(controller, Request::ListKeys { query, consistency: Consistency::Linearizable }).await? {
        Reply::Keys { keys, .. } => Ok(keys),
        _ => Ok(Vec::new()),
    }
}

/// Every attempt gives an answer the same id, so it is never saved twice.
fn id_of(key: &Key) -> DocumentId {
    let digest = Hash::of(key.as_str().as_bytes());
    DocumentId::from_bytes(std::array::from_fn(|at| digest.as_bytes()[at]))
}

async fn save_once(controller: &Controller, id: DocumentId, saved: &Saved) -> Result<(), String> {
    let outcome = store::save(controller, id, saved).await;
    let is_saved = store::list(controller, &|_| true).await?.iter().any(|answer| answer.id == id);
    if is_saved { Ok(()) } else { outcome }
}

/// If it fails, another tab has deleted the key, or the next visit will.
async fn delete(controller: &Controller, key: Key) {
    let change = KeyChange { key, condition: Condition::Any, operation: KeyOperation::Delete };
    let _may_be_gone = ask(controller, Request::ChangeKey { change }).await;
}
