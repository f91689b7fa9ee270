//! The thresholds of heuristics that ask how many of some things have a property.

/// A numerator and a denominator.
#[derive(Clone, Copy)]
pub struct Fraction(pub usize, pub usize);

impl Fraction {
    pub const fn percent(percent: usize) -> Fraction {
        Fraction(percent, 100)
    }

    pub fn is_reached(self, part: usize, whole: usize) -> bool {
        part as u64 * self.1 as u64 >= whole as u64 * self.0 as u64
    }

    pub fn is_exceeded(self, part: usize, whole: usize) -> bool {
        part as u64 * self.1 as u64 > whole as u64 * self.0 as u64
    }
}
