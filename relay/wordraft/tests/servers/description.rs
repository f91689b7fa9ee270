//! The API does what its description says, and nothing else: schemathesis sends what may be sent, and what may not.

use serde_json::Value;
use std::path::Path;
use testkit::TestRelay;
use tokio::process::Command;

#[tokio::test]
#[ignore = "needs Schemathesis: cargo xtask test api"]
async fn answers_are_those_of_the_description() {
    let relay = TestRelay::start(3).await;
    relay.cluster().see_voters(3).await;
    let directory = tempfile::tempdir().unwrap();
    let run = Command::new("schemathesis")
        .args(["--no-color", "--config-file"])
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("schemathesis.toml"))
        .args(["run", "--warnings=off"])
        .arg(format!("http://127.0.0.1:{}/api/openapi.json", relay.port()))
        // It keeps what it found where it runs.
        .current_dir(&directory)
        .output()
        .await
        .expect("schemathesis is on PATH: `cargo xtask test` puts it into target/tools/bin");
    let told = String::from_utf8_lossy(&run.stdout);
    assert!(run.status.success(), "{told}\n{}", String::from_utf8_lossy(&run.stderr));
    println!("{told}");
}

/// Every object in the served description, with its JSON pointer.
async fn objects() -> Vec<(String, Value)> {
    let relay = TestRelay::start(1).await;
    let mut pending = vec![(String::new(), crate::api_clients::description(&relay).await)];
    let mut objects = Vec::new();
    while let Some((pointer, value)) = pending.pop() {
        let child =
            |key: &str, value: &Value| (format!("{pointer}/{}", key.replace('/', "~1")), value.clone());
        match &value {
            Value::Array(items) => {
                pending.extend(items.iter().enumerate().map(|(index, item)| child(&index.to_string(), item)));
            }
            Value::Object(object) => {
                pending.extend(object.iter().map(|(key, value)| child(key, value)));
                objects.push((pointer, value));
            }
            _ => {}
        }
    }
    objects
}

/// Asserts that the objects whose pointers match `*/PARENT/*` exist and follow a rule.
fn assert_all(objects: &[(String, Value)], parent: &str, rule: &str, holds: impl Fn(&str, &Value) -> bool) {
    let children = objects.iter().filter(|(pointer, _)| pointer.rsplit('/').nth(1) == Some(parent));
    assert_ne!(children.clone().count(), 0, "there are no {parent}");
    let wrong = children.filter(|(pointer, value)| !holds(pointer.rsplit('/').next().unwrap(), value));
    let wrong: Vec<&String> = wrong.map(|(pointer, _)| pointer).collect();
    assert!(wrong.is_empty(), "{rule}: {wrong:#?}");
}

#[tokio::test]
async fn every_schema_field_and_parameter_is_described() {
    let objects = objects().await;
    for parent in ["schemas", "properties", "parameters"] {
        assert_all(&objects, parent, "these need a description", |_, value| {
            value["description"].as_str().is_some_and(|text| !text.trim().is_empty())
        });
    }
}

#[tokio::test]
async fn the_description_suits_client_generators() {
    let objects = objects().await;
    assert_all(&objects, "parameters", "path parameters must have no default", |_, parameter| {
        parameter["in"] != "path" || parameter["schema"].get("default").is_none()
    });
    assert_all(&objects, "schemas", "schemas must not be named after Rust's containers", |name, _| {
        let containers =
            ["BTreeMap", "BTreeSet", "HashMap", "HashSet", "Vec", "VecDeque", "Option", "Box", "Arc"];
        !name.split('_').any(|part| containers.contains(&part))
    });
    assert_all(&objects, "text~1event-stream", "streams must refer to their events", |_, schema| {
        let events = schema["oneOf"][0]["$ref"].as_str().and_then(|reference| resolve(&objects, reference));
        events.and_then(|events| events["oneOf"].as_array()).is_some_and(|variants| {
            variants.iter().all(|variant| {
                let event = variant["$ref"].as_str().and_then(|reference| resolve(&objects, reference));
                event.is_some_and(|event| {
                    ["event", "data"].iter().all(|name| event["properties"][name].is_object())
                })
            })
        })
    });
}

fn resolve<'a>(objects: &'a [(String, Value)], reference: &str) -> Option<&'a Value> {
    let wanted = reference.strip_prefix('#')?;
    objects.iter().find(|(pointer, _)| pointer == wanted).map(|(_, value)| value)
}
