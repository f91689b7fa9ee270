//! Saved answers are keys of the room, so they are replicated and backed up. They hold no passage of a text, only where it is.

use crate::page::browser::address::is_for_manager;
use crate::page::state::controller::{Controller, describe};
use crate::page::widgets::export::Quotation;
use api::{SAVED_FIGURES as FIGURES, SAVED_SUMMARIES as SUMMARIES};
use base::ids::DocumentId;
use base::limits;
use base::time::Time;
use bridge::files::OwnedSheet;
use node::api::{Consistency, KeyQuery, Reply, Request};
use node::state_machine::{Condition, Key, KeyChange, KeyOperation};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub const SAVED_MAX: usize = 200;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// Later ones sort later.
    pub id: String,
    pub title: String,
    pub saved_at: Time,
    pub by: String,
    /// The question and its settings, as in the page's address.
    pub query: String,
    /// The selection that had the texts below.
    pub selection: String,
    pub texts: usize,
    pub fingerprint: String,
    /// Whether any link to the room shows it to those who know its id.
    #[serde(default)]
    pub is_shared: bool,
}

/// Later ids sort later, and none can be guessed.
pub fn new_id() -> String {
    let mut bytes = [0; 16];
    let crypto =
        web_sys::window().and_then(|it| it.crypto().ok()).expect("every browser has it, even without TLS");
    crypto.get_random_values_with_u8_array(&mut bytes).expect("these are few bytes");
    format!("{:014}-{}", js_sys::Date::now() as u64, base::digits::hex(&bytes))
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    pub citation: String,
    pub commands: Vec<String>,
    /// Titles, and SVG.
    pub pictures: Vec<[String; 2]>,
    pub tables: Vec<(String, OwnedSheet)>,
    pub quotations: Vec<Quotation>,
    /// The selected texts with their names. An id names one version of a text.
    pub versions: Vec<(DocumentId, String)>,
    /// What was too large.
    pub left_out: Vec<String>,
}

fn key(prefix: &str, id: &str) -> Result<Key, String> {
    format!("{prefix}{id}").parse().map_err(|_| "its name is too long".to_owned())
}

async fn ask(controller: &Controller, request: Request) -> Result<Reply, String> {
    let reply = controller.ask(request).await.ok_or("this page is not a member of the cluster")?;
    reply.map_err(|error| describe(&error))
}

async fn change(controller: &Controller, key: Key, operation: KeyOperation) -> Result<(), String> {
    let change = KeyChange { key, condition: Condition::Any, operation };
    ask(controller, Request::ChangeKey { change }).await.map(drop)
}

fn parsed<T: DeserializeOwned>(value: Option<&[u8]>) -> Option<T> {
    serde_json::from_str(str::from_utf8(value?).ok()?).ok()
}

/// The answers that the page's link sees, the latest first. It `sees` a text or a table by its id.
pub async fn list(
    controller: &Controller,
    sees: &dyn Fn(DocumentId) -> bool,
) -> Result<Vec<Summary>, String> {
    let query = KeyQuery {
        prefix: SUMMARIES.to_owned(),
        after: None,
        limit: limits::KEYS_PAGE_MAX as u32,
        values: true,
    };
    let reply = ask(controller, Request::ListKeys { query, consistency: Consistency::Linearizable }).await?;
    let Reply::Keys { keys, .. } = reply else { return Ok(Vec::new()) };
    let all = keys.iter().rev().filter_map(|key| parsed::<Summary>(key.value.as_deref()));
    if is_for_manager() {
        return Ok(all.collect());
    }

    // An answer that does not name its texts may be about hidden ones.
    let mut seen = Vec::new();
    for summary in all {
        let texts = figures(controller, &summary.id).await.unwrap_or_default().versions;
        if !texts.is_empty() && texts.iter().all(|(text, _)| sees(*text)) {
            seen.push(summary);
        }
    }
    Ok(seen)
}

pub async fn figures(controller: &Controller, id: &str) -> Result<Figures, String> {
    let request = Request::GetKey { key: key(FIGURES, id)?, consistency: Consistency::Linearizable };
    let Reply::Key(view) = ask(controller, request).await? else {
        return Err("its figures are missing".to_owned());
    };
    parsed(view.value.as_deref()).ok_or_else(|| "its figures cannot be read".to_owned())
}

/// The figures go first, so that every answer in the list has them.
pub async fn save(controller: &Controller, summary: &Summary, figures: &Figures) -> Result<(), String> {
    let values = [(FIGURES, serde_json::to_string(figures)), (SUMMARIES, serde_json::to_string(summary))];
    for (prefix, json) in values {
        let json = json.map_err(|error| error.to_string())?;
        if json.len() > limits::VALUE_BYTES_MAX {
            return Err("it is too large. Export it instead".to_owned());
        }
        change(controller, key(prefix, &summary.id)?, KeyOperation::Put { value: json.into(), ttl: None })
            .await?;
    }
    Ok(())
}

/// The figures go first here too: what is left of an interrupted deletion must be in the list.
pub async fn delete(controller: &Controller, id: &str) -> Result<(), String> {
    let _may_be_gone = change(controller, key(FIGURES, id)?, KeyOperation::Delete).await;
    change(controller, key(SUMMARIES, id)?, KeyOperation::Delete).await
}
