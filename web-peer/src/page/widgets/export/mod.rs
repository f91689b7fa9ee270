//! Saves tables as Excel or CSV files, and charts as SVG or PNG.

mod menu;
mod offers;
mod pages;
mod picture;

pub use menu::{About, Menu, files, noted_table, picture, quoting_table, table, whole_table};
pub use offers::{Offered, Quotation, use_offered};
pub use pages::Pages;
pub use picture::{WIDTH, svg_of};
