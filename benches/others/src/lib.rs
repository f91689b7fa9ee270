//! Texts and programs of others: how they get here, and what a program takes. For all benchmarks that start some.

pub mod figures;
pub mod measure;
pub mod packages;
pub mod python;
