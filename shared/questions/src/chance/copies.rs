//! Keeps one of each set of equal texts as evidence. Retweets, spam and form letters were written only once.

use base::rng::Rng;
use corpus::{Content, NONE, Texts};

/// Many people write the same short answer, such as "too expensive", without copying each other. Such an answer has at most this size, …
const ANSWER_BYTES_MAX: u64 = 48;
/// … makes up at least this share of the texts, …
const ANSWER_SHARE_MIN: f64 = 0.01;
/// … and is not confined to a period or group that has only this share of them.
const BURST_SHARE_MAX: f64 = 1.0 / 3.0;

const SEED: u64 = 1;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Placed {
    content: Content,
    step: usize,
    text: usize,
}

/// Takes the indexes of each step's texts, and returns the step of each text, or [`NONE`] if it is no evidence.
pub fn leave_out(all: &Texts, steps: &[&[usize]], is_ordered: bool) -> Vec<u32> {
    let mut step_of = vec![NONE; all.len()];
    let mut before = vec![0];
    for (step, texts) in steps.iter().enumerate() {
        texts.iter().for_each(|text| step_of[*text] = step as u32);
        before.push(before[step] + texts.len());
    }

    let mut suspects = Vec::new();
    all.for_each_repeated(|text, content| {
        if step_of[text] != NONE {
            suspects.push(Placed { content, step: step_of[text] as usize, text });
        }
    });
    suspects.sort_unstable();

    let mut sets: Vec<&[Placed]> = suspects.chunk_by(|one, next| one.content == next.content).collect();
    sets.retain(|equal| are_copies(equal, &before, is_ordered));
    // Files and stored texts can have different digests, which must not change the answer.
    sets.sort_unstable_by_key(|equal| equal[0].text);

    // Always keeping the first copy would make the words of repeated texts fall.
    let mut rng = Rng::from_u64(SEED);
    for equal in sets {
        let step = equal[rng.below(equal.len() as u64) as usize].step;
        let kept = equal[equal.partition_point(|copy| copy.step < step)];
        equal.iter().filter(|copy| **copy != kept).for_each(|copy| step_of[copy.text] = NONE);
    }
    step_of
}

/// `equal` is sorted by step. `before` has the number of texts before each step, and before the end.
fn are_copies(equal: &[Placed], before: &[usize], is_ordered: bool) -> bool {
    let [first, .., last] = equal else { return false };
    let share = |texts: usize| texts as f64 / before[before.len() - 1] as f64;

    let is_common_answer = first.content.bytes <= ANSWER_BYTES_MAX && share(equal.len()) >= ANSWER_SHARE_MIN;
    let is_one_period = is_ordered || first.step == last.step;
    let is_burst = is_one_period && share(before[last.step + 1] - before[first.step]) <= BURST_SHARE_MAX;
    !is_common_answer || is_burst
}
