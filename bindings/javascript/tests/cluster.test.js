import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import * as wordraft from "wordraft";
import { letters, SECRET, startRelay } from "./fixtures.js";

const folder = letters();
const options = { timeout: 120_000 };

test("answers equal those for the files", options, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  const fields = "author year";
  assert.equal((await cluster.add(folder, { fields })).length, 30);
  for (const [name, words, own] of [
    ["count", [], { stopWords: "english" }],
    ["ngrams", [2], { min: 2 }],
    ["find", ["open sea"], { sort: "left" }],
    ["frequencies", [["sea", "ros*"]], { by: "year" }],
  ]) {
    const expected = await { ...wordraft }[name](folder, ...words, { ...own, fields });
    assert.ok(expected.length > 0);
    // A cluster names a text after the unpacked file.
    for (const row of expected.filter((row) => row.name)) row.name = row.name.replace(".gz", "");
    assert.deepEqual(await cluster[name](...words, own), expected, name);
  }
  const keywords = (await cluster.where("author=Ash").compare(cluster)).map((row) => row.word);
  assert.deepEqual(
    keywords,
    (await wordraft.compare(`${folder}/Ash*`, `${folder}/Birch*`)).map((row) => row.word),
  );
});

test("removing a text deletes its results unless they are kept", options, async (t) => {
  const { link } = await startRelay(t);
  const cluster = await wordraft.connect(link);
  for (const keepResults of [true, false]) {
    const [{ id }] = await cluster.add({ name: "log", text: "sea sea" });
    await cluster.count();
    await cluster.remove(id, { keepResults });
  }
  const env = { WORDRAFT_RELAY: `${link.split("#")[0]}#${SECRET}` };
  const { jobs } = JSON.parse(execFileSync(process.env.WORDRAFT, ["jobs", "ls", "--json"], { env }));
  assert.deepEqual(jobs.map((job) => Boolean(job.deleted)).sort(), [false, true]);
});

test("an edited text is refused, unless it replaces the stored one", options, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  await cluster.add({ name: "log", text: "sea" });
  await assert.rejects(cluster.add({ name: "log", text: "open sea" }), { code: "may_be_version" });
  await cluster.add({ name: "log", text: "open sea" }, { replace: true });
  assert.equal(await cluster.read({ onWarning() {} }), "open sea");
});

test("a renamed text keeps its id", options, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  const [{ id }] = await cluster.add({ name: "log", text: "sea sea" });
  await cluster.rename(id, "Bitácora");
  const [text] = await cluster.documents();
  assert.deepEqual([text.id, text.name], [id, "Bitácora"]);
  await assert.rejects(cluster.rename(id, ""), { code: "bad_request" });
});

test("keys can be set on a condition, listed and deleted", options, async (t) => {
  const { link } = await startRelay(t);
  await assert.rejects(wordraft.connect(link.replace(SECRET, "another-long-secret")), { code: "wrong_secret" });
  const cluster = await wordraft.connect(link);
  const [key, value] = ["a/b c?", Uint8Array.of(255)];
  const version = await cluster.put(key, value, { ifVersion: 0 });
  assert.deepEqual(await cluster.get(key), { value, version });
  await assert.rejects(cluster.put(key, "other", { ifVersion: 0 }), { code: "conflict" });
  await assert.rejects(cluster.put(key, "other", { if_version: 0 }), /if_version/);
  assert.equal((await cluster.keys("a/").next()).value, key);
  await cluster.delete(key);
  assert.equal(await cluster.get(key), undefined);
});

test("a watch resumes after a restart", options, async (t) => {
  const relay = await startRelay(t);
  const cluster = await wordraft.connect(relay.link);
  const seen = [];
  for await (const { name, data } of cluster.watch("job/")) {
    if (name === "watching" && seen.length === 0) await cluster.put("job/1", "first");
    if (name !== "put") continue;
    if (seen.push(data.key) === 2) break;
    await relay.stop();
    await startRelay(t, relay);
    await cluster.put("job/2", "second");
  }
  assert.deepEqual(seen, ["job/1", "job/2"]);
});

test("events report new texts until they are aborted", options, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  const controller = new AbortController();
  const names = [];
  for await (const { name, data } of cluster.events(controller)) {
    if (name === "cluster" && names.length === 0) names.push((await cluster.add({ name: "log", text: "sea" }))[0].name);
    if (name !== "document") continue;
    names.push(data.name);
    controller.abort();
  }
  assert.deepEqual(names, ["log", "log"]);
});

test("a lock excludes others, has growing tokens, and aborts its work if it is lost", options, async (t) => {
  const cluster = await wordraft.connect((await startRelay(t)).link);
  const first = await cluster.lock("job", async ({ token }) => {
    await assert.rejects(cluster.lock("job", { timeout: 0.2 }, assert.fail), { code: "timeout" });
    await assert.rejects(cluster.lock("job", { signal: AbortSignal.timeout(200) }, assert.fail), {
      name: "TimeoutError",
    });
    return token;
  });
  assert.equal(await cluster.get("job"), undefined);
  const overwritten = async ({ token, signal }) => {
    assert.ok(token > first);
    await Promise.all([once(signal, "abort"), cluster.put("job", "taken")]);
  };
  await assert.rejects(cluster.lock("job", { ttl: 6 }, overwritten), { code: "conflict" });
});

test("a silent relay times out", options, async (t) => {
  const silent = createServer(() => {}).listen(0, "127.0.0.1");
  t.after(() => silent.close().closeAllConnections());
  await once(silent, "listening");
  const link = `http://127.0.0.1:${silent.address().port}`;
  await assert.rejects(wordraft.connect(link, { timeout: 0.2 }), { code: "unreachable", message: /in time/ });
});

test("the README's examples run", options, async (t) => {
  const { link } = await startRelay(t);
  const examples = [...readFileSync("node_modules/wordraft/README.md", "utf8").matchAll(/```js\n(.*?)```/gs)];
  const input =
    `${examples.map((match) => match[1]).join("")}process.stdout.write(keywords.at(-1).side + trend.length);`
      .replace("http://127.0.0.1:3000/r/lobby", link)
      .replaceAll('"letters', `"${folder}`);
  assert.equal(execFileSync(process.execPath, ["--input-type=module"], { input, encoding: "utf8" }), "b15");
});
