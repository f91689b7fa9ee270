//! Streams a room's texts and fields as a [zip archive](texts::room_archive).

use super::{ServiceResult, request_error};
use crate::driver::NodeHandle;
use base::limits;
use bytes::Bytes;
use futures_util::{Stream, stream};
use node::api::ErrorCode;
use node::block::BlockRef;
use node::sources::{Sources, is_own_field};
use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};
use tables::{Cell, Sheet};
use texts::room_archive::{self, Entry};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, mpsc};

/// The index and the table are entries, too. The list of missing texts takes the place of one.
const TEXTS_MAX: usize = limits::ARCHIVE_ENTRIES_MAX - 2;

/// Each download takes a thread.
static DOWNLOADS: Semaphore = Semaphore::const_new(16);

impl NodeHandle {
    /// The stream ends with an error if a read fails. With `skips_lost`, texts with lost parts are left out instead.
    pub async fn archive(self, skips_lost: bool) -> ServiceResult<impl Stream<Item = io::Result<Bytes>>> {
        let busy = |_| {
            request_error(ErrorCode::Busy, "too many rooms are being downloaded", "try again in a moment")
        };
        let permit = DOWNLOADS.try_acquire().map_err(busy)?;
        let (mut texts, mut fields) = (self.documents().await?, self.fields().await?);
        // Restored texts get new ids, so earlier versions would count again.
        let replaced = Sources::new(&texts, &fields).replaced();
        texts.retain(|text| text.expires_at.is_none() && !replaced.contains_key(&text.id));
        if texts.len() > TEXTS_MAX {
            let message = format!("an archive has at most {TEXTS_MAX} texts");
            return Err(request_error(ErrorCode::TooLarge, message, "use `wordraft backup`"));
        }
        texts.sort_by_key(|text| text.added_at);
        let ((out, mut pieces), runtime) = (mpsc::channel(1), Handle::current());
        tokio::task::spawn_blocking(move || {
            let index = room_archive::index(
                texts.iter().map(|text| (text.name.clone(), fields.remove(&text.id).unwrap_or_default())),
            );
            let write_text = |at: usize, out: &mut dyn Write| {
                let mut blocks =
                    texts[at].blocks.iter().map(|block| runtime.block_on(self.read_block(*block)));
                blocks.try_for_each(|block| out.write_all(&block.map_err(io::Error::other)?))
            };
            // An entry cannot be taken back once it has begun.
            let is_intact = |at: usize| {
                let is_lost = |block: &BlockRef| {
                    runtime
                        .block_on(self.read_block(*block))
                        .is_err_and(|error| error.code == ErrorCode::NotFound)
                };
                !skips_lost || !texts[at].blocks.iter().any(is_lost)
            };
            let (sizes, body) =
                (texts.iter().map(|text| text.bytes), BufWriter::with_capacity(1 << 16, Pipe(&out)));
            if let Err(error) = table(&index).and_then(|table| {
                room_archive::write_intact(&index, &table, sizes, is_intact, write_text, body)
            }) {
                let _disconnected = out.blocking_send(Err(error));
            }
            drop(permit);
        });
        Ok(stream::poll_fn(move |context| pieces.poll_recv(context)))
    }
}

fn table(index: &[Entry]) -> io::Result<Vec<u8>> {
    let names: BTreeSet<&str> = index
        .iter()
        .flat_map(|entry| entry.fields.keys())
        .map(String::as_str)
        .filter(|name| is_own_field(name))
        .collect();
    let row = |entry: &Entry| {
        let values = [Some(&entry.file)].into_iter().chain(names.iter().map(|name| entry.fields.get(*name)));
        values.map(|value| value.cloned().map_or(Cell::Empty, Cell::Text)).collect()
    };
    let (head, mut table) = (["file"].into_iter().chain(names.iter().copied()).collect(), Vec::new());
    Sheet { name: "fields", head, rows: index.iter().map(row).collect() }.write_csv(&mut table)?;
    Ok(table)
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
