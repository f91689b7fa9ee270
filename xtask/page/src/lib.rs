//! Assembles the page from `index.html` and the compiled Wasm modules. Trunk does the same during development, but takes longer
//! to compile than the page itself.

#[cfg(feature = "release")]
mod compress;
mod index;
#[cfg(feature = "release")]
mod reorder;
pub mod site;
#[cfg(feature = "release")]
mod split;

use anyhow::Context as _;
use index::Entry;
use std::path::Path;
use wasm_bindgen_cli_support::Bindgen;
use wasm_build::{Part, RELEASE_PROFILE};
use words::dictionary_file;

/// Writes the application into `out`. Reads the compiled modules from `modules`, and everything else from the current directory.
pub fn application(modules: &Path, out: &Path) -> anyhow::Result<()> {
    dictionaries(out)?;
    Site { modules, sources: Path::new(""), out, base: "/", split_suffix: "_split" }.build()
}

/// Writes the workers that [`application`] leaves out.
pub fn workers(modules: &Path, out: &Path) -> anyhow::Result<()> {
    in_parallel(Part::Workers.modules(RELEASE_PROFILE).iter().copied(), |binary| {
        worker(modules, binary, out)
    })?;
    #[cfg(feature = "release")]
    compress::add_copies(out)?;
    Ok(())
}

/// Writes the file that the workers fetch for scripts without spaces.
pub fn dictionaries(out: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(out)?;
    Ok(std::fs::write(out.join(dictionary_file::NAME), dictionary_file::content())?)
}

/// Like [`application`], but writes the lab into the folder `lab` of `out`.
pub fn lab(modules: &Path, out: &Path) -> anyhow::Result<()> {
    let (sources, out) = (Path::new("web-peer/lab"), &out.join("lab"));
    Site { modules, sources, out, base: "/lab/", split_suffix: "" }.build()
}

/// An `index.html`, and where its files go.
struct Site<'a> {
    modules: &'a Path,
    sources: &'a Path,
    out: &'a Path,
    /// The URL of `out`.
    base: &'a str,
    /// A release splits the module that has the application's name with this suffix.
    #[cfg_attr(not(feature = "release"), expect(dead_code))]
    split_suffix: &'a str,
}

impl Site<'_> {
    /// Writes `index.html` last, so that it marks a complete folder.
    fn build(&self) -> anyhow::Result<()> {
        std::fs::create_dir_all(self.out)?;
        let index = read(&self.sources.join("index.html"))?;
        let index = String::from_utf8(index).context("index.html is not UTF-8")?;
        let built = in_parallel(index.lines(), |line| self.build_line(line))?.concat();
        #[cfg(feature = "release")]
        compress::add_copies(self.out)?;
        Ok(std::fs::write(self.out.join("index.html"), built)?)
    }

    /// Builds the files for one line of `index.html`, and returns the line's replacement.
    fn build_line(&self, line: &str) -> anyhow::Result<String> {
        let Site { modules, sources, out, base, .. } = *self;
        let indent = &line[..line.len() - line.trim_start().len()];
        let Some(entry) = index::parse(line)? else { return Ok(format!("{line}\n")) };
        let lines = match entry {
            Entry::Asset { rel, path, rest } => {
                let name = store(&sources.join(path), out)?;
                vec![format!("<link rel=\"{rel}\" href=\"{base}{name}\"{rest} />")]
            }
            Entry::Copy { path } => {
                let path = sources.join(path);
                std::fs::write(out.join(path.file_name().unwrap_or_default()), read(&path)?)?;
                Vec::new()
            }
            Entry::Application { binary } => self.application(binary)?,
            Entry::Worker { binary } => {
                if !Part::Workers.modules(RELEASE_PROFILE).contains(&binary) {
                    worker(modules, binary, out)?;
                }
                Vec::new()
            }
        };
        Ok(lines.iter().map(|line| format!("{indent}{line}\n")).collect())
    }

    /// Writes the application, and returns the elements that start it.
    #[cfg(not(feature = "release"))]
    fn application(&self, binary: &str) -> anyhow::Result<Vec<String>> {
        let module = self.modules.join(format!("{binary}.wasm"));
        let name = format!("{binary}-{}", hash(&read(&module)?));
        bind(&module, &name, self.out, as_application)?;
        Ok(index::start_of(&format!("{}{name}", self.base)))
    }

    /// Writes the application in parts, and returns the elements that start it.
    #[cfg(feature = "release")]
    fn application(&self, binary: &str) -> anyhow::Result<Vec<String>> {
        let module = read(&self.modules.join(format!("{binary}{}.wasm", self.split_suffix)))?;
        let (name, scratch) = (format!("{binary}-{}", hash(&module)), tempfile::tempdir()?);
        let main = split::split(&module, &name, scratch.path(), self.out)?;
        // The parts import the main module's table and globals.
        bind(&main, &name, self.out, |bindgen| as_application(bindgen.keep_lld_exports(true)))?;
        split::shorten_imports(&name, self.out)?;
        let url = format!("{}{name}", self.base);
        Ok([vec![index::preload_of(&split::loader_of(&url))], index::start_of(&url)].concat())
    }
}

/// wasm-bindgen mostly uses one core per module.
fn in_parallel<'a, T: Send>(
    items: impl Iterator<Item = &'a str>,
    build: impl Fn(&str) -> anyhow::Result<T> + Sync,
) -> anyhow::Result<Vec<T>> {
    std::thread::scope(|scope| {
        let threads: Vec<_> = items.map(|item| scope.spawn(|| build(item))).collect();
        threads.into_iter().map(|thread| thread.join().expect("it does not panic")).collect()
    })
}

fn worker(modules: &Path, binary: &str, out: &Path) -> anyhow::Result<()> {
    bind(&modules.join(format!("{binary}.wasm")), binary, out, |it| it.no_modules(true).map(drop))?;
    #[cfg(feature = "release")]
    split::shorten_imports(binary, out)?;
    Ok(std::fs::write(out.join(format!("{binary}_loader.js")), index::loader_of(binary))?)
}

/// By default, the script then loads the module from its own folder.
fn as_application(bindgen: &mut Bindgen) -> anyhow::Result<()> {
    bindgen.web(true)?.omit_default_module_path(false);
    Ok(())
}

/// Writes `NAME.js` and `NAME_bg.wasm`.
fn bind(
    module: &Path,
    name: &str,
    out: &Path,
    kind: impl FnOnce(&mut Bindgen) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut bindgen = Bindgen::new();
    kind(&mut bindgen)?;
    bindgen.demangle(false).remove_name_section(true).remove_producers_section(true);
    bindgen.input_path(module).out_name(name).typescript(false).generate(out)
}

/// Copies an asset to a name with its content hash, so that browsers can cache it indefinitely.
fn store(path: &Path, out: &Path) -> anyhow::Result<String> {
    let data = read(path)?;
    let part = |part: Option<&std::ffi::OsStr>| part.unwrap_or_default().to_string_lossy().into_owned();
    let name = format!("{}-{}.{}", part(path.file_stem()), hash(&data), part(path.extension()));
    std::fs::write(out.join(&name), data)?;
    Ok(name)
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("cannot read {}", path.display()))
}

fn hash(data: &[u8]) -> String {
    blake3::hash(data).to_hex()[..16].to_owned()
}
