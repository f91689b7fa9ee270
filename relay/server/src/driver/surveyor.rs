//! Answers the probes of questions from this member's store.

use bytes::Bytes;
use node::ComputeError;
use node::compute::server::Holding;
use questions::survey::{Holder, Run, answer};
use words::Extract;

pub(super) fn findings(holding: &mut Holding<'_>) -> Result<Vec<u8>, ComputeError> {
    let survey = holding.survey;
    let runs: Vec<Run> =
        holding.runs.iter().map(|run| Run::new(run.text as usize, run.bytes.clone(), run.is_last)).collect();
    answer(survey.mode, &survey.probe, &runs, &mut Store(holding)).map_err(|Failure(error)| error)
}

struct Store<'a, 'b>(&'a mut Holding<'b>);

struct Failure(ComputeError);

impl From<questions::Error> for Failure {
    fn from(error: questions::Error) -> Failure {
        Failure(ComputeError::Impossible(error.message))
    }
}

impl Holder for Store<'_, '_> {
    type Error = Failure;
    type Chunk = Bytes;

    fn chunk(&mut self, run: usize, number: usize) -> Result<Option<Bytes>, Failure> {
        self.0.chunk(&self.0.runs[run], number).map_err(Failure)
    }

    fn extracts(
        &mut self,
        run: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Failure> {
        self.0.extracts(&self.0.runs[run], words, with_pairs).map_err(Failure)
    }
}
