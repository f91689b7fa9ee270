//! Parts that a document or slide includes by reference: SmartArt, and whole files embedded with `altChunk`.

use super::{slides, word};
use crate::input::Refusal;
use crate::input::decode::Decoded;
use crate::input::unpack::check_size;
use crate::readers::package::{Package, path};
use crate::readers::{html, mail, rtf, xml};
use crate::records::writer::TextWriter;
use base::limits;
use std::collections::{BTreeMap, BTreeSet};

const WHAT: &str = "Office document";

/// What opening a part costs in the decompression budget, since a file can refer to a tiny one millions of times.
const OPENING_BYTES: usize = 16 << 10;

pub struct Imports {
    package: Package,
    folder: String,
    /// URLs relative to `folder`, by relationship ID.
    targets: BTreeMap<String, String>,
    /// Media types by part name and by extension, in lower case. Read on first use.
    types: Option<BTreeMap<String, String>>,
    imported: BTreeSet<String>,
    repeated_bytes: usize,
}

impl Imports {
    /// Reads the relationships of `part`.
    pub fn of(package: &mut Package, part: &str) -> Result<Imports, Refusal> {
        let (folder, name) = part.rsplit_once('/').unwrap_or_default();
        let mut targets = BTreeMap::new();
        package.for_each_element(WHAT, &format!("{folder}/_rels/{name}.rels"), |element| {
            let own = |name| element.attribute(name).unwrap_or_default();
            let is_import =
                matches!(own("Type").rsplit('/').next(), Some("diagramData" | "aFChunk" | "afChunk"));
            if is_import && own("TargetMode") != "External" {
                targets.insert(own("Id").into_owned(), own("Target").into_owned());
            }
            true
        })?;
        Ok(Imports {
            package: package.clone(),
            folder: folder.to_owned(),
            targets,
            types: None,
            imported: BTreeSet::new(),
            repeated_bytes: 0,
        })
    }

    pub fn has(&self, id: &str) -> bool {
        self.targets.contains_key(id)
    }

    fn resolve(&self, id: &str) -> Result<Option<String>, Refusal> {
        let Some(target) = self.targets.get(id) else { return Ok(None) };
        self.package.budget().charge(OPENING_BYTES + target.len())?;
        Ok(Some(path(&self.folder, target)))
    }

    /// Reads a SmartArt diagram from its data model. The drawing stored with it only repeats the text.
    pub fn diagram(&mut self, id: &str, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
        let Some(name) = self.resolve(id)? else { return Ok(()) };
        let Some(source) = self.package.open(&name)? else { return Ok(()) };
        slides::drawing("SmartArt diagram", source, out, |_| {}).map(drop)
    }

    /// Reads an embedded file. `depth` is the number of documents that enclose it.
    pub fn chunk(&mut self, id: &str, depth: usize, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
        let Some(name) = self.resolve(id)? else { return Ok(()) };
        if depth > limits::ARCHIVE_DEPTH_MAX {
            return Err(Refusal::damaged(WHAT, "its imported documents are nested too deeply"));
        }
        self.package.budget().expect_markup();
        let file = self.package.read(&name)?;
        let file = file.ok_or_else(|| Refusal::damaged(WHAT, "an imported part is missing"))?;
        if !self.imported.insert(name.clone()) {
            self.repeated_bytes += file.len();
            check_size(
                "document's repeated imports",
                self.repeated_bytes,
                limits::REPEATED_IMPORTS_BYTES_MAX,
            )?;
        }
        out.end_line()?;
        let budget = self.package.budget();
        match self.media_type(&name)? {
            _ if file.starts_with(b"PK\x03\x04") => {
                word::read(&mut Package::open_all(file, budget)?, depth, out)?
            }
            "application/rtf" | "text/rtf" => {
                rtf::read(file.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(&file), out)?
            }
            "text/html" | "application/xhtml+xml" => html::read(&mut xml::decoded(file.as_slice())?, out)?,
            "message/rfc822" | "multipart/related" => mail::web_archive(&file, out)?,
            "text/plain" => {
                let mut text = Decoded::new(file.as_slice(), None, None);
                while let Some(piece) = text.next()? {
                    out.push(&String::from_utf8_lossy(piece))?;
                }
            }
            _ => {
                return Err(Refusal::Unread {
                    what: "a Word document that imports a file in an uncommon format",
                    hint: "open it in Word, and save it again",
                });
            }
        }
        Ok(out.end_line()?)
    }

    fn media_type(&mut self, name: &str) -> Result<&str, Refusal> {
        if self.types.is_none() {
            let types = self.types.insert(BTreeMap::new());
            self.package.for_each_element(WHAT, "[Content_Types].xml", |element| {
                let key = element.attribute("PartName").or_else(|| element.attribute("Extension"));
                if let Some((key, kind)) = key.zip(element.attribute("ContentType")) {
                    let kind = kind.split(';').next().unwrap_or_default();
                    types.insert(path("", &key).to_ascii_lowercase(), kind.to_ascii_lowercase());
                }
                true
            })?;
        }
        let find = |key: &str| self.types.as_ref()?.get(&key.to_ascii_lowercase());
        Ok(find(name).or_else(|| find(name.rsplit_once('.')?.1)).map_or("", String::as_str))
    }
}
