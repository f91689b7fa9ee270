//! Removes a member, together with the invitation with which it has joined.

use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::http::{call, reason_of};
use crate::page::state::controller::Controller;
use api::MemberLink;
use base::ids::NodeId;
use js_sys::encode_uri_component;
use node::api::Request;
use node::state_machine::MemberPolicy;
use wasm_bindgen::JsValue;
use web_sys::{Headers, RequestInit, Response};

/// Asks first if others would lose their access too. `by` is this tab's name.
pub async fn remove(controller: &Controller, node: NodeId, name: &str, by: &str) -> Result<(), String> {
    // The static site has no links.
    let link: MemberLink = match crate::site::is_site() {
        true => MemberLink::default(),
        false => call("GET", &format!("cluster/members/{node}/link"), None).await?,
    };
    if !link.invited {
        controller.send(Request::SetPolicy { node, policy: Some(MemberPolicy::Blocked) });
        return Ok(());
    }
    if link.warning(name).is_some_and(|warning| !address::confirm(&warning)) {
        return Ok(());
    }

    // Only a relay can revoke an invitation, so the request goes there instead of to this tab's node.
    let answer = block_at_relay(&RoomAddress::here()?, node, by).await;
    let answer = answer.map_err(|_| "the server cannot be reached")?;
    if answer.ok() { Ok(()) } else { Err(reason_of(&answer).await) }
}

async fn block_at_relay(place: &RoomAddress, node: NodeId, by: &str) -> Result<Response, JsValue> {
    let headers = Headers::new()?;
    headers.set("content-type", "application/json")?;
    headers.set("wordraft-client", &String::from(encode_uri_component(by)))?;

    let request = RequestInit::new();
    request.set_method("PUT");
    request.set_headers(&headers);
    request.set_body(&r#"{"policy":"blocked"}"#.into());
    place.send(&format!("cluster/members/{node}/policy"), request).await
}
