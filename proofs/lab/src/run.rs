//! Plays a scene.

use crate::actions::Action;
use crate::scene::{Cue, MILLIS_MAX, Scene};
use crate::verdict::Verdict;
use crate::world::World;
use base::time::Duration;
use simulation::Scenario;
use simulation::checker::Violation;
use trace::Trace;

/// A scene that has been played up to some time. It ends for good when a checker finds a violation.
pub struct Run {
    scene: Scene,
    world: World,
    /// The cues that have not been played, in order of time.
    waiting: Vec<Cue>,
    millis: u64,
    pauses: Vec<usize>,
    unmet: Vec<usize>,
    verdict: Option<Verdict>,
}

impl Run {
    /// Plays the scene to its end.
    pub fn of(scene: Scene) -> Run {
        let mut waiting = scene.cues.clone();
        waiting.sort_by_key(|cue| cue.at);
        let (world, end) = (World::new(&scene.settings), scene.end());
        let mut run =
            Run { scene, world, waiting, millis: 0, pauses: Vec::new(), unmet: Vec::new(), verdict: None };
        if let Err(violation) = run.world.set_up(&run.scene.settings) {
            run.stop(&violation);
        }
        run.extend(end);
        run
    }

    /// Continues up to this time.
    pub fn extend(&mut self, millis: u64) {
        let millis = millis.clamp(self.millis, MILLIS_MAX);
        if self.verdict.is_none() {
            match self.play(millis) {
                Ok(()) => self.millis = millis,
                Err(violation) => self.stop(&violation),
            }
        }
    }

    pub fn scene(&self) -> &Scene {
        &self.scene
    }

    pub fn trace(&self) -> &Trace {
        self.world.tracer.trace()
    }

    /// How far it has been played.
    pub fn millis(&self) -> u64 {
        self.millis
    }

    /// The steps at which the scene pauses.
    pub fn pauses(&self) -> &[usize] {
        &self.pauses
    }

    /// The violation that ended the run. It is the last step.
    pub fn verdict(&self) -> Option<&Verdict> {
        self.verdict.as_ref()
    }

    /// The lines whose expectation failed, or whose time or condition never came.
    pub fn unmet(&self) -> Vec<&str> {
        let lines = self.unmet.iter().copied().chain(self.waiting.iter().map(|cue| cue.line));
        lines.map(|line| self.scene.lines()[line].as_str()).collect()
    }

    /// A hash of everything that the nodes have output so far.
    pub fn fingerprint(&self) -> String {
        self.world.outputs.finalize().to_hex()[..16].to_owned()
    }

    /// A cue is played after all events of its time.
    fn play(&mut self, end: u64) -> Result<(), Violation> {
        let zero = self.world.zero;
        let time = |millis| zero + Duration::from_millis(millis);
        loop {
            let now = self.world.engine.now;
            let is_due = |cue: &Cue| {
                time(cue.at) <= now && cue.when.as_ref().is_some_and(|when| when.holds(&self.world, None))
            };
            let next_event = self.world.engine.next_at().unwrap_or(time(MILLIS_MAX + 1));
            let is_next = |cue: &Cue| {
                cue.at <= end && time(cue.at) < next_event && (cue.when.is_none() || time(cue.at) > now)
            };
            if let Some(position) = self.waiting.iter().position(is_due) {
                // Cues with the same condition belong together, although the first may change what holds.
                let first = self.waiting[position].clone();
                let is_same = |cue: &mut Cue| (cue.at, &cue.when) == (first.at, &first.when);
                let cues: Vec<Cue> = self.waiting.extract_if(.., is_same).collect();
                cues.iter().try_for_each(|cue| self.cue(cue))?;
            } else if let Some(position) = self.waiting.iter().position(is_next) {
                self.world.engine.now = time(self.waiting[position].at);
                if self.waiting[position].when.is_none() {
                    let cue = self.waiting.remove(position);
                    self.cue(&cue)?;
                }
            } else if let Some(due) = (next_event <= time(end)).then(|| self.world.engine.advance()).flatten()
            {
                self.world.happen(due)?;
            } else {
                return Ok(());
            }
        }
    }

    fn cue(&mut self, cue: &Cue) -> Result<(), Violation> {
        match &cue.action {
            Action::Expect(condition)
                if !condition.holds(&self.world, self.verdict.as_ref().map(|it| it.property)) =>
            {
                self.unmet.push(cue.line);
            }
            Action::Pause => self.pauses.push(self.trace().steps.len() - 1),
            action => self.world.act(action)?,
        }
        Ok(())
    }

    /// Ends the run, and checks the remaining expectations against its last state.
    fn stop(&mut self, violation: &Violation) {
        let at = self.world.micros();
        let verdict =
            Verdict::announce(violation, &mut self.world.tracer, at, |client| Some(client as usize));
        self.millis = self.world.micros().div_ceil(1_000);
        self.verdict = Some(verdict);
        for cue in
            std::mem::take(&mut self.waiting).iter().filter(|cue| matches!(cue.action, Action::Expect(_)))
        {
            self.cue(cue).expect("an expectation changes nothing");
        }
    }
}
