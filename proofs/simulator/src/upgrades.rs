//! Members whose programs are upgraded one after the other, in every other run: the cluster begins with programs of several levels.

use base::rng::Rng;
use base::time::Duration;
use node::NodeConfig;
use node::program::{Level, Program};

/// Draws for itself, so that other runs stay as they were.
#[derive(Debug)]
pub struct Upgrades(Option<Rng>);

impl Upgrades {
    pub fn of_seed(seed: u64, config: &mut NodeConfig) -> Upgrades {
        if seed % 4 < 2 {
            config.autopilot.raise_after = Duration::ZERO;
            return Upgrades(None);
        }
        let mut rng = Rng::from_u64(!seed);
        config.autopilot.raise_after = rng.between(Duration::ZERO, Duration::from_secs(5));
        Upgrades(Some(rng))
    }

    /// What somebody new runs.
    pub fn first_program(&mut self) -> Program {
        let levels = u64::from(Level::NEWEST.get());
        let level = self.0.as_mut().and_then(|rng| Level::spoken(1 + rng.below(levels) as u8));
        level.map_or_else(Program::this, Program::up_to)
    }

    /// What a member runs that is started again.
    pub fn next_program(&mut self, program: Program) -> Program {
        if self.is_one_of(3) { Program::this() } else { program }
    }

    fn is_one_of(&mut self, count: u64) -> bool {
        self.0.as_mut().is_some_and(|rng| rng.below(count) == 0)
    }
}
