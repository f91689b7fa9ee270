//! Chooses the address at which other relays reach this one. Names and forwarded ports can change, so nothing is learned for good.

use base::limits;
use node::wire::host::is_loopback;

/// The oldest learned addresses make way for new ones.
const LEARNED_MAX: usize = 8;

/// Where the address comes from that counts until one is learned, the most reliable last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Guess {
    /// The local end of the default route, or of a connection to another relay.
    Route,
    Options,
}

#[derive(Debug)]
pub(super) struct OwnAddress {
    guess: (Guess, String),
    /// Addresses that have led to this relay, the oldest first.
    learned: Vec<Learned>,
    listens_on_loopback: bool,
}

#[derive(Debug)]
struct Learned {
    address: String,
    /// The relay reached itself there when it last tried. Behind a forwarded port, often only the others can.
    is_verified: bool,
}

pub(super) fn is_local(address: &str) -> bool {
    address.split_once("://").is_some_and(|(_, host)| is_loopback(host))
}

impl OwnAddress {
    pub fn new(guess: Guess, address: String, listens_on_loopback: bool) -> OwnAddress {
        OwnAddress { guess: (guess, address), learned: Vec::new(), listens_on_loopback }
    }

    /// Prefers verified addresses, then those in `join`, then the newest.
    pub fn best(&self, join: &[String]) -> &str {
        let learned = self.learned.iter().max_by_key(|it| (it.is_verified, join.contains(&it.address)));
        learned.map_or(self.guess.1.as_str(), |it| it.address.as_str())
    }

    /// The addresses that need to be checked from time to time.
    pub fn learned(&self) -> Vec<String> {
        self.learned.iter().map(|it| it.address.clone()).collect()
    }

    /// The relay has connected to another one from this address.
    pub fn connected_from(&mut self, address: String) {
        if self.guess.0 == Guess::Route && self.is_usable(&address) {
            self.guess.1 = address;
        }
    }

    /// A connection to this address has arrived here. `is_verified`: it came from this relay.
    pub fn learn(&mut self, address: &str, is_verified: bool) {
        if let Some(known) = self.learned.iter_mut().find(|it| it.address == address) {
            known.is_verified |= is_verified;
        } else if self.is_usable(address) {
            if self.learned.len() == LEARNED_MAX {
                self.learned.remove(0);
            }
            self.learned.push(Learned { address: address.to_owned(), is_verified });
        }
    }

    /// No relay answers at this address. That may be a fault of the network, so it remains better than a guess.
    pub fn doubt(&mut self, address: &str) {
        self.learned.iter_mut().filter(|it| it.address == address).for_each(|it| it.is_verified = false);
    }

    /// Another relay answers at this address.
    pub fn forget(&mut self, address: &str) {
        self.learned.retain(|it| it.address != address);
    }

    /// A relay on the same machine may use a loopback address, which is useless to all others.
    fn is_usable(&self, address: &str) -> bool {
        address.len() <= limits::ADDRESS_BYTES_MAX && (self.listens_on_loopback || !is_local(address))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GUESSED: &str = "http://10.0.0.5:3000";
    const OLD: &str = "http://old:3000";
    const NEW: &str = "http://new:3000";

    fn guessed() -> OwnAddress {
        OwnAddress::new(Guess::Route, GUESSED.to_owned(), false)
    }

    #[test]
    fn a_name_that_leads_to_another_relay_is_dropped() {
        let mut address = guessed();
        address.learn(OLD, true);
        assert_eq!(address.best(&[]), OLD);
        address.forget(OLD);
        assert_eq!(address.best(&[]), GUESSED);
        address.learn(NEW, true);
        assert_eq!(address.best(&[]), NEW);
    }

    #[test]
    fn a_name_that_leads_nowhere_is_kept_until_there_is_a_better_one() {
        let (mut address, join) = (guessed(), [OLD.to_owned()]);
        address.learn(OLD, true);
        address.doubt(OLD);
        address.learn(NEW, false);
        assert_eq!(address.best(&join), OLD);
        address.learn(NEW, true);
        assert_eq!(address.best(&join), NEW);
    }

    #[test]
    fn a_connection_corrects_the_route_but_not_the_options() {
        for (guess, expected) in [(Guess::Route, NEW), (Guess::Options, GUESSED)] {
            let mut address = OwnAddress::new(guess, GUESSED.to_owned(), false);
            for local in [OLD, NEW, "http://127.0.0.1:3000"] {
                address.connected_from(local.to_owned());
            }
            assert_eq!(address.best(&[]), expected);
        }
    }

    #[test]
    fn learned_addresses_are_limited() {
        let mut address = guessed();
        (0..=LEARNED_MAX).for_each(|port| address.learn(&format!("http://name:{port}"), false));
        assert_eq!(address.learned().len(), LEARNED_MAX);
        assert_eq!(address.best(&[]), format!("http://name:{LEARNED_MAX}"));
    }
}
