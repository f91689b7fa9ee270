//! Lists the parts of texts: chapters, articles, or equal parts.

#[cfg(test)]
mod tests;

pub use corpus::parts::{CHAPTERS, FRONT_MATTER, PART_FIELD};

use crate::report::{Block, row};
use crate::{Answer, Corpus, Error, Options, Question};
use corpus::parts::{Division, Part};
use corpus::tasks::{Measure, Tally};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use tables::Sheet;
use words::Mode;

/// List the chapters or other parts of texts
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(clap::Args, utoipa::IntoParams))]
#[cfg_attr(feature = "describe", into_params(parameter_in = Query))]
pub struct Outline {
    /// 'chapters', which is the default, or a number of equal parts
    #[cfg_attr(feature = "describe", arg(long, value_name = "PARTS"), param(example = "chapters"))]
    pub parts: Option<String>,
    /// Begin a part at each line that matches this regular expression
    #[cfg_attr(feature = "describe", arg(long, value_name = "REGEX"))]
    pub headings: Option<String>,
}

/// The parts of texts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct PartList {
    /// In the order of the texts' names, then by position.
    pub parts: Vec<TextPart>,
}

/// One part of a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "describe", derive(utoipa::ToSchema))]
pub struct TextPart {
    /// The id of a stored text, or the path of a file.
    pub document: String,
    /// The name of the text.
    pub name: String,
    /// The heading, or a name such as `Part 3`.
    pub title: String,
    /// The byte offset of its start.
    pub at: u64,
    /// The number of words.
    pub total: u64,
}

impl Question for Outline {
    type Answer = PartList;
    const NAME: &str = "parts";
    const OPERATION: &str = "list_parts";
    const QUOTES_TEXTS: bool = true;

    fn check(&self, _: Mode) -> Result<(), Error> {
        Division::new(self.parts.as_deref(), self.headings.as_deref()).map(drop)
    }

    fn answer(&self, corpus: &Corpus<'_>, _: &Options) -> Result<PartList, Error> {
        let division =
            Division::new(self.parts.as_deref(), self.headings.as_deref())?.unwrap_or(Division::Chapters);
        corpus.with_parts(&division, |divided| {
            let tallied = divided.run(&Tally::new(Measure::Always))?;
            let sizes = tallied.sizes(divided)?;
            let wholes = corpus.texts()?;
            let texts = divided.texts()?;

            let listed = (0..texts.len()).filter_map(|index| {
                let Part { whole, title, bytes } = texts.part(index)?;
                Some(TextPart {
                    document: wholes.id(*whole),
                    name: wholes.name(*whole),
                    title: title.clone(),
                    at: bytes.start as u64,
                    total: sizes[index],
                })
            });
            Ok(PartList { parts: listed.collect() })
        })
    }

    fn report<'a>(&self, list: &'a PartList) -> Result<Vec<Block<'a>>, Error> {
        Ok(vec![Block::table(list.sheet(), &[0; 4], "there are no texts")])
    }
}

impl Answer for PartList {
    fn sheet(&self) -> Sheet<'_> {
        let rows = self.parts.iter().map(|part| row![&*part.name, &*part.title, part.at, part.total]);
        Sheet { name: "parts", head: vec!["text", "part", "at", "words"], rows: rows.collect() }
    }
}

/// Splits the id of a part, `TEXT#START-END`, into that of its text and its bytes.
pub fn locate(id: &str) -> Option<(&str, Range<u64>)> {
    let (text, bytes) = id.rsplit_once('#')?;
    let (start, end) = bytes.split_once('-')?;
    Some((text, start.parse().ok()?..end.parse().ok()?))
}
