//! What `cargo xtask run` puts into an empty room. The test of the README includes this file, so that it starts from the same state.

/// The arguments of `wordraft`. The first command writes the folder `example`.
pub const COMMANDS: [&[&str]; 3] = [
    &["sample", "--example", "example"],
    &["documents", "add", "example", "--fields", "year author *"],
    &["count", "--documents", "*"],
];

/// Appended to the room's link, it opens an answer about the example.
pub const ANSWER: &str = "#&?trend=sail,steam,herring&by=year&hide=english&rules=words";
