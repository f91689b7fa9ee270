#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("xml"), |bytes: &[u8]| trials::files::xml(bytes));
