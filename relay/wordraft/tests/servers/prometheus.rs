//! What Prometheus sees of a process, and which alerts it raises then. Its own `promtool` is the judge of both.

use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use testkit::Http;

/// Longer than any rule looks back, and then waits.
const MINUTES: usize = 60;

/// What one look at `/metrics` shows.
#[derive(Clone, Debug, Default)]
pub struct Look {
    pub metrics: BTreeSet<String>,
    /// Series and their values.
    pub series: BTreeMap<String, f64>,
}

impl Look {
    pub async fn at(server: &Http) -> Look {
        let text = match server.get("metrics").await {
            Ok(answer) => answer.ok().text(),
            Err(_) => String::new(),
        };
        promtool(&["check", "metrics"], &text);
        let mut look = Look::default();
        // Prometheus notes by itself whether there was an answer.
        look.series.insert("up".to_owned(), if text.is_empty() { 0.0 } else { 1.0 });
        for line in text.lines() {
            if let Some(metric) = line.strip_prefix("# TYPE ") {
                look.metrics.extend(metric.split(' ').next().map(str::to_owned));
            } else if !line.starts_with('#') {
                let (series, value) = line.rsplit_once(' ').expect("a series and its value");
                look.series.insert(series.to_owned(), value.parse().expect("a number"));
            }
        }
        look
    }

    /// Counters never fall.
    pub fn assert_follows(&self, earlier: &Look) {
        for (series, before) in &earlier.series {
            self.series.get(series).map(|after| growth(series, *before, *after));
        }
    }

    /// Of all series of this name.
    pub fn sum(&self, name: &str) -> f64 {
        self.series.iter().filter(|(series, _)| name_of(series) == name).map(|(_, value)| value).sum()
    }
}

/// How much a counter has grown, which is all that may happen to it.
fn growth(series: &str, before: f64, after: f64) -> f64 {
    let is_counter = ["_total", "_bucket", "_sum", "_count"].iter().any(|end| name_of(series).ends_with(end));
    assert!(!is_counter || after >= before, "{series} fell from {before} to {after}");
    if is_counter { after - before } else { 0.0 }
}

fn name_of(series: &str) -> &str {
    series.split('{').next().unwrap_or_default()
}

/// All is well `before`, for an hour. Then things are as `after`, and what has happened in between goes on happening every
/// minute. These alerts have to be raised, and no others.
pub fn assert_alerts(before: &Look, after: &Look, expected: &[&str]) {
    let names: BTreeSet<&String> = before.series.keys().chain(after.series.keys()).collect();
    let series = names.into_iter().map(|name| {
        let values = match (before.series.get(name), after.series.get(name)) {
            (Some(before), Some(after)) => {
                let growth = growth(name, *before, *after);
                format!("{before}+0x{MINUTES} {after}+{growth}x{MINUTES}")
            }
            (Some(before), None) => format!("{before}+0x{MINUTES} stale"),
            (None, after) => format!("_x{MINUTES} _ {}+0x{MINUTES}", after.unwrap_or(&0.0)),
        };
        let (name, labels) = name.trim_end_matches('}').split_once('{').unwrap_or((name, ""));
        json!({"series": format!("{name}{{job=\"wordraft\",instance=\"here\",{labels}}}"), "values": values})
    });
    let raised = |minute: usize, alerts: &[&str]| {
        let alerts =
            alerts.iter().map(|name| json!({"labels": format!("{{alertname={name:?}}}"), "value": 1}));
        json!({
            "expr": "group by (alertname) (ALERTS{alertstate=\"firing\"})",
            "eval_time": format!("{minute}m"),
            "exp_samples": alerts.collect::<Vec<Value>>(),
        })
    };
    let test = json!({
        "rule_files": [rules()],
        "evaluation_interval": "1m",
        "tests": [{
            "interval": "1m",
            "input_series": series.collect::<Vec<Value>>(),
            "promql_expr_test": [raised(MINUTES, &[]), raised(2 * MINUTES, expected)],
        }],
    });
    let file = tempfile::NamedTempFile::new().expect("a file for a test can be made");
    std::fs::write(file.path(), test.to_string()).expect("it can be written");
    promtool(&["test", "rules", file.path().to_str().expect("a plain path")], "");
}

/// The alerts that come with wordraft.
pub fn rules() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/alerts.yaml")
}

/// Has to find everything in order.
pub fn promtool(arguments: &[&str], input: &str) {
    let mut command = Command::new("promtool");
    command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command
        .spawn()
        .expect("promtool starts: `cargo xtask test` gets it, and Debian has it in the package prometheus");
    process.stdin.take().expect("just made").write_all(input.as_bytes()).expect("it reads");
    let output = process.wait_with_output().expect("it ends");
    let said = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "promtool {arguments:?}: {}", String::from_utf8_lossy(&said));
}
