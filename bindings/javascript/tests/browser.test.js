import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname } from "node:path";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { folder, start, startRelay } from "./fixtures.js";

const TYPES = { ".js": "text/javascript", ".wasm": "application/wasm" };
const FLAGS = "headless disable-gpu disable-quic no-first-run disable-background-networking disable-component-update";

/** Runs in the page. */
async function use(link) {
  const wordraft = await import("/lib/index.js");
  const file = new File(["<html><p>The sea, the open sea.<style>p {}</style>"], "log.html");
  const cluster = await wordraft.connect(link);
  await cluster.add(file);
  const version = await cluster.put("key", "value");
  return {
    local: await wordraft.count(file, { limit: 1 }),
    stored: await cluster.count({ limit: 1 }),
    hasVersion: (await cluster.get("key")).version === version,
    event: (await cluster.events().next()).value.name,
  };
}

test("a page counts a file, and uses a cluster at another origin", { timeout: 120_000 }, async (t) => {
  const { link } = await startRelay(t);
  const page = `<script>(${use})(${JSON.stringify(link)}).catch(String)
    .then((result) => fetch("/", { method: "POST", body: JSON.stringify(result) }))</script>`;
  const server = createServer(async (request, response) => {
    const path = `node_modules/wordraft${new URL(request.url, "http://localhost").pathname}`;
    if (request.method === "POST") server.emit("result", await json(request));
    const type = existsSync(path) && TYPES[extname(path)];
    response.setHeader("Content-Type", type || "text/html").end(type ? readFileSync(path) : page);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  const flags = [...FLAGS.split(" "), `user-data-dir=${folder()}`, "remote-debugging-port=0"];
  if (process.getuid?.() === 0) flags.push("no-sandbox");
  start(t, process.env.CHROMIUM, [...flags.map((flag) => `--${flag}`), `http://127.0.0.1:${server.address().port}`]);
  const words = [{ word: "sea", count: 2 }];
  assert.deepEqual((await once(server, "result"))[0], {
    local: words,
    stored: words,
    hasVersion: true,
    event: "cluster",
  });
});
