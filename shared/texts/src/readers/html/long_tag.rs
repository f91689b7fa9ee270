//! Counts the attributes of an unfinished tag, since html5ever takes quadratic time for them.
//!
//! The tokenizer does not reveal where the tag began, so every possible start is followed at once.

#[derive(Clone, Copy, PartialEq)]
enum State {
    Opened,
    TagName,
    Between,
    Name,
    AfterName,
    BeforeValue,
    Unquoted,
    SingleQuoted,
    DoubleQuoted,
}

#[derive(Default)]
pub struct LongTag {
    unread: String,
    /// Each possible state, with the number of attributes so far.
    states: Vec<(State, usize)>,
}

impl LongTag {
    /// Takes the next slice of input. `has_advanced` says whether a token ended in it.
    pub fn attributes(&mut self, slice: &str, has_advanced: bool) -> usize {
        if has_advanced {
            self.states.clear();
            slice.clone_into(&mut self.unread);
            return 0;
        }
        for byte in std::mem::take(&mut self.unread).bytes().chain(slice.bytes()) {
            self.states.retain_mut(|(state, count)| {
                let Some(next) = state.after(byte) else { return false };
                *count += usize::from(next == State::Name && *state != next);
                *state = next;
                true
            });
            if byte == b'<' {
                // Of two starts that have reached the same state, the earlier one is kept.
                let mut seen = [false; 9];
                self.states.retain(|own| !std::mem::replace(&mut seen[own.0 as usize], true));
                self.states.push((State::Opened, 0));
            }
        }
        self.states.iter().map(|own| own.1).max().unwrap_or(0)
    }
}

impl State {
    fn after(self, byte: u8) -> Option<State> {
        Some(match (self, if byte.is_ascii_whitespace() { b' ' } else { byte }) {
            (Self::SingleQuoted, b'\'') | (Self::DoubleQuoted, b'"') => Self::Between,
            (Self::SingleQuoted | Self::DoubleQuoted, _)
            | (Self::BeforeValue, b' ')
            | (Self::Opened | Self::Unquoted, b'/') => self,
            (Self::Opened, b'a'..=b'z' | b'A'..=b'Z') => Self::TagName,
            (Self::Opened, _) | (_, b'>') => return None,
            (Self::BeforeValue, b'\'') => Self::SingleQuoted,
            (Self::BeforeValue, b'"') => Self::DoubleQuoted,
            (Self::BeforeValue, _) => Self::Unquoted,
            (Self::Name | Self::AfterName, b'=') => Self::BeforeValue,
            (Self::Name | Self::AfterName, b' ') => Self::AfterName,
            (_, b' ' | b'/') => Self::Between,
            (Self::TagName | Self::Unquoted, _) => self,
            _ => Self::Name,
        })
    }
}
