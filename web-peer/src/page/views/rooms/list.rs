//! The rooms that this browser has been in, and for the holder of the relay's secret all others.

use super::{Work, use_work};
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::plural;
use crate::page::browser::http::{call, send};
use crate::page::browser::link;
use crate::page::browser::visits::{self, Visit};
use crate::page::state::{sentences, sharing};
use api::{KeptView, ROOMS_PATH, RoomList};
use node::wire::fragment::Pass;
use node::wire::invitation::Permission;
use yew::platform::spawn_local;
use yew::prelude::*;

#[derive(Clone, PartialEq)]
struct Row {
    /// With the best link that this page has for it.
    place: RoomAddress,
    name: String,
    is_visited: bool,
    kept: Option<KeptView>,
    warning: Option<String>,
}

async fn rows(is_inside: bool) -> Option<Vec<Row>> {
    let here = RoomAddress::here().ok()?;
    let visited = |Visit { room: id, invitation: pass, title: name, .. }| {
        Some(Row {
            place: here.other(&id, Pass::parse(&pass))?,
            name,
            is_visited: true,
            kept: None,
            warning: None,
        })
    };
    let mut rows: Vec<Row> = visits::visited().await.into_iter().filter_map(visited).collect();
    if is_inside
        && address::is_operator()
        && let Ok(RoomList { rooms, .. }) = call("GET", ROOMS_PATH, None).await
    {
        let listed = |view: api::RoomView| {
            let is_visited = rows.iter().any(|row| row.place.room.as_str() == view.room);
            Some(Row {
                place: here.other(&view.room, here.pass().cloned())?,
                name: view.name,
                is_visited,
                kept: view.kept,
                warning: view.warning,
            })
        };
        rows = rooms.into_iter().filter_map(listed).collect();
    }
    if is_inside && rows.iter().all(|row| row.place.room != here.room) {
        rows.insert(
            0,
            Row { name: here.room.to_string(), place: here, is_visited: false, kept: None, warning: None },
        );
    }
    Some(rows)
}

#[derive(PartialEq, Properties)]
pub struct Props {
    /// The page is in a room.
    pub is_inside: bool,
}

#[component]
pub fn Rooms(&Props { is_inside }: &Props) -> Html {
    let known = use_state(Vec::new);
    let work = use_work();
    let set = known.setter();
    use_effect_with(*work.ended, move |_| {
        spawn_local(async move { set.set(rows(is_inside).await.unwrap_or_default()) })
    });
    let here = RoomAddress::here().ok().filter(|_| is_inside).map(|here| here.room);
    let list = |rows: &[&Row]| html! { <ul>{ for rows.iter().map(|row| row.view(&work, here.as_ref() == Some(&row.place.room))) }</ul> };
    let (own, others): (Vec<_>, Vec<_>) = known.iter().partition(|row| row.is_visited || row.kept.is_none());
    html! {
        <div id="my-rooms" hidden={known.is_empty()}>
            if !is_inside {
                <h3>{ "My rooms" }</h3>
            }
            { work.problem() }
            { list(&own) }
            <small>{ "This browser remembers your rooms. On a shared computer, choose Leave in a room’s menu, then delete what is stored here." }</small>
            if !others.is_empty() {
                <h3>{ "Other rooms on this server" }</h3>
                { list(&others) }
            }
            <p role="status">{ work.is_busy().then_some("One moment …") }</p>
        </div>
    }
}

impl Row {
    fn view(&self, work: &Work, is_here: bool) -> Html {
        let permission = self.place.token().map_or(Permission::Manage, |token| token.permission());
        let [open, download, delete, forget] = [(); 4].map(|()| self.clone());
        let button = |label: &'static str, onclick: Callback<MouseEvent>| {
            html! { <button class={classes!("link", label.to_lowercase())} aria-label={format!("{label}: {}", self.name)} {onclick}>{ label }</button> }
        };
        let about = match (&self.kept, permission) {
            _ if self.place.has_ended() => "Your link has expired".to_owned(),
            (Some(kept), _) => {
                format!(
                    "{}, last used on {}",
                    plural(kept.texts, "text", "texts"),
                    sentences::day(kept.used_at)
                )
            }
            (_, Permission::Manage) => "You manage it".to_owned(),
            (_, Permission::Contribute) => "You can add texts".to_owned(),
            (_, Permission::Read) => "You can read its texts".to_owned(),
            (_, Permission::View) => "You can see its results".to_owned(),
        };
        let onclick =
            work.on(async move || link::open(open.place.room.as_str(), open.place.pass().cloned()).await);
        html! {
            <li key={self.place.room.as_str()} class="choices">
                <div>
                    <a href={format!("/r/{}", self.place.room)} {onclick} translate="no" dir="auto">{ &self.name }</a>
                    <small>{ is_here.then_some("You are here. ") }{ about }</small>
                    if let Some(warning) = &self.warning {
                        <small><strong>{ warning }</strong></small>
                    }
                </div>
                if permission == Permission::Manage {
                    { button("Download", work.on(async move || sharing::download(&download.place, &download.name).await)) }
                    if self.is_visited || self.kept.is_some() {
                        { button("Delete", work.on(async move || delete.delete().await)) }
                    }
                }
                if self.is_visited {
                    { button("Forget", work.on(async move || forget.forget().await)) }
                }
            </li>
        }
    }

    async fn delete(self) -> Result<(), String> {
        if address::confirm(&format!(
            "Delete “{}” with all its texts, for everyone? This can’t be undone.",
            self.name
        )) {
            send(&self.place, "DELETE", "", None).await?;
            visits::set_visited(self.place.room.as_str(), None).await;
        }
        Ok(())
    }

    async fn forget(self) -> Result<(), String> {
        if address::confirm(&format!(
            "Remove “{}” from this browser’s list? The room stays, and its links and the server’s own still open it.",
            self.name
        )) {
            link::forget(self.place.room).await;
        }
        Ok(())
    }
}
