//! A survey that lists the words of each text, for tests that run without the questions.

use super::{Holding, Survey, TextRun, decode, encode};
use crate::api::Request;
use crate::compute::ComputeError;
use base::ids::DocumentId;
use base::limits::RUN_CHUNKS_MAX;
use bytes::Bytes;
use std::collections::BTreeSet;
use words::{Extract, Mode, TextWords};

/// The number of a text, an offset in it, and the words from there on.
type Findings = Vec<(u32, u64, Vec<Extract>)>;

/// Asks for some sorted words, or all, of texts with these numbers of chunks.
pub fn request(
    mode: Mode,
    words: Option<&[Vec<u8>]>,
    texts: &[(DocumentId, usize)],
    task_bytes: u64,
) -> Request {
    let mut runs = Vec::new();
    for (text, &(document, chunks)) in (0..).zip(texts) {
        for first in (0..chunks).step_by(RUN_CHUNKS_MAX) {
            runs.push(TextRun::new(text, document, first as u32..chunks.min(first + RUN_CHUNKS_MAX) as u32));
        }
    }
    Survey::new(mode, encode(&words), true, task_bytes).request(&runs)
}

/// Whether [`request`] has made the survey. The probes of real questions have another version.
pub fn has_made(survey: &Survey) -> bool {
    decode::<Option<Vec<Vec<u8>>>>(&survey.probe).is_some()
}

/// The [`Surveyor`](super::Surveyor).
pub fn findings(holding: &mut Holding<'_>) -> Result<Vec<u8>, ComputeError> {
    let words: Option<Vec<Vec<u8>>> = decode(&holding.survey.probe).flatten();
    let mut findings = Findings::new();
    for run in holding.runs {
        findings.push((
            run.text,
            run.bytes.start,
            holding.extracts(run, words.as_deref(), true)?.unwrap_or_default(),
        ));
    }
    Ok(encode(&findings).into())
}

/// The words of one text, as they are counted.
pub fn words_of(mode: Mode, text: u32, findings: &[Bytes]) -> Option<TextWords> {
    let mut runs = findings.iter().map(decode).collect::<Option<Vec<Findings>>>()?.concat();
    runs.retain(|(other, ..)| *other == text);
    runs.sort_by_key(|(_, offset, _)| *offset);
    let extracts: Vec<Extract> = runs.into_iter().flat_map(|(.., extracts)| extracts).collect();
    Some(TextWords::of(mode, &extracts)?.rejoin(BTreeSet::new()))
}
