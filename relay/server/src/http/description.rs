//! Builds the router and the OpenAPI description together, so that no route can be left undocumented.

use super::access::Scope;
use super::redirect;
use super::{AppState, Shared};
use crate::long_work;
use api::ErrorResponse;
use axum::Router;
use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::routing::MethodRouter;
use base::ids::RoomName;
use node::wire::invitation::Permission;
use serde_json::json;
use std::collections::HashMap;
use std::sync::Arc;
use utoipa::ToSchema;
use utoipa::openapi::path::{Operation, Parameter, ParameterBuilder, ParameterIn, PathItem};
use utoipa::openapi::response::{Response, ResponseBuilder};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{ContentBuilder, HeaderBuilder, ObjectBuilder, OpenApi, Ref, RefOr, Required, Type};
use utoipa_axum::router::UtoipaMethodRouter;

const ROOM: &str = "/api/v1/rooms/{room}";

const SECRET: &str = "secret";

/// Errors common to all routes of a room. A route's own description of a status takes precedence.
const REFUSALS: [(u16, &str); 9] = [
    (307, "`not_leader`: another node leads, and `redirect=1` was given"),
    (400, "`bad_request`: an invalid or unknown parameter, header or body"),
    (401, "`secret_needed`: the room requires its secret"),
    (
        403,
        "`wrong_secret`; `only_watches`, `expired` or `revoked`: the link is view-only, has expired or was revoked; `wrong_origin`: a cross-site request; `behind_proxy`: this server accepts only local requests",
    ),
    (404, "`not_found`; `room_deleted`"),
    (408, "`timeout`: the request stopped arriving"),
    (429, "`busy`: too many requests are waiting"),
    (503, "`no_quorum`, `not_ready` or `no_node`: nothing was changed"),
    (504, "`timeout` or `unknown_outcome`: a change may have happened"),
];

#[derive(utoipa::OpenApi)]
#[openapi(
    info(
        title = "wordraft",
        description = "Word counts and a key-value store on a cluster of browser tabs and servers. \
                       Any node answers for the whole cluster. Times are microseconds since 1970, and sizes are in bytes.",
    ),
    tags(
        (name = "texts", description = "Upload files, and manage the replicated texts"),
        (name = "counts", description = "Count words and phrases (n-grams)"),
        (name = "questions", description = "Search, compare and analyse texts"),
        (name = "keys", description = "Linearizable keys with versions, times to live and watches"),
        (name = "rooms", description = "Rooms that the relays keep, invitations and join codes"),
        (name = "cluster", description = "The members and their leader"),
        (name = "server", description = "Health checks, metrics and documentation"),
    ),
    components(schemas(ErrorResponse)),
)]
struct Frame;

/// Arbitrary bytes.
#[derive(ToSchema)]
#[schema(value_type = String, format = Binary)]
#[expect(dead_code, reason = "only used for the OpenAPI schema")]
pub struct Binary(Vec<u8>);

/// Routes with their description.
pub struct Described {
    pub routes: Router,
    pub description: OpenApi,
    state: AppState,
}

impl Described {
    pub fn new(state: &AppState) -> Described {
        let mut description = <Frame as utoipa::OpenApi>::openapi();
        if needs_token(state) {
            let token = "The token is the part of a link after the `#`, if that begins with `watch.`, `read.`, `contribute.` or `join.`. Otherwise it is the \
                         room's secret, and the token is derived from it:\n\n    \
                         printf %s \"$SECRET\" | b3sum --no-names --derive-key 'wordraft 2026 room token: member'\n\n\
                         Each route names the permission that it needs: `view`, `read`, `contribute` or `manage`. Each includes the one \
                         before.";
            let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(token)).build();
            let components = description.components.get_or_insert_default();
            components.add_security_scheme(SECRET, SecurityScheme::Http(scheme));
        }
        Described { routes: Router::new(), description, state: state.clone() }
    }

    /// Adds server-wide routes that need no token.
    pub fn of_server(self, routes: UtoipaMethodRouter<Shared>) -> Described {
        self.add("", Permission::View, routes, |_, _, _| {})
    }

    /// Adds server-wide routes that need a token.
    pub fn of_server_with_secret(self, routes: UtoipaMethodRouter<Shared>) -> Described {
        self.add("", Permission::Contribute, routes, Described::guard)
    }

    /// Adds routes of the API that need no link.
    pub fn of_visitor(self, routes: UtoipaMethodRouter<Shared>) -> Described {
        self.add("", Permission::View, routes, |_, _, operation| add_refusals(operation))
    }

    /// Adds routes that need the relay's secret.
    pub fn of_operator(self, routes: UtoipaMethodRouter<Shared>) -> Described {
        self.add("", Permission::Manage, routes, |described, _, operation| {
            described.require("secret", "the relay's secret", operation);
            add_refusals(operation);
        })
    }

    /// Adds routes of a room that require this permission.
    pub fn of_room(self, required: Permission, routes: UtoipaMethodRouter<Shared>) -> Described {
        self.add(ROOM, required, routes, Described::complete)
    }

    /// Like [`Described::of_room`], for routes that may go over all texts or jobs.
    pub fn of_room_with_lists(
        self,
        required: Permission,
        (schemas, paths, methods): UtoipaMethodRouter<Shared>,
    ) -> Described {
        let layer = from_fn(|request: Request, next: Next| long_work::run_async(next.run(request)));
        self.of_room(required, (schemas, paths, methods.route_layer(layer)))
    }

    fn add(
        mut self,
        base: &str,
        required: Permission,
        (schemas, paths, methods): UtoipaMethodRouter<Shared>,
        complete: fn(&Described, Permission, &mut Operation),
    ) -> Described {
        self.description.components.get_or_insert_default().schemas.extend(schemas);
        for (path, mut item) in paths.paths {
            let mut parameters = HashMap::new();
            let mut booleans = Vec::new();
            for (method, operation) in operations(&mut item) {
                let own = operation.parameters.iter().flatten();
                parameters.insert(method, own.clone().filter_map(query_name).collect());
                booleans.extend(own.filter(|parameter| is_boolean(parameter)).filter_map(query_name));
                complete(&self, required, operation);
                operation.responses.responses.iter_mut().for_each(name);
            }
            let scope = Arc::new(Scope { state: self.state.clone(), required, parameters, booleans });
            let methods = MethodRouter::clone(&methods).with_state(scope);
            self.routes = self.routes.route(&format!("{base}{path}"), methods);
            // OpenAPI has no multi-segment path parameters, so its clients percent-encode the slashes.
            let path = format!("{base}{}", path.replace("{*", "{"));
            self.description.paths.paths.entry(path).or_default().merge_operations(item);
        }
        self
    }

    fn guard(&self, required: Permission, operation: &mut Operation) {
        let permission = match required {
            Permission::View => "view",
            Permission::Read => "read",
            Permission::Contribute => "contribute",
            Permission::Manage => "manage",
        };
        self.require(permission, &format!("the permission to {permission}"), operation);
    }

    fn require(&self, scope: &str, in_words: &str, operation: &mut Operation) {
        if needs_token(&self.state) {
            operation.security = Some(vec![SecurityRequirement::new(SECRET, [scope])]);
            let said = operation.description.take().map_or_else(String::new, |text| format!("{text}\n\n"));
            operation.description = Some(format!("{said}Requires {in_words}."));
        }
    }

    /// Adds the parameters and errors that all routes of a room share.
    fn complete(&self, required: Permission, operation: &mut Operation) {
        let parameters = operation.parameters.get_or_insert_default();
        parameters.insert(0, RefOr::T(room(&self.state.room)));
        parameters.push(RefOr::T(redirected()));
        self.guard(required, operation);
        add_refusals(operation);
    }
}

/// Generated clients would otherwise demand a token of a relay's own user, who needs none.
fn needs_token(state: &AppState) -> bool {
    let admits_own_user = state.mesh.as_ref().is_some_and(|mesh| mesh.admits_own_user());
    state.token.is_some() && !admits_own_user
}

fn add_refusals(operation: &mut Operation) {
    let answers = &mut operation.responses.responses;
    for (status, description) in REFUSALS {
        answers.entry(status.to_string()).or_insert_with(|| RefOr::T(Response::new(description)));
    }
    for (status, answer) in answers {
        if let RefOr::T(answer) = answer
            && is_refusal(status)
        {
            refuse(status, answer);
        }
    }
}

/// Defaults a response's description to the reason phrase of its status.
fn name((status, answer): (&String, &mut RefOr<Response>)) {
    if let RefOr::T(answer) = answer
        && answer.description.is_empty()
        && let Ok(status) = StatusCode::from_bytes(status.as_bytes())
    {
        answer.description = status.canonical_reason().unwrap_or_default().to_owned();
    }
}

fn query_name(parameter: &RefOr<Parameter>) -> Option<String> {
    let RefOr::T(Parameter { name, parameter_in: ParameterIn::Query, .. }) = parameter else { return None };
    Some(name.clone())
}

fn is_boolean(parameter: &RefOr<Parameter>) -> bool {
    json!(parameter)["schema"]["type"] == "boolean"
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = (Method, &mut Operation)> {
    let methods = [Method::GET, Method::PUT, Method::POST, Method::PATCH, Method::DELETE];
    let operations = [&mut item.get, &mut item.put, &mut item.post, &mut item.patch, &mut item.delete];
    methods.into_iter().zip(operations).filter_map(|(method, operation)| Some((method, operation.as_mut()?)))
}

fn room(name: &RoomName) -> Parameter {
    let schema = ObjectBuilder::new().schema_type(Type::String);
    ParameterBuilder::new()
        .name("room")
        .parameter_in(ParameterIn::Path)
        .required(Required::True)
        .description(Some("The room's name. A relay answers for all its rooms, a node for its own"))
        .example(Some(json!(name)))
        .schema(Some(schema))
        .build()
}

fn redirected() -> Parameter {
    let schema = ObjectBuilder::new().schema_type(Type::String).examples(["1"]);
    ParameterBuilder::new()
        .name(redirect::PARAMETER)
        .parameter_in(ParameterIn::Query)
        .required(Required::False)
        .description(Some("`1`: redirect to the leader instead of forwarding the request"))
        .schema(Some(schema))
        .build()
}

fn is_refusal(status: &str) -> bool {
    status >= "400" || status == "307"
}

/// Adds the error schema and headers to a response.
fn refuse(status: &str, answer: &mut Response) {
    let json = ContentBuilder::new().schema(Some(Ref::from_schema_name(ErrorResponse::name()))).build();
    let header = match status {
        "307" => Some(("Location", "The same URL on the leader")),
        "401" => Some(("WWW-Authenticate", "`Bearer`")),
        "429" | "503" => Some(("Retry-After", "Seconds to wait before retrying")),
        _ => None,
    };
    let mut refusal = ResponseBuilder::from(std::mem::take(answer)).content("application/json", json);
    if let Some((name, description)) = header {
        refusal = refusal.header(name, HeaderBuilder::new().description(Some(description)).build());
    }
    *answer = refusal.build();
}
