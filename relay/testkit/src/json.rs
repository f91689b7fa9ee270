//! Compares an answer with that of an earlier release. Later releases may add fields.

use serde_json::Value;

/// The last digits of a logarithm depend on the system.
const TOLERANCE: f64 = 1e-9;

/// Each difference begins with its JSON pointer.
pub fn differences(before: &Value, now: &Value) -> Vec<String> {
    let mut found = Vec::new();
    compare("", before, Some(now), &mut found);
    found
}

fn compare(pointer: &str, before: &Value, now: Option<&Value>, found: &mut Vec<String>) {
    match (before, now) {
        (Value::Object(before), Some(Value::Object(now))) => {
            for (name, field) in before {
                compare(&format!("{pointer}/{name}"), field, now.get(name), found);
            }
        }
        (Value::Array(before), Some(Value::Array(now))) if before.len() == now.len() => {
            for (index, item) in before.iter().enumerate() {
                compare(&format!("{pointer}/{index}"), item, now.get(index), found);
            }
        }
        (_, Some(now)) if before == now || are_close(before, now) => {}
        (_, Some(now)) => found.push(format!("{pointer} was {before}, and is {now}")),
        (_, None) => found.push(format!("{pointer} is missing")),
    }
}

fn are_close(before: &Value, now: &Value) -> bool {
    let float = |value: &Value| value.as_f64().filter(|_| value.is_f64());
    float(before)
        .zip(float(now))
        .is_some_and(|(before, now)| (before - now).abs() <= TOLERANCE * before.abs().max(1.0))
}
