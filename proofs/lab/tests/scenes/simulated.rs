use lab::rules::RULES;
use lab::simulated::{Runner, Settings, Simulated};
use simulator::{Options, Sabotage, TracedRun};

fn run(link: &str) -> Simulated {
    Runner::new(Settings::of_link(link).unwrap().unwrap()).finish()
}

#[test]
fn the_rules_are_the_simulators_sabotages() {
    let mut ours: Vec<&str> = RULES.iter().map(|rule| rule.name).collect();
    // The lab has no slow runs and no tables.
    let shown =
        Sabotage::all().iter().filter(|sabotage| !sabotage.is_about_speed() && !sabotage.needs_tables());
    let mut theirs: Vec<&str> = shown.map(|sabotage| sabotage.name).collect();
    ours.sort_unstable();
    theirs.sort_unstable();
    assert_eq!(ours, theirs);
}

#[test]
fn each_rule_without_a_scene_ends_in_a_verdict_in_plain_words() {
    for rule in RULES.iter().filter(|rule| rule.scene.is_none()) {
        let Simulated { verdict, trace, .. } = run(&format!("simulator/break.{}", rule.name));
        let verdict = verdict.expect(rule.name);
        assert_eq!(verdict.property.name, rule.violates, "{}", rule.name);
        assert!(trace.steps.last().unwrap().text.ends_with(&verdict.text));
        assert!(trace.steps.is_sorted_by_key(|step| step.at));
        assert!(!verdict.text.contains(['{', '_']), "{}", verdict.text);
    }
}

#[test]
fn a_search_goes_on_to_the_seed_that_the_simulator_finds() {
    let sabotage = Sabotage::named("links-speak-for-all");
    let fails = |seed: &u64| {
        simulator::run(Options { seed: *seed, sabotage, ..Options::default() }).violation.is_some()
    };
    let mut rule = RULES.iter().find(|rule| rule.name == "links-speak-for-all").unwrap().clone();
    rule.seed = (0..rule.seed).rev().find(|seed| !fails(seed)).unwrap();
    let first = (rule.seed..).find(fails).unwrap();

    let found =
        Runner::new(Settings { rule: Some(Box::leak(Box::new(rule))), ..Settings::default() }).finish();
    assert!(found.verdict.is_some());
    assert_eq!(
        found.settings.link(),
        format!("simulator/seed.{first}/several.relays/break.links-speak-for-all")
    );
    assert_eq!(run(&found.settings.link()).fingerprint, found.fingerprint);
}

#[test]
fn the_same_seed_passes_with_its_rule_intact() {
    let broken = run("simulator/break.memory-votes");
    let intact = Runner::new(Settings { rule: None, ..broken.settings }).finish();
    assert_eq!(intact.verdict, None);
    assert!(intact.trace.steps.iter().any(|step| step.text.contains("starts as a tab without a disk")));
    // A tab that is closed loses its row, and the one that replaces it gets a new one.
    let closed =
        intact.trace.steps.iter().position(|step| step.caption.as_deref() == Some("closed")).unwrap();
    let (tab, last) =
        (intact.trace.steps[closed].members[0], intact.trace.present(intact.trace.steps.len() - 1));
    assert!(
        intact.trace.present(closed).contains(&tab)
            && intact.trace.members[tab].state_after(closed - 1).lacks_disk
    );
    assert!(!last.contains(&tab) && last.iter().any(|member| *member > tab));
}

#[test]
fn tracing_does_not_change_a_run() {
    let fails = |seed| {
        let options = Options { seed, sabotage: Sabotage::named(RULES[0].name), ..Options::default() };
        Some((options, simulator::run(options).violation?))
    };
    let (options, untraced) = (RULES[0].seed..).take(100).find_map(fails).unwrap();
    assert_eq!(TracedRun::new(options).advance(usize::MAX).unwrap().violation, Some(untraced));
}

#[test]
fn a_wrong_link_names_its_mistake() {
    let error = |link| Settings::of_link(link).unwrap().unwrap_err().to_string();
    assert!(error("simulator/break.all").starts_with("line 2: the rules are vote-not-persisted"));
    assert!(error("simulator/seed.1/300.crash.A").starts_with("line 3: the simulator's settings are"));
    assert_eq!(Settings::of_link("seed.1"), None);
    assert!(
        "break no-scrub".parse::<lab::Scene>().unwrap_err().message.contains("a scene cannot show no-scrub")
    );
}
