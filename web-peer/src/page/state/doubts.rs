//! Asks the user about files that may be versions of stored texts. The node has decided that they are in doubt, and has stored none.

use super::controller::Controller;
use super::model::{Action, VersionQuestion};
use catalogue::identity::{Doubt, InDoubt, Intent};
use futures_channel::mpsc;
use futures_util::StreamExt as _;
use yew::Callback;

/// A browser does not tell where a file is, so only an equal text is known to be the same.
pub const UNANSWERED: Intent = Intent::Follow(InDoubt::Ask);
pub const KEEP_BOTH: Intent = Intent::Follow(InDoubt::KeepBoth);

impl Controller {
    /// Waits for one answer to all `doubts`. It also applies to a number of `later_files`. The result is `None` if the user cancels.
    pub(super) async fn resolve(&self, doubts: &[&Doubt], later_files: usize) -> Option<Intent> {
        let key = self.next_key();
        let (sender, mut answers) = mpsc::unbounded();
        self.dispatch(Action::Doubted(VersionQuestion {
            key,
            reasons: doubts.iter().map(ToString::to_string).collect(),
            can_replace: doubts.iter().all(|doubt| doubt.can_replace()),
            later_files,
            on_answer: Callback::from(move |answer| _ = sender.unbounded_send(answer)),
        }));

        let answer = answers.next().await.flatten();
        self.dispatch(Action::Answered(key));
        answer
    }
}
