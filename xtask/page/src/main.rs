//! `page application|lab MODULES OUT`, or `page site PAGE OUT`

use anyhow::bail;
use std::path::Path;

const USAGE: &str =
    "Usage: page application|lab MODULES OUT, or page site PAGE OUT    (in the folder with index.html)";

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [site, modules, out] = arguments.as_slice() else { bail!("{USAGE}") };
    match site.as_str() {
        "application" => page::application(Path::new(modules), Path::new(out)),
        "lab" => page::lab(Path::new(modules), Path::new(out)),
        "site" => page::site::write(Path::new(modules), Path::new(out)),
        _ => bail!("{USAGE}"),
    }
}
