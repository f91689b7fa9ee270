//! Streams a room's texts and fields as a [zip archive](texts::room_archive).

use super::{ServiceResult, request_error};
use crate::driver::NodeHandle;
use bytes::Bytes;
use futures_util::{Stream, stream};
use node::api::ErrorCode;
use std::io::{self, BufWriter, Write};
use stored::Archive;
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc};

/// Each download takes a thread.
static DOWNLOADS: Semaphore = Semaphore::const_new(16);

impl NodeHandle {
    /// The stream ends with an error if a read fails. With `skips_lost`, texts with lost parts are left out instead.
    pub async fn archive(self, skips_lost: bool) -> ServiceResult<impl Stream<Item = io::Result<Bytes>>> {
        let busy = |_| {
            request_error(ErrorCode::Busy, "too many rooms are being downloaded", "try again in a moment")
        };
        let permit = DOWNLOADS.try_acquire().map_err(busy)?;
        let events = self.events();
        let archive = Archive::read(&self, &*self.catalogue().await?).await?;
        let node = self.keeping(events, archive.blocks());
        let ((out, mut pieces), runtime) = (mpsc::channel(1), Handle::current());
        tokio::task::spawn_blocking(move || {
            let body = BufWriter::with_capacity(1 << 16, Pipe(&out));
            if let Err(error) =
                archive.write(|block| runtime.block_on(node.read_block(block)), skips_lost, body)
            {
                let _disconnected = out.blocking_send(Err(error));
            }
            drop(permit);
        });
        Ok(stream::poll_fn(move |context| pieces.poll_recv(context)))
    }
}

struct Pipe<'a>(&'a mpsc::Sender<io::Result<Bytes>>);

impl Write for Pipe<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes))).map_err(io::Error::other)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
