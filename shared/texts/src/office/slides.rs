//! Reader for PowerPoint (.pptx), and for DrawingML text in general, which SmartArt also uses.

use super::imports::Imports;
use crate::package::Package;
use crate::refusal::Refusal;
use crate::script::Script;
use crate::writer::TextWriter;
use crate::xml::{self, Role};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Read;

/// Reads the slides of a .pptx file in numerical order, without speaker notes.
pub fn slides(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    let number = |name: &str| -> Option<u32> {
        name.strip_prefix("ppt/slides/slide")?.strip_suffix(".xml")?.parse().ok()
    };
    let mut slides: Vec<(u32, String)> =
        package.names().filter_map(|name| Some((number(name)?, name.to_owned()))).collect();
    slides.sort_unstable();
    for (_, slide) in slides {
        let (mut imports, mut diagrams) = (Imports::of(package, &slide)?, BTreeSet::new());
        let Some(source) = package.open(&slide)? else { continue };
        drawing("presentation", source, out, |id| diagrams.extend(imports.has(id).then(|| id.to_owned())))?;
        diagrams.iter().try_for_each(|id| imports.diagram(id, out))?;
    }
    Ok(())
}

/// Reads the text of shapes and tables, and passes the relationship ID of each SmartArt diagram to `on_diagram`.
pub fn drawing(
    what: &'static str,
    source: impl Read,
    out: &mut TextWriter<'_>,
    mut on_diagram: impl FnMut(&str),
) -> Result<(), Refusal> {
    let (mut is_footer, mut script) = (false, Script::Baseline);
    xml::read(what, source, out, |element| {
        match element.name() {
            "p" => return Role::Block,
            "tc" => return Role::Cell,
            // In a diagram, `dgm:t` encloses paragraphs.
            "t" if !element.has_prefix("dgm") => return Role::Text(script),
            "br" => return Role::Replace(Cow::Borrowed("\n")),
            "Fallback" => return Role::Hidden,
            "txBody" if is_footer => return Role::Hidden,
            "nvPr" => is_footer = false,
            // These placeholders repeat on every slide, like the headers and footers of pages.
            "ph" => {
                is_footer =
                    matches!(element.attribute("type").as_deref(), Some("dt" | "ftr" | "hdr" | "sldNum"))
            }
            "r" | "fld" => script = Script::Baseline,
            "rPr" => script = Script::from_offset(&element.attribute("baseline").unwrap_or_default()),
            "relIds" => on_diagram(&element.attribute("dm").unwrap_or_default()),
            _ => {}
        }
        Role::Container
    })
}
