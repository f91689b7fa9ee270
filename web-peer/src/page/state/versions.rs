//! Asks the node to change which versions of texts count, and what the trash has.

use super::controller::Controller;
use super::question::Question;
use base::ids::DocumentId;
use catalogue::{BATCH_MAX, Edit, Rights};
use node::api::Request;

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
    pub fn restore(&self, versions: Vec<DocumentId>) {
        self.spawn(async move |controller| {
            controller.edit(Edit::MakeCurrent, &versions).await;
            controller.open(Some(Question::word_list("")));
        });
    }

    /// Lets earlier versions count besides the current ones, and shows the words.
    pub fn separate(&self, versions: Vec<DocumentId>) {
        self.spawn(async move |controller| {
            controller.edit(Edit::Separate, &versions).await;
            controller.open(Some(Question::word_list("")));
        });
    }
}
