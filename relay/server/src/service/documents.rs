//! Typed wrappers for a node's requests about stored texts.

use super::{ServiceResult, unexpected_reply};
use crate::driver::NodeHandle;
use base::ids::DocumentId;
use bytes::Bytes;
use node::api::{Reply, Request};
use node::state_machine::{BlockRef, Document};

impl NodeHandle {
    pub async fn documents(&self) -> ServiceResult<Vec<Document>> {
        match self.request(Request::ListDocuments).await? {
            Reply::Documents(documents) => Ok(documents),
            _ => Err(unexpected_reply()),
        }
    }

    pub async fn document(&self, document: DocumentId) -> ServiceResult<Document> {
        match self.request(Request::GetDocument { document }).await? {
            Reply::Document(document) => Ok(*document),
            _ => Err(unexpected_reply()),
        }
    }

    pub async fn delete_document(&self, document: DocumentId) -> ServiceResult<()> {
        self.request(Request::DeleteDocument { document }).await.map(drop)
    }

    /// A block of a text or of a table, verified.
    pub async fn read_block(&self, block: BlockRef) -> ServiceResult<Bytes> {
        match self.request(Request::ReadBlock { block }).await? {
            Reply::Block(bytes) => Ok(bytes),
            _ => Err(unexpected_reply()),
        }
    }
}
