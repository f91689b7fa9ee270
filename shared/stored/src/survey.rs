//! Both ends of a question's survey: the member that asks, and the holders that answer.
//! See `docs/decisions/0016-questions-go-to-the-texts.md`.

mod holder;
mod waves;

pub use holder::findings;
pub use waves::Asker;
pub(crate) use waves::survey;
