//! Checks where a request comes from, before authentication: guards against CSRF, DNS rebinding and unexpected proxies, and
//! recognises the server's own user.

use super::access::not_permitted;
use super::error::{ApiError, ApiResult};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Request, StatusCode, Version, header};
use node::wire::host::{HOST_HEADER, is_loopback};
use node::wire::identity::RoomToken;
use relay::broker::Caller;
use relay::broker::hub::{Hub, RevokedLinks};
pub use relay::entrance::{ParsePublicUrlError, PublicUrl};
use relay::system_user::{self, Ends};
use std::sync::Arc;
use tokio::net::TcpStream;

/// Exempt, because supervisors and load balancers have no secret, and may connect by any route.
const HEALTH: [&str; 2] = ["/livez", "/readyz"];

/// Whose requests reach the routes, which then check their tokens.
#[derive(Clone, Debug, Default)]
pub enum Audience {
    /// Only the system user who runs the server. A node that has joined without the secret can check no token.
    #[default]
    OwnUser,
    /// All users of this machine. A request by the server's own user that has no credential is given this token.
    ThisMachine(RoomToken),
    Anyone,
}

/// The policy for the origins of requests.
#[derive(Clone, Debug, Default)]
pub struct Admission {
    pub audience: Audience,
    pub public_url: Option<PublicUrl>,
    /// Knows the other relays, if this is one.
    pub hub: Option<Arc<Hub>>,
    /// The event streams of these links are ended.
    pub revoked: RevokedLinks,
}

impl Admission {
    /// Otherwise the server trusts its own user's connections. It must then refuse all that a proxy or a foreign page sends through them.
    fn needs_secret(&self) -> bool {
        matches!(self.audience, Audience::Anyone)
    }

    /// Asks the system who has opened a connection, unless that makes no difference.
    pub async fn identify(&self, stream: &TcpStream) -> Caller {
        if !self.needs_secret()
            && let Some(ends) = Ends::on_loopback(stream)
            && system_user::owns_far_end(ends).await
        {
            return Caller::OwnUser;
        }
        Caller::Stranger
    }

    /// Tells the routes who is calling, and lends the relay's token to its own user. The request must have passed [`Admission::check`].
    pub fn vouch<B>(&self, request: &mut Request<B>, caller: Caller) {
        request.extensions_mut().insert(caller);
        if let (Audience::ThisMachine(token), Caller::OwnUser) = (&self.audience, caller) {
            let bearer =
                || HeaderValue::try_from(format!("Bearer {}", token.to_text())).expect("it is ASCII");
            request.headers_mut().entry(header::AUTHORIZATION).or_insert_with(bearer);
        }
    }

    /// The request's origin, if its page may use this server: it sends a token, or may have come from another relay of this cluster.
    ///
    /// A relay has names that the others do not know, so where everyone needs a token, any origin counts. That is safe: a page needs the token
    /// for everything, and browsers never add it themselves. Otherwise, only the addresses of the relays on this machine count.
    pub fn allowed_origin(&self, headers: &HeaderMap) -> Option<HeaderValue> {
        let origin = headers.get(header::ORIGIN)?;
        let asks_to_send_token = text(headers, header::ACCESS_CONTROL_REQUEST_HEADERS)
            .is_some_and(|names| names.split(',').any(|name| name.trim() == header::AUTHORIZATION));
        if self.needs_secret() && (asks_to_send_token || headers.contains_key(header::AUTHORIZATION)) {
            return Some(origin.clone());
        }
        let relays = self.hub.as_ref()?.addresses();
        let (_, host) = origin.to_str().ok()?.split_once("://")?;
        // Another user can listen on the same port at another loopback address.
        let is_at = |relay: &String| {
            let port = relay.rsplit(':').next().unwrap_or_default();
            relay.ends_with(&format!("//{host}")) || host.strip_prefix("localhost:") == Some(port)
        };
        let is_allowed = |relay| self.needs_secret() || is_loopback(host) && is_at(relay);
        relays.iter().any(is_allowed).then(|| origin.clone())
    }

    /// Refuses cross-site requests and, if the server trusts its own user, all requests from other machines.
    pub fn check<B>(&self, request: &Request<B>, caller: Caller) -> ApiResult<()> {
        if HEALTH.contains(&request.uri().path()) {
            return Ok(());
        }
        let headers = request.headers();
        let is_of_this_machine = text(headers, HeaderName::from_static(HOST_HEADER)).is_none_or(is_loopback);
        if !self.needs_secret() && (!is_of_this_machine || is_proxied(request.version(), headers)) {
            return Err(behind_proxy());
        }
        if matches!(self.audience, Audience::OwnUser) && caller == Caller::Stranger {
            let refusal = not_permitted("this address answers only the user who started the program");
            return Err(refusal.hint("ask the relay instead, with a link to the room"));
        }
        // The browser's same-origin policy protects reads. It does not cover WebSockets, which open with a GET.
        let changes = !request.method().is_safe() || headers.contains_key(header::UPGRADE);
        let origin =
            text(headers, header::ORIGIN).filter(|_| changes && self.allowed_origin(headers).is_none());
        if self.may_connect(origin, text(headers, header::HOST), opened_here(headers)) {
            return Ok(());
        }
        Err(ApiError::wrong_origin())
    }

    /// Only browsers send `origin`. If the own user needs no secret, `host` must be a loopback name, to prevent DNS rebinding.
    /// `opened_at` is the host of a local development server; browsers do not let other pages set that header.
    fn may_connect(&self, origin: Option<&str>, host: Option<&str>, opened_at: Option<&str>) -> bool {
        if !self.needs_secret() && !host.is_none_or(is_loopback) {
            return false;
        }
        let Some(origin) = origin else { return true };
        if self.public_url.as_ref().is_some_and(|url| url.as_str().eq_ignore_ascii_case(origin)) {
            return true;
        }
        let Some(origin_host) = origin.split_once("://").map(|(_, host)| host) else { return false };
        host.into_iter().chain(opened_at).any(|host| origin_host.eq_ignore_ascii_case(host))
    }
}

/// `trunk serve` names the address of this machine at which the page was opened.
fn opened_here(headers: &HeaderMap) -> Option<&str> {
    text(headers, HeaderName::from_static("x-forwarded-host")).filter(|host| is_loopback(host))
}

fn text(headers: &HeaderMap, name: HeaderName) -> Option<&str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

/// Most proxies add headers. By default nginx adds none, but uses HTTP/1.0, which no current client does.
pub fn is_proxied(version: Version, headers: &HeaderMap) -> bool {
    let is_opened_here = opened_here(headers).is_some();
    version < Version::HTTP_11
        || headers.keys().any(|name| match name.as_str() {
            "forwarded" | "via" | "x-real-ip" => true,
            "x-forwarded-host" | "x-forwarded-proto" => !is_opened_here,
            name => name.starts_with("x-forwarded-") || name.starts_with("cf-"),
        })
}

fn behind_proxy() -> ApiError {
    let message = "this request came through a proxy, and the server is meant for this computer only";
    ApiError::new(StatusCode::FORBIDDEN, "behind_proxy", message).hint(
        "start it with --public-url https://HOST, the address of the proxy, and use the link that it prints",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_secret(public_url: Option<&str>) -> Admission {
        Admission {
            audience: Audience::Anyone,
            public_url: public_url.map(|url| url.parse().unwrap()),
            ..Admission::default()
        }
    }

    fn on_loopback() -> Admission {
        Admission { audience: Audience::ThisMachine(RoomToken::member("sesame")), ..Admission::default() }
    }

    #[test]
    fn only_the_own_user_without_a_credential_is_lent_the_token() {
        let lent = format!("Bearer {}", RoomToken::member("sesame").to_text());
        for (caller, shown, expected) in [
            (Caller::OwnUser, None, Some(lent.as_str())),
            (Caller::OwnUser, Some("Bearer invitation"), Some("Bearer invitation")),
            (Caller::Stranger, None, None),
        ] {
            let mut request = Request::new(());
            request.headers_mut().extend(shown.map(|shown| (header::AUTHORIZATION, shown.parse().unwrap())));
            on_loopback().vouch(&mut request, caller);
            assert_eq!(text(request.headers(), header::AUTHORIZATION), expected, "{caller:?}");
        }
    }

    #[test]
    fn a_node_without_the_secret_gives_other_users_only_its_health() {
        for (path, expected) in
            [("/api/v1/rooms/lobby/documents", false), ("/metrics", false), ("/readyz", true)]
        {
            let request = Request::get(path).body(()).unwrap();
            assert_eq!(Admission::default().check(&request, Caller::Stranger).is_ok(), expected, "{path}");
        }
    }

    #[track_caller]
    fn check(admission: &Admission, origin: Option<&str>, host: &str, expected: bool) {
        assert_eq!(admission.may_connect(origin, Some(host), None), expected, "{origin:?} at {host}");
    }

    #[test]
    fn a_page_of_another_server_on_this_machine_may_only_if_that_passes_it_on() {
        let page = Some("http://127.0.0.1:8080");
        for (opened_at, expected) in
            [(None, false), (Some("words.example"), false), (Some("127.0.0.1:8080"), true)]
        {
            let headers =
                opened_at.map(|host| (HeaderName::from_static("x-forwarded-host"), host.parse().unwrap()));
            let headers = headers.into_iter().collect();
            let may = Admission::default().may_connect(page, Some("127.0.0.1"), opened_here(&headers));
            assert_eq!(may, expected, "{opened_at:?}");
        }
    }

    #[test]
    fn the_relays_own_page_and_programs_may() {
        for admission in [Admission::default(), with_secret(None), with_secret(Some("https://relay.example"))]
        {
            check(&admission, None, "127.0.0.1:3000", true);
            check(&admission, Some("http://127.0.0.1:3000"), "127.0.0.1:3000", true);
        }
        check(&with_secret(None), Some("https://relay.example"), "relay.example", true);
        check(&with_secret(None), None, "relay.example", true);
    }

    #[test]
    fn a_page_from_elsewhere_needs_a_token_and_a_room_with_a_secret() {
        for (name, value, has_token) in [
            (header::AUTHORIZATION, "Bearer token", true),
            (header::ACCESS_CONTROL_REQUEST_HEADERS, "content-type, authorization", true),
            (header::ACCESS_CONTROL_REQUEST_HEADERS, "content-type", false),
            (header::UPGRADE, "websocket", false),
        ] {
            let request = Request::put("/").header(header::ORIGIN, "https://app.example").header(name, value);
            let request = request.header(header::HOST, "127.0.0.1").body(()).unwrap();
            assert_eq!(with_secret(None).check(&request, Caller::OwnUser).is_ok(), has_token, "{value}");
            assert!(on_loopback().check(&request, Caller::OwnUser).is_err(), "{value}");
        }
    }

    #[test]
    fn pages_from_elsewhere_may_not() {
        for admission in [Admission::default(), with_secret(None), with_secret(Some("https://relay.example"))]
        {
            check(&admission, Some("https://evil.example"), "127.0.0.1:3000", false);
            check(&admission, Some("https://evil.example"), "relay.example", false);
            check(&admission, Some("http://localhost:8080"), "relay.example", false);
            check(&admission, Some("http://127.0.0.1:8080"), "127.0.0.1:3000", false);
            check(&admission, Some("null"), "127.0.0.1:3000", false);
        }
    }

    #[test]
    fn without_a_secret_a_foreign_name_that_points_here_does_not_help() {
        check(&Admission::default(), Some("http://evil.example:3000"), "evil.example:3000", false);
        check(&Admission::default(), None, "evil.example:3000", false);
        check(&Admission::default(), Some("http://127.0.0.1.evil.example"), "127.0.0.1:3000", false);
    }

    #[test]
    fn the_public_origin_is_allowed_with_any_host_header() {
        let admission = with_secret(Some("https://Relay.example:443/"));
        for host in ["relay.example", "127.0.0.1:3000", "inner:3000"] {
            check(&admission, Some("https://relay.example"), host, true);
        }
        check(&admission, Some("http://relay.example"), "127.0.0.1:3000", false);
        check(&admission, Some("https://relay.example:8443"), "127.0.0.1:3000", false);
    }

    #[test]
    fn a_public_url_is_an_address_without_a_path() {
        let read = |text: &str| text.parse::<PublicUrl>().map(|url| url.as_str().to_owned());
        assert_eq!(read("https://words.example:8443/").as_deref(), Ok("https://words.example:8443"));
        assert_eq!(read("https://wörter.example").as_deref(), Ok("https://xn--wrter-jua.example"));
        for wrong in [
            "words.example",
            "words.example:443",
            "wss://words.example",
            "https://",
            "https://words.example/words",
            "https://words.example/?a",
            "https://words.example/#secret",
            "https://me:word@words.example",
        ] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn proxied_requests_are_refused_without_a_secret() {
        let answer = |admission: &Admission, version, path: &str, headers: &[(&str, &str)]| {
            let mut request = Request::get(path).version(version).header("host", "127.0.0.1:3000");
            for (name, value) in headers {
                request = request.header(*name, *value);
            }
            admission.check(&request.body(()).unwrap(), Caller::OwnUser).map_err(|error| error.code())
        };
        let refused = Err("behind_proxy");
        let open = on_loopback();
        for (name, value) in [
            ("forwarded", "for=192.0.2.1"),
            ("x-forwarded-for", "127.0.0.1"),
            ("x-forwarded-proto", "https"),
            ("x-forwarded-host", "words.example"),
            ("x-forwarded-port", "443"),
            ("x-real-ip", "192.0.2.1"),
            ("via", "1.1 proxy"),
            ("cf-connecting-ip", "192.0.2.1"),
            ("wordraft-host", "words.example"),
        ] {
            for path in ["/", "/r/lobby", "/ws/lobby", "/api/v1/rooms/lobby/cluster", "/metrics"] {
                assert_eq!(answer(&open, Version::HTTP_11, path, &[(name, value)]), refused, "{name} {path}");
            }
            assert_eq!(answer(&with_secret(None), Version::HTTP_11, "/", &[(name, value)]), Ok(()));
            assert_eq!(answer(&open, Version::HTTP_11, "/livez", &[(name, value)]), Ok(()));
        }
        assert_eq!(answer(&open, Version::HTTP_10, "/", &[]), refused);
        assert_eq!(answer(&open, Version::HTTP_10, "/readyz", &[]), Ok(()));
        assert_eq!(answer(&open, Version::HTTP_11, "/", &[]), Ok(()));
        assert_eq!(answer(&open, Version::HTTP_11, "/", &[("wordraft-host", "localhost:3000")]), Ok(()));
        let development = [("x-forwarded-host", "127.0.0.1:8080"), ("x-forwarded-proto", "http")];
        assert_eq!(answer(&open, Version::HTTP_11, "/", &development), Ok(()));
    }
}
