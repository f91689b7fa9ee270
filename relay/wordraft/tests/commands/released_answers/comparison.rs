//! Which parts of an answer must stay the same.

use serde_json::{Value, json};

/// Only the types of these fields are compared: they depend on the run or the machine, or are sentences for people. `a.b` is the
/// field `b` in the field or command `a`.
const VARYING: &str = "added_at removed_at added_by submitted_at submitted_by changed_by kv.by created_at used_at until seconds \
    cursor link links listen http address digest machine index term rooms.room rooms.code rooms.deleted kept.awake \
    program.version program.to status.level backup.program backup.bytes backup.rooms restore.program restore.bytes restore.rooms \
    workers.name leader.name members.name members.bytes members.chunks last commit applied threads busy scrubbed results \
    message hint formulas against_stop against_wipe problems";

/// These only have to exist, since they are null until a member has measured them.
const OPTIONAL: [&str; 5] = ["speed", "disk_free", "scrubbed_at", "clock_ahead_seconds", "warning"];

/// The last digits of a logarithm depend on the system.
const TOLERANCE: f64 = 1e-9;

/// Replaces ids and varying values with placeholders. `parent` is the field or command that the value belongs to.
pub fn mask(value: &mut Value, parent: &str) {
    match value {
        Value::String(text) if text.parse::<base::ids::JobId>().is_ok() => *value = "<id>".into(),
        // The id of the project's room ends in random letters.
        Value::String(text) if parent == "room" && text.starts_with("letters-") => {
            *text = "letters-<id>".into()
        }
        Value::Array(items) => {
            // Texts are listed by their ids, which are random.
            if parent == "documents" {
                items.sort_by_key(|text| (text["name"].to_string(), text["bytes"].as_u64()));
            }
            for item in items {
                mask(item, parent);
            }
        }
        Value::Object(fields) => {
            for (name, field) in fields {
                let path = format!("{parent}.{name}");
                if OPTIONAL.contains(&name.as_str()) {
                    *field = "<any>".into();
                } else if VARYING.split(' ').any(|varying| varying == name || varying == path) {
                    *field = type_of(field).into();
                } else {
                    mask(field, name);
                }
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn type_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "<null>",
        Value::Bool(_) => "<boolean>",
        Value::Number(_) => "<number>",
        Value::String(_) => "<string>",
        Value::Array(_) => "<array>",
        Value::Object(_) => "<object>",
    }
}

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

#[test]
fn only_new_fields_and_varying_values_may_differ() {
    let released = json!({"total": 2, "dp": 0.5, "top": ["sea"], "seconds": 0.1});
    let mut recorded = released.clone();
    mask(&mut recorded, "count");

    for (field, value, is_break) in [
        ("new", json!(1), false),
        ("seconds", json!(7.5), false),
        ("dp", json!(0.500_000_000_000_1), false),
        ("dp", json!(0.51), true),
        ("seconds", json!("0.1"), true),
        ("total", json!(3), true),
        ("total", json!(2.0), true),
        ("top", json!(["sea", "sky"]), true),
    ] {
        let mut now = released.clone();
        now[field] = value;
        mask(&mut now, "count");
        assert_eq!(differences(&recorded, &now).len(), usize::from(is_break), "{now}");
    }
    assert_eq!(differences(&json!({"job": null}), &json!({})), ["/job is missing"]);
}
