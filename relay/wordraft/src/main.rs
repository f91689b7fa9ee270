//! The `wordraft` command.

mod cli;

use std::process::ExitCode;

/// With glibc's allocator, each request gets slower once a large state has fragmented the heap.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    server::intake::use_child_processes();
    cli::main()
}
