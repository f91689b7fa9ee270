//! Matches single words against patterns with `*` and `?`, byte by byte and without recursion.

/// A glob pattern for one normalised word.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern(pub Vec<Part>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Byte(u8),
    /// `?`
    OneLetter,
    /// `*`
    AnyLetters,
}

impl Pattern {
    pub fn has_wildcards(&self) -> bool {
        self.0.iter().any(|part| !matches!(part, Part::Byte(_)))
    }

    /// Returns the literals between wildcards, and whether each is anchored at the start and at the end of the word.
    pub fn literals(&self) -> impl Iterator<Item = (Vec<u8>, [bool; 2])> {
        let mut at = 0;
        self.0.split(|part| !matches!(part, Part::Byte(_))).map(move |parts| {
            let (start, end) = (at, at + parts.len());
            at = end + 1;
            let byte = |part: &Part| if let Part::Byte(byte) = part { Some(*byte) } else { None };
            (parts.iter().filter_map(byte).collect(), [start == 0, end == self.0.len()])
        })
    }

    pub fn append(&mut self, other: Pattern) {
        self.0.extend(other.0);
    }

    /// Backtracks only to the last `*`, which can absorb anything that an earlier one could.
    pub fn matches(&self, word: &[u8]) -> bool {
        let (mut part, mut at) = (0, 0);
        let mut last_any = None;
        loop {
            match self.0.get(part) {
                Some(Part::AnyLetters) => {
                    last_any = Some((part + 1, at));
                    part += 1;
                    continue;
                }
                Some(Part::Byte(byte)) if word.get(at) == Some(byte) => {
                    (part, at) = (part + 1, at + 1);
                    continue;
                }
                Some(Part::OneLetter) if at < word.len() => {
                    let rest = &word[at + 1..];
                    at += 1 + rest.iter().take_while(|byte| **byte & 0xC0 == 0x80).count();
                    part += 1;
                    continue;
                }
                None if at == word.len() => return true,
                _ => {}
            }
            match last_any {
                Some((behind, from)) if from < word.len() => {
                    last_any = Some((behind, from + 1));
                    (part, at) = (behind, from + 1);
                }
                _ => return false,
            }
        }
    }
}
