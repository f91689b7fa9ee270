//! `wordraft rooms`.

use super::backup::temporary_file;
use super::client::{self, Client};
use super::failure::{Failure, Kind};
use super::link::Link;
use super::output::{Output, printable};
use super::text_table::{self, left, or_dash, right};
use super::{Global, recover, signals, size, time};
use api::client::{Method, Request};
use api::{InvitationList, JoinCode, NewRoom, ROOM_TITLE_MAX, ROOMS_PATH, RoomList, RoomView, code};
use base::ids::RoomName;
use base::time::Time;
use node::wire::fragment::{Fragment, Pass};
use serde_json::json;
use server::api::LinkList;
use std::io::{BufReader, Write as _};
use std::path::{Path, PathBuf};

/// Create, list, download and delete the rooms that the relays keep
///
/// ROOM is a room's name or id. A link with the relay's secret reaches all rooms, and a room's link to manage only that room.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List rooms, the most recently used first
    Ls,
    /// Create a room, and print its link to manage
    Create {
        /// Any name, such as 'Class 7b'
        name: String,
    },
    /// Print a room's link to manage, which opens no other room
    Link {
        /// Name or id
        // Not `room`, which is the id of the option --room.
        #[arg(value_name = "ROOM")]
        which: String,
    },
    /// Print a code by which people can join a room for an hour
    Code {
        /// Name or id
        #[arg(value_name = "ROOM")]
        which: String,
        /// Revoke the code instead. Those who have joined keep their links
        #[arg(long)]
        close: bool,
    },
    /// Save a room's texts and fields as a zip archive, which `wordraft documents add` reads back
    Download {
        /// Name or id
        #[arg(value_name = "ROOM")]
        which: String,
        /// Created or replaced when the download is complete
        file: PathBuf,
    },
    /// Delete a room with its texts, results and keys, on all relays
    #[command(aliases = ["remove", "delete"])]
    Rm {
        /// Name or id
        #[arg(value_name = "ROOM")]
        which: String,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    if !matches!(arguments.command, Command::Download { .. }) {
        signals::exit_on_signal(global.json, || std::future::ready(()));
    }
    let rooms = Rooms { client: client::of(&global.relay)?, link: &global.relay };
    match arguments.command {
        Command::Ls => write(&rooms.list().await?, output),
        Command::Create { name } => rooms.write_link(&rooms.create(name).await?, output).await,
        Command::Link { which } => rooms.write_link(&rooms.find(&which).await?, output).await,
        Command::Code { which, close } => rooms.code(&rooms.find(&which).await?, close, output).await,
        Command::Download { which, file } => tokio::select! {
            saved = rooms.download(&which, &file, output) => saved,
            // Dropping the other branch deletes the unfinished file.
            _ = signals::received() => Err(Failure::interrupted()),
        },
        Command::Rm { which, yes } => {
            let room = rooms.find(&which).await?;
            if let Some(kept) = room.kept.as_ref().filter(|_| !yes) {
                // The number is unknown for a moment after the relay has lost its list of rooms.
                let is_unknown = kept.texts == 0 && kept.created_at == Time::ZERO;
                let texts = if is_unknown { "texts".to_owned() } else { size::counted(kept.texts, "text") };
                print_message!("This deletes \"{}\" and its {texts}, for everyone.", printable(&room.name));
                recover::confirm()?;
            }
            rooms.client.delete(&path(&room, "")).await?;
            output.json_if_wanted(json!({"deleted": room.room}))
        }
    }
}

/// The link to the room with this name or id, on the same relays.
pub async fn link_to(link: &Link, which: &str) -> Result<Link, Failure> {
    if link.room().as_str() == which {
        return Ok(link.clone());
    }
    let found = Rooms { client: client::of(link)?, link }.find(which).await?;
    Ok(link.to_room(id_of(&found)?))
}

fn id_of(room: &RoomView) -> Result<RoomName, Failure> {
    room.room.parse().map_err(|error| Failure::failed(format!("the room's id is invalid: {error}")))
}

/// Whether the relays still keep this room.
pub async fn exists(link: &Link, room: &RoomName) -> Result<bool, Failure> {
    match (Rooms { client: client::of(link)?, link }).show(room).await {
        Ok(room) => Ok(room.kept.is_some()),
        Err(error) if error.is(code::NOT_FOUND) || error.is(code::ROOM_DELETED) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Creates a room that `--room` can find by its name, which gets a number if it is taken.
pub async fn create_unique(link: &Link, title: &str) -> Result<RoomName, Failure> {
    let rooms = Rooms { client: client::of(link)?, link };
    let mut taken: Vec<String> =
        rooms.list().await?.rooms.iter().map(|room| room.name.to_lowercase()).collect();
    taken.push(link.room().to_string());

    let title = shortened(title);
    let mut name = title.clone();
    for number in 2.. {
        if !taken.contains(&name.to_lowercase()) {
            break;
        }
        name = format!("{title} {number}");
    }
    id_of(&rooms.create(name).await?)
}

/// The rooms that [`create_unique`] may have made for this title.
pub async fn called_after(link: &Link, title: &str) -> Result<Vec<RoomName>, Failure> {
    let rooms = Rooms { client: client::of(link)?, link }.list().await?.rooms;
    rooms
        .iter()
        .filter(|room| room.kept.is_some() && room.name.starts_with(&shortened(title)))
        .map(id_of)
        .collect()
}

/// Leaves space for a number.
fn shortened(title: &str) -> String {
    title.replace(char::is_control, " ").trim().chars().take(ROOM_TITLE_MAX - 4).collect()
}

fn path(room: &RoomView, below: &str) -> String {
    format!("{ROOMS_PATH}/{}{below}", room.room)
}

struct Rooms<'a> {
    client: Client,
    link: &'a Link,
}

impl Rooms<'_> {
    async fn show(&self, room: &RoomName) -> Result<RoomView, api::Error> {
        self.client.get(&format!("{ROOMS_PATH}/{room}")).await
    }

    async fn create(&self, name: String) -> Result<RoomView, api::Error> {
        self.client.fetch(Request::new(Method::POST, ROOMS_PATH).json(&NewRoom { name })).await
    }

    async fn list(&self) -> Result<RoomList, Failure> {
        match self.link.pass() {
            Some(Pass::Invitation(_)) => {
                Ok(RoomList { rooms: vec![self.show(self.link.room()).await?], rooms_max: 0 })
            }
            _ => Ok(self.client.get(ROOMS_PATH).await?),
        }
    }

    async fn find(&self, which: &str) -> Result<RoomView, Failure> {
        if let Ok(id) = which.parse() {
            match self.show(&id).await {
                Err(error) if error.is(code::NOT_FOUND) => {}
                room => return Ok(room?),
            }
        }
        let mut rooms = self.list().await?.rooms;
        rooms.retain(|room| room.name.to_lowercase() == which.trim().to_lowercase());
        let failure = match rooms.len() {
            1 => return Ok(rooms.remove(0)),
            0 => Failure::new(Kind::NotFound, format!("there is no room \"{}\"", printable(which))),
            several => Failure::usage(format!("{several} rooms are called \"{}\"", printable(which))),
        };
        Err(failure.hint("`wordraft rooms ls` lists their ids"))
    }

    /// The room's address for others, without an invitation.
    async fn address(&self, room: &RoomView) -> Result<String, Failure> {
        let LinkList { links, .. } = self.client.get(&path(room, "/links")).await?;
        links.into_iter().next().ok_or_else(|| Failure::failed("the relay does not know its own address"))
    }

    async fn write_link(&self, room: &RoomView, output: &mut Output) -> Result<(), Failure> {
        let InvitationList { invitations } = self.client.get(&path(room, "/invitations")).await?;
        let address = self.address(room).await?;
        let (page, fragment) = address.split_once('#').unwrap_or((&address, ""));
        let pass = invitations.last().and_then(|strongest| Pass::parse(strongest));
        let link = format!("{page}{}", Fragment { pass, ..Fragment::parse(fragment) });
        match output.is_json() {
            true => output.json(&json!({"room": room.room, "name": room.name, "link": link})),
            false => output.line(link),
        }
    }

    async fn code(&self, room: &RoomView, close: bool, output: &mut Output) -> Result<(), Failure> {
        let method = if close { Method::DELETE } else { Method::PUT };
        let answer: JoinCode = self.client.fetch(Request::new(method, path(room, "/code"))).await?;
        if output.is_json() {
            return output.json(&answer);
        }
        let Some((code, until)) = answer.code.zip(answer.until) else { return Ok(()) };
        let address = self.address(room).await?;
        let origin = address.split("/r/").next().unwrap_or_default();
        print_message!("wordraft: enter this code at {origin}/join. It expires in {}", time::until(until));
        output.line(code)
    }

    async fn download(&self, room: &str, to: &Path, output: &mut Output) -> Result<(), Failure> {
        super::project::check_outside(self.link, to)?;
        let unwritable = |error| Failure::unwritable(to, &error);
        let mut file = temporary_file(to).map_err(unwritable)?;
        let room = self.find(room).await?;
        let mut response = self.client.send(Request::get(path(&room, "/download?partial=true"))).await?;
        while let Some(piece) = response.piece().await? {
            file.write_all(&piece).map_err(unwritable)?;
        }

        let missing =
            texts::room_archive::missing_from(BufReader::new(file.as_file())).map_err(unwritable)?;
        // An earlier download may have what is missing now.
        let to = if !missing.is_empty() && to.exists() { &to.with_extension("incomplete.zip") } else { to };
        server::backup::keep(file, to).map_err(unwritable)?;
        if !missing.is_empty() {
            let names = recover::few(missing.iter().map(|name| printable(name)));
            let message = format!(
                "the download lacks {}, which no relay has in full: {names}",
                size::counted(missing.len() as u64, "text")
            );
            return Err(Failure::failed(message)
                .hint(format!("{} has all other texts. A backup may have the rest", to.display())));
        }
        print_message!("wordraft: the texts of \"{}\" are in {}", printable(&room.name), to.display());
        output.json_if_wanted(json!({"room": room.room, "file": to.display().to_string()}))
    }
}

fn write(list: &RoomList, output: &mut Output) -> Result<(), Failure> {
    if output.is_json() {
        return output.json(list);
    }
    let rows = list.rooms.iter().map(|RoomView { room, name, kept, .. }| {
        let kept = kept.as_ref();
        [
            left("name", printable(name)),
            left("id", room),
            right("texts", or_dash(kept.map(|kept| kept.texts))),
            right("size", or_dash(kept.map(|kept| size::show(kept.bytes)))),
            left("used", or_dash(kept.map(|kept| time::ago(kept.used_at)))),
            left("state", or_dash(kept.map(|kept| if kept.awake { "awake" } else { "asleep" }))),
        ]
    });
    text_table::write(rows, "No further rooms. `wordraft rooms create NAME` makes one.", output)?;
    for room in &list.rooms {
        if let Some(warning) = &room.warning {
            output.line(format!("{}: {}", printable(&room.name), printable(warning)))?;
        }
    }
    Ok(())
}
