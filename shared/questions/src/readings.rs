//! Notices when only some texts of an answer were read as transcripts. The frequencies of names then cannot be compared.

/// The name of the first text of each kind. Rows and subtitles are of neither, since they have no labels to count.
#[derive(Clone, Debug, Default)]
pub struct Readings {
    transcript: Option<String>,
    other: Option<String>,
}

impl Readings {
    /// Takes note of a text.
    pub fn add(&mut self, name: &str, is_transcript: bool) {
        let first = if is_transcript { &mut self.transcript } else { &mut self.other };
        first.get_or_insert_with(|| name.to_owned());
    }

    /// Adds the texts of a comparison's other side.
    pub fn merge(&mut self, more: Readings) {
        self.transcript = self.transcript.take().or(more.transcript);
        self.other = self.other.take().or(more.other);
    }

    /// `None` if all were read alike.
    pub fn warning(&self) -> Option<String> {
        let (transcript, other) = self.transcript.as_ref().zip(self.other.as_ref())?;
        Some(format!(
            "the texts were read differently: speakers' names are left out of transcripts such as {transcript}, but any in {other} are \
            counted. To count them alike, read all as transcripts, or all as prose"
        ))
    }
}
