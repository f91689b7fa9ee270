//! Hands a link to a browser without putting it on a command line, which other users of the computer can list.

use crate::http::origin::{Admission, Audience};
use crate::listener::{Routes, Server};
use axum::Router;
use axum::http::StatusCode;
use axum::response::Redirect;
use axum::routing::get;
use data_encoding::HEXLOWER;
use parking_lot::Mutex;
use relay::{os, system_user};
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use url::Url;

const CODE_BYTES: usize = 16;

/// An address on loopback that redirects once, and only this system user. It stops working when this value is dropped.
#[derive(Debug)]
pub struct OneTimeLink {
    pub url: String,
    opened: oneshot::Receiver<()>,
    server: Server,
}

impl OneTimeLink {
    pub async fn to(target: &str) -> io::Result<OneTimeLink> {
        // A header may have only ASCII, and a secret has any letters.
        let target = Url::parse(target).map_err(io::Error::other)?;
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let path = format!("/{}", HEXLOWER.encode(&os::random_bytes::<CODE_BYTES>()));
        let url = format!("http://{}{path}", listener.local_addr()?);

        let (report, opened) = oneshot::channel();
        let unused = Arc::new(Mutex::new(Some(report)));
        let redirect = async move || {
            let Some(report) = unused.lock().take() else { return Err(StatusCode::GONE) };
            let _nothing_waits = report.send(());
            Ok(Redirect::to(target.as_str()))
        };

        let audience = if system_user::is_recognised().await { Audience::OwnUser } else { Audience::Anyone };
        let admission = Arc::new(Admission { audience, ..Admission::default() });
        let router = Router::new().route(&path, get(redirect));
        let server = Server::start(listener, Routes { admission, router, tls: None });
        Ok(OneTimeLink { url, opened, server })
    }

    /// Returns once a browser has received the redirect.
    pub async fn until_opened(self) {
        let _the_server_has_stopped = self.opened.await;
        self.server.drain().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::http::header::LOCATION;

    #[tokio::test]
    async fn only_the_first_request_with_the_code_learns_the_link() {
        // Another test of this process may have installed the provider.
        let _installed = (*relay::tls::provider()).clone().install_default();
        let browser = reqwest::Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());
        let browser = browser.build().unwrap();
        let link = OneTimeLink::to("http://127.0.0.1:1/r/lobby#sésame").await.unwrap();

        let guess = browser.get(format!("{}0", link.url)).send().await.unwrap();
        assert_eq!(guess.status(), StatusCode::NOT_FOUND);
        let first = browser.get(&link.url).send().await.unwrap();
        assert_eq!(first.headers()[LOCATION], "http://127.0.0.1:1/r/lobby#s%C3%A9same");
        let second = browser.get(&link.url).send().await.unwrap();
        assert_eq!(second.status(), StatusCode::GONE);
        link.until_opened().await;
    }
}
