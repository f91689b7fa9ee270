//! Others find the same in a corpus. It takes programs that are there already: what `cargo xtask test` has built, and the packages that
//! `cargo xtask bench corpus` has fetched.

use corpus::question::{Peer, Question};
use corpus::{answer, texts};
use others::packages::quietly;
use others::python::Python;
use std::path::Path;

#[test]
fn everybody_has_the_same_answers() {
    let room = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let target = room.parent().unwrap();
    let (wordraft, python) = (target.join("debug/wordraft"), Python::new(&target.join("bench-peers")));
    let peers: Vec<Peer> = Peer::ALL
        .into_iter()
        .filter(|peer| peer.packages().iter().all(|package| python.has(*package)))
        .collect();
    if !wordraft.is_file() || peers.is_empty() {
        return eprintln!("left out: there is no program, or nobody to compare it with");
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
        for peer in &peers {
            let printed = quietly(&mut peer.command(&python, question, &corpus, room)).unwrap();
            let (theirs, _) = answer::told(&String::from_utf8(printed).unwrap()).unwrap();
            answer::check(&ours, &theirs).unwrap_or_else(|error| panic!("{peer:?}, {question:?}: {error:#}"));
        }
    }
}
