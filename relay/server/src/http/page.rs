//! Serves the page's files, with caching and security headers.

use super::error::ApiError;
use super::files::{File, file};
use super::lab::STANDALONE;
use super::{docs, manual, packed};
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::{BASE64, HEXLOWER};
use node::wire::host::split_view;
use sha2::{Digest as _, Sha256};
use std::sync::LazyLock;

const INDEX: &str = "index.html";
const LAB: &str = "lab/index.html";

const NOT_BUILT: &str = "\
wordraft is running, but this page is not built yet.

If `cargo xtask run` is still building it, it will appear here in a minute or two. Otherwise, run:    cargo xtask page

The API is already available under /api/v1/rooms/lobby/, and so is the command line.
";

const NO_SUCH_ROOM: &str = "\
This address is not a room. Check the link that you were given.

The name of a room has only lower-case letters, digits and hyphens, as in /r/class-7b.
";

/// In seconds.
const NOT_BUILT_REFRESH: [(HeaderName, &str); 1] = [(header::REFRESH, "5")];

const IMMUTABLE: &str = "public, max-age=31536000, immutable";
const NO_CACHE: &str = "no-cache";

/// The fallback route: serves static files, and the page itself for links to rooms.
pub async fn serve(request: Request) -> Response {
    let path = request.uri().path().trim_start_matches('/').to_owned();
    let of_docs = path.strip_prefix("api/docs/").and_then(|name| docs::file(name, request.headers()));
    let of_docs = of_docs.or_else(|| manual::file(&path));
    let (is_page, name) = match path.as_str() {
        "lab" | "lab/" => (true, LAB),
        path if path.strip_suffix(STANDALONE).is_some_and(is_room_link) => (true, LAB),
        path if path.is_empty() || path == "join" || is_room_link(path) => (true, INDEX),
        path => (false, path),
    };
    let found = file(name);
    if !(is_page || of_docs.is_some() || found.is_some()) {
        // People mistype links to rooms, and a browser would show them JSON.
        let accepted = request.headers().get(header::ACCEPT).and_then(|value| value.to_str().ok());
        if path.starts_with("r/") && accepted.is_some_and(|types| types.contains("text/html")) {
            return (StatusCode::NOT_FOUND, NO_SUCH_ROOM).into_response();
        }
        return ApiError::not_found(format!("there is nothing at /{path}"))
            .hint("the page is at /, the API under /api/v1/rooms/ROOM/")
            .into_response();
    }
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return super::wrong_method(request.method().clone()).await.into_response();
    }
    if let Some(file) = of_docs {
        return file;
    }
    match found {
        Some(file) => {
            let response = file_response(name, file, request.headers(), path.starts_with("r/")).await;
            response.ok_or(StatusCode::SERVICE_UNAVAILABLE).into_response()
        }
        None => (cache_control(NO_CACHE), NOT_BUILT_REFRESH, NOT_BUILT).into_response(),
    }
}

fn is_room_link(path: &str) -> bool {
    path.strip_prefix("r/").is_some_and(|rest| split_view(rest).0.parse::<base::ids::RoomName>().is_ok())
}

/// `None` if the program is shutting down.
async fn file_response(name: &str, file: File, request: &HeaderMap, is_of_room: bool) -> Option<Response> {
    let brotli = file.brotli().filter(|_| packed::is_taken(request, "br"));
    let is_packed = packed::is_taken(request, "gzip");
    let form = match brotli {
        Some(_) => "-br",
        None if is_packed => "-gzip",
        None => "",
    };
    let tag = format!("\"{}{form}\"", HEXLOWER.encode(&file.hash().as_bytes()[..16]));
    let mut headers = cache_control(if is_hashed(name) { IMMUTABLE } else { NO_CACHE });
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    headers.extend(HeaderValue::try_from(&tag).map(|tag| (header::ETAG, tag)));
    // A 304 needs the policy too, because its headers replace the cached ones.
    match name {
        LAB if !is_of_room => headers.extend(header_of(lab_policy(&inline_scripts(&file.plain().await?)))),
        INDEX | LAB => headers.extend(policy_of(&file.plain().await?)),
        _ => {}
    }
    if is_cached(request, &tag) {
        return Some((StatusCode::NOT_MODIFIED, headers).into_response());
    }
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type(name)));
    let body = if let Some(brotli) = brotli {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("br"));
        brotli
    } else if is_packed {
        headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        file.gzip().await?
    } else {
        file.plain().await?
    };
    Some((headers, body).into_response())
}

/// Whether `If-None-Match` lists this tag. A proxy may have made it weak (RFC 9110, 13.1.2).
fn is_cached(request: &HeaderMap, tag: &str) -> bool {
    let lists = request.get_all(header::IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    let mut known = lists.flat_map(|list| list.split(',')).map(str::trim);
    known.any(|known| known == "*" || known.strip_prefix("W/").unwrap_or(known) == tag)
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map(|(_, extension)| extension) {
        Some("html") => "text/html; charset=utf-8",
        Some("js" | "mjs") => "text/javascript; charset=utf-8",
        Some("wasm") => "application/wasm",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("ico") => "image/x-icon",
        Some("json" | "map") => "application/json",
        Some("webmanifest") => "application/manifest+json",
        Some("woff2") => "font/woff2",
        Some("txt") => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// Whether the name has a hash of the contents in it: `app-0123456789abcdef.js`, `app-0123456789abcdef_bg.wasm`.
/// Trunk leaves leading zeros out.
fn is_hashed(name: &str) -> bool {
    name.split(['-', '.', '_'])
        .any(|part| (12..=16).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

fn cache_control(value: &'static str) -> HeaderMap {
    HeaderMap::from_iter([(header::CACHE_CONTROL, HeaderValue::from_static(value))])
}

/// The CSP hashes of the page's inline scripts.
fn inline_scripts(html: &[u8]) -> Vec<String> {
    let html = String::from_utf8_lossy(html);
    let mut hashes = Vec::new();
    for script in html.split("<script").skip(1) {
        let Some((attributes, rest)) = script.split_once('>') else { continue };
        let Some((body, _)) = rest.split_once("</script>") else { continue };
        if !attributes.contains("src=") {
            hashes.push(format!("'sha256-{}'", BASE64.encode(&Sha256::digest(body.as_bytes()))));
        }
    }
    hashes
}

/// The `Content-Security-Policy` header for a page.
pub fn policy_of(html: &[u8]) -> HeaderMap {
    header_of(content_security_policy(&inline_scripts(html)))
}

fn header_of(policy: String) -> HeaderMap {
    HeaderMap::from_iter(
        HeaderValue::try_from(policy).map(|policy| (header::CONTENT_SECURITY_POLICY, policy)),
    )
}

/// Any page may show `/lab` in a frame, since it connects to no other host, and only a member's page can give it access to a room.
fn lab_policy(inline_scripts: &[String]) -> String {
    format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval' {}; connect-src 'self'; style-src 'self' 'unsafe-inline'; \
         img-src 'self'; base-uri 'none'; form-action 'none'",
        inline_scripts.join(" ")
    )
}

/// Nothing from other hosts, and no script but the page's own. Sockets and requests may go to any relay.
fn content_security_policy(inline_scripts: &[String]) -> String {
    format!(
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval' {}; worker-src 'self'; connect-src 'self' blob: ws: wss: http: https:; \
         style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; font-src 'self'; manifest-src 'self'; frame-src 'self'; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        inline_scripts.join(" ")
    )
}

/// Browsers send this header only to trustworthy origins: HTTPS and localhost.
const SEC_FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// Whether to send `Cross-Origin-Opener-Policy`. Browsers warn about it on untrustworthy origins.
pub fn can_isolate(request: &HeaderMap) -> bool {
    request.contains_key(SEC_FETCH_SITE)
}

/// Adds the security headers to a response. Keeps a page's own policy, which also allows its inline scripts.
pub fn secure(mut response: Response, isolate: bool) -> Response {
    const PLAIN: [(HeaderName, &str); 3] = [
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    ];
    const OPENER_POLICY: (HeaderName, HeaderValue) =
        (HeaderName::from_static("cross-origin-opener-policy"), HeaderValue::from_static("same-origin"));
    static POLICY: LazyLock<Option<HeaderValue>> =
        LazyLock::new(|| HeaderValue::try_from(content_security_policy(&[])).ok());
    let headers = response.headers_mut();
    for (name, value) in PLAIN {
        headers.insert(name, HeaderValue::from_static(value));
    }
    headers.extend(isolate.then_some(OPENER_POLICY));
    // Texts must not stay in the caches of shared computers.
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if let Some(policy) = &*POLICY {
        headers.entry(header::CONTENT_SECURITY_POLICY).or_insert_with(|| policy.clone());
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::files::Packed;

    #[test]
    fn only_hashed_names_may_be_kept_for_ever() {
        assert!(is_hashed("app-0123456789abcdef.js"));
        assert!(is_hashed("app-0123456789abcdef_bg.wasm"));
        assert!(is_hashed("app-123456789abcdef.js"));
        assert!(!is_hashed("worker_loader.js"));
        assert!(!is_hashed("index.html"));
    }

    #[test]
    fn a_tag_matches_when_it_is_weak_or_in_a_list() {
        for (known, expected) in [
            (r#""a""#, true),
            (r#"W/"a""#, true),
            (r#""b", W/"a""#, true),
            ("*", true),
            (r#"W/"a-br""#, false),
        ] {
            let request = HeaderMap::from_iter([(header::IF_NONE_MATCH, HeaderValue::from_static(known))]);
            assert_eq!(is_cached(&request, r#""a""#), expected, "{known}");
        }
    }

    #[test]
    fn the_policy_names_inline_scripts_by_their_hash() {
        let hashes =
            inline_scripts(b"<script type=\"module\">start()</script><script src=\"/a.js\"></script>");
        // printf 'start()' | openssl dgst -sha256 -binary | base64
        assert_eq!(hashes, ["'sha256-DIm7WJS6ZKDYe5qFLPy+h4JFI9Bol5QmYC57mt3Fb00='"]);
        assert!(content_security_policy(&hashes).contains("'wasm-unsafe-eval' 'sha256-"));
    }

    #[tokio::test]
    async fn an_embedded_page_is_unpacked_for_its_policy_and_for_clients_without_gzip() {
        let html = &b"<script>start()</script>"[..];
        let packed: &[u8] = packed::to_gzip(html.into()).await.unwrap().to_vec().leak();

        for (accepted, expected) in [("gzip", packed), ("identity", html)] {
            let request =
                HeaderMap::from_iter([(header::ACCEPT_ENCODING, HeaderValue::from_static(accepted))]);
            let file = File::Embedded(Packed::Gzip(packed));
            let (head, body) = file_response(INDEX, file, &request, true).await.unwrap().into_parts();
            assert_eq!(head.headers.contains_key(header::CONTENT_ENCODING), accepted == "gzip");
            assert!(head.headers[header::CONTENT_SECURITY_POLICY].to_str().unwrap().contains("sha256-DIm7"));
            assert_eq!(axum::body::to_bytes(body, 1000).await.unwrap(), expected);
        }
    }

    #[test]
    fn links_to_rooms_lead_to_the_page() {
        assert!(is_room_link("r/lobby") && is_room_link("r/attic/"));
        assert!(
            is_room_link("r/lobby/keys") && is_room_link("r/lobby/lab") && !is_room_link("r/lobby/attic")
        );
        assert!(!is_room_link("r/") && !is_room_link("r/UP") && !is_room_link("x/lobby"));
    }
}
