//! Names the well-known exports that have no reader, so that nobody takes their labels for text.

use crate::input::Remark;
use crate::input::bytes::has;

const AS_RIS: &str = "export the records as RIS or CSV instead";
const AS_TABLE: &str = "copy the articles into a table, with a column for their text";

/// The vendor, two marks that its export has, and what to do. The first mark has a rare letter, since every plain text is searched for it.
const EXPORTS: [(&str, [&str; 2], &str); 9] = [
    ("ProQuest", ["ProQuest document ID:", "Publication title:"], AS_RIS),
    ("ProQuest", ["____________________", "Publication info:"], AS_RIS),
    ("Europresse", ["·", "Numéro de document : news·"], AS_TABLE),
    ("Europresse", ["·", "Document number: news·"], AS_TABLE),
    ("Scopus", ["EXPORT DATE:", "Scopus"], AS_RIS),
    ("RefWorks", ["RT Journal Article", "\nT1 "], AS_RIS),
    ("Ovid", ["<1>", "Ovid Technologies"], AS_RIS),
    ("EBSCO", ["Record: 1", "Accession Number:"], AS_RIS),
    ("NewsBank", ["Record Number:", "NewsBank"], AS_TABLE),
];

/// Europresse has its marks after each article, and articles are rarely longer than this.
const SAMPLE_BYTES: usize = 64 << 10;

pub fn export_in(sample: &str) -> Option<Remark> {
    let sample = &sample.as_bytes()[..sample.len().min(SAMPLE_BYTES)];
    let (vendor, _, hint) =
        EXPORTS.iter().find(|(_, marks, _)| marks.iter().all(|mark| has(sample, mark.as_bytes())))?;
    Some(Remark::UnreadExport { vendor, hint })
}
