//! The routes of the HTTP API that the page needs for its answers, with the parameters that it uses.

use super::count::LoadedCount;
use super::room::{Fetched, Room};
use super::{Failure, blocks};
use base::ids::DocumentId;
use base::limits;
use bridge::Attachment;
use bytes::Bytes;
use catalogue::{Answer, Query};
use js_sys::{Array, Uint8Array};
use local::texts::Labels;
use node::api::{ErrorCode, Reply, Request};
use node::state_machine::{Job, JobKind};
use questions::content_words::ContentWords;
use questions::keywords::{Compare, Reference};
use questions::matches::Listed;
use questions::selection::Selection;
use questions::word_list::{self, Order};
use questions::{Analysis, Answered, Ask, Common, Listing, Question, Registry, Subject};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, BufWriter, Write};
use stored::browsing::{Browsing, Summarising};
use stored::chosen::Stored;
use stored::sides::{Counted, common_rules, sides};
use stored::{Archive, Selected, ServiceResult, StoredCorpus, request_error};
use web_sys::Blob;
use words::{Mode, ReportWord, lacks_dictionaries, prefix_as_counted};

type Outcome = Result<Attachment, Failure>;

/// Of a download.
const PIECE_BYTES: usize = 4 << 20;

pub async fn answer(room: &mut Room, path: &str) -> Outcome {
    let (route, query) = path.split_once('?').unwrap_or((path, ""));
    match route.split('/').collect::<Vec<_>>()[..] {
        ["documents"] => list(room, parse(query)?),
        ["documents", text, "content"] => content(room, text, parse(query)?).await,
        ["tables"] => summarise(room, query),
        ["rows"] => browse(room, parse(query)?),
        ["jobs", job, "words"] => words_of_job(room, job, query).await,
        ["stop-words"] => Ok(stop_words(parse(query)?)),
        ["compare"] => compare(room, query).await,
        ["download"] => download(room).await,
        _ => {
            let Search { found, .. } =
                questions::register(Search { name: route, found: None }).add::<ContentWords>();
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
    takes_analysis: bool,
) -> Result<(Common, Analysis), Failure> {
    let mut common: Common = parse(query)?;
    common.mode.get_or_insert(room.word_rules);
    let mut analysis: Analysis = if takes_analysis { parse(query)? } else { Analysis::default() };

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
    tables: bool,
}

/// A registered question. Only its last step depends on its type, which keeps the worker small.
struct Registered {
    takes_analysis: bool,
    needs_count: bool,
    answer: Answering,
}

/// Takes the query string, and at last the fingerprint of the texts.
type Answering = fn(&str, (Common, Analysis), Selected, Fetched, Option<String>) -> Outcome;

struct Search<'a> {
    name: &'a str,
    found: Option<Registered>,
}

impl Registry for Search<'_> {
    fn add<Q: Question>(mut self) -> Self {
        if Q::NAME == self.name {
            let takes_analysis = !Q::SIGNATURE.analysis.is_empty();
            self.found = Some(Registered { takes_analysis, needs_count: Q::NEEDS_COUNT, answer: run::<Q> });
        }
        self
    }
}

async fn ask(room: &mut Room, question: Registered, query: &str) -> Outcome {
    let options = shared_options(room, query, question.takes_analysis).await?;
    let Common { documents, matches, .. } = &options.0;
    let which = documents.as_ref().map_or("", Selection::as_str);
    let jobs = room.jobs().await?;
    let mut texts = room.catalogue.select(which, named(&jobs, which), options.0.word_rules(), &|| Ok(()))?;
    let Presentation { labels, tables, .. } = parse(query)?;
    let fingerprint = if labels { Some(texts.label()) } else { None };
    if tables {
        texts.listed_max = limits::SHOWN_ROWS_MAX;
    }

    room.load(&mut texts).await?;
    texts.warnings.extend(room.warning());
    let count = if texts.has_rows() {
        // The question counts them itself, and their list keeps the result.
        None
    } else if question.needs_count {
        room.count_together(&texts, &jobs).await
    } else if let Some(count) = room.finished_count(&texts, &jobs).await {
        Some(count)
    } else if *matches == Listed::Always {
        // Otherwise each search would count all texts to list the words that it matched.
        room.count_alone(&texts).ok()
    } else {
        room.own_count(&texts)
    };
    (question.answer)(query, options, texts, Fetched { count }, fingerprint)
}

fn run<Q: Question>(
    query: &str,
    options: (Common, Analysis),
    texts: Selected,
    fetched: Fetched,
    fingerprint: Option<String>,
) -> Outcome {
    let Presentation { limit, cursor, .. } = parse(query)?;
    let mut ask = request::<Q>(query, options)?;
    ask.limit = Q::PAGING.map(|paging| limit.unwrap_or(paging.page));
    ask.cursor = cursor;
    ask.check()?;

    let warnings = texts.warnings.clone();
    let key = texts.has_rows().then(|| texts.key());
    let mut answer = StoredCorpus::new(fetched, texts).with_key(key).answer(|corpus| ask.answer(corpus))?;
    answer.warn(warnings);
    answer.fingerprint = fingerprint;
    Ok(json(&answer))
}

fn named<'a>(jobs: &'a [Job], id: &str) -> Option<&'a Job> {
    let id = id.trim().parse().ok()?;
    jobs.iter().find(|job| job.id == id)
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
    let mut ask = request::<Compare>(query, shared_options(room, query, true).await?)?;
    ask.limit = Some(top);
    ask.analysed.analysis.check(ask.common.word_rules())?;

    let jobs = room.jobs().await?;
    let b = if reference_list.is_some() { &a } else { &b };
    let both = sides(&room.catalogue, &jobs, &a, b, &|| Ok(()))?;
    let rules = common_rules(&both, ask.common.word_rules())?;
    let mut warnings = stored::sides::warnings_of(&both);
    warnings.extend(room.warning());
    let [a, b] = both;

    let target = (a.name, count(room, a.counted, &jobs, rules, &mut warnings).await?);
    let reference = match reference_list {
        Some(which) => {
            let list = room.catalogue.word_list(&which)?;
            (list.name().to_owned(), Reference::List(room.read_list(&list).await?))
        }
        None => (b.name, Reference::Count(count(room, b.counted, &jobs, rules, &mut warnings).await?)),
    };

    let mut answer = ask.compare(target, reference, None)?;
    answer.warn(warnings);
    Ok(json(&answer))
}

/// The word list of one side. Texts that the cluster cannot count are counted here.
async fn count(
    room: &mut Room,
    side: Counted,
    jobs: &[Job],
    (mode, kind): (Mode, JobKind),
    warnings: &mut Vec<String>,
) -> Result<LoadedCount, Failure> {
    let mut texts = match side {
        Counted::Job(job) => return Ok(room.table(&job).await?),
        Counted::Texts(texts) if kind == JobKind::Words => Selected::of(texts, mode),
        Counted::Rows(texts) if kind == JobKind::Words => Selected { mode, warnings: Vec::new(), ..*texts },
        Counted::Texts(_) | Counted::Rows(_) => {
            return Err(
                stored::sides::refusal("only one side is a count of phrases", "compare two counts").into()
            );
        }
    };

    if let Some(table) = room.finished_count(&texts, jobs).await {
        return Ok(table);
    }

    room.load(&mut texts).await?;
    warnings.append(&mut texts.warnings);
    if let Some(count) = room.count_together(&texts, jobs).await {
        return Ok(count);
    }
    Ok(room.count_alone(&texts)?)
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct WordsOfJob {
    prefix: String,
    min: u64,
    limit: Option<u64>,
}

async fn words_of_job(room: &mut Room, job: &str, query: &str) -> Outcome {
    let WordsOfJob { prefix, min, limit } = parse(query)?;
    let mut ask = request::<Listing>(query, shared_options(room, query, false).await?)?;
    let jobs = room.jobs().await?;
    let unknown = || request_error(ErrorCode::NotFound, "there is no such count", "count the texts again");
    let job = named(&jobs, job).ok_or_else(unknown)?;

    let mode = job.options.mode;
    ask.common.mode = Some(mode);
    let prefix = prefix_as_counted(mode, &prefix);
    let selection = word_list::Selection {
        prefix,
        min,
        order: Order::Count,
        after: None,
        only: None,
        hidden: ask.hidden(mode),
    };
    let limit = limit.unwrap_or(limits::WORDS_PAGE_DEFAULT) as usize;
    let (found, last) = selection.uncollated(&room.table(job).await?, limit)?;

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

#[derive(Default, Deserialize)]
#[serde(default)]
struct Summary {
    documents: String,
    field: String,
    countable: bool,
}

fn summarise(room: &mut Room, query: &str) -> Outcome {
    let Summary { documents, field, countable } = parse(query)?;
    let summary = match room.summary.take() {
        Some((known, summary)) if known == query => summary,
        _ => room.catalogue.summarise(Summarising { which: &documents, field: &field, countable })?,
    };
    Ok(json(&room.summary.insert((query.to_owned(), summary)).1))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Page {
    documents: String,
    search: String,
    sort: String,
    descending: bool,
    after: Option<DocumentId>,
    offset: usize,
    limit: usize,
}

fn browse(room: &Room, Page { documents, search, sort, descending, after, offset, limit }: Page) -> Outcome {
    let page = Browsing { which: &documents, search: &search, sort: &sort, descending, after, offset, limit };
    Ok(json(&room.catalogue.browse(page)?))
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
