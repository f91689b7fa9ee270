//! Extracts the texts of the inputs, and hands each to the working threads in pieces.

use crate::events::{About, End, Events, Next, out_of_order};
use crate::pieces::{Buffer, Extracted, Pieces};
use crate::{Error, ErrorKind, Fields, Files, Input, Note, Refused, document_names, on_threads};
use base::limits;
use parking_lot::Mutex;
use questions::Readings;
use std::io::Read as _;
use std::sync::atomic::Ordering;
use texts::{Evidence, Extraction, Metadata, Preview, ReadEvent, Refusal, Share};

/// Inputs up to this size get one thread each, in parallel.
const SMALL_BYTES: u64 = 4 << 20;
/// The same for the texts within an input, which wait in memory.
const SHORT_BYTES: usize = 1 << 20;

/// One text of an input, with what was made of it. An archive or a mailbox has several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text<T> {
    /// Its path, or `archive/entry`.
    pub path: String,
    /// The same without the folders that all inputs share.
    pub name: String,
    /// Those in the file, such as an e-mail's sender, and those in its name.
    pub fields: Fields,
    /// The result for this text.
    pub value: T,
}

/// Identifies a text by the number of its input, and its number in that. Names need not be unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    pub input: usize,
    pub text: usize,
}

/// The results for the texts of one input.
struct InputResults<T> {
    made: Vec<(String, About, T)>,
    refused: Vec<Refused>,
}

impl<T> InputResults<T> {
    fn one(input: &Input, made: T, metadata: Metadata) -> InputResults<T> {
        let about = About { metadata, kind: None };
        InputResults { made: vec![(input.name().to_owned(), about, made)], refused: Vec::new() }
    }
}

impl Files {
    /// Extracts all texts into memory. Invalid UTF-8 becomes U+FFFD.
    pub fn read(&self) -> Result<Vec<Text<String>>, Error> {
        let collect = |input: &Input, pieces: &Pieces, _| {
            let mut text = Vec::new();
            self.read_in_order(input, pieces, |bytes| text.extend_from_slice(bytes))?;
            Ok(text)
        };
        self.for_each_text(collect, |text| {
            String::from_utf8(text).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into())
        })
    }

    /// Reads all texts, but keeps only their names and fields.
    pub(crate) fn list(&self) -> Result<Vec<Text<Position>>, Error> {
        self.for_each_position(
            |input, pieces, _| self.read_in_order(input, pieces, |_| {}),
            |position, ()| position,
        )
    }

    fn read_in_order(
        &self,
        input: &Input,
        pieces: &Pieces,
        mut take: impl FnMut(&[u8]),
    ) -> Result<(), Error> {
        let mut buffer = Buffer::default();
        while let Some((_, bytes)) =
            pieces.next(&mut buffer).map_err(|error| Error::input(input.name(), &error))?
        {
            self.advance(bytes)?;
            take(bytes);
        }
        Ok(())
    }

    /// Describes each file that can be read, with the first `rows` records of its tables.
    pub fn preview(&self, rows: usize) -> Result<Vec<Preview>, Error> {
        let (extraction, mut previews) = (self.extraction().unwrap_or_default(), Vec::new());
        for input in &self.inputs {
            match extraction.preview_source(input.name(), input.source(input.size())?, rows) {
                Ok(preview) => previews.push(preview),
                Err(Refusal::Io(error)) => return Err(Error::input(input.name(), &error)),
                Err(why) => self.refused.lock().push(Refused::new(input.name(), &why)),
            }
        }
        self.texts_read.store(previews.len(), Ordering::Relaxed);
        Ok(previews)
    }

    pub(crate) fn extraction(&self) -> Option<Extraction> {
        let extraction =
            Extraction::new(self.settings.reading.clone()?, self.sheet.clone()).with_genre(self.genre);
        Some(extraction.with_memory_max(limits::LOCAL_MEMORY_BYTES_MAX))
    }

    /// Whether the [shares](Input::with_share) of an input would each have a part of its text. Otherwise the first has all of it.
    pub fn can_divide(&self, input: &Input) -> Result<bool, Error> {
        let Some(extraction) = self.extraction().filter(|_| input.size().is_some()) else { return Ok(false) };
        let mut head = Vec::new();
        let read = input.open()?.take(texts::HEAD_BYTES as u64).read_to_end(&mut head);
        read.map_err(|error| Error::input(input.name(), &error))?;
        Ok(extraction.can_divide(input.name(), &head))
    }

    /// Calls `make` with each text's pieces and the number of threads to use, then `end` on the result once the text has proved readable.
    pub(crate) fn for_each_text<M, T: Send>(
        &self,
        make: impl Fn(&Input, &Pieces, usize) -> Result<M, Error> + Sync,
        end: impl Fn(M) -> T + Sync,
    ) -> Result<Vec<Text<T>>, Error> {
        self.for_each_position(make, |_, made| end(made))
    }

    pub(crate) fn for_each_position<M, T: Send>(
        &self,
        make: impl Fn(&Input, &Pieces, usize) -> Result<M, Error> + Sync,
        end: impl Fn(Position, M) -> T + Sync,
    ) -> Result<Vec<Text<T>>, Error> {
        let chosen = self.chosen.lock().clone();
        let per_input = for_each_input(&self.inputs, self.threads, |number, size, threads| {
            if chosen.as_ref().is_some_and(|chosen| !chosen.has_input(number)) {
                return Ok(InputResults { made: Vec::new(), refused: Vec::new() });
            }

            // A text that is not selected is dropped like an unreadable one.
            let end_if_chosen = |text, made| {
                let position = Position { input: number, text };
                if chosen.as_ref().is_some_and(|chosen| !chosen.texts.contains(&position)) {
                    return None;
                }
                Some(end(position, made))
            };
            let input = &self.inputs[number];
            let extraction =
                self.extraction().filter(|_| !input.is_text()).map(|it| it.with_share(input.share()));
            if extraction.is_none() && input.share() != Share::ALL {
                let message = format!("{} is counted as it is, so it cannot be divided", input.name());
                return Err(Error::new(ErrorKind::Invalid, message, "count all of it"));
            }
            extract(
                (input, size),
                extraction,
                threads,
                |pieces, threads| make(input, pieces, threads),
                end_if_chosen,
            )
        })?;

        let mut texts = Vec::new();
        let mut refused = Vec::new();
        let mut readings = Readings::default();
        for ((input, name), found) in self.inputs.iter().zip(document_names(&self.inputs)).zip(per_input) {
            let is_one = found.made.len() == 1 && !self.reads_rows();
            for (path, about, value) in found.made {
                let Some(value) = value else { continue };
                let name =
                    if is_one { &name } else { without_shared_folders(&path, input, &name) }.to_owned();
                if let Some(is_transcript) = about.is_transcript().filter(|_| !self.reads_rows()) {
                    readings.add(&name, is_transcript);
                }
                texts.push(Text { fields: self.note_and_describe(input, &path, about), path, name, value });
            }
            refused.extend(found.refused);
        }

        if let Some(chosen) = chosen {
            refused.retain(|file| !chosen.refused.contains(file));
            refused.extend_from_slice(&chosen.refused);
        }
        *self.refused.lock() = refused;
        *self.readings.lock() = readings;
        self.texts_read.store(texts.len(), Ordering::Relaxed);
        Ok(texts)
    }

    pub(crate) fn reads_rows(&self) -> bool {
        let column = self.settings.reading.as_ref().and_then(|reading| reading.column.as_ref());
        column.is_some_and(|column| column.by_row)
    }

    /// Records the warnings about a text, and returns its fields.
    pub(crate) fn note_and_describe(
        &self,
        input: &Input,
        path: &str,
        About { metadata: about, .. }: About,
    ) -> Fields {
        // The first row carries the warnings about its table.
        let mut file = path;
        if self.reads_rows() {
            let table = path.rsplit_once(", row ").map_or(path, |(table, _)| table);
            file = if table.starts_with(input.name()) { table } else { input.name() };
        }
        let name = || file.to_owned();
        let mut notes = self.notes.lock();
        let guess = about.encoding.filter(|found| found.by == Evidence::Guess);
        notes.extend(
            guess.map(|found| Note::GuessedEncoding { name: name(), encoding: found.encoding.name() }),
        );
        notes.extend(about.notes.into_iter().map(|note| Note::Reader { name: name(), note }));

        let named = self.settings.fields.as_ref().map(|pattern| pattern.fields(path));
        if named == Some(None) {
            notes.push(Note::NoFields(path.to_owned()));
        }
        let mut fields = input.partition_fields(path);
        fields.extend(about.fields.into_iter().chain(named.flatten().into_iter().flatten()));
        fields
    }
}

/// Shortens a text's path as its input's was shortened to `short`. A row that one of its cells names has no folders to lose.
pub(crate) fn without_shared_folders<'a>(path: &'a str, input: &Input, short: &str) -> &'a str {
    let folders = input.name().strip_suffix(short).unwrap_or_default();
    path.strip_prefix(folders).unwrap_or(path)
}

/// Works on the small inputs in parallel, then on each large one with all threads. Returns the results in input order.
pub(crate) fn for_each_input<T: Send>(
    inputs: &[Input],
    threads: usize,
    work: impl Fn(usize, Option<u64>, usize) -> Result<T, Error> + Sync,
) -> Result<Vec<T>, Error> {
    let shares = on_threads(inputs.chunks(inputs.len().div_ceil(threads).max(100)), |share| {
        share.iter().map(Input::size).collect::<Vec<_>>()
    });
    let sizes = shares.concat();
    // Among many, a large file is small too. That lets compressed files be unpacked side by side.
    let small_bytes = SMALL_BYTES.max(sizes.iter().flatten().sum::<u64>() / (4 * threads as u64));
    let is_small = |at: &usize| inputs.len() > 1 && sizes[*at].is_some_and(|bytes| bytes <= small_bytes);
    let (small, large): (Vec<_>, Vec<_>) = (0..inputs.len()).partition(is_small);
    let (helpers, small) = (threads.min(small.len()), Mutex::new(small.into_iter()));
    let next_small = || small.lock().next();
    let take_small = |_| {
        let results = std::iter::from_fn(next_small).map(|at| Ok((at, work(at, sizes[at], 1)?)));
        results.collect::<Result<Vec<_>, Error>>().inspect_err(|_| small.lock().by_ref().for_each(drop))
    };
    let mut done = Vec::new();
    for share in on_threads(0..helpers, take_small) {
        done.extend(share?);
    }
    for at in large {
        done.push((at, work(at, sizes[at], threads)?));
    }
    Ok(in_order(done).collect())
}

fn in_order<T>(mut numbered: Vec<(usize, T)>) -> impl Iterator<Item = T> {
    numbered.sort_by_key(|(at, _)| *at);
    numbered.into_iter().map(|(_, item)| item)
}

/// `options` is `None` to take the bytes as they are. `end` also gets the number of the text.
fn extract<M, T: Send>(
    (input, size): (&Input, Option<u64>),
    options: Option<Extraction>,
    threads: usize,
    make: impl Fn(&Pieces, usize) -> Result<M, Error> + Sync,
    end: impl Fn(usize, M) -> T + Sync,
) -> Result<InputResults<T>, Error> {
    // Starting a thread takes longer than counting a short text.
    let for_plain = if size.is_some_and(|bytes| bytes <= SHORT_BYTES as u64) { 1 } else { threads };
    let Some(options) = options else {
        return Ok(InputResults::one(
            input,
            end(0, make(&Pieces::of(input)?, for_plain)?),
            Metadata::default(),
        ));
    };
    // The fast path: all threads can read plain text in parallel.
    if options.is_default()
        && let Some((pieces, mut notes)) = Pieces::of_plain_text(input, size)?
    {
        let made = end(0, make(&pieces, for_plain)?);
        let encoding = pieces.encoding();
        notes.extend(encoding.and_then(|found| found.remark()));
        return Ok(InputResults::one(input, made, Metadata { encoding, notes, ..Metadata::default() }));
    }

    let events = Events::start(input, size, options, threads)?;
    let (helpers, queue) = (if events.is_simple() { 1 } else { threads }, Mutex::new((events, 0)));
    let work = |_| {
        let outcomes = std::iter::from_fn(|| next_text(input, &queue, threads, &make).transpose());
        let ended = outcomes.map(|next| {
            next.map(|(at, text)| (at, text.map(|(name, about, made)| (name, about, end(at, made)))))
        });
        ended.collect::<Result<Vec<_>, Error>>().inspect_err(|_| queue.lock().0 = Events::default())
    };
    let (mut outcomes, mut texts) = (Vec::new(), InputResults { made: Vec::new(), refused: Vec::new() });
    for share in on_threads(0..helpers, work) {
        outcomes.extend(share?);
    }
    for outcome in in_order(outcomes) {
        match outcome {
            Ok(made) => texts.made.push(made),
            Err(refused) => texts.refused.push(refused),
        }
    }
    if texts.made.is_empty() && texts.refused.is_empty() {
        let nothing = Refusal::damaged("archive", "there is no file in it");
        texts.refused.push(Refused::new(input.name(), &nothing));
    }
    Ok(texts)
}

type Outcome<M> = Result<(String, About, M), Refused>;

/// Works on the next text, and returns it with its number. A short text is taken from the queue whole, so that other threads can take
/// the following ones. A long text keeps the queue, and gets all threads.
fn next_text<M>(
    input: &Input,
    queue: &Mutex<(Events, usize)>,
    threads: usize,
    make: impl Fn(&Pieces, usize) -> Result<M, Error>,
) -> Result<Option<(usize, Outcome<M>)>, Error> {
    let mut queue = queue.lock();
    let (events, taken) = &mut *queue;
    let number = std::mem::replace(taken, *taken + 1);
    let refused = |name: &str, why| Ok(Some((number, Err(Refused::new(name, &why)))));
    let name = match events.between_texts() {
        None => return Ok(None),
        Some(ReadEvent::Begin { name, .. }) => name,
        Some(ReadEvent::Refused { name, why }) => return refused(&name, why),
        Some(ReadEvent::Failed(Refusal::Io(error))) => return Err(Error::input(input.name(), &error)),
        Some(ReadEvent::Failed(why)) => return refused(input.name(), why),
        Some(ReadEvent::Text(_) | ReadEvent::Rows(_) | ReadEvent::Remark(_) | ReadEvent::End(_)) => {
            return refused(input.name(), out_of_order());
        }
    };
    let (mut head, mut end) = (Vec::new(), None);
    while end.is_none() && head.len() <= SHORT_BYTES {
        match events.within_text() {
            Next::Task(task) => task(),
            Next::End(how) => end = Some(how),
            Next::Piece(piece) if head.is_empty() => head = piece.into(),
            Next::Piece(piece) => head.extend_from_slice(&piece),
        }
    }
    let text = Extracted { ready: head.into(), ..Extracted::default() };
    let (made, end) = match end {
        Some(End::Refused(name, why)) => return refused(&name, why),
        Some(End::Failed(why)) => return refused(input.name(), why),
        end @ Some(End::Whole(_)) => {
            drop(queue);
            (make(&Pieces::Extracted(Mutex::new(text)), 1), end)
        }
        None => {
            let pieces =
                Pieces::Extracted(Mutex::new(Extracted { events: Some(std::mem::take(events)), ..text }));
            let made = make(&pieces, threads);
            let Pieces::Extracted(text) = pieces else { unreachable!("it was made above") };
            let Extracted { events: rest, end, .. } = text.into_inner();
            *events = rest.filter(|_| end.is_some()).unwrap_or_default();
            (made, end)
        }
    };
    match end {
        Some(End::Whole(about)) => Ok(Some((number, Ok((name, about, made?))))),
        Some(End::Refused(name, why)) => refused(&name, why),
        Some(End::Failed(why)) => refused(input.name(), why),
        // It was not read to its end.
        None => made.and_then(|_| refused(input.name(), out_of_order())),
    }
}

#[cfg(test)]
mod tests {
    use crate::{ErrorKind, Files, Input, Settings};
    use std::ops::ControlFlow;
    use texts::{Options, TextColumn};

    fn files(name: &str, content: &str, by_row: bool, threads: usize) -> Files {
        let reading =
            Some(Options { encoding: None, column: Some(TextColumn { name: "text".to_owned(), by_row }) });
        let settings = Settings { reading, threads: threads.try_into().ok(), ..Settings::default() };
        Files::new(vec![Input::bytes(name, content.to_owned())], settings)
    }

    /// Mostly short ones, and a few that need all threads.
    fn cells() -> Vec<String> {
        (0..3000)
            .map(|number| format!("w{number} and\n").repeat(if number % 1000 == 500 { 150_000 } else { 40 }))
            .collect()
    }

    fn tables() -> [(&'static str, String); 2] {
        let lines = cells().into_iter().map(|cell| format!("{{\"text\": {cell:?}}}\n")).collect();
        let rows: String = cells().into_iter().map(|cell| format!("1,\"{cell}\"\n")).collect();
        [("a.jsonl", lines), ("a.csv", format!("n,text\n{rows}"))]
    }

    #[test]
    fn texts_and_their_order_do_not_depend_on_the_number_of_threads() {
        for (name, content) in tables() {
            for threads in [1, 4] {
                let read = |by_row| {
                    files(name, &content, by_row, threads).read().unwrap().into_iter().map(|text| text.value)
                };
                assert!(read(true).eq(cells()), "the rows of {name} on {threads}");
                assert!(read(false).eq([cells().join("\x0B\n") + "\x0B\n"]), "{name} on {threads}");
                let totals = files(name, &content, false, threads).count().unwrap().table.totals();
                assert_eq!((totals.total, totals.unique), (2 * (2997 * 40 + 3 * 150_000), 3001));
            }
        }
    }

    #[test]
    fn a_late_fault_refuses_the_whole_text_and_names_its_record() {
        let [(name, lines), _] = tables();
        let files = files(name, &[&lines, "{\"text\": oops}\n", &lines].concat(), false, 3);
        assert!(files.count().unwrap().is_empty());
        assert!(files.take_refused()[0].message.contains("record 3001 is malformed"));
    }

    #[test]
    fn cancelling_stops_the_reader_and_all_threads() {
        for (by_row, (name, content)) in [false, true].into_iter().zip(tables()) {
            let files = files(name, &content, by_row, 4).with_progress(|_| ControlFlow::Break(()));
            assert_eq!(files.count().map(drop).unwrap_err().kind, ErrorKind::Cancelled);
        }
    }

    #[test]
    fn a_row_keeps_its_whole_name_whatever_folder_its_table_is_in() {
        let names = |table: &str| -> Vec<String> {
            files("data/of/2020/notes.csv", table, true, 1)
                .read()
                .unwrap()
                .into_iter()
                .map(|text| text.name)
                .collect()
        };
        assert_eq!(names("title,text\nHarbour lights,fog\nMate,rain\n"), ["Harbour lights", "Mate"]);
        assert_eq!(names("title,text\nHarbour lights,fog\n"), ["Harbour lights"]);
        assert_eq!(names("year,text\n1,fog\n2,rain\n"), ["notes.csv, row 2", "notes.csv, row 3"]);
    }

    #[test]
    fn a_count_warns_if_only_some_texts_are_transcripts() {
        let interview = "Mira: Why this island?\nJon: Herring.\nMira: And now?\nJon: I stay.\n";
        let warns = |genre, other: &str| {
            let inputs = vec![Input::bytes("a.txt", interview), Input::bytes("b.txt", other.to_owned())];
            let files = Files::new(inputs, Settings::default()).with_genre(genre);
            files.count().unwrap();
            files.take_notes().iter().any(|note| note.to_string().contains("read differently"))
        };
        let doubtful = "[Mira] Why?\n[Jon] Herring.\n";
        assert!(warns(None, doubtful));
        assert!(!warns(None, interview));
        assert!(!warns(Some(texts::Genre::Transcript), doubtful));
        assert!(!warns(Some(texts::Genre::Prose), doubtful));
    }
}
