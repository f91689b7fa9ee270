#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("spoken"), |bytes: &[u8]| trials::files::spoken(bytes));
