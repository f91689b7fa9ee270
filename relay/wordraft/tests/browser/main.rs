//! Real tabs in real browsers.

#[path = "../servers/story/clients.rs"]
mod clients;
#[path = "../servers/disturbance.rs"]
mod disturbance;
#[path = "../commands/everyday.rs"]
mod everyday;
#[expect(dead_code, reason = "it is for tests of the relay")]
#[path = "../servers/kit.rs"]
mod kit;
#[expect(dead_code, reason = "it is for tests of the socket")]
#[path = "../servers/peer.rs"]
mod peer;

mod away;
mod barriers;
mod class;
mod cluster;
mod combined;
mod counter;
mod crash;
mod disturbed_counts;
mod docs;
mod experiment;
mod files;
mod filter;
mod firefox;
mod first_minute;
mod first_screen;
mod hand_ins;
mod hosts;
mod identity;
mod keys;
mod lab;
mod leaving;
mod links;
mod manual;
mod meaning;
mod names;
mod outdated;
mod questions;
mod reading;
mod readme;
mod recording;
mod relays;
mod restored;
mod rooms;
mod saved;
mod shared_phone;
mod site;
mod size;
mod stores;
mod tables;
mod texts;
mod tiny_page;
mod translation;
mod trash;
mod trunk;
mod unusual;
mod upgrade;
mod uploads;
mod views;
