//! Interviews as people type them and programs export them. `|` stands for a record boundary.

use crate::input::Labels;
use crate::records::tests::{check, extract, fields, preview, records};
use crate::testing::{Collected, zip_of};
use crate::{Extraction, Genre, Remark, is_plain};

const TURNS: [(&str, &str); 4] = [
    ("Mira Holt", "Why this island?"),
    ("Jon Reed", "One reason: herring."),
    ("Mira Holt", "And now?"),
    ("Jon Reed", "I stay."),
];
const SPEECH: &str = "Why this island?|One reason: herring.|And now?|I stay.";

/// In `layout`, ~ is the name, S the speech, and T the second at which it begins.
fn interview(layout: &str) -> String {
    let turn = |((name, said), second): (&(&str, &str), usize)| {
        layout.replace('T', &second.to_string()).replace('S', said).replacen('~', name, 1) + "\n"
    };
    TURNS.iter().zip(10..).map(turn).collect()
}

/// The same text in each kind of file.
fn files(text: &str) -> [(&'static str, Vec<u8>); 5] {
    let each = |before: &str, after: &str| {
        text.lines().map(|line| [before, line, after].concat()).collect::<String>()
    };
    let wide =
        format!("\u{FEFF}{text}").replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    [
        ("a.txt", text.into()),
        ("a.txt", wide),
        ("a.html", each("<p>", "</p>").replace("  ", "&nbsp; ").into()),
        ("a.rtf", format!("{{\\rtf1 {}}}", each("", "\\par ").replace('\t', "\\tab ")).into()),
        ("a.docx", zip_of(&[("word/document.xml", each("<p><r><t xml:space='preserve'>", "</t></r></p>"))])),
    ]
}

#[test]
fn every_layout_gives_the_speech_and_its_speakers_in_every_kind_of_file() {
    for layout in [
        "~: S",
        "~:\tS #00:00:T-4#",
        "~:\nS",
        "00:00:T\n~: S",
        "[00:00:T] ~: S",
        "~ (00:T):\nS",
        "~ 14:T: S",
        "~   59:T\nS",
        "~ 5:T\nS",
        "[~] 21:12:T\nS",
        "00:00:T ~\nS",
    ] {
        for (name, file) in files(&format!("Island life\nNarrator: Jon Reed\n{}", interview(layout))) {
            assert_eq!(check(name, &file, "", SPEECH), [Remark::Transcript], "{layout} in {name}");
            check(name, &file, "text", SPEECH);
            let speakers: Vec<_> =
                fields(name, &file, "text").iter().map(|it| it.contains("speaker=Mira Holt")).collect();
            assert_eq!(speakers, [true, false, true, false], "{layout} in {name}");
        }
    }
}

#[test]
fn names_on_their_own_lines_and_the_letters_of_a_deposition_are_labels() {
    check("a.txt", interview("~\nS").repeat(2), "", &[SPEECH; 2].join("|"));
    let deposition = "Q.  Where?     10:02\nA.  Here, near\nthe pier.\nQ    When?\nA    In May.\n";
    check("a.txt", deposition, "", "Where?|Here, near the pier.|When?|In May.");
}

#[test]
fn no_speech_is_taken_for_a_title() {
    let text = format!(
        "Island life\nIs this thing on?\nAda Ng: It is.\n{}00:01:00\nAda Ng: Stop.\n",
        interview("~: S")
    );
    check("a.txt", text, "", &format!("Island life Is this thing on?|It is.|{SPEECH}|Stop."));
    check("a.txt", "So we begin.\n0:00\nthe boat\n0:04\nis late\n", "", "So we begin.|the boat is late");
}

#[test]
fn a_paragraph_stays_with_its_speaker() {
    let text = interview("~: S") + "Jon\u{A0}Reed: Yes.\n- Note: this too.\nLook: a ferry.\n";
    assert_eq!(fields("a.txt", &text, "text").len(), 4);
    assert!(
        extract("a.txt", &text, "", false, None).unwrap().all().contains("- Note: this too.\nLook: a ferry.")
    );
}

#[test]
fn turns_may_be_longer_than_the_head_of_a_file() {
    let long = "We fished. ".repeat(450);
    let text = format!("Mira Holt   3:02\n{long}\nJon Reed   9:06\nYes.\nMira Holt   9:10\nGood.\n");
    check("a.txt", text, "", &format!("{}|Yes.|Good.", long.trim()));

    let late = format!("{long}\n{}", interview("~: S").repeat(200));
    assert_eq!(fields("a.txt", late, "text").len(), 801);
}

#[test]
fn prose_with_colons_stays_prose() {
    let essay = "The harbour was rebuilt twice. ".repeat(40);
    for text in [
        "Ferry: a boat.\nPier: where it lands.\nBuoy: a mark.\nTide: a rise.\n".to_owned(),
        "Problem: Why?\nSolution: So.\nProblem: How?\nSolution: Thus.\n".to_owned(),
        "Ship: Ada.\nPort: Hull.\nShip: Eve.\nPort: Leith.\n".to_owned(),
        "[09:12] Mira: Tea?\n[09:13] Jon: Yes.\n[09:14] Mira: Now?\n[09:15] Jon: Yes.\n".to_owned(),
        format!("{essay}\n{}{essay}\n", interview("~: S")),
    ] {
        assert!(is_plain("a.txt", text.as_bytes()), "{text}");
        for (name, file) in files(&text) {
            assert_eq!(extract(name, file, "", false, None).unwrap().notes, [], "{text} in {name}");
        }
    }
}

#[test]
fn a_dictionary_that_quotes_a_question_stays_prose() {
    let entry = "1. A boat that crosses a river.\nSyn: barge, punt.\nAnt: bridge, ford.\n".repeat(2);
    let quotation = "2. As in: who pays the ferryman?\n";
    let senses = "3. A place where boats land.\n".repeat(30);
    for text in [
        format!("{entry}{quotation}"),
        format!("{entry}{quotation}{senses}{entry}"),
        format!("{entry}{quotation}Ant: tunnel.\n{entry}"),
    ] {
        for (name, file) in files(&text) {
            assert_eq!(extract(name, file, "", false, None).unwrap().notes, [], "{text} in {name}");
        }
    }
}

#[test]
fn a_play_keeps_its_names_unless_the_speech_is_asked_for() {
    let play: String = (0..40).map(|turn| format!("LORD {}: Who comes?\n", turn % 20)).collect();
    for (name, file) in files(&play) {
        let whole = extract(name, &file, "", false, None).unwrap();
        assert_eq!((whole.all().matches("LORD").count(), whole.notes), (40, vec![Remark::Play]), "{name}");
        check(name, &file, "speech", &["Who comes?"; 40].join("|"));
    }
}

#[test]
fn a_preview_shows_the_turns_and_another_column_is_reported() {
    for (name, file) in files(&interview("~: S")) {
        let text = preview(name, &file);
        assert_eq!(
            (text.tables[0].records, text.start.replace("\u{B}", " ").contains("Holt")),
            (4, false),
            "{name}"
        );
        assert!(
            check(name, &file, "answer", SPEECH)
                .iter()
                .any(|note| matches!(note, Remark::ColumnNotUsed { .. }))
        );
    }
}

#[test]
fn a_label_that_occurs_once_begins_a_turn() {
    let text = interview("~: S")
        + "Ada Ng: Tea?\nSecond Daughter: That was all.\nMy Father: He fished.\nقال أبي: لا.\nMeeting ended after tea.\n";
    check(
        "a.txt",
        text,
        "",
        &format!("{SPEECH}|Tea?|That was all. My Father: He fished. قال أبي: لا. Meeting ended after tea."),
    );
    check(
        "a.txt",
        format!("Ada: okay we are on\n{}", interview("~: S")),
        "",
        &format!("Ada: okay we are on|{SPEECH}"),
    );
    check("a.txt", "I: Go on.\nA: So.\nI: And.\nA: Thus.\n", "", "Go on.|So.|And.|Thus.");
    check("a.txt", "[Mira] 10:00:01\na\n[iPhone] 10:00:15\nb\n[Mira] 10:00:20\nc\n", "", "a|b|c");
}

#[test]
fn an_answer_that_recurs_is_no_name() {
    let text = "Mira\nDid you fish there?\nJon\nSure\nMira\nWas it cold at sea?\nJon\nIt was cold at sea.\n"
        .repeat(4);
    assert_eq!(extract("a.txt", text, "", false, None).unwrap().all().matches("Sure").count(), 4);
}

const SCENE: &str = "ACT I\nSCENE II. A pier.\nEnter MIRA and JON\nMIRA\nWhat boat is that?\nJON\nThe ferry, madam.\nFirst Sailor\nShe is late.\n\
    Pointing out to sea\nExit Sailor\nMIRA\nAnd why so late?\nJON\nThe fog is thick.\nExeunt\n";
const PLAY: &str = r##"<TEI><teiHeader><fileDesc><titleStmt><title>Fog : ELTeC edition</title><title type="sub">A farce</title>
    <author><persName><forename>Mira</forename><surname>Holt</surname></persName><idno>Q1</idno></author></titleStmt></fileDesc></teiHeader>
    <text><body><div type="act"><sp><speaker>ADA.</speaker><stage>Aside</stage><p>Why?</p></sp><sp who="#jon"><p>Fog.</p></sp></div></body></text></TEI>"##;

fn read_as(genre: Option<Genre>, name: &str, file: &str) -> Collected {
    let mut texts = Collected::default();
    Extraction::default().with_genre(genre).read(name, file.as_bytes(), &mut texts).unwrap();
    texts
}

fn restored(texts: &Collected) -> String {
    let labels = texts.remarks.iter().find_map(Remark::labels);
    let whole = Labels::restore(&labels.unwrap().encode(), texts.all().as_bytes()).unwrap();
    String::from_utf8(whole).unwrap().replace(char::from(base::RECORD_BOUNDARY), "")
}

#[test]
fn each_speech_of_a_play_has_its_speaker_act_and_scene() {
    check(
        "a.txt",
        SCENE,
        "speech",
        "What boat is that?|The ferry, madam.|She is late.|And why so late?|The fog is thick.",
    );
    assert_eq!(fields("a.txt", SCENE, "speech")[2], "speaker=First Sailor act=1 scene=2");
}

#[test]
fn the_labels_and_the_speech_together_are_the_file() {
    for file in [
        SCENE,
        &format!("Island voices\n{}", interview("~: S")),
        &format!("{}\n", interview("~: S\n").trim_end()),
    ] {
        assert_eq!(restored(&read_as(None, "a.txt", file)), file);
    }
}

#[test]
fn the_user_can_say_whether_a_text_is_a_transcript() {
    for layout in ["[~] S", "{~} S", "~ - S"] {
        let file = interview(layout);
        assert_eq!(read_as(None, "a.txt", &file).all(), file);
        assert_eq!(records(&read_as(Some(Genre::Transcript), "a.txt", &file)), SPEECH, "{layout}");
    }

    let file = interview("~: S");
    assert_eq!(read_as(Some(Genre::Prose), "a.txt", &file).all(), file);
    assert_eq!(
        read_as(Some(Genre::Transcript), "a.txt", "The ferry was late.\n").remarks,
        [Remark::NoSpeakers]
    );
}

#[test]
fn a_tei_play_has_its_title_and_author_and_can_be_read_as_speech() {
    let expected =
        [("title", "Fog"), ("author", "Mira Holt")].map(|(name, value)| (name.to_owned(), value.to_owned()));
    assert_eq!(read_as(None, "a.xml", PLAY).metadata.fields, expected);
    assert_eq!(fields("a.xml", PLAY, "speech")[1], "speaker=jon who=jon act=1 play=Fog author=Mira Holt");

    let speech = read_as(Some(Genre::Transcript), "a.xml", PLAY);
    assert_eq!(speech.metadata.fields, expected);
    assert!(
        !speech.all().contains("ADA") && restored(&speech).ends_with("ADA [Aside]: Why?\njon: Fog.\n"),
        "{:?}",
        restored(&speech)
    );
}

#[test]
fn cues_need_no_first_line_that_names_their_format() {
    let cues = "00:00.000 --> 00:02.000\nWhy this island?\n\n00:02.000 --> 00:04.000\nHerring.\n";
    for name in ["a.txt", "a.md"] {
        check(name, cues, "", "Why this island?|Herring.");
    }
}

#[test]
fn speech_that_resembles_a_stage_direction_is_counted() {
    let speech =
        ["Enter my house and sit beside the fire", "Silence", "Exit polls are wrong.", "I loved MIRA once."];
    for line in speech {
        let scene = SCENE.replace("The ferry, madam.", line);
        assert!(extract("a.txt", scene, "speech", false, None).unwrap().all().contains(line), "{line}");
    }

    let drill = "Scene 1: The kitchen\nWarning: Use no water.\nExit the building by the rear door.\nWarning: Smoke rises.\nExit quickly\n";
    assert_eq!(read_as(None, "a.txt", drill).all(), drill);
}

#[test]
fn printed_plays_name_their_speakers_in_several_ways() {
    for play in [
        "ACT TWO\nMIRA. Why?\nJON. Fog.\nMIRA (rising). And now?\nNO. Stay.\nJON [aside]. I go.\n[_Exeunt._]\n",
        "ACT TWO\n_Mira._ Why?\n_Jon._ Fog.\n_Mira._ And now?\nNO. Stay.\n_Jon._ I go.\n[_Exeunt._]\n",
        "ACT TWO\nMIRA\nWhy?\nJON\nFog.\nMIRA\nAnd now?\nMIRA (CONT'D)\nNO. Stay.\nJON\nI go.\n[_Exeunt._]\n",
    ] {
        check("a.txt", play, "speech", "Why?|Fog.|And now? NO. Stay.|I go.");
        assert_eq!(fields("a.txt", play, "speech")[3].to_lowercase(), "speaker=jon act=2", "{play}");
    }
}

#[test]
fn a_label_that_is_kept_as_speech_is_named() {
    let file = interview("~: S") + "de Vries: Tea?\n?: Yes.\nFirst: Never sail.\ninterviewer 2: Why?\n";
    let texts = read_as(None, "a.txt", &file);
    assert_eq!(records(&texts), format!("{SPEECH}|Tea?|Yes. First: Never sail. interviewer 2: Why?"));
    assert!(texts.remarks.contains(&Remark::DoubtfulLabels { examples: "First, interviewer 2".to_owned() }));
}
