//! Empty: `xtask/features` depends on this package for its features, and Cargo allows that only if it has a library.
