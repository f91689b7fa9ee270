//! The reasons why a cluster has no leader or makes no progress, each with a message and a remedy for users.

use base::time::Duration;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The warning for a cluster that exists only in memory.
pub const NOTHING_SURVIVES: &str = "No voter has a disk: nothing here survives when all members are closed. Start `wordraft node` on a machine, or open the page at an https address.";

/// The warning for a cluster of two servers, which is not fault-tolerant.
pub const ONE_SERVER_VOTES: &str = "Only one of the two servers votes: while it is offline, nothing can be written. Start `wordraft node` on a third machine, and any one of them can fail.";

/// A condition that blocks this node or its whole cluster. Members are identified by display name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// This node may not take part.
    Refused { reason: String },
    /// This node has no connection to its relay.
    NotConnected,
    /// Two members applied the same log and reached different states: a bug, or memory corruption.
    StatesDiffer { members: [String; 2], applied: u64 },
    /// A read or write on this node's disk is overdue.
    DiskStalled { lasting: Duration },
    /// This node is waiting for a leader to admit it.
    NotLetIn { lasting: Duration },
    /// This node is receiving a snapshot.
    Installing { percent: u8 },
    /// This node lags behind the leader's commit index, by `behind` entries if known.
    CatchingUp { behind: Option<u64> },
    /// The data of an earlier release is being converted. That waits for the connected servers that are `outdated`.
    Converting { outdated: Vec<String> },
    /// Too few voters are connected.
    NoMajority(NoMajority),
    /// Enough voters are connected, but too few respond.
    Mute { silent: Vec<String>, answering: u32, voters: u32, needed: u32, lasting: Duration },
    /// The term has reached its maximum, so no election is possible.
    NoTermLeft,
    /// An election is in progress.
    Electing { lasting: Duration, rounds: u32, refusals: Vec<(String, Reason)> },
    /// A leadership transfer is in progress.
    HandingOver { to: String },
    /// The leader's entries are not being acknowledged by a majority.
    NotCommitting { lasting: Duration, lagging: Vec<String> },
    /// The leader keeps rejecting this node's requests as busy.
    TurnedAway { lasting: Duration },
    /// Parts of these texts no longer exist on any member.
    TextsLost { texts: Vec<String> },
    /// Parts of these texts exist only on offline members.
    TextsUnavailable { texts: Vec<String>, members: Vec<String> },
    /// The cluster serves keys, but texts need a level that these servers, or this node, do not support.
    TextsNeedUpgrade { outdated: Vec<String> },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoMajority {
    pub of: Half,
    pub online: u32,
    pub voters: u32,
    pub needed: u32,
    pub missing: Vec<String>,
    /// A server is online, so the cluster can be recovered from its data.
    pub has_server: bool,
    /// No online member has a disk.
    pub in_memory: bool,
    /// How long this node has been without a leader.
    pub lasting: Duration,
}

/// A set of voters. Joint consensus needs a majority of both the old and the new set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Half {
    All,
    Old,
    New,
}

/// The reason why a voter denied its vote to this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Its log is more up to date.
    KnowsMore,
    HearsLeader,
    /// It voted for another candidate, or is a candidate itself.
    HelpsAnother,
}

/// A machine-readable reason why the cluster has no leader or makes no progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "schema", derive(utoipa::ToSchema))]
pub enum TroubleCode {
    Refused,
    NotConnected,
    StatesDiffer,
    DiskStalled,
    NotLetIn,
    Installing,
    CatchingUp,
    NoMajority,
    Mute,
    NoTermLeft,
    Electing,
    HandingOver,
    NotCommitting,
    TurnedAway,
    TextsLost,
    TextsUnavailable,
}

impl TroubleCode {
    /// Whether the cluster works, but some of its texts cannot be read.
    pub fn is_about_texts(self) -> bool {
        matches!(self, TroubleCode::TextsLost | TroubleCode::TextsUnavailable)
    }

    /// Whether clients should avoid this node. The other troubles are transient or leave it able to serve.
    pub fn is_unready(self) -> bool {
        !matches!(
            self,
            TroubleCode::Installing
                | TroubleCode::CatchingUp
                | TroubleCode::HandingOver
                | TroubleCode::TurnedAway
                | TroubleCode::TextsLost
                | TroubleCode::TextsUnavailable
        )
    }
}

impl Trouble {
    pub fn code(&self) -> TroubleCode {
        match self {
            Trouble::Refused { .. } => TroubleCode::Refused,
            Trouble::NotConnected => TroubleCode::NotConnected,
            Trouble::StatesDiffer { .. } => TroubleCode::StatesDiffer,
            Trouble::DiskStalled { .. } => TroubleCode::DiskStalled,
            Trouble::NotLetIn { .. } => TroubleCode::NotLetIn,
            Trouble::Installing { .. } => TroubleCode::Installing,
            Trouble::CatchingUp { .. } | Trouble::Converting { .. } => TroubleCode::CatchingUp,
            Trouble::NoMajority(_) => TroubleCode::NoMajority,
            Trouble::Mute { .. } => TroubleCode::Mute,
            Trouble::NoTermLeft => TroubleCode::NoTermLeft,
            Trouble::Electing { .. } => TroubleCode::Electing,
            Trouble::HandingOver { .. } => TroubleCode::HandingOver,
            Trouble::NotCommitting { .. } => TroubleCode::NotCommitting,
            Trouble::TurnedAway { .. } => TroubleCode::TurnedAway,
            Trouble::TextsLost { .. } => TroubleCode::TextsLost,
            Trouble::TextsUnavailable { .. } | Trouble::TextsNeedUpgrade { .. } => {
                TroubleCode::TextsUnavailable
            }
        }
    }

    /// The remedy for a client whose request has failed. Only operators should consider a recovery, and the status says when.
    pub(crate) fn hint(&self) -> String {
        match self {
            Trouble::NoMajority(lack) if !lack.in_memory => {
                format!("{} `wordraft status` says what to do otherwise.", lack.until_back())
            }
            other => other.remedy(),
        }
    }

    /// Explains how the trouble ends, and what the user can do.
    pub fn remedy(&self) -> String {
        match self {
            Trouble::Refused { .. } => {
                "Open the link of this node's own room, or start it with another data directory.".to_owned()
            }
            Trouble::NotConnected => {
                "It keeps trying, and nothing is lost. Check that the relay is running and reachable.".to_owned()
            }
            Trouble::StatesDiffer { members: [one, other], .. } => format!(
                "Please report it: it is a defect of wordraft, or a computer's memory is damaged. Do not trust results of {one} or {other} until you know which of them is wrong; to repair it, restart it with an empty data directory."
            ),
            Trouble::DiskStalled { .. } => {
                "It continues as soon as the disk responds. After a few seconds, the other members take over its work if they can. Check whether the disk is full, failing or overloaded.".to_owned()
            }
            Trouble::NotLetIn { .. } => {
                "It joins as soon as the cluster has a leader. Start the other members.".to_owned()
            }
            Trouble::Installing { .. } | Trouble::CatchingUp { .. } => {
                "It continues as fast as its connection allows. Meanwhile, other members can answer.".to_owned()
            }
            Trouble::Converting { outdated } if outdated.is_empty() => {
                "It serves clients as soon as that is complete, usually within seconds.".to_owned()
            }
            Trouble::Converting { .. } => "Upgrade or stop those servers.".to_owned(),
            Trouble::NoMajority(lack) => lack.remedy(),
            Trouble::Mute { silent, .. } => format!(
                "They may be tabs that the browser has stopped, or messages from or to them get lost. Bring those tabs to the front, or restart {}; nothing is lost meanwhile.",
                any_of(silent)
            ),
            Trouble::NoTermLeft => {
                "This cluster cannot continue. Open a new room, without the manipulated member.".to_owned()
            }
            Trouble::Electing { lasting, .. } if *lasting < LONG => {
                "This takes less than a second.".to_owned()
            }
            Trouble::Electing { refusals, .. } if refusals.iter().any(|(_, why)| *why == Reason::HearsLeader) => {
                "The other members continue. This node resumes as soon as it receives the leader's messages.".to_owned()
            }
            Trouble::Electing { .. } => {
                "It ends when a majority of the voters can reach each other. `wordraft status` on another member may show more.".to_owned()
            }
            Trouble::HandingOver { .. } => "This takes less than a second.".to_owned(),
            Trouble::NotCommitting { lagging, .. } if lagging.is_empty() => {
                "It continues as soon as enough voters confirm; the leader's `wordraft status` names those that are behind.".to_owned()
            }
            Trouble::NotCommitting { lagging, .. } => format!(
                "It continues as soon as enough of them confirm. Check whether the disk or the connection of {} is slow.",
                any_of(lagging)
            ),
            Trouble::TurnedAway { .. } => {
                "It accepts more as soon as some of them are confirmed. Send fewer changes at a time.".to_owned()
            }
            Trouble::TextsLost { .. } => {
                "Add the texts again, or delete them: `wordraft documents ls` marks them. If an old data folder still has them, start its server again.".to_owned()
            }
            Trouble::TextsUnavailable { members, .. } => format!(
                "Start {}. Counts of these texts wait for them. `wordraft members remove` removes a member that will not return.",
                any_of(members)
            ),
            Trouble::TextsNeedUpgrade { .. } => {
                "Upgrade the remaining servers, and start no server with --level-max.".to_owned()
            }
        }
    }
}

/// A message names this many texts; `wordraft documents ls` shows all.
const TEXTS_NAMED_MAX: usize = 3;

/// Messages give more detail about trouble that lasts this long.
const LONG: Duration = Duration::from_secs(1);

impl fmt::Display for Trouble {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Trouble::Refused { reason } => write!(f, "This node cannot take part: {reason}."),
            Trouble::NotConnected => f.write_str("This node has no connection to the relay."),
            Trouble::StatesDiffer { members: [one, other], applied } => write!(
                f,
                "{one} and {other} have applied the same {applied} entries and hold different states. This should never happen."
            ),
            Trouble::DiskStalled { lasting } => {
                write!(f, "This node's disk has not answered for {}.", long(*lasting))
            }
            Trouble::NotLetIn { lasting } => {
                write!(f, "This node has waited {} for the cluster's leader.", long(*lasting))
            }
            Trouble::Installing { percent } => {
                write!(f, "This node is receiving the cluster's state: {percent} %.")
            }
            Trouble::CatchingUp { behind: None } => f.write_str("This node is catching up with the cluster."),
            Trouble::CatchingUp { behind: Some(behind) } => {
                write!(f, "This node is catching up with the cluster: it is {behind} entries behind.")
            }
            Trouble::Converting { outdated } => f.write_str(&converting(outdated)),
            Trouble::NoMajority(lack) => write!(f, "{lack}"),
            Trouble::Mute { silent, answering, voters, needed, lasting } => write!(
                f,
                "{} connected and {} not answered for {}. Only {answering} of {voters} voters {}, and {needed} are needed.",
                list(silent, "is", "are"),
                if silent.len() == 1 { "has" } else { "have" },
                long(*lasting),
                if *answering == 1 { "answers" } else { "answer" },
            ),
            Trouble::NoTermLeft => f.write_str(
                "No leader can be elected: there are no terms left. Only a manipulated member can cause this.",
            ),
            Trouble::Electing { lasting, rounds, refusals } => {
                write!(f, "The members are electing a leader")?;
                if *lasting < LONG {
                    return f.write_str(".");
                }
                write!(f, ", for {} now", long(*lasting))?;
                if *rounds > 1 {
                    write!(f, ": this node has asked {rounds} times")?;
                }
                f.write_str(".")?;
                refusals.iter().try_for_each(|(name, reason)| write!(f, " {name} {reason}."))
            }
            Trouble::HandingOver { to } => write!(f, "The leader is handing over to {to}."),
            Trouble::NotCommitting { lasting, lagging } => {
                write!(
                    f,
                    "There is a leader, but changes have waited {} for a majority to confirm them",
                    long(*lasting)
                )?;
                if lagging.is_empty() {
                    return f.write_str(".");
                }
                write!(f, ". {} behind.", list(lagging, "is", "are"))
            }
            Trouble::TurnedAway { lasting } => write!(
                f,
                "The leader has not taken a change for {}: it has reached its limit of unconfirmed changes.",
                long(*lasting)
            ),
            Trouble::TextsLost { texts } => {
                write!(f, "Parts of {} are lost: no member has them any more.", some(texts))
            }
            Trouble::TextsUnavailable { texts, members } => {
                write!(f, "Parts of {} cannot be read: {} away.", some(texts), list(members, "is", "are"))
            }
            Trouble::TextsNeedUpgrade { outdated } => f.write_str(&upgrading(outdated)),
        }
    }
}

fn upgrading(outdated: &[String]) -> String {
    let reason = if outdated.is_empty() {
        "this node is kept at an earlier level".to_owned()
    } else {
        format!("{} an earlier release", list(outdated, "runs", "run"))
    };
    format!("Texts are not served until the upgrade is complete: {reason}. Keys are not affected.")
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Reason::KnowsMore => "has newer changes, so this node cannot lead",
            Reason::HearsLeader => "is connected to a leader that this node cannot reach",
            Reason::HelpsAnother => "supports another candidate",
        })
    }
}

impl fmt::Display for NoMajority {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let NoMajority { of, online, voters, needed, missing, lasting, has_server: _, in_memory: _ } = self;
        let of = match of {
            Half::All => "",
            Half::Old => "The voters are being changed, and the old ones have to agree. ",
            Half::New => "The voters are being changed, and the new ones have to agree. ",
        };
        let is = if *online == 1 { "is" } else { "are" };
        write!(f, "{of}Only {online} of {voters} voters {is} online, and {needed} are needed.")?;
        if *lasting < LONG {
            return Ok(());
        }
        let have = if missing.len() == 1 { "has" } else { "have" };
        write!(f, " {} {have} been offline for {}.", missing.len(), long(*lasting))
    }
}

impl NoMajority {
    fn until_back(&self) -> String {
        let short = self.needed.saturating_sub(self.online) as usize;
        let who = match self.missing.as_slice() {
            several if several.len() <= short => list(several, "is", "are"),
            several => {
                let is = if short == 1 { "is" } else { "are" };
                format!("{short} of {} {is}", several.join(", "))
            }
        };
        let the = if self.in_memory { "The" } else { "Nothing is lost: the" };
        format!("{the} cluster continues as soon as {who} back.")
    }

    fn remedy(&self) -> String {
        let otherwise = match self {
            NoMajority { in_memory: true, .. } => {
                "No member has a disk, so closed tabs return as new members. After half a minute, the remaining members continue with their data. They wait up to 5 minutes for machines that may be suspended."
            }
            NoMajority { has_server: true, .. } => {
                "Only if their disks are lost for good, stop one of the remaining servers, and run `wordraft recover --data DIR`. That gives up the changes that only they had, and makes a second cluster if they are still running."
            }
            _ => "If they will not return, start a new room.",
        };
        format!("{} {otherwise}", self.until_back())
    }
}

fn converting(outdated: &[String]) -> String {
    if outdated.is_empty() {
        return "The cluster is converting the data of an earlier release.".to_owned();
    }
    format!(
        "The data of an earlier release cannot be converted while {} an older program.",
        list(outdated, "runs", "run")
    )
}

/// "Amber Otter is", "Amber Otter and Quiet Heron are".
fn list(names: &[String], one: &str, several: &str) -> String {
    match names {
        [] => format!("No member {one}"),
        [name] => format!("{name} {one}"),
        [first @ .., last] => format!("{} and {last} {several}", first.join(", ")),
    }
}

/// `"a.txt"`, or `4 texts ("a.txt", "b.txt", "c.txt", …)`.
fn some(texts: &[String]) -> String {
    let quoted: Vec<String> = texts.iter().take(TEXTS_NAMED_MAX).map(|name| format!("\"{name}\"")).collect();
    let more = if texts.len() > TEXTS_NAMED_MAX { ", …" } else { "" };
    match texts {
        [_] => quoted.concat(),
        _ => format!("{} texts ({}{more})", texts.len(), quoted.join(", ")),
    }
}

/// "Amber Otter", "one of Amber Otter, Quiet Heron".
fn any_of(names: &[String]) -> String {
    match names {
        [name] => name.clone(),
        several => format!("one of {}", several.join(", ")),
    }
}

/// Formats a duration coarsely, so that the message changes at most once per second.
pub(crate) fn long(duration: Duration) -> String {
    match duration.as_secs() {
        0 => "less than a second".to_owned(),
        1 => "a second".to_owned(),
        seconds if seconds < 120 => format!("{seconds} s"),
        seconds => format!("{} min", seconds / 60),
    }
}
