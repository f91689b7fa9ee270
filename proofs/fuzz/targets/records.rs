#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("records"), |bytes: &[u8]| trials::files::records(bytes));
