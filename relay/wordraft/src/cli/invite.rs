//! `wordraft link`: creates and revokes invitation links, and draws them as QR codes.

use super::client;
use super::failure::Failure;
use super::link::Link;
use super::output::Output;
use super::{Global, time};
use api::client::{Method, Request};
use api::{InvitationList, ROOMS_PATH, Revocation, RoomView};
use node::wire::fragment::{Fragment, Pass};
use node::wire::identity::RoomToken;
use node::wire::invitation::{Invitation, Permission};
use node::wire::lineage::{Lineage, LinkId};
use node::wire::minute::Minute;
use qrcode::render::unicode::Dense1x2;
use qrcode::{EcLevel, QrCode};
use serde_json::json;
use server::api::LinkList;
use wordraft_relay::os::random_bytes;

/// Print a link for others to join, or revoke one
///
/// Without options, the link gives full access. For a kept room, it opens only that room. Otherwise it has the relay's secret, if
/// your own link has that. To revoke all links, start the relay with --new-secret.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// A view-only link: shows the cluster and word counts, but no texts or keys
    #[arg(long, visible_alias = "view")]
    watch: bool,
    /// A link to contribute: add texts, count, ask questions, and delete your own texts
    #[arg(long, conflicts_with = "watch")]
    contribute: bool,
    /// A read-only link: read the texts and ask questions, but change nothing
    #[arg(long, conflicts_with_all = ["watch", "contribute"])]
    read: bool,
    /// Let the link expire, such as 12h, 7d or 2027-01-31T18:00Z
    #[arg(long, value_name = "TIME", value_parser = time::parse)]
    until: Option<Minute>,
    /// Also print a QR code
    #[arg(long)]
    qr: bool,
    /// One link with all relays, for --relay, WORDRAFT_RELAY and --join. Browsers cannot open it
    #[arg(long, conflicts_with = "qr")]
    all: bool,
    /// Revoke this link and all that were made from it, and disconnect their holders
    #[arg(long, value_name = "LINK", conflicts_with_all = ["watch", "contribute", "read", "until", "qr", "all"])]
    revoke: Option<String>,
}

pub async fn run(global: &Global, arguments: Arguments, output: &mut Output) -> Result<(), Failure> {
    let Arguments { watch, contribute, read, until, qr, all, revoke } = arguments;
    if let Some(link) = revoke {
        return revoke_link(&global.relay, &link, output).await;
    }

    let permission = match (watch, contribute) {
        (true, _) => Permission::View,
        (_, true) => Permission::Contribute,
        _ if read => Permission::Read,
        _ => Permission::Manage,
    };
    let pass = pass(&global.relay, permission, until).await?;
    let until = if let Some(Pass::Invitation(invitation)) = &pass { invitation.until() } else { until };
    let client = client::of(&global.relay)?;
    let LinkList { mut links, mut relays, .. } = client.fetch(Request::get("links")).await?;
    // Relays that have linked without a secret each have their own, and refuse the invitations of the others.
    if global.relay.pass().is_none() && pass.is_some() {
        relays.clear();
    }

    let with_pass = |link: &String| {
        let (address, fragment) = link.split_once('#').unwrap_or((link, ""));
        let fragment = Fragment { pass: pass.clone(), ..Fragment::parse(fragment) };
        format!("{address}{fragment}")
    };
    if all {
        let each = if relays.is_empty() { &links[..links.len().min(1)] } else { &relays };
        let each = each.iter().filter_map(|link| link.parse::<Link>().ok());
        links = each.reduce(|all, link| all.with_hosts_of(&link)).iter().map(Link::with_fragment).collect();
    } else {
        links.extend(relays.iter().filter(|link| !links.contains(link)).cloned().collect::<Vec<_>>());
    }
    let links: Vec<String> = links.iter().map(with_pass).collect();
    let best = links.first().ok_or_else(|| Failure::failed("the relay does not know its own address"))?;
    if output.is_json() {
        return output.json(&json!({"link": best, "links": links, "until": until.map(Minute::time)}));
    }
    output.line(best)?;
    if qr {
        let code = qr_code(best).ok_or_else(|| Failure::failed("the link is too long for a QR code"))?;
        output.bytes(code.as_bytes())?;
        output.flush()?;
    }
    for link in &links[1..] {
        print_message!("or {link}");
    }
    Ok(())
}

/// Derives an invitation from the secret locally. Without the secret, only the relay can make one.
async fn pass(link: &Link, permission: Permission, until: Option<Minute>) -> Result<Option<Pass>, Failure> {
    let given = link.pass();
    let is_unrestricted = permission == Permission::Manage && until.is_none();
    match given {
        // Servers need the secret to vote. In a kept room they never do, and the secret would open all other rooms.
        Some(Pass::Secret(_)) | None if is_unrestricted && !is_kept(link).await? => Ok(given.cloned()),
        Some(Pass::Secret(secret)) => {
            let lineage = Lineage::root(LinkId(random_bytes()));
            let invitation =
                Invitation::issue(&RoomToken::member(secret), link.room(), permission, until, lineage);
            Ok(Some(Pass::Invitation(invitation)))
        }
        Some(Pass::Invitation(own)) if own.permission() == Permission::Manage => {
            if let Some(limit) = own.until().filter(|limit| until > Some(*limit)) {
                let message = format!(
                    "this link expires on {}, and cannot create one that lasts longer",
                    limit.in_words()
                );
                return Err(Failure::not_allowed(message).hint("choose an earlier time with --until"));
            }
            from_relay(link, permission, until).await
        }
        Some(Pass::Invitation(_)) if is_unrestricted => Ok(given.cloned()),
        Some(Pass::Invitation(_)) => {
            Err(Failure::not_allowed("only a link that manages the room can create other links")
                .hint("ask a person who has the room's secret, or such a link"))
        }
        None => from_relay(link, permission, until).await,
    }
}

async fn is_kept(link: &Link) -> Result<bool, Failure> {
    let room: RoomView = client::of(link)?.get(&format!("{ROOMS_PATH}/{}", link.room())).await?;
    Ok(room.kept.is_some())
}

async fn from_relay(
    link: &Link,
    permission: Permission,
    until: Option<Minute>,
) -> Result<Option<Pass>, Failure> {
    let query = until.map(|until| format!("?until={}", until.time().as_millis() / 1000)).unwrap_or_default();
    let InvitationList { invitations } = client::of(link)?.get(&format!("invitations{query}")).await?;
    let mut passes = invitations.iter().filter_map(|invitation| Pass::parse(invitation));
    let Some(pass) = passes.find(|pass| pass.credential().permission() == permission) else {
        let failure = Failure::usage("this server does not have the secret, so it cannot make such a link");
        return Err(failure.hint("use the relay's link with --relay"));
    };
    Ok(Some(pass))
}

async fn revoke_link(own: &Link, revoked: &str, output: &mut Output) -> Result<(), Failure> {
    let invitation = Invitation::in_link(revoked).ok_or_else(|| {
        Failure::usage("this link has no invitation")
            .hint("give the whole link, with the part after #. To revoke the secret, start the relay with --new-secret")
    })?;

    // A whole link names its room. Its host is ignored, because the user's own token must go to no other.
    let whole = revoked.parse::<Link>().ok().filter(|link| link.pass().is_some());
    let room = whole.as_ref().unwrap_or(own).room();
    let request =
        Request::new(Method::POST, "revocations").json(&Revocation { invitation: invitation.to_string() });
    client::of(&own.to_room(room.clone()))?.send(request).await?;
    output.json_if_wanted(json!({"room": room, "revoked": invitation.validity().id}))
}

/// Black on white in any terminal theme: some phones cannot read inverted codes.
const COLOURS: &str = "\x1b[38;5;16;48;5;231m";
const NO_COLOURS: &str = "\x1b[0m";

/// Draws two modules per character. `None`: the text is too long for a QR code.
pub fn qr_code(text: &str) -> Option<String> {
    // A screen needs little error correction, and smaller codes scan better.
    let code = QrCode::with_error_correction_level(text, EcLevel::L).ok()?;
    let lines = code.render::<Dense1x2>().build();
    Some(lines.lines().map(|line| format!("{COLOURS}{line}{NO_COLOURS}\n")).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rqrr::PreparedImage;

    #[test]
    fn a_camera_reads_the_link() {
        let link = "http://192.168.1.20:3000/r/lobby#watch.20270131T1800Z.abcdefghijklmnopqrstuvwx&ca=0123456789abcdef0123456789abcdef";
        let code = qr_code(link).unwrap();
        let line = |line: &str| {
            let line = line.strip_prefix(COLOURS).unwrap().strip_suffix(NO_COLOURS).unwrap();
            line.chars().collect::<Vec<char>>()
        };
        let lines: Vec<Vec<char>> = code.lines().map(line).collect();
        assert!(lines.len() < 30 && lines[0].len() < 60, "it has room on a terminal");
        // As large as a camera would see it.
        const DOT: usize = 4;
        let is_dark = |x: usize, y: usize| {
            let x = x / DOT;
            let y = y / DOT;
            let half = if y.is_multiple_of(2) { '▀' } else { '▄' };
            lines[y / 2][x] == '█' || lines[y / 2][x] == half
        };
        let width = lines[0].len() * DOT;
        let height = lines.len() * 2 * DOT;
        let mut image = PreparedImage::prepare_from_bitmap(width, height, is_dark);
        let found: Vec<String> = image.detect_grids().iter().map(|grid| grid.decode().unwrap().1).collect();
        assert_eq!(found, [link]);
    }

    #[test]
    fn a_link_that_is_too_long_gets_no_qr_code() {
        assert_eq!(qr_code(&"x".repeat(3_000)), None);
    }
}
