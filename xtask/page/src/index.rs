//! Parses trunk's directives in `index.html`: `<link data-trunk rel="…" … />`.

use anyhow::{Context, bail};

#[derive(Debug, PartialEq)]
pub enum Entry<'a> {
    /// A file that the page refers to; `rest` are its other attributes.
    Asset { rel: &'static str, path: &'a str, rest: String },
    /// A file that the application fetches by its name.
    Copy { path: &'a str },
    /// The module that the page starts with.
    Application { binary: &'a str },
    /// A module that the application starts in a worker.
    Worker { binary: &'a str },
}

/// Returns `None` if the line is not a directive.
pub fn parse(line: &str) -> anyhow::Result<Option<Entry<'_>>> {
    if !line.trim_start().starts_with("<link data-trunk ") {
        return Ok(None);
    }
    let value = |name: &str| {
        let (_, rest) = line.split_once(&format!(" {name}=\""))?;
        rest.split_once('"').map(|(value, _)| value)
    };
    let needed =
        |name: &str| value(name).with_context(|| format!("{name}=\"…\" is missing in\n  {}", line.trim()));
    let rest = || value("type").map(|kind| format!(" type=\"{kind}\"")).unwrap_or_default();
    let entry = match (needed("rel")?, value("data-type")) {
        ("css", _) => Entry::Asset { rel: "stylesheet", path: needed("href")?, rest: rest() },
        ("icon", _) => Entry::Asset { rel: "icon", path: needed("href")?, rest: rest() },
        ("copy-file", _) => Entry::Copy { path: needed("href")? },
        ("rust", Some("main")) => Entry::Application { binary: needed("data-bin")? },
        ("rust", Some("worker")) => Entry::Worker { binary: needed("data-bin")? },
        _ => bail!("only trunk knows how to build\n  {}", line.trim()),
    };
    Ok(Some(entry))
}

/// The HTML elements that load and start the application, whose URL is given without its ending.
pub fn start_of(name: &str) -> Vec<String> {
    vec![
        preload_of(&format!("{name}.js")),
        // Safari would ignore a preload, and download the module twice.
        format!("<script>{}self.wasm = download(\"{name}_bg.wasm\");</script>", include_str!("start.js")),
        format!(
            "<script type=\"module\">import start from \"{name}.js\"; if (self.wasm) start({{module_or_path: self.wasm}})\
             .catch((error) => cannotStart(`wordraft could not be loaded (${{error.message}}). Reload the page.`));</script>"
        ),
    ]
}

pub fn preload_of(script: &str) -> String {
    format!("<link rel=\"modulepreload\" href=\"{script}\" />")
}

/// The script that a worker is started with. A rejected promise would not reach the worker's `onerror`, so it throws from a timer.
pub fn loader_of(binary: &str) -> String {
    format!(
        "importScripts(\"./{binary}.js\");\
         wasm_bindgen({{module_or_path:fetch(\"./{binary}_bg.wasm\",{{signal:AbortSignal.timeout({DOWNLOAD_MILLIS_MAX})}})}})\
         .catch(error=>setTimeout(()=>{{throw `the download failed: ${{error.message}}`}}));"
    )
}

/// Enough for the largest worker on a poor mobile connection.
const DOWNLOAD_MILLIS_MAX: u32 = 5 * 60 * 1000;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trunk_lines_are_parsed() {
        fn parsed(line: &str) -> Option<Entry<'_>> {
            parse(line).unwrap()
        }
        assert_eq!(parsed("    <title>wordraft</title>"), None);
        let icon = Entry::Asset { rel: "icon", path: "a/b.svg", rest: " type=\"image/svg+xml\"".to_owned() };
        assert_eq!(
            parsed("  <link data-trunk rel=\"icon\" href=\"a/b.svg\" type=\"image/svg+xml\" />"),
            Some(icon)
        );
        let rust = |kind| format!("<link data-trunk rel=\"rust\" data-bin=\"it\" data-type=\"{kind}\" />");
        assert_eq!(parsed(&rust("main")), Some(Entry::Application { binary: "it" }));
        assert_eq!(parsed(&rust("worker")), Some(Entry::Worker { binary: "it" }));
    }

    #[test]
    fn unsupported_trunk_lines_are_errors() {
        for line in ["<link data-trunk rel=\"tailwind-css\" href=\"a\" />", "<link data-trunk rel=\"css\" />"]
        {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
