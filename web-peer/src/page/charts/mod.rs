//! Pictures of figures, for the screen and for export.

pub mod bar_rows;
pub mod cloud;
pub mod multiples;
pub mod plot;
pub mod ranking;
