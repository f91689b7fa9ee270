//! Splits the application into a main module and the modules that it loads on demand.

use anyhow::anyhow;
use std::path::{Path, PathBuf};
use wasm_split_cli_support::{Options, transform};

/// Writes `NAME-PART.wasm` for each part, and their loader `NAME-parts.js`, into `out`. Returns the path of the main module, which
/// wasm-bindgen has yet to process.
pub fn split(module: &[u8], name: &str, scratch: &Path, out: &Path) -> anyhow::Result<PathBuf> {
    let (main, script, loader) = (scratch.join("main.wasm"), format!("./{name}.js"), loader_of(name));
    let link = format!("./{loader}");
    let mut options = Options::new(module);
    (options.output_dir, options.main_out_path) = (scratch, &main);
    (options.main_module, options.link_name) = (&script, &link);
    let split = transform(options).map_err(|error| anyhow!("cannot split the application: {error:#}"))?;
    let mut source = std::fs::read_to_string(scratch.join(&loader))?;
    // Parts share the main module's memory, so those of another build would corrupt it. `name` contains the build's hash.
    for path in split.split_modules {
        let part = path.file_name().unwrap_or_default().to_string_lossy();
        source = source.replace(&format!("\"./{part}\""), &format!("\"./{name}-{part}\""));
        // Encoding it again removes the symbols, and the padding that the linker leaves for relocations.
        let mut config = walrus::ModuleConfig::new();
        config.generate_name_section(false).generate_producers_section(false);
        config.parse_file(&path)?.emit_wasm_file(out.join(format!("{name}-{part}")))?;
    }
    std::fs::write(out.join(loader), source)?;
    Ok(main)
}

pub fn loader_of(name: &str) -> String {
    format!("{name}-parts.js")
}
