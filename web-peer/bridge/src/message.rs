//! Encodes messages as JavaScript values, and splits batches that are too large for one.

use base::codec::{self, DecodeError};
use js_sys::{Array, Uint8Array};
use serde::{Serialize, de::DeserializeOwned};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, MessageChannel, MessagePort};

/// What a worker posts, as a plain string, once its Wasm runs and listens. Messages before that would be lost.
pub const READY: &str = "ready";

/// What a worker posts before [`READY`] if `cargo xtask run` is still compiling it. See `web-peer/building.js`.
pub const BUILDING: &str = "building";

const BRIDGE_VERSION: u8 = 3;

/// Tabs and their workers trust each other; this only keeps a mistake from eating all memory.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

const RELEASED_BYTES_MIN: u32 = 64 << 10;

#[wasm_bindgen]
extern "C" {
    /// A `Worker`, or a worker's own global scope: a target of `postMessage`.
    type Target;

    #[wasm_bindgen(method, catch, js_name = postMessage)]
    fn post_message(this: &Target, message: &JsValue, transfer: &Array) -> Result<(), JsValue>;
}

/// Data sent alongside a message, without serialisation.
#[derive(Clone, Debug)]
pub enum Attachment {
    None,
    /// A reference: the content stays where it is until it is read.
    Blob(Blob),
    /// Transferred without a copy. The receiver copies it into Wasm memory only if needed.
    Bytes(Uint8Array),
    Port(MessagePort),
}

impl Attachment {
    /// In bytes.
    pub fn size(&self) -> u64 {
        match self {
            Attachment::None | Attachment::Port(_) => 0,
            Attachment::Blob(blob) => blob.size() as u64,
            Attachment::Bytes(bytes) => bytes.length().into(),
        }
    }

    /// Reads a range of bytes, or as much of it as there is.
    pub async fn read(&self, from: u64, bytes_max: usize) -> Result<Vec<u8>, JsValue> {
        let [from, end] = [from, from + bytes_max as u64].map(|at| at.min(self.size()));
        let buffer = match self {
            Attachment::None | Attachment::Port(_) => return Ok(Vec::new()),
            Attachment::Bytes(bytes) => return Ok(bytes.subarray(from as u32, end as u32).to_vec()),
            // Slicing is a round trip to another process.
            Attachment::Blob(blob) if end - from == self.size() => blob.array_buffer(),
            Attachment::Blob(blob) => blob.slice_with_f64_and_f64(from as f64, end as f64)?.array_buffer(),
        };
        Ok(Uint8Array::new(&JsFuture::from(buffer).await?).to_vec())
    }
}

/// Posts a message. Fails only when the receiver is being torn down.
pub fn post<T: Serialize>(target: &JsValue, message: &T) -> Result<(), JsValue> {
    post_with(target, message, Attachment::None)
}

pub fn post_with<T: Serialize>(target: &JsValue, message: &T, attachment: Attachment) -> Result<(), JsValue> {
    let target = target.unchecked_ref::<Target>();
    let head = Uint8Array::from(codec::encode(BRIDGE_VERSION, message).as_slice());
    let transfer = Array::of1(&head.buffer());
    match attachment {
        Attachment::None => target.post_message(&head, &transfer),
        Attachment::Blob(blob) => target.post_message(&Array::of2(&head, &blob), &transfer),
        Attachment::Bytes(bytes) => {
            transfer.push(&bytes.buffer());
            target.post_message(&Array::of2(&head, &bytes), &transfer)
        }
        Attachment::Port(port) => {
            transfer.push(&port);
            target.post_message(&Array::of2(&head, &port), &transfer)
        }
    }
}

/// Whether the message, including its version byte, is within the size limit.
pub fn fits<T: Serialize>(message: &T) -> bool {
    codec::encoded_bytes(message) < MESSAGE_BYTES_MAX
}

/// Reads what [`post`] or [`post_with`] sent.
pub fn from_value<T: DeserializeOwned>(value: &JsValue) -> Result<(T, Attachment), DecodeError> {
    let Some(pair) = value.dyn_ref::<Array>() else { return Ok((decode(value)?, Attachment::None)) };
    let attached = pair.get(1);
    let attachment = match attached.dyn_into::<Blob>() {
        Ok(blob) => Attachment::Blob(blob),
        Err(other) if other.has_type::<MessagePort>() => Attachment::Port(other.unchecked_into()),
        Err(other) => Attachment::Bytes(other.dyn_into().map_err(|_| DecodeError::Malformed)?),
    };
    Ok((decode(&pair.get(0))?, attachment))
}

fn decode<T: DeserializeOwned>(value: &JsValue) -> Result<T, DecodeError> {
    let bytes = value.dyn_ref::<Uint8Array>().ok_or(DecodeError::Malformed)?;
    codec::decode(BRIDGE_VERSION, &bytes.to_vec(), MESSAGE_BYTES_MAX)
}

/// Frees a large array that has been read. Chromium would collect about 64 MB of them in each worker first, even of detached ones.
///
/// The array moves into a message to a closed port. That takes a millisecond for each megabyte, so only imports do it.
pub fn release(array: &Uint8Array) {
    if array.length() >= RELEASED_BYTES_MIN
        && let Ok(channel) = MessageChannel::new()
    {
        let sender = channel.port1();
        let _left_to_the_collector =
            sender.unchecked_ref::<Target>().post_message(&JsValue::NULL, &Array::of1(&array.buffer()));
        channel.port2().close();
        sender.close();
    }
}

/// Splits items into batches, keeping their order. An item above `bytes_max` forms its own batch.
pub fn in_pieces<T: Serialize>(all: Vec<T>, count_max: usize, bytes_max: usize) -> Vec<Vec<T>> {
    let mut pieces: Vec<Vec<T>> = Vec::new();
    let mut bytes_taken = 0;
    for one in all {
        let bytes = codec::encoded_bytes(&one);
        match pieces.last_mut() {
            Some(piece) if piece.len() < count_max && bytes_taken + bytes <= bytes_max => {
                piece.push(one);
                bytes_taken += bytes;
            }
            _ => {
                pieces.push(vec![one]);
                bytes_taken = bytes;
            }
        }
    }
    pieces
}
