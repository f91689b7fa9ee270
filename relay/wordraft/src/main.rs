//! The `wordraft` command.

mod cli;

use std::process::ExitCode;

/// With glibc's allocator, each request gets slower once a large state has fragmented the heap.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

static PAGE: server::http::files::Embedded = &include!(concat!(env!("OUT_DIR"), "/page.rs"));

fn main() -> ExitCode {
    server::intake::use_child_processes();
    server::http::files::embed(PAGE);
    cli::main()
}
