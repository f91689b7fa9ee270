#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("compound"), |bytes: &[u8]| trials::files::compound(bytes));
