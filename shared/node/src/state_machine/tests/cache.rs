//! What clients of memcached do.

use super::keys::{Store, key};
use crate::state_machine::*;
use CacheOperation::{Append, Clear, Decrease, Increase, Prepend, Set, Touch};
use base::time::{Duration, Time};

fn cache(store: &mut Store, name: &str, operation: CacheOperation) -> Outcome {
    store.change(&key(name), Condition::Any, KeyOperation::Cache(operation))
}

fn set(value: &'static str, flags: u32, until: Until) -> CacheOperation {
    Set { value: value.into(), flags, until }
}

#[test]
fn values_are_modified_in_place_and_keep_their_flags() {
    let mut store = Store::new();
    let no_key = Outcome::Rejected(Rejection::NoKey);
    let counted = |number, version| Outcome::Counted { number, version: Version::new(version) };
    assert_eq!(cache(&mut store, "n", Increase(1)), no_key);
    cache(&mut store, "n", set("18446744073709551615", 7, Until::Deleted));
    assert_eq!(cache(&mut store, "n", Increase(6)), counted(5, 2));
    assert_eq!(cache(&mut store, "n", Decrease(9)), counted(0, 3));
    cache(&mut store, "n", Append("b".into()));
    cache(&mut store, "n", Prepend("a".into()));
    let entry = store.entry("n").unwrap();
    assert_eq!((&*entry.value, entry.flags, entry.version), (&b"a0b"[..], 7, Version::new(5)));
    assert_eq!(cache(&mut store, "n", Increase(1)), Outcome::Rejected(Rejection::NotANumber));
    assert_eq!(cache(&mut store, "other", Append("b".into())), no_key);
}

#[test]
fn values_expire_as_requested() {
    let mut store = Store::new();
    let (start, later) = (store.now, store.now + Duration::from_secs(100));
    cache(&mut store, "a", set("x", 0, Until::At(Time::ZERO)));
    assert_eq!(store.value("a"), None, "gone at once");
    cache(&mut store, "a", set("x", 0, Until::After(Duration::from_secs(5))));
    assert_eq!(cache(&mut store, "a", Touch { until: Until::At(later) }), Outcome::Done);
    store.now = start + Duration::from_secs(99);
    store.apply(Command::ExpireKeys);
    assert!(store.value("a").is_some());
    assert_eq!(cache(&mut store, "a", Touch { until: Until::Deleted }), Outcome::Done);
    store.now = later + Duration::from_secs(1);
    store.apply(Command::ExpireKeys);
    assert!(store.value("a").is_some());
}

#[test]
fn clearing_takes_keys_with_the_same_beginning_and_no_others() {
    let mut store = Store::new();
    for name in ["mc/a", "mc/b", "mcd"] {
        cache(&mut store, name, set("x", 0, Until::Deleted));
    }
    assert_eq!(cache(&mut store, "mc/", Clear), Outcome::Done);
    assert_eq!(store.names("", None), ["mcd"]);
    store.apply(Command::ExpireKeys);
    assert_eq!(store.machine.state().keys.len(), 1);
}

#[test]
fn flags_are_kept_in_snapshots() {
    let mut store = Store::new();
    store.put("plain", "x");
    cache(&mut store, "flagged", set("x", 9, Until::Deleted));
    let restored = StateMachine::restore(&store.machine.snapshot()).unwrap();
    assert_eq!((&restored, restored.digest()), (&store.machine, store.machine.digest()));
    assert_eq!(store.entry("flagged").unwrap().flags, 9);
}
