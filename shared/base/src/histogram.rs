//! A latency histogram with fixed buckets, for Prometheus metrics.

use crate::time::Duration;

/// Upper bounds of the buckets, in microseconds. They include the alert thresholds, so alerts need no interpolation.
const BOUNDS: [u64; 17] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 150_000, 250_000, 500_000,
    1_000_000, 2_500_000, 5_000_000, 10_000_000,
];

/// A histogram of durations, with buckets from 100 µs to 10 s. Counts never decrease.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Histogram {
    within: [u64; BOUNDS.len()],
    count: u64,
    sum: Duration,
}

impl Histogram {
    /// Records one observation.
    pub fn record(&mut self, took: Duration) {
        let bucket = BOUNDS.partition_point(|bound| Duration::from_micros(*bound) < took);
        if let Some(within) = self.within.get_mut(bucket) {
            *within += 1;
        }
        self.count += 1;
        self.sum = self.sum.saturating_add(took);
    }

    /// Returns each bucket's inclusive upper bound and cumulative count.
    pub fn up_to(&self) -> impl Iterator<Item = (Duration, u64)> + '_ {
        let counts = self.within.iter().scan(0, |sum, within| {
            *sum += within;
            Some(*sum)
        });
        BOUNDS.into_iter().map(Duration::from_micros).zip(counts)
    }

    /// Returns the number of observations, including those above the highest bound.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the sum of all observations.
    pub fn sum(&self) -> Duration {
        self.sum
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_cumulative_and_overflow_is_only_in_the_count() {
        let mut histogram = Histogram::default();
        for micros in [0, 100, 101, 150_000, 150_001, 10_000_001] {
            histogram.record(Duration::from_micros(micros));
        }
        let up_to = |micros| {
            let wanted = Duration::from_micros(micros);
            histogram.up_to().find(|(bound, _)| *bound == wanted).map(|(_, count)| count)
        };
        assert_eq!(
            [100, 250, 100_000, 150_000, 250_000, 10_000_000].map(up_to),
            [2, 3, 3, 4, 5, 5].map(Some)
        );
        assert_eq!((histogram.count(), histogram.sum()), (6, Duration::from_micros(10_300_203)));
    }
}
