//! The JSON of the HTTP API. These types are separate from the core's, so that either can change without the other.
//!
//! Names of fields and variants are a promise to the programs that read them. Fields may be added; none is renamed or removed.

mod cluster;
mod documents;
mod jobs;
mod keys;
mod safety;

pub use cluster::{
    ClusterView, Happened, LinkList, MemberAnswer, MemberList, MemberView, NoVoteView, OwnView, PolicyChange,
    QuarantineView, QuorumView, RelayStateView, RelayView, StoreView, Transfer,
};
pub use documents::{
    AddedDocument, AddedFile, CountedFile, Described, DescribedText, Description, DocumentList, DocumentView,
    MissingChunks, RefusedFile,
};
pub use jobs::{
    DeletedView, Figures, JobList, JobView, Options, ProgressView, StateView, StopWordList, StopWordLists,
    Submission, Submitted, WhyDeleted, WordList, WorkerView, sequence_default, top_default, verify_default,
};
pub use keys::{
    KeyChange, KeyChangeList, KeyChanged, KeyEventView, KeyList, KeyRow, Ttl, ValueView, key_path, url_part,
};
pub use questions::collocates::{CollocateList, CollocateSort, CollocateView};
pub use questions::concordance::{LineList, LineView};
pub use questions::dispersion::{GroupView, SpreadList, SpreadView};
pub use questions::variety::{TogetherView, VarietyList, VarietyView, ZipfView};
pub use questions::word_list::{FrequencyList, FrequencyView};
pub use safety::{MachineList, MachineSafety};
