//! Web Locks, which the tabs and workers of one origin share.

use base::time::Duration;
use futures_channel::oneshot;
use futures_util::future::{Either, select};
use js_sys::{Array, Object, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::AbortSignal;

#[wasm_bindgen]
extern "C" {
    // web-sys keeps its `LockManager` behind a flag for unstable interfaces.
    #[wasm_bindgen(js_namespace = ["navigator", "locks"], js_name = request, catch)]
    fn lock_request(name: &str, options: &JsValue, callback: &JsValue) -> Result<Promise, JsValue>;

    #[wasm_bindgen(js_namespace = ["navigator", "locks"], js_name = query, catch)]
    fn lock_query() -> Result<Promise, JsValue>;
}

/// A Web Lock, released when this is dropped or the worker ends in whatever way.
#[derive(Debug)]
pub struct Lock {
    release: js_sys::Function,
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _cannot_fail = self.release.call0(&JsValue::NULL);
    }
}

/// What to do while another has the lock.
#[derive(Clone, Copy)]
pub enum Wait {
    Never,
    For(Duration),
    Forever,
    /// Takes it from its holder, who is not told.
    Steal,
}

/// Takes a lock. `None` if it was not released in time. Fails outside secure contexts.
pub async fn lock(name: &str, wait: Wait) -> Result<Option<Lock>, JsValue> {
    let options = Object::new();
    match wait {
        Wait::Forever => true,
        Wait::Steal => Reflect::set(&options, &"steal".into(), &JsValue::TRUE)?,
        Wait::Never => Reflect::set(&options, &"ifAvailable".into(), &JsValue::TRUE)?,
        Wait::For(wait) => {
            let signal = AbortSignal::timeout_with_u32(u32::try_from(wait.as_millis()).unwrap_or(u32::MAX));
            Reflect::set(&options, &"signal".into(), &signal)?
        }
    };
    let (sender, receiver) = oneshot::channel();
    let callback = Closure::once(move |granted: JsValue| -> JsValue {
        if granted.is_null() {
            return JsValue::UNDEFINED;
        }
        let mut sender = Some(sender);
        // The browser holds the lock until this promise is resolved.
        Promise::new(&mut |release, _| {
            let _nobody_waits = sender.take().map(|sender| sender.send(Lock { release }));
        })
        .into()
    });
    let ended = JsFuture::from(lock_request(name, &options, callback.as_ref())?);
    // The request stays pending while the lock is held, so it ends first only if the lock was refused.
    let granted = select(receiver, ended).await;
    drop(callback);
    Ok(match granted {
        Either::Left((lock, _)) => lock.ok(),
        Either::Right(_) => None,
    })
}

/// The names of the origin's locks.
pub struct Locks {
    pub held: Vec<String>,
    pub awaited: Vec<String>,
}

pub async fn all() -> Result<Locks, JsValue> {
    let state = JsFuture::from(lock_query()?).await?;
    let names = |list: &str| {
        let locks = Array::from(&Reflect::get(&state, &list.into())?);
        let names = locks.iter().filter_map(|lock| Reflect::get(&lock, &"name".into()).ok()?.as_string());
        Ok::<_, JsValue>(names.collect())
    };
    Ok(Locks { held: names("held")?, awaited: names("pending")? })
}
