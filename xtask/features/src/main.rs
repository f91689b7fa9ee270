//! `cargo xtask test --changed` first builds only the changed packages' tests, and selects this package with them.
//!
//! Cargo takes the features from all selected packages, even from one that has no tests to build. Without this one, the changed
//! packages' dependencies would get other features than in the full build, and be compiled again.

fn main() {}
