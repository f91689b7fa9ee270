//! Runs of the random simulator, in which every rule can be broken. A seed determines the cluster, its clients and its faults.

use crate::rules::Rule;
use crate::scene::{Scene, SceneError};
use crate::verdict::Verdict;
use crate::words::{Parsed, number};
use simulator::{Options, Traced, TracedRun};
use trace::Trace;

/// The first line of a link.
const MARK: &str = "simulator";
/// How much [`Runner::advance`] does at once.
const EVENTS: usize = 2_000;
pub const SEED_MAX: u64 = u32::MAX as u64;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Settings {
    /// Without one, seeds are tried until the broken rule causes its violation.
    pub seed: Option<u64>,
    pub rule: Option<&'static Rule>,
    pub several_relays: bool,
    /// Whether an operator maintains the cluster. A broken rule overrides this.
    pub operator: bool,
}

impl Settings {
    /// Parses the part of a link after `#`. Returns `None` if that is a scene.
    pub fn of_link(fragment: &str) -> Option<Result<Settings, SceneError>> {
        let (text, mut settings) = (Scene::text_of_link(fragment), Settings::default());
        let mut lines = text.lines().zip(1..);
        lines.next().filter(|(line, _)| *line == MARK)?;
        let parsed = lines.try_for_each(|(text, line)| {
            settings.parse(text).map_err(|message| SceneError { line, message })
        });
        Some(parsed.map(|()| settings))
    }

    fn parse(&mut self, line: &str) -> Parsed<()> {
        match line.split_whitespace().collect::<Vec<_>>()[..] {
            [] => {}
            ["seed", seed] => self.seed = Some(number(seed, 0, SEED_MAX)?),
            ["break", name] => self.rule = Some(Rule::named(name)?),
            ["several", "relays"] => self.several_relays = true,
            ["operator"] => self.operator = true,
            _ => {
                return Err(
                    "the simulator's settings are “seed 1”, “break RULE”, “several relays” and “operator”"
                        .to_owned(),
                );
            }
        }
        Ok(())
    }

    /// A short name for the run.
    pub fn name(&self) -> String {
        let relays = match self {
            Settings { operator: true, .. } => ", with an operator",
            Settings { several_relays: true, .. } => ", several relays",
            _ => "",
        };
        format!(
            "Seed {}{relays}, {}",
            self.seed.unwrap_or_default(),
            self.rule.map_or("all rules intact", |rule| rule.name)
        )
    }

    pub fn link(&self) -> String {
        let lines = [
            Some(MARK.to_owned()),
            self.seed.map(|seed| format!("seed.{seed}")),
            self.several_relays.then(|| "several.relays".to_owned()),
            self.operator.then(|| "operator".to_owned()),
            self.rule.map(|rule| format!("break.{}", rule.name)),
        ];
        lines.into_iter().flatten().collect::<Vec<_>>().join("/")
    }

    /// Whether the broken rule or the operator overrides [`Settings::several_relays`].
    pub fn needs_several_relays(&self) -> bool {
        self.operator || self.rule.is_some_and(|rule| rule.sabotage().needs_several_relays())
    }
}

/// A finished run. A violation is its last step.
pub struct Simulated {
    /// With the seed that was run.
    pub settings: Settings,
    pub trace: Trace,
    pub verdict: Option<Verdict>,
    /// A hash of everything that the nodes have output.
    pub fingerprint: String,
}

pub enum Progress {
    Running { seed: u64 },
    Done(Simulated),
}

pub struct Runner {
    settings: Settings,
    options: Options,
    last_seed: u64,
    run: TracedRun,
}

impl Runner {
    pub fn new(settings: Settings) -> Runner {
        let operator = settings.rule.map_or(settings.operator, |rule| rule.sabotage().needs_operator());
        let settings = Settings { operator, ..settings };
        let (sabotage, several_relays) =
            (settings.rule.map(Rule::sabotage), settings.several_relays || settings.needs_several_relays());
        let seed = settings.seed.or(settings.rule.map(|rule| rule.seed)).unwrap_or(1);
        let last_seed =
            seed + sabotage.filter(|_| settings.seed.is_none()).map_or(0, |sabotage| sabotage.seeds_max);
        let options = Options { seed, sabotage, several_relays, operator, ..Options::default() };
        Runner {
            settings: Settings { several_relays, ..settings },
            options,
            last_seed,
            run: TracedRun::new(options),
        }
    }

    /// Does a part of the work. A search that finds nothing ends with its last run.
    pub fn advance(&mut self) -> Progress {
        let seed = self.options.seed;
        let Some(Traced { mut tracer, violation, end, fingerprint }) = self.run.advance(EVENTS) else {
            return Progress::Running { seed };
        };
        let is_found = violation
            .as_ref()
            .zip(self.options.sabotage)
            .is_some_and(|(violation, sabotage)| sabotage.shows_in(violation));
        if !is_found && seed < self.last_seed {
            self.options.seed += 1;
            self.run = TracedRun::new(self.options);
            return Progress::Running { seed };
        }
        let verdict = violation.map(|violation| Verdict::announce(&violation, &mut tracer, end, |_| None));
        let settings = Settings { seed: Some(seed), ..self.settings };
        Progress::Done(Simulated { settings, trace: tracer.into_trace(), verdict, fingerprint })
    }

    /// Does all of the work.
    pub fn finish(mut self) -> Simulated {
        loop {
            if let Progress::Done(simulated) = self.advance() {
                return simulated;
            }
        }
    }
}
