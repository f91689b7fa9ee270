//! Key-value clients. Each kind of server is used through its fastest interface, both with connections that
//! stay open, on the same runtime.

pub mod grpc;
mod http;
mod memcached;

use anyhow::Result;
use bytes::Bytes;
use grpc::Grpc;
use http::Http;
use memcached::Memcached;

#[derive(Clone)]
pub enum Client {
    Wordraft(Http),
    Memcached(Memcached),
    Etcd(Grpc),
}

impl Client {
    /// `keys`: the URL that keys are below.
    pub fn wordraft(keys: &str, token: Option<&str>) -> Client {
        Client::Wordraft(Http::new(keys, token))
    }

    pub fn memcached(address: &str) -> Client {
        Client::Memcached(Memcached::new(address))
    }

    pub fn etcd(address: &str) -> Client {
        Client::Etcd(Grpc::new(address))
    }

    /// `Ok` when the cluster has acknowledged it. An error says nothing about whether it is stored.
    pub async fn put(&mut self, key: &str, value: Bytes) -> Result<()> {
        match self {
            Client::Wordraft(http) => http.put(key, value).await,
            Client::Memcached(memcached) => memcached.put(key, value).await,
            Client::Etcd(grpc) => grpc.put(key, value).await,
        }
    }

    /// The key has to exist.
    pub async fn delete(&mut self, key: &str) -> Result<()> {
        match self {
            Client::Wordraft(http) => http.delete(key).await,
            Client::Memcached(memcached) => memcached.delete(key).await,
            Client::Etcd(grpc) => grpc.delete(key).await,
        }
    }

    /// A linearizable read.
    pub async fn get(&mut self, key: &str) -> Result<Option<Bytes>> {
        match self {
            Client::Wordraft(http) => http.get(key).await,
            Client::Memcached(memcached) => memcached.get(key).await,
            Client::Etcd(grpc) => grpc.get(key).await,
        }
    }
}
