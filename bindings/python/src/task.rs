//! A future that Python drives. Python waits and starts threads itself, and no Python code runs below a Rust frame. So Ctrl-C, gevent
//! and the end of the interpreter work as they do for pure Python.

use base::time::Duration;
use bindings::Error;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use futures_util::task::{ArcWake, waker};
use pyo3::IntoPyObjectExt as _;
use pyo3::prelude::*;
use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Waker};

/// What a task waits for.
#[derive(Default)]
pub struct Needs {
    /// The arguments of `Http.step` for each step to start.
    pub steps: Vec<Py<PyAny>>,
    /// The time left of each timer.
    pub timers: Vec<(Duration, Waker)>,
}

thread_local! {
    /// Those of the task that is being polled.
    pub static NEEDS: RefCell<Needs> = RefCell::default();
}

#[derive(Default)]
struct IsWoken(AtomicBool);

impl ArcWake for IsWoken {
    fn wake_by_ref(is_woken: &Arc<IsWoken>) {
        is_woken.0.store(true, Ordering::Relaxed);
    }
}

#[pyclass(unsendable)]
pub struct Task {
    future: LocalBoxFuture<'static, Result<PyResult<Py<PyAny>>, Error>>,
    is_woken: Arc<IsWoken>,
    timers: Vec<(Duration, Waker)>,
}

impl Task {
    pub fn new<T: for<'py> IntoPyObject<'py>>(
        work: impl Future<Output = Result<T, Error>> + 'static,
    ) -> Task {
        let future = work.map(|result| result.map(|value| Python::attach(|py| value.into_py_any(py))));
        Task { future: future.boxed_local(), is_woken: Arc::default(), timers: Vec::new() }
    }
}

#[pymethods]
impl Task {
    /// Returns `done` with the value, `failed` with the error's fields, or `waiting` with the steps to start and the seconds until
    /// the next timer. Call it again after any of them.
    fn poll(&mut self, py: Python<'_>) -> PyResult<(&'static str, Py<PyAny>)> {
        let (waker, mut steps) = (waker(self.is_woken.clone()), Vec::new());
        // Those that are not due yet register again.
        self.timers.drain(..).for_each(|(_, waker)| waker.wake());
        loop {
            self.is_woken.0.store(false, Ordering::Relaxed);
            let polled = self.future.poll_unpin(&mut Context::from_waker(&waker));
            let needs = NEEDS.take();
            steps.extend(needs.steps);
            self.timers.extend(needs.timers);
            match polled {
                Poll::Ready(Ok(value)) => return Ok(("done", value?)),
                Poll::Ready(Err(error)) => {
                    return Ok(("failed", (error.code, error.message, error.hint).into_py_any(py)?));
                }
                Poll::Pending if self.is_woken.0.load(Ordering::Relaxed) => {}
                Poll::Pending => {
                    let time = self.timers.iter().map(|(time, _)| *time).min().unwrap_or(Duration::MAX);
                    return Ok(("waiting", (steps, time.as_secs_f64()).into_py_any(py)?));
                }
            }
        }
    }
}
