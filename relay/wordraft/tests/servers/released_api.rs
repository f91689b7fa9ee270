//! Guards the OpenAPI description of the last release. References are resolved, so that renaming a schema is no break.

#[path = "../../../../xtask/src/compatibility/listing.rs"]
mod listing;

use listing::Listing;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use testkit::TestRelay;

#[tokio::test]
async fn the_routes_of_the_last_release_are_kept() {
    let relay = TestRelay::start(1).await;
    let today = list(&crate::api_clients::description(&relay).await);
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../xtask/compatibility/http.txt");
    let commit = std::env::var(listing::RECORD).ok();
    today.guard(file.as_ref(), commit.as_deref()).unwrap_or_else(|breaks| panic!("{breaks}"));
}

#[test]
fn only_incompatible_changes_of_a_schema_are_breaks() {
    let route = |name: &str, schema: &Value| {
        let reference = json!({"$ref": format!("#/components/schemas/{name}")});
        let body = json!({"content": {"application/json": {"schema": reference}}});
        let operation = json!({"operationId": "put", "requestBody": body, "responses": {"200": body}});
        list(&json!({"paths": {"/a": {"put": operation}}, "components": {"schemas": {name: schema}}}))
    };
    let released = json!({"type": "object", "required": ["id"], "properties": {
        "id": {"type": "string"}, "state": {"type": "string", "enum": ["done"]},
    }});
    for (pointer, value, expected) in [
        ("/properties/state/enum", json!(["done", "failed"]), Some(".state: string is only \"done\"")),
        (
            "/properties",
            json!({"id": {"type": "string"}, "state": released["properties"]["state"], "new": {}}),
            None,
        ),
        (
            "/properties/state/enum",
            json!(["failed"]),
            Some("200 application/json: object .state: string = \"done\""),
        ),
        ("/properties/id/type", json!("integer"), Some("200 application/json: object .id: string")),
        ("/properties/id/type", json!(["string", "null"]), Some(".id: string may be null")),
        ("/required", json!([]), Some(".id: string may be absent")),
        ("/required", json!(["id", "state"]), Some("body application/json: object requires .state")),
    ] {
        let mut changed = released.clone();
        *changed.pointer_mut(pointer).unwrap() = value;
        let breaks = route("New", &changed).breaks(&route("Old", &released));
        let is_found = expected.map_or(breaks.is_empty(), |end| breaks.iter().any(|it| it.ends_with(end)));
        assert!(is_found, "{changed}: {breaks:#?}");
    }
}

fn list(description: &Value) -> Listing {
    let mut lister = Lister { description, listing: Listing::default(), open: Vec::new() };
    for (path, item) in members(&description["paths"]) {
        for (method, operation) in members(item) {
            let route = lister.listing.add(&[], format!("{} {path}", method.to_uppercase()));
            lister.request(&route, operation);
            lister.responses(&route, operation);
        }
    }
    lister.listing
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

/// A schema's `type`, which may be a list.
fn types(schema: &Value) -> Vec<&str> {
    match &schema["type"] {
        Value::Null => vec!["any"],
        Value::Array(types) => types.iter().map(text).collect(),
        one => vec![text(one)],
    }
}

/// Restrictions depend on the direction: a required field in a request, an optional one in a response.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Request,
    Response,
}

struct Lister<'a> {
    description: &'a Value,
    listing: Listing,
    /// The schemas that contain the current one, to end recursion.
    open: Vec<&'a Value>,
}

impl<'a> Lister<'a> {
    fn resolve(&self, value: &'a Value) -> &'a Value {
        match value["$ref"].as_str() {
            Some(reference) => self.resolve(self.description.pointer(&reference[1..]).expect(reference)),
            None => value,
        }
    }

    fn request(&mut self, route: &[String], operation: &'a Value) {
        self.listing.add(route, format!("operation {}", text(&operation["operationId"])));
        for parameter in items(&operation["parameters"]) {
            let parameter = self.resolve(parameter);
            let name = format!("{} {}", text(&parameter["in"]), text(&parameter["name"]));
            self.schema(route, &name, &parameter["schema"], Direction::Request);
            if parameter["required"] == true && parameter["in"] != "path" {
                self.listing.add(route, format!("! requires {name}"));
            }
        }
        let body = self.resolve(&operation["requestBody"]);
        if body["required"] == true {
            self.listing.add(route, "! requires a body");
        }
        for (media_type, content) in members(&body["content"]) {
            self.schema(route, &format!("body {media_type}"), &content["schema"], Direction::Request);
        }
    }

    fn responses(&mut self, route: &[String], operation: &'a Value) {
        for (status, response) in members(&operation["responses"]) {
            let response = self.resolve(response);
            let mut line = self.listing.add(route, status);
            if status.starts_with(['3', '4', '5']) {
                // All routes share the format of redirections and errors.
                line = self.listing.add(&[], format!("status {status}"));
            }
            for (name, header) in members(&response["headers"]) {
                self.schema(&line, &format!("header {name}"), &header["schema"], Direction::Response);
            }
            for (media_type, content) in members(&response["content"]) {
                self.schema(&line, media_type, &content["schema"], Direction::Response);
            }
        }
    }

    /// The schemas that a value may or must match.
    fn parts(&self, schema: &'a Value) -> Vec<&'a Value> {
        let schema = self.resolve(schema);
        let parts = ["oneOf", "anyOf", "allOf"].into_iter().flat_map(|key| items(&schema[key]));
        let parts: Vec<_> = parts.flat_map(|part| self.parts(part)).collect();
        if parts.is_empty() { vec![schema] } else { parts }
    }

    /// Adds and returns a line for each type of the schema.
    fn schema(
        &mut self,
        parent: &[String],
        name: &str,
        schema: &'a Value,
        direction: Direction,
    ) -> Vec<Vec<String>> {
        let parts = self.parts(schema);
        let is_nullable = parts.iter().any(|part| types(part).contains(&"null"));
        let mut lines = Vec::new();
        for part in &parts {
            for kind in types(part).into_iter().filter(|kind| *kind != "null") {
                let tag = if parts.len() > 1 { self.tag(part) } else { None };
                let line = self.listing.add(parent, format!("{name}: {kind}{}", tag.unwrap_or_default()));
                if is_nullable && direction == Direction::Response {
                    self.listing.add(&line, "! may be null");
                } else if is_nullable && name.starts_with('.') {
                    self.listing.add(&line, "= null");
                }
                if !self.open.iter().any(|open| std::ptr::eq(*open, *part)) {
                    self.open.push(part);
                    self.contents(&line, part, direction);
                    self.open.pop();
                }
                lines.push(line);
            }
        }

        if direction == Direction::Response {
            self.freeze_values(&lines, &parts);
        }
        lines
    }

    /// A generated client rejects a whole response if it does not know one value. Streams are exempt for the names of their events,
    /// which clients have to ignore if they are new.
    fn freeze_values(&mut self, lines: &[Vec<String>], parts: &[&'a Value]) {
        let Some(line) = lines.iter().min() else { return };
        let is_event = line.last().is_some_and(|text| text.starts_with("text/event-stream"));

        let mut values = BTreeSet::new();
        for part in parts {
            values.extend(items(&part["enum"]).iter().map(Value::to_string));
            if parts.len() > 1 && !is_event {
                values.extend(self.tag(part).map(|tag| tag.trim().to_owned()));
            }
        }
        if !values.is_empty() {
            self.listing.add(line, format!("is only {}", Vec::from_iter(values).join(", ")));
        }
    }

    /// The field that identifies a variant, such as the name of an event.
    fn tag(&self, variant: &'a Value) -> Option<String> {
        members(&variant["properties"]).find_map(|(name, field)| match items(&self.resolve(field)["enum"]) {
            [value] => Some(format!(" with {name} {value}")),
            _ => None,
        })
    }

    fn contents(&mut self, line: &[String], schema: &'a Value, direction: Direction) {
        for value in items(&schema["enum"]) {
            self.listing.add(line, format!("= {value}"));
        }
        if direction == Direction::Request && !schema["default"].is_null() {
            self.listing.add(line, format!("default {}", schema["default"]));
        }
        for (name, key) in [("[]", "items"), (".*", "additionalProperties")] {
            if schema[key].is_object() {
                self.schema(line, name, &schema[key], direction);
            }
        }
        for (index, item) in items(&schema["prefixItems"]).iter().enumerate() {
            self.schema(line, &format!("[{index}]"), item, direction);
        }
        for (name, field) in members(&schema["properties"]) {
            let lines = self.schema(line, &format!(".{name}"), field, direction);
            let is_required = items(&schema["required"]).contains(&json!(name));
            if direction == Direction::Request && is_required {
                self.listing.add(line, format!("! requires .{name}"));
            }
            for field in lines.iter().filter(|_| direction == Direction::Response && !is_required) {
                self.listing.add(field, "! may be absent");
            }
        }
    }
}
