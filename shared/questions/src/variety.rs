//! Vocabulary richness. The windowed ratios need the words in text order, so each text is read even if it has been counted.

use crate::report::{Block, counted, row};
use crate::{Answer, Corpus, Error, Options, Question, check_range};
use base::limits;
use corpus::{MergedCounts, ROW_BYTES, Scan};
use measures::{Spectrum, Window};
use search::Reader;
use serde::{Deserialize, Serialize};
use std::ops::ControlFlow;
use tables::{Cell, Sheet};
use words::Mode;

/// Measure vocabulary richness: type-token ratio, hapaxes and Zipf slope
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Variety {
    /// Number of words in the windows that make texts of different lengths comparable. View-only links cannot change it
    #[cfg_attr(feature = "describe", arg(long, value_name = "N", default_value_t = window()))]
    #[cfg_attr(feature = "describe", param(minimum = 1, maximum = 100_000, default = window))]
    #[serde(default = "window")]
    pub window: u64,
}

/// The windows that view-only links may use. Many different ones would reveal the text.
pub const USUAL_WINDOWS: [u32; 3] = [100, 500, 1000];

fn window() -> u64 {
    1000
}

/// The vocabulary richness of each text, and of all together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct VarietyList {
    /// The word rules.
    pub mode: Mode,
    /// Words per block or window.
    pub window: u64,
    /// In the order of their names.
    pub texts: Vec<VarietyView>,
    /// All texts taken as one.
    pub together: TogetherView,
    /// Of all texts taken as one.
    pub zipf: ZipfView,
}

/// The vocabulary richness of one text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct VarietyView {
    /// The id of a stored text, or the path of a file.
    pub document: String,
    /// The name of the text.
    pub name: String,
    /// The number of words (tokens).
    pub total: u64,
    /// The number of different words (types).
    pub different: u64,
    /// The number of words that occur once (hapaxes).
    pub once: u64,
    /// The type-token ratio, which falls as a text grows.
    pub ttr: f64,
    /// The mean ratio of successive blocks. `null` if the text is shorter than one.
    pub standardised_ttr: Option<f64>,
    /// The mean ratio of a sliding window. `null` if the text is shorter than it.
    pub moving_ttr: Option<f64>,
    /// How the figures were computed.
    pub formulas: Vec<String>,
}

/// The vocabulary richness of all texts taken as one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TogetherView {
    /// The number of words (tokens).
    pub total: u64,
    /// The number of different words (types).
    pub different: u64,
    /// The number of words that occur once (hapaxes).
    pub once: u64,
    /// The type-token ratio.
    pub ttr: f64,
}

/// How frequency falls with rank.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct ZipfView {
    /// The slope of ln(frequency) by ln(rank), over the middle ranks. `null` with fewer than two different words.
    pub slope: Option<f64>,
    /// Up to 200 pairs of rank and frequency.
    pub points: Vec<[u64; 2]>,
    /// How the slope was computed.
    pub formula: Option<String>,
}

impl Question for Variety {
    type Answer = VarietyList;
    const NAME: &str = "variety";
    const OPERATION: &str = "show_variety";
    const ANALYSIS: &[&str] = &["parts", "headings", "by_text"];
    const QUOTES_TEXTS: bool = false;

    fn check(&self, _: Mode) -> Result<(), Error> {
        check_range("window", self.window, 1..=limits::VARIETY_WINDOW_MAX)
    }

    fn reveals_order(&self, _: Mode) -> bool {
        !USUAL_WINDOWS.map(u64::from).contains(&self.window)
    }

    fn answer(&self, corpus: &Corpus<'_>, options: &Options) -> Result<VarietyList, Error> {
        if options.by_text {
            self.measure(corpus)
        } else {
            corpus.with_whole_tables(|wholes| self.measure(wholes))
        }
    }

    fn report<'a>(&self, list: &'a VarietyList) -> Result<Vec<Block<'a>>, Error> {
        let TogetherView { total, different, once, ttr } = list.together;
        if total == 0 {
            return Ok(vec![Block::no_words()]);
        }
        let mut sheet = list.sheet();
        sheet.head.iter_mut().for_each(|name| *name = name.trim_end_matches(" TTR"));
        if list.texts.len() > 1 {
            sheet.rows.push(row!["all together", total, different, once, ttr, Cell::Empty, Cell::Empty]);
        }
        let mut report = vec![Block::Table(sheet, vec![0, 0, 0, 0, 4, 4, 4]), Block::Gap];
        let zipf =
            |slope| format!("Zipf: frequencies fall with a slope of {slope:.3}; in long texts it is near -1");
        report.extend(list.zipf.slope.map(zipf).map(Block::Line));
        let window = counted(list.window, "word");
        report.extend([
            Block::Note("TTR: the share of different words. It falls as a text grows, so compare texts by the standardised".into()),
            Block::Note(format!("or the moving TTR, which look at {window} at a time. A - means that the text is shorter")),
        ]);
        Ok(report)
    }
}

impl Variety {
    fn measure(&self, corpus: &Corpus<'_>) -> Result<VarietyList, Error> {
        let mode = corpus.mode();
        let count = corpus.finished_count()?;
        let window = Window::new(self.window).expect("the window was checked");
        let merged = count.is_none().then(|| MergedCounts::new(mode));
        // A count of several texts does not say which words occur once in each.
        let counts_each = count.is_none() || corpus.known_texts().is_none_or(|texts| texts.len() > 1);
        corpus.check_memory(corpus.known_texts().map_or(0, |texts| texts.len()) * ROW_BYTES)?;

        let results = corpus.read(
            &Scan::all_words(mode),
            None,
            &|| {
                let reader = Reader::new(mode, measures::Variety::new(window));
                if counts_each { reader.counting() } else { reader }
            },
            &|reader, segment| corpus.check_memory(reader.add(segment)?),
            &|reader| {
                let (variety, words) = reader.finish();
                let spectrum = words.as_ref().map(Spectrum::of);
                if let (Some(merged), Some(words)) = (&merged, words) {
                    corpus.check_memory(merged.add(words))?;
                }
                Ok((spectrum, variety.standardised_ttr(), variety.moving_ttr(), variety.explain()))
            },
        )?;
        let mut all = merged.map(|merged| Spectrum::of(&merged.take())).unwrap_or_default();
        if let Some(count) = count {
            count.for_each_from(b"", 0, &mut |entry| {
                all.add(entry.count);
                ControlFlow::Continue(())
            })?;
        }

        let known = corpus.texts()?;
        let texts = results.into_iter().map(|(index, (spectrum, standardised_ttr, moving_ttr, formulas))| {
            let spectrum = spectrum.as_ref().unwrap_or(&all);
            VarietyView {
                document: known.id(index),
                name: known.name(index),
                total: spectrum.total(),
                different: spectrum.different(),
                once: spectrum.once(),
                ttr: spectrum.ttr(),
                standardised_ttr,
                moving_ttr,
                formulas: [spectrum.explain(), formulas].concat(),
            }
        });
        let together =
            TogetherView { total: all.total(), different: all.different(), once: all.once(), ttr: all.ttr() };
        let slope = all.zipf_slope();
        let zipf = ZipfView {
            slope,
            points: all.zipf_points(),
            formula: slope.map(|slope| all.explain_zipf(slope)),
        };
        Ok(VarietyList { mode, window: self.window, texts: texts.collect(), together, zipf })
    }
}

impl Answer for VarietyList {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self.texts.iter().map(|text| {
            let ttr = (text.total > 0).then_some(text.ttr);
            row![
                &*text.name,
                text.total,
                text.different,
                text.once,
                ttr,
                text.standardised_ttr,
                text.moving_ttr
            ]
        });
        let head = vec!["text", "words", "different", "once", "TTR", "standardised TTR", "moving TTR"];
        Sheet { name: "variety", head, rows: rows.collect() }
    }
}
