//! Observes and controls a cluster through its HTTP API.

use crate::http::{Answer, Http};
use crate::text::Text;
use crate::wait::until;
use serde_json::{Value, json};
use std::time::Duration;

/// Long enough for elections, joins and counts on a machine that also runs browsers.
pub const TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Clone)]
pub struct Cluster {
    room: Http,
}

impl Cluster {
    /// `room` is `…/api/v1/rooms/ROOM`.
    pub fn new(room: Http) -> Cluster {
        Cluster { room }
    }

    pub fn room(&self) -> &Http {
        &self.room
    }

    /// Waits until the cluster view satisfies `holds`, and returns it.
    pub async fn see(&self, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        until(what, TIMEOUT, async || match self.room.get("cluster").await {
            Ok(answer) if answer.status == 200 => Some(answer.json()).filter(&holds).ok_or(answer.text()),
            Ok(answer) => Err(answer.text()),
            Err(error) => Err(error.to_string()),
        })
        .await
    }

    /// Waits until a new cluster has raised its level. Until then it lacks fields, n-grams and the current word rules.
    pub async fn see_final_level(&self) {
        self.see("the highest level that all members support", has_final_level).await;
    }

    /// Waits for a healthy quorum of this size, at its final level.
    pub async fn see_voters(&self, voters: usize) -> Value {
        self.see(&format!("{voters} voters"), |view| {
            view["quorum"]["voters"] == voters && view["quorum"]["healthy"] == true && has_final_level(view)
        })
        .await
    }

    /// Waits until the named member has joined and is online, and returns its id.
    pub async fn see_member(&self, name: &str) -> String {
        let is_it = |member: &Value| {
            member["name"] == name && member["online"] == true && member["role"] != "joining"
        };
        let view = self.see(name, |view| members(view).iter().any(is_it)).await;
        let member = members(&view).iter().find(|member| is_it(member)).expect("just seen");
        member["node"].as_str().expect("an id is a text").to_owned()
    }

    /// Transfers leadership and waits for the result. Retries, because a new voter may be refused at first.
    pub async fn make_leader(&self, node: &str) {
        until("a transfer of leadership", TIMEOUT, async || {
            let answer = self.room.post_json("cluster/transfer", &json!({ "to": node })).await;
            let answer = answer.map_err(|error| error.to_string())?;
            if answer.status == 200 { Ok(()) } else { Err(answer.text()) }
        })
        .await;
        self.see("the new leader", |view| view["leader"] == node).await;
    }

    /// Sets a key, retrying until that is acknowledged.
    pub async fn put(&self, key: &str, value: &str) {
        self.succeed(&format!("a write of {key}"), async || {
            self.room.put(&format!("kv/{key}"), value.to_owned()).await
        })
        .await;
    }

    /// The value of a key that must exist, once this server can tell.
    pub async fn get(&self, key: &str) -> String {
        self.succeed(&format!("the key {key}"), async || self.room.get(&format!("kv/{key}")).await)
            .await
            .text()
    }

    async fn succeed(&self, what: &str, request: impl AsyncFn() -> Result<Answer, reqwest::Error>) -> Answer {
        let answer = until(what, TIMEOUT, async || match request().await {
            Ok(answer) if answer.status < 500 => Ok(answer),
            other => Err(format!("{other:?}")),
        });
        answer.await.ok()
    }

    /// Waits until the cluster view lists a problem with this code.
    pub async fn see_problem(&self, code: &str) {
        let has_it = |problems: &Vec<Value>| problems.iter().any(|problem| problem["code"] == code);
        self.see(code, |view| view["problems"].as_array().is_some_and(has_it)).await;
    }

    /// The job's state and figures.
    pub async fn job(&self, job: &str) -> Result<Value, String> {
        let answer = self.room.get(&format!("jobs/{job}")).await.map_err(|error| error.to_string())?;
        if answer.status == 200 { Ok(answer.json()) } else { Err(answer.text()) }
    }

    /// Waits for a job to succeed, and returns its result.
    pub async fn result(&self, job: &str) -> Value {
        let done = until("the end of the job", TIMEOUT, async || {
            let view = self.job(job).await?;
            if view["state"] == "running" { Err(view.to_string()) } else { Ok(view) }
        })
        .await;
        assert_eq!(done["state"], "done", "{done}");
        done["result"].clone()
    }

    /// Asserts that the job's totals and complete table match the text's reference.
    pub async fn assert_exact(&self, job: &str, text: &Text) -> Value {
        let result = self.result(job).await;
        for (key, expected) in
            [("total", text.total), ("unique", text.unique()), ("bytes", text.bytes), ("lines", text.lines)]
        {
            assert_eq!(result[key], expected, "{key}: {result}");
        }
        let counted = result["workers"].as_array().expect("a list").iter().map(|worker| &worker["bytes"]);
        assert_eq!(counted.filter_map(Value::as_u64).sum::<u64>(), text.bytes, "each byte counted once");
        let path = format!("jobs/{job}/words?format=csv&raw=true");
        let table = until("the complete table", TIMEOUT, async || {
            let answer = self.room.get(&path).await.map_err(|error| error.to_string())?;
            if answer.status == 200 { Ok(answer.text()) } else { Err(answer.text()) }
        })
        .await;
        assert!(table == text.csv(), "the table differs from the reference: {} bytes", table.len());
        result
    }
}

/// Whether the cluster is at the highest level that all its members are known to support.
pub fn has_final_level(view: &Value) -> bool {
    members(view).iter().any(|member| member["program"]["to"].as_u64() <= view["level"].as_u64())
}

pub fn members(view: &Value) -> &[Value] {
    view["members"].as_array().map(Vec::as_slice).unwrap_or_default()
}
