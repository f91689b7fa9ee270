//! An answer is the same wherever its texts are: in files, in a store, in word tables or at holders, and as rows or single texts.

use crate::testing::{Holding, Memory, Row, Streamed};
use crate::word_list::WordList;
use crate::{Analysis, Answer as _, Ask, Common, Corpus, Error, Question, Subject as _};
use crate::{
    changes, collocates, concordance, dispersion, distinctive, export, frequencies, mentions, trend, variety,
};
use base::ids::DocumentId;
use base::rng::Rng;
use corpus::selection::{RoomFields, Selection};
use corpus::storage::{RowList, Standing};
use corpus::{Open, Text};
use rows::Retired;
use search::collation::name_key;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use words::Mode;

const PLAIN_WORDS: &[&str] = &["the", "the", "sea", "Ship", "ships", "storm", "!", "a\nb", "zqxjkvwq"];
const HARD_WORDS: &[&str] = &[
    "the",
    "the",
    "the",
    "sea",
    "sea",
    "Ship",
    "ships",
    "storm",
    "l'eau",
    "море",
    "harbour",
    "har-\nbour",
    "!",
    "a\nb",
    "sea-",
    "naïve",
    "_sea_",
    "12",
    "東京",
    "s\u{ad}ea",
    "\u{b}",
];

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize]
}

fn text(rng: &mut Rng, vocabulary: &[&str], words_max: u64, stars: &str) -> String {
    let words: Vec<&str> = (0..=rng.below(words_max)).map(|_| pick(rng, vocabulary)).collect();
    words.join(" ") + if stars == "1" && rng.below(2) == 0 { " late late" } else { "" }
}

fn row(rng: &mut Rng, vocabulary: &[&str], named_of_ten: u64) -> Row {
    let date = pick(rng, &["2021-01-05", "2021-01-31", "2021-04-01", "1921-04-01", "soon", ""]);
    let stars = pick(rng, &["1", "2", "3", ""]);
    let name = format!("{}{}", pick(rng, &["a", "C", "é"]), rng.below(20));
    let name = (rng.below(10) < named_of_ten).then_some(name);
    Row { name, cells: vec![date.to_owned(), stars.to_owned()], text: text(rng, vocabulary, 9, stars) }
}

/// Random tables and texts in a store, and all that are selected of them as single texts.
fn texts(rng: &mut Rng, mode: Mode, vocabulary: &[&str]) -> (Memory, Vec<(Text, String)>) {
    let mut store = Memory { mode, ..Memory::default() };
    let mut tables = Vec::new();
    let mut contents = Vec::new();
    for number in 1..=rng.below(4) as u8 {
        let named = pick(rng, &[0, 1, 10]);
        let rows: Vec<Row> = (0..=rng.below(60)).map(|_| row(rng, vocabulary, named)).collect();
        let name = pick(rng, &["b.csv", "d.csv"]);
        let mut source = store.table(
            DocumentId::from_bytes([number; 10]),
            name,
            &["date", "stars"],
            &rows,
            1 + rng.below(300) as usize,
        );
        for row in source.table.rows().collect::<Vec<_>>() {
            match rng.below(12) {
                0 => source.table.retire(row, Some(Retired::Deleted)),
                1 => source.table.set_typed(row, "Stars", pick(rng, &["3", ""])),
                _ => {}
            }
        }
        tables.push(source);
        contents.extend(rows.into_iter().map(|row| row.text));
    }
    store.list = Arc::new(RowList::new(tables));
    store.selected =
        store.list.standings().iter().map(|it| *it == Standing::Current && rng.below(5) > 0).collect();

    let by_name = |(text, _): &(Text, String)| (name_key(&text.name), text.id.parse::<DocumentId>().ok());
    for number in 0..rng.below(4) as u8 + 2 * u8::from(contents.is_empty()) {
        let name = pick(rng, &["a.txt", "b.csv, row 9", "c.txt", "z.txt"]).to_owned();
        let fields = Arc::new([("stars".to_owned(), pick(rng, &["1", "2"]).to_owned())].into());
        let id = DocumentId::from_bytes([100 + number; 10]).to_string();
        store.singles.push((Text { id, name, fields, ..Text::default() }, text(rng, vocabulary, 150, "1")));
    }
    store.singles.sort_by_key(by_name);

    let rows = (0..).zip(contents).filter(|(slot, _)| store.selected[*slot as usize]);
    let mut all: Vec<_> =
        rows.map(|(slot, content)| (store.list.text(slot), content)).chain(store.singles.clone()).collect();
    all.sort_by_key(by_name);
    (store, all)
}

fn request<Q: Question>(mode: Mode, parameters: &Value) -> Ask<Q> {
    let mut shared = parameters.clone();
    shared
        .as_object_mut()
        .unwrap()
        .retain(|name, _| Q::SIGNATURE.takes(name) || Q::ANALYSIS.contains(&&**name));
    let common = Common { mode: Some(mode), ..serde_json::from_value(shared.clone()).unwrap() };
    let analysis: Analysis = serde_json::from_value(shared).unwrap();

    let mut ask =
        Ask::new(serde_json::from_value(parameters.clone()).unwrap(), common, analysis, |_| Ok("")).unwrap();
    ask.limit = parameters["limit"].as_u64();
    ask
}

/// The first page, and as many further ones as there are `pages`.
fn answer<Q: Question>(corpus: &Corpus<'_>, parameters: &Value, pages: usize) -> Result<Vec<Value>, Error> {
    let mut ask = request::<Q>(corpus.mode(), parameters);
    let mut found = Vec::new();
    loop {
        let mut whole = None;
        ask.answer_in_pages(corpus, &mut |mut first, more| {
            more.for_each(|page| first.append(page.unwrap()));
            whole = Some(first);
        })?;
        let whole = whole.unwrap();
        ask.cursor = whole.next_page().map(|(_, cursor)| cursor.to_owned());

        let mut page = serde_json::to_value(&whole).unwrap();
        // Only the figures for each row name rows, and the names of fields are in the order of a table's columns.
        for name in ["cursor", "fields", "columns"] {
            page[name].take();
        }
        without(&mut page, "documents");
        without(&mut page["keywords"], "document");
        // A plot has one strip for a whole table.
        if page.get("dp").is_some() {
            let strips = page["texts"].take();
            let sum =
                |name| strips.as_array().unwrap().iter().map(|it| it[name].as_u64().unwrap()).sum::<u64>();
            page["texts"] = json!(["bytes", "hits", "total"].map(sum));
        }
        found.push(page);
        if ask.cursor.is_none() || found.len() > pages {
            return Ok(found);
        }
    }
}

fn without(value: &mut Value, name: &str) {
    match value {
        Value::Object(fields) => {
            fields.remove(name);
            fields.values_mut().for_each(|value| without(value, name));
        }
        Value::Array(values) => values.iter_mut().for_each(|value| without(value, name)),
        _ => {}
    }
}

type Answering = fn(&Corpus<'_>, &Value, usize) -> Result<Vec<Value>, Error>;

/// Each way to reach the texts of a store.
fn for_each_executor(store: &mut Memory, rng: &mut Rng, mut check: impl FnMut(&Memory)) {
    let run_bytes = pick(rng, &[5, 17, 39, 150, 10_000]);
    let failing = Holding { run_bytes, findings_max: rng.below(30) as usize };
    for holding in [None, Some(Holding { run_bytes, findings_max: usize::MAX }), Some(failing)] {
        store.holding = holding;
        store.findings = 0.into();
        check(store);
    }

    let tabled_of_ten = pick(rng, &[7, 10]);
    let tabled: Vec<usize> = (0..store.groups.len()).filter(|_| rng.below(10) < tabled_of_ten).collect();
    store.make_row_tables(tabled.chunks(pick(rng, &[1, 3, 16])));
    store.holding = pick(rng, &[None, Some(failing)]);
    check(store);
    store.row_tables = None;
}

fn parameters(rng: &mut Rng) -> Value {
    let phrase = pick(
        rng,
        &[
            "sea",
            "the sea",
            "ship*",
            "harbour",
            "sea NEAR/2 storm",
            "* storm",
            "sea|sea|bour",
            "the * sea",
            "*",
            "s.a",
        ],
    );
    let by = Some(pick(rng, &["stars", "date:month", "date", ""])).filter(|by| !by.is_empty());
    json!({
        "phrase": phrase,
        "word": phrase,
        "words": ([phrase, pick(rng, &["late", "a,b,sea,storm,the,море,bour,ship,sea,harbour,naïve,12"])].join(",")),
        "regex": phrase == "s.a",
        "sort": pick(rng, &["text", "left", "right"]),
        "width": rng.below(6),
        "min": 1,
        "by": by,
        "by_text": by.is_none(),
        "length": pick(rng, &[1, 1, 2, 3]),
        "group": (rng.below(3) == 0).then_some("stars"),
        "forms": (rng.below(4) == 0).then_some("english"),
        "sample": (rng.below(4) == 0).then_some(5),
        "limit": (rng.below(3) > 0).then_some(7),
    })
}

#[test]
fn every_executor_gives_the_answer_of_single_texts_in_files() {
    let mut answered = 0;
    for seed in 0..40 {
        let rng = &mut Rng::from_u64(seed);
        let mode = pick(
            rng,
            &[
                "words",
                "words",
                "unicode",
                "whitespace",
                "ascii",
                "words,case",
                "words,hyphens",
                "words,elision",
            ],
        );
        let (mut store, all) = texts(rng, mode.parse().unwrap(), HARD_WORDS);
        let singles = Memory { mode: store.mode, singles: all.clone(), ..Memory::default() };
        let files = Streamed(all);

        let given = parameters(rng);
        let with = |changes: Value| {
            let mut parameters = given.clone();
            parameters.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
            parameters
        };
        let questions: [(Answering, Value); 12] = [
            (answer::<WordList>, with(json!({"by": null, "by_text": false}))),
            (answer::<WordList>, given.clone()),
            (answer::<concordance::Find>, given.clone()),
            (answer::<frequencies::Frequencies>, given.clone()),
            (answer::<trend::Trend>, given.clone()),
            (answer::<mentions::Mentions>, given.clone()),
            (answer::<changes::Changes>, with(json!({"by": "date"}))),
            (answer::<dispersion::Dispersion>, given.clone()),
            (answer::<distinctive::Distinctive>, given.clone()),
            (answer::<variety::Variety>, with(json!({"by_text": true}))),
            (answer::<collocates::Collocates>, with(json!({"sort": "g2"}))),
            (answer::<export::Export>, given.clone()),
        ];

        for (number, (answer, parameters)) in questions.iter().enumerate() {
            let case = format!("seed {seed}, question {number}, {mode}: {parameters}");
            let expected = singles.open(|corpus| answer(corpus, parameters, 3));
            let first = expected.clone().map(|pages| pages[..1].to_vec());
            let mut of_files = answer(&Corpus::of_stream(&files, store.mode), parameters, 0);
            // Files have no next page, so they are searched to their end, and all hits are counted.
            if let (Ok(of_files), Ok(first)) = (&mut of_files, &first)
                && first[0].get("hits") == Some(&Value::Null)
            {
                assert!(of_files[0]["hits"].take().as_u64() >= Some(7), "{case}");
            }
            assert_eq!(of_files, first, "{case}");

            for_each_executor(&mut store, rng, |store| {
                assert_eq!(
                    store.open(|corpus| answer(corpus, parameters, 3)),
                    expected,
                    "{case}, {:?}",
                    store.holding
                );
            });
            answered += usize::from(expected.is_ok());
        }
    }
    assert!(answered > 360, "{answered}");
}

fn plain_words(text: &str) -> Vec<String> {
    text.split_whitespace().filter(|word| *word != "!").map(str::to_lowercase).collect()
}

#[test]
fn searches_phrases_and_groups_agree_with_a_plain_model() {
    for seed in 0..60 {
        let rng = &mut Rng::from_u64(seed);
        let (mut store, all) = texts(rng, Mode::Words, PLAIN_WORDS);
        let length = 1 + rng.below(3) as usize;
        let search = pick(rng, &["storm", "the sea", "late,ships"]);

        let has_hit = |words: Vec<String>| {
            search.split(',').any(|phrase| format!(" {} ", words.join(" ")).contains(&format!(" {phrase} ")))
        };
        let hits: Vec<bool> = all.iter().map(|(_, text)| has_hit(plain_words(text))).collect();
        let mut matrix = BTreeMap::new();
        for (text, content) in &all {
            let stars = corpus::fields::value_of(&text.fields, "stars").map_or("(without)", String::as_str);
            for phrase in plain_words(content).windows(length) {
                *matrix.entry((stars.to_owned(), phrase.join(" "))).or_insert(0) += 1;
            }
        }

        let check = |corpus: &Corpus<'_>| {
            assert_eq!(mentions(corpus, search)?, hits, "seed {seed}");
            let found =
                request::<WordList>(Mode::Words, &json!({"by": "stars", "length": length})).answer(corpus)?;
            let found = found.answer.words.into_iter().map(|it| ((it.group.unwrap(), it.word), it.count));
            assert_eq!(BTreeMap::from_iter(found), matrix, "seed {seed}");
            Ok(())
        };
        check(&Corpus::of_stream(&Streamed(all.clone()), Mode::Words)).unwrap();
        for_each_executor(&mut store, rng, |store| store.open(check).unwrap());
    }
}

#[test]
fn word_tables_answer_questions_about_single_words_and_spare_the_search_for_absent_ones() {
    let named = |name: &str, text: String| (Text { name: name.to_owned(), ..Text::default() }, text);
    let singles =
        vec![named("a", "the sea and the ships ".repeat(2000)), named("b", "a zebra ".repeat(5000))];
    let holding = Some(Holding { run_bytes: 100_000, findings_max: usize::MAX });
    let store = Memory { singles, holding, ..Memory::default() };
    let ask =
        |answer: Answering, parameters: Value| store.open(|corpus| answer(corpus, &parameters, 0)).unwrap();
    let read = || store.read.each_ref().map(|chunks| chunks.load(Relaxed));

    ask(answer::<WordList>, json!({}));
    ask(answer::<frequencies::Frequencies>, json!({"words": "sea,ship*"}));
    ask(answer::<distinctive::Distinctive>, json!({}));
    ask(answer::<concordance::Find>, json!({"phrase": "the zebra|whale", "limit": 5}));
    assert_eq!(read(), [0, 0]);

    assert_eq!(
        ask(answer::<concordance::Find>, json!({"phrase": "zebra", "sort": "right", "limit": 5}))[0]["hits"],
        5000
    );
    assert!(read()[0] == 0 && read()[1] > 0, "{:?}", read());
}

#[test]
fn the_word_tables_of_rows_leave_only_the_groups_with_hits_to_be_read() {
    let mut store = Memory::default();
    let text = |number| if number == 70 { "a zebra at sea" } else { "the sea and a ship" };
    let row = |number| Row { name: None, cells: vec![format!("{}", number % 3)], text: text(number).into() };
    let rows: Vec<Row> = (0..200).map(row).collect();
    store.list = Arc::new(RowList::new(vec![store.table(
        DocumentId::from_bytes([1; 10]),
        "t",
        &["stars"],
        &rows,
        200,
    )]));
    store.selected = vec![true; rows.len()];
    store.make_row_tables(Vec::from_iter(0..store.groups.len()).chunks(4));
    let ask =
        |answer: Answering, parameters: Value| store.open(|corpus| answer(corpus, &parameters, 0)).unwrap();

    ask(answer::<WordList>, json!({"length": 2}));
    ask(answer::<distinctive::Distinctive>, json!({"by": "stars", "min": 1}));
    ask(answer::<mentions::Mentions>, json!({"words": "sea,ship*", "by": "stars"}));
    assert_eq!(store.read_groups.load(Relaxed), 0);

    assert_eq!(ask(answer::<concordance::Find>, json!({"phrase": "at s*"}))[0]["hits"], 1);
    // One group of many is read for the lines, and again for what the wildcard has matched.
    assert_eq!((store.groups.len(), store.read_groups.load(Relaxed)), (23, 2));
}

#[test]
fn a_run_ends_when_its_words_would_need_more_than_16_bits() {
    let group = |words: std::ops::Range<u32>| {
        let mut texts = rows::TextsWriter::default();
        texts.push(0, words.map(|word| format!("w{word} ")).collect::<String>().as_bytes());
        texts.take()
    };
    let takes = |groups: &[Vec<u8>]| {
        let mut builder = corpus::storage::RunBuilder::new(Mode::Words);
        groups.iter().take_while(|group| builder.add(base::ids::Hash::of(group), group)).count()
    };

    assert_eq!(takes(&[group(0..40_000), group(30_000..65_535), group(65_535..65_536)]), 2);
    assert_eq!(takes(&[group(0..65_536)]), 0);
}

#[test]
fn a_condition_selects_the_same_rows_as_single_texts() {
    for seed in 0..50 {
        let list = &texts(&mut Rng::from_u64(seed), Mode::Words, PLAIN_WORDS).0.list;
        let fields: Vec<_> = list.order().iter().map(|slot| list.text(*slot).fields).collect();
        let fields: Vec<_> = fields.iter().map(|fields| &**fields).collect();

        for written in
            ["stars=2", "STARS!=1|3", "stars>1", "date>=2021-02", "date:month=2021-01-09", "date=soon"]
        {
            let condition =
                Selection::from(written).terms(&|_| false).remove(0).conditions.unwrap().remove(0);
            let mut rows: Vec<bool> = list.standings().iter().map(|it| *it != Standing::Gone).collect();
            let tested = RoomFields { texts: &[], rows: Some(list) }.test(
                &condition,
                (&[], &|_| true),
                &mut rows,
                &mut Vec::new(),
            );
            let met =
                tested.map(|_| list.order().iter().map(|slot| rows[*slot as usize]).collect::<Vec<_>>());
            assert_eq!(met, condition.test(&fields, &fields), "seed {seed}: {written}");
        }
    }
}
