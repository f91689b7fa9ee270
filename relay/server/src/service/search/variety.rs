//! How rich the words of stored texts are.

use super::super::table::StoredTable;
use super::super::{ServiceResult, Whole};
use super::each::all_words;
use super::questions::check_memory;
use super::{ended_early, uncut};
use crate::driver::NodeHandle;
use measures::{Spectrum, Variety, Window};
use node::state_machine::{Document, JobResult};
use search::Reader;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio::task::spawn_blocking;
use words::Mode;

/// Of each text, and of all taken together.
pub struct Varieties {
    pub texts: Vec<(Spectrum, Variety)>,
    pub together: Spectrum,
}

impl NodeHandle {
    /// Goes through each text once. How often words come in all of them is read from a count of these texts if there is one; else
    /// they are counted here.
    pub async fn variety(&self, texts: &[Document], mode: Mode, window: Window) -> ServiceResult<Varieties> {
        let counted = match self.count_of(texts, mode).await? {
            Some(result) => Some(self.spectrum(&result).await?),
            None => None,
        };
        // A count of several texts does not tell which words come once in each.
        let (counts, joins) = (counted.is_none() || texts.len() > 1, counted.is_none());
        let whole = Arc::new(Whole::new(mode));
        let (before, joined) = (whole.clone(), whole.clone());
        let texts = self.for_each_text(
            texts,
            all_words(mode),
            move || {
                let reader = Reader::new(mode, Variety::new(window));
                if counts { reader.counting() } else { reader }
            },
            move |reader, stretch| {
                // Of the texts before, which nobody looks at until all are read.
                check_memory(before.bytes())?;
                check_memory(reader.add(stretch).map_err(uncut)?)
            },
            move |reader| {
                let (variety, words) = reader.finish();
                let spectrum = words.as_ref().map(Spectrum::of);
                if let Some(words) = words.filter(|_| joins) {
                    check_memory(joined.add(words))?;
                }
                Ok((spectrum, variety))
            },
        );
        let texts = texts.await?;
        let together = match counted {
            Some(counted) => counted,
            None => spawn_blocking(move || Spectrum::of(&whole.take())).await.map_err(ended_early)?,
        };
        // A text that was not counted by itself is the only one.
        let of_text = |(spectrum, variety): (Option<Spectrum>, Variety)| {
            (spectrum.unwrap_or_else(|| together.clone()), variety)
        };
        Ok(Varieties { texts: texts.into_iter().map(of_text).collect(), together })
    }

    async fn spectrum(&self, result: &JobResult) -> ServiceResult<Spectrum> {
        let mut spectrum = Spectrum::default();
        let table = StoredTable::new(self, result);
        table
            .for_each_from(b"", 0, |entry| {
                spectrum.add(entry.count);
                ControlFlow::Continue(())
            })
            .await?;
        Ok(spectrum)
    }
}
