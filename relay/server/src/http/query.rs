//! Extracts query parameters, and refuses those that the route's description does not list: a misspelt condition must not be
//! silently ignored.

use super::error::{ApiError, ApiResult};
use super::{Shared, redirect};
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{Method, Uri};
use serde::de::{DeserializeOwned, IgnoredAny};

/// A group of parameters. A handler can take several.
pub struct Query<T>(pub T);

/// The extractor for routes without parameters.
pub type NoParameters = Query<IgnoredAny>;

impl<T: DeserializeOwned> FromRequestParts<Shared> for Query<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, scope: &Shared) -> ApiResult<Query<T>> {
        let method = if parts.method == Method::HEAD { &Method::GET } else { &parts.method };
        check_names(&parts.uri, scope.parameters.get(method).map_or(&[], Vec::as_slice))?;
        read(lower_booleans(&parts.uri, &scope.booleans).as_ref().unwrap_or(&parts.uri)).map(Query)
    }
}

fn check_names(uri: &Uri, known: &[String]) -> ApiResult<()> {
    let given: Vec<(String, String)> = read(uri)?;
    let names = given.iter().map(|(name, _)| name.as_str());
    let unknown: Vec<&str> = names
        .filter(|name| *name != redirect::PARAMETER && !known.iter().any(|known| known == name))
        .collect();
    if unknown.is_empty() {
        return Ok(());
    }
    let hint = if known.is_empty() { "leave it out".into() } else { format!("it has {}", known.join(", ")) };
    Err(ApiError::bad_request(format!("this route has no parameter {}", unknown.join(", "))).hint(hint))
}

/// Rewrites `TRUE` and `FALSE`, which clients in R send. Returns `None` if there are none.
fn lower_booleans(uri: &Uri, booleans: &[String]) -> Option<Uri> {
    let is_upper = |pair: &str| match pair.split_once('=') {
        Some((name, "TRUE" | "FALSE")) => booleans.iter().any(|boolean| boolean == name),
        _ => false,
    };
    let pairs = uri.query()?.split('&');
    if !pairs.clone().any(is_upper) {
        return None;
    }
    let lower = |pair: &str| if is_upper(pair) { pair.to_ascii_lowercase() } else { pair.to_owned() };
    format!("/?{}", pairs.map(lower).collect::<Vec<_>>().join("&")).parse().ok()
}

fn read<T: DeserializeOwned>(uri: &Uri) -> ApiResult<T> {
    axum::extract::Query::try_from_uri(uri).map(|axum::extract::Query(read)| read).map_err(|rejection| {
        let said = rejection.body_text();
        let why = said.strip_prefix("Failed to deserialize query string: ").unwrap_or(&said);
        ApiError::bad_request(format!("the parameters cannot be read: {why}"))
            .hint("/api/docs lists the parameters of each route")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_parameters_are_named() {
        let check = |uri: &str| check_names(&uri.parse().unwrap(), &["limit".to_owned()]);
        assert_eq!((check("/kv"), check("/kv?limit=2&redirect=1")), (Ok(()), Ok(())));
        let expected = ApiError::bad_request("this route has no parameter limt, ü").hint("it has limit");
        assert_eq!(check("/kv?limt=2&limit=2&%C3%BC"), Err(expected));
    }
}
