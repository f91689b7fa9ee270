//! Checks that the benchmark's peers find the same answers in a corpus. It installs them from PyPI, as the benchmark does.

use corpus::question::{Peer, Question};
use corpus::{answer, texts};
use others::packages::quietly;
use others::python::Python;
use std::path::{Path, PathBuf};

#[test]
#[ignore = "needs DuckDB and NLTK: cargo xtask bench corpus"]
fn everybody_has_the_same_answers() {
    let room = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let target = room.parent().unwrap();
    let (wordraft, python) = (target.join("debug/wordraft"), Python::new(&target.join("bench-peers")));
    let wordraft = std::env::var_os("WORDRAFT").map_or(wordraft, PathBuf::from);
    assert!(wordraft.is_file(), "{} is missing: `cargo build` makes it", wordraft.display());
    for package in Peer::ALL.iter().flat_map(|peer| peer.packages()) {
        python.ensure_package(*package).unwrap();
    }
    let source: String = (0..30_000u32)
        .map(|n| match n % 211 {
            0 => format!("Theory {} ", n % 5),
            _ => format!("w{:x} and ", n.wrapping_mul(n) % 97 % 41),
        })
        .collect();
    let corpus = room.join("same-answers");
    texts::write(&corpus, 300_000, source.trim_end()).unwrap();
    // Only significant keywords are listed, so the sides must differ.
    for (name, words) in [("a/9998.txt", "north wind "), ("b/9999.txt", "south ")] {
        std::fs::write(corpus.join(name), words.repeat(30).trim_end()).unwrap();
    }
    for question in Question::ALL {
        let printed = quietly(&mut question.command(&wordraft, &corpus)).unwrap();
        let ours = question.answer(&String::from_utf8(printed).unwrap()).unwrap();
        for peer in Peer::ALL {
            let printed = quietly(&mut peer.command(&python, question, &corpus, room)).unwrap();
            let (theirs, _) = answer::told(&String::from_utf8(printed).unwrap()).unwrap();
            answer::check(&ours, &theirs).unwrap_or_else(|error| panic!("{peer:?}, {question:?}: {error:#}"));
        }
    }
}
