//! A scene: a few lines of text that are also its link and its test.

use crate::actions::Action;
use crate::condition::Condition;
use crate::lessons::LESSONS;
use crate::rules::Rule;
use crate::words::{self, Parsed, number};
use base::limits;
use std::fmt;
use std::str::FromStr;
use trace::MemberId;

/// The longest run, in milliseconds.
pub const MILLIS_MAX: u64 = 120_000;
/// How long a run continues after its last line, unless the scene says when it ends.
const TAIL_MILLIS: u64 = 2_000;
const LINES_MAX: usize = 200;
const LINE_BYTES_MAX: usize = 120;

/// The term in which A leads at the start.
pub(crate) const FIRST_TERM: u64 = 2;

#[derive(Clone, Debug, PartialEq)]
pub struct Scene {
    /// The lines, with single spaces and without comments.
    lines: Vec<String>,
    pub(crate) settings: Settings,
    pub(crate) cues: Vec<Cue>,
    /// The number of the lesson that this is, or that it was made from.
    pub lesson: Option<usize>,
    /// The number of the student's answer.
    pub answer: Option<usize>,
    /// The core and the fingerprint of a run that was handed in.
    pub core: Option<String>,
    pub fingerprint: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Settings {
    pub seed: u64,
    pub servers: usize,
    pub end: Option<u64>,
    pub client_wait: u64,
    pub autopilot: bool,
    pub notifications: bool,
    pub check_quorum: bool,
    pub batching: bool,
    pub rule: Option<&'static Rule>,
    /// Seconds by which clocks are ahead.
    pub clocks: Vec<(MemberId, u64)>,
    /// The terms of additional entries.
    pub logs: Vec<(MemberId, Vec<u64>)>,
}

/// An action that is due at a time, or as soon after it as a condition holds.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Cue {
    pub line: usize,
    pub at: u64,
    pub when: Option<Condition>,
    pub action: Action,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {message}")]
pub struct SceneError {
    pub line: usize,
    pub message: String,
}

impl Default for Scene {
    fn default() -> Scene {
        let settings = Settings {
            seed: 1,
            servers: 5,
            end: None,
            client_wait: 10_000,
            autopilot: false,
            notifications: false,
            check_quorum: true,
            batching: true,
            rule: None,
            clocks: Vec::new(),
            logs: Vec::new(),
        };
        let (lesson, answer, core, fingerprint) = Default::default();
        Scene { lines: Vec::new(), settings, cues: Vec::new(), lesson, answer, core, fingerprint }
    }
}

impl FromStr for Scene {
    type Err = SceneError;

    fn from_str(text: &str) -> Result<Scene, SceneError> {
        let lines = text.trim_start_matches('\u{feff}').lines().map(normalised).zip(1..);
        let lines: Vec<(String, usize)> =
            lines.filter(|(line, _)| !line.is_empty()).take(LINES_MAX + 1).collect();
        let mut scene = Scene::default();
        // The other lines are checked against the number of servers.
        let sizes = lines.iter().filter(|(line, _)| line.starts_with("servers "));
        for (line, number) in sizes.clone() {
            scene.parse(line).map_err(|message| SceneError { line: *number, message })?;
        }
        for (line, number) in lines.iter().cloned() {
            let parsed = if line.starts_with("servers ") { Ok(()) } else { scene.parse(&line) };
            parsed.map_err(|message| SceneError { line: number, message })?;
            scene.lines.push(line);
        }
        Ok(scene)
    }
}

fn normalised(line: &str) -> String {
    let line = line.split('#').next().unwrap_or_default().replace('|', " from ").replace(',', " ");
    line.replace(':', ": ").split_whitespace().collect::<Vec<_>>().join(" ").replace(" :", ":")
}

impl fmt::Display for Scene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.lines.iter().try_for_each(|line| writeln!(f, "{line}"))
    }
}

impl Scene {
    /// Parses the part of a link after `#`.
    pub fn of_link(fragment: &str) -> Result<Scene, SceneError> {
        Scene::text_of_link(fragment).parse()
    }

    pub fn text_of_link(fragment: &str) -> String {
        fragment.replace('.', " ").replace('/', "\n")
    }

    /// The part of a link after `#`.
    pub fn link(&self) -> String {
        self.lines.join("/").replace(' ', ".")
    }

    pub fn lines(&self) -> &[String] {
        &self.lines
    }

    /// When the run ends, in milliseconds.
    pub fn end(&self) -> u64 {
        let last = self.cues.iter().map(|cue| cue.at).max().unwrap_or(0);
        self.settings.end.unwrap_or((last + TAIL_MILLIS).min(MILLIS_MAX))
    }

    pub fn rule(&self) -> Option<&'static Rule> {
        self.settings.rule
    }

    /// Whether anything is due after this time.
    pub fn continues_after(&self, millis: u64) -> bool {
        self.cues.iter().any(|cue| cue.at > millis)
    }

    /// A copy without the lines for which `is_unwanted` holds, and with `added` in order of time.
    pub fn edited(&self, is_unwanted: impl Fn(&str) -> bool, added: &[&str]) -> Result<Scene, SceneError> {
        let time = |line: &str| line.split(' ').next()?.parse::<u64>().ok();
        let mut lines: Vec<&str> =
            self.lines.iter().map(String::as_str).filter(|line| !is_unwanted(line)).collect();
        for line in added {
            let is_later = |other: &&str| {
                time(other) > time(line) || (time(line).is_none() && other.starts_with("when "))
            };
            lines.insert(lines.iter().position(is_later).unwrap_or(lines.len()), line);
        }
        lines.join("\n").parse()
    }

    /// A copy with only what determines the run: without expectations, pauses, and the lines of a hand-in.
    pub fn bare(&self) -> Scene {
        let is_note = |line: &str| {
            let words: Vec<&str> = line.split(' ').collect();
            words.contains(&"expect")
                || matches!(words[..], [.., "pause"] | ["lesson" | "answer" | "core" | "run" | "end", _])
        };
        self.edited(is_note, &[]).expect("these lines depend on no others")
    }

    fn parse(&mut self, line: &str) -> Parsed<()> {
        if self.lines.len() == LINES_MAX || line.len() > LINE_BYTES_MAX {
            return Err(format!("a scene has at most {LINES_MAX} lines of {LINE_BYTES_MAX} characters"));
        }
        let all: Vec<&str> = line.split(' ').collect();
        let (at, rest) = match all[..] {
            ["when", ..] => (0, &all[..]),
            [time, ..] if time.starts_with(|it: char| it.is_ascii_digit()) => {
                (number(time, 0, MILLIS_MAX)?, &all[1..])
            }
            _ => return self.parse_setting(&all),
        };
        let (servers, rest) = (self.settings.servers, rest.join(" "));
        let (when, action) = match rest.strip_prefix("when ").map(|rest| rest.split_once(": ")) {
            None => (None, &rest[..]),
            Some(Some((condition, action))) => (Some(Condition::parse(condition, servers)?), action),
            Some(None) => return Err("write a colon and an action, as in “when B leads: crash B”".to_owned()),
        };
        self.cues.push(Cue { line: self.lines.len(), at, when, action: Action::parse(action, servers)? });
        Ok(())
    }

    fn parse_setting(&mut self, words: &[&str]) -> Parsed<()> {
        let settings = &mut self.settings;
        let hex = |word: &str| match word.len() <= 16 && word.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            true => Ok(Some(word.to_ascii_lowercase())),
            false => Err(format!("expected hexadecimal digits, not “{word}”")),
        };
        match *words {
            ["seed", seed] => settings.seed = number(seed, 0, u32::MAX.into())?,
            ["servers", servers] => {
                settings.servers = number(servers, 3, limits::VOTERS_MAX as u64)? as usize
            }
            ["end", millis] => settings.end = Some(number(millis, 0, MILLIS_MAX)?),
            ["clients", "wait", millis] => settings.client_wait = number(millis, 200, MILLIS_MAX)?,
            [switch @ ("on" | "off"), name] => {
                *match name {
                    "autopilot" => &mut settings.autopilot,
                    "notifications" => &mut settings.notifications,
                    "check-quorum" => &mut settings.check_quorum,
                    "batching" => &mut settings.batching,
                    _ => {
                        return Err(
                            "the switches are autopilot, notifications, check-quorum and batching".to_owned()
                        );
                    }
                } = switch == "on";
            }
            ["break", _] if settings.rule.is_some() => return Err("break only one rule at a time".to_owned()),
            ["break", name] => {
                let rule = Rule::named(name)?;
                if rule.scene.is_none() {
                    return Err(format!(
                        "a scene cannot show {name}; choose it under “Break a rule” on the lab's first page"
                    ));
                }
                settings.rule = Some(rule);
            }
            ["clock", member, "ahead", seconds, "s"] => {
                settings.clocks.push((words::member(member, settings.servers)?, number(seconds, 1, 86_400)?));
            }
            ["log", member, ref terms @ ..] => {
                settings.add_log(words::member(member, settings.servers)?, terms)?
            }
            ["lesson", lesson] => self.lesson = Some(number(lesson, 1, LESSONS.len() as u64)? as usize),
            ["answer", answer] => self.answer = Some(number(answer, 1, 9)? as usize),
            ["core", digest] => self.core = hex(digest)?,
            ["run", fingerprint] => self.fingerprint = hex(fingerprint)?,
            _ => {
                return Err(format!(
                    "“{}” is not a setting. An action starts with its time in milliseconds, as in “300 crash A”",
                    words.join(" ")
                ));
            }
        }
        Ok(())
    }
}

impl Settings {
    fn add_log(&mut self, member: MemberId, terms: &[&str]) -> Parsed<()> {
        let terms = terms.iter().map(|term| number(term, FIRST_TERM, 99)).collect::<Parsed<Vec<u64>>>()?;
        if !terms.is_sorted() || self.logs.iter().any(|(other, _)| *other == member) {
            return Err("give each server one log, with terms that never decrease".to_owned());
        }
        let contradicts =
            |other: &[u64]| terms.iter().zip(other).skip_while(|(a, b)| a == b).any(|(a, b)| a == b);
        if self.logs.iter().any(|(_, other)| contradicts(other)) {
            return Err("logs with the same term at the same index must be equal up to there".to_owned());
        }
        self.logs.push((member, terms));
        Ok(())
    }
}
