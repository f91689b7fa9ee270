fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // The splitter needs relocations to find out which functions and data refer to each other.
    if std::env::var("CARGO_CFG_TARGET_FAMILY").is_ok_and(|family| family == "wasm") {
        println!("cargo::rustc-link-arg-bin=app_split=--emit-relocs");
    }
}
