//! Pebble, the authority on which clients of Let's Encrypt are tested, on free ports of this machine.

use crate::place::{NAME, Place};
use std::path::PathBuf;
use std::process::Command;
use testkit::wait::TIMEOUT;
use testkit::{Process, reserve_port, until};

/// An authority for which every name leads to this machine.
pub struct Pebble {
    place: Place,
    management_port: u16,
    _processes: [Process; 2],
}

impl Pebble {
    /// It looks for names at `port` in place of 443. Its certificates last for `seconds`.
    pub async fn start(port: u16, seconds: u32) -> Pebble {
        let place = Place::new();
        let [management_port, names_port] = [(); 2].map(|()| reserve_port());
        let settings = serde_json::json!({ "pebble": {
            "listenAddress": format!("127.0.0.1:{}", place.port),
            "managementListenAddress": format!("127.0.0.1:{management_port}"),
            "certificate": place.file(&format!("{NAME}.crt")),
            "privateKey": place.file(&format!("{NAME}.key")),
            "tlsPort": port,
            "certificateValidityPeriod": seconds,
        }});
        std::fs::write(place.file("pebble.json"), settings.to_string()).unwrap();
        std::fs::write(place.file("root.pem"), &place.authority).unwrap();

        let names = format!("127.0.0.1:{names_port}");
        let mut resolver = Command::new("pebble-challtestsrv");
        resolver.args(["-dns01", &names, "-defaultIPv6", "", "-management", "127.0.0.1:0"]);
        resolver.args(["-http01", "", "-https01", "", "-tlsalpn01", ""]);
        let mut authority = Command::new("pebble");
        authority.arg("-config").arg(place.file("pebble.json")).args(["-dnsserver", &names]);
        authority.env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "0");
        let mut processes = [Process::start("names", resolver), Process::start("pebble", authority)];
        for port in [names_port, place.port, management_port] {
            until("an authority that listens", TIMEOUT, async || {
                for process in &mut processes {
                    assert_eq!(process.ended(), None, "Debian has both programs in the package pebble");
                }
                tokio::net::TcpStream::connect(("127.0.0.1", port)).await.map(drop)
            })
            .await;
        }
        Pebble { place, management_port, _processes: processes }
    }

    /// The address that a relay is given.
    pub fn directory(&self) -> String {
        format!("https://127.0.0.1:{}/dir", self.place.port)
    }

    /// Whom the relay has to trust for that.
    pub fn root(&self) -> PathBuf {
        self.place.file("root.pem")
    }

    /// Whom others have to trust for the relay's certificate.
    pub async fn issuer(&self) -> reqwest::Certificate {
        let server = reqwest::Certificate::from_pem(self.place.authority.as_bytes()).unwrap();
        let http = reqwest::Client::builder().tls_certs_only([server]).no_proxy().build().unwrap();
        let url = format!("https://127.0.0.1:{}/roots/0", self.management_port);
        let root = http.get(url).send().await.unwrap().bytes().await.unwrap();
        reqwest::Certificate::from_pem(&root).unwrap()
    }
}
