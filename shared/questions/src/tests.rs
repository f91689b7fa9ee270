//! Tests that concern all questions.

mod budget;
mod executors;
mod fields;
