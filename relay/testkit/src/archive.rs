//! Packs and unpacks folders as reproducible tar archives.

use std::path::Path;
use std::process::Command;

pub fn unpack(archive: &Path, to: &Path) {
    run(Command::new("tar").arg("-xf").arg(archive).arg("-C").arg(to));
}

/// Holes in files take no space.
pub fn pack(folder: &Path, archive: &Path) {
    let options = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--sparse", "-cJf"];
    run(Command::new("tar").args(options).arg(archive).arg("-C").arg(folder).arg("."));
}

fn run(tar: &mut Command) {
    assert!(tar.status().expect("tar is installed").success());
}
