//! The assembler's command line. xtask and the program's build script run it.

use anyhow::bail;
use std::path::Path;

const USAGE: &str = "\
Usage, in the folder with index.html:
  page application|workers|lab MODULES OUT
  page dictionaries OUT
  page site PAGE OUT";

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some((command, folders)) = arguments.split_first() else { bail!("{USAGE}") };
    let folders: Vec<&Path> = folders.iter().map(Path::new).collect();

    match (command.as_str(), &folders[..]) {
        ("application", [modules, out]) => page::application(modules, out),
        ("workers", [modules, out]) => page::workers(modules, out),
        ("lab", [modules, out]) => page::lab(modules, out),
        ("dictionaries", [out]) => page::dictionaries(out),
        ("site", [page, out]) => page::site::write(page, out),
        _ => bail!("{USAGE}"),
    }
}
