#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("mail"), |bytes: &[u8]| trials::files::mail(bytes));
