//! A contributor's node gets no block, task or partial of a private text.

use super::catalogue::{MINUTE, edit, save_answer, store};
use super::stories::{put_chunk, result, submit, with_servers};
use crate::api::{ErrorCode, Reply, Request};
use crate::compute::{Reduced, TaskOutput};
use crate::data::secrecy;
use crate::state_machine::{BlockRef, Command, Document, Job, JobKind, JobOptions, Retention};
use crate::testing::Cluster;
use crate::wire::invitation::Permission;
use crate::wire::peer::{Ask, Attempt, BlockMessage, Manifest, PeerMessage, Proposal, TaskMessage};
use crate::wire::proof::Proof;
use crate::wire::session::Eligibility;
use crate::{Input, Ready, Ticket};
use base::ids::{DocumentId, Hash, JobId, Kind, NodeId};
use base::time::Duration;
use bytes::Bytes;
use catalogue::{Edit, Placement, Pupil, RoundKey, RoundState, Upload};
use raft::Term;
use words::sample::{Sample, SampleOptions};
use words::{Chunker, Mode};

/// A server, and a contributor's tab.
fn classroom(seed: u64) -> (Cluster, NodeId, NodeId) {
    let (mut cluster, nodes) = with_servers(seed, 1);
    let guest = cluster.start(Kind::Tab);
    cluster.wait("its admission", |cluster| cluster.node(guest).cluster().is_some());
    cluster.relink(guest, |profile| {
        profile.eligibility = Eligibility::Never;
        profile.permission = Permission::Contribute;
    });
    cluster.wait("the guest", |cluster| cluster.is_settled(1, 2));
    edit(&mut cluster, nodes[0], Edit::OpenRound { name: "Monday".into(), key: RoundKey(1) }).unwrap();
    (cluster, nodes[0], guest)
}

fn hand_in(cluster: &mut Cluster, at: NodeId, marker: &str) -> Document {
    let placement = Placement::HandIn { round: 1, pupil: Pupil::new(at, "Ana") };
    let words = format!("{marker} ").repeat(30_000);
    store(cluster, at, "Monday/essay", words.as_bytes(), Upload::new(placement, Default::default())).unwrap()
}

fn temporary(cluster: &mut Cluster, at: NodeId, marker: &str) -> Document {
    let open = Request::OpenUpload { name: "diary".into(), retention: Retention::Transient, document: None };
    let Ok(Reply::UploadOpened { upload }) = cluster.ask(at, open) else { panic!("no upload") };
    let chunk = put_chunk(cluster, at, upload, 0, format!("{marker} ").repeat(100).into());
    cluster.wait("the chunk", |cluster| cluster.is_answered(chunk));
    match cluster.ask(at, Request::FinishUpload { upload, origin: None }) {
        Ok(Reply::Document(text)) => *text,
        other => panic!("{other:?}"),
    }
}

fn has_block_with(cluster: &Cluster, node: NodeId, marker: &str) -> bool {
    let has_marker = |block: &Bytes| block.windows(marker.len()).any(|part| part == marker.as_bytes());
    cluster.blocks_of(node).values().any(has_marker)
}

/// A changed program can ask for any block that its log names.
fn can_fetch(cluster: &mut Cluster, guest: NodeId, block: BlockRef) -> bool {
    cluster.poke(guest, |node| node.env.profile.permission = Permission::Manage);
    let reply = cluster.ask(guest, Request::ReadBlock { block });
    cluster.poke(guest, |node| node.env.profile.permission = Permission::Contribute);
    reply.is_ok()
}

#[test]
fn private_texts_reach_a_contributor_neither_by_counts_nor_as_working_copies() {
    let (mut cluster, server, guest) = classroom(1201);
    let draft = hand_in(&mut cluster, server, "zqdraft");
    let essay = hand_in(&mut cluster, server, "zqessay");
    let diary = temporary(&mut cluster, server, "zqdiary");
    super::stories::upload(&mut cluster, server, "zqshared ".repeat(100).as_bytes());

    // A verified count needs a second member, and there is only the guest.
    let documents = vec![draft.id, essay.id, diary.id];
    let options = JobOptions { mode: Mode::Unicode, top: 20, verify: 2 };
    let verified = Request::SubmitJob {
        job: None,
        documents: documents.clone(),
        options,
        kind: JobKind::Words,
        left_out: Vec::new(),
    };
    assert_eq!(cluster.ask(server, verified).unwrap_err().code, ErrorCode::Conflict);

    // A slow count gives its first task to a tab.
    let options = JobOptions { verify: 1, ..options };
    let job = Job::slow_id([1; 4]);
    cluster
        .ask(
            server,
            Request::SubmitJob {
                job: Some(job),
                documents,
                options,
                kind: JobKind::Words,
                left_out: Vec::new(),
            },
        )
        .unwrap();
    cluster.run_for(4 * MINUTE);
    result(&mut cluster, server, job);

    assert!(has_block_with(&cluster, guest, "zqshared"));
    for marker in ["zqdraft", "zqessay", "zqdiary"] {
        assert!(!has_block_with(&cluster, guest, marker), "{marker}");
    }
}

#[test]
fn holders_refuse_private_blocks_and_results_until_a_round_is_revealed() {
    let (mut cluster, server, guest) = classroom(1202);
    let draft = hand_in(&mut cluster, server, "zqdraft");
    let essay = hand_in(&mut cluster, server, "zqessay");
    let diary = temporary(&mut cluster, server, "zqdiary");
    let own = temporary(&mut cluster, guest, "zqown");
    let job = submit(&mut cluster, server, &[essay.id], Mode::Unicode);
    let table = result(&mut cluster, server, job).table[0];
    let blocks = [draft.blocks[0], essay.blocks[0], table, diary.blocks[0], own.blocks[0]];

    assert_eq!(blocks.map(|block| can_fetch(&mut cluster, guest, block)), [false, false, false, false, true]);
    edit(&mut cluster, server, Edit::SetRound { number: 1, state: RoundState::Revealed }).unwrap();
    assert_eq!(blocks.map(|block| can_fetch(&mut cluster, guest, block)), [false, true, true, false, true]);
}

#[test]
fn a_contributor_reads_a_saved_answer_only_with_all_its_texts_and_saves_none() {
    let (mut cluster, server, guest) = classroom(1206);
    let essay = hand_in(&mut cluster, server, "zqessay").id;
    let novel =
        store(&mut cluster, server, "novel", b"zqshared", Upload::new(Placement::ALONE, Default::default()))
            .unwrap()
            .id;
    let answers: [(&str, &[_]); 3] = [("of one", &[novel]), ("of both", &[novel, essay]), ("of many", &[])];
    let blocks =
        answers.map(|(figures, texts)| save_answer(&mut cluster, server, figures, texts).unwrap().blocks[0]);

    assert_eq!(blocks.map(|block| can_fetch(&mut cluster, guest, block)), [true, false, false]);
    edit(&mut cluster, server, Edit::SetRound { number: 1, state: RoundState::Revealed }).unwrap();
    assert_eq!(blocks.map(|block| can_fetch(&mut cluster, guest, block)), [true, true, false]);

    assert!(save_answer(&mut cluster, guest, "forged", &[novel]).is_err());
}

/// Hands the server a message that a changed program could send.
fn forge(cluster: &mut Cluster, (guest, server): (NodeId, NodeId), message: &PeerMessage, bulk: &[u8]) {
    cluster.handle(server, Input::frame(guest, message.to_frame(Bytes::copy_from_slice(bulk))));
    cluster.run_for(Duration::from_millis(200));
}

#[test]
fn a_contributor_cannot_make_private_blocks_a_text_of_its_own() {
    let (mut cluster, server, guest) = classroom(1208);
    let essay = hand_in(&mut cluster, server, "zqessay");
    let job = submit(&mut cluster, server, &[essay.id], Mode::Unicode);
    let table = result(&mut cluster, server, job).table[0];
    let exam = temporary(&mut cluster, server, "zqexam");
    let answer = save_answer(&mut cluster, server, "zqanswer", &[essay.id]).unwrap();
    let private = [essay.blocks[0], table, exam.blocks[0], answer.blocks[0]];

    let id = DocumentId::from_bytes([9; 10]);
    let is_added = |cluster: &mut Cluster, block: BlockRef, proof: Proof| {
        let (name, retention) = ("mine".into(), Retention::Keep);
        let command = Command::AddDocument { id, name, blocks: vec![block], retention };
        let asks = vec![
            (Ticket(1), Ask::Apply(command.clone())),
            (Ticket(2), Ask::ApplyProven(command, vec![proof].into())),
        ];
        forge(cluster, (guest, server), &PeerMessage::Proposal(Proposal::Ask(asks)), b"");
        cluster.node(server).state().documents.contains_key(&id)
    };
    for block in private {
        assert!(!is_added(&mut cluster, block, Proof::of(block.hash.as_bytes())));
    }

    // A member that was offline may still have a deleted block, even long after the leader has restarted.
    let ids = vec![essay.id, exam.id, answer.id];
    cluster.ask(server, Request::DeleteTexts { ids, rows: Vec::new(), keeps_results: false }).unwrap();
    cluster.crash(server);
    cluster.restart(server);
    cluster.run_for(60 * MINUTE);
    for block in private {
        assert!(!is_added(&mut cluster, block, Proof::of(b"a guess")));
    }

    assert!(is_added(&mut cluster, exam.blocks[0], Proof::of("zqexam ".repeat(100).as_bytes())));
}

#[test]
fn a_contributor_who_has_a_private_text_may_add_it() {
    let (mut cluster, server, guest) = classroom(1209);
    let essay = hand_in(&mut cluster, server, "zqessay");

    let upload = Upload::new(Placement::ALONE, Default::default());
    let own = store(&mut cluster, guest, "mine", "zqessay ".repeat(30_000).as_bytes(), upload).unwrap();
    assert_eq!(own.blocks, essay.blocks);
}

#[test]
fn a_contributor_cannot_keep_a_private_block_from_being_erased() {
    let (mut cluster, server, guest) = classroom(1210);
    let exam = temporary(&mut cluster, server, "zqexam");
    let known = temporary(&mut cluster, server, "zqknown");

    let (ticket, hash) = (Ticket(1), exam.blocks[0].hash);
    let manifest = Manifest::Document(DocumentId::from_bytes([9; 10]));
    let proof = Proof::of("zqknown ".repeat(100).as_bytes());
    for (claim, bulk) in [
        (BlockMessage::Put { ticket, hash, manifest }, &b""[..]),
        (BlockMessage::Put { ticket, hash, manifest }, b"other bytes"),
        (BlockMessage::Replace { ticket, hash, manifest }, b""),
        (BlockMessage::Copy { ticket, hash, manifest, sources: vec![guest] }, b""),
        (BlockMessage::Offer { ticket, hash, manifest, sources: vec![guest] }, b""),
        (BlockMessage::CopyProven { ticket, proof, manifest, sources: Vec::new() }, b""),
    ] {
        forge(&mut cluster, (guest, server), &PeerMessage::Block(claim), bulk);
    }

    let ids = vec![exam.id, known.id];
    cluster.ask(server, Request::DeleteTexts { ids, rows: Vec::new(), keeps_results: false }).unwrap();
    cluster.run_for(MINUTE);
    assert!(!has_block_with(&cluster, server, "zqexam"));
    assert!(has_block_with(&cluster, server, "zqknown"), "a proven claim holds");
}

#[test]
fn a_contributor_confirms_a_verified_result() {
    let (mut cluster, server, _guest) = classroom(1211);
    let text = super::stories::upload(&mut cluster, server, "zqshared ".repeat(100).as_bytes()).id;

    let (job, options) = (JobId::from_bytes([1; 10]), JobOptions { mode: Mode::Unicode, top: 20, verify: 2 });
    let count = Request::SubmitJob {
        job: Some(job),
        documents: vec![text],
        options,
        kind: JobKind::Words,
        left_out: Vec::new(),
    };
    cluster.ask(server, count).unwrap();
    assert_eq!(result(&mut cluster, server, job).summary.totals.total, 100);
}

#[test]
fn a_contributor_cannot_name_a_private_block_in_a_result() {
    let (mut cluster, server, guest) = classroom(1212);
    let block = temporary(&mut cluster, server, "zqexam").blocks[0];
    let attempt = Attempt { job: JobId::from_bytes([1; 10]), task: 1, number: 1, term: Term::ZERO };
    let reduced = Box::new(Reduced { table: vec![block], ..Reduced::default() });
    let plain = TaskMessage::Finished { attempt, output: TaskOutput::Reduced(reduced.clone()) };
    let proven = |bytes: &[u8]| {
        let proofs = vec![Proof::of(bytes)].into();
        TaskMessage::FinishedProven { attempt, reduced: reduced.clone(), proofs }
    };

    let answers = [plain.clone(), proven(b"a guess"), proven("zqexam ".repeat(100).as_bytes())];
    cluster.poke(server, |node| {
        let mut ready = Ready::default();
        let context = node.env.context(&mut ready);
        let is_accepted = |answer| secrecy::checked_answer(&context, guest, answer) == plain;
        assert_eq!(answers.map(is_accepted), [false, false, true]);
    });
}

#[test]
fn the_log_has_the_figures_of_a_private_count_but_not_its_words() {
    let (mut cluster, server, guest) = classroom(1207);
    let essay = hand_in(&mut cluster, server, "zqessay");
    let job = submit(&mut cluster, server, &[essay.id], Mode::Unicode);
    result(&mut cluster, server, job);

    assert_eq!(result(&mut cluster, guest, job).summary.top[0].count, 30_000);
    let state = cluster.node(guest).machine().snapshot();
    assert!(!String::from_utf8_lossy(&state).contains("zqessay"));
}

#[test]
fn a_contributor_cannot_have_private_texts_counted() {
    let (mut cluster, server, guest) = classroom(1203);
    let private = [hand_in(&mut cluster, server, "zqessay"), temporary(&mut cluster, server, "zqdiary")];
    for text in private {
        let options = JobOptions { mode: Mode::Unicode, top: 20, verify: 1 };
        let count = Request::SubmitJob {
            job: None,
            documents: vec![text.id],
            options,
            kind: JobKind::Words,
            left_out: Vec::new(),
        };
        assert_eq!(cluster.ask(guest, count).unwrap_err().code, ErrorCode::NotFound);
    }

    let own = temporary(&mut cluster, guest, "zqown");
    let job = submit(&mut cluster, guest, &[own.id], Mode::Unicode);
    assert_eq!(result(&mut cluster, guest, job).summary.totals.total, 100);
}

#[test]
fn the_sample_of_a_slow_count_is_known_by_its_content() {
    let mut text = Vec::new();
    Sample::new(SampleOptions { bytes: Document::SAMPLE_BYTES, ..SampleOptions::default() })
        .fill(&mut text, 2 << 20);
    let mut chunker = Chunker::new();
    chunker.push(&text);
    let first = chunker.next_chunk().unwrap();

    let (mut cluster, nodes) = with_servers(1205, 1);
    let other = Document { bytes: Document::SAMPLE_BYTES, ..temporary(&mut cluster, nodes[0], "other") };
    assert!(!other.is_sample());
    let blocks = vec![BlockRef { hash: Hash::of(&first), bytes: first.len() as u32 }];
    assert!(Document { blocks, ..other }.is_sample());
}
