//! Limits how often a message is logged, and keeps the contents of messages between members out of the log.

use super::json::Fields;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::HashMap;
use std::mem;
use std::sync::Arc;
use std::time::Duration;
use tracing::callsite::Identifier;
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::layer::Context;

/// Messages from one place in the code that are logged in a [`PERIOD`].
const LINES_MAX: u32 = 100;

const PERIOD: Duration = Duration::from_secs(60);

/// Drops the `trace` messages of libraries: they contain what is sent, such as tokens, texts and keys.
pub struct NoContents;

impl<S: Subscriber> Layer<S> for NoContents {
    fn enabled(&self, metadata: &Metadata<'_>, _: Context<'_, S>) -> bool {
        let crate_name = metadata.target().split("::").next();
        *metadata.level() < Level::TRACE
            || matches!(crate_name, Some("relay" | "wordraft" | "wordraft_relay" | "wordraft_server"))
    }
}

/// Logs up to [`LINES_MAX`] messages from one place in the code per [`PERIOD`], and counts the rest. `debug` and `trace` are not limited.
#[derive(Clone, Default)]
pub struct RateLimit(Arc<Mutex<HashMap<Identifier, Logged>>>);

#[derive(Default)]
struct Logged {
    lines: u32,
    left_out: u64,
    /// The first message that was left out, as an example.
    like: String,
}

impl<S: Subscriber> Layer<S> for RateLimit {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        *event.metadata().level() > Level::INFO || self.takes(event)
    }
}

impl RateLimit {
    fn takes(&self, event: &Event<'_>) -> bool {
        let mut logged = self.0.lock();
        let logged = logged.entry(event.metadata().callsite()).or_default();
        if logged.lines < LINES_MAX {
            logged.lines += 1;
            return true;
        }
        if logged.left_out == 0 {
            let message = Fields::of(event).0.remove("message");
            logged.like = message.as_ref().and_then(Value::as_str).unwrap_or_default().to_owned();
        }
        logged.left_out += 1;
        false
    }

    /// Reports after each [`PERIOD`] how many messages were left out.
    pub async fn report_suppressed(self) {
        loop {
            tokio::time::sleep(PERIOD).await;
            for Logged { left_out, like, .. } in self.reset() {
                tracing::warn!(left_out, like, "repeated log messages were suppressed");
            }
        }
    }

    fn reset(&self) -> Vec<Logged> {
        let logged = mem::take(&mut *self.0.lock());
        logged.into_values().filter(|logged| logged.left_out > 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering};
    use tracing_subscriber::layer::SubscriberExt as _;

    #[derive(Clone, Default)]
    struct Written(Arc<AtomicU32>);

    impl<S: Subscriber> Layer<S> for Written {
        fn on_event(&self, _: &Event<'_>, _: Context<'_, S>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn repeated_messages_are_counted_and_others_still_logged() {
        let rate_limit = RateLimit::default();
        let written = Written::default();
        let subscriber = tracing_subscriber::registry().with(rate_limit.clone()).with(written.clone());
        let count = || written.0.swap(0, Ordering::Relaxed);
        tracing::subscriber::with_default(subscriber, || {
            let refuse = || (0..LINES_MAX + 50).for_each(|number| tracing::info!(number, "refused"));
            refuse();
            assert_eq!(count(), LINES_MAX);
            tracing::warn!("something else");
            assert_eq!(count(), 1);
            (0..LINES_MAX + 50).for_each(|number| tracing::debug!(number, "in detail"));
            assert_eq!(count(), LINES_MAX + 50);

            let left_out = rate_limit.reset();
            assert_eq!(
                left_out.iter().map(|logged| (logged.left_out, logged.like.as_str())).collect::<Vec<_>>(),
                [(50, "refused")]
            );
            refuse();
            assert_eq!(count(), LINES_MAX);
        });
    }
}
