//! Has the holders of the texts do a task. See `docs/decisions/0016-questions-go-to-the-texts.md`.

use super::Execution;
use super::answering::{Probe, Searched, TaskProbe, decode, encode};
use super::shares::Shares;
use super::word_tables::Lookup;
use crate::storage::{Holders, Order, Pieces};
use crate::tasks::{Pick, Task, Words};
use crate::{Error, Texts};
use base::limits;
use search::Margin;
use std::ops::ControlFlow;

/// A probe lists the selected rows of its groups, and each holder gets all of it. So a survey takes only this many groups at a time.
const SURVEYED_GROUPS: usize = 24;
const PROBE_BYTES_MAX: usize = 768 << 10;

/// The findings for one group are expected to have this size at least.
const GROUP_FINDINGS_BYTES: u64 = 64 << 10;

impl<T: Task> Execution<'_, T> {
    /// Returns `None` if the holders cannot do all of it. `start` is the byte in the first text at which a page begins.
    pub(super) fn ask_about_singles(
        &self,
        holders: &dyn Holders,
        picks: &[Pick],
        start: u64,
    ) -> Result<Option<T::Findings>, Error> {
        let Execution { corpus, work, .. } = self;
        // Word tables have no phrases.
        let lacks_tables = work.length > 1 && !matches!(work.needs.words, Words::Nothing);
        if lacks_tables || !self.fits_message() {
            return Ok(None);
        }

        let shares = Shares::new(corpus, work.task);
        let texts: Vec<(usize, u32)> =
            picks.iter().map(|pick| (pick.position as usize, pick.index)).collect();
        if let Some(lookup) = Lookup::of(work.needs.words, &work.single_words) {
            let is_complete = lookup.for_each(corpus, holders, &texts, &mut |index, words| {
                let pick = picks[picks.partition_point(|pick| pick.index < index)];
                shares.with(|findings| work.visit_word_table(pick, words, findings))
            })?;
            if !is_complete {
                return Ok(None);
            }
        }

        let page_start = work.needs.page_start.map(|_| start);
        if !work.queries.is_empty() && !self.search(holders, Pieces::Texts { texts, page_start }, &shares)? {
            return Ok(None);
        }
        shares.into_sum().map(Some)
    }

    fn fits_message(&self) -> bool {
        self.work.needs.findings_bytes <= limits::CALL_BYTES_MAX as u64
    }

    fn order(&self, pieces: Pieces, rows: Option<Vec<(u32, Vec<Pick>)>>) -> Order {
        let work = self.work;
        let least = if rows.is_some() { GROUP_FINDINGS_BYTES } else { 0 };
        let probe = TaskProbe { kind: T::KIND, task: encode(work.task).into(), length: work.length, rows };
        Order {
            mode: work.mode,
            probe: encode(&Probe::Task(probe)),
            reads_tables: false,
            pieces,
            findings_bytes: work.needs.findings_bytes.max(least),
        }
    }

    /// Has the holders run the task's searches. Returns false if they have not finished.
    fn search(&self, holders: &dyn Holders, pieces: Pieces, shares: &Shares<'_, T>) -> Result<bool, Error> {
        let mut open = None;
        let mut outcome = Ok(true);
        let is_complete = holders.survey(&self.order(pieces, None), &mut |findings| {
            outcome = self.join_searched(findings, &mut open, shares);
            let goes_on = outcome == Ok(true) && shares.last_needed().is_none();
            if goes_on { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        Ok(outcome? && is_complete)
    }

    /// Adds findings, and searches the margins that they complete. `open` is the last margin, if it continues. Returns false if anything
    /// is invalid.
    fn join_searched(
        &self,
        encoded: &[&[u8]],
        open: &mut Option<Margin>,
        shares: &Shares<'_, T>,
    ) -> Result<bool, Error> {
        let mut all_margins = Vec::new();
        for bytes in encoded {
            let Some(Searched { findings, mut margins }) = decode(bytes) else { return Ok(false) };
            shares.add(findings)?;
            all_margins.append(&mut margins);
        }

        all_margins
            .sort_by_key(|(index, margin)| (*index, margin.unsearched().start, margin.unsearched().end));
        for (index, margin) in all_margins {
            let joined = match open.take() {
                Some(before) => before.join(margin),
                None => Some(margin),
            };
            let Some(margin) = joined else { return Ok(false) };
            if margin.is_open() {
                *open = Some(margin);
                continue;
            }

            let Some(segment) = margin.into_segment() else { return Ok(false) };
            shares.with(|findings| {
                self.work.search_only(Pick { index, ..Pick::default() }, &segment, findings)
            })?;
        }
        Ok(true)
    }

    /// Has the holders do the first groups, until that fails. Returns their number.
    pub(super) fn ask_about_rows(
        &self,
        holders: &dyn Holders,
        texts: &Texts,
        groups: &[usize],
    ) -> Result<usize, Error> {
        // The phrases of some groups would not fit into a message.
        let lists_phrases = self.work.length > 1 && matches!(self.work.needs.words, Words::All);
        if lists_phrases || !self.fits_message() {
            return Ok(0);
        }

        let mut done = 0;
        for wave in groups.chunks(SURVEYED_GROUPS) {
            let picks = |group: &usize| (*group as u32, texts.picks_of_group(*group, self.classes).collect());
            let order = self.order(Pieces::Groups(wave.to_vec()), Some(wave.iter().map(picks).collect()));
            if order.probe.len() > PROBE_BYTES_MAX {
                break;
            }

            // A wave counts whole or not at all.
            let mut found: Vec<Option<Searched<T::Findings>>> = Vec::new();
            let is_complete = holders.survey(&order, &mut |findings| {
                found.extend(findings.iter().map(|bytes| decode(bytes)));
                ControlFlow::Continue(())
            })?;
            if !is_complete || found.iter().any(Option::is_none) {
                break;
            }

            found.into_iter().flatten().try_for_each(|found| self.shares.add(found.findings))?;
            done += wave.len();
        }
        Ok(done)
    }
}
