//! What the HTTP interface says and takes as JSON: types of its own, made from the core's, so that neither ties the other.
//!
//! Names of fields and variants are a promise to the programs that read them. Fields may be added; none is renamed or removed.

mod cluster;
mod documents;
mod frequencies;
mod jobs;
mod keys;
mod links;
mod search;
mod trends;
mod variety;

pub use self::search::{
    CollocateList, CollocateSort, CollocateView, LineList, LineView, SpreadList, SpreadView,
};
pub use cluster::{
    ClusterView, Happened, MemberAnswer, MemberList, MemberView, OwnView, PolicyChange, QuarantineView,
    QuorumView, StoreView, Transfer,
};
pub use documents::{
    AddedDocument, AddedFile, CountedFile, Described, DescribedText, Description, DocumentList, DocumentView,
    MissingChunks, RefusedFile,
};
pub use frequencies::{FrequencyList, FrequencyView};
pub use jobs::{
    DeletedView, Figures, JobList, JobView, Options, ProgressView, StateView, StopWordList, StopWordLists,
    Submission, Submitted, WhyDeleted, WordList, WorkerView, sequence_default, top_default, verify_default,
};
pub use keys::{KeyChanged, KeyEventView, KeyList, KeyRow, Ttl, ValueView, key_path, url_part};
pub use links::LinkList;
pub use trends::GroupView;
pub use variety::{TogetherView, VarietyList, VarietyView, ZipfView};
