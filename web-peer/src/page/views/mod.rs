//! The views, and what surrounds them.

pub mod ask;
pub mod cluster;
pub mod encoding;
pub mod entry_points;
pub mod header;
pub mod keys;
pub mod lab;
pub mod moved;
pub mod notices;
pub mod rooms;
pub mod table_import;
pub mod texts;
