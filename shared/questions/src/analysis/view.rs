//! A corpus as an [`Analysis`] shows it to a question.

use super::flat::Flat;
use crate::budget::Budget;
use crate::corpus::vocabulary;
use crate::forms::{Groups, Rules};
use crate::matches::{self, Listed, Matches};
use crate::parts::{self, Division, PART_FIELD};
use crate::row_groups::{GroupReader, Rows};
use crate::survey::{Order, Take};
use crate::{Analysis, Common, Corpus, Error, Hidden, Options, Scan, Spool, Syntax, Text};
use base::ids::JobId;
use parking_lot::Mutex;
use search::{Sampling, Segment};
use std::iter::repeat_n;
use std::ops::Range;
use std::sync::Arc;
use words::{Mode, Table};

/// A long list of words could have a warning for each.
const WARNINGS_MAX: usize = 20;

pub struct View<'a, C> {
    corpus: Flat<'a, C>,
    pub syntax: Syntax,
    pub warnings: Mutex<Vec<String>>,
    division: Option<Division>,
    /// The numbers of each text's parts, after a scan.
    parts: Mutex<Vec<Range<usize>>>,
    /// If word forms have needed it.
    vocabulary: Option<Table>,
}

impl<'a, C: Corpus> View<'a, C> {
    pub fn plain(corpus: &'a C, takes_rows: bool) -> Self {
        let corpus = Flat::new(corpus, takes_rows);
        View {
            syntax: corpus.syntax(),
            warnings: Mutex::new(Vec::from_iter(corpus.warning())),
            corpus,
            division: None,
            parts: Mutex::default(),
            vocabulary: None,
        }
    }

    /// Also hides the groups of hidden forms.
    pub fn new(
        corpus: &'a C,
        analysis: &Analysis,
        common: &Common,
        takes_rows: bool,
        hidden: &mut Hidden,
    ) -> Result<Self, C::Error> {
        let division = analysis.division()?;
        let plain = View::plain(corpus, takes_rows && division.is_none());
        let mut view = View { syntax: analysis.syntax(corpus.mode()), division, ..plain };
        view.syntax.sampling = common.sample.map(|size| Sampling::new(size, common.seed.unwrap_or(1).into()));

        if let Some(rules) = Rules::of(analysis, corpus.mode(), corpus.budget())? {
            let mut groups = Groups::new(
                rules,
                view.vocabulary.insert(vocabulary(&view.corpus.grouped())?),
                corpus.budget(),
            )?;
            groups.hide(hidden, corpus.budget())?;
            view.warnings.get_mut().extend(groups.misfit());
            view.syntax.groups = Some(Arc::new(groups));
        }
        Ok(view)
    }

    /// Warns of what the patterns miss, and returns what they match.
    pub fn explain(
        &self,
        patterns: &[&str],
        options: &Options,
        listed: Listed,
    ) -> Result<Vec<Matches>, C::Error> {
        for doubt in patterns.iter().flat_map(|pattern| self.syntax.doubts(pattern)) {
            self.warn(doubt);
        }
        for doubt in self.syntax.groups.iter().flat_map(|groups| groups.doubts()) {
            self.warn(doubt);
        }
        if options.view_only && listed == Listed::Always {
            self.warn("a view-only link cannot list the words that a search matched".to_owned());
        }
        let is_wanted = options.cursor.is_none() && listed.applies(patterns.len(), self.corpus.bytes());
        if !is_wanted || options.view_only {
            return Ok(Vec::new());
        }

        // The answer is already computed, and must not fail for its explanation.
        let corpus = &self.corpus.grouped();
        let Some(vocabulary) = self.vocabulary.clone().or_else(|| vocabulary(corpus).ok()) else {
            self.warn(
                "the matched words are not listed, because no word list could be made of these texts"
                    .to_owned(),
            );
            return Ok(Vec::new());
        };
        let searches = matches::find(corpus, &self.syntax, patterns, &vocabulary)?;
        for warning in searches.iter().filter_map(Matches::warning) {
            self.warn(warning);
        }

        let neighbours: Vec<&str> = patterns.iter().copied().filter_map(Syntax::neighbour).collect();
        if !neighbours.is_empty() {
            let found = matches::find(corpus, &self.syntax, &neighbours, &vocabulary)?;
            for warning in found.iter().filter_map(Matches::warning) {
                self.warn(format!("after NEAR, {warning}"));
            }
        }
        Ok(searches)
    }

    fn undivided(&self) -> Option<&Flat<'a, C>> {
        self.division.is_none().then_some(&self.corpus)
    }
}

impl<C: Corpus> Corpus for View<'_, C> {
    type Error = C::Error;
    type Count = C::Count;
    const LIMITS_MEMORY: bool = C::LIMITS_MEMORY;

    fn mode(&self) -> Mode {
        self.corpus.mode()
    }

    fn syntax(&self) -> Syntax {
        self.syntax.clone()
    }

    fn budget(&self) -> &dyn Budget {
        self.corpus.budget()
    }

    fn texts(&self) -> Option<&[Text]> {
        self.undivided()?.texts()
    }

    fn scan<S: Send + Sync, T: Send>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S + Sync,
        add: impl Fn(&S, &Segment) -> Result<(), Error> + Sync,
        end: impl Fn(S) -> Result<T, Error> + Sync,
    ) -> Result<Vec<(Text, T)>, C::Error> {
        let Some(division) = &self.division else { return self.corpus.scan(scan, begin, add, end) };
        let results = Mutex::new(Vec::new());
        let texts = division.scan(&self.corpus, scan, &|warning| self.warn(warning), &|segments| {
            let state = begin(None);
            for segment in segments {
                add(&state, &segment?)?;
            }
            let result = end(state)?;

            let mut results = results.lock();
            results.push(Some(result));
            Ok(results.len() as u64 - 1)
        })?;
        *self.parts.lock() = texts.iter().map(|(_, parts)| parts::numbers(parts)).collect();

        let is_alone = texts.len() == 1;
        let mut results = results.into_inner();
        let parts = texts
            .iter()
            .flat_map(|(text, parts)| parts.iter().map(move |(part, at)| (part.of(text, is_alone), *at)));
        Ok(parts.filter_map(|(part, at)| Some((part, results[at as usize].take()?))).collect())
    }

    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, C::Error> {
        self.undivided().map_or(Ok(false), |corpus| corpus.survey(order, take))
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, C::Error> {
        let parts = self.parts.lock();
        Ok(match self.division {
            None => self.corpus.field(name)?,
            Some(_) if name == PART_FIELD => {
                parts.iter().cloned().flatten().map(|number| Some(number.to_string())).collect()
            }
            Some(_) => self
                .corpus
                .field(name)?
                .into_iter()
                .zip(&*parts)
                .flat_map(|(value, parts)| repeat_n(value, parts.len()))
                .collect(),
        })
    }

    fn values_everywhere(&self, name: &str) -> Vec<String> {
        self.corpus.values_everywhere(name)
    }

    fn warn(&self, mut warning: String) {
        let mut warnings = self.warnings.lock();
        if warnings.len() >= WARNINGS_MAX {
            warning = "further warnings are left out".to_owned();
        }
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }

    fn finished_count(&self) -> Result<Option<C::Count>, C::Error> {
        self.corpus.finished_count()
    }

    fn spool(&self) -> Box<dyn Spool> {
        self.corpus.spool()
    }

    fn cached_size(&self, text: usize) -> Option<u64> {
        self.undivided()?.cached_size(text)
    }

    fn cache_size(&self, text: usize, words: u64) {
        self.undivided().inspect(|corpus| corpus.cache_size(text, words));
    }

    fn rows(&self) -> Option<&Rows> {
        self.corpus.rows()
    }

    fn key(&self) -> Option<JobId> {
        self.corpus.key()
    }

    fn surveys_rows(&self) -> bool {
        self.corpus.surveys_rows()
    }

    fn read_groups(&self, groups: &[usize], read: GroupReader<'_>) -> Result<(), C::Error> {
        self.corpus.read_groups(groups, read)
    }
}
