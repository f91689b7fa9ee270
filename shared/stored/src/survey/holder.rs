//! Answers the probes of questions from this member's store.

use bytes::Bytes;
use node::ComputeError;
use node::compute::server::Holding;
use questions::Budget;
use questions::survey::{Holder, Run, answer};
use words::Extract;

/// The [`Surveyor`](node::compute::server::Surveyor) of all questions.
pub fn findings(holding: &mut Holding<'_>, budget: &dyn Budget) -> Result<Vec<u8>, ComputeError> {
    let survey = holding.survey;
    let runs: Vec<Run> =
        holding.runs.iter().map(|run| Run::new(run.text as usize, run.bytes.clone(), run.is_last)).collect();
    let findings = answer(survey.mode, &survey.probe, &runs, &mut Store { holding, budget });

    // A cancelled task says nothing about the probe: another server may answer it.
    budget.checkpoint().map_err(|error| ComputeError::Unable(error.message))?;
    findings.map_err(|Failure(error)| error)
}

struct Store<'a, 'b> {
    holding: &'a mut Holding<'b>,
    budget: &'a dyn Budget,
}

struct Failure(ComputeError);

impl From<questions::Error> for Failure {
    fn from(error: questions::Error) -> Failure {
        Failure(ComputeError::Impossible(error.message))
    }
}

impl Holder for Store<'_, '_> {
    type Error = Failure;
    type Chunk = Bytes;

    fn budget(&self) -> &dyn Budget {
        self.budget
    }

    fn chunk(&mut self, run: usize, number: usize) -> Result<Option<Bytes>, Failure> {
        self.holding.chunk(&self.holding.runs[run], number).map_err(Failure)
    }

    fn extracts(
        &mut self,
        run: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Failure> {
        self.holding.extracts(&self.holding.runs[run], words, with_pairs).map_err(Failure)
    }
}
