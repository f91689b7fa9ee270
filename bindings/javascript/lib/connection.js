// HTTP requests to the relays of a link, and their server-sent events.

import { WordraftError, withWasm } from "./wasm.js";

const RECONNECT_MILLISECONDS = 1000;
const RECONNECTS_MAX = 30;
const TEMPORARY = ["unreachable", "no_quorum", "not_ready", "no_node"];

const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

export class Connection {
  #address;

  constructor(address) {
    this.#address = address;
  }

  /** What the Wasm module calls. */
  async send(method, path, body, contentType, delayMilliseconds) {
    if (delayMilliseconds > 0) await sleep(delayMilliseconds);
    const response = await this.#open(path, { method, body, headers: body && { "Content-Type": contentType } });
    return { status: response.status, body: await this.#body(response, method) };
  }

  /** Returns the headers and the body, or throws the relay's error. */
  async fetch(path, request = {}) {
    const response = await this.#checked(await this.#open(path, request));
    return { headers: response.headers, body: await this.#body(response, request.method) };
  }

  async json(path, request) {
    return JSON.parse(new TextDecoder().decode((await this.fetch(path, request)).body));
  }

  /** Yields `{name, data}`. After a lost connection it resumes behind the last event. */
  async *events(path, signal) {
    const headers = {};
    for (let failures = 0; !signal?.aborted; failures++) {
      try {
        const response = await this.#checked(await this.#open(path, { headers, signal }));
        for await (const { event, data, id } of serverSentEvents(response.body)) {
          failures = 0;
          if (id !== undefined) headers["Last-Event-ID"] = id;
          yield { name: event, data: JSON.parse(data) };
        }
      } catch (error) {
        if (!signal?.aborted && (!TEMPORARY.includes(error.code) || failures >= RECONNECTS_MAX)) throw error;
      }
      if (!signal?.aborted) await sleep(RECONNECT_MILLISECONDS);
    }
  }

  /** Returns the response, with any status. Only reads are repeated at the next relay. */
  async #open(path, { method = "GET", headers, ...request }) {
    const { origins, room, token } = this.#address;
    const authorization = token && { Authorization: `Bearer ${token}` };
    for (let attempts = method === "GET" ? origins.length : 1; ; attempts--) {
      const origin = origins[0];
      try {
        const url = `${origin}/api/v1/rooms/${room}/${path}`;
        return await fetch(url, { ...request, method, headers: { ...authorization, ...headers } });
      } catch (error) {
        if (request.signal?.aborted) throw error;
        const failure = this.#unreachable(origin, method, error);
        // Another request may have moved on already.
        if (origins[0] === origin) origins.push(origins.shift());
        if (attempts === 1) throw failure;
      }
    }
  }

  async #checked(response) {
    if (!response.ok) await throwError(response.status, await this.#body(response));
    return response;
  }

  async #body(response, method = "GET") {
    const chunks = [];
    const joined = async () => new Uint8Array(await new Blob(chunks).arrayBuffer());
    try {
      for await (const chunk of chunksOf(response.body)) chunks.push(chunk);
    } catch (error) {
      // A relay that fails after sending the status describes the error, then breaks off.
      const partial = await joined();
      if (/^\s*\{"error"/.test(new TextDecoder().decode(partial))) await throwError(response.status, partial);
      throw this.#unreachable(new URL(response.url).origin, method, error);
    }
    return joined();
  }

  #unreachable(origin, method, error) {
    const hints = ["check the link, and that the relay is running"];
    if (this.#address.authority) hints.push("Trust its certificate first: in Node with NODE_EXTRA_CA_CERTS");
    else if (globalThis.location && !this.#address.token) hints.push("Pages of other sites need a room with a secret");
    if (method !== "GET") hints.push("The change may or may not have been made");
    const message = `${origin} cannot be reached: ${error.cause?.message || error.message}`;
    return new WordraftError({ code: "unreachable", message, hint: hints.join(". ") });
  }
}

function throwError(status, body) {
  return withWasm((wasm) => {
    throw wasm.responseError(status, body);
  });
}

/** Safari cannot iterate over a stream. */
async function* chunksOf(stream) {
  if (!stream) return;
  const reader = stream.getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    reader.cancel().catch(() => {});
  }
}

/** Ends when the connection does. A relay sends each field on one line, and comments to keep the connection alive. */
async function* serverSentEvents(stream) {
  const decoder = new TextDecoder();
  let rest = "";
  try {
    for await (const chunk of chunksOf(stream)) {
      const events = (rest + decoder.decode(chunk, { stream: true })).split("\n\n");
      rest = events.pop();
      for (const event of events) {
        const fields = Object.fromEntries(event.split("\n").map((line) => line.split(/: (.*)/s, 2)));
        if (fields.data !== undefined) yield fields;
      }
    }
  } catch {
    // The caller connects again.
  }
}
