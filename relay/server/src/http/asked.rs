//! An [`Ask`] in HTTP: its query parameters, and the response to it.

use super::error::{ApiError, ApiResult};
use super::query::Query;
use super::{Shared, keep_alive};
use crate::long_work;
use axum::extract::FromRequestParts;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use questions::{Analysis, Ask, Common, Subject};
use utoipa::IntoParams;
use utoipa::openapi::path::Parameter;

/// Extracts a request, apart from its paging.
pub struct Asked<Q>(pub Ask<Q>);

impl<Q: Subject + Send> FromRequestParts<Shared> for Asked<Q> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, scope: &Shared) -> ApiResult<Asked<Q>> {
        let Query(common) = Query::from_request_parts(parts, scope).await?;
        let Query(question) = Query::from_request_parts(parts, scope).await?;
        let Query(analysis) = Query::from_request_parts(parts, scope).await?;

        let analysis = Analysis::for_signature(analysis, Q::SIGNATURE);
        Ok(Asked(Ask::new(question, common, analysis, local::stop_words)?))
    }
}

/// Describes the shared parameters and the route's `own`. Generated clients take them by position, so the order must stay: those
/// named in `first`, the own ones, and then the others.
pub fn parameters<Q: Subject>(first: &[&str], own: Vec<Parameter>) -> Vec<Parameter> {
    let names = first.iter().copied().chain(own.iter().map(|it| it.name.as_str()));
    let order: Vec<String> = names.map(str::to_owned).collect();

    let mut all = own;
    all.extend(
        Analysis::into_params(|| None).into_iter().filter(|it| Q::SIGNATURE.analysis.contains(&&*it.name)),
    );
    all.extend(Common::into_params(|| None).into_iter().filter(|it| Q::SIGNATURE.takes(&it.name)));
    all.sort_by_key(|it| order.iter().position(|name| *name == it.name).unwrap_or(usize::MAX));
    all
}

/// Keeps the connection alive until the response is there.
pub async fn respond(work: impl Future<Output = ApiResult<Response>> + Send + 'static) -> Response {
    // A long answer continues in the response's body, after the route has returned.
    let work = long_work::run_async(work);
    keep_alive::answer(StatusCode::OK, |_no_body| work).await
}

impl From<questions::Error> for ApiError {
    fn from(error: questions::Error) -> ApiError {
        stored::refused(error).into()
    }
}
