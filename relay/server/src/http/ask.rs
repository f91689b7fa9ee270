//! The routes for questions about texts. One generic handler serves every [`Question`], and describes it to OpenAPI.

use super::access::Access;
use super::asked::{self, Asked, respond};
use super::description::Described;
use super::error::ApiResult;
use super::inquiry::{self, Inquiry, PageParameters, Paged};
use super::query::Query;
use crate::budget::Queue;
use crate::service::{Admitted, Blocking, Selected, ServiceResult, Snapshot};
use axum::response::Response;
use base::limits;
use futures_util::FutureExt as _;
use node::wire::invitation::Permission;
use questions::forms::Form;
use questions::matches::Matches;
use questions::{Analysis, Answer as _, Ask, Paging, Question, Registry, Subject as _, Work, check_range};
use serde::Deserialize;
use stored::Wanted;
use utoipa::openapi::path::{HttpMethod, OperationBuilder, Parameter, Paths};
use utoipa::openapi::{ArrayBuilder, Content, ObjectBuilder, Ref, RefOr, ResponseBuilder, Schema, Type};
use utoipa::{IntoParams, PartialSchema as _, ToSchema};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct Naming {
    /// Name texts as the page does: `Ana: My holidays` if Ana is its `author` and has added it, or if another author's text has the same name.
    /// The answer then has the `fingerprint` of its texts
    #[param(default = false)]
    #[serde(default)]
    labels: bool,
}

async fn ask<Q: Question>(
    access: Access,
    Asked(mut ask): Asked<Q>,
    Query(page): Query<PageParameters>,
    Query(Naming { labels }): Query<Naming>,
) -> ApiResult<Response> {
    access.check_analysis(ask.analysed.analysis.reveals_order())?;
    if let Some(paging) = Q::PAGING {
        let limit = page.limit.unwrap_or(paging.page);
        check_range("limit", limit, 1..=paging.page_max)?;
        ask.limit = Some(limit);
    }
    ask.cursor.clone_from(&page.cursor);
    ask.view_only = !access.may_read();

    let mode = access.node.word_rules(ask.common.mode).await?;
    ask.common.mode = Some(mode);
    let has_open_rules = access.is_opened_by_room(mode).await;
    let wanted = Wanted { labels, ..Wanted::new(&ask.common, ask.analysed.analysis.length()) };
    let continued = ask.cursor.as_deref().map_or(Ok(None), Q::key_of)?;
    let asking = Asking { paged: Paged::new(&access, wanted, continued, &page)?, ask, has_open_rules };

    // A long wait begins the response, after which no error has its status. A question that may wait is therefore validated first.
    let node = access.node.clone();
    let Analysis { regex, lemmas, .. } = &asking.ask.analysed.analysis;
    if !regex
        && lemmas.is_none()
        && let Some(admitted) = Admitted::wait(node.clone(), Queue::Questions).now_or_never()
    {
        asking.check(&access)?;
        return Ok(respond(inquiry::answer(access, Box::new(asking), admitted)).await);
    }

    let work = async {
        let own_access = access.clone();
        let validate = move |cluster| asking.validate(&cluster, &own_access);
        let asking = Blocking::run(node.clone(), Queue::Validations, validate).await?;
        inquiry::answer(access, Box::new(asking), Admitted::wait(node, Queue::Questions).await).await
    };
    Ok(respond(work).await)
}

/// A question on its way to an answer.
struct Asking<Q> {
    ask: Ask<Q>,
    paged: Paged,
    /// See [`Access::is_opened_by_room`].
    has_open_rules: bool,
}

impl<Q: Question> Asking<Q> {
    fn check(&self, access: &Access) -> ApiResult<()> {
        self.ask.check()?;
        let question = &self.ask.analysed;
        let mode = self.ask.common.word_rules();
        let has_closed_rules = !self.has_open_rules && question.reveals_order_in(mode);
        access.check_passages(has_closed_rules || question.reveals_order(mode))
    }

    /// Finds the mistakes that show before any text is read. It drops the selected texts, which would be too large for a queue.
    fn validate(self, cluster: &Blocking, access: &Access) -> ApiResult<Self> {
        if let Some(which) = &self.ask.analysed.analysis.lemmas {
            cluster.wait(cluster.node.word_list(which))??;
        }

        // Patterns are compiled and dropped within one turn, so this need not wait for memory.
        self.check(access)?;
        if self.ask.cursor.is_none() {
            self.paged.select(cluster)?;
        }
        Ok(self)
    }
}

impl<Q: Question> Inquiry for Asking<Q> {
    type Texts = Selected;

    fn select(&self, cluster: &Blocking) -> ServiceResult<Snapshot> {
        self.paged.select(cluster)
    }

    fn respond(&mut self, cluster: &Blocking, texts: &mut [Selected]) -> ServiceResult<Option<Response>> {
        if self.ask.analysed.analysis.regex {
            cluster.reserve(limits::FREQUENCY_PATTERNS_MAX * limits::REGEX_BYTES_MAX)?;
        }
        cluster.load_lemmas(&mut self.ask)?;

        let answer = stored::answer(cluster, &mut texts[0], &self.ask)?;
        Ok(answer.map(|answer| self.paged.respond(&answer, answer.next_page().is_some())))
    }

    fn end(&self, snapshot: Snapshot) {
        self.paged.end(snapshot);
    }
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
        if Q::NAME == questions::word_list::WordList::NAME {
            let why = "`job_cancelled`; `conflict`: there is no count, and the link is view-only";
            operation = operation.response("409", refusal(why)).response("422", refusal("`job_failed`"));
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
    let mut last = None;
    if let Some(Paging { rows, page, page_max, cursor: pattern, .. }) = Q::PAGING
        && let Ok([mut limit, mut cursor, snapshot]) =
            <[_; 3]>::try_from(PageParameters::into_params(|| None))
    {
        limit.description = Some(format!("Number of {rows}, 1 to {page_max}; by default {page}"));
        cursor.schema = Some(ObjectBuilder::new().schema_type(Type::String).pattern(pattern).into());
        own.push(limit);
        own.extend(pattern.map(|_| cursor));
        last = pattern.map(|_| snapshot);
    }
    let mut all = asked::parameters::<Q>(&["documents", "mode", "labels", "stop_words", "without"], own);
    all.extend(last);
    all
}

/// The schema of a question's answer with what [`questions::Answered`] adds, and those that it refers to.
fn schemas<Q: Question<Answer: ToSchema>>() -> Vec<(String, RefOr<Schema>)> {
    let mut schema = Q::Answer::schema();
    if let RefOr::T(Schema::Object(answer)) = &mut schema {
        let about = "What was guessed or left out, for people to read.";
        let warnings = ArrayBuilder::new().description(Some(about)).items(String::schema());
        answer.properties.insert("warnings".into(), warnings.into());

        let about = "With `labels`: changes with the content, the name or a field of any of the texts.";
        let fingerprint = ObjectBuilder::new().description(Some(about)).schema_type(Type::String);
        answer.properties.insert("fingerprint".into(), fingerprint.into());

        let about = "The members that have counted, and the one that has answered.";
        let work = Ref::builder().ref_location_from_schema_name(Work::name()).description(Some(about));
        answer.properties.insert("work".into(), RefOr::Ref(work.build()));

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
    schemas.push((Work::name().into(), Work::schema()));
    Work::schemas(&mut schemas);
    Q::Answer::schemas(&mut schemas);
    schemas
}
