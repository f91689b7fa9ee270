use super::{check, play};
use lab::Run;
use lab::rules::RULES;
use proptest::prelude::*;
use proptest::string::string_regex;

fn scenes() -> impl Strategy<Value = String> {
    let settings = "(on notifications\n)?(off check-quorum\n)?(off batching\n)?(clients wait 300\n)?(on autopilot\n)?\
        (clock [A-E] ahead 60 s\n)?(log A 2 4\nlog B 2\nlog E 3\n)?seed [0-9]{1,3}\n";
    let action = "(crash|restart|freeze|thaw|cut) [A-E]( [A-E])?|restart A B C D E|heal|slow( disk)? [A-E] [1-9]00|lose [A-E] to [A-E]|\
        (timeout|transfer) [A-E]|write x=[0-9] at [A-E]( for 500)?|add 1 to [nx] at [A-E]|read [nx] at [A-E]( stale)?";
    let line = format!("[12]?[0-9]{{3}} (when [A-E] leads: )?({action})\n");
    string_regex(&format!("{settings}({line}){{0,40}}")).unwrap()
}

fn texts(run: &Run, before: u64) -> Vec<(u64, &str)> {
    let steps = run.trace().steps.iter().take_while(|step| step.at < before * 1_000);
    steps.map(|step| (step.at, step.text.as_str())).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn no_scene_violates_anything_while_the_rules_hold(scene in scenes()) {
        let run = play(&scene);
        prop_assert_eq!(run.verdict(), None);
        prop_assert!(run.trace().steps.is_sorted_by_key(|step| step.at));
    }

    /// A panic would end the lab's page.
    #[test]
    fn a_broken_rule_ends_in_a_verdict_or_goes_unnoticed(scene in scenes(), rule in proptest::sample::select(Vec::from_iter(RULES.iter().filter(|rule| rule.scene.is_some())))) {
        let run = play(&format!("break {}\n{scene}", rule.name));
        let last = run.trace().steps.last().unwrap();
        prop_assert_eq!(run.verdict().is_some(), last.text.starts_with("The checker"));
    }

    #[test]
    fn a_branch_is_identical_up_to_its_change(scene in scenes(), at in 0..3_000u64) {
        let first = play(&format!("{scene}end 3000"));
        let branch = Run::of(first.scene().edited(|_| false, &[&format!("{at} crash A")]).unwrap());
        prop_assert_eq!(texts(&first, at), texts(&branch, at));
    }

    #[test]
    fn a_run_is_the_same_whether_it_is_played_at_once_or_in_parts(scene in scenes(), at in 0..3_000u64) {
        let mut parts = play(&format!("{scene}end {at}"));
        parts.extend(3_000);
        prop_assert_eq!(parts.fingerprint(), play(&format!("{scene}end 3000")).fingerprint());
    }
}

#[test]
fn the_fingerprint_tells_runs_apart() {
    let of = |scene| check(scene).fingerprint();
    assert_ne!(of("100 write x=1 at A"), of("100 write x=2 at A"));
    assert_ne!(of("100 write x=1 at A\nend 500"), of("101 write x=1 at A\nend 500"));
}
