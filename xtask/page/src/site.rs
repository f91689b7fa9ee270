//! Turns the built page into a folder for any static host. See `docs/decisions/0020-the-static-site.md`.

use crate::read;
use anyhow::Context as _;
use std::collections::BTreeMap;
use std::path::Path;

const SOURCES: &str = "web-peer/site";

/// What the page says until its application has loaded.
const READERS_WITH_A_RELAY: &str = "Everyone in this room can read your texts.";
const READERS: &str = "Your texts never leave this browser.";

/// Contents by their paths.
type Files = BTreeMap<String, Vec<u8>>;

/// Reads the built page from `page`, and everything else from the current directory.
pub fn write(page: &Path, out: &Path) -> anyhow::Result<()> {
    let mut built = files_in(page, "")?;
    built.append(&mut files_in(&page.join("lab"), "lab/")?);
    let sources = files_in(Path::new(SOURCES), "")?;
    let source = |name: &str| String::from_utf8_lossy(&sources[name]).into_owned();

    let mut site = manual()?;
    site.insert("app.webmanifest".to_owned(), source("app.webmanifest").into());
    site.insert("icon.svg".to_owned(), read(Path::new("web-peer/icon.svg"))?);
    let version = version_of([&built, &sources, &site]);

    for (path, root) in [("index.html", ""), ("lab/index.html", "../")] {
        let html = String::from_utf8(built.remove(path).with_context(|| format!("{path} is not built"))?)?;
        site.insert(path.to_owned(), relocated(&html, &source("head.html"), root, &version).into());
    }
    site.extend(built.into_iter().map(|(path, content)| (format!("{version}/{path}"), content)));

    let urls: Vec<&str> = site.keys().map(|path| url_of(path)).collect();
    let release = format!(r#"{{"version":{version:?},"files":{urls:?}}}"#);
    let script = source("offline.js").replace(r#""{release}""#, &format!("{release:?}"));
    site.insert("offline.js".to_owned(), script.into());

    for (path, content) in site {
        let path = out.join(path);
        std::fs::create_dir_all(path.parent().unwrap_or(out))?;
        std::fs::write(path, content)?;
    }
    Ok(())
}

/// Leaves out the Brotli copies, which a static host would not know how to serve.
fn files_in(folder: &Path, prefix: &str) -> anyhow::Result<Files> {
    let mut files = Files::new();
    for entry in std::fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_file() && !name.ends_with(".br") {
            files.insert(format!("{prefix}{name}"), read(&entry.path())?);
        }
    }
    Ok(files)
}

fn version_of(all: [&Files; 3]) -> String {
    let mut hasher = blake3::Hasher::new();
    for (path, content) in all.into_iter().flatten() {
        hasher.update(path.as_bytes()).update(blake3::hash(content).as_bytes());
    }
    hasher.finalize().to_hex()[..16].to_owned()
}

/// The page and the lab are opened by their folders.
fn url_of(path: &str) -> &str {
    match path {
        "index.html" => "./",
        "lab/index.html" => "lab/",
        other => other,
    }
}

/// Points a page to the version's folder. `root` leads from the page to the site.
fn relocated(html: &str, head: &str, root: &str, version: &str) -> String {
    let files = format!("{}{version}/", if root.is_empty() { "./" } else { root });
    let mut html = html.replace(READERS_WITH_A_RELAY, READERS);
    for before in ["href=\"", "src=\"", "download(\"", "from \""] {
        html = html.replace(&format!("{before}/"), &format!("{before}{files}"));
    }
    let head = head.replace("{files}", &files).replace("{root}", root);
    html.replacen("<title>", &format!("{head}<title>"), 1)
}

fn manual() -> anyhow::Result<Files> {
    let mut files = Files::new();
    for manual::File { address, source, text } in manual::files(Path::new("."))? {
        let content = match text {
            Some(text) => with_relative_links(&text, &"../".repeat(address.matches('/').count())).into(),
            None => read(&source)?,
        };
        files.insert(format!("manual/{}", file_of(&address)), content);
    }
    Ok(files)
}

/// A static host needs the extension of a page.
fn file_of(address: &str) -> String {
    match address {
        "" => "index.html".to_owned(),
        picture if picture.contains('.') => picture.to_owned(),
        page => format!("{page}.html"),
    }
}

fn with_relative_links(html: &str, up: &str) -> String {
    let mut pieces = html.split("=\"/manual/");
    let mut changed = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (address, rest) = piece.split_at(piece.find(['#', '"']).unwrap_or(piece.len()));
        changed += &format!("=\"{up}{}{rest}", file_of(address));
    }
    changed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_in_the_manual_name_files() {
        let html = r#"<a href="/manual/keys#ttl"><img src="/manual/lab.png"></a><a href="/manual/">"#;
        let expected = r#"<a href="../keys.html#ttl"><img src="../lab.png"></a><a href="../index.html">"#;
        assert_eq!(with_relative_links(html, "../"), expected);
    }

    #[test]
    fn a_page_names_only_files_of_its_version() {
        let html = r#"<title></title><link href="/a.css"><script>import a from "/a.js"; download("/a.wasm")"#;
        let expected = r#"../1/ ../<title></title><link href="../1/a.css"><script>import a from "../1/a.js"; download("../1/a.wasm")"#;
        assert_eq!(relocated(html, "{files} {root}", "../", "1"), expected);
    }
}
