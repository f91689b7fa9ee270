//! The rules for which texts a client sees. See `docs/access.md#who-sees-what`.
//!
//! These rules are about one text or job at a time, so that a page can follow events with them. `stored::Catalogue::seen_with` applies
//! them to a whole room.

use crate::api::{ClusterView, ProblemCode, TroubleCode};
use crate::state_machine::{Author, Document, Job};
use crate::wire::invitation::Permission;
use base::ids::{DocumentId, NodeId};
use catalogue::Identity;

/// The message that replaces the names of damaged texts.
const INCOMPLETE: &str = "Parts of some texts cannot be read.";

/// A text with fewer words is short.
const LONG_WORDS_MIN: u64 = 1000;

/// A text of this size is long in any script. Words are counted by their spaces, which some scripts lack, and not at all in raw uploads.
const LONG_BYTES: u64 = 50_000;

/// Whether a view-only link sees a single text on its own, with its name and fields. It sees all others only together.
pub fn stands_alone(text: &Document, identity: Option<&Identity>) -> bool {
    let is_answer = identity.is_some_and(|identity| identity.hand_in.is_some() || identity.table.is_some());
    let words = text.origin.as_ref().and_then(|origin| origin.words_by_space).unwrap_or(0);
    let is_long = words >= LONG_WORDS_MIN || text.bytes >= LONG_BYTES;
    is_long && !is_answer
}

/// What a client may see of a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sight {
    Manager,
    /// A contributor who has proven to be this author. Any other one sees what a reader sees.
    Contributor(NodeId),
    Reader,
    /// It has figures of the texts that a reader sees.
    Viewer,
}

impl Sight {
    /// `author` is the client's id, if it has proven one.
    pub fn of(permission: Permission, author: Option<NodeId>) -> Sight {
        match permission {
            Permission::Manage => Sight::Manager,
            Permission::Contribute => author.map_or(Sight::Reader, Sight::Contributor),
            Permission::Read => Sight::Reader,
            Permission::View => Sight::Viewer,
        }
    }

    /// Whether a text or a table exists for this client.
    pub fn has(self, text: &Document, identity: Option<&Identity>) -> bool {
        let is_unrevealed = identity.and_then(|it| it.hand_in).is_some_and(|hand_in| !hand_in.is_revealed);
        if is_unrevealed {
            return self == Sight::Manager;
        }

        let is_earlier = identity.is_some_and(|identity| identity.replaced_by.is_some());
        let is_temporary = text.expires_at.is_some() && !text.is_sample();
        let is_private = is_earlier || is_temporary;
        !is_private || self.has_private(text.by.as_ref())
    }

    /// Whether it sees the earlier versions, the temporary texts and all jobs of this author.
    pub fn has_private(self, by: Option<&Author>) -> bool {
        match self {
            Sight::Manager => true,
            Sight::Contributor(me) => by.is_some_and(|by| by.id == me),
            Sight::Reader | Sight::Viewer => false,
        }
    }

    /// A result can outlast its texts, and nothing says then who saw them. So each text of another author's job must still be seen.
    pub fn has_job(self, job: &Job, is_seen: &dyn Fn(DocumentId) -> bool) -> bool {
        self.has_private(job.by.as_ref()) || job.documents.iter().all(|text| is_seen(*text))
    }

    /// The cluster's state, in which only managers read the names of damaged texts.
    pub fn cluster(self, mut view: ClusterView) -> ClusterView {
        if self == Sight::Manager {
            return view;
        }

        if view.trouble_code.is_some_and(TroubleCode::is_about_texts) {
            view.trouble = Some(INCOMPLETE.to_owned());
        }
        for problem in &mut view.problems {
            if matches!(problem.code, ProblemCode::TextsLost | ProblemCode::TextsUnavailable) {
                INCOMPLETE.clone_into(&mut problem.message);
            }
        }
        view
    }
}
