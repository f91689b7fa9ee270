//! Statistics of corpus linguistics: keyness, collocation, dispersion and vocabulary richness.
//!
//! The inputs are integer counts, which members can add up and agree on exactly. Measures are computed only for
//! display, because logarithms can differ in the last digit between machines. Each measure can print its formula with
//! the values filled in.

#![warn(missing_docs)]

mod collocation;
mod dispersion;
mod figures;
mod keyness;
mod report;
mod spectrum;
mod variety;

pub use collocation::{Association, Collocation};
pub use dispersion::{Dispersion, DispersionAccumulator, Distribution, Part};
pub use figures::per_million;
pub use keyness::{Comparison, Keyness, Keyword, Keywords};
pub use report::{ComparedTexts, ComparedWord, ComparisonReport, ExplainedWord, TypicalWords};
pub use spectrum::Spectrum;
pub use variety::{Variety, Window};

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;
