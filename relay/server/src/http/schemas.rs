//! Rewrites the schemas that utoipa derives into forms that client generators can handle.

use serde_json::{Map, Value, json};

pub fn for_generators(mut description: Value) -> Value {
    visit(&mut description, &mut |object| {
        describe_optional(object);
        allow_text_stream(object);
        simplify_optional_body(object);
    });
    if let Some(Value::Object(schemas)) = description.pointer_mut("/components/schemas") {
        let mut named = Map::new();
        for (name, schema) in schemas.iter_mut() {
            for variant in schema.get_mut("oneOf").and_then(Value::as_array_mut).into_iter().flatten() {
                name_variant(name, variant, &mut named);
            }
        }
        schemas.extend(named);
    }
    description
}

fn visit(value: &mut Value, change: &mut impl FnMut(&mut Map<String, Value>)) {
    match value {
        Value::Object(object) => {
            object.values_mut().for_each(|value| visit(value, change));
            change(object);
        }
        Value::Array(values) => values.iter_mut().for_each(|value| visit(value, change)),
        _ => {}
    }
}

/// Returns `T` if the schema is "`T` or `null`".
fn optional(schema: &mut Map<String, Value>) -> Option<&mut Value> {
    match schema.get_mut("oneOf")?.as_array_mut()?.as_mut_slice() {
        [inner, null] if null["type"] == "null" => Some(inner),
        _ => None,
    }
}

/// Moves the description of an optional field from its first alternative to the field, where generators look for it.
fn describe_optional(schema: &mut Map<String, Value>) {
    if let Some(text) = optional(schema).and_then(|inner| inner.as_object_mut()?.remove("description")) {
        schema.insert("description".to_owned(), text);
    }
}

/// OpenAPI 3.1 cannot describe the items of a stream. Some generators take the schema for that of one event, and
/// others for that of the whole body, which is text.
fn allow_text_stream(content: &mut Map<String, Value>) {
    if let Some(schema) = content.get_mut("text/event-stream").and_then(|stream| stream.get_mut("schema")) {
        let text = "The whole stream, for clients that do not parse server-sent events.";
        *schema = json!({"oneOf": [schema.take(), {"type": "string", "description": text}]});
    }
}

/// A body that is not required need not be nullable too. Generated Python cannot omit one that is.
fn simplify_optional_body(operation: &mut Map<String, Value>) {
    let body = operation.get_mut("requestBody");
    if let Some(schema) = body.and_then(|body| body.pointer_mut("/content/application~1json/schema"))
        && let Some(inner) = schema.as_object_mut().and_then(optional)
    {
        *schema = inner.take();
    }
}

/// Makes an enum's variant a separate schema, such as `FaultCut`. Generators would number it, or fail on objects
/// nested in it.
fn name_variant(parent: &str, variant: &mut Value, named: &mut Map<String, Value>) {
    let Some(Value::Object(properties)) = variant.get_mut("properties") else { return };
    let tag =
        properties.values_mut().find(|field| field["enum"].as_array().is_some_and(|all| all.len() == 1));
    let name = if let Some(tag) = tag {
        let value = tag["enum"][0].as_str().unwrap_or_default().to_owned();
        tag["description"] = json!(format!("Identifies the variant: always `{value}`."));
        format!("{parent}{}", pascal_case(&value))
    } else {
        // Without a tag, the only property is named after the variant, and holds its fields.
        let Some((key, fields)) = properties.iter_mut().next() else { return };
        let name = format!("{parent}{}", pascal_case(key));
        let description = fields["description"].clone();
        extract(format!("{name}Details"), fields, named);
        fields["description"] = description;
        name
    };
    extract(name, variant, named);
}

/// Replaces a schema with a reference to it.
fn extract(name: String, schema: &mut Value, named: &mut Map<String, Value>) {
    let reference = json!({"$ref": format!("#/components/schemas/{name}")});
    named.insert(name, std::mem::replace(schema, reference));
}

fn pascal_case(snake_case: &str) -> String {
    let capitalised = |word: &str| {
        let mut letters = word.chars();
        letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect::<String>()
    };
    snake_case.split('_').map(capitalised).collect()
}
