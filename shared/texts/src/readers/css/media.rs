//! Evaluates media queries for a laptop: a window of 1280 by 800 pixels, a mouse, and default preferences.

use super::syntax::{pixels, split};
use std::cmp::Ordering;

pub fn applies(queries: &str) -> bool {
    queries.trim().is_empty()
        || split(&queries.to_ascii_lowercase(), b",").flat_map(|query| query.split(" or ")).any(|query| {
            let mut terms = split(query, b" ");
            query.starts_with("not ")
                != terms.all(|term| {
                    matches!(term, "" | "not" | "only" | "and" | "all" | "screen")
                        || term.starts_with('(')
                            && has_feature(term.trim_end_matches("and").trim_matches(['(', ')', ' ']))
                })
        })
}

fn has_feature(feature: &str) -> bool {
    if let Some((name, value)) = feature.split_once(':') {
        return match compare(name, value) {
            Some(Ordering::Less) => name.contains("max-"),
            Some(Ordering::Greater) => name.contains("min-"),
            Some(Ordering::Equal) => true,
            None => {
                matches!(value.trim(), "landscape" | "light" | "no-preference" | "hover" | "fine" | "enabled")
            }
        };
    }
    // A range, such as `400px <= width < 900px`.
    let terms = feature.split(['<', '>']);
    let wanted = if feature.contains('<') { Ordering::Less } else { Ordering::Greater };
    matches!(feature, "hover" | "pointer" | "color")
        || feature.contains(['<', '>'])
            && terms.clone().zip(terms.skip(1)).all(|(left, right)| {
                compare(left, right)
                    .is_some_and(|order| order == wanted || order.is_eq() && right.starts_with('='))
            })
}

fn compare(left: &str, right: &str) -> Option<Ordering> {
    let value = |term: &str| match term.trim_matches(['=', ' ']) {
        term if term.ends_with("width") => Some(1280.0),
        term if term.ends_with("height") => Some(800.0),
        term if term.ends_with("pixel-ratio") => Some(1.0),
        term => pixels(term),
    };
    value(left)?.partial_cmp(&value(right)?)
}
