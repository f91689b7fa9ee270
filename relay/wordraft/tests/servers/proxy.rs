//! nginx and Caddy as the manual sets them up, on free ports of this machine.

use crate::place::{NAME, Place};
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use testkit::wait::TIMEOUT;
use testkit::{Process, until};

/// How long nginx waits for a server that says nothing. By itself it is a minute.
pub const SILENCE_SECONDS: u64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Nginx,
    /// With nothing but `proxy_pass`.
    BareNginx,
    Caddy,
}

/// The name that the server behind it is asked by.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Host {
    Kept,
    Replaced,
}

pub struct Proxy {
    pub place: Place,
    _process: Process,
}

impl Place {
    /// Starts the proxy there, in front of `server`.
    pub async fn open(self, kind: Kind, host: Host, server: SocketAddr) -> Proxy {
        let command = match kind {
            Kind::Nginx | Kind::BareNginx => self.nginx(kind, host, server),
            Kind::Caddy => self.caddy(host, server),
        };
        let mut process = Process::start(&format!("{kind:?}"), command);
        let address = SocketAddr::from(([127, 0, 0, 1], self.port));
        until("a proxy that listens", TIMEOUT, async || {
            assert_eq!(process.ended(), None, "Debian has them in the packages nginx and caddy");
            tokio::net::TcpStream::connect(address).await.map(drop)
        })
        .await;
        Proxy { place: self, _process: process }
    }

    fn nginx(&self, kind: Kind, host: Host, server: SocketAddr) -> Command {
        let (port, here) = (self.port, self.directory.path().display());
        let mut site = match kind {
            Kind::BareNginx => format!(
                "server {{ listen 443 ssl; ssl_certificate /etc/ssl/{NAME}.crt; ssl_certificate_key /etc/ssl/{NAME}.key;
                 location / {{ proxy_pass http://127.0.0.1:3000; }} }}"
            ),
            _ => manual("nginx.conf"),
        };
        replace(&mut site, "listen 443", &format!("listen 127.0.0.1:{port}"));
        replace(&mut site, "/etc/ssl", &here.to_string());
        if host == Host::Kept {
            replace(&mut site, "proxy_pass", "proxy_set_header Host $http_host; proxy_pass");
        }
        replace(&mut site, "127.0.0.1:3000", &server.to_string());
        let paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|name| format!("{name}_temp_path {here}/{name};"))
            .concat();
        let whole = format!(
            "daemon off; master_process off; pid {here}/pid; error_log stderr; events {{}}
             http {{ access_log off; {paths} proxy_read_timeout {SILENCE_SECONDS}s; {site} }}"
        );
        std::fs::write(self.file("nginx.conf"), whole).unwrap();
        let mut command = Command::new("nginx");
        command
            .arg("-p")
            .arg(self.directory.path())
            .args(["-e", "stderr", "-c"])
            .arg(self.file("nginx.conf"));
        command
    }

    fn caddy(&self, host: Host, server: SocketAddr) -> Command {
        let (port, here) = (self.port, self.directory.path().display());
        let mut site = manual("Caddyfile");
        let certificate = format!("tls {here}/{NAME}.crt {here}/{NAME}.key");
        // Members come by the address, pages by the name.
        replace(
            &mut site,
            &format!("\n{NAME} {{"),
            &format!("\n{NAME}:{port}, 127.0.0.1:{port} {{\n\tbind 127.0.0.1\n\t{certificate}"),
        );
        if host == Host::Replaced {
            replace(
                &mut site,
                "127.0.0.1:3000",
                "127.0.0.1:3000 {\n\t\theader_up Host {upstream_hostport}\n\t}",
            );
        }
        replace(&mut site, "127.0.0.1:3000", &server.to_string());
        let whole =
            format!("{{\n\tadmin off\n\tauto_https disable_redirects\n\tskip_install_trust\n}}\n{site}");
        std::fs::write(self.file("Caddyfile"), whole).unwrap();
        let mut command = Command::new("caddy");
        command.args(["run", "--adapter", "caddyfile", "--config"]).arg(self.file("Caddyfile"));
        command.env("HOME", self.directory.path());
        command.env("XDG_DATA_HOME", self.directory.path()).env("XDG_CONFIG_HOME", self.directory.path());
        command
    }
}

/// A file that the manual names.
fn manual(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../packaging").join(name);
    std::fs::read_to_string(path).unwrap()
}

#[track_caller]
fn replace(text: &mut String, from: &str, to: &str) {
    assert!(text.contains(from), "there is no {from:?} in:\n{text}");
    *text = text.replace(from, to);
}
