//! Which count the page shows, and what it calls a count.

use super::Model;
use crate::page::browser::address;
use crate::page::browser::format::count;
use crate::page::state::folder::Folder;
use crate::page::state::question::Question;
use crate::page::state::{plays, word_rules};
use base::ids::DocumentId;
use bridge::files::TextsOfJob;
use node::state_machine::{Job, JobKind, JobState};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use words::Mode;

/// Further down, the piece of a link hardly shows in a word cloud.
const LEADING_WORDS: usize = 20;

/// Whether the pieces of links are among the first words of a list.
pub fn begins_with_split_links<'a>(words: impl Iterator<Item = &'a [u8]>) -> bool {
    words.take(LEADING_WORDS).any(|word| word == b"http" || word == b"https")
}

impl Model {
    /// Whether all texts take the place of the count that came with someone's text.
    fn prefers_all(&self) -> bool {
        let is_kept = |id| self.documents.get(id).is_some_and(|text| text.expires_at.is_none());
        self.follows_texts()
            && self.latest_job().is_none_or(|job| {
                self.selected != Some(job.id)
                    && job.kind == JobKind::Words
                    && job.documents.iter().all(is_kept)
            })
    }

    /// Whether this page's questions can start the counts that they need.
    pub fn may_count(&self) -> bool {
        self.me.is_some() || self.kept_as.is_some()
    }

    /// Whether the room keeps texts, but has no count to show. A temporary text comes with its own, and may be huge.
    pub fn lacks_count(&self) -> bool {
        let has_kept_texts = self.documents.values().any(|text| text.expires_at.is_none());
        // The word list of rows needs no job.
        let may_list = self.may_count() || self.has_tables();
        self.is_loaded && has_kept_texts && may_list && self.shown_job().is_none()
    }

    /// The question on show: the user's, or else the words of all texts, if those follow a class or a project, or have no count.
    pub fn shown_question(&self) -> Option<Question> {
        // Texts that a page adds bring their own count, and one that follows each of many texts would be wasted.
        let is_adding = self.is_changing || self.files_added > 0 || self.importing.is_some();
        let shows_all = || self.may_count() && self.prefers_all() || !is_adding && self.lacks_count();
        self.asked.clone().or_else(|| shows_all().then(|| Question::word_list("")))
    }

    /// The count that is shown in the absence of a question.
    pub fn shown_job(&self) -> Option<&Rc<Job>> {
        if !self.prefers_all() {
            return self.latest_job();
        }
        // A view-only page cannot start a count, so it shows the most complete one.
        let is_done = |job: &&Rc<Job>| job.kind == JobKind::Words && matches!(job.state, JobState::Done(_));
        let counts = self.jobs.values().filter(is_done);
        counts.max_by_key(|job| (job.documents.len(), job.submitted_at)).filter(|_| !self.may_count())
    }

    /// Returns the selected job, or else the newest explicit one of current texts, preferring this tab's own. Other users' questions do not affect it.
    fn latest_job(&self) -> Option<&Rc<Job>> {
        let is_shown = |job: &&Rc<Job>| !self.went_with_its_text(job);
        (self.selected.and_then(|id| self.jobs.get(&id)).filter(is_shown)).or_else(|| {
            let is_explicit = |job: &&Rc<Job>| !self.common.contains(&job.id) && !job.is_slow();
            let is_replaced = |text: &DocumentId| self.identities.is_earlier(*text);
            let is_current = |job: &&Rc<Job>| !job.documents.iter().any(is_replaced);
            let ordered = self.jobs.values().filter(is_shown).filter(is_explicit).filter(is_current);
            let is_own = |job: &Job| job.by.as_ref().is_some_and(|by| self.is_me(by.id));
            ordered.max_by_key(|job| (is_own(job), job.submitted_at, job.id))
        })
    }

    /// Nothing is left of such a count but the name of the deleted text.
    pub fn went_with_its_text(&self, job: &Job) -> bool {
        matches!(job.state, JobState::Deleted(_))
            && job.documents.iter().any(|id| !self.documents.contains_key(id))
    }

    /// Returns the word count of each text that has been counted in the default mode.
    pub fn words(&self) -> BTreeMap<DocumentId, u64> {
        let is_usual =
            |job: &&Rc<Job>| job.kind == JobKind::Words && word_rules::has_usual_totals(job.options.mode);
        let jobs = self.jobs.values().filter(is_usual);
        jobs.flat_map(|job| job.totals()).map(|(text, totals)| (text, totals.total)).collect()
    }

    /// Whether the pieces of links are among the most frequent words of a count.
    pub fn has_split_links(&self) -> bool {
        self.jobs.values().any(|job| {
            let JobState::Done(result) = &job.state else { return false };
            begins_with_split_links(result.summary.top.iter().map(|word| &word.prefix[..]))
        })
    }

    /// A link that cannot count again keeps the counts from before an upgrade.
    pub fn has_rules(&self, job: &Job, (mode, kind): (Mode, JobKind)) -> bool {
        let is_former = job.options.mode == mode.former() && address::only_watches();
        job.kind == kind && (job.options.mode == mode || is_former)
    }

    /// Returns the newest count of exactly these texts with these rules, preferring a finished one.
    pub fn count_of(&self, documents: &BTreeSet<DocumentId>, rules: (Mode, JobKind)) -> Option<&Rc<Job>> {
        // A table keeps its id when its rows change.
        let is_current =
            |job: &Job, id| self.documents.get(&id).is_none_or(|text| !text.is_table() || job.has_read(text));
        let is_same = |job: &&Rc<Job>| {
            self.has_rules(job, rules)
                && job.is_whole()
                && job.documents.len() == documents.len()
                && job.documents.iter().all(|id| documents.contains(id) && is_current(job, *id))
        };
        let jobs = self.jobs.values().filter(is_same);
        jobs.max_by_key(|job| (matches!(job.state, JobState::Done(_)), job.submitted_at, job.id))
    }

    pub fn texts_of(&self, job: &Job) -> TextsOfJob {
        let origin = |id| self.documents.get(id)?.origin.as_ref().filter(|_| job.reports_lengths());
        TextsOfJob {
            names: job.documents.iter().map(|id| self.document_name(*id)).collect(),
            words_by_space: job.documents.iter().map(|id| origin(id)?.words_by_space).sum(),
            characters: job.documents.iter().map(|id| origin(id)?.characters).collect(),
        }
    }

    pub fn title_of(&self, job: &Job) -> String {
        let mut texts = self.name_of_plays(job).unwrap_or_else(|| self.name_of_texts(job));
        if !job.is_whole() {
            texts += " (selected rows)";
        }
        job.kind.sequence().map_or_else(|| texts.clone(), |words| format!("{texts}, {words}-word phrases"))
    }

    fn name_of_plays(&self, job: &Job) -> Option<String> {
        let fields = self.fields_of_texts();
        let titles = plays::titles(&fields, self.number_of_texts())?;
        self.is_of_all_texts(job).then(|| plays::heading(titles))
    }

    fn name_of_texts(&self, job: &Job) -> String {
        let counted = job.documents.iter().filter_map(|id| self.documents.get(id));
        let folder = Folder::of(counted.clone()).with_titles(counted, &self.fields);
        let mut name = job.documents.first().map(|id| self.document_name(*id)).unwrap_or_default();
        if folder.has_title(&name) {
            name = folder.shorten(&name);
        }

        match (job.documents.len(), folder.name()) {
            (0 | 1, _) => name,
            (texts, Some(folder)) => format!("{folder}, {} texts", count(texts as u64)),
            (3.., None) if self.is_of_all_texts(job) => {
                format!("All {} texts", count(self.number_of_texts() as u64))
            }
            (texts, None) => format!("{name} and {} more", count(texts as u64 - 1)),
        }
    }

    pub fn is_of_all_texts(&self, job: &Job) -> bool {
        let texts = self.texts();
        let counted = job.documents.iter().copied().collect::<BTreeSet<_>>();
        job.is_whole()
            && texts.len() == job.documents.len()
            && texts.iter().all(|text| counted.contains(&text.id))
    }
}
