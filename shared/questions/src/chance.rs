//! What the tests of trends and changes share.
//!
//! Both ask whether texts in random order would show as much. That holds only for texts that could have taken each other's places, so
//! [`copies`] count once, and a text is compared only with those of its [stratum](strata).

#[cfg(test)]
mod calibration;
pub mod copies;
pub mod strata;

/// The share of answers that may claim an effect where there is none.
pub const SIGNIFICANCE: f64 = 0.05;
