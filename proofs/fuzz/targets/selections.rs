#![no_main]

libfuzzer_sys::fuzz_target!(init: fuzz::plant("selections"), |bytes: &[u8]| trials::selections::selections(bytes));
