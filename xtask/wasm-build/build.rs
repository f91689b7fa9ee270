//! Reports a missing Wasm target early. Cargo schedules jobs with many dependents first, so this script runs well before the program's.

#[expect(dead_code, reason = "only the checks are needed here")]
#[path = "src/lib.rs"]
mod wasm_build;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if wasm_build::embeds_page()
        && let Err(error) = wasm_build::Source::find()
    {
        wasm_build::fail(&error);
    }
}
