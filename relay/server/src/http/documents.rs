//! Routes for stored texts, and the parameters that say how to read an uploaded file.

use super::access::{Access, Id, not_permitted};
use super::body::{Buffered, announced_length, check_announced, text};
use super::description::Binary;
use super::error::{ApiError, ApiResult};
use super::idempotency::IdempotencyKey;
use super::keep_alive;
use super::query::{NoParameters, Query};
use crate::api::{
    AddedFile, Described, DescribedText, Description, DocumentList, DocumentView, MissingChunks, url_part,
    view,
};
use crate::driver::NodeHandle;
use crate::intake::{Cause, ENCODINGS_HINT, Encoding, Extraction, Options, TextColumn, Unreadable};
use crate::long_work;
use crate::service::{NewFile, Stored};
use api::{Renaming, Replace, WORD_LIST_PREFIX, code};
use axum::Json;
use axum::body::{Body, Bytes};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use base::ids::{DocumentId, Hash};
use base::limits;
use catalogue::identity::{InDoubt, Intent};
use catalogue::migrate::is_own_field;
use catalogue::{Reading, Rights};
use futures_util::{Stream, StreamExt as _, stream};
use node::api::{ClusterView, ErrorCode};
use node::state_machine::{Document, Retention, TextFields, check_fields};
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::sync::Arc;
use stored::views::Extent;
use texts::{Genre, Labels};
use uploads::{Placing, Target, tidy};
use utoipa::{IntoParams, ToSchema};

#[derive(Clone, Debug, Serialize, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct AddParameters {
    /// The file name. Its extension helps to detect the format
    #[param(max_length = 1024)]
    #[serde(default = "unnamed")]
    name: String,
    /// `false`: delete the text after a day, like one uploaded only for a count
    #[param(default = true)]
    #[serde(default = "yes")]
    keep: bool,
    /// The character encoding, such as `windows-1251`. Detected by default
    encoding: Option<String>,
    /// Read only this column of a table
    column: Option<String>,
    /// Read only this sheet of a workbook, by name or number
    sheet: Option<String>,
    /// Store each row of a table as a separate text, with the other columns as its fields
    #[param(default = false)]
    #[serde(default)]
    rows: bool,
    /// `plain`: use the bytes unchanged, without detecting format or encoding. `transcript` or `prose`: leave out the speakers' labels,
    /// or keep them, whatever is detected
    #[param(value_type = Option<TakenAs>, inline)]
    r#as: Option<String>,
    /// Take the place of stored texts, which stay as earlier versions. An equal text is not stored again
    #[param(inline)]
    replace: Option<Replace>,
    /// `true`: count it beside stored texts of which it may be a version. `false`: refuse it then. The default is `true` only for an upload
    /// without `source`, `rows` and `replace`
    keep_both: Option<bool>,
    /// Any string that identifies the file, such as a digest of its absolute path. Only a digest of it is stored. In a project it is
    /// the file's path, and by default its name
    #[param(max_length = 1024)]
    source: Option<String>,
    /// Fields of the texts, as a JSON object. They pass to later versions
    #[param(example = r#"{"author":"Jane Austen"}"#)]
    fields: Option<String>,
    /// Fields that follow from the file's path, in the same form. With it, texts in an archive also get those of their `key=value` folders
    path_fields: Option<String>,
    /// Take fields from the names of the texts in an archive
    #[param(example = "author year")]
    name_fields: Option<String>,
    /// With `replace=project`: the digests of the file's bytes and of the options with which it is read, separated by a dot
    #[param(pattern = r"^[0-9a-f]{64}\.[0-9a-f]{64}$")]
    reading: Option<String>,
    /// The file's size, if it is sent in parts or without a `Content-Length`. The trash makes way only for a file that can fit
    bytes: Option<u64>,
}

pub fn unnamed() -> String {
    "text".to_owned()
}

fn digest_of_source(source: &str) -> Hash {
    Hash::of(source.as_bytes())
}

fn yes() -> bool {
    true
}

#[derive(Clone, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ListParameters {
    /// Select texts by id, name or fields (`author=Jane Austen & year<1815`). Separate several with commas
    #[serde(default)]
    documents: String,
    /// How to list duplicates. `false`: one of each, as questions use them. `true`: all copies, even those whose name
    /// or fields do not match. By default, exactly the texts that `documents` selects
    copies: Option<bool>,
    /// Read `documents` as a deletion does: refuse it if it is unclear, and match values as they are written
    #[param(default = false)]
    #[serde(default)]
    strict: bool,
    /// With `offset` or `limit`: let a table stand for its rows if all of them are selected, as it does without those
    #[param(default = false)]
    #[serde(default)]
    tables: bool,
    /// Keep only the texts and tables that were stored with this `source`
    source: Option<String>,
    /// Skip this many texts, in the order of their names
    offset: Option<usize>,
    /// List at most this many
    #[param(maximum = 100_000)]
    limit: Option<usize>,
}

/// List the texts
#[utoipa::path(
    get, path = "/documents", tag = "texts", operation_id = "list_documents",
    params(ListParameters),
    responses(
        (status = 200, body = DocumentList),
        (status = 413, description = "`too_large`: more than 100,000 rows of parts of tables are selected"),
    ),
)]
pub async fn list(access: Access, Query(parameters): Query<ListParameters>) -> ApiResult<Response> {
    let stored = match parameters.copies {
        None => Stored::AsChosen,
        Some(false) => Stored::Once,
        Some(true) => Stored::WithCopies,
    };
    let ListParameters { documents, strict, tables, source, offset, limit, .. } = parameters;
    let catalogue = access.node.catalogue().await?;
    let cluster = access.node.cluster().await?;
    let of_source = match source {
        Some(source) => Some(access.node.texts_of_source(digest_of_source(&source)).await?),
        None => None,
    };

    long_work::run(|| {
        let mut chosen = if strict {
            catalogue.choose_to_change(&[documents], stored)?.0
        } else {
            catalogue.choose(&documents, stored)?
        };
        if let Some(ids) = of_source {
            chosen.keep_only(&ids, &catalogue.tables);
        }

        let mut list = catalogue.list_chosen(chosen, stored, Extent { tables, offset, limit })?;
        for text in list.documents.iter_mut().filter(|_| !cluster.incomplete.is_empty()) {
            text.incomplete = missing_chunks(&cluster, text.id);
        }
        Ok(Json(list).into_response())
    })
}

/// Set fields of texts
///
/// Fields are metadata, such as author or year. Questions can select texts by them.
#[utoipa::path(
    patch, path = "/documents", tag = "texts", operation_id = "describe_documents",
    request_body = Description,
    responses((status = 200, body = Described)),
)]
pub async fn describe(
    access: Access,
    _: NoParameters,
    Buffered(body): Buffered<Json<Description>>,
) -> ApiResult<Json<Described>> {
    let hint = r#"send {"texts":[{"text":"emma.txt","fields":{"author":"Jane Austen"}}]} with Content-Type: application/json"#;
    let Json(description) = body.map_err(|error| error.hint(hint))?;
    let texts = description.texts.into_iter().map(|DescribedText { text, fields }| (text, fields));
    let may_describe = |text: &Document| access.check_own(text.by.as_ref());
    Ok(Json(Described { described: access.node.describe_texts(texts.collect(), may_describe).await? }))
}

/// Store the text of a file
///
/// Returns once enough members have the text on disk. Each text in an archive becomes a separate document, as does each
/// row of a table with `rows`.
#[utoipa::path(
    post, path = "/documents", tag = "texts", operation_id = "add_document",
    params(AddParameters, IdempotencyKey),
    request_body(
        content = inline(Binary), content_type = "application/octet-stream",
        description = "The file", example = json!("one two two"),
    ),
    responses(
        (status = 201, body = AddedFile, headers(("Location", description = "The document's URL"))),
        (status = 202, body = AddedFile, description = "Sent instead of 201 through a proxy, if storing takes longer than 15 s"),
        (status = 408, description = "`timeout`: the text stopped arriving"),
        (status = 409, description = "`may_be_version`: send it again with `replace` or `keep_both`; `conflict`: the limit on documents is reached"),
        (status = 413, description = "`too_large`, or `unreadable_file`"),
        (status = 415, description = "`unreadable_file`: the hint says what to do"),
        (status = 422, description = "`key_reused`: the `Idempotency-Key` was sent with another text"),
        (status = 507, description = "`storage_full`"),
    ),
)]
pub async fn add(
    access: Access,
    Query(parameters): Query<AddParameters>,
    key: IdempotencyKey,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Response> {
    check_announced(&headers, Some(&parameters.name))?;
    let parameters = AddParameters { bytes: parameters.bytes.or(announced_length(&headers)), ..parameters };
    let adding = parameters.check(access.rights())?;
    let permit = access.admit_upload().await?;
    let is_proxied = access.is_proxied;
    let add = |reading| async move {
        let _permit = permit;
        let added = store(&access.uploader(), adding, &key, "documents", text(body, reading)).await?;
        Ok(created(&access, added))
    };
    Ok(keep_alive::answer_change(is_proxied, add).await)
}

/// Validated [`AddParameters`].
pub struct Adding {
    file: NewFile,
    /// How the texts in the file are read. `None`: its bytes are stored unchanged.
    extraction: Option<Extraction>,
}

impl AddParameters {
    pub fn check(mut self, rights: Rights) -> ApiResult<Adding> {
        self.name = named(self.name)?;
        let file = self.new_file(rights)?;
        let AddParameters { encoding, column, sheet, rows, r#as: taken_as, .. } = self;
        let mut options = read_options(encoding.as_deref(), column, sheet, taken_as.as_deref())?;
        if rows {
            let column = options.as_mut().and_then(|it| it.options.column.as_mut()).ok_or_else(|| {
                ApiError::bad_request("rows=true requires the column that contains the text")
                    .hint("add column=NAME")
            })?;
            column.by_row = true;
        }
        Ok(Adding { file, extraction: options })
    }

    fn new_file(&self, rights: Rights) -> ApiResult<NewFile> {
        let target = self.target(rights)?;
        let fields = self.fields.as_deref().map(fields_in).transpose()?.unwrap_or_default();
        let word_list = title_of_word_list(&self.name).map(str::to_owned);
        let name_fields = self.name_fields.as_deref().map(str::parse).transpose();
        Ok(NewFile {
            name: self.name.clone(),
            retention: if self.keep { Retention::Keep } else { Retention::Transient },
            placing: Placing { rights, target, fields: tidy(fields), word_list },
            bytes: self.bytes,
            path_fields: self.path_fields.as_deref().map(fields_in).transpose()?,
            name_fields: name_fields
                .map_err(|hint| ApiError::bad_request("name_fields names no field").hint(hint))?,
        })
    }

    fn target(&self, rights: Rights) -> ApiResult<Target> {
        let refusal = |message: &str, hint: &str| ApiError::bad_request(message).hint(hint);
        if self.replace.is_some() && !self.keep {
            return Err(refusal("a temporary text replaces none", "leave out replace, or keep=false"));
        }
        if self.reading.is_some() && self.replace != Some(Replace::Project) {
            return Err(refusal(
                "reading is for the files of a project",
                "add replace=project, or leave it out",
            ));
        }

        if self.keep_both == Some(true) && matches!(self.replace, Some(Replace::Name | Replace::Project)) {
            return Err(refusal(
                "an upload cannot both replace a text and keep it",
                "leave out replace or keep_both",
            ));
        }

        let file = self.source.as_deref().map(digest_of_source);
        let is_bare = file.is_none() && !self.rows;
        let keeps_both = !self.keep || self.keep_both.unwrap_or(is_bare);
        let in_doubt = if keeps_both { InDoubt::KeepBoth } else { InDoubt::Ask };
        match self.replace {
            None => Ok(Target::File { file, intent: Intent::Add(in_doubt) }),
            Some(Replace::Name) => Ok(Target::File { file, intent: Intent::Replace }),
            Some(Replace::File) if file.is_none() => {
                Err(refusal("replace=file needs a source", "add source=…"))
            }
            Some(Replace::File) => Ok(Target::File { file, intent: Intent::Follow(in_doubt) }),
            Some(Replace::Project) if rights != Rights::All => {
                Err(not_permitted("only a link to manage changes a project"))
            }
            Some(Replace::Project) => {
                let digests = self.reading.as_deref().and_then(|reading| reading.split_once('.'));
                let digests =
                    digests.and_then(|(content, options)| content.parse().ok().zip(options.parse().ok()));
                let (content, options) = digests
                    .ok_or_else(|| refusal("replace=project needs a reading", "add reading=DIGEST.DIGEST"))?;
                let path = self.source.clone().unwrap_or_else(|| self.name.clone());
                Ok(Target::Project(Reading { path: named(path)?, content, options }))
            }
        }
    }
}

/// A request says that it is about a word list by the name that it gives.
fn title_of_word_list(name: &str) -> Option<&str> {
    name.strip_prefix(WORD_LIST_PREFIX)
}

fn fields_in(json: &str) -> ApiResult<TextFields> {
    let refusal =
        |message: String| ApiError::bad_request(message).hint(r#"write fields as {"author":"Jane Austen"}"#);
    let fields =
        api::parse_fields(json).map_err(|error| refusal(format!("the fields cannot be read: {error}")))?;
    if let Some(name) = fields.keys().find(|name| !is_own_field(name)) {
        return Err(refusal(format!("the name \"{name}\" is reserved")));
    }
    check_fields(&fields).map_err(refusal)?;
    Ok(fields)
}

/// Validates a text's name, and replaces a blank one with the default.
pub fn named(name: String) -> ApiResult<String> {
    if name.trim().is_empty() {
        return Ok(unnamed());
    }
    if name.len() > limits::DOCUMENT_NAME_BYTES_MAX {
        let message = format!("a document's name has at most {} bytes", limits::DOCUMENT_NAME_BYTES_MAX);
        return Err(ApiError::bad_request(message).hint("shorten it"));
    }
    Ok(name)
}

/// `route` is the namespace of the idempotency key.
pub async fn store(
    node: &NodeHandle,
    Adding { file, extraction }: Adding,
    key: &IdempotencyKey,
    route: &str,
    content: impl Stream<Item = ApiResult<Bytes>>,
) -> ApiResult<AddedFile> {
    let id = |number| key.document(route, number);
    let taken = match extraction {
        Some(options) => node.store_file(file, options, id, content).await?,
        None => node.store_unchanged(file, id(0), content).await?,
    };
    if let [first, more @ ..] = &taken.doubts[..] {
        return Err(ApiError::in_doubt(first, more));
    }

    let catalogue = if taken.tables.is_empty() { Arc::default() } else { node.catalogue().await? };
    long_work::run(move || view::added_file(&taken, &catalogue))
        .ok_or_else(|| ApiError::defect("a file was taken without a text"))
}

pub fn created(access: &Access, added: AddedFile) -> Response {
    let location = format!("{}/documents/{}", access.base, added.first.document.id);
    long_work::run(|| (StatusCode::CREATED, [(header::LOCATION, location)], Json(added)).into_response())
}

/// Show a text's name and size
#[utoipa::path(
    get, path = "/documents/{document}", tag = "texts", operation_id = "show_document",
    params(("document" = DocumentId, Path, description = "The text's id")),
    responses((status = 200, body = DocumentView)),
)]
pub async fn show(
    access: Access,
    Id(document): Id<DocumentId>,
    _: NoParameters,
) -> ApiResult<Json<DocumentView>> {
    let incomplete = missing_chunks(&access.node.cluster().await?, document);
    let known = access.node.document(document).await;
    if known.as_ref().map_or_else(|error| error.code == ErrorCode::NotFound, Document::is_table)
        && let Some(view) = access.node.catalogue().await?.view_in_tables(document)
    {
        return Ok(Json(DocumentView { incomplete, ..view }));
    }

    Ok(Json(DocumentView { incomplete, ..access.node.described(&known?).await? }))
}

/// Rename a text
///
/// It keeps its id, its fields and the results of its counts.
#[utoipa::path(
    patch, path = "/documents/{document}", tag = "texts", operation_id = "rename_document",
    params(("document" = DocumentId, Path, description = "The text's id")),
    request_body = Renaming,
    responses(
        (status = 200, body = DocumentView),
        (status = 409, description = "`conflict`: the cluster's state is full"),
    ),
)]
pub async fn rename(
    access: Access,
    Id(document): Id<DocumentId>,
    parameters: NoParameters,
    Buffered(body): Buffered<Json<Renaming>>,
) -> ApiResult<Json<DocumentView>> {
    let Json(Renaming { name }) =
        body.map_err(|error| error.hint(r#"send {"name":"Emma"} with Content-Type: application/json"#))?;
    let known = access.node.any_text(document).await?;
    access.check_own(known.by.as_ref())?;

    let name = name.trim();
    let title = title_of_word_list(name);
    if title.is_some() != known.word_list().is_some() {
        let message = format!("the names of word lists, and no others, begin with \"{WORD_LIST_PREFIX}\"");
        return Err(ApiError::bad_request(message).hint("choose another name"));
    }

    access.node.rename_document(document, title.unwrap_or(name)).await?;
    show(access, Id(document), parameters).await
}

fn missing_chunks(cluster: &ClusterView, document: DocumentId) -> Option<MissingChunks> {
    // A row has the state of its table.
    cluster
        .incomplete
        .iter()
        .find(|text| rows::rows_of(text.document).contains(&document))
        .map(view::missing_chunks)
}

#[derive(Clone, Copy, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct RemoveParameters {
    /// Keep the results of the jobs that counted the text. They still show its words
    #[param(default = false)]
    #[serde(default)]
    keep_results: bool,
}

/// Delete a text
///
/// Its earlier versions go too, also from the trash. So do the results of the jobs that counted it, unless `keep_results` is set. Running
/// jobs of it are cancelled.
#[utoipa::path(
    delete, path = "/documents/{document}", tag = "texts", operation_id = "delete_document",
    params(("document" = DocumentId, Path, description = "The text's id"), RemoveParameters),
    responses(
        (status = 204, description = "Deleted"),
    ),
)]
pub async fn remove(
    access: Access,
    Id(document): Id<DocumentId>,
    Query(parameters): Query<RemoveParameters>,
) -> ApiResult<StatusCode> {
    let may_delete = |text: &Document| access.check_own(text.by.as_ref());
    access.node.delete_by_id(document, parameters.keep_results, may_delete).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Read a text
///
/// Returns the extracted text, not the original file.
#[utoipa::path(
    get, path = "/documents/{document}/content", tag = "texts", operation_id = "read_document",
    params(("document" = DocumentId, Path, description = "The text's id"), ByteRange),
    responses((status = 200, body = inline(Binary), content_type = "application/octet-stream")),
)]
pub async fn content(
    access: Access,
    Id(document): Id<DocumentId>,
    Query(range): Query<ByteRange>,
) -> ApiResult<Response> {
    if range.labels {
        with_labels(access.node, document, range).await
    } else {
        content_of(access.node, document, range).await
    }
}

/// It is put together in memory. That is a hundred hours of speech.
const WITH_LABELS_BYTES_MAX: u64 = 8 << 20;

/// A transcript as it was before its labels were left out. Any other text is the same with and without them.
async fn with_labels(node: NodeHandle, id: DocumentId, range: ByteRange) -> ApiResult<Response> {
    let Some(labels) = node.labels_of(id).await? else { return content_of(node, id, range).await };
    let document = node.document(id).await?;
    if document.bytes > WITH_LABELS_BYTES_MAX {
        let error = ApiError::bad_request("this transcript is too long to be sent with its labels");
        return Err(error.hint("read it without them"));
    }

    let mut text = Vec::new();
    for block in &document.blocks {
        text.extend_from_slice(&node.read_block(*block).await?);
    }
    let whole =
        Labels::restore(&labels, &text).ok_or_else(|| ApiError::defect("the stored labels are damaged"))?;
    let Range { start, end } = range.within(whole.len() as u64);
    let content = Bytes::from(whole).slice(start as usize..end as usize);
    Ok((download_headers(&document.name, end - start), content).into_response())
}

pub async fn content_of(node: NodeHandle, document: DocumentId, range: ByteRange) -> ApiResult<Response> {
    let document = match node.document(document).await {
        Ok(table) if table.is_table() => {
            let hint = "read its rows, which GET rows lists, or download the room";
            return Err(ApiError::bad_request("a table has no text of its own").hint(hint));
        }
        Err(error) if error.code == ErrorCode::NotFound => {
            let tables = node.catalogue().await?.tables.clone();
            let slot = tables.rows.find(document).ok_or(error)?;
            let text = tables.read_row(&node, slot).await?;
            let Range { start, end } = range.within(text.len() as u64);
            let headers = download_headers(&tables.rows.name(slot), end - start);
            return Ok((headers, text.slice(start as usize..end as usize)).into_response());
        }
        document => document?,
    };

    let Range { start, end } = range.within(document.bytes);
    let parts: Vec<_> = stored::parts_of(&document.blocks, start..end).collect();
    let read = move |(block, part)| {
        let node = node.clone();
        async move { node.read_block(block).await.map(|bytes| bytes.slice(part)) }
    };
    let mut blocks = Box::pin(stream::iter(parts).then(read));
    // Reads the first block up front, so that an unreadable document gets an error status, not a broken stream.
    let first = blocks.next().await.transpose()?;
    let stream = stream::iter(first.map(Ok)).chain(blocks);
    Ok((download_headers(&document.name, end - start), Body::from_stream(stream)).into_response())
}

fn download_headers(name: &str, bytes: u64) -> HeaderMap {
    let mut headers = HeaderMap::new();
    headers.insert(header::CONTENT_LENGTH, HeaderValue::from(bytes));
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    headers.insert(header::CONTENT_DISPOSITION, attachment(name));
    headers
}

impl ByteRange {
    fn within(&self, bytes: u64) -> Range<u64> {
        let end = self.end.map_or(bytes, |end| end.min(bytes));
        self.start.unwrap_or(0).min(end)..end
    }
}

#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ByteRange {
    /// Skip this many bytes
    start: Option<u64>,
    /// Stop before this byte
    end: Option<u64>,
    /// Put back what was left out of a transcript: its title, its speakers' labels and its stage directions
    #[param(default = false)]
    #[serde(default)]
    labels: bool,
}

/// A `Content-Disposition` that makes a browser save the response under this name (RFC 6266, RFC 8187).
pub fn attachment(name: &str) -> HeaderValue {
    HeaderValue::try_from(format!("attachment; filename*=UTF-8''{}", url_part(name)))
        .unwrap_or(HeaderValue::from_static("attachment"))
}

/// The values of `as`.
#[derive(ToSchema)]
#[schema(rename_all = "lowercase")]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
pub enum TakenAs {
    Plain,
    Transcript,
    Prose,
}

/// Parses the parameters `encoding`, `column`, `sheet` and `as`. `None`: store the bytes unchanged.
pub fn read_options(
    encoding: Option<&str>,
    column: Option<String>,
    sheet: Option<String>,
    taken_as: Option<&str>,
) -> ApiResult<Option<Extraction>> {
    let genre = taken_as.and_then(Genre::named);
    match taken_as {
        None => {}
        Some(_) if genre.is_some() => {}
        Some("plain") if encoding.is_none() && column.is_none() && sheet.is_none() => return Ok(None),
        Some("plain") => {
            let error = ApiError::bad_request("as=plain cannot be combined with encoding, column or sheet");
            return Err(error.hint("leave out one of them"));
        }
        Some(other) => {
            let error = ApiError::bad_request(format!("a file cannot be read as \"{other}\""));
            return Err(error.hint("leave `as` out, or send as=plain, as=transcript or as=prose"));
        }
    }
    let named = |name: &str| {
        Encoding::for_label(name.as_bytes()).ok_or_else(|| {
            ApiError::bad_request(format!("no encoding is called \"{name}\"")).hint(ENCODINGS_HINT)
        })
    };
    let column = column.map(|name| TextColumn { name, by_row: false });
    Ok(Some(
        Extraction::new(Options { encoding: encoding.map(named).transpose()?, column }, sheet)
            .with_genre(genre),
    ))
}

impl From<Unreadable> for ApiError {
    fn from(Unreadable { cause, message, hint }: Unreadable) -> ApiError {
        let error = match cause {
            Cause::Limit => ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, code::UNREADABLE_FILE, message),
            Cause::Content | Cause::Io => {
                ApiError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, code::UNREADABLE_FILE, message)
            }
            Cause::Server => ApiError::busy(message),
        };
        error.hint(hint)
    }
}
