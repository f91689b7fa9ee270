//! The words and symbols of the player, for beginners.

use yew::prelude::*;

const TERMS: [(&str, &str); 13] = [
    ("Entry", "One position in a log. Earlier entries, which set up the cluster, are hidden."),
    ("Committed", "Safe for good: the entry can no longer be removed, whichever servers crash."),
    (
        "Heartbeat",
        "The leader's regular sign of life, drawn as a grey arrow. The yellow line is the present.",
    ),
    ("Election timeout", "How long a server waits for a heartbeat before it tries to become the leader."),
    (
        "Pre-vote",
        "A poll before an election. It changes nothing, so a server that is cut off can't disturb the others.",
    ),
    ("Term", "The number of an election, and of the time in which its winner leads. Higher terms are newer."),
    ("Step down", "To stop being the leader."),
    (
        "Empty entry",
        "What every new leader writes first. Committing it also commits the entries left over from earlier terms.",
    ),
    ("Stale read", "A read of one server's own copy, which may be out of date."),
    (
        "Checker",
        "An automatic test that watches every step, and stops the run if one of Raft's guarantees is broken.",
    ),
    ("Voter", "A member that counts towards a majority. The others only keep a copy of the log."),
    (
        "Relay",
        "The server that carries the members' messages. A room is the place on it where one cluster meets.",
    ),
    ("Block", "A piece of a stored text. Several members hold a copy of each."),
];

pub fn panel() -> Html {
    html! {
        <details class="glossary">
            <summary>{ "What the words mean" }</summary>
            <dl>{ for TERMS.map(|(term, meaning)| html! { <><dt>{ term }</dt><dd>{ meaning }</dd></> }) }</dl>
        </details>
    }
}
