//! Splits the application into a main module and the modules that it loads on demand.

use crate::reorder;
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
        let encoded = parse(&path)?.emit_wasm();
        std::fs::write(out.join(format!("{name}-{part}")), reorder::sorted(&encoded)?)?;
    }
    std::fs::write(out.join(loader), compacted(&source))?;
    Ok(main)
}

/// Numbers a module's imports, and compacts its script. Their names end in hashes, which do not compress, and are in both the module and its script.
pub fn shorten_imports(name: &str, out: &Path) -> anyhow::Result<()> {
    let (wasm, js) = (out.join(format!("{name}_bg.wasm")), out.join(format!("{name}.js")));
    let (mut module, mut script) = (parse(&wasm)?, std::fs::read_to_string(&js)?);
    for (number, import) in module.imports.iter_mut().filter(|it| it.name.starts_with("__wbg_")).enumerate() {
        let long = std::mem::replace(&mut import.name, format!("_{number}"));
        script = script.replace(&long, &import.name);
    }
    std::fs::write(wasm, reorder::sorted(&module.emit_wasm())?)?;
    Ok(std::fs::write(js, compacted(&script))?)
}

/// Removes indentation and comments from a generated script, which has no string that spans lines.
fn compacted(script: &str) -> String {
    let code = script.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//"));
    code.flat_map(|line| [line, "\n"]).collect()
}

fn parse(path: &Path) -> anyhow::Result<walrus::Module> {
    walrus::ModuleConfig::new()
        .generate_name_section(false)
        .generate_producers_section(false)
        .parse_file(path)
}

pub fn loader_of(name: &str) -> String {
    format!("{name}-parts.js")
}
