//! What the program does for somebody who types its commands, with and without a cluster.

mod analysis;
mod command_line;
mod count_cluster;
mod count_local;
mod doubts;
mod everyday;
mod files;
mod folders;
mod help;
mod links;
mod logs;
mod manual;
mod nasty;
mod ngrams;
mod open;
mod processes;
mod projects;
mod questions;
mod recording;
mod released_answers;
mod sample;
mod shared_options;
mod signals;
mod sources;
mod tables;
mod wine;
