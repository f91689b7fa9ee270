//! What a client says of a file, and what follows for each text in it.

use crate::{Downloaded, Extracted, Part};
use base::ids::Hash;
use catalogue::identity::{InDoubt, Intent};
use catalogue::{Container, Fields, Origin, Placement, Reading, Rights, Upload, file_in_download};
use node::state_machine::TextFields;

/// Which texts a file replaces, and which fields it gives its own.
#[derive(Clone, Debug)]
pub struct Placing {
    pub rights: Rights,
    pub target: Target,
    /// The fields that a person has given.
    pub fields: TextFields,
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

impl Target {
    pub fn may_replace(&self) -> bool {
        !matches!(self, Target::File { intent: Intent::Add(_), .. })
    }
}

impl Placing {
    /// Describes a file of which nothing is known. Its texts replace none.
    pub fn new(rights: Rights) -> Placing {
        let target = Target::File { file: None, intent: Intent::Add(InDoubt::KeepBoth) };
        Placing { rights, target, fields: TextFields::new(), word_list: None }
    }

    /// Describes a text to the catalogue. `read` is `None` if its bytes are stored unchanged.
    pub fn upload(&self, part: &Part, read: Option<&Extracted>) -> Upload {
        let own = read.map(|read| read.fields.clone()).unwrap_or_default();
        let mut upload = Upload {
            container: part.container,
            bytes: part.bytes,
            labels: read.and_then(|read| read.labels.clone()),
            table: part.table.clone(),
            word_list: self.word_list.clone(),
            ..Upload::new(self.placement(part), self.fields(part, own))
        };

        if let Some(known) = read.and_then(|read| read.downloaded.as_deref()) {
            upload.table = known.table.clone().map(Box::new);
            upload.word_list.clone_from(&known.word_list);
            upload.word_rules = known.word_rules;
            self.restore(&mut upload.placement, part, known);
        }
        upload
    }

    /// The fields of a text or a table. Those of its path take the place of its `own`, and given ones take the place of both.
    pub fn fields(&self, part: &Part, own: TextFields) -> Fields {
        // A download does not say which of its fields a person has typed.
        let origin = if part.container == Container::Download { Origin::Unknown } else { Origin::Read };
        let mut fields = origin.of(own);

        for more in [Origin::Read.of(part.path_fields.clone()), Origin::Typed.of(self.fields.clone())] {
            fields.retain(|name, _| !more.keys().any(|other| other.to_lowercase() == name.to_lowercase()));
            fields.extend(more);
        }
        fields
    }

    /// Says which stored text or table the part replaces.
    pub fn placement(&self, part: &Part) -> Placement {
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
                Intent::Follow(_) | Intent::Replace => Intent::Follow(InDoubt::KeepBoth),
                Intent::ReplaceThis(_) => intent,
            };
        }
        Placement::File { file: file.map(|file| part.source_in(file)), intent }
    }

    /// Lets a text of a room's download count as it did there. A project's texts stay with their files.
    fn restore(&self, placement: &mut Placement, part: &Part, known: &Downloaded) {
        let Placement::File { file, intent } = placement else { return };

        // Equal short texts are copies, unless they come from separate files.
        if known.may_be_copy {
            *file = None;
        } else if *intent == Intent::Add(InDoubt::KeepBoth) {
            *file = Some(file_in_download(&part.name, part.namesakes));
        }

        // Only managers add rounds.
        if let Some(hand_in) = &known.hand_in
            && self.rights == Rights::All
        {
            *placement = Placement::DownloadedHandIn(hand_in.clone());
        }
    }
}
