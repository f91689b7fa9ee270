//! Encodes a [`Job`] so that one of whole texts has the bytes that level 7 gave it. A [document](super::documents) does the same.

use crate::state_machine::{Author, Job, JobKind, JobOptions, JobState, LeftOut};
use base::ids::{DocumentId, JobId};
use base::time::Time;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

type Stored = (JobId, Vec<DocumentId>, JobOptions, Time, JobState, JobKind, End<Author, LeftOut>);

/// The author of a job, and the rows that it leaves out. The parameters let the encoder borrow them.
#[derive(Serialize, Deserialize)]
enum End<A, L> {
    NoAuthor,
    Author(A),
    InPart(Option<A>, L),
}

impl Serialize for Job {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Job { id, documents, options, submitted_at, state, kind, by, left_out } = self;
        let end = match by.as_ref() {
            by if !self.is_whole() => End::InPart(by, left_out),
            Some(by) => End::Author(by),
            None => End::NoAuthor,
        };
        (id, documents, options, submitted_at, state, kind, end).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Job {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Job, D::Error> {
        let (id, documents, options, submitted_at, state, kind, end) = Stored::deserialize(deserializer)?;
        let job = |by, left_out| Job { id, documents, options, submitted_at, state, kind, by, left_out };
        Ok(match end {
            End::NoAuthor => job(None, LeftOut::Nothing),
            End::Author(by) => job(Some(by), LeftOut::Nothing),
            End::InPart(by, left_out) => job(by, left_out),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base::codec;
    use base::ids::NodeId;
    use rows::{RowSet, row_id};

    #[test]
    fn a_job_of_whole_texts_has_the_bytes_of_level_7_and_every_job_is_read_back() {
        let table = DocumentId::from_bytes([1; 10]);
        let options = JobOptions { mode: words::Mode::Words, top: 10, verify: 1 };
        for by in [None, Some(Author { id: NodeId::from_bytes([2; 10]), name: "Ana".to_owned() })] {
            let job =
                Job::new((Time::ZERO, by), JobId::from_bytes([3; 10]), vec![table], options, JobKind::Words);
            let Job { id, documents, submitted_at, state, kind, by, .. } = &job;
            assert_eq!(
                codec::encode(1, &job),
                codec::encode(1, &(id, documents, options, submitted_at, state, kind, by))
            );

            let rows = LeftOut::of(vec![RowSet::new(table, &[row_id(table, 7)])]);
            for left_out in [LeftOut::Nothing, rows.at_end(), rows] {
                let job = Job { left_out, ..job.clone() };
                assert_eq!(codec::decode(1, &codec::encode(1, &job), 1000), Ok(job));
            }
        }
    }
}
