//! Reader for PowerPoint (.pptx), and for DrawingML text in general, which SmartArt also uses.

use super::imports::Imports;
use crate::input::{Refusal, Remark};
use crate::readers::package::{Package, path};
use crate::readers::script::Script;
use crate::readers::xml::{self, Role};
use crate::records::Records;
use crate::records::writer::{TextWriter, collect};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Read;

const WHAT: &str = "presentation";

/// Reads the slides of a .pptx file in numerical order, without speaker notes.
pub fn slides(package: &mut Package, out: &mut TextWriter<'_>) -> Result<Vec<Remark>, Refusal> {
    let (mut hidden, mut with_notes) = (0, 0);
    for part in parts(package) {
        hidden += usize::from(slide(package, &part, out)?);
        with_notes += usize::from(!speaker_notes(package, &part)?.trim().is_empty());
    }
    let notes = [
        (with_notes, Remark::SpeakerNotes { count: with_notes }),
        (hidden, Remark::HiddenSlides { count: hidden }),
    ];
    Ok(notes.into_iter().filter(|(count, _)| *count > 0).map(|(_, note)| note).collect())
}

/// Each slide is a record.
pub fn slide_records(package: &mut Package, records: &mut Records<'_>) -> Result<(), Refusal> {
    records.columns(&["slide", "text", "notes"], &[]);
    for (part, number) in parts(package).iter().zip(1usize..) {
        let text = collect(|out| slide(package, part, out).map(drop))?;
        records.record(number, &[number.to_string(), text, speaker_notes(package, part)?])?;
    }
    Ok(())
}

fn parts(package: &Package) -> Vec<String> {
    let number = |name: &str| -> Option<u32> {
        name.strip_prefix("ppt/slides/slide")?.strip_suffix(".xml")?.parse().ok()
    };
    let mut slides: Vec<(u32, &str)> =
        package.names().filter_map(|name| Some((number(name)?, name))).collect();
    slides.sort_unstable();
    slides.into_iter().map(|(_, name)| name.to_owned()).collect()
}

/// Returns whether the slide is hidden.
fn slide(package: &mut Package, part: &str, out: &mut TextWriter<'_>) -> Result<bool, Refusal> {
    let (mut imports, mut diagrams) = (Imports::of(package, part)?, BTreeSet::new());
    let Some(source) = package.open(part)? else { return Ok(false) };
    let is_hidden = drawing(WHAT, source, out, |id| diagrams.extend(imports.has(id).then(|| id.to_owned())))?;
    diagrams.iter().try_for_each(|id| imports.diagram(id, out))?;
    Ok(is_hidden)
}

fn speaker_notes(package: &mut Package, slide: &str) -> Result<String, Refusal> {
    let mut part = String::new();
    package.for_each_element(
        WHAT,
        &format!("{}.rels", slide.replace("slides/", "slides/_rels/")),
        |element| {
            if element.attribute("Type").is_some_and(|kind| kind.ends_with("/notesSlide")) {
                part = path("ppt/slides", &element.attribute("Target").unwrap_or_default());
            }
            true
        },
    )?;
    let Some(source) = package.open(&part)? else { return Ok(String::new()) };
    collect(|out| drawing(WHAT, source, out, |_| {}).map(drop))
}

/// Reads the text of shapes and tables, and passes the relationship ID of each SmartArt diagram to `on_diagram`. Returns
/// whether it is a hidden slide.
pub fn drawing(
    what: &'static str,
    source: impl Read,
    out: &mut TextWriter<'_>,
    mut on_diagram: impl FnMut(&str),
) -> Result<bool, Refusal> {
    let (mut is_footer, mut script, mut is_hidden) = (false, Script::Baseline, false);
    xml::read(what, source, out, |element| {
        match element.name() {
            "p" => return Role::Block,
            "tc" => return Role::Cell { rows: 1 },
            // In a diagram, `dgm:t` encloses paragraphs.
            "t" if !element.has_prefix("dgm") => return Role::Text(script),
            "br" => return Role::Replace(Cow::Borrowed("\n")),
            "Fallback" => return Role::Hidden,
            "txBody" if is_footer => return Role::Hidden,
            "sld" => is_hidden = matches!(element.attribute("show").as_deref(), Some("0" | "false")),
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
    })?;
    Ok(is_hidden)
}
