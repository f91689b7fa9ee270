//! Answers a request about selected texts.
//!
//! These functions block, and never wait for a job. If they return `None`, some texts are [wanted](Progress::Wanted) to be counted. The
//! host sees to that, and calls them again with the same texts.

use crate::counts::{Progress, Purpose};
use crate::sides::{Side, refusal};
use crate::source::{Source, StoredCorpus, Work};
use crate::{Selected, ServiceResult, refused, result_of};
use corpus::in_memory;
use node::api::ErrorCode;
use questions::counting::CountPage;
use questions::keywords::{Compare, Compared, Reference};
use questions::{Answered, Ask, Counting, Question};
use words::Table;

/// Answers a question.
pub fn answer<Q: Question>(
    source: &impl Source,
    texts: &mut Selected,
    ask: &Ask<Q>,
) -> ServiceResult<Option<Answered<Q::Answer>>> {
    let purpose = ask.analysed.needs_count(&ask.analysed.analysis).then_some(Purpose::Question);
    let mut answer = None;
    run(source, texts, purpose, &mut |corpus| ask.answer(corpus).map(|found| answer = Some(found)))?;

    if let Some(answer) = &mut answer {
        answer.warn(texts.warnings.clone());
        answer.fingerprint.clone_from(&texts.fingerprint);
        answer.work = Some(work_for(source, &[texts]));
    }
    Ok(answer)
}

/// Counts words or phrases.
pub fn count(
    source: &impl Source,
    texts: &mut Selected,
    ask: &Ask<Counting>,
    purpose: Purpose,
) -> ServiceResult<Option<CountPage>> {
    let length = texts.length;
    let mut page = None;
    run(source, texts, Some(purpose), &mut |corpus| {
        ask.count(&corpus.with_length(length)).map(|found| page = Some(found))
    })?;
    Ok(page)
}

/// Does the work, unless it needs a count first. It has a `purpose` if it is mostly about one word list.
fn run(
    source: &impl Source,
    texts: &mut Selected,
    purpose: Option<Purpose>,
    work: Work<'_>,
) -> ServiceResult<()> {
    decide_count(source, texts, purpose)?;
    while !matches!(texts.count, Progress::Wanted(_)) {
        let Err(error) = StoredCorpus::new(source, texts).lend(work) else { break };
        texts.count = match (&texts.count, purpose) {
            (Progress::Open, Some(purpose)) if error.code == ErrorCode::TooLarge => Progress::Wanted(purpose),
            // A result goes with any of its texts, but the question still has those.
            (Progress::Done(_), _) if error.code == ErrorCode::NotFound && texts.may_count_again => {
                Progress::Here
            }
            (Progress::Open | Progress::Wanted(_) | Progress::Done(_) | Progress::Here, _) => {
                return Err(error);
            }
        };
    }
    Ok(())
}

fn decide_count(source: &impl Source, texts: &mut Selected, purpose: Option<Purpose>) -> ServiceResult<()> {
    texts.refine(source)?;
    let (Progress::Open, Some(purpose)) = (&texts.count, purpose) else { return Ok(()) };

    texts.may_count_again = !matches!(purpose, Purpose::Count { verify: 2.., .. });
    if purpose != Purpose::Question && !texts.is_empty() {
        texts.count = Progress::Wanted(purpose);
    } else if texts.prefers_job() {
        texts.count = texts.newest_count(source.jobs()?).map_or(Progress::Wanted(purpose), Progress::Done);
    }
    Ok(())
}

/// Compares two sides, or one with a frequency `list`, which is a name and its content.
pub fn compare<S: Source>(
    source: &S,
    sides: &mut [Side],
    ask: &Ask<Compare>,
    list: Option<(String, String)>,
) -> ServiceResult<Option<Answered<Compared>>> {
    for side in sides.iter_mut() {
        side.refine(source)?;
        decide_count(source, &mut side.texts, Some(Purpose::Question))?;
    }
    if sides.iter().any(|side| matches!(side.texts.count, Progress::Wanted(_))) {
        return Ok(None);
    }

    let mut answer = match compare_jobs(source, sides, ask, list.clone()) {
        Err(error)
            if error.code == ErrorCode::NotFound && sides.iter().any(|side| side.texts.may_count_again) =>
        {
            None
        }
        answer => answer?,
    };
    if answer.is_none() {
        let mut tables = Vec::new();
        for side in sides.iter_mut() {
            let Some(table) = table_of(source, &mut side.texts)? else { return Ok(None) };
            tables.push((side.name(), table));
        }
        let mut compared = compare_lists(source, tables, ask, list)?;
        if let Compared::Words(report) = &mut compared.answer {
            let jobs = sides.iter().map(|side| side.texts.count.job().map(|job| job.id));
            report.texts.iter_mut().zip(jobs).for_each(|(side, job)| side.job = job);
        }
        answer = Some(compared);
    }

    if let Some(answer) = &mut answer {
        sides.iter().for_each(|side| answer.warn(side.texts.warnings.clone()));
        answer.work = Some(work_for(source, &Vec::from_iter(sides.iter().map(|side| &side.texts))));
    }
    Ok(answer)
}

fn work_for(source: &impl Source, selections: &[&Selected]) -> questions::Work {
    let mut work = questions::Work { answered_by: source.answerer(), counted_by: Vec::new() };
    for result in selections.iter().filter_map(|texts| result_of(texts.count.job()?).ok()) {
        result.workers.iter().for_each(|share| work.add(share.report()));
    }
    work
}

/// The results of jobs can be larger than memory, so they are read side by side. `None` unless all sides have one.
fn compare_jobs<S: Source>(
    source: &S,
    sides: &[Side],
    ask: &Ask<Compare>,
    list: Option<(String, String)>,
) -> ServiceResult<Option<Answered<Compared>>> {
    let Some(jobs) = sides.iter().map(|side| side.texts.count.job()).collect::<Option<Vec<_>>>() else {
        return Ok(None);
    };
    if let [a, b] = jobs[..]
        && a.options.mode.former() != b.options.mode.former()
        && a.options.mode.current() == b.options.mode.current()
    {
        return Err(refusal(
            "the word rules have changed between the two counts",
            "count the texts of the older one again",
        ));
    }

    let results = sides.iter().zip(jobs).map(|(side, job)| Ok((side.name(), source.result(job)?)));
    compare_lists(source, results.collect::<ServiceResult<_>>()?, ask, list).map(Some)
}

fn compare_lists<C: corpus::Join>(
    source: &impl Source,
    mut counts: Vec<(String, C)>,
    ask: &Ask<Compare>,
    list: Option<(String, String)>,
) -> ServiceResult<Answered<Compared>> {
    let target = counts.remove(0);
    let counted = counts.pop().map(|(name, count)| (name, Reference::Count(count)));
    let reference = counted.or(list.map(|(name, list)| (name, Reference::List(list))));
    let reference = reference
        .ok_or_else(|| refusal("there is nothing to compare with", "name other texts, or a list"))?;
    ask.compare(target, reference, Some(source.budget())).map_err(refused)
}

/// The word list of one side, in memory.
fn table_of(source: &impl Source, texts: &mut Selected) -> ServiceResult<Option<Table>> {
    let length = texts.length;
    let mut table = None;
    run(source, texts, Some(Purpose::Question), &mut |corpus| {
        table = Some(in_memory(&*corpus.with_length(length).word_list()?, corpus.budget())?);
        Ok(())
    })?;
    Ok(table)
}
