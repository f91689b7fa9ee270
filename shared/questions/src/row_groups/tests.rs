//! Row groups must give the answers that the same rows give as single texts.

use super::*;
use crate::fields::value_of;
use crate::selection::{RoomFields, Selection};
use crate::survey::{self, Holder, Order, Run, Take};
use crate::{Analysis, Answer as _, Ask, Common, Corpus, Error, ErrorKind, Question, Scan};
use base::rng::Rng;
use base::time::Time;
use bytes::Bytes;
use rows::{Builder, Cell, GroupRecord, Retired, Table};
use search::Segment;
use serde_json::{Value, json};
use words::Mode;

struct Memory {
    mode: Mode,
    texts: Vec<Text>,
    contents: Vec<String>,
    rows: Option<Rows>,
    groups: Vec<Bytes>,
    has_holders: bool,
}

struct OneGroup(Bytes);

impl Holder for OneGroup {
    type Error = Error;
    type Chunk = Bytes;

    fn chunk(&mut self, _: usize, _: usize) -> Result<Option<Bytes>, Error> {
        Ok(Some(self.0.clone()))
    }

    fn extracts(
        &mut self,
        _: usize,
        _: Option<&[Vec<u8>]>,
        _: bool,
    ) -> Result<Option<Vec<words::Extract>>, Error> {
        Ok(None)
    }
}

impl Corpus for Memory {
    type Error = Error;
    type Count = words::Table;

    fn mode(&self) -> Mode {
        self.mode
    }

    fn texts(&self) -> Option<&[Text]> {
        Some(&self.texts)
    }

    fn bytes(&self) -> Option<u64> {
        Some(0)
    }

    fn scan<S, T>(
        &self,
        _: &Scan,
        begin: impl Fn(Option<usize>) -> S,
        add: impl Fn(&S, &Segment) -> Result<(), Error>,
        end: impl Fn(S) -> Result<T, Error>,
    ) -> Result<Vec<(Text, T)>, Error> {
        let read = |(index, text): (usize, &Text)| {
            let state = begin(Some(index));
            add(&state, &Segment::whole(self.contents[index].clone().into_bytes()))?;
            Ok((text.clone(), end(state)?))
        };
        self.texts.iter().enumerate().map(read).collect()
    }

    fn field(&self, name: &str) -> Result<Vec<Option<String>>, Error> {
        let values: Vec<_> = self.texts.iter().map(|text| value_of(&text.fields, name).cloned()).collect();
        if values.iter().all(Option::is_none) && !self.rows().is_some_and(|rows| rows.has_field(name)) {
            return Err(ErrorKind::NotFound.error("no such field", ""));
        }
        Ok(values)
    }

    fn rows(&self) -> Option<&Rows> {
        self.rows.as_ref()
    }

    fn surveys_rows(&self) -> bool {
        self.has_holders
    }

    /// The holder of the thirtieth group is down.
    fn survey(&self, order: &Order, take: Take<'_>) -> Result<bool, Error> {
        for group in order.texts.iter().filter(|_| order.reads_rows) {
            if *group == 30 {
                return Ok(false);
            }
            let runs = [Run::new(*group, 0..1, true)];
            let findings =
                survey::answer(self.mode, &order.probe, &runs, &mut OneGroup(self.groups[*group].clone()))?;
            assert!(take(&[&findings]).is_continue());
        }
        Ok(order.reads_rows)
    }

    /// As two threads would that take turns.
    fn read_groups(&self, groups: &[usize], read: GroupReader<'_>) -> Result<(), Error> {
        let share =
            |first| groups.iter().skip(first).step_by(2).map(|group| (*group, self.groups[*group].clone()));
        read(&mut share(1)).and_then(|()| read(&mut share(0)))
    }
}

fn pick<'a>(rng: &mut Rng, choices: &[&'a str]) -> &'a str {
    choices[rng.below(choices.len() as u64) as usize]
}

fn text(rng: &mut Rng, stars: &str) -> String {
    let words = [
        "the",
        "the",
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
        "the",
        "zqxjkvwq",
    ];
    let words: Vec<&str> = (0..=rng.below(9)).map(|_| pick(rng, &words)).collect();
    words.join(" ") + if stars == "1" && rng.below(2) == 0 { " late late" } else { "" }
}

fn table(rng: &mut Rng, number: u8, groups: &mut Vec<Bytes>) -> (SourceTable, Vec<String>) {
    let mut table =
        Table::new(DocumentId::from_bytes([number; 10]), pick(rng, &["b.csv", "d.csv"]).to_owned());
    let mut builder = Builder::new(str::to_owned);
    builder.group_bytes = 1 + rng.below(300) as usize;
    let columns = ["date", "stars"].map(|header| builder.column(header));
    let named = [0, 1, 10][rng.below(3) as usize];

    let mut contents = Vec::new();
    let mut full = Vec::new();
    for row in 0..=rng.below(60) as u32 {
        let cells = [
            pick(rng, &["2021-01-05", "2021-01-31", "2021-04-01", "1921-04-01", "soon", ""]),
            pick(rng, &["1", "2", "2.0", ""]),
        ];
        let name = format!("{}{}", pick(rng, &["a", "C", "é"]), rng.below(20));
        contents.push(text(rng, cells[1]));
        let cells = columns
            .into_iter()
            .zip(cells)
            .filter(|(_, cell)| !cell.is_empty())
            .map(|(column, written)| Cell { column, written });
        full.extend(builder.push(
            contents[row as usize].as_bytes(),
            row + 2,
            (rng.below(10) < named).then_some(&*name),
            cells,
        ));
    }
    for group in full.into_iter().chain(builder.finish()) {
        table.push(GroupRecord::default(), group.columns.into());
        groups.push(group.texts.into());
    }

    for row in table.rows().collect::<Vec<_>>() {
        match rng.below(12) {
            0 => table.retire(row, Some(Retired::Deleted)),
            1 => table.set_typed(row, "Stars", pick(rng, &["3", ""])),
            _ => {}
        }
    }
    (SourceTable { table, text_columns: Vec::new(), added_at: Time::ZERO, path: None }, contents)
}

/// The same texts: in groups, and one by one.
fn corpora(rng: &mut Rng, mode: Mode) -> [Memory; 2] {
    let mut groups = Vec::new();
    let (tables, contents): (Vec<_>, Vec<_>) =
        (1..=1 + rng.below(3) as u8).map(|number| table(rng, number, &mut groups)).unzip();
    let list = Arc::new(RowList::new(tables));

    let mut others = Vec::new();
    for number in 0..rng.below(4) as u8 {
        let name = pick(rng, &["a.txt", "b.csv, row 9", "c.txt", "z.txt"]).to_owned();
        let fields = Arc::new([("stars".to_owned(), "1".to_owned())].into());
        others.push((
            Text { id: DocumentId::from_bytes([100 + number; 10]).to_string(), name, fields, content: None },
            text(rng, "1"),
        ));
    }
    let by_name = |(text, _): &(Text, String)| (name_key(&text.name), text.id.parse::<DocumentId>().ok());
    others.sort_by_key(by_name);

    let selected: Vec<bool> =
        list.standings().iter().map(|it| *it == Standing::Current && rng.below(5) > 0).collect();
    let rows = (0..).zip(contents.concat()).filter(|(slot, _)| selected[*slot as usize]);
    let mut singles: Vec<_> =
        rows.map(|(slot, content)| (list.text(slot), content)).chain(others.clone()).collect();
    singles.sort_by_key(by_name);

    let names: Vec<_> = others.iter().map(|(text, _)| (text.name.as_str(), text.id.parse().ok())).collect();
    let rows = Some(Rows::new(list, &selected, &names)).filter(|rows| !rows.is_empty());
    let has_holders = rng.below(2) == 0;
    [(others, rows), (singles, None)].map(|(texts, rows)| {
        let (texts, contents) = texts.into_iter().unzip();
        Memory { mode, texts, contents, rows, groups: groups.clone(), has_holders }
    })
}

/// All pages, without their cursors.
fn answer<Q: Question>(corpus: &Memory, parameters: &Value) -> Result<Vec<Value>, Error> {
    let common = Common { mode: Some(corpus.mode), ..serde_json::from_value(parameters.clone()).unwrap() };
    let analysis: Analysis = serde_json::from_value(parameters.clone()).unwrap();
    let question: Q = serde_json::from_value(parameters.clone()).unwrap();
    let mut ask = Ask::new(question, common, analysis, |_| Ok(""))?;
    ask.limit = parameters["limit"].as_u64();

    let mut pages = Vec::new();
    loop {
        let page = ask.answer_in_pages(corpus, |mut first, more| {
            more.for_each(|page| first.append(page));
            first
        })?;
        ask.cursor = page.next_page().map(|(_, cursor)| cursor.to_owned());
        pages.push(serde_json::to_value(&page).unwrap());
        pages.last_mut().unwrap()["cursor"].take();
        if ask.cursor.is_none() {
            return Ok(pages);
        }
    }
}

#[test]
fn row_groups_answer_as_single_texts_do() {
    use crate::{
        collocates, concordance, dispersion, distinctive, frequencies, mentions, trend, variety, word_list,
    };
    let mut answered = 0;
    for seed in 0..120 {
        let rng = &mut Rng::from_u64(seed);
        let mode = pick(rng, &["words", "words", "unicode", "whitespace", "words,case"]).parse().unwrap();
        let [grouped, single] = &corpora(rng, mode);
        let phrase = pick(rng, &["sea", "the sea", "ship*", "harbour", "sea NEAR/2 storm", "* storm"]);
        let words = [phrase, pick(rng, &["late", "a,b,sea,storm,the,море,bour,ship,sea"])].join(",");
        let mut parameters = json!({
            "phrase": phrase,
            "word": phrase,
            "words": words,
            "sort": pick(rng, &["text", "left", "right"]),
            "min": 1,
            "by": Some(pick(rng, &["stars", "date:month", "date", ""])).filter(|by| !by.is_empty()),
            "group": (rng.below(3) == 0).then_some("stars"),
            "forms": (rng.below(4) == 0).then_some("english"),
            "sample": (rng.below(4) == 0).then_some(5),
            "limit": (rng.below(3) > 0).then_some(7),
        });

        let mut compare = |answer: fn(&Memory, &Value) -> Result<Vec<Value>, Error>, parameters: &Value| {
            let expected = answer(single, parameters);
            assert_eq!(answer(grouped, parameters), expected, "seed {seed}: {parameters}");
            answered += usize::from(expected.is_ok());
        };
        compare(answer::<word_list::WordList>, &parameters);
        compare(answer::<concordance::Find>, &parameters);
        compare(answer::<frequencies::Frequencies>, &parameters);
        compare(answer::<trend::Trend>, &parameters);
        compare(answer::<mentions::Mentions>, &parameters);
        compare(answer::<dispersion::Dispersion>, &parameters);
        compare(answer::<distinctive::Distinctive>, &parameters);
        compare(answer::<variety::Variety>, &parameters);
        parameters["sort"] = json!("g2");
        compare(answer::<collocates::Collocates>, &parameters);
    }
    assert!(answered > 900, "{answered}");
}

#[test]
fn a_condition_selects_the_same_rows_as_single_texts() {
    for seed in 0..50 {
        let list = &corpora(&mut Rng::from_u64(seed), Mode::Words)[0]
            .rows
            .as_ref()
            .map(|rows| rows.list.clone())
            .unwrap_or_default();
        let slots: Vec<Slot> = list.order().to_vec();
        let fields: Vec<_> = slots.iter().map(|slot| list.text(*slot).fields).collect();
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
            let met = tested.map(|_| slots.iter().map(|slot| rows[*slot as usize]).collect::<Vec<_>>());
            assert_eq!(met, condition.test(&fields, &fields), "seed {seed}: {written}");
        }
    }
}
