//! The registry of open uploads: starts, resumes and expires them.

use super::spool::{self, Recovered, Spool};
use super::upload::{File, Upload, is_retryable, spool_error};
use crate::api::AddedFile;
use crate::http::documents::AddParameters;
use crate::http::error::{ApiError, ApiResult};
use crate::quotas;
use base::ids::{Hash, RoomName};
use base::limits;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

const LOG: &str = "relay::http::uploads::open";

/// All uploads to one server. They are on disk, and can resume after a restart.
#[derive(Clone, Debug)]
pub struct OpenUploads {
    folder: Arc<Path>,
    room: RoomName,
    all: Arc<Mutex<HashMap<PathBuf, Arc<Upload>>>>,
}

/// The work of storing an uploaded file in the cluster.
pub trait Storing: Future<Output = ApiResult<AddedFile>> + Send + 'static {}

impl<F: Future<Output = ApiResult<AddedFile>> + Send + 'static> Storing for F {}

impl OpenUploads {
    /// Uploads left by an earlier process are deleted after a while, unless they are resumed.
    pub fn open(folder: PathBuf, room: RoomName) -> OpenUploads {
        let left = spool::all(&folder);
        let uploads = OpenUploads { folder: folder.into(), room, all: Arc::default() };
        if !left.is_empty() {
            let uploads = uploads.clone();
            tokio::spawn(async move {
                sleep(spool::RECEIPT_RETENTION).await;
                for path in &left {
                    if find(path.clone()).await.is_none_or(|found| found.stored.is_some()) {
                        uploads.forget(path, Upload::is_orphaned);
                    }
                }
                sleep(spool::RETENTION - spool::RECEIPT_RETENTION).await;
                left.iter().for_each(|path| uploads.forget(path, Upload::is_orphaned));
            });
        }
        uploads
    }

    /// The same uploads, with names that are looked up in `room`.
    pub(super) fn of(&self, room: RoomName) -> OpenUploads {
        OpenUploads { room, ..self.clone() }
    }

    /// Hashes the name, which is untrusted, together with the room.
    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(Hash::of(format!("{} {name}", self.room).as_bytes()).to_string())
    }

    pub(super) fn is_open(&self, name: &str) -> bool {
        self.all.lock().get(&self.path(name)).is_some_and(|upload| upload.is_open())
    }

    /// The durable length of an upload.
    pub async fn received(&self, name: &str) -> ApiResult<u64> {
        let path = self.path(name);
        let open = self.all.lock().get(&path).cloned();
        match open {
            Some(upload) => upload.received().await,
            None => find(path).await.map(|found| found.spool.written()).ok_or_else(unknown),
        }
    }

    /// Starts an upload, replacing any with the same name. `store` consumes the file as it arrives.
    pub fn begin<F: Storing>(
        &self,
        name: &str,
        parameters: AddParameters,
        store: impl FnOnce(AddParameters, File) -> F,
    ) -> ApiResult<Arc<Upload>> {
        let (path, mut all) = (self.path(name), self.all.lock());
        check_number(&all, &path)?;
        if let Some(before) = all.get(&path) {
            before.preempt();
        }
        remove(&mut all, &path);
        let spool = Spool::begin(&path, &parameters).map_err(spool_error)?;
        let upload = Upload::new(spool, parameters, None);
        self.store(&path, &upload, store)?;
        all.insert(path, upload.clone());
        Ok(upload)
    }

    /// Continues an upload. If a restart or a transient error interrupted it, `store` gets the file from the start.
    pub async fn resume<F: Storing>(
        &self,
        name: &str,
        store: impl FnOnce(AddParameters, File) -> F,
    ) -> ApiResult<Arc<Upload>> {
        let path = self.path(name);
        let is_known = self.all.lock().contains_key(&path);
        let found = if is_known { None } else { find(path.clone()).await };
        let mut all = self.all.lock();
        let upload = match all.get(&path) {
            Some(upload) => upload.clone(),
            None => {
                check_number(&all, &path)?;
                let Recovered { spool, parameters, stored } = found.ok_or_else(unknown)?;
                let upload = Upload::new(spool, parameters, stored);
                all.insert(path.clone(), upload.clone());
                upload
            }
        };
        if upload.is_interrupted() {
            self.store(&path, &upload, store)?;
        }
        Ok(upload)
    }

    fn store<F: Storing>(
        &self,
        path: &Path,
        upload: &Arc<Upload>,
        store: impl FnOnce(AddParameters, File) -> F,
    ) -> ApiResult<()> {
        let (file, result) = upload.start_reading(path)?;
        let stored = store(upload.parameters.clone(), file);
        let (uploads, path, upload) = (self.clone(), path.to_owned(), Arc::downgrade(upload));
        tokio::spawn(async move {
            let stored = stored.await;
            result.send_replace(Some(stored.clone()));
            let is_finished = !is_retryable(&stored);
            if let Some(upload) = upload.upgrade().filter(|_| is_finished) {
                let finished = upload.on_disk(move |spool| spool.finish(stored.as_ref().ok()));
                if let Err(error) = finished.await {
                    tracing::warn!(target: LOG, ?error, "cannot clean up after an upload");
                }
            }
            // Keeps the upload for a client that missed the last response, or wants to resume.
            sleep(spool::RECEIPT_RETENTION).await;
            if is_finished
                && let Some(upload) = uploads.all.lock().get(&path)
                && upload.is_stored_by(&result)
            {
                drop(spool::remove(&path));
            }
            sleep(spool::RETENTION - spool::RECEIPT_RETENTION).await;
            uploads.forget(&path, |upload| upload.is_stored_by(&result));
        });
        Ok(())
    }

    /// Deletes an upload, unless it has been resumed.
    fn forget(&self, path: &Path, is_over: impl FnOnce(&Upload) -> bool) {
        let mut all = self.all.lock();
        if all.get(path).is_none_or(|upload| is_over(upload)) {
            remove(&mut all, path);
        }
    }
}

async fn find(path: PathBuf) -> Option<Recovered> {
    spawn_blocking(move || Spool::find(&path)).await.ok().flatten()
}

/// Closes the files in the background: freeing their space is slow, and the caller holds the lock.
fn remove(all: &mut HashMap<PathBuf, Arc<Upload>>, path: &Path) {
    let gone = (all.remove(path), spool::remove(path));
    spawn_blocking(move || drop(gone));
}

/// Enforces the limit on open uploads.
fn check_number(all: &HashMap<PathBuf, Arc<Upload>>, path: &Path) -> ApiResult<()> {
    let is_open = |upload: &&Arc<Upload>| upload.is_open();
    if all.contains_key(path) || all.values().filter(is_open).count() < limits::UPLOADS_MAX {
        return Ok(());
    }
    quotas::UPLOADS.record("uploads");
    Err(ApiError::busy("too many uploads are open").hint("finish some of them, or wait"))
}

fn unknown() -> ApiError {
    ApiError::not_found("this upload is unknown or has expired").hint("send it again from its first byte")
}
