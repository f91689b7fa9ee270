#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("tagged"), |bytes: &[u8]| trials::files::tagged(bytes));
