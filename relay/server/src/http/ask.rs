//! The routes for questions about texts. One generic handler serves every [`Question`], and describes it to OpenAPI.

use super::access::Access;
use super::asked::{self, Asked, respond};
use super::description::Described;
use super::error::ApiResult;
use super::query::Query;
use crate::budget::Queue;
use crate::service::{Admitted, Attempts, Blocking, Selected, StoredCorpus, request_error};
use api::code;
use axum::response::Response;
use base::ids::JobId;
use base::limits;
use futures_util::FutureExt as _;
use node::api::ErrorCode;
use node::wire::invitation::Permission;
use questions::content_words::ContentWords;
use questions::forms::Form;
use questions::matches::Matches;
use questions::selection::Selection;
use questions::{Analysis, Answered, Ask, Paging, Question, Registry, Subject as _, check_range};
use serde::Deserialize;
use utoipa::openapi::path::{HttpMethod, OperationBuilder, Parameter, Paths};
use utoipa::openapi::{ArrayBuilder, Content, ObjectBuilder, Ref, RefOr, ResponseBuilder, Schema, Type};
use utoipa::{IntoParams, PartialSchema as _, ToSchema};

/// What a text costs in a question, with its name, fields and figures.
const TEXT_BYTES: usize = 1 << 10;
/// The same for a row of a table, which has only its figures.
const ROW_BYTES: usize = 32;

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Naming {
    /// Name texts as the page does: `Ana: My holidays` if Ana is its `author` and has added it, or if another author's text has the same name.
    /// The answer then has the `fingerprint` of its texts
    #[param(default = false)]
    #[serde(default)]
    labels: bool,
    /// Let each table stand for its rows if more than 1,000 texts are selected, and not only beyond 100,000
    #[param(default = false)]
    #[serde(default)]
    tables: bool,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct PageParameters {
    #[param(minimum = 1)]
    limit: Option<u64>,
    /// The cursor of the previous page
    cursor: Option<String>,
}

async fn ask<Q: Question>(
    access: Access,
    Asked(mut ask): Asked<Q>,
    Query(PageParameters { limit, cursor }): Query<PageParameters>,
    Query(Naming { labels, tables }): Query<Naming>,
) -> ApiResult<Response> {
    access.check_analysis(ask.analysed.analysis.reveals_order())?;
    if let Some(Paging { page, page_max, .. }) = Q::PAGING {
        let limit = limit.unwrap_or(page);
        check_range("limit", limit, 1..=page_max)?;
        ask.limit = Some(limit);
    }
    ask.cursor = cursor;
    ask.view_only = !access.may_read();

    let mode = access.node.word_rules(ask.common.mode).await?;
    ask.common.mode = Some(mode);
    let has_open_rules = access.is_opened_by_room(mode).await;

    // A long wait begins the response, after which no error has its status. A question that may wait is therefore validated first.
    let node = access.node.clone();
    let asking = Asking { access, ask, has_open_rules, labels, tables, fingerprint: None, key: None };
    let Analysis { regex, lemmas, .. } = &asking.ask.analysed.analysis;
    if !regex
        && lemmas.is_none()
        && let Some(admitted) = Admitted::wait(node.clone(), Queue::Questions).now_or_never()
    {
        asking.check()?;
        return Ok(respond(asking.run(admitted)).await);
    }

    let work = async {
        let asking =
            Blocking::run(node.clone(), Queue::Validations, |cluster| asking.validate(&cluster)).await?;
        asking.run(Admitted::wait(node, Queue::Questions).await).await
    };
    Ok(respond(work).await)
}

/// A question on its way to an answer.
struct Asking<Q> {
    access: Access,
    ask: Ask<Q>,
    /// See [`Access::is_opened_by_room`].
    has_open_rules: bool,
    labels: bool,
    tables: bool,
    /// Of the texts that were selected last.
    fingerprint: Option<String>,
    key: Option<JobId>,
}

enum Attempt<Q: Question> {
    Answered(Answered<Q::Answer>),
    NeedsCount(Selected),
}

impl<Q: Question> Asking<Q> {
    fn check(&self) -> ApiResult<()> {
        self.ask.check()?;
        let question = &self.ask.analysed;
        let mode = self.ask.common.word_rules();
        let has_closed_rules = !self.has_open_rules && question.reveals_order_in(mode);
        self.access.check_passages(has_closed_rules || question.reveals_order(mode))
    }

    /// Finds the mistakes that show before any text is read. It drops the selected texts, which would be too large for a queue.
    fn validate(self, cluster: &Blocking) -> ApiResult<Self> {
        if let Some(which) = &self.ask.analysed.analysis.lemmas {
            cluster.wait(cluster.node.word_list(which))??;
        }

        // Patterns are compiled and dropped within one turn, so this need not wait for memory.
        self.check()?;
        self.select(cluster)?;
        Ok(self)
    }

    fn select(&self, cluster: &Blocking) -> ApiResult<Selected> {
        let Ask { common, cursor, .. } = &self.ask;
        let select = |which: &str, mode| cluster.select(which, mode);
        let Some(job) = cursor.as_deref().map_or(Ok(None), Q::job)? else {
            return Ok(select(self.which(), common.word_rules())?);
        };

        let unknown = match cluster.wait(cluster.node.select_counted(job))? {
            Err(error) if error.code == ErrorCode::NotFound => error,
            counted => return Ok(counted?),
        };

        // The word list of rows has a key in place of a job. Another relay knows only this request's own selection.
        let known = cluster.node.catalogue_cache.selection(job);
        let (which, mode) = known.clone().unwrap_or((self.which().to_owned(), common.word_rules()));
        match select(&which, mode) {
            Ok(texts) if texts.has_rows() && texts.key() == job => Ok(texts),
            _ if known.is_some() => {
                let message = "the texts have changed since the previous page";
                Err(request_error(ErrorCode::NotFound, message, "ask again from the start").into())
            }
            _ => Err(unknown.into()),
        }
    }

    fn which(&self) -> &str {
        self.ask.common.documents.as_ref().map_or("", Selection::as_str)
    }

    async fn run(mut self, mut admitted: Admitted) -> ApiResult<Answered<Q::Answer>> {
        let node = self.access.node.clone();
        let mut attempts = Attempts::begin(&node).await?;
        loop {
            let outcome;
            (self, outcome) = self.run_once(admitted).await?;
            match outcome {
                Err(error) if error.code() == code::NOT_FOUND && attempts.is_worth_another().await => {}
                outcome => return outcome,
            }
            admitted = Admitted::wait(node.clone(), Queue::Questions).await;
        }
    }

    /// Gives the question back with its outcome.
    async fn run_once(mut self, admitted: Admitted) -> ApiResult<(Self, ApiResult<Answered<Q::Answer>>)> {
        let attempt = move |cluster| {
            let outcome = self.attempt(cluster);
            ApiResult::Ok((self, outcome))
        };
        let (mut asking, mut texts) = match admitted.run(attempt).await? {
            (asking, Ok(Attempt::NeedsCount(texts))) => (asking, texts),
            (asking, Ok(Attempt::Answered(answer))) => return Ok((asking, Ok(answer))),
            (asking, Err(error)) => return Ok((asking, Err(error))),
        };

        // A count can take long, so the question has given back its budget.
        let node = asking.access.node.clone();
        let may_count = asking.access.may_count(asking.ask.common.word_rules()).await;
        let job = match node.count_together(&texts.documents, texts.mode, may_count).await {
            Ok(job) => job,
            Err(error) => return Ok((asking, Err(error.into()))),
        };

        // A cluster that does not know the mode yet counts in another.
        texts.mode = job.options.mode;
        texts.job = Some(job);
        let answer = move |cluster| {
            let outcome = asking.answer(cluster, texts);
            Ok((asking, outcome))
        };
        Blocking::run(node, Queue::Questions, answer).await
    }

    fn attempt(&mut self, cluster: Blocking) -> ApiResult<Attempt<Q>> {
        let mut texts = self.select(&cluster)?;
        if Q::NEEDS_COUNT && texts.has_rows() {
            self.access.check_passages(texts.mode.needs_spaces())?;
            let key = *self.key.insert(texts.key());
            if self.ask.cursor.is_none() {
                cluster.node.catalogue_cache.note_selection(key, self.which(), texts.mode);
            }
        }
        if self.labels {
            self.fingerprint = Some(texts.label());
        }
        if self.tables {
            texts.listed_max = texts.listed_max.min(limits::SHOWN_ROWS_MAX);
        }

        if Q::NEEDS_COUNT && !texts.documents.is_empty() && !texts.has_rows() {
            texts.job = cluster.wait(cluster.node.count_of(&texts))??;
            if texts.job.is_none() {
                return Ok(Attempt::NeedsCount(texts));
            }
        }
        self.answer(cluster, texts).map(Attempt::Answered)
    }

    fn answer(&mut self, cluster: Blocking, texts: Selected) -> ApiResult<Answered<Q::Answer>> {
        if let Some(job) = &texts.job {
            self.access.check_table(job)?;
        }
        if self.ask.analysed.analysis.regex {
            cluster.reserve(limits::FREQUENCY_PATTERNS_MAX * limits::REGEX_BYTES_MAX)?;
        }
        cluster.reserve(texts.documents.len() * TEXT_BYTES + texts.rows.len() * ROW_BYTES)?;
        cluster.load_lemmas(&mut self.ask)?;

        let left_out = texts.warnings.clone();
        let mut answer =
            StoredCorpus::new(cluster, texts).with_key(self.key).answer(|corpus| self.ask.answer(corpus))?;
        answer.warn(left_out);
        answer.fingerprint = self.fingerprint.take();
        Ok(answer)
    }
}

/// Adds a route for each question that has a command, and for the one that only prepares others.
pub fn with_questions(described: Described) -> Described {
    questions::register(described).add::<ContentWords>()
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

        let mut paths = Paths::new();
        paths.add_path_operation(format!("/{}", Q::NAME), vec![HttpMethod::Get], operation);
        let permission = if Q::QUOTES_TEXTS { Permission::Read } else { Permission::View };
        self.of_room_with_lists(permission, (schemas::<Q>(), paths, axum::routing::get(ask::<Q>)))
    }
}

/// All query parameters of a question's route.
fn parameters<Q: Question + IntoParams>() -> Vec<Parameter> {
    let mut own = [Naming::into_params(|| None), Q::into_params(|| None)].concat();
    if let Some(Paging { rows, page, page_max, cursor: pattern, .. }) = Q::PAGING
        && let Ok([mut limit, mut cursor]) = <[_; 2]>::try_from(PageParameters::into_params(|| None))
    {
        limit.description = Some(format!("Number of {rows}, 1 to {page_max}; by default {page}"));
        cursor.schema = Some(ObjectBuilder::new().schema_type(Type::String).pattern(pattern).into());
        own.push(limit);
        own.extend(pattern.map(|_| cursor));
    }
    asked::parameters::<Q>(&["documents", "mode", "labels", "tables", "stop_words", "without"], own)
}

/// The schema of a question's answer with what [`Answered`] adds, and those that it refers to.
fn schemas<Q: Question<Answer: ToSchema>>() -> Vec<(String, RefOr<Schema>)> {
    let mut schema = Q::Answer::schema();
    if let RefOr::T(Schema::Object(answer)) = &mut schema {
        let about = "What was guessed or left out, for people to read.";
        let warnings = ArrayBuilder::new().description(Some(about)).items(String::schema());
        answer.properties.insert("warnings".into(), warnings.into());

        let about = "With `labels`: changes with the content, the name or a field of any of the texts.";
        let fingerprint = ObjectBuilder::new().description(Some(about)).schema_type(Type::String);
        answer.properties.insert("fingerprint".into(), fingerprint.into());

        if Q::SIGNATURE.takes("matches") {
            let about =
                "What each search pattern matched, and what it nearly did. See the parameter `matches`.";
            let searches = ArrayBuilder::new()
                .description(Some(about))
                .items(Ref::from_schema_name(<Matches as ToSchema>::name()));
            answer.properties.insert("searches".into(), searches.into());
        }
        if Q::ANALYSIS.contains(&"forms") {
            let members = ArrayBuilder::new().items(Ref::from_schema_name(Form::name()));
            let about = "With `forms` or `lemmas`: the forms that each word stands for, most frequent first.";
            let forms = ObjectBuilder::new().description(Some(about)).additional_properties(Some(members));
            answer.properties.insert("forms".into(), forms.into());
        }
    }

    let mut schemas = vec![
        (Q::Answer::name().into(), schema),
        (Form::name().into(), Form::schema()),
        (<Matches as ToSchema>::name().into(), Matches::schema()),
    ];
    Q::Answer::schemas(&mut schemas);
    schemas
}
