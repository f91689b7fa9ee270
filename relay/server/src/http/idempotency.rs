//! `Idempotency-Key`: makes a request safe to retry.
//!
//! Keys are not stored. The ids of new documents and jobs are derived from the key, so a retry finds them on any node
//! and under any leader. The state machine checks that the retry has the same content.

use super::error::{ApiError, ApiResult};
use api::idempotency::{self, HEADER};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use base::ids::{DocumentId, JobId};
use base::limits;
use utoipa::IntoParams;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::{ObjectBuilder, Type};

/// The key of a request, if it has one.
pub struct IdempotencyKey(Option<String>);

impl IntoParams for IdempotencyKey {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        let description = "Makes the request safe to retry: a retry returns the original result";
        let schema = ObjectBuilder::new()
            .schema_type(Type::String)
            .min_length(Some(1))
            .max_length(Some(limits::IDEMPOTENCY_KEY_BYTES_MAX))
            .pattern(Some(r#"^[!#-\[\]-~]+$"#));
        let parameter = ParameterBuilder::new()
            .name("Idempotency-Key")
            .parameter_in(ParameterIn::Header)
            .description(Some(description))
            .schema(Some(schema));
        vec![parameter.build()]
    }
}

impl IdempotencyKey {
    /// `what` names the key in the error message.
    pub fn new(what: &str, key: &str) -> ApiResult<IdempotencyKey> {
        if is_key(key) {
            return Ok(IdempotencyKey(Some(key.to_owned())));
        }
        let max = limits::IDEMPOTENCY_KEY_BYTES_MAX;
        Err(ApiError::bad_request(format!("{what} has 1 to {max} printable ASCII characters"))
            .hint("send one, such as \"8e03978e-40d5-43e8-bc93-6894a57f9324\""))
    }

    pub fn is_given(&self) -> bool {
        self.0.is_some()
    }

    pub fn document(&self, route: &str, number: usize) -> Option<DocumentId> {
        self.0.as_deref().map(|key| idempotency::document(key, route, number))
    }

    pub fn job(&self, route: &str) -> Option<JobId> {
        self.0.as_deref().map(|key| idempotency::job(key, route))
    }
}

impl<S: Send + Sync> FromRequestParts<S> for IdempotencyKey {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> ApiResult<IdempotencyKey> {
        let mut given = parts.headers.get_all(HEADER).iter();
        let Some(first) = given.next() else { return Ok(IdempotencyKey(None)) };
        let key = first.to_str().ok().filter(|_| given.next().is_none()).map(unquoted);
        IdempotencyKey::new("an Idempotency-Key", key.unwrap_or_default())
    }
}

/// The IETF draft requires quotes, but most clients omit them.
fn unquoted(text: &str) -> &str {
    text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text)
}

fn is_key(key: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\\');
    (1..=limits::IDEMPOTENCY_KEY_BYTES_MAX).contains(&key.len()) && key.bytes().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::Request;

    async fn read(lines: &[&str]) -> ApiResult<IdempotencyKey> {
        let request = Request::post("/").body(()).expect("a request");
        let (mut parts, ()) = request.into_parts();
        for line in lines {
            parts.headers.append(HEADER, line.parse().expect("a header"));
        }
        IdempotencyKey::from_request_parts(&mut parts, &()).await
    }

    #[tokio::test]
    async fn a_key_names_one_document_and_one_job_of_a_route() {
        assert_eq!(read(&[]).await.unwrap().job("jobs"), None);
        let key = read(&["\"8e03978e\""]).await.unwrap();
        assert_eq!(key.job("jobs"), read(&["8e03978e"]).await.unwrap().job("jobs"), "with or without quotes");
        let jobs = [key.job("jobs"), key.job("count"), read(&["other"]).await.unwrap().job("jobs")];
        assert!(jobs[0] != jobs[1] && jobs[0] != jobs[2] && jobs.iter().all(Option::is_some));
        let longest = "k".repeat(limits::IDEMPOTENCY_KEY_BYTES_MAX);
        assert!(read(&[&longest]).await.is_ok());
        for wrong in [&[""][..], &["\"\""], &["a b"], &["\"a"], &["a", "b"], &[&format!("{longest}k")]] {
            assert!(read(wrong).await.is_err(), "{wrong:?}");
        }
    }
}
