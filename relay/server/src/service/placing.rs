//! What a client says of a file, and what follows for each text in it.

use api::Replace;
use base::ids::Hash;
use catalogue::{Container, Fields, Origin, Placement, Reading, Rights, Upload, file_in_download};
use local::NamePattern;
use node::state_machine::TextFields;
use questions::fields::normalised;

/// Which texts a file replaces, and which fields it gives its own.
#[derive(Clone, Debug)]
pub struct Placing {
    pub rights: Rights,
    pub target: Target,
    /// Those that a person has given.
    pub fields: TextFields,
    /// Those that the client has read from the file's path. `None` if it reads none, from the names in an archive either.
    pub path_fields: Option<TextFields>,
    pub name_fields: Option<NamePattern>,
    /// The file's size, if the client has stated it.
    pub bytes: Option<u64>,
}

/// `source` is a digest of the file's absolute path.
#[derive(Clone, Debug)]
pub enum Target {
    New { source: Option<Hash> },
    Namesakes { source: Option<Hash> },
    File { source: Hash },
    Project(Reading),
}

/// A text of a file.
#[derive(Clone, Debug)]
pub(super) struct Part {
    pub name: String,
    pub container: Container,
    /// How many earlier texts of the file have its name.
    pub namesakes: usize,
}

impl Target {
    pub fn replace(&self) -> Option<Replace> {
        match self {
            Target::New { .. } => None,
            Target::Namesakes { .. } => Some(Replace::Name),
            Target::File { .. } => Some(Replace::File),
            Target::Project(_) => Some(Replace::Project),
        }
    }
}

impl Placing {
    /// For a file of which nothing is known.
    pub fn new(rights: Rights) -> Placing {
        Placing {
            rights,
            target: Target::New { source: None },
            fields: TextFields::new(),
            path_fields: None,
            name_fields: None,
            bytes: None,
        }
    }

    /// `fields` are those that the file itself has for the text.
    pub(super) fn upload(&self, part: &Part, mut fields: Fields) -> Upload {
        for more in [Origin::Read.of(self.read_fields(part)), Origin::Typed.of(tidy(self.fields.clone()))] {
            fields.retain(|name, _| !more.keys().any(|other| other.to_lowercase() == name.to_lowercase()));
            fields.extend(more);
        }
        Upload {
            container: part.container,
            bytes: self.bytes_of(part),
            ..Upload::new(self.placement(part), fields)
        }
    }

    /// The size of an archive says little about one of its texts.
    pub(super) fn bytes_of(&self, part: &Part) -> Option<u64> {
        self.bytes.filter(|_| !part.is_inner())
    }

    /// The values that a text gets from the request.
    pub(super) fn given_fields(&self, part: &Part) -> TextFields {
        let mut fields = self.read_fields(part);
        fields.extend(self.fields.clone());
        fields
    }

    fn read_fields(&self, part: &Part) -> TextFields {
        let mut fields = self.path_fields.clone().unwrap_or_default();
        if part.is_inner() && self.path_fields.is_some() {
            fields.extend(texts::partition_fields(&part.name));
        }

        // The pattern is meant for the names inside an archive, not for its own.
        if let Some(pattern) = self.name_fields.as_ref().filter(|_| part.is_inner()) {
            fields.retain(|name, _| pattern.names().all(|other| other != name));
            fields.extend(pattern.fields(&part.name).unwrap_or_default());
        }
        tidy(fields)
    }

    fn placement(&self, part: &Part) -> Placement {
        match &self.target {
            Target::New { source } => Placement::New { file: source.map(|source| part.source_in(source)) },
            Target::Namesakes { source } if !part.is_inner() => Placement::Namesake { file: *source },
            // The texts of an archive need sources in any case, or those of one name would replace each other.
            Target::Namesakes { source } => {
                let file = part.source_in(source.unwrap_or(Hash::of(&[])));
                if part.namesakes == 0 {
                    Placement::Namesake { file: Some(file) }
                } else {
                    Placement::SameFile(file)
                }
            }
            Target::File { source } => Placement::SameFile(part.source_in(*source)),
            Target::Project(reading) => {
                Placement::Project { reading: reading.clone(), part: reading.part_of(&part.name).to_owned() }
            }
        }
    }
}

impl Part {
    /// A file's only text.
    pub fn whole(name: String) -> Part {
        Part { name, container: Container::None, namesakes: 0 }
    }

    /// Whether it has another name than the file.
    pub fn is_inner(&self) -> bool {
        self.container != Container::None
    }

    pub fn source_in(&self, file: Hash) -> Hash {
        match self.container {
            Container::None => file,
            Container::Archive => Hash::of(format!("{file} {} {}", self.namesakes, self.name).as_bytes()),
            Container::Download => file_in_download(&self.name, self.namesakes),
        }
    }
}

pub(super) fn tidy(fields: TextFields) -> TextFields {
    fields.into_iter().map(|(name, value)| (normalised(&name), normalised(&value))).collect()
}
