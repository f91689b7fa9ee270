//! Lists of lemmas or frequencies, which a room stores like texts.

use super::chosen::{Stored, refusal};
use super::{Blocking, ServiceResult, request_error};
use crate::driver::NodeHandle;
use base::limits;
use node::api::ErrorCode;
use node::state_machine::Document;

/// A list that exists, and is not too large.
pub struct StoredList(Document);

impl NodeHandle {
    /// Finds a list by its id or name.
    pub async fn word_list(&self, which: &str) -> ServiceResult<StoredList> {
        let (mut found, _) = self.chosen_texts(which, Stored::Once).await?;
        if found.len() != 1 || which.trim().is_empty() {
            return Err(refusal(ErrorCode::BadRequest, "a list must be exactly one stored text".to_owned()));
        }

        let list = StoredList(found.remove(0));
        if list.0.bytes > limits::WORD_LIST_BYTES_MAX {
            let message = format!("{} is larger than {} MiB", list.name(), limits::WORD_LIST_BYTES_MAX >> 20);
            return Err(request_error(
                ErrorCode::TooLarge,
                message,
                "leave out its rarest words, or use --local",
            ));
        }
        Ok(list)
    }
}

impl StoredList {
    pub fn name(&self) -> &str {
        self.0.word_list().unwrap_or(&self.0.name)
    }

    pub fn read(&self, cluster: &Blocking) -> ServiceResult<String> {
        cluster.reserve(2 * self.0.bytes as usize)?;
        let mut content = Vec::with_capacity(self.0.bytes as usize);
        for block in &self.0.blocks {
            content.extend_from_slice(&cluster.wait(cluster.node.read_block(*block))??);
        }
        Ok(String::from_utf8_lossy(&content).into_owned())
    }
}

impl Blocking {
    /// Loads the list of lemmas that a request names.
    pub(crate) fn load_lemmas<Q>(&self, ask: &mut questions::Ask<Q>) -> ServiceResult<()> {
        let analysis = &mut ask.analysed.analysis;
        if let Some(which) = &analysis.lemmas {
            analysis.lemma_list = Some(self.wait(self.node.word_list(which))??.read(self)?);
        }
        Ok(())
    }
}
