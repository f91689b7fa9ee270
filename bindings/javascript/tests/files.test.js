import assert from "node:assert/strict";
import { test } from "node:test";
import * as wordraft from "wordraft";
import { command, letters } from "./fixtures.js";

const folder = letters();
const picked = (rows, columns) => rows.map((row) => Object.fromEntries(columns.map((name) => [name, row[name]])));

/** Wasm and native code may round a logarithm differently in its last bit. */
const rounded = (rows) =>
  JSON.parse(JSON.stringify(rows, (_, value) => (typeof value === "number" ? Number(value.toPrecision(12)) : value)));

test("figures equal those of the command line", async () => {
  for (const [table, key, ...words] of [
    [await wordraft.count(folder), "top", "count", "--top=1000"],
    [await wordraft.words(folder), "words", "words", "--limit=1000"],
    [await wordraft.find(folder, "the * sea", { limit: 50 }), "lines", "find", "the * sea"],
    [await wordraft.collocates(folder, "sea"), "collocates", "collocates", "sea"],
    [await wordraft.dispersion(folder, "sea"), "texts", "dispersion", "sea"],
    [await wordraft.variety(folder, { window: 5 }), "texts", "variety", "--window=5"],
  ]) {
    assert.ok(table.length > 0);
    assert.deepEqual(rounded(table), rounded(picked(command(...words, folder)[key], table.columns)), words[0]);
  }
});

test("a preview names the column with the text", async () => {
  const survey = new File(["rating,answer\n1,late again\n5,a calm crossing\n"], "survey.csv");
  const columns = await wordraft.preview(survey, { records: 1 });
  assert.deepEqual(picked(columns, ["column", "is_text"]), [
    { column: "rating", is_text: false },
    { column: "answer", is_text: true },
  ]);
  assert.deepEqual(columns.summary.files[0].texts[0].tables[0].rows, [["1", "late again"]]);
});

test("every kind of source gives the same words", async () => {
  const text = "Sea, señor, sea.";
  const bytes = new TextEncoder().encode(text);
  const sources = [{ text }, bytes, { bytes: bytes.buffer }, new File([text], "log.txt"), new Set([new Blob([text])])];
  for (const source of sources) {
    const counted = await wordraft.count(source);
    assert.deepEqual(counted.map(Object.values), [
      ["sea", 2],
      ["señor", 1],
    ]);
    assert.equal(counted.summary.total, 3);
  }
});

test("an unreadable file is a warning, unless it is the only one", async () => {
  const photo = { name: "photo.png", bytes: Buffer.from("89504e470d0a1a0a0000000d49484452", "hex") };
  const warnings = [];
  const counted = await wordraft.count([photo, { text: "sea" }], { onWarning: (message) => warnings.push(message) });
  assert.equal(counted.summary.total, 1);
  assert.match(warnings.join(), /photo\.png/);
  await assert.rejects(wordraft.count(photo), { name: "WordraftError", code: "unreadable_file" });
});

test("errors say what to do", async () => {
  await assert.rejects(wordraft.count("The open sea."), { code: "not_found", hint: /\{ text/ });
  await assert.rejects(wordraft.count({ text: "sea" }, { limt: 1 }), /limt/);
  await assert.rejects(wordraft.count({ text: "sea" }, { stopWords: "klingon" }), /english/);
  await assert.rejects(wordraft.count(""), /path is empty/);
  await assert.rejects(wordraft.count(7), TypeError);
});

test("word forms, parts and a reference list", async () => {
  const log = { text: "Day 1\n".concat("go went ".repeat(9), "\nDay 2\n", "the sea ".repeat(9)) };
  const { summary } = await wordraft.trend(log, "go", { headings: "^Day", lemmas: { text: "go -> went" } });
  assert.equal(summary.headline, "“go” is most frequent in Day 1");
  assert.deepEqual(summary.forms.go[1], { word: "went", count: 9 });
  assert.equal((await wordraft.parts(log, { parts: 3 })).length, 3);
  const [first] = await wordraft.compare(log, null, { referenceList: { text: "the 90\ngo 80\nwent 70" } });
  assert.equal(first.word, "sea");
});
