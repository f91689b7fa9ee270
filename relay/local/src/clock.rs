//! The clock of nodes and of lock holders. On Linux and macOS, `Instant` stands still while the machine is suspended.

use std::time::Duration;

/// The time since an arbitrary origin, including the time that this machine has been suspended.
#[cfg(unix)]
pub fn time_with_sleep() -> Duration {
    use rustix::time::{ClockId, clock_gettime};
    #[cfg(target_os = "linux")]
    let clock = ClockId::Boottime;
    #[cfg(not(target_os = "linux"))]
    let clock = ClockId::Monotonic;
    clock_gettime(clock).try_into().unwrap_or_default()
}

/// The time since an arbitrary origin, including the time that this machine has been suspended.
#[cfg(windows)]
pub fn time_with_sleep() -> Duration {
    static ORIGIN: std::sync::LazyLock<std::time::Instant> =
        std::sync::LazyLock::new(std::time::Instant::now);
    ORIGIN.elapsed()
}
