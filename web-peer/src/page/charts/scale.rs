//! Maps values to positions on an axis, and chooses its ticks.

use crate::page::browser::format::count;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scale {
    /// Linear, from zero or from the smallest value.
    Even {
        from_zero: bool,
    },
    Logarithmic,
}

/// Maps values to positions on an axis, from 0 to 1.
pub struct Range {
    scale: Scale,
    from: f64,
    to: f64,
    pub ticks: Vec<f64>,
}

impl Range {
    pub fn over(scale: Scale, values: impl Iterator<Item = f64>, ticks: f64) -> Range {
        let (least, most) =
            values.fold((f64::MAX, f64::MIN), |(least, most), value| (least.min(value), most.max(value)));
        match scale {
            Scale::Logarithmic => {
                let from = least.max(1.0).log10().floor();
                let to = most.max(10.0).log10().ceil();
                let ticks = (from as i32..=to as i32).map(|power| 10f64.powi(power)).collect();
                Range { scale, from, to, ticks }
            }
            Scale::Even { from_zero } => {
                let least = if from_zero { least.min(0.0) } else { least };
                let step = step((most - least).max(1e-6) / ticks);
                let last = if from_zero { (most / step).ceil() } else { (most / step).floor() };
                let ticks: Vec<f64> =
                    ((least / step).ceil() as i64..=last as i64).map(|tick| tick as f64 * step).collect();
                let to = ticks.last().map_or(most, |last| last.max(most));
                Range { scale, from: least, to, ticks }
            }
        }
    }

    pub fn share(&self, value: f64) -> f64 {
        let value = if self.scale == Scale::Logarithmic { value.max(1.0).log10() } else { value };
        if self.to > self.from { (value - self.from) / (self.to - self.from) } else { 0.5 }
    }
}

/// Rounds up to 1, 2 or 5 times a power of ten.
pub fn step(least: f64) -> f64 {
    let power = 10f64.powf(least.log10().floor());
    let factor = [1.0, 2.0, 5.0].into_iter().find(|factor| factor * power >= least).unwrap_or(10.0);
    factor * power
}

/// Years have no commas.
pub fn label(scale: Scale, value: f64) -> String {
    match value {
        1e6.. => format!("{} M", value / 1e6),
        1e3.. if scale != (Scale::Even { from_zero: false }) => count(value.round() as u64),
        _ => ((value * 1e3).round() / 1e3).to_string(),
    }
}
