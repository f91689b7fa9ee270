//! Saves tables as Excel or CSV files, and charts as SVG or PNG.

mod menu;
mod picture;

pub use menu::{About, Menu, files, lazy_table, noted_table, picture, table};
pub use picture::WIDTH;
