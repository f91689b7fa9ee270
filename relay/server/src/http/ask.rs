//! The routes for questions about texts. One generic handler serves every [`Question`], and describes it to OpenAPI.

use super::access::Access;
use super::description::Described;
use super::error::{ApiError, ApiResult};
use super::jobs::check_top;
use super::keep_alive;
use super::query::Query;
use crate::api::{StopWordList, StopWordLists};
use crate::long_work;
use crate::service::{Blocking, CorpusError, StoredCorpus, StoredCount, stop_list, stop_lists};
use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use node::wire::invitation::Permission;
use questions::forms::Form;
use questions::keywords::{Compare, Compared, Reference};
use questions::{Analysed, Analysis, Hidden, Options, Paging, Question, Registry, check_range};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize};
use std::collections::BTreeSet;
use utoipa::openapi::path::{HttpMethod, OperationBuilder, Parameter, ParameterIn, Paths};
use utoipa::openapi::{ArrayBuilder, Content, ObjectBuilder, Ref, RefOr, ResponseBuilder, Schema, Type};
use utoipa::{IntoParams, PartialSchema as _, ToSchema};
use words::Mode;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct CorpusParameters {
    /// Ids, names, or conditions such as `author=Jane Austen & year<1815`, separated by commas; or the id of a job, for its texts. By default all texts
    #[param(pattern = r"\S")]
    #[serde(default, deserialize_with = "non_empty")]
    documents: String,
    /// Word rules
    #[param(inline)]
    #[serde(default)]
    mode: Mode,
    /// Name texts as the page does: `Ana: My holidays` if Ana is its `author` and has added it, or if another author's text has the same name
    #[param(default = false)]
    #[serde(default)]
    labels: bool,
}

/// A program whose list is empty by mistake must not get an answer about all texts.
fn non_empty<'de, D: Deserializer<'de>>(which: D) -> Result<String, D::Error> {
    let which = Some(String::deserialize(which)?).filter(|which| !which.trim().is_empty());
    which.ok_or_else(|| D::Error::custom("it is empty. Leave it out to select all texts"))
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct PageParameters {
    #[param(minimum = 1)]
    limit: Option<u64>,
    /// The cursor of the previous page
    cursor: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Hiding {
    /// Hide the stop words of these languages, separated by commas. `GET stop-words` lists them
    #[param(example = "english")]
    #[serde(default)]
    stop_words: String,
    /// Hide these words or phrases, and phrases that begin or end with one. They may have wildcards. Separate them by commas or line ends
    #[param(example = "ship,boat")]
    #[serde(default)]
    without: String,
}

impl Hiding {
    pub fn read(&self, mode: Mode) -> ApiResult<Hidden> {
        self.read_with(mode, false)
    }

    fn read_with(&self, mode: Mode, keeps_negations: bool) -> ApiResult<Hidden> {
        let mut hidden = Hidden::default();
        for language in self.stop_words.split(',').filter(|language| !language.trim().is_empty()) {
            let list = stop_list(language).ok_or_else(|| {
                ApiError::bad_request(format!("there is no list of stop words for \"{language}\""))
                    .hint("GET stop-words lists the languages; `without` takes your own words")
            })?;
            hidden.add(mode, list.as_bytes());
        }
        if keeps_negations {
            hidden.show_negations(mode);
        }
        hidden.add_list(mode, &self.without);
        Ok(hidden)
    }
}

fn analysis_parameters(names: &[&str]) -> Vec<Parameter> {
    Analysis::into_params(|| None).into_iter().filter(|it| names.contains(&&*it.name)).collect()
}

/// Loads its lists.
async fn load(access: &Access, analysis: &mut Analysis) -> ApiResult<()> {
    access.check_analysis(analysis.reveals_order())?;
    analysis.unstemmed = analysis.forms.as_deref().and_then(stop_list);
    if let Some(which) = &analysis.lemmas {
        analysis.lemma_list = Some(access.node.read_list(which).await?.1);
    }
    Ok(())
}

/// All query parameters of a question's route.
fn parameters<Q: Question + IntoParams>() -> Vec<Parameter> {
    let mut all = CorpusParameters::into_params(|| None);
    if Q::HIDES_WORDS {
        all.extend(Hiding::into_params(|| None));
    }
    all.extend(Q::into_params(|| None));
    if let Some(Paging { rows, page, page_max, cursor: pattern, .. }) = Q::PAGING
        && let Ok([mut limit, mut cursor]) = <[_; 2]>::try_from(PageParameters::into_params(|| None))
    {
        limit.description = Some(format!("Number of {rows}, 1 to {page_max}; by default {page}"));
        cursor.schema = Some(ObjectBuilder::new().schema_type(Type::String).pattern(pattern).into());
        all.push(limit);
        all.extend(pattern.map(|_| cursor));
    }
    all.extend(analysis_parameters(Q::ANALYSIS));
    all
}

impl Registry for Described {
    fn add<Q: Question<Answer: ToSchema> + clap::Args + IntoParams>(self) -> Described {
        let help = Q::augment_args(clap::Command::new(Q::NAME));
        let details =
            help.get_long_about().and_then(|all| Some(all.to_string().split_once("\n\n")?.1.to_owned()));
        let json = Content::new(Some(Ref::from_schema_name(Q::Answer::name())));
        let refusal = |why| ResponseBuilder::new().description(why);
        let mut operation = OperationBuilder::new()
            .tag("questions")
            .operation_id(Some(Q::OPERATION))
            .summary(help.get_about().map(ToString::to_string))
            .description(details.map(|text| text.replace('\'', "`")))
            .parameters(Some(parameters::<Q>()))
            .response("200", ResponseBuilder::new().content("application/json", json))
            .response(
                "413",
                refusal("`too_large`: the answer needs too much memory; the hint says what helps"),
            );
        if Q::NEEDS_COUNT {
            let why = "`conflict`: the count was cancelled, or there is none and the link is view-only";
            operation = operation.response("409", refusal(why));
        }
        let (mut schemas, mut paths) = (vec![(Q::Answer::name().into(), Q::Answer::schema())], Paths::new());
        if let (true, RefOr::T(Schema::Object(answer))) = (Q::ANALYSIS.contains(&"forms"), &mut schemas[0].1)
        {
            let members = ArrayBuilder::new().items(Ref::from_schema_name(Form::name()));
            let about = "With `forms` or `lemmas`: the forms that each word stands for, most frequent first.";
            let forms = ObjectBuilder::new().description(Some(about)).additional_properties(Some(members));
            answer.properties.insert("forms".into(), forms.into());
            schemas.push((Form::name().into(), Form::schema()));
        }
        Q::Answer::schemas(&mut schemas);
        paths.add_path_operation(format!("/{}", Q::NAME), vec![HttpMethod::Get], operation);
        let permission = if Q::QUOTES_TEXTS { Permission::Read } else { Permission::View };
        self.of_room_with_lists(permission, (schemas, paths, axum::routing::get(ask::<Q>)))
    }
}

async fn ask<Q: Question>(
    access: Access,
    Query(CorpusParameters { documents, mode, labels }): Query<CorpusParameters>,
    Query(hiding): Query<Hiding>,
    Query(question): Query<Q>,
    Query(PageParameters { limit, cursor }): Query<PageParameters>,
    Query(analysis): Query<Analysis>,
) -> ApiResult<Response> {
    // A question without these options may have its own of the same names.
    let mut analysis = if Q::ANALYSIS.is_empty() { Analysis::default() } else { analysis };
    load(&access, &mut analysis).await?;
    let question = Analysed { question, analysis };
    question.check(mode)?;
    access.check_passages(question.reveals_order(mode))?;
    let mut options = Options { cursor, view_only: !access.may_read(), ..Options::default() };
    if let Some(Paging { page, page_max, .. }) = Q::PAGING {
        check_range("limit", limit.unwrap_or(page), 1..=page_max)?;
        options.limit = limit.unwrap_or(page) as usize;
    }
    let job = options.cursor.as_deref().map_or(Ok(None), Q::job)?;
    let mut texts = access.node.select(&documents, mode, job).await?;
    if labels {
        texts.label();
    }
    options.hidden = hiding.read(texts.mode)?;
    let work = async move {
        // A count can take long, so wait for it before taking a thread.
        if Q::NEEDS_COUNT && texts.job.is_none() && !texts.documents.is_empty() {
            let job = access
                .node
                .count_together(&texts.documents, texts.mode, access.may_count(mode).await)
                .await?;
            // A cluster that does not know the mode yet counts in another.
            options.hidden = hiding.read(job.options.mode)?;
            texts.job = Some(job);
        }
        texts.job.iter().try_for_each(|job| access.check_table(job))?;
        let ask =
            move |cluster| StoredCorpus::new(cluster, texts).answer(|corpus| question.ask(corpus, &options));
        Ok(Blocking::run(access.node, ask).await?)
    };
    Ok(answer(work).await)
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sides {
    /// The target corpus: ids, names or conditions, separated by commas, or the id of a finished job
    a: String,
    /// The reference corpus, in the same form. By default all other texts
    #[serde(default)]
    b: String,
    /// Word rules. If a side is a job, its rules apply
    #[param(inline)]
    #[serde(default)]
    mode: Mode,
    /// Number of words for each side
    #[param(maximum = 100_000, default = top)]
    #[serde(default = "top")]
    top: u32,
    /// Show negations such as `not` and `never`, although `stop_words` has them
    #[serde(default)]
    keep_negations: bool,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct ListedReference {
    /// Instead of `b`: the id or name of a stored text with a word and its frequency in each row
    reference_list: Option<String>,
}

struct ComparedForms;

impl IntoParams for ComparedForms {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        analysis_parameters(Compare::ANALYSIS)
    }
}

fn top() -> u32 {
    50
}

/// Find words that are unusually frequent in some texts compared with others (keyness)
///
/// Texts that have not been counted together are counted first. With word forms, the answer also has `forms`, as for `words`.
#[utoipa::path(
    get, path = "/compare", tag = "counts", operation_id = "compare",
    params(Hiding, Sides, Compare, ListedReference, ComparedForms),
    responses(
        (status = 200, body = Compared),
        (status = 409, description = "`conflict`: a job is still running, or a count is needed and the link is view-only"),
    ),
)]
pub async fn compare(
    access: Access,
    Query(hiding): Query<Hiding>,
    Query(sides): Query<Sides>,
    Query(question): Query<Compare>,
    Query(ListedReference { reference_list }): Query<ListedReference>,
    Query(mut analysis): Query<Analysis>,
) -> Response {
    answer(async move {
        // Report mistakes before anything is counted.
        check_top(sides.top)?;
        hiding.read(sides.mode)?;
        let view_only = !access.may_read();
        access.check_analysis(reference_list.is_some())?;
        load(&access, &mut analysis).await?;
        analysis.check(sides.mode)?;
        let (list, b) = match reference_list {
            None => (None, &sides.b),
            Some(which) if sides.b.is_empty() => (Some(access.node.read_list(&which).await?), &sides.a),
            Some(_) => {
                return Err(
                    ApiError::bad_request("there are two references").hint("leave out b or reference_list")
                );
            }
        };
        let jobs = access.node.pair(&sides.a, b, sides.mode, access.may_count(sides.mode).await).await?;
        if list.is_some() && jobs[0].1.kind.sequence().is_some() {
            return Err(ApiError::bad_request(
                "a reference list has single words, and this count has phrases",
            )
            .hint("compare two counts"));
        }
        jobs.iter().try_for_each(|(_, job)| access.check_table(job))?;
        let hidden = hiding.read_with(jobs[0].1.options.mode, sides.keep_negations)?;
        let options = Options { hidden, limit: sides.top as usize, cursor: None, view_only };
        let ask = move |cluster| {
            let [a, b] = jobs.map(|(name, job)| StoredCount::new(&cluster, job).map(|count| (name, count)));
            let reference = match list {
                Some((name, list)) => (name, Reference::List(list)),
                None => b.map(|(name, count)| (name, Reference::Count(count)))?,
            };
            question.ask_with(a?, reference, &analysis, &options)
        };
        Ok(Blocking::run(access.node, ask).await?)
    })
    .await
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub struct Sample {
    /// Lower-case words, separated by spaces. For a text's most frequent words, the list with most matches names its language
    #[param(example = "the of sea")]
    words: Option<String>,
}

/// List the languages that have stop words
#[utoipa::path(
    get, path = "/stop-words", tag = "questions", operation_id = "list_stop_words", params(Sample),
    responses((status = 200, body = StopWordLists)),
)]
pub async fn stop_words(_: Access, Query(sample): Query<Sample>) -> Json<StopWordLists> {
    let given: Option<BTreeSet<&str>> = sample.words.as_ref().map(|words| words.split_whitespace().collect());
    let list = |name: &str| stop_list(name).unwrap_or_default().lines();
    let described = |(name, words): (&str, usize)| {
        let matches =
            given.as_ref().map(|given| list(name).filter(|word| given.contains(word)).count() as u64);
        StopWordList { name: name.to_owned(), words: words as u64, matches, own_matches: None }
    };
    let mut languages: Vec<_> = stop_lists().map(described).collect();
    if let Some(mut left) = given {
        let mut ranked: Vec<_> = languages.iter_mut().collect();
        ranked.sort_by_key(|language| std::cmp::Reverse(language.matches));
        for language in ranked {
            language.own_matches = Some(list(&language.name).filter(|word| left.remove(word)).count() as u64);
        }
    }
    Json(StopWordLists { languages })
}

/// Sends the result as JSON, and keeps the connection alive until then.
async fn answer<T: Serialize>(work: impl Future<Output = ApiResult<T>> + Send + 'static) -> Response {
    // A long answer continues in the response's body, after the route has returned.
    let work = long_work::run_async(async { Ok(Json(work.await?).into_response()) });
    keep_alive::answer(StatusCode::OK, |_no_body| work).await
}

impl From<CorpusError> for ApiError {
    fn from(error: CorpusError) -> ApiError {
        error.0.into()
    }
}

impl From<questions::Error> for ApiError {
    fn from(error: questions::Error) -> ApiError {
        CorpusError::from(error).into()
    }
}
