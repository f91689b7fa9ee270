//! What a client says of a file, and what follows for each text in it.

use base::ids::Hash;
use catalogue::identity::{InDoubt, Intent};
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
    /// The title of the list, if the file is a word list.
    pub word_list: Option<String>,
}

#[derive(Clone, Debug)]
pub enum Target {
    /// `file` is a digest of the file's absolute path.
    File {
        file: Option<Hash>,
        intent: Intent,
    },
    Project(Reading),
}

/// A text of a file.
#[derive(Clone, Debug)]
pub(super) struct Part {
    pub name: String,
    pub container: Container,
    /// How many earlier texts of the file have its name.
    pub namesakes: usize,
    /// The label of its table, if it is a whole column.
    pub table: Option<String>,
}

impl Target {
    pub fn may_replace(&self) -> bool {
        !matches!(self, Target::File { intent: Intent::Add(_), .. })
    }
}

impl Placing {
    /// For a file of which nothing is known.
    pub fn new(rights: Rights) -> Placing {
        Placing {
            rights,
            target: Target::File { file: None, intent: Intent::Add(InDoubt::KeepBoth) },
            fields: TextFields::new(),
            path_fields: None,
            name_fields: None,
            bytes: None,
            word_list: None,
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
            table: part.table.clone(),
            word_list: self.word_list.clone(),
            ..Upload::new(self.placement(part), fields)
        }
    }

    /// The size of an archive says little about one of its texts.
    pub(super) fn bytes_of(&self, part: &Part) -> Option<u64> {
        self.bytes.filter(|_| !part.is_inner())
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
        let (mut file, mut intent) = match &self.target {
            Target::File { file, intent } => (*file, *intent),
            Target::Project(reading) => {
                let part = reading.part_of(&part.name).to_owned();
                return Placement::Project { reading: reading.clone(), part };
            }
        };

        // The texts of an archive need sources in any case, or those of one name would replace each other.
        if part.is_inner() && intent == Intent::Replace {
            file.get_or_insert(Hash::of(&[]));
        }

        // Texts that arrive together are no versions of each other.
        if part.namesakes > 0 {
            intent = match intent {
                Intent::Add(_) => Intent::Add(InDoubt::KeepBoth),
                Intent::Follow(_) | Intent::Replace | Intent::ReplaceThis(_) => {
                    Intent::Follow(InDoubt::KeepBoth)
                }
            };
        }
        Placement::File { file: file.map(|file| part.source_in(file)), intent }
    }
}

impl Part {
    /// A file's only text.
    pub fn whole(name: String) -> Part {
        Part { name, container: Container::None, namesakes: 0, table: None }
    }

    /// Whether it has another name than the file.
    pub fn is_inner(&self) -> bool {
        self.container != Container::None
    }

    fn source_in(&self, file: Hash) -> Hash {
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
