//! What the browser offers: its address, storage, files and requests. Nothing here knows the model.

pub mod address;
pub mod collation;
pub mod dropped;
pub mod format;
pub mod http;
pub mod lifecycle;
pub mod link;
pub mod navigation;
pub mod person;
pub mod reading;
pub mod relays;
pub mod saving;
pub mod storage;
pub mod visits;
