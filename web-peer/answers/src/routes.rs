//! The routes of the HTTP API that the page needs for its answers, with the parameters that it uses.

use super::room::{Fetched, Room};
use super::{Failure, blocks};
use base::ids::{DocumentId, JobId};
use base::limits;
use bridge::Attachment;
use bytes::Bytes;
use catalogue::{Answer, Query};
use corpus::Unlimited;
use js_sys::{Array, Uint8Array};
use local::texts::Labels;
use node::api::{ErrorCode, Reply, Request};
use questions::keywords::Compare;
use questions::word_list::{Order, Selection};
use questions::{Analysis, Answered, Ask, Common, Listing, Question, Registry, Signature, Subject};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufWriter, Write};
use stored::browsing::Browsing;
use stored::chosen::Stored;
use stored::sides::Other;
use stored::{Archive, Selected, ServiceResult, Wanted, request_error};
use web_sys::Blob;
use words::{ReportWord, lacks_dictionaries, prefix_as_counted};

type Outcome = Result<Attachment, Failure>;

/// Of a download.
const PIECE_BYTES: usize = 4 << 20;

pub async fn answer(room: &mut Room, path: &str) -> Outcome {
    let (route, query) = path.split_once('?').unwrap_or((path, ""));
    match route.split('/').collect::<Vec<_>>()[..] {
        ["documents"] => list(room, parse(query)?),
        ["documents", text, "content"] => content(room, text, parse(query)?).await,
        ["tables"] => summarise(room, query).await,
        ["rows"] => browse(room, query).await,
        ["jobs", job, "words"] => words_of_job(room, job, query).await,
        ["stop-words"] => Ok(stop_words(parse(query)?)),
        ["compare"] => compare(room, query).await,
        ["download"] => download(room).await,
        _ => {
            let Search { found, .. } = questions::register_routes(Search { name: route, found: None });
            ask(room, found.ok_or(Failure::UnknownRoute)?, query).await
        }
    }
}

pub fn json(value: &impl Serialize) -> Attachment {
    Attachment::Bytes(serde_json::to_vec(value).expect("answers are JSON")[..].into())
}

fn parse<T: DeserializeOwned>(query: &str) -> ServiceResult<T> {
    serde_urlencoded::from_str(query).map_err(|error| {
        request_error(ErrorCode::BadRequest, format!("the parameters cannot be read: {error}"), "")
    })
}

/// The options that questions share, with the list of lemmas that they name.
async fn shared_options(
    room: &mut Room,
    query: &str,
    signature: Signature,
) -> Result<(Common, Analysis), Failure> {
    let mut common: Common = parse(query)?;
    common.mode.get_or_insert(room.word_rules);
    let mut analysis = parse::<Analysis>(query)?.for_signature(signature);

    let typed: Vec<(String, String)> = parse(query)?;
    let languages = common.stop_words.split(',').chain(analysis.forms.as_deref());
    let is_unspaced = |words: &str| lacks_dictionaries(words.as_bytes());
    if typed.iter().any(|(_, value)| is_unspaced(value))
        || languages.filter_map(local::stop_list).any(is_unspaced)
    {
        crate::load_dictionaries().await?;
    }

    if let Some(which) = &analysis.lemmas {
        let list = room.catalogue.word_list(which)?;
        analysis.lemma_list = Some(room.read_list(&list).await?);
    }
    Ok((common, analysis))
}

fn request<Q: Subject>(query: &str, (common, analysis): (Common, Analysis)) -> Result<Ask<Q>, Failure> {
    Ok(Ask::new(parse(query)?, common, analysis, local::stop_words)?)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Presentation {
    limit: Option<u64>,
    cursor: Option<String>,
    labels: bool,
}

/// A registered question. Only its last step depends on its type, which keeps the worker small.
struct Registered {
    signature: Signature,
    key_of: fn(&str) -> Result<Option<JobId>, questions::Error>,
    answer: Answering,
}

/// Takes the query string. It has no answer while the texts are wanted to be counted.
type Answering = fn(&str, (Common, Analysis), &mut Selected, &Fetched) -> Result<Option<Attachment>, Failure>;

struct Search<'a> {
    name: &'a str,
    found: Option<Registered>,
}

impl Registry for Search<'_> {
    fn add<Q: Question>(mut self) -> Self {
        if Q::NAME == self.name {
            self.found = Some(Registered { signature: Q::SIGNATURE, key_of: Q::key_of, answer: run::<Q> });
        }
        self
    }
}

async fn ask(room: &mut Room, question: Registered, query: &str) -> Outcome {
    let (common, analysis) = shared_options(room, query, question.signature).await?;
    let Presentation { labels, cursor, .. } = parse(query)?;
    let wanted = Wanted { labels, ..Wanted::new(&common, analysis.length()) };
    let continued = cursor.as_deref().map_or(Ok(None), question.key_of)?;

    room.refresh_jobs().await?;
    let mut texts = room.catalogue.select(&wanted, continued, &|id| room.fetched.job(id), &Unlimited)?;
    room.load(&mut texts).await?;
    loop {
        if let Some(answer) =
            (question.answer)(query, (common.clone(), analysis.clone()), &mut texts, &room.fetched)?
        {
            return Ok(answer);
        }
        room.provide_count(&mut texts).await;
    }
}

fn run<Q: Question>(
    query: &str,
    options: (Common, Analysis),
    texts: &mut Selected,
    fetched: &Fetched,
) -> Result<Option<Attachment>, Failure> {
    let Presentation { limit, cursor, .. } = parse(query)?;
    let mut ask = request::<Q>(query, options)?;
    ask.limit = Q::PAGING.map(|paging| limit.unwrap_or(paging.page));
    ask.cursor = cursor;
    ask.check()?;
    Ok(stored::answer(fetched, texts, &ask)?.as_ref().map(json))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Sides {
    a: String,
    b: String,
    top: u64,
    reference_list: Option<String>,
}

async fn compare(room: &mut Room, query: &str) -> Outcome {
    let Sides { a, b, top, reference_list } = parse(query)?;
    let mut ask = request::<Compare>(query, shared_options(room, query, Compare::SIGNATURE).await?)?;
    ask.limit = Some(top);
    ask.analysed.analysis.check(ask.common.word_rules())?;

    let mut list = None;
    if let Some(which) = reference_list {
        let stored = room.catalogue.word_list(&which)?;
        list = Some((stored.name().to_owned(), room.read_list(&stored).await?));
    }

    room.refresh_jobs().await?;
    let wanted = Wanted { which: a, ..Wanted::new(&ask.common, ask.analysed.analysis.length()) };
    let other = Other::new(&b, list.is_some());
    let mut sides = room.catalogue.sides(&wanted, other, &|id| room.fetched.job(id), &Unlimited)?;
    for side in &mut sides {
        room.load(&mut side.texts).await?;
    }
    loop {
        if let Some(answer) = stored::compare(&room.fetched, &mut sides, &ask, list.clone())? {
            return Ok(json(&answer));
        }
        for side in &mut sides {
            room.provide_count(&mut side.texts).await;
        }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct WordsOfJob {
    prefix: String,
    min: u64,
    limit: Option<u64>,
}

/// The word list of a finished count, which can outlive its text.
async fn words_of_job(room: &mut Room, job: &str, query: &str) -> Outcome {
    let WordsOfJob { prefix, min, limit } = parse(query)?;
    let mut ask = request::<Listing>(query, shared_options(room, query, Listing::SIGNATURE).await?)?;
    let table = room.result(job).await?.table;

    let mode = table.mode();
    ask.common.mode = Some(mode);
    let prefix = prefix_as_counted(mode, &prefix);
    let selection =
        Selection { prefix, min, order: Order::Count, after: None, only: None, hidden: ask.hidden(mode) };
    let (found, last) =
        selection.uncollated(&*table, limit.unwrap_or(limits::WORDS_PAGE_DEFAULT) as usize)?;

    let words = found.iter().map(|(word, rank)| ReportWord::new(word, rank.count)).collect();
    let list = api::WordList { words, cursor: last.map(|last| last.to_string()) };
    Ok(json(&Answered::plain(list, ask.option_warnings())))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Which {
    documents: String,
}

/// The page reads only the ids, of one copy of each text.
fn list(room: &Room, Which { documents }: Which) -> Outcome {
    let texts = room.catalogue.choose(&documents, Stored::Once)?.texts;
    let ids: Vec<_> = texts.iter().map(|text| serde_json::json!({ "id": text.id })).collect();
    Ok(json(&serde_json::json!({ "documents": ids })))
}

/// The texts of a summary or a page of rows. Only a search reads them.
async fn browsed(room: &mut Room, query: &str) -> Result<Selected, Failure> {
    let mut common: Common = parse(query)?;
    common.mode.get_or_insert(room.word_rules);
    let Wanted { which, mentioning, mode, .. } = Wanted::new(&common, 1);
    let mut texts = room.catalogue.browsed(&which, mode)?;
    if let Some(search) = mentioning {
        room.load(&mut texts).await?;
        texts.keep_mentioning(&room.fetched, &search, true)?;
    }
    Ok(texts)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Summary {
    field: String,
}

async fn summarise(room: &mut Room, query: &str) -> Outcome {
    let Summary { field } = parse(query)?;
    let summary = match room.summary.take() {
        Some((known, summary)) if known == query => summary,
        _ => {
            let texts = browsed(room, query).await?;
            room.catalogue.summarise(texts, &field)
        }
    };
    Ok(json(&room.summary.insert((query.to_owned(), summary)).1))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Page {
    search: String,
    sort: String,
    descending: bool,
    after: Option<DocumentId>,
    offset: usize,
    limit: usize,
}

async fn browse(room: &mut Room, query: &str) -> Outcome {
    let Page { search, sort, descending, after, offset, limit } = parse(query)?;
    let texts = browsed(room, query).await?;
    let page = Browsing { search: &search, sort: &sort, descending, after, offset, limit };
    Ok(json(&room.catalogue.browse(texts, page)?))
}

#[derive(Deserialize)]
struct ByteRange {
    start: u64,
    end: u64,
    /// Whether a transcript's labels are put back. The range must then be all of it.
    #[serde(default)]
    labels: bool,
}

async fn content(room: &Room, id: &str, ByteRange { start, end, labels }: ByteRange) -> Outcome {
    let deleted = || request_error(ErrorCode::NotFound, "there is no such text", "it may have been deleted");
    let id = id.parse().map_err(|_| deleted())?;

    let tables = &room.catalogue.tables;
    if let Some(slot) = tables.rows.find(id) {
        let group = tables.text_blocks(tables.rows.group_of(slot));
        blocks::fetch(&room.node, group.to_vec()).await?;
        let pieces: Vec<Bytes> = group.iter().copied().map(blocks::read).collect::<Result<_, _>>()?;
        let row = tables.row_in(slot, &pieces.concat().into())?;
        let [start, end] = [start, end.max(start)].map(|at| at.min(row.len() as u64) as usize);
        return Ok(Attachment::Bytes(row[start..end].into()));
    }

    let parts: Vec<_> =
        stored::parts_of(&room.catalogue.text(id).ok_or_else(deleted)?.blocks, start..end).collect();
    blocks::fetch(&room.node, parts.iter().map(|(block, _)| *block).collect()).await?;

    let mut bytes = Vec::new();
    for (block, part) in parts {
        bytes.extend_from_slice(&blocks::read(block)?[part]);
    }

    if labels
        && let Reply::Catalogue(Answer::Labels(Some(labels))) =
            room.node.ask(Request::ReadCatalogue { query: Query::Labels(id) }).await?
    {
        bytes = Labels::restore(&labels, &bytes).unwrap_or(bytes);
    }
    Ok(Attachment::Bytes(bytes[..].into()))
}

#[derive(Deserialize)]
struct Sample {
    words: Option<String>,
}

fn stop_words(Sample { words }: Sample) -> Attachment {
    json(&stored::stop_word_lists(words.as_deref(), local::stop_lists(), local::stop_list))
}

/// It has no limit of its own, since it is the way out for texts that are too large for questions.
async fn download(room: &Room) -> Outcome {
    let archive = Archive::read(&room.node, &room.catalogue).await?;
    blocks::fetch(&room.node, archive.blocks()).await?;

    let pieces = Array::new();
    let written = archive.write(blocks::read, true, BufWriter::with_capacity(PIECE_BYTES, Pieces(&pieces)));
    let file = written.ok().and_then(|()| Blob::new_with_blob_sequence(&pieces).ok());
    let full =
        || request_error(ErrorCode::TooLarge, "the browser has no room for the download", "close other tabs");
    Ok(Attachment::Blob(file.ok_or_else(full)?))
}

/// Collects blobs, which the browser can move to disk.
struct Pieces<'a>(&'a Array);

impl Write for Pieces<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let piece = Blob::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(bytes)));
        self.0.push(&piece.map_err(|_| io::ErrorKind::OutOfMemory)?.into());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
