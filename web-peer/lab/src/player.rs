//! The runs that are open, and the position in them. Moving only changes numbers: no node runs again.

use lab::simulated::Simulated;
use lab::{MILLIS_MAX, Run, Scene, SceneError, Verdict};
use trace::{MemberId, Message, Micros, State, Step, Trace, Weight};

/// How much longer a run gets when the user reaches its end.
const EXTENSION_MILLIS: u64 = 3_000;
const FRAME_MILLIS: u32 = 40;
const BRANCHES_MAX: usize = 6;

pub enum Source {
    Scene(Box<Run>),
    Simulator(Simulated),
    Recordings(Trace),
}

pub struct Branch {
    pub name: String,
    /// Runs are numbered from 0 as they are opened. `parent` is the run from which this one was made.
    pub number: usize,
    pub parent: usize,
    pub source: Source,
    /// The user has made it. It grows at its end, where other runs stay as they are.
    pub is_own: bool,
    /// Its earlier scenes, for undoing.
    pub history: Vec<Scene>,
}

#[derive(Default)]
pub struct Player {
    pub branches: Vec<Branch>,
    pub current: usize,
    /// The states are those after this step.
    pub step: usize,
    /// The step whose sentence is shown. Between two steps it is the latest one that was not routine.
    pub told: usize,
    pub now: Micros,
    /// The player does not pass this step, until a lesson's question is answered.
    pub barrier: Option<usize>,
    pub is_playing: bool,
    /// How many times slower than real time it plays. `None`: by event.
    pub slowdown: Option<u64>,
    /// For screen readers. During playback it has only milestones.
    pub announcement: String,
}

impl Branch {
    pub fn new(name: &str, source: Source) -> Branch {
        Branch { name: name.to_owned(), number: 0, parent: 0, source, is_own: false, history: Vec::new() }
    }

    pub fn of(name: &str, run: Run) -> Branch {
        Branch::new(name, Source::Scene(Box::new(run)))
    }

    pub fn run(&self) -> Option<&Run> {
        if let Source::Scene(run) = &self.source { Some(run) } else { None }
    }

    pub fn simulated(&self) -> Option<&Simulated> {
        if let Source::Simulator(simulated) = &self.source { Some(simulated) } else { None }
    }

    /// The violation that ended the run. It is the last step.
    pub fn verdict(&self) -> Option<&Verdict> {
        self.run()
            .and_then(Run::verdict)
            .or(self.simulated().and_then(|simulated| simulated.verdict.as_ref()))
    }

    pub fn trace(&self) -> &Trace {
        match &self.source {
            Source::Scene(run) => run.trace(),
            Source::Simulator(simulated) => &simulated.trace,
            Source::Recordings(trace) => trace,
        }
    }

    pub fn end(&self) -> Micros {
        let last = self.trace().steps.last().map_or(0, |step| step.at);
        self.run().filter(|run| run.verdict().is_none()).map_or(last, |run| run.millis() * 1_000)
    }
}

impl Player {
    pub fn of(branch: Branch) -> Player {
        Player { branches: vec![branch], ..Player::default() }
    }

    pub fn branch(&self) -> &Branch {
        &self.branches[self.current]
    }

    /// The run with which the current one is compared.
    pub fn parent(&self) -> Option<&Branch> {
        let world = |branch: &Branch| {
            branch.simulated().map(|it| (it.settings.seed, it.settings.several_relays, it.settings.operator))
        };
        let parent =
            self.branches[..self.current].iter().find(|branch| branch.number == self.branch().parent);
        parent.filter(|parent| world(parent) == world(self.branch()))
    }

    pub fn trace(&self) -> &Trace {
        self.branch().trace()
    }

    pub fn state(&self, member: usize) -> &State {
        self.trace().members[member].state_after(self.step)
    }

    /// The members that have a row.
    pub fn rows(&self) -> Vec<MemberId> {
        self.trace().present(self.step)
    }

    pub fn sentence(&self) -> &Step {
        &self.trace().steps[self.told]
    }

    /// The messages that have been sent by now.
    pub fn sent(&self) -> &[Message] {
        let messages = &self.trace().messages;
        &messages[..messages.partition_point(|message| message.is_sent_by(self.now, self.step))]
    }

    pub fn is_in_flight(&self, message: &Message) -> bool {
        message.due_at > self.now && !message.is_lost_by(self.now, self.step)
    }

    pub fn last_step(&self) -> usize {
        self.barrier.unwrap_or(self.trace().steps.len() - 1)
    }

    pub fn end(&self) -> Micros {
        self.barrier.map_or(self.branch().end(), |step| self.trace().steps[step].at)
    }

    pub fn is_at_end(&self) -> bool {
        self.step == self.last_step() && self.now >= self.end()
    }

    pub fn can_grow(&self) -> bool {
        let is_open = |run: &Run| run.verdict().is_none() && run.millis() < MILLIS_MAX;
        self.branch().is_own && self.branch().run().is_some_and(is_open)
    }

    pub fn go(&mut self, step: usize) {
        self.step = step.min(self.last_step());
        (self.told, self.now) = (self.step, self.trace().steps[self.step].at);
        self.announce();
    }

    pub fn seek(&mut self, at: Micros) {
        let now = at.min(self.end());
        self.settle(self.trace().step_at(now).min(self.last_step()), now);
    }

    /// Goes to the time in a link. Times are shown without their fractions, so a whole millisecond includes its steps.
    pub fn seek_linked(&mut self, micros: Micros) {
        let step = self.trace().step_at(if micros.is_multiple_of(1_000) {
            micros.saturating_add(999)
        } else {
            micros
        });
        self.seek(micros.max(self.trace().steps[step].at));
    }

    /// Like [`Player::go`], but the sentence is that of the last step that was not routine.
    pub fn rest_at(&mut self, step: usize) {
        let step = step.min(self.last_step());
        self.settle(step, self.trace().steps[step].at);
    }

    fn settle(&mut self, step: usize, now: Micros) {
        (self.step, self.now) = (step, now);
        self.told = self.trace().previous(step + 1, Weight::News).unwrap_or(0);
        self.announce();
    }

    /// Says that the sentence is from an earlier time, or that the run is over.
    pub fn remark(&self) -> Option<String> {
        let now = crate::controls::millis(self.now);
        match (self.is_at_end() && !self.can_grow(), self.barrier) {
            (true, Some(_)) => Some("The scene pauses here for your prediction.".to_owned()),
            (true, None) => Some(format!("The run ends at {now}.")),
            (false, _) => (self.now >= self.sentence().at + 10_000)
                .then(|| format!("Nothing new has happened since. It's now {now}.")),
        }
    }

    fn announce(&mut self) {
        if !self.is_playing || self.sentence().weight == Weight::Milestone || self.is_at_end() {
            let remark = self.remark().filter(|_| !self.is_playing || self.is_at_end());
            self.announcement = format!("{} {}", self.sentence().text, remark.unwrap_or_default());
        }
    }

    /// Moves to the next step of at least this weight, or to the end.
    pub fn forward(&mut self, weight: Weight) {
        if self.is_at_end() {
            self.grow();
        }
        match self.trace().next(self.step, weight).filter(|step| *step <= self.last_step()) {
            Some(step) => self.go(step),
            None => self.seek(self.end()),
        }
    }

    pub fn back(&mut self, weight: Weight) {
        let is_between = self.now > self.trace().steps[self.step].at || self.told < self.step;
        self.go(self.trace().previous(self.step + usize::from(is_between), weight).unwrap_or(0));
    }

    fn grow(&mut self) {
        if self.can_grow()
            && let Source::Scene(run) = &mut self.branches[self.current].source
        {
            run.extend(run.millis() + EXTENSION_MILLIS);
        }
    }

    pub fn play_or_pause(&mut self) {
        self.is_playing = !self.is_playing;
        if self.is_playing && self.is_at_end() {
            if self.can_grow() { self.grow() } else { self.go(0) }
        }
    }

    /// Milliseconds until [`Player::advance`] is due. By event, that is the time to read the sentence.
    pub fn delay(&self) -> Option<u32> {
        let reading = 800 + 15 * self.sentence().text.len().min(160) as u32;
        self.is_playing.then_some(if self.slowdown.is_some() { FRAME_MILLIS } else { reading })
    }

    pub fn advance(&mut self) {
        let before = self.step;
        match self.slowdown {
            Some(slowdown) => self.seek(self.now + u64::from(FRAME_MILLIS) * 1_000 / slowdown),
            None => self.forward(Weight::News),
        }
        let pauses = self.branch().run().map_or(&[][..], Run::pauses);
        if let Some(pause) = pauses.iter().copied().find(|pause| (before + 1..=self.step).contains(pause)) {
            self.rest_at(pause);
            self.is_playing = false;
        } else if self.is_at_end() {
            self.is_playing = self.slowdown.is_some() && self.can_grow();
            if self.is_playing {
                self.grow();
            }
        }
    }

    /// Shows another run at the same time.
    pub fn switch(&mut self, branch: usize) {
        self.current = branch;
        self.seek(self.now);
    }

    pub fn add(&mut self, mut branch: Branch) {
        (branch.parent, branch.number) =
            (self.branch().number, self.branches.last().map_or(0, |last| last.number + 1));
        if self.branches.len() == BRANCHES_MAX {
            let oldest = self.branches.iter().skip(1).position(|branch| branch.is_own).unwrap_or(0);
            self.branches.remove(1 + oldest);
        }
        self.branches.push(branch);
        self.switch(self.branches.len() - 1);
    }

    /// Opens a changed run next to the current one, which stays.
    pub fn fork(&mut self, change: &str, run: Run) {
        self.add(Branch { is_own: true, ..Branch::of(change, run) });
    }

    /// Adds an action at the current time. Unless it is the last one of the user's own run, that starts a branch.
    pub fn act(&mut self, action: &str) -> Result<(), SceneError> {
        let Some(run) = self.branch().run() else { return Ok(()) };
        let (millis, before) = (self.now.div_ceil(1_000), run.scene().bare());
        let mut changed = Run::of(before.edited(|_| false, &[&format!("{millis} {action}")])?);
        changed.extend(run.millis());
        let mut steps = run.trace().steps.iter().zip(&changed.trace().steps);
        let difference = steps.position(|(old, new)| (old.at, &old.text) != (new.at, &new.text));
        let difference = difference.unwrap_or(run.trace().steps.len());
        if self.branch().is_own && !before.continues_after(millis) {
            self.branches[self.current].source = Source::Scene(Box::new(changed));
        } else {
            self.fork(&format!("{action} ({millis} ms)"), changed);
        }
        self.branches[self.current].history.push(before);
        let is_now = self.trace().steps.get(difference).is_some_and(|step| step.at <= millis * 1_000);
        if is_now {
            self.go(difference)
        } else {
            self.seek(millis * 1_000)
        }
        if !self.is_playing {
            self.announcement += " Play or step to continue.";
        }
        Ok(())
    }

    pub fn undo(&mut self) {
        let branch = &mut self.branches[self.current];
        if let Some(scene) = branch.history.pop() {
            let mut run = Run::of(scene);
            run.extend(self.now.div_ceil(1_000));
            branch.source = Source::Scene(Box::new(run));
            self.seek(self.now);
            self.announcement.insert_str(0, "Undone. ");
        }
    }
}
