//! Deletes the texts of an archive whose upload failed half-way: the next attempt would store them a second time.

use super::client::Client;
use super::failure::Kind;
use server::http::IdempotencyKey;
use server::service::SMALL_TEXTS_AT_ONCE;

/// Routes that store texts. Each derives its own document ids from an idempotency key.
const ROUTES: [&str; 2] = ["documents", "uploads"];

/// Deletes all documents that were stored under an idempotency key.
pub async fn rollback(client: &Client, key: &str) {
    let Ok(key) = IdempotencyKey::new("the key of a text", key) else { return };
    for route in ROUTES {
        let mut missing = 0;
        for (number, document) in (0..).map_while(|number| Some((number, key.document(route, number)?))) {
            match client.delete(&format!("documents/{document}")).await {
                Ok(()) => missing = 0,
                // Texts after the first are stored concurrently, so their numbers can have gaps.
                Err(failure) if failure.kind() == Kind::NotFound => {
                    missing += 1;
                    if number == 0 || missing == SMALL_TEXTS_AT_ONCE {
                        break;
                    }
                }
                // A link that cannot delete texts cannot have stored any.
                Err(failure) if failure.kind() == Kind::NotAllowed => break,
                Err(failure) => {
                    tracing::warn!("incomplete parts of a text may still be stored: {failure}");
                    return;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::Router;
    use axum::extract::Path;
    use axum::http::StatusCode;
    use axum::routing::delete;
    use parking_lot::Mutex;
    use std::collections::BTreeSet;
    use std::sync::Arc;

    #[tokio::test]
    async fn all_that_was_stored_under_a_key_goes_and_nothing_else() {
        let id = |key: &str, number| {
            let key = IdempotencyKey::new("a key", key).unwrap();
            key.document("uploads", number).unwrap().to_string()
        };
        let stored = BTreeSet::from([id("a", 0), id("a", 1), id("a", 9), id("b", 0)]);
        let stored = Arc::new(Mutex::new(stored));
        let relay = stored.clone();
        let remove = delete(async move |Path(id): Path<String>| match relay.lock().remove(&id) {
            true => StatusCode::NO_CONTENT,
            false => StatusCode::NOT_FOUND,
        });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let link = format!("http://{}", listener.local_addr().unwrap()).parse().unwrap();
        let routes = Router::new().route("/api/v1/rooms/lobby/documents/{id}", remove);
        tokio::spawn(async move { axum::serve(listener, routes).await });
        rollback(&Client::new(link).unwrap(), "a").await;
        assert_eq!(*stored.lock(), BTreeSet::from([id("b", 0)]));
    }
}
