//! Lists of lemmas or frequencies, which a room stores like texts.

use super::{Blocking, ServiceResult};
use crate::driver::NodeHandle;
use stored::StoredList;

impl NodeHandle {
    /// Finds a list by its id or name.
    pub async fn word_list(&self, which: &str) -> ServiceResult<StoredList> {
        self.catalogue().await?.word_list(which)
    }
}

impl Blocking {
    pub(crate) fn read_list(&self, list: &StoredList) -> ServiceResult<String> {
        self.reserve(2 * list.document().bytes as usize)?;
        list.read(|block| self.wait(self.node.read_block(block))?)
    }

    /// Loads the list of lemmas that a request names.
    pub(crate) fn load_lemmas<Q>(&self, ask: &mut questions::Ask<Q>) -> ServiceResult<()> {
        let analysis = &mut ask.analysed.analysis;
        if let Some(which) = &analysis.lemmas {
            analysis.lemma_list = Some(self.read_list(&self.wait(self.node.word_list(which))??)?);
        }
        Ok(())
    }
}
