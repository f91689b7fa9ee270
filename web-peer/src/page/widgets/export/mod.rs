//! Saves tables as Excel or CSV files, and charts as SVG or PNG.

mod menu;
mod offers;
mod picture;

pub use menu::{About, Menu, files, noted_table, picture, quoting_table, table};
pub use offers::{Offered, Quotation, use_offered};
pub use picture::{WIDTH, svg_of};
