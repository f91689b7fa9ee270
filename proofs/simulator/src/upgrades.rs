//! Rolling upgrades: in half of the runs, members start with different protocol levels.

use base::rng::Rng;
use base::time::Duration;
use node::NodeConfig;
use node::program::{Level, Program};

/// A separate generator, so that other runs are unaffected.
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

    /// The version of a new member.
    pub fn first_program(&mut self) -> Program {
        let levels = u64::from(Level::NEWEST.get());
        let level = self.0.as_mut().and_then(|rng| Level::spoken(1 + rng.below(levels) as u8));
        level.map_or_else(Program::this, Program::up_to)
    }

    /// The version of a member after a restart.
    pub fn next_program(&mut self, program: Program) -> Program {
        if self.is_one_of(3) { Program::this() } else { program }
    }

    fn is_one_of(&mut self, count: u64) -> bool {
        self.0.as_mut().is_some_and(|rng| rng.below(count) == 0)
    }
}
