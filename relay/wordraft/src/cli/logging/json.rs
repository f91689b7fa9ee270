//! Formats log events as JSON Lines.

use serde::Serialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt;
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

pub struct JsonLines;

/// The fields of a log event. Its text is the field `message`.
#[derive(Default)]
pub struct Fields(pub Map<String, Value>);

#[derive(Serialize)]
struct Record<'a> {
    timestamp: &'a str,
    level: &'a str,
    message: &'a str,
    #[serde(flatten)]
    said: BTreeMap<&'a str, &'a Value>,
    target: &'a str,
    /// The event's fields again, as one object.
    fields: &'a Map<String, Value>,
}

/// Reserved top-level keys. Fields with these names appear only inside `fields`.
const RESERVED: [&str; 5] = ["timestamp", "level", "message", "target", "fields"];

/// The field with the target of events that come from the `log` crate.
const TARGET_OF_LOG: &str = "log.target";

impl<S, N> FormatEvent<S, N> for JsonLines
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        _: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut timestamp = String::new();
        SystemTime.format_time(&mut Writer::new(&mut timestamp))?;
        let Fields(mut fields) = Fields::of(event);
        let target = fields.get(TARGET_OF_LOG).and_then(Value::as_str).map(str::to_owned);
        fields.retain(|name, _| !name.starts_with("log."));
        let said = fields.iter().map(|(name, value)| (name.as_str(), value));
        let line = Record {
            timestamp: &timestamp,
            message: fields.get("message").and_then(Value::as_str).unwrap_or_default(),
            level: event.metadata().level().as_str(),
            said: said.filter(|(name, _)| !RESERVED.contains(name)).collect(),
            target: target.as_deref().unwrap_or(event.metadata().target()),
            fields: &fields,
        };
        writeln!(writer, "{}", serde_json::to_string(&line).map_err(|_| fmt::Error)?)
    }
}

impl Fields {
    pub fn of(event: &Event<'_>) -> Fields {
        let mut fields = Fields::default();
        event.record(&mut fields);
        fields
    }

    fn add(&mut self, field: &Field, value: impl Into<Value>) {
        self.0.insert(field.name().to_owned(), value.into());
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add(field, format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, value);
    }

    fn record_f64(&mut self, field: &Field, value: f64) {
        self.add(field, value);
    }
}
