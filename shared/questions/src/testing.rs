//! A corpus in memory, for tests of questions.

use crate::{Corpus, Error, Scan, Text};
use search::{Segment, Segmenter};
use words::{Mode, Table};

/// Texts called `0`, `1` and so on. They are read in tiny pieces, so that hits cross segments.
pub struct Strings<'a>(pub Mode, pub &'a [&'a str]);

impl Corpus for Strings<'_> {
    type Error = Error;
    type Count = Table;

    fn mode(&self) -> Mode {
        self.0
    }

    fn scan<S, T>(
        &self,
        scan: &Scan,
        begin: impl Fn(Option<usize>) -> S,
        add: impl Fn(&S, &Segment) -> Result<(), Error>,
        end: impl Fn(S) -> Result<T, Error>,
    ) -> Result<Vec<(Text, T)>, Error> {
        let read = |(index, text): (usize, &&str)| {
            let (state, mut segmenter) = (begin(None), Segmenter::new(&scan.query, scan.span));
            for piece in text.as_bytes().chunks(7) {
                segmenter.push(piece)?.iter().try_for_each(|segment| add(&state, segment))?;
            }
            add(&state, &segmenter.finish())?;
            Ok((Text { name: index.to_string(), ..Text::default() }, end(state)?))
        };
        self.1.iter().enumerate().map(read).collect()
    }
}
