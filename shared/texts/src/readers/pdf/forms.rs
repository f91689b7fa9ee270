//! Form fields and text boxes that leave their drawing to the viewer.
//!
//! Most have an appearance stream, which is interpreted with the page. The others only store their value.

use super::{WHAT, decode_string};
use crate::input::Refusal;
use hayro_interpret::hayro_syntax::Pdf;
use hayro_interpret::hayro_syntax::object::{self, Array, Dict, Name, Stream};

/// The size of all values together. Many fields can refer to the same large string.
pub const VALUE_BYTES_MAX: usize = 16 << 20;
/// How many levels of the field tree are searched for an inherited entry.
const LEVELS_MAX: usize = 8;
/// The annotation flags `Hidden` and `NoView`.
const HIDDEN: u32 = 1 << 1 | 1 << 5;
/// The field flag `Password`.
const PASSWORD: u32 = 1 << 13;

/// Whether the document asks viewers to redraw its fields, as it does after a program has changed only their values.
/// The appearances are still used if a drawn value is not stored as one string.
pub fn has_stale_appearances(pdf: &Pdf) -> bool {
    let annotations = pdf.pages().iter().filter_map(|page| page.raw().get::<Array<'_>>("Annots"));
    let would_be_lost = |field: Dict<'_>| {
        field.contains_key("V")
            && field.get::<Name<'_>>("V").is_none()
            && field.get::<Name<'_>>("FT").is_none_or(|kind| kind.as_str() != "Sig")
            && field.get::<u32>("F").unwrap_or(0) & HIDDEN == 0
            && draws_text(&field, false)
            && undrawn_value(&field, true).is_none()
    };
    let catalog = pdf.xref().get::<Dict<'_>>(pdf.xref().root_id());
    catalog.and_then(|catalog| catalog.get::<Dict<'_>>("AcroForm")?.get("NeedAppearances")) == Some(true)
        && !annotations.into_iter().any(|fields| fields.iter().any(would_be_lost))
}

/// Returns the values on each page that no appearance stream draws.
pub fn undrawn_values(pdf: &Pdf) -> Result<Vec<Vec<String>>, Refusal> {
    let (pages, is_stale) = (pdf.pages(), has_stale_appearances(pdf));
    let mut bytes = 0;
    let mut values = vec![Vec::new(); pages.len()];
    for (page, values) in pages.iter().zip(&mut values) {
        let Some(annotations) = page.raw().get::<Array<'_>>("Annots") else { continue };
        for value in annotations.iter().filter_map(|annotation| undrawn_value(&annotation, is_stale)) {
            bytes += value.as_bytes().len();
            if bytes > VALUE_BYTES_MAX {
                return Err(Refusal::TooLarge {
                    what: WHAT,
                    max: format!("{} MB in form fields", VALUE_BYTES_MAX >> 20),
                });
            }
            values.extend(Some(decode_string(value.as_bytes())).filter(|text| !text.trim().is_empty()));
        }
    }
    Ok(values)
}

fn undrawn_value<'a>(annotation: &Dict<'a>, is_stale: bool) -> Option<object::String<'a>> {
    let is_undrawn =
        || annotation.get::<u32>("F").unwrap_or(0) & HIDDEN == 0 && !draws_text(annotation, is_stale);
    let levels =
        || std::iter::successors(Some(annotation.clone()), |field| field.get("Parent")).take(LEVELS_MAX);
    match annotation.get::<Name<'_>>("Subtype")?.as_str() {
        "FreeText" if !annotation.contains_key("AP") && is_undrawn() => annotation.get("Contents"),
        "Widget" if is_undrawn() => {
            let kind: Name<'_> = levels().find_map(|field| field.get("FT"))?;
            let flags: u32 = levels().find_map(|field| field.get("Ff")).unwrap_or(0);
            let is_text = matches!(kind.as_str(), "Tx" | "Ch") && flags & PASSWORD == 0;
            is_text.then(|| levels().find_map(|field| field.get("V")))?
        }
        _ => None,
    }
}

/// Whether the appearance has a text operator or draws another form. LibreOffice writes empty appearances.
/// In a stale appearance, the part that is marked `Tx` is not drawn.
fn draws_text(annotation: &Dict<'_>, is_stale: bool) -> bool {
    let stream = annotation.get::<Dict<'_>>("AP").and_then(|appearances| appearances.get::<Stream<'_>>("N"));
    let content = stream.as_ref().and_then(|stream| stream.decoded_data().ok());
    content.is_some_and(|content| {
        content.windows(2).any(|pair| matches!(pair, b"BT" | b"Do"))
            && !(is_stale && content.windows(3).any(|tag| tag == b"/Tx"))
    })
}
