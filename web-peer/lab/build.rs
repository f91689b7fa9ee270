fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // The splitter needs relocations to find out which functions and data refer to each other.
    if cfg!(feature = "split") {
        println!("cargo::rustc-link-arg-bins=--emit-relocs");
    }
}
