//! wordraft's keys as clients of memcached see them.

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

pub struct Memcached {
    address: String,
    /// None until the first request, and after one that failed or was given up.
    stream: Option<BufReader<TcpStream>>,
}

/// Another client of the same server, with a connection of its own.
impl Clone for Memcached {
    fn clone(&self) -> Memcached {
        Memcached::new(&self.address)
    }
}

impl Memcached {
    pub fn new(address: &str) -> Memcached {
        Memcached { address: address.to_owned(), stream: None }
    }

    pub async fn put(&mut self, key: &str, value: Bytes) -> Result<()> {
        let mut command = format!("set {key} 0 0 {}\r\n", value.len()).into_bytes();
        command.extend_from_slice(&value);
        command.extend_from_slice(b"\r\n");
        let (stream, line) = self.ask(&command).await?;
        ensure!(line == "STORED", "{line}");
        self.stream = Some(stream);
        Ok(())
    }

    pub async fn delete(&mut self, key: &str) -> Result<()> {
        let (stream, line) = self.ask(format!("delete {key}\r\n").as_bytes()).await?;
        ensure!(line == "DELETED", "{line}");
        self.stream = Some(stream);
        Ok(())
    }

    pub async fn get(&mut self, key: &str) -> Result<Option<Bytes>> {
        let (mut stream, line) = self.ask(format!("get {key}\r\n").as_bytes()).await?;
        let value = match line.split(' ').collect::<Vec<_>>()[..] {
            ["END"] => None,
            ["VALUE", _, _, bytes] => {
                let bytes: usize = bytes.parse()?;
                let mut value = vec![0; bytes + "\r\nEND\r\n".len()];
                stream.read_exact(&mut value).await?;
                value.truncate(bytes);
                Some(value.into())
            }
            _ => bail!("{line}"),
        };
        self.stream = Some(stream);
        Ok(value)
    }

    async fn ask(&mut self, command: &[u8]) -> Result<(BufReader<TcpStream>, String)> {
        let mut stream = match self.stream.take() {
            Some(stream) => stream,
            None => {
                let stream = TcpStream::connect(&self.address).await.context("no connection")?;
                stream.set_nodelay(true)?;
                BufReader::new(stream)
            }
        };
        stream.get_mut().write_all(command).await?;
        let mut line = String::new();
        stream.read_line(&mut line).await?;
        Ok((stream, line.trim_end().to_owned()))
    }
}
