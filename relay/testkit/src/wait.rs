//! Polls for a condition, so that tests need no fixed sleeps.

use std::fmt::Debug;
use std::time::{Duration, Instant};

/// Long enough for a busy two-core machine.
pub const TIMEOUT: Duration = Duration::from_secs(30);

/// Each question costs the test and its servers time, so the interval grows to a tenth of the wait so far, within these bounds.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(25);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(100);

/// Asks until the answer is `Ok`, and returns what is in it. Gives up after `patience` and says what was wrong last.
///
/// ```
/// # tokio::runtime::Runtime::new().unwrap().block_on(async {
/// let mut asked = 0;
/// let answer = testkit::until("three", testkit::wait::TIMEOUT, async || {
///     asked += 1;
///     if asked == 3 { Ok(asked) } else { Err(format!("only {asked}")) }
/// });
/// assert_eq!(answer.await, 3);
/// # });
/// ```
pub async fn until<T, E: Debug>(
    what: &str,
    time_max: Duration,
    mut ask: impl AsyncFnMut() -> Result<T, E>,
) -> T {
    let deadline = Instant::now() + time_max;
    let mut last = "no answer at all".to_owned();
    while let Some(left) = deadline.checked_duration_since(Instant::now()) {
        match tokio::time::timeout(left, ask()).await {
            Ok(Ok(value)) => return value,
            Ok(Err(wrong)) => last = format!("{wrong:?}"),
            Err(_) => break,
        }
        tokio::time::sleep((time_max.saturating_sub(left) / 10).clamp(POLL_INTERVAL_MIN, POLL_INTERVAL_MAX))
            .await;
    }
    panic!("waited {time_max:?} in vain for {what}; last: {last}");
}
