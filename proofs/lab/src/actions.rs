//! What a scene can do to a cluster.

use crate::clients::Operation;
use crate::condition::Condition;
use crate::scene::MILLIS_MAX;
use crate::words::{Parsed, key, member, members, name, number, value};
use crate::world::World;
use base::limits;
use base::time::Duration;
use node::api::Request;
use node::{Input, RequestId};
use simulation::Scenario;
use simulation::checker::Violation;
use trace::{MemberId, Process};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Action {
    Crash(Vec<MemberId>),
    Restart(Vec<MemberId>),
    Freeze(Vec<MemberId>),
    Thaw(Vec<MemberId>),
    Cut(Vec<MemberId>, Vec<MemberId>),
    /// Ends all cuts and slowness.
    Heal,
    Slow(MemberId, u64),
    SlowDisk(MemberId, u64),
    /// Loses the messages that are on their way from one member to another.
    Lose(MemberId, MemberId),
    Timeout(MemberId),
    Transfer(MemberId),
    Request(MemberId, Operation),
    Expect(Condition),
    /// The player stops here.
    Pause,
}

const USAGE: [&str; 15] = [
    "crash A B",
    "restart A B",
    "freeze A",
    "thaw A",
    "cut A B” or “cut A from C",
    "heal",
    "slow A 200” or “slow disk A 200",
    "lose A to B",
    "timeout A",
    "transfer B",
    "write x=1 at A” or “write x=1 at A for 5000",
    "add 1 to n at A",
    "read x at A” or “read x at A stale",
    "expect A leads",
    "pause",
];

impl Action {
    pub fn parse(text: &str, servers: usize) -> Parsed<Action> {
        let words: Vec<&str> = text.split(' ').collect();
        let (one, many) = (|word| member(word, servers), |words| members(words, servers));
        let millis = |word| number(word, 1, MILLIS_MAX);
        Ok(match words[..] {
            ["crash", ref who @ ..] => Action::Crash(many(who)?),
            ["restart", ref who @ ..] => Action::Restart(many(who)?),
            ["freeze", ref who @ ..] => Action::Freeze(many(who)?),
            ["thaw", ref who @ ..] => Action::Thaw(many(who)?),
            ["cut", ref who @ ..] => {
                let mut sides = who.splitn(2, |word| *word == "from");
                let group = many(sides.next().unwrap_or_default())?;
                let mut others = sides.next().map_or(Ok((0..servers).collect()), many)?;
                others.retain(|other| !group.contains(other));
                if others.is_empty() {
                    return Err("a cut needs servers on both sides".to_owned());
                }
                Action::Cut(group, others)
            }
            ["heal"] => Action::Heal,
            ["slow", "disk", who, time] => Action::SlowDisk(one(who)?, millis(time)?),
            ["slow", who, time] => Action::Slow(one(who)?, millis(time)?),
            ["lose", from, "to", to] => Action::Lose(one(from)?, one(to)?),
            ["timeout", who] => Action::Timeout(one(who)?),
            ["transfer", who] => Action::Transfer(one(who)?),
            ["write", pair, "at", who, ref rest @ ..] if matches!(rest, [] | ["for", _]) => {
                let (name, number) = pair.split_once('=').ok_or("write a key and a value, as in “x=1”")?;
                let ttl = rest.last().map(|time| millis(time)).transpose()?;
                Action::Request(one(who)?, Operation::Write { key: key(name)?, value: value(number)?, ttl })
            }
            ["add", number, "to", name, "at", who] => {
                Action::Request(one(who)?, Operation::Add { key: key(name)?, by: value(number)? })
            }
            ["read", name, "at", who, ref rest @ ..] if matches!(rest, [] | ["stale"]) => {
                Action::Request(one(who)?, Operation::Read { key: key(name)?, is_stale: !rest.is_empty() })
            }
            ["expect", ref condition @ ..] => {
                Action::Expect(Condition::parse(&condition.join(" "), servers)?)
            }
            ["pause"] => Action::Pause,
            _ => {
                let verb = |usage: &&'static str| usage.split(' ').next().unwrap_or_default();
                return Err(match USAGE.iter().find(|usage| verb(usage) == words[0]) {
                    Some(usage) => format!("write this action like “{usage}”"),
                    None => format!("the actions are {}", trace::list(USAGE.iter().map(verb))),
                });
            }
        })
    }
}

impl World {
    pub fn act(&mut self, action: &Action) -> Result<(), Violation> {
        match action {
            Action::Crash(members) => self.crash_all(members),
            Action::Restart(members) => {
                let verbs = ["restarts from its disk", "restart from their disks"];
                self.affect(members, &[Process::Crashed], "restart", verbs)
                    .into_iter()
                    .try_for_each(|it| self.start(it))?;
            }
            Action::Freeze(members) => {
                for member in self.affect(members, &[Process::Running], "freeze", ["freezes", "freeze"]) {
                    self.engine.frozen.insert(self.nodes[member], Vec::new());
                    self.frozen_at[member] = self.engine.now;
                    self.tracer.amend(member, |state| state.process = Process::Frozen);
                }
            }
            Action::Thaw(members) => {
                let thawed = self.affect(members, &[Process::Frozen], "thaw", ["resumes", "resume"]);
                thawed.into_iter().try_for_each(|member| self.thaw(member))?;
            }
            Action::Cut(group, others) => self.cut(group, others),
            Action::Heal => self.heal(),
            Action::Slow(member, millis) | Action::SlowDisk(member, millis) => {
                let (slow, what) = match action {
                    Action::Slow(..) => (&mut self.slow, "Messages to and from"),
                    _ => (&mut self.slow_disks, "Writes to the disk of"),
                };
                slow.insert(*member, Duration::from_millis(*millis));
                self.note(&[*member], "slow", format!("{what} {} now take {millis} ms.", name(*member)));
                self.tracer.amend(*member, |state| state.is_slow = true);
            }
            Action::Lose(from, to) => {
                self.note(
                    &[],
                    "lose",
                    format!("The messages on their way from {} to {} are lost.", name(*from), name(*to)),
                );
                self.lose(|link| link == [*from, *to]);
            }
            Action::Timeout(member) => self.timeout(*member)?,
            Action::Transfer(member) => {
                let to = Some(self.nodes[*member]);
                if !self
                    .affect(&[*member], &[Process::Running], "transfer", ["asks to be made leader"; 2])
                    .is_empty()
                {
                    let id = RequestId(self.clients.unused_id());
                    self.handle(self.nodes[*member], Input::request(id, Request::Transfer { to }))?;
                }
            }
            Action::Request(member, operation) => self.request(*member, operation),
            Action::Expect(_) | Action::Pause => {}
        }
        self.run_relays()
    }

    /// Announces what happens to those of the members whose process is in one of these states, and returns them.
    fn affect(
        &mut self,
        members: &[MemberId],
        states: &[Process],
        caption: &str,
        verbs: [&str; 2],
    ) -> Vec<MemberId> {
        let affected: Vec<MemberId> =
            members.iter().copied().filter(|it| states.contains(&self.state(*it).process)).collect();
        if !affected.is_empty() {
            let text = format!(
                "{} {}.",
                self.tracer.trace().names(&affected),
                verbs[usize::from(affected.len() > 1)]
            );
            let names: Vec<String> = affected.iter().copied().map(name).collect();
            self.note(&affected, &format!("{caption} {}", names.join(" ")), text);
        }
        affected
    }

    fn crash_all(&mut self, members: &[MemberId]) {
        let running = [Process::Running, Process::Frozen];
        for member in self.affect(members, &running, "crash", ["crashes", "crash"]) {
            let is_writing = self.state(member).saved < self.state(member).last_index();
            self.crash(member);
            if is_writing {
                self.note(
                    &[member],
                    "lost write",
                    format!("{} loses what had not reached its disk yet.", name(member)),
                );
            }
        }
    }

    fn heal(&mut self) {
        let is_down = (0..self.nodes.len()).any(|it| self.state(it).process == Process::Crashed);
        let network =
            if self.slow_disks.is_empty() { "The network is" } else { "The network and the disks are" };
        let rest = if is_down { ", but the crashed servers are still down" } else { "" };
        self.note(&[], "heal", format!("{network} back to normal{rest}."));
        self.slow.clear();
        self.slow_disks.clear();
        (0..self.nodes.len()).for_each(|it| {
            self.tracer.amend(it, |state| (state.cut_from, state.is_slow) = Default::default())
        });
    }

    fn thaw(&mut self, member: MemberId) -> Result<(), Violation> {
        let node = self.nodes[member];
        let deferred = self.engine.frozen.remove(&node).unwrap_or_default();
        self.tracer.amend(member, |state| state.process = Process::Running);
        if self.engine.now.since(self.frozen_at[member]) >= limits::SUSPENSION_MIN {
            self.handle(node, Input::Woke)?;
        }
        deferred.into_iter().try_for_each(|due| self.happen(due))
    }

    fn cut(&mut self, group: &[MemberId], others: &[MemberId]) {
        let (trace, verb) = (self.tracer.trace(), if group.len() == 1 { "is" } else { "are" });
        self.note(
            group,
            "cut",
            format!("{} {verb} cut off from {}.", trace.names(group), trace.names(others)),
        );
        for (here, there) in [(group, others), (others, group)] {
            for member in here {
                self.tracer.amend(*member, |state| {
                    state.cut_from.extend(there);
                    state.cut_from.sort_unstable();
                    state.cut_from.dedup();
                });
            }
            self.lose(|[from, to]| here.contains(&from) && there.contains(&to));
        }
    }

    /// The member's clock jumps to the end of its election timeout.
    fn timeout(&mut self, member: MemberId) -> Result<(), Violation> {
        let verbs = ["reaches the end of its election timeout"; 2];
        if self.state(member).leads()
            || self.affect(&[member], &[Process::Running], "timeout", verbs).is_empty()
        {
            return Ok(());
        }
        self.expire_timer(member)
    }

    fn request(&mut self, member: MemberId, operation: &Operation) {
        let is_refused = self.state(member).process == Process::Crashed;
        let input = self.clients.call(self.micros(), member, operation, is_refused);
        match self.state(member).process {
            Process::Crashed => self.note(
                &[member],
                "refused",
                format!("A client cannot connect to {}, which is down.", name(member)),
            ),
            Process::Frozen => self.note(
                &[member],
                "request",
                format!("A client's request waits for {}, which is frozen.", name(member)),
            ),
            _ => {}
        }
        self.engine.plan_input(self.engine.now, self.nodes[member], input);
    }
}
