#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("latex"), |bytes: &[u8]| trials::files::latex(bytes));
