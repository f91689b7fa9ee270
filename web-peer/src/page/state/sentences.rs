//! The page's sentences, in one place so that they stay consistent. Labels are with their controls.

use super::fields::Value;
use super::model::{Model, votes};
use super::room;
use super::selection::Chosen;
use crate::page::browser::address::{self, RoomAddress};
use crate::page::browser::format::{self, bytes, count, figure, plural, seconds, shorten};
use crate::site::is_site;
use bridge::{Connection, StoragePlace, StorageView};
use node::api::{ClusterView, IncompleteView, MemberView, QuorumView, TroubleCode};
use node::state_machine::{DeletedResult, Deletion, Job, JobState};
use node::wire::invitation::Invitation;
use node::wire::peer::{JobProgress, Stage};
use node::wire::session::{Eligibility, Kind};
use node::{NoVote, VotingStatus};
use questions::dispersion::SpreadList;
use words::Mode;

/// "12 tabs, 3 servers", or what is wrong with the connection.
pub fn connection(model: &Model) -> String {
    let mut kinds = Vec::new();
    for (kind, one, many) in [(Kind::Tab, "tab", "tabs"), (Kind::Server, "server", "servers")] {
        let members = members_online(model).filter(|member| member.kind == kind).count();
        if members > 0 {
            kinds.push(plural(members as u64, one, many));
        }
    }

    match &model.connection {
        _ if model.end.is_some() => "stopped".to_owned(),
        Some(Connection::Connected) if !kinds.is_empty() => kinds.join(", "),
        Some(Connection::Connected) if address::only_watches() => "connected".to_owned(),
        None | Some(Connection::Connecting | Connection::Connected) => "connecting".to_owned(),
        Some(Connection::Waiting { .. }) => "offline".to_owned(),
        Some(Connection::Refused { .. }) => "refused".to_owned(),
    }
}

/// Without the static site's stand-ins, which nobody has opened.
pub fn members_online(model: &Model) -> impl Iterator<Item = &MemberView> {
    let is_stand_in = |member: &MemberView| is_site() && member.eligibility == Some(Eligibility::Never);
    let members = model.cluster.iter().flat_map(|view| &view.members);
    members.filter(move |member| member.online && !is_stand_in(member))
}

/// How many voters may fail.
pub fn tolerance(QuorumView { voters, online, needed, can_lose, .. }: QuorumView) -> String {
    let all = if online < voters { "voters that are online" } else { "voting members" };
    match (voters, can_lose) {
        (1, _) => "With a single voter, the cluster pauses while it is offline.".to_owned(),
        (_, 0) if online > needed => {
            "Some voters are still catching up. Keep all of them online for now.".to_owned()
        }
        (_, 0) => "If one more voter fails, the cluster pauses.".to_owned(),
        _ => format!("Any {can_lose} of the {online} {all} may fail, and everything still works."),
    }
}

/// Why a newcomer waits.
pub fn not_admitted(view: &ClusterView, missing: &[String]) -> String {
    let why = match missing {
        [] if view.members.iter().any(|member| member.online && member.node != view.node) => {
            "too few members of this room are online".to_owned()
        }
        [] => "everyone who has this room’s texts is offline".to_owned(),
        [name] => format!("{name} is offline"),
        names => format!("{} are offline", format::list(names)),
    };
    format!("Waiting for the others: {why}.")
}

pub const UNTIL_ADMITTED: &str =
    "You’ll join as soon as they are back. If they won’t come back, start a new room.";

/// Who can read added texts.
pub fn readers() -> &'static str {
    if is_site() {
        "Your texts never leave this browser."
    } else if address::is_alone() {
        "Your texts stay on this computer."
    } else {
        "Everyone in this room can read your texts."
    }
}

/// How long added texts stay. It is blank until the page knows.
pub fn lifetime(model: &Model) -> &'static str {
    let voters = model.cluster.iter().flat_map(|view| &view.members).filter(|member| votes(member));
    let is_on_disk = voters.map(|voter| voter.durable != Some(false)).max().filter(|_| model.is_loaded);
    match is_on_disk {
        None => "\u{A0}",
        Some(false) => "They’re lost when everyone has closed this page.",
        _ if is_site()
            && model
                .storage
                .as_ref()
                .is_some_and(|it| it.place == StoragePlace::Disk { persistent: true }) =>
        {
            "It keeps them until you delete them or clear its data."
        }
        _ if is_site() => "It may delete them when it needs space, so keep your files.",
        _ if room::is_in_browsers(model) => {
            "Only the browsers in this room store them, so keep your own copy."
        }
        _ if model.is_project() => "They follow their folder while wordraft runs.",
        _ if address::is_alone() => "They’re saved until you delete them.",
        _ => "They’re saved on the server, and stay until they’re deleted.",
    }
}

/// For the same readers: what a trouble means for them, and what they can do.
pub fn trouble(code: Option<TroubleCode>) -> [&'static str; 2] {
    match code {
        Some(TroubleCode::Installing | TroubleCode::CatchingUp) => {
            ["The room is still loading.", "Keep this page open."]
        }
        Some(TroubleCode::TextsLost | TroubleCode::TextsUnavailable) => {
            ["Some texts can’t be read right now.", "If yours is one of them, add it again."]
        }
        _ => [
            "The room can’t take new texts right now.",
            "Keep this page open and your own copy. If this lasts, tell the person who invited you.",
        ],
    }
}

/// The member's version after a space, if it is known.
pub fn version(member: &MemberView) -> String {
    member.program.as_ref().map_or_else(String::new, |program| format!(" {}", program.version))
}

pub fn disk(member: &MemberView) -> &'static str {
    if member.durable == Some(false) { "no disk, " } else { "" }
}

/// Whether this tab votes, counts or only views, and why.
pub fn standing(model: &Model, place: &RoomAddress) -> String {
    let view = model.cluster.as_deref();
    match (&model.connection, place.watches(), view.zip(model.own_member())) {
        (Some(Connection::Refused { .. }), Some(_), _) => "This page no longer updates.".to_owned(),
        (Some(Connection::Refused { .. }), None, _) => "This tab is not part of the cluster.".to_owned(),
        (Some(Connection::Waiting { reason, .. }), Some(_), _) => {
            format!("This page shows earlier results and is reconnecting: {reason}.")
        }
        (Some(Connection::Waiting { reason, .. }), None, _) => {
            format!("Disconnected. This tab is reconnecting: {reason}.")
        }
        (_, Some(link), _) if !address::hides_texts() => {
            format!("You can read the texts, but not change them.{}", expiry(link))
        }
        (Some(Connection::Connected), None, Some(_)) if model.kept_as.is_some() => {
            format!("You’re in. {} In this room, only the relays vote.", own_work(model))
        }
        (_, Some(link), _) => format!("You see results and figures, but not the texts.{}", expiry(link)),
        (Some(Connection::Connected), None, Some((view, me))) if view.quorum.voters > 0 => {
            part_of(me, view, &own_work(model))
        }
        _ => "This tab is joining.".to_owned(),
    }
}

/// This tab's share of the latest count. Tasks go where they finish first, so it may have had none.
fn own_work(model: &Model) -> String {
    let done = model.jobs.values().filter_map(|job| match &job.state {
        JobState::Done(result) => Some((job.submitted_at, result)),
        _ => None,
    });
    let Some((_, latest)) = done.max_by_key(|(at, _)| *at) else {
        return "This tab is ready to count.".to_owned();
    };

    let me = model.me.as_ref().map(|me| me.node);
    match latest.workers.iter().find(|share| Some(share.node) == me) {
        Some(share) => format!("This tab did {} of the latest count.", bytes(share.bytes)),
        None => "This tab had no part in the latest count.".to_owned(),
    }
}

fn part_of(me: &MemberView, view: &ClusterView, work: &str) -> String {
    let standing = VotingStatus::of(me, view);
    if me.quarantine.is_some() {
        let vote =
            if matches!(standing, VotingStatus::Helps(_)) { "does not vote either" } else { "still votes" };
        return format!("This tab counted wrong. It gets no more tasks, and {vote}.");
    }
    let why = match standing {
        VotingStatus::Leads => return format!("You’re in. {work} It is the leader."),
        VotingStatus::Votes => return format!("You’re in. {work} It votes."),
        VotingStatus::Helps(why) => why,
    };
    let why = match why {
        NoVote::New => "it has just joined".to_owned(),
        NoVote::Invited => "it joined by invitation".to_owned(),
        NoVote::OnTrial(trial) => format!("members can vote after {} minutes", trial.as_secs() / 60),
        NoVote::NoDisk if address::is_secure() => "this browser gives it no disk storage".to_owned(),
        NoVote::NoDisk => "this address is not https".to_owned(),
        NoVote::TooFew if view.members.iter().any(|member| me.durable > member.durable) => {
            "voting needs three members with a disk".to_owned()
        }
        NoVote::TooFew => "voting needs three members".to_owned(),
        NoVote::Machine => "others on the same machine vote".to_owned(),
        NoVote::Hidden => "it is hidden or low on battery".to_owned(),
        NoVote::Enough { servers, tabs } => {
            let voters = [(servers, "server", "servers"), (tabs, "tab", "tabs")].into_iter();
            let voters = voters.filter(|(count, ..)| *count > 0);
            let voters = voters.map(|(count, one, many)| plural(count as u64, one, many));
            format!("{} vote already", voters.collect::<Vec<String>>().join(" and "))
        }
    };
    format!("You’re in. {work} It does not vote, because {why}.")
}

pub fn storage(storage: &StorageView) -> String {
    let place = match &storage.place {
        StoragePlace::Disk { persistent: true } => "Stored on this device".to_owned(),
        StoragePlace::Disk { persistent: false } => {
            "Stored on this device, unless the browser needs the space or, in Safari, after a week without a visit".to_owned()
        }
        StoragePlace::Memory { reason } => format!("Stored in memory until you close this tab ({reason})"),
    };
    // The quota is left out, because Chromium invents one to keep the disk's size private.
    let used = match storage.used_bytes {
        0 => String::new(),
        used => format!(": {}", bytes(used)),
    };
    let remark = storage.remark.as_ref().map_or_else(String::new, |remark| format!(". {remark}"));
    format!("{place}{used}{remark}")
}

pub fn mode(mode: Mode) -> &'static str {
    match mode.current() {
        current if mode.former() != current.former() => "the earlier word rules",
        Mode::Words => "standard word rules",
        Mode::WordsWith(_) => "adjusted word rules",
        Mode::Unicode => "words by Unicode’s rules",
        Mode::Whitespace => "words between white space",
        Mode::Ascii => "words between ASCII spaces",
    }
}

/// In the list of texts.
pub fn incomplete(text: &IncompleteView) -> String {
    let IncompleteView { missing, lost, members, .. } = text;
    let parts = |number: u32| plural(u64::from(number), "part", "parts");
    match lost {
        0 => format!("Waiting for {}: {} only there", members.join(" and "), parts(*missing)),
        lost => format!("{} lost", parts(*lost)),
    }
}

pub fn job_state(job: &Job, progress: Option<&JobProgress>) -> String {
    match &job.state {
        JobState::Running if progress.is_some_and(|progress| progress.lacking > 0) => {
            let lacking = progress.map_or(0, |progress| progress.lacking);
            format!("waiting for {} to verify it", plural(u64::from(lacking), "more member", "more members"))
        }
        JobState::Running => match progress.map(|progress| progress.stage) {
            None | Some(Stage::Waiting) => "waiting for a worker".to_owned(),
            Some(Stage::Counting) => "counting".to_owned(),
            Some(Stage::Reducing) => "adding up".to_owned(),
            Some(Stage::Committing) => "saving the result".to_owned(),
        },
        JobState::Done(result) => format!("counted in {}", seconds(result.micros)),
        JobState::Deleted(DeletedResult { why: Deletion::WithText(_), .. }) => {
            "result deleted with one of its texts".to_owned()
        }
        JobState::Deleted(DeletedResult { why: Deletion::ForSpace, .. }) => {
            "result deleted to free space".to_owned()
        }
        JobState::Cancelled { .. } => "cancelled".to_owned(),
        JobState::Failed { reason, .. } => format!("failed: {reason}"),
    }
}

/// How a word is spread over texts, in one sentence.
pub fn spread(spread: &SpreadList) -> String {
    let [with_hits, all] = spread.range;
    match spread.dp {
        _ if spread.hits == 0 => format!("In none of {}.", plural(all, "text", "texts")),
        None => "Each mark is a hit.".to_owned(),
        // If the other texts are short, DP is low even then.
        Some(dp) if with_hits == 1 => {
            format!("Only in 1 of {} (DP {}).", plural(all, "text", "texts"), figure(dp))
        }
        Some(dp) => {
            let how = match dp {
                ..0.2 if 2 * with_hits <= all => "Only in the longer texts",
                ..0.2 => "Evenly distributed",
                ..0.5 => "Unevenly distributed",
                _ => "Concentrated in a few texts",
            };
            format!("{how} (DP {}; 0 is even, 1 is all in one text).", figure(dp))
        }
    }
}

/// Above the lines of a concordance.
pub fn lines(hits: Option<u64>, shown: usize) -> String {
    match hits {
        Some(0) => "No hits in these texts.".to_owned(),
        Some(hits) => format!(
            "{}, {} shown. Click one to read the passage.",
            plural(hits, "line", "lines"),
            count(shown as u64)
        ),
        None => {
            format!("The first {}. Click one to read the passage.", plural(shown as u64, "line", "lines"))
        }
    }
}

/// `Jane Austen, 3 texts`.
pub fn group(group: &Value, texts: usize) -> String {
    format!("{}, {}", group.label, plural(texts as u64, "text", "texts"))
}

/// In the filter bar.
pub fn remaining(chosen: &Chosen<'_>, has_search: bool, some: Option<usize>, all: usize) -> String {
    let all = plural(all as u64, "text", "texts");
    let some = some.map_or_else(|| "…".to_owned(), |some| count(some as u64));
    match chosen {
        Chosen::All if !has_search => format!("All {all}"),
        Chosen::Written(texts) => format!("{some} of {all}: {}", shorten(texts, 40)),
        Chosen::All | Chosen::Filter(_) | Chosen::Texts(_) => format!("{some} of {all}"),
    }
}

pub const WILDCARDS: &str = "Type a word or phrase into the search field. sea* also finds seas and seaside, and went|gone finds both words.";

pub const COLLOCATES: &str = "Words within five words of it. logDice measures how exclusively two words occur together: 14 means always, \
    and each point more means twice as often. Click = for the formulas.";

/// Below the keywords.
pub const EVIDENCE: &str = "Evidence (G2): above 15.13, chance explains the difference in less than 1 of 10,000 \
    cases. ";
pub const SIZE: &str = "Size (log ratio): 1 means twice as frequent, 2 four times. ";
pub const FORMULAS: &str = "Click = for the formulas.";

/// Above keywords with weak evidence.
pub const UNSURE: &str = "Weaker evidence, below 15.13";

/// Shown if the count used other word rules.
pub fn other_rules(counted: Mode) -> String {
    format!("Counted with other word rules: {}.", recipe(counted))
}

fn recipe(counted: Mode) -> String {
    match counted {
        Mode::WordsWith(options) => options.descriptions().collect::<Vec<_>>().join("; "),
        other => mode(other).to_owned(),
    }
}

pub const NO_WORDS: &str = "No results. Show all words, or search for something else.";

/// Below a word list of several texts.
pub fn spread_of_words(texts: u64) -> String {
    format!(
        "Texts: how many of the {} contain the word. DP: dispersion, from 0 (even) to 1 (all in one short text).",
        count(texts)
    )
}

/// The texts that have a hit of a search.
pub fn mentioning(search: &str) -> String {
    format!("texts that mention “{search}”")
}

/// What a list has.
pub fn entries(has_phrases: bool) -> &'static str {
    if has_phrases { "phrases" } else { "words" }
}

/// Concordances and phrases would reveal the text.
pub const NO_LINES: &str = "View-only links show no passages or phrases.";

pub fn expiry(link: &Invitation) -> String {
    let until =
        link.until().map_or("never expires".to_owned(), |end| format!("expires on {}", day(end.time())));
    format!(" The link {until}.")
}

/// `31 January 2027`, in the reader's time zone.
pub fn day(time: base::time::Time) -> String {
    let style = js_sys::JSON::parse(r#"{"dateStyle":"long"}"#).unwrap_or_default();
    js_sys::Date::new(&(time.as_millis() as f64).into()).to_locale_date_string("en-GB", &style).into()
}

/// Texts of which a field is not known.
pub fn unsaid(field: &str) -> String {
    format!("without {field}")
}

pub const VARIETY: &str = "TTR is the share of different words. It falls as a text grows, so compare texts of different lengths by the \
    standardised or moving TTR, which use windows of the same size. – means that a text is shorter than a window. Click = for the formulas.";

/// Below the plot of ranks.
pub fn zipf(slope: Option<f64>) -> String {
    let slope = slope
        .map_or_else(String::new, |slope| format!(" The best fit for these texts is {}.", figure(slope)));
    format!(
        "The dashed line is Zipf’s law: the second word is half as frequent as the first, the tenth a tenth as frequent. Its slope \
        is −1.{slope}"
    )
}

/// For the title of a file. A search of a word list ignores what is hidden.
pub fn starting(prefix: &str, finds_hidden: bool) -> String {
    match prefix {
        "" => String::new(),
        _ => format!(", starting with “{prefix}”{}", if finds_hidden { ", hidden or not" } else { "" }),
    }
}
