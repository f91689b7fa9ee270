//! Searches the states of a model breadth first, so that a counterexample is short.

use stateright::{Checker, HasDiscoveries, Model, Path};
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Instant;

/// Whether `BOUNDS=large` asks for the scenarios that take long.
pub fn has_large_bounds() -> bool {
    std::env::var("BOUNDS").is_ok_and(|bounds| bounds == "large")
}

/// A model with small bounds.
pub trait Search:
    Model<
        State: Clone + Debug + Hash + PartialEq + Send + Sync,
        Action: Clone + Debug + PartialEq + Send + Sync,
    > + Send
    + Sync
    + 'static
{
    fn threads() -> usize {
        std::thread::available_parallelism().map_or(1, usize::from)
    }

    /// What a counterexample shows of the state after each event.
    fn summary(_state: &Self::State) -> String {
        String::new()
    }

    /// Explores every state, and returns their number. Panics if a property is broken, or a goal is never reached.
    fn check(self, name: &str) -> usize {
        let begin = Instant::now();
        let checker = explore(self);
        if let Some(counterexample) = counterexample(&checker) {
            panic!("{name} {counterexample}");
        }
        let reached = checker.discoveries();
        for goal in checker.model().properties().iter().filter(|it| !it.expectation.discovery_is_failure()) {
            assert!(reached.contains_key(goal.name), "{name}: never seen: {}", goal.name);
        }
        let states = checker.unique_state_count();
        eprintln!(
            "{name}: {states} states, up to {} steps, {:.1?}",
            checker.max_depth() - 1,
            begin.elapsed()
        );
        states
    }

    /// Whether a property is broken, as it must be with an injected bug. Prints the counterexample.
    fn detects(self, bug: impl Debug) -> bool {
        counterexample(&explore(self)).inspect(|found| eprintln!("{bug:?} {found}")).is_some()
    }
}

fn explore<M: Search>(model: M) -> impl Checker<M> {
    model.checker().threads(M::threads()).finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join()
}

fn counterexample<M: Search>(checker: &impl Checker<M>) -> Option<String> {
    let mut found = checker.discoveries();
    let mut rules =
        checker.model().properties().into_iter().filter(|it| it.expectation.discovery_is_failure());
    let (rule, path) = rules.find_map(|rule| Some((rule.name, found.remove(rule.name)?)))?;
    Some(format!(
        "breaks \"{rule}\", seen after {} states:\n{}",
        checker.unique_state_count(),
        trace::<M>(path)
    ))
}

fn trace<M: Search>(path: Path<M::State, M::Action>) -> String {
    let steps = path.into_vec();
    let lines = steps.windows(2).filter_map(|pair| {
        let event = format!("{:?}", pair[0].1.as_ref()?);
        Some(format!("  {event:50}{}", M::summary(&pair[1].0)).trim_end().to_owned())
    });
    lines.collect::<Vec<String>>().join("\n")
}
