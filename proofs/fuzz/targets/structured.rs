#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("structured"), |bytes: &[u8]| trials::files::structured(bytes));
