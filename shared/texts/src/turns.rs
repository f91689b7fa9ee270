//! Finds where the speaker changes in subtitles.
//!
//! A name or a dash marks a new turn. Most files mark none between captions, so a caption without a name also starts a turn
//! if the one before it ended a sentence.

use crate::writer::TextWriter;
use std::io;

pub struct Turns<'a, 'b> {
    out: &'a mut TextWriter<'b>,
    speaker: String,
    is_new_caption: bool,
    is_after_sentence: bool,
}

impl<'a, 'b> Turns<'a, 'b> {
    pub fn new(out: &'a mut TextWriter<'b>) -> Self {
        Turns { out, speaker: String::new(), is_new_caption: false, is_after_sentence: false }
    }

    pub fn begin_caption(&mut self) {
        self.is_new_caption = true;
    }

    /// Writes a line and leaves it open, since a record boundary may follow.
    pub fn line(&mut self, line: &str, speaker: Option<&str>) -> io::Result<()> {
        let line = line.trim();
        if line.is_empty() {
            return Ok(());
        }
        let is_name = |name: &&str| name.split(' ').all(|word| word.starts_with(char::is_uppercase));
        let speaker = speaker.or(line.split_once(": ").map(|(name, _)| name).filter(is_name));
        let speaker = speaker.map(|name| &name[..name.floor_char_boundary(crate::NAME_BYTES_MAX)]);
        let is_other =
            speaker.map_or(self.is_new_caption && self.is_after_sentence, |name| name != self.speaker);
        if is_other || line.starts_with(['-', '‐', '–', '—']) || line.starts_with(">>") {
            self.out.end_record();
            speaker.unwrap_or_default().clone_into(&mut self.speaker);
        }
        let end = line.trim_end_matches(['"', '\'', '”', '“', '»', '」', ' ']);
        self.is_after_sentence =
            end.ends_with(['.', '!', '?', '。', '！', '？', '؟', '।', ']']) && !end.ends_with("..");
        self.is_new_caption = false;
        self.out.end_line()?;
        self.out.push(line)
    }
}
