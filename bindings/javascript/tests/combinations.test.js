// Selections, phrases and groups give what plain JavaScript computes, on files and on a cluster.

import assert from "node:assert/strict";
import { test } from "node:test";
import * as wordraft from "wordraft";
import { startRelay } from "./fixtures.js";

const WORDS = ["ferry", "late", "calm", "sea", "crew", "cold", "tea"];
const reading = { column: "text", rows: true };

const reviews = Array.from({ length: 60 }, (_, row) => ({
  name: `review ${String(row).padStart(2, "0")}`,
  text: Array.from({ length: 2 + (row % 4) }, (_, at) => WORDS[(row + at * (row % 5)) % WORDS.length]).join(" "),
  stars: String(row % 3),
}));
const file = new File([["name,text,stars", ...reviews.map(Object.values)].join("\n")], "reviews.csv");

const having = (...searches) => reviews.filter(({ text }) => searches.some((it) => ` ${text} `.includes(` ${it} `)));
const cells = (table, ...columns) => table.map((row) => columns.map((column) => row[column]));

/** Pairs of a phrase and its count, most frequent first. */
function phrases(texts, length = 1) {
  const all = texts
    .map(({ text }) => text.split(" "))
    .flatMap((words) => words.slice(length - 1).map((_, at) => words.slice(at, at + length).join(" ")));
  const counts = [...Map.groupBy(all.toSorted(), (phrase) => phrase)].map(([phrase, uses]) => [phrase, uses.length]);
  return counts.toSorted((a, b) => b[1] - a[1]);
}

/** `ask` takes a function of the package, its options, and the arguments before those. */
async function checkOptions(t, ask) {
  await t.test("mentioning selects texts", async () => {
    const expected = phrases(having("calm sea", "tea"));
    for (const mentioning of ["calm sea, te?", new Set(["calm sea", "te?"])]) {
      assert.deepEqual(cells(await ask(wordraft.count, { mentioning }), "word", "count"), expected);
    }
    await assert.rejects(ask(wordraft.words, { mentioning: "walrus" }), /none of these texts mentions/);
    await assert.rejects(ask(wordraft.words, { mentioning: "" }), /mentioning/);
  });

  await t.test("whole texts come with their fields", async () => {
    // The column that names the rows is also a field.
    const exported = (texts) => texts.map((text) => ({ ...text, name_: text.name }));
    assert.deepEqual(await ask(wordraft.texts), exported(reviews));
    const selected = exported(having("tea")).filter(({ stars }) => stars === "1");
    const first = await ask(wordraft.texts, { documents: "stars=1", mentioning: "tea", limit: 2 });
    assert.deepEqual([first, first.summary], [selected.slice(0, 2), { total: selected.length }]);
  });

  await t.test("length makes lists of phrases", async () => {
    assert.deepEqual(cells(await ask(wordraft.words, { length: 2 }), "word", "count"), phrases(reviews, 2));
    await assert.rejects(ask(wordraft.count, { length: 2 }), /use ngrams/);
  });

  await t.test("a search divides a comparison", async () => {
    const others = reviews.filter((review) => !having("tea").includes(review));
    const [a, b] = [having("tea"), others].map((texts) => new Map(phrases(texts, 2)));
    const found = await ask(wordraft.compare, { mentioning: "tea", length: 2 }, null);
    assert.ok(found.length > 0);
    assert.deepEqual(
      cells(found, "count_a", "count_b"),
      found.map(({ word }) => [a.get(word) ?? 0, b.get(word) ?? 0]),
    );
  });

  await t.test("each group has its own list, to which the limit applies", async () => {
    const groups = [...Map.groupBy(reviews, ({ stars }) => stars)];
    const top = groups.flatMap(([group, texts]) =>
      phrases(texts, 2)
        .slice(0, 3)
        .map(([word, count]) => ({ group, word, count })),
    );
    assert.deepEqual(await ask(wordraft.words, { by: "stars", length: 2, limit: 3 }), top);

    const matrix = reviews.flatMap((review) => phrases([review]).map((entry) => [review.name, ...entry]));
    assert.deepEqual(cells(await ask(wordraft.words, { byText: true }), "group", "word", "count"), matrix);
  });

  await t.test("a table stands for its rows, unless each is asked for", async () => {
    assert.deepEqual(cells(await ask(wordraft.variety), "name"), [["reviews.csv"]]);
    const totals = reviews.map(({ name, text }) => [name, text.split(" ").length]);
    assert.deepEqual(cells(await ask(wordraft.variety, { byText: true }), "name", "total"), totals);
  });

  await t.test("any finds each entry of a list", async () => {
    const counts = new Map(phrases(reviews));
    assert.equal((await ask(wordraft.find, { any: true }, "tea, crew")).length, counts.get("tea") + counts.get("crew"));
  });
}

test("the options combine on files", (t) =>
  checkOptions(t, (question, options, ...first) => question(file, ...first, { ...options, ...reading })));

test("the options combine on a cluster, which lists a table as one entry", { timeout: 120_000 }, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  for (const list of [await cluster.add(file, reading), await cluster.documents()]) {
    assert.deepEqual(cells(list, "name", "rows"), [["reviews.csv", reviews.length]]);
  }
  await checkOptions(t, (question, options, ...first) => question(cluster, ...first, options));
});
