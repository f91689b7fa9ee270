//! How rich the words of texts are.

use measures::{Spectrum, Variety, Window};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use words::Mode;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct VarietyList {
    pub mode: Mode,
    /// Words of a block or window.
    pub window: u64,
    pub texts: Vec<VarietyView>,
    pub together: TogetherView,
    pub zipf: ZipfView,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct VarietyView {
    /// The id of a document; the name of a file that is in none.
    pub document: String,
    pub name: String,
    /// All words.
    pub total: u64,
    pub different: u64,
    /// Words that come once.
    pub once: u64,
    /// The share of different words, which falls as a text grows.
    pub ttr: f64,
    /// The same in blocks of one length, on average. `null`: the text is shorter than one, as for the next.
    pub standardised_ttr: Option<f64>,
    /// In windows of one length, each a word further than the last.
    pub moving_ttr: Option<f64>,
    /// How these were computed.
    pub formulas: Vec<String>,
}

/// All texts taken as one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct TogetherView {
    pub total: u64,
    pub different: u64,
    pub once: u64,
    pub ttr: f64,
}

/// How frequencies fall from the most frequent word to the rarest, in all texts taken as one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ZipfView {
    /// Of ln(frequency) by ln(rank). `null` where there are less than two words.
    pub slope: Option<f64>,
    /// Ranks and frequencies, up to 200 of them.
    pub points: Vec<[u64; 2]>,
    pub formula: Option<String>,
}

impl VarietyView {
    pub fn new(document: String, name: String, spectrum: &Spectrum, variety: &Variety) -> VarietyView {
        VarietyView {
            document,
            name,
            total: spectrum.total(),
            different: spectrum.different(),
            once: spectrum.once(),
            ttr: spectrum.ttr(),
            standardised_ttr: variety.standardised_ttr(),
            moving_ttr: variety.moving_ttr(),
            formulas: [spectrum.explain(), variety.explain()].concat(),
        }
    }
}

impl VarietyList {
    pub fn new(mode: Mode, window: Window, texts: Vec<VarietyView>, together: &Spectrum) -> VarietyList {
        let slope = together.zipf_slope();
        VarietyList {
            mode,
            window: window.words(),
            texts,
            together: TogetherView {
                total: together.total(),
                different: together.different(),
                once: together.once(),
                ttr: together.ttr(),
            },
            zipf: ZipfView {
                slope,
                points: together.zipf_points(),
                formula: slope.map(|slope| together.explain_zipf(slope)),
            },
        }
    }
}
