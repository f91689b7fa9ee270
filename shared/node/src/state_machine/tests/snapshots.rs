//! Snapshots that are encoded in slices.

use super::keys::{Store, key};
use crate::state_machine::*;
use base::ids::Hash;
use base::rng::Rng;
use base::time::Duration;
use catalogue::{Edit, Reading, RoundKey};

fn change_at_random(store: &mut Store, rng: &mut Rng) {
    let ttl = (rng.below(3) == 0).then(|| Duration::from_secs(rng.below(30)));
    let operation = match rng.below(6) {
        0 | 1 => KeyOperation::Delete,
        2 => KeyOperation::Cache(CacheOperation::Touch { until: ttl.map_or(Until::Deleted, Until::After) }),
        _ => KeyOperation::Put { value: vec![7; rng.below(40) as usize].into(), ttl },
    };
    store.change(&key(&rng.below(60).to_string()), Condition::Any, operation);
    let (text, job) = (rng.below(120) as u8, rng.below(20) as u8);
    let (id, result) = (super::job(job), Box::default());
    match rng.below(12) {
        0..3 => store.apply(super::add(text, [Retention::Keep, Retention::Transient][usize::from(text % 2)])),
        3 => store.apply(Command::DeleteDocument { id: super::document(text) }),
        4 | 5 => store.apply(super::submit(job, &[text])),
        6 => store.apply(Command::FinishJob { id, result }),
        7 => store.apply(Command::ForgetJob { id }),
        8 => store.apply(Command::DeleteResults { jobs: vec![id] }),
        _ => store.set_field(super::document(text), ["", "a", "bb"][usize::from(job % 3)]),
    };
    store.edit(&random_edit(rng));
    if rng.below(100) == 0 {
        store.now = store.now + Duration::from_secs(13 * 60 * 60);
        store.apply(Command::Expire);
        store.renew_session();
    }
    if rng.below(10) == 0 {
        store.now = store.now + Duration::from_secs(5);
        store.apply(Command::ExpireKeys);
    }
}

fn random_edit(rng: &mut Rng) -> Edit {
    let texts: Vec<_> = (0..10).map(|_| super::document(rng.below(120) as u8)).collect();
    let [path, other] = [(); 2].map(|()| rng.below(8).to_string());
    let reading = Reading { path: path.clone(), content: Hash::of(other.as_bytes()), options: Hash::of(b"") };
    match rng.below(10) {
        0 | 1 => Edit::Adopt { reading, texts },
        2 => Edit::FinishFile(reading),
        3 => Edit::MissFiles(vec![path]),
        4 => Edit::ReturnFiles(vec![path]),
        5 => Edit::MoveFiles(vec![catalogue::Move { from: path, to: other, content: None }]),
        6 => Edit::Recover(vec![texts[0]]),
        7 => Edit::Erase(vec![texts[0]]),
        8 if rng.below(2) == 0 => Edit::SetWordRules(words::Mode::ALL[rng.below(4) as usize]),
        8 => Edit::KeepTrashFor { days: rng.below(2) as u16 },
        _ => Edit::OpenRound { name: path + &other, key: RoundKey(1) },
    }
}

#[test]
fn changes_between_the_slices_do_not_reach_the_snapshot() {
    let mut slices = 0;
    for seed in 0..200 {
        let (mut rng, mut store) = (Rng::from_u64(seed), Store::new());
        store.apply(super::add(1, Retention::Keep));
        for _ in 0..3 {
            (0..rng.below(150)).for_each(|_| change_at_random(&mut store, &mut rng));
            let expected = store.machine.snapshot();
            let encoded = loop {
                slices += 1;
                match store.machine.encode_slice(1 + rng.below(200) as usize) {
                    Some(encoded) => break encoded,
                    None => (0..rng.below(10)).for_each(|_| change_at_random(&mut store, &mut rng)),
                }
            };
            assert_eq!(encoded, (expected.clone(), Hash::of(&expected)), "seed {seed}");
            assert!(!store.machine.is_encoding());
            assert_eq!(
                StateMachine::restore(&store.machine.snapshot()).as_ref(),
                Ok(&store.machine),
                "the indexes"
            );
        }
    }
    assert!(slices > 3000, "{slices}");
}
