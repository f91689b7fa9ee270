//! Issues certificates to the relays that join this one, if it has its own authority.

use super::{ApiError, ApiResult, access};
use axum::body::Bytes;
use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use node::wire::identity::RoomToken;
use relay::tls::{Authority, CERTIFICATE_PATH, Issue};
use std::net::SocketAddr;
use std::sync::Arc;

/// An uncompressed point on the curve P-256.
const KEY_BYTES: usize = 65;

pub fn router(authority: Arc<Authority>, token: Option<RoomToken>) -> Router {
    let route = post(issue).layer(DefaultBodyLimit::max(KEY_BYTES));
    Router::new().route(CERTIFICATE_PATH, route).with_state((authority, token))
}

async fn issue(
    State((authority, token)): State<(Arc<Authority>, Option<RoomToken>)>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    headers: HeaderMap,
    key: Bytes,
) -> ApiResult<Json<Issue>> {
    token.map_or(Ok(()), |token| access::check_secret(&token, &headers))?;
    let address = from.ip().to_canonical();
    if key.len() != KEY_BYTES {
        return Err(ApiError::bad_request("the body is not a P-256 public key"));
    }
    if !authority.may_certify(address) {
        let message =
            format!("the authority certifies only local addresses, not {address}: use --acme or --tls-cert");
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not_permitted", message));
    }
    authority.issue(address, &key).map(Json).map_err(|error| ApiError::bad_request(error.to_string()))
}
