//! Asks the node to change which versions of texts count, and what the trash has.

use super::controller::Controller;
use super::model::Model;
use super::question::Question;
use base::ids::DocumentId;
use catalogue::reserved::is_of_table;
use catalogue::{BATCH_MAX, Edit, Rights};
use node::api::Request;
use std::collections::BTreeSet;

/// Some texts, with the rows of tables apart.
#[derive(Clone, Default)]
pub struct Chosen {
    rows: BTreeSet<DocumentId>,
    others: Vec<DocumentId>,
}

impl Chosen {
    pub fn of(model: &Model, ids: &[DocumentId]) -> Chosen {
        let mut chosen = Chosen::default();
        for text in ids.iter().filter_map(|id| model.documents.get(id)) {
            if is_of_table(&text.name, &model.fields.get(&text.id).cloned().unwrap_or_default()) {
                chosen.rows.insert(text.id);
            } else {
                chosen.others.push(text.id);
            }
        }
        chosen
    }
}

impl Controller {
    /// Reports a refusal, and returns whether there was none.
    pub async fn edit(&self, edit: fn(Vec<DocumentId>) -> Edit, texts: &[DocumentId]) -> bool {
        for batch in texts.chunks(BATCH_MAX) {
            // The node knows better what this tab may do.
            let request = Request::Edit { edit: Box::new(edit(batch.to_vec())), rights: Rights::All };
            let Some(reply) = self.ask(request).await else { return false };
            if reply.inspect_err(|error| self.complain(error)).is_err() {
                return false;
            }
        }
        true
    }

    /// Lets earlier versions count instead of the current ones, and shows the words.
    pub fn restore(&self, versions: Chosen) {
        self.spawn(async move |controller| {
            controller.replace_rows(&versions.rows).await;
            controller.edit(Edit::MakeCurrent, &versions.others).await;
            controller.open(Some(Question::WordList { texts: String::new() }));
        });
    }

    /// Lets earlier versions count besides the current ones, and shows the words.
    pub fn separate(&self, versions: Chosen) {
        self.spawn(async move |controller| {
            controller.separate_rows(&versions.rows).await;
            controller.edit(Edit::Separate, &versions.others).await;
            controller.open(Some(Question::WordList { texts: String::new() }));
        });
    }
}
