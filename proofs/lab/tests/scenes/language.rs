use super::{check, play, story};
use lab::Scene;

#[test]
fn a_write_is_explained_step_by_step() {
    let told = "\
0 A leads 3 servers in term 2. They store two values, x and n, and both are 0.
100 B is asked by a client to write x=1. It passes x=1 to the leader, A.
120 A receives x=1 from B. It writes x=1 to its log and sends it to the others.
140 B and C write x=1 to their logs.
162 A learns that B has x=1: 2 of 3 copies. It commits x=1.
182 B marks x=1 as committed.
182 B tells its client that x=1 succeeded.
183 C marks x=1 as committed.
";
    assert_eq!(story(&check("servers 3\n100 write x=1 at B")), told);
}

#[test]
fn every_action_and_setting_has_its_effect() {
    for scene in [
        "100.freeze.A/1500.expect.one.of.B.C.D.E.leads/1500.expect.A.leads/1500.thaw.A/1700.expect.A.follows.a.leader",
        "100.transfer.D/500.expect.D.leads/500.expect.A.follows.D",
        "100.slow.A.100/100.write.x=1.at.A/301.expect.the.write.is.waiting/302.expect.x.is.1",
        "100.slow.disk.A.900/100.cut.D.E/100.write.x=1.at.A/999.expect.the.write.is.waiting/1000.expect.x.is.1",
        "100.write.x=1.at.A/110.lose.A.to.B/130.expect.not.B.holds.x=1/130.expect.C.holds.x=1/900.expect.B.holds.x=1",
        "100.write.x=1.at.A/101.crash.A/101.expect.no.log.holds.x=1/101.expect.the.write.is.unknown",
        "100.cut.A.from.B/1000.expect.A.leads/1000.expect.B.follows.nobody/1000.expect.C.follows.A",
        "100.write.y=5.at.A.for.500/300.read.y.at.B/500.expect.the.read.returns.5/900.read.y.at.B/1100.expect.the.read.returns.nothing",
        "100.write.x=1.at.A.for.500/200.add.1.to.x.at.A/1000.read.x.at.A/1100.expect.the.read.returns.nothing",
        "on.notifications/100.crash.A/300.expect.one.of.B.C.D.E.leads",
        "100.crash.A/300.expect.nobody.leads",
        "on.autopilot/on.notifications/100.crash.E/4100.crash.D/8100.crash.C/9000.write.x=1.at.A/9100.expect.x.is.1",
        "on.notifications/100.crash.E/4100.crash.D/8100.crash.C/9000.write.x=1.at.A/9100.expect.x.is.0",
        "servers.7/100.crash.E.F.G/100.write.x=1.at.A/200.expect.x.is.1",
        "servers.4/100.crash.C.D/100.write.x=1.at.A/200.expect.x.is.0",
        "log.A.2.2/log.B.3/0.expect.nobody.leads/0.expect.B.holds.term.3/0.expect.C.is.in.term.3",
    ] {
        check(&Scene::text_of_link(scene));
    }
}

#[test]
fn a_step_gives_the_right_reason() {
    for (scene, told) in [
        ("100.slow.disk.A.5000/200.write.x=1.at.A/end.4000", "A steps down, because its disk has stalled."),
        ("100.cut.A", "A steps down, because it has not heard from a majority."),
        (
            "off.check-quorum/100.cut.A/1500.heal/1500.write.x=1.at.A",
            "the entries from A, whose term is over.",
        ),
        ("100.write.x=1.at.A/101.crash.A", "A loses what had not reached its disk yet."),
    ] {
        let story = story(&check(&Scene::text_of_link(scene)));
        assert!(story.contains(told), "{story}");
    }
}

#[test]
fn an_expectation_that_fails_or_never_comes_is_reported() {
    let run = play("100 expect B leads\n100 expect A leads\nwhen C leads: crash C");
    assert_eq!(run.unmet(), ["100 expect B leads", "when C leads: crash C"]);
}

#[test]
fn a_scene_may_be_written_loosely() {
    let scene: Scene =
        "\u{feff}# A split\r\n\r\n 300\tcut a,B|C D E  # both ways\r\nwhen C leads :crash C".parse().unwrap();
    assert_eq!(scene.link(), "300.cut.a.B.from.C.D.E/when.C.leads:.crash.C");
    assert_eq!(Scene::of_link(&scene.link()), Ok(scene));
}

#[test]
fn a_mistake_names_its_line_and_the_remedy() {
    for (text, error) in [
        ("seed 1\n\ncrash A", "line 3: “crash A” is not a setting. An action starts with its time"),
        ("100 crash E\nservers 3", "line 1: expected a server from A to C, not “E”"),
        ("100 write x=1", "line 1: write this action like “write x=1 at A”"),
        ("100 explode", "line 1: the actions are crash, restart,"),
        ("100", "line 1: the actions are"),
        ("999999 heal", "line 1: expected a number from 0 to 120000"),
        ("100 cut A B C D E", "line 1: a cut needs servers on both sides"),
        ("when A leads crash A", "line 1: write a colon and an action"),
        ("100 write <b>=1 at A", "line 1: a key has 1 to 8 lower-case letters"),
        ("break everything", "line 1: the rules are vote-not-persisted,"),
        ("log A 2 4\nlog B 3 4", "line 2: logs with the same term at the same index"),
        (&"100 heal\n".repeat(201), "line 201: a scene has at most 200 lines"),
    ] {
        let found = text.parse::<Scene>().unwrap_err().to_string();
        assert!(found.starts_with(error), "{found}");
    }
}
