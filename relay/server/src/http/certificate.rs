//! Issues a first certificate to the relays that join this one, if it has the key of their authority.

use super::{ApiError, ApiResult, access};
use crate::secret::Secrets;
use axum::body::Bytes;
use axum::extract::{ConnectInfo, DefaultBodyLimit, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use node::wire::identity::RoomToken;
use relay::tls::{CERTIFICATE_PATH, Issue, MARK_HEADER, REVOKED_CODE, SharedAuthority};
use std::net::SocketAddr;
use std::sync::Arc;

/// An uncompressed point on the curve P-256.
const KEY_BYTES: usize = 65;

pub(crate) fn router(authority: Arc<SharedAuthority>, secrets: Arc<Secrets>) -> Router {
    let route = post(issue).layer(DefaultBodyLimit::max(KEY_BYTES));
    Router::new().route(CERTIFICATE_PATH, route).with_state((authority, secrets))
}

async fn issue(
    State((authority, secrets)): State<(Arc<SharedAuthority>, Arc<Secrets>)>,
    ConnectInfo(from): ConnectInfo<SocketAddr>,
    headers: HeaderMap,
    key: Bytes,
) -> ApiResult<Json<Issue>> {
    check_secret(&secrets, &headers)?;
    let address = from.ip().to_canonical();
    if key.len() != KEY_BYTES {
        return Err(ApiError::bad_request("the body is not a P-256 public key"));
    }
    let signer = authority.signer();
    let signer = signer.ok_or_else(|| ApiError::not_found("this relay does not have the authority's key"))?;
    if !signer.may_certify(address) {
        let message =
            format!("the authority certifies only local addresses, not {address}: use --acme or --tls-cert");
        return Err(ApiError::new(StatusCode::FORBIDDEN, "not_permitted", message));
    }
    signer.issue(address, &key).map(Json).map_err(|error| ApiError::bad_request(error.to_string()))
}

fn check_secret(secrets: &Secrets, headers: &HeaderMap) -> ApiResult<()> {
    let checked = access::check_secret(&secrets.token(), headers);
    let mark = headers.get(MARK_HEADER).and_then(|mark| RoomToken::from_text(mark.to_str().ok()?));
    let is_revoked = match checked {
        Ok(()) => secrets.is_outdated(),
        Err(_) => mark.is_some_and(|mark| secrets.is_revoked_mark(&mark, CERTIFICATE_PATH.as_bytes())),
    };
    if is_revoked {
        return Err(ApiError::new(StatusCode::FORBIDDEN, REVOKED_CODE, "the secret has been revoked"));
    }
    checked
}
