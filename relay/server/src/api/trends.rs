//! How often something comes in groups of texts, such as those of a year.

use super::SpreadView;
use measures::per_million;
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;
use utoipa::ToSchema;

/// Texts of which a field says the same.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct GroupView {
    /// `null`: those without the field.
    pub value: Option<String>,
    /// How many texts there are.
    pub texts: u64,
    /// All words.
    pub total: u64,
    pub hits: u64,
    pub per_million: f64,
}

/// In the order of the values, as numbers where all are numbers. Nobody remembers which letters are capitals.
pub fn groups(texts: &[SpreadView], values: Vec<Option<String>>) -> Vec<GroupView> {
    let number = |value: &str| value.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let are_numbers = values.iter().flatten().all(|value| number(value).is_some());
    let order = |one: &Option<String>, other: &Option<String>| match (one, other) {
        (Some(one), Some(other)) if are_numbers => {
            number(one).partial_cmp(&number(other)).unwrap_or(Ordering::Equal)
        }
        (Some(one), Some(other)) => one.to_lowercase().cmp(&other.to_lowercase()),
        (one, other) => one.is_none().cmp(&other.is_none()),
    };
    let mut sorted: Vec<_> = values.into_iter().zip(texts).collect();
    sorted.sort_by(|(one, _), (other, _)| order(one, other));
    let same = sorted.chunk_by(|(one, _), (other, _)| order(one, other).is_eq());
    let group = |texts: &[(Option<String>, &SpreadView)]| {
        let sum = |of: fn(&SpreadView) -> u64| texts.iter().map(|(_, text)| of(text)).sum::<u64>();
        let (total, hits) = (sum(|text| text.total), sum(|text| text.hits));
        let (value, texts) = (texts[0].0.clone(), texts.len() as u64);
        GroupView { value, texts, total, hits, per_million: per_million(hits, total) }
    };
    same.map(group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grouped(values: &[Option<&str>]) -> Vec<(Option<String>, u64, u64)> {
        let text = |hits: u64| {
            SpreadView::new(String::new(), String::new(), 0, 100 * hits, &search::HitPositions::default())
        };
        let texts: Vec<SpreadView> =
            (1..=values.len() as u64).map(|hits| SpreadView { hits, ..text(hits) }).collect();
        let groups = groups(&texts, values.iter().map(|value| value.map(str::to_owned)).collect());
        assert!(groups.iter().all(|group| group.per_million == 1e4 && group.total == 100 * group.hits));
        groups.into_iter().map(|group| (group.value, group.texts, group.hits)).collect()
    }

    #[test]
    fn numbers_are_in_their_order_and_texts_without_a_value_last() {
        let group = |value: &str, texts, hits| (Some(value.to_owned()), texts, hits);
        assert_eq!(
            grouped(&[None, Some("1815"), Some("95"), Some("1815"), Some("-3"), None]),
            [group("-3", 1, 5), group("95", 1, 3), group("1815", 2, 6), (None, 2, 7)]
        );
        assert_eq!(
            grouped(&[Some("Joyce"), Some("95"), Some("austen"), Some("joyce")]),
            [group("95", 1, 2), group("austen", 1, 3), group("Joyce", 2, 5)]
        );
        assert_eq!(grouped(&[]), []);
    }
}
