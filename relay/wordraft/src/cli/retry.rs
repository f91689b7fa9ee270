//! Retries requests while the relay restarts, or while its cluster has no leader.

use super::failure::{Failure, Kind};
use indicatif::ProgressBar;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Long enough for an upgrade, or for an operator to notice.
pub const RETRY_TIME_MAX: Duration = Duration::from_secs(5 * 60);

const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Repeats an idempotent request until it succeeds or fails for good. A relay that has never answered (`is_known` is false) is not
/// waited for: its address is probably wrong.
pub async fn retry_while_unavailable<T>(
    time_max: Duration,
    is_known: bool,
    bar: &ProgressBar,
    mut ask: impl AsyncFnMut() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let mut since = None;
    loop {
        let failure = match ask().await {
            Err(failure) if failure.is_temporary() => failure,
            answer => {
                bar.set_message("");
                return answer;
            }
        };
        let is_first = since.is_none();
        let is_busy = failure.api_code() == Some("busy");
        if is_first && !is_known && failure.kind() == Kind::Unavailable && !failure.is_cut() && !is_busy {
            return Err(failure);
        }
        if since.get_or_insert_with(Instant::now).elapsed() >= time_max {
            return Err(failure.after(time_max.as_secs() / 60));
        }
        let message = match failure.api_code() {
            None => "waiting for the relay to return",
            Some(_) => "waiting for the cluster to be ready",
        };
        bar.set_message(message);
        if is_first && bar.is_hidden() {
            tracing::warn!("{message}");
        }
        sleep(RETRY_DELAY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the outcome and the number of attempts.
    async fn ask(is_known: bool, answers: &[Result<u8, Kind>]) -> (Result<u8, Kind>, usize) {
        let (mut asked, bar) = (0, ProgressBar::hidden());
        let next = async || {
            asked += 1;
            answers[asked - 1].map_err(|kind| Failure::new(kind, "no"))
        };
        let answer = retry_while_unavailable(Duration::from_millis(1), is_known, &bar, next).await;
        (answer.map_err(|failure| failure.kind()), asked)
    }

    #[tokio::test]
    async fn a_first_request_that_finds_the_node_busy_is_repeated() {
        let mut answers = [Err(Failure::new(Kind::Unavailable, "no").code("busy")), Ok(1)].into_iter();
        let next = async || answers.next().unwrap();
        let answer = retry_while_unavailable(RETRY_TIME_MAX, false, &ProgressBar::hidden(), next).await;
        assert_eq!(answer.ok(), Some(1));
    }

    #[tokio::test]
    async fn a_relay_that_was_there_is_waited_for_and_no_longer_than_it_makes_sense() {
        let away = Err(Kind::Unavailable);
        assert_eq!(ask(true, &[away, Ok(1)]).await, (Ok(1), 2));
        assert_eq!(ask(true, &[away, away]).await, (away, 2), "the exit code says that it is away");
        assert_eq!(ask(false, &[away]).await, (away, 1), "nobody was ever there");
        assert_eq!(
            ask(false, &[Err(Kind::TimedOut), Ok(1)]).await,
            (Ok(1), 2),
            "the connection was interrupted"
        );
        assert_eq!(ask(true, &[Err(Kind::NotAllowed)]).await, (Err(Kind::NotAllowed), 1));
    }
}
