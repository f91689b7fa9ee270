//! What a reader has found out about a text, in a form that can leave the process or the worker that has read it.

use bytes::Bytes;
use catalogue::{DownloadedHandIn, Pupil, RoundKey};
use node::state_machine::{FIELDS_MAX, Origin, TextFields, check_fields};
use rows::labels::Label;
use serde::{Deserialize, Serialize};
use texts::{DownloadedText, Evidence, HandIn, Kind, Metadata, Remark, normalised};

/// A reader's findings at the end of a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Extracted {
    pub origin: Origin,
    /// Warnings about content that is missing or may be wrong.
    pub notes: Vec<String>,
    /// The text's own fields, such as the sender of an e-mail.
    pub fields: TextFields,
    /// The names of further fields that a room cannot store, because they are too long or too many.
    pub fields_left_out: Vec<String>,
    /// The encoded labels of a transcript.
    pub labels: Option<Bytes>,
    /// Set if the text comes from a room's download.
    pub downloaded: Option<Box<Downloaded>>,
    /// See [`Metadata::members`].
    pub members: Vec<String>,
}

/// What a room knew of a text in its download. See [`DownloadedText`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Downloaded {
    pub hand_in: Option<DownloadedHandIn>,
    pub table: Option<Label>,
    pub word_list: Option<String>,
    pub may_be_copy: bool,
    pub word_rules: Option<words::Mode>,
}

impl Extracted {
    /// Describes a text of which only the origin is known.
    pub fn bare(origin: Origin) -> Extracted {
        Extracted {
            origin,
            notes: Vec::new(),
            fields: TextFields::new(),
            fields_left_out: Vec::new(),
            labels: None,
            downloaded: None,
            members: Vec::new(),
        }
    }

    /// The `remarks` are those that came while the text was being read.
    pub fn new(kind: Kind, about: Metadata, remarks: &[Remark]) -> Extracted {
        let origin = origin_of(kind, &about);
        let notes = about.notes.iter().chain(remarks).map(Remark::to_string).collect();
        let labels = about.labels(remarks).map(|labels| labels.encode().into());

        let mut fields = TextFields::new();
        let mut fields_left_out = Vec::new();
        for (name, value) in about.fields {
            let mut field = tidy(TextFields::from([(name.clone(), value)]));
            if fields.len() < FIELDS_MAX && check_fields(&field).is_ok() {
                fields.append(&mut field);
            } else {
                fields_left_out.push(name);
            }
        }

        let downloaded = about.downloaded.map(|text| Box::new(Downloaded::of(*text)));
        Extracted { origin, notes, fields, fields_left_out, labels, downloaded, members: about.members }
    }
}

impl Downloaded {
    fn of(text: DownloadedText) -> Downloaded {
        let hand_in = text.hand_in.map(|HandIn { round, round_key, browser, pupil }| DownloadedHandIn {
            round,
            key: round_key.map(RoundKey),
            pupil: Pupil { browser, name: pupil },
        });
        let word_rules = text.word_rules.and_then(|name| name.parse().ok());
        Downloaded {
            hand_in,
            table: text.table,
            word_list: text.word_list,
            may_be_copy: text.may_be_copy,
            word_rules,
        }
    }
}

/// Builds the record of a text's source file. The upload adds the counts.
pub fn origin_of(kind: Kind, about: &Metadata) -> Origin {
    Origin {
        kind: kind.to_string(),
        encoding: about.encoding.map(|found| found.encoding.name().to_owned()),
        is_guess: about.encoding.is_some_and(|found| found.by == Evidence::Guess),
        reader: texts::VERSION,
        words_by_space: None,
        characters: None,
    }
}

/// Gives names and values the form in which a room stores them.
pub fn tidy(fields: TextFields) -> TextFields {
    fields.into_iter().map(|(name, value)| (normalised(&name), normalised(&value))).collect()
}
