//! Black-box tests on temporary directories and loopback sockets.

mod cluster;
mod file;
mod kit;
mod tcp;
