//! Reader for EPUB: passes each chapter to the HTML reader, in spine (reading) order.

use crate::input::{Refusal, has_extension};
use crate::readers::package::{Package, path};
use crate::readers::{html, xml};
use crate::records::Layout as _;
use crate::records::writer::TextWriter;
use base::headings::Heading;
use std::collections::{BTreeMap, BTreeSet};

const WHAT: &str = "e-book";
/// Substrings of the media types of chapters: XHTML, SVG, and the older OEB and DTBook.
const CHAPTER_TYPES: [&str; 4] = ["html", "svg", "oeb1-document", "dtbook"];

pub fn read(package: &mut Package, out: &mut TextWriter<'_>) -> Result<(), Refusal> {
    package.budget().expect_markup();
    let list = package_document(package)?;
    let folder = list.rsplit_once('/').map_or("", |(folder, _)| folder).to_owned();
    let chapters = chapters(package, &list)?;
    if is_encrypted(package, &chapters, &folder)? {
        return Err(Refusal::Locked);
    }

    let mut undecodable = None;
    for chapter in chapters {
        let name = path(&folder, &chapter);
        let Some(part) = package.open(&name)? else {
            return Err(Refusal::damaged(WHAT, format!("the chapter {name} is missing")));
        };
        out.heading(Heading::FILE);
        let mut text = xml::decoded(part)?;
        html::read(&mut text, out)?;
        undecodable = undecodable.or(text.found().and_then(|found| found.remark()));
    }
    Ok(undecodable.map_or(Ok(()), |remark| out.remark(remark))?)
}

/// Returns the path of the package document (.opf), which holds the manifest and the spine.
fn package_document(package: &mut Package) -> Result<String, Refusal> {
    let mut list = None;
    package.for_each_element(WHAT, "META-INF/container.xml", |element| {
        if element.name() == "rootfile" && list.is_none() {
            list = element.attribute("full-path").map(|path| path.into_owned());
        }
        true
    })?;
    list.or_else(|| package.names().find(|name| has_extension(name, "opf")).map(str::to_owned))
        .ok_or_else(|| Refusal::damaged(WHAT, "it does not list its chapters"))
}

fn chapters(package: &mut Package, list: &str) -> Result<Vec<String>, Refusal> {
    let (mut parts, mut fallbacks, mut spine) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    if !package.has(list) {
        return Err(Refusal::damaged(WHAT, format!("{list} is missing")));
    }
    package.for_each_element(WHAT, list, |element| {
        let own = |name: &str| element.attribute(name).map(|value| value.into_owned()).unwrap_or_default();
        match element.name() {
            // The table of contents only repeats headings.
            "item"
                if CHAPTER_TYPES.iter().any(|kind| own("media-type").contains(kind))
                    && !own("properties").split(' ').any(|word| word == "nav") =>
            {
                parts.insert(own("id"), own("href"));
            }
            // E-readers show pictures, and replace other formats with their fallback.
            "item" if !own("media-type").starts_with("image/") => {
                fallbacks.insert(own("id"), own("fallback"));
            }
            "itemref" => spine.push(own("idref")),
            _ => {}
        }
        true
    })?;
    let chapter =
        |id| std::iter::successors(Some(id), |id| fallbacks.remove(id)).find_map(|id| parts.remove(&id));
    Ok(spine.into_iter().filter_map(chapter).collect())
}

/// Whether a chapter is encrypted. `encryption.xml` alone proves nothing: DRM-free books list obfuscated fonts in it.
fn is_encrypted(package: &mut Package, chapters: &[String], folder: &str) -> Result<bool, Refusal> {
    let Some(list) = package.read("META-INF/encryption.xml")? else { return Ok(false) };
    let chapters: BTreeSet<String> = chapters.iter().map(|chapter| path(folder, chapter)).collect();
    Ok(String::from_utf8_lossy(&list).split(['"', '\'']).any(|value| chapters.contains(&path("", value))))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads a book whose container does not name its package document.
    fn book(encryption: &str) -> Result<String, Refusal> {
        let list = "<package><item id='a' fallback='b'/><item id='b' href='b%201.html' media-type='text/html'/>\
            <item id='c' fallback='c'/><itemref idref='a'/><itemref idref='c'/></package>";
        let file = crate::testing::zip_of(&[
            ("META-INF/container.xml", "<container/>"),
            ("META-INF/encryption.xml", encryption),
            ("book.opf", list),
            ("b 1.html", "<p>bread</p>"),
        ]);
        Ok(crate::testing::collect("book.epub", &file, crate::Options::default())?.all())
    }

    #[test]
    fn a_chapter_in_another_format_is_replaced_by_its_fallback() {
        assert_eq!(base::headings::unmarked(&book("").unwrap()), "bread\n");
    }

    #[test]
    fn encrypted_chapters_are_recognised_by_their_url() {
        assert!(matches!(book("<CipherReference URI='b%201.html'/>"), Err(Refusal::Locked)));
    }

    #[test]
    fn chapters_are_in_the_encoding_that_they_name() {
        let page = "<?xml version='1.0' encoding='windows-1251'?><p>Хлеб</p>";
        let page = encoding_rs::WINDOWS_1251.encode(page).0;
        let text = crate::testing::text_of(|out| html::read(&mut xml::decoded(&*page).unwrap(), out));
        assert_eq!(text.unwrap(), "Хлеб\n");
    }

    #[test]
    fn chapter_paths_are_resolved() {
        for (folder, name, expected) in [
            ("OEBPS", "chapter%201.xhtml#start", "OEBPS/chapter 1.xhtml"),
            ("OEBPS/text", "../one.html", "OEBPS/one.html"),
            ("", "./a/b.html", "a/b.html"),
        ] {
            assert_eq!(path(folder, name), expected);
        }
    }
}
