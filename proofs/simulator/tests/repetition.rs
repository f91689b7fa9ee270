//! Checks that runs are reproducible.

use simulator::{Options, run};

#[test]
fn the_same_seed_gives_the_same_transcript() {
    for seed in 1..=4 {
        let options = Options {
            seed,
            several_relays: seed == 2,
            operator: seed == 3,
            tables: seed == 4,
            transcript: true,
            ..Options::default()
        };
        let (one, other) = (run(options), run(options));
        assert!(one.transcript.contains("starts"));
        assert_eq!(one.transcript, other.transcript);
        assert_eq!((one.violation, one.steps), (other.violation, other.steps));
    }
}
