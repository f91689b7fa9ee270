//! Answers the probes of questions from this member's store.

use bytes::Bytes;
use corpus::Budget;
use corpus::Error;
use corpus::storage::{Holder, Run, answer};
use node::ComputeError;
use node::compute::server::Holding;
use words::Extract;

/// The [`Surveyor`](node::compute::server::Surveyor) of all questions.
pub fn findings(holding: &mut Holding<'_>, budget: &dyn Budget) -> Result<Vec<u8>, ComputeError> {
    let survey = holding.survey;
    let runs = holding.runs.iter().map(|run| Run {
        number: run.text,
        bytes: run.bytes.clone(),
        is_last: run.is_last,
    });
    let runs: Vec<Run> = runs.collect();
    let findings = answer(survey.mode, &survey.probe, &runs, &mut Store(holding), budget);

    // A cancelled task says nothing about the probe: another server may answer it.
    budget.checkpoint().map_err(|error| ComputeError::Unable(error.message))?;
    findings.map_err(|error| error.cause().cloned().unwrap_or(ComputeError::Impossible(error.message)))
}

struct Store<'a, 'b>(&'a mut Holding<'b>);

impl Holder for Store<'_, '_> {
    fn chunk(&mut self, run: usize, number: usize) -> Result<Option<Bytes>, Error> {
        self.0.chunk(&self.0.runs[run], number).map_err(Error::of_storage)
    }

    fn extracts(
        &mut self,
        run: usize,
        words: Option<&[Vec<u8>]>,
        with_pairs: bool,
    ) -> Result<Option<Vec<Extract>>, Error> {
        self.0.extracts(&self.0.runs[run], words, with_pairs).map_err(Error::of_storage)
    }
}
