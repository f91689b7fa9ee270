//! Recognises zip and compound files that have no reader, so that the error can say how to convert them.

use crate::input::Refusal;
use crate::input::refusal::SAVE_AS_DOCX;
use crate::readers::doc::File;
use crate::readers::package::Package;

/// Distinguishes .hwpx from EPUB, which uses the same kind of container.
pub const HWPX_INDEX: &str = "Contents/content.hpf";

/// The entry that identifies a format, the format's description, and a hint.
const COMPOUND_FORMATS: [(&str, &str, &str); 7] = [
    ("PowerPoint Document", "a PowerPoint 97-2003 presentation", "save it as .pptx"),
    ("__properties_version1.0", "an Outlook message (.msg)", "save it as .eml or as text"),
    ("DocInfo", "a Hangul document (.hwp)", SAVE_AS_DOCX),
    ("Quill", "a Publisher document (.pub)", "export it as PDF"),
    ("VisioDocument", "a Visio drawing (.vsd)", "export it as PDF"),
    ("MN0", "a Works document (.wps)", SAVE_AS_DOCX),
    ("PerfectOffice_MAIN", "a WordPerfect document", SAVE_AS_DOCX),
];

pub fn compound(name: &str, file: &File) -> Refusal {
    let (what, hint) = match COMPOUND_FORMATS.iter().find(|(entry, ..)| file.exists(entry)) {
        _ if file.exists("EncryptedPackage") => return Refusal::Locked,
        Some(&(_, what, hint)) => (what, hint),
        None if extension(name) == "wps" => ("a Works document (.wps)", SAVE_AS_DOCX),
        None => ("a file in an unknown format", "export it as text from the program that created it"),
    };
    Refusal::Unread { what, hint }
}

pub fn check_zip(name: &str, package: &Package) -> Result<(), Refusal> {
    let is_iwork = package.has("Index/Document.iwa")
        || package.has("index.apxl")
        || package.has("index.xml") && package.has("buildVersionHistory.plist");
    let (what, hint) = match extension(name).as_str() {
        _ if package.has("encrypted-package") => return Err(Refusal::Locked),
        _ if package.has("xl/workbook.bin") => ("a binary workbook (.xlsb)", "save it as .xlsx"),
        _ if package.has(HWPX_INDEX) => ("a Hangul document (.hwpx)", SAVE_AS_DOCX),
        // Apple's three programs use the same entry names.
        "pages" => ("a Pages document", "export it as Word (.docx)"),
        "numbers" => ("a Numbers spreadsheet", "export it as Excel (.xlsx)"),
        "key" => ("a Keynote presentation", "export it as PowerPoint (.pptx)"),
        _ if is_iwork => ("a Pages, Numbers or Keynote file", "export it as Word, Excel or PowerPoint"),
        _ => return Ok(()),
    };
    Err(Refusal::Unread { what, hint })
}

fn extension(name: &str) -> String {
    name.rsplit_once('.').unwrap_or_default().1.to_ascii_lowercase()
}
