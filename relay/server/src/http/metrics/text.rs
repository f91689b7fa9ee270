//! Prometheus' text format, version 0.0.4.

use base::histogram::Histogram;
use std::fmt::Write as _;

pub const CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

const PREFIX: &str = "wordraft";

/// A metric, and how to read it from a `T`.
pub struct Metric<T> {
    name: &'static str,
    kind: &'static str,
    help: &'static str,
    value: fn(&T) -> Value<'_>,
}

pub enum Value<'a> {
    Number(u64),
    /// No sample.
    None,
    /// The value 1 with a label: `name="value"`.
    Labelled(String),
    Times(&'a Histogram),
}

impl From<u64> for Value<'_> {
    fn from(number: u64) -> Self {
        Value::Number(number)
    }
}

impl From<u32> for Value<'_> {
    fn from(number: u32) -> Self {
        Value::Number(number.into())
    }
}

impl From<bool> for Value<'_> {
    fn from(is_so: bool) -> Self {
        Value::Number(is_so.into())
    }
}

impl<'a> From<&'a Histogram> for Value<'a> {
    fn from(times: &'a Histogram) -> Self {
        Value::Times(times)
    }
}

pub const fn gauge<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "gauge", help, value }
}

/// Its name ends in `_total`.
pub const fn counter<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "counter", help, value }
}

pub const fn histogram<T>(name: &'static str, help: &'static str, value: fn(&T) -> Value<'_>) -> Metric<T> {
    Metric { name, kind: "histogram", help, value }
}

/// Writes each metric with one sample for each item of `all`. An item's label is empty or `name="value"`.
pub fn write<T>(text: &mut String, metrics: &[Metric<T>], all: &[(String, T)]) {
    for Metric { name, kind, help, value } in metrics.iter().filter(|_| !all.is_empty()) {
        line(text, format_args!("# HELP {PREFIX}_{name} {help}"));
        line(text, format_args!("# TYPE {PREFIX}_{name} {kind}"));
        for (labels, of) in all {
            sample(text, name, labels, value(of));
        }
    }
}

fn sample(text: &mut String, name: &str, labels: &str, value: Value<'_>) {
    let mut number = |suffix: &str, more: &str, value: &dyn std::fmt::Display| {
        let labels = match (labels, more) {
            ("", "") => String::new(),
            ("", one) | (one, "") => format!("{{{one}}}"),
            (one, other) => format!("{{{one},{other}}}"),
        };
        line(text, format_args!("{PREFIX}_{name}{suffix}{labels} {value}"));
    };
    match value {
        Value::Number(value) => number("", "", &value),
        Value::None => {}
        Value::Labelled(label) => number("", &label, &1),
        Value::Times(times) => {
            for (bound, count) in times.up_to() {
                number("_bucket", &format!("le=\"{}\"", bound.as_secs_f64()), &count);
            }
            number("_bucket", "le=\"+Inf\"", &times.count());
            number("_sum", "", &times.sum().as_secs_f64());
            number("_count", "", &times.count());
        }
    }
}

fn line(text: &mut String, line: std::fmt::Arguments<'_>) {
    // Writing to a string cannot fail.
    let _ = writeln!(text, "{line}");
}
