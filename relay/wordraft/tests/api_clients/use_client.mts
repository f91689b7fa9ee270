// Uses the types that openapi-typescript generates, with openapi-fetch, against the relay in WORDRAFT_ORIGIN.

import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { operations, paths } from "./wordraft.js";

const client = createClient<paths>({ baseUrl: process.env.WORDRAFT_ORIGIN });
const room = "lobby";

/** Sends a body as it is, instead of as JSON. */
const raw = (body: string) => ({
  body,
  bodySerializer: () => body,
  headers: { "Content-Type": "application/octet-stream" },
});

type Streaming = "watch_keys" | "follow_job" | "follow_cluster";
type EventOf<Name extends Streaming> = Exclude<operations[Name]["responses"][200]["content"]["text/event-stream"], string>;

async function* events<Name extends Streaming>(stream: ReadableStream | null | undefined): AsyncGenerator<EventOf<Name>> {
  assert(stream);
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  let pending = "";
  try {
    for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
      const blocks = (pending + piece.value).split("\n\n");
      pending = blocks.pop() ?? "";
      for (const block of blocks) {
        const [event, data] = [/^event: (.*)$/m, /^data: (.*)$/m].map((field) => field.exec(block)?.[1]);
        if (event && data) yield { event, data: JSON.parse(data) } as EventOf<Name>;
      }
    }
  } finally {
    await reader.cancel();
  }
}

async function texts() {
  const cluster = await client.GET("/api/v1/rooms/{room}/cluster/events", { params: { path: { room } }, parseAs: "stream" });
  const added = await client.POST("/api/v1/rooms/{room}/documents", {
    params: { path: { room }, query: { name: "sample.txt" } },
    ...raw("one two two"),
  });
  assert(added.data);
  assert.equal(added.data.bytes, 11);

  const list = await client.GET("/api/v1/rooms/{room}/words", { params: { path: { room } } });
  assert.deepEqual(list.data?.words.map(({ word, count }) => `${word} ${count}`), ["two 2", "one 1"]);

  let name: string | undefined;
  for await (const { event, data } of events<"follow_cluster">(cluster.data)) {
    if (event === "happened" && typeof data.what === "object" && "document_added" in data.what) {
      name = data.what.document_added.name;
      break;
    }
  }
  assert.equal(name, "sample.txt");
}

async function keys() {
  const params = { path: { room, key: "a/ü b" } };
  const watch = await client.GET("/api/v1/rooms/{room}/keys/events", {
    params: { path: { room }, query: { prefix: "a/", values: true } },
    parseAs: "stream",
  });
  const put = await client.PUT("/api/v1/rooms/{room}/kv/{key}", { params, ...raw("red") });
  assert.equal(put.data?.version, 1);
  assert.equal((await client.GET("/api/v1/rooms/{room}/kv/{key}", { params, parseAs: "text" })).data, "red");
  await client.DELETE("/api/v1/rooms/{room}/kv/{key}", { params });

  const seen: string[] = [];
  for await (const { event, data } of events<"watch_keys">(watch.data)) {
    if (event === "watching") {
      // @ts-expect-error: only changes have a key.
      assert.equal(data.key, undefined);
    }
    seen.push(event === "put" ? `put ${data.key}=${data.value}` : `${event} ${data.version}`);
    if (event === "delete") break;
  }
  assert.deepEqual(seen, ["watching 0", "put a/ü b=red", "delete 2"]);
}

async function errors() {
  const { error, response } = await client.GET("/api/v1/rooms/{room}/kv/{key}", { params: { path: { room, key: "missing" } } });
  assert.deepEqual([response.status, error?.error.code], [404, "not_found"]);
}

await texts();
await keys();
await errors();
