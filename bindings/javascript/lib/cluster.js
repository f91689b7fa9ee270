// A room of a cluster: its texts, its keys and its events. index.d.ts describes the methods.

import { Connection } from "./connection.js";
import { disk, inputs } from "./disk.js";
import * as all from "./questions.js";
import { table } from "./wasm.js";

const { run, STORED, ...questions } = all;

export async function connect(link, options) {
  const cluster = new Cluster(new Connection(String(link), options?.timeout));
  await cluster.status();
  return cluster;
}

function keyPath(key) {
  if (key === "." || key === "..") throw new TypeError(`the key "${key}" cannot be part of a URL; choose another`);
  return `kv/${encodeURIComponent(key)}`;
}

/** A misspelt condition must not become an unconditional write. */
function refuseUnknown(options) {
  for (const name of Object.keys(options)) throw new TypeError(`there is no option "${name}"; check its spelling`);
}

class Cluster {
  #connection;
  #selection;

  constructor(connection, selection = null) {
    this.#connection = connection;
    this.#selection = selection;
  }

  get [STORED]() {
    return { connection: this.#connection, selection: this.#selection };
  }

  where(selection) {
    if (this.#selection !== null) throw new TypeError("these texts are already selected; join the conditions with &");
    return new Cluster(this.#connection, String(selection));
  }

  async add(source, options = {}) {
    const files = await disk();
    const sources = await inputs(source, files);
    const unnamed = sources.filter((input) => input.isUnnamed).map((input) => input.name);
    const add = (wasm, encoded) => this.#connection.client(wasm).add(files, sources, encoded);
    return table({ ...options, unnamed }, add);
  }

  documents() {
    return run("documents", [this]);
  }

  async rename(document, name) {
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ name });
    await this.#connection.fetch(`documents/${encodeURIComponent(document)}`, { method: "PATCH", headers, body });
  }

  async restore(document) {
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ documents: [document] });
    await this.#connection.fetch("versions", { method: "PATCH", headers, body });
  }

  async remove(document, { keepResults = false, ...unknown } = {}) {
    refuseUnknown(unknown);
    const query = keepResults ? "?keep_results=true" : "";
    await this.#connection.fetch(`documents/${encodeURIComponent(document)}${query}`, { method: "DELETE" });
  }

  status() {
    return this.#connection.json("cluster");
  }

  async wordRules() {
    return (await this.#connection.json("word-rules")).mode;
  }

  async setWordRules(mode) {
    await this.#connection.fetch("word-rules", { method: "PUT", body: JSON.stringify({ mode }) });
  }

  async get(key) {
    try {
      return await this.#connection.fetch(keyPath(key));
    } catch (error) {
      if (error.code === "not_found") return undefined;
      throw error;
    }
  }

  async put(key, value, { ttl = null, ifVersion = null, ...unknown } = {}) {
    refuseUnknown(unknown);
    if (typeof value !== "string" && !(value instanceof Uint8Array)) {
      throw new TypeError("a value must be a string or a Uint8Array; convert objects with JSON.stringify");
    }
    const path = keyPath(key) + (ttl === null ? "" : `?ttl=${Math.round(ttl * 1000)}ms`);
    const condition = ifVersion === 0 ? { "If-None-Match": "*" } : { "If-Match": `"${ifVersion}"` };
    const headers = ifVersion === null ? {} : condition;
    return (await this.#connection.json(path, { method: "PUT", body: value, headers })).version;
  }

  async delete(key) {
    await this.#connection.fetch(keyPath(key), { method: "DELETE" });
  }

  async *keys(prefix = "") {
    const query = new URLSearchParams({ prefix, limit: 1000 });
    for (;;) {
      const { keys, cursor } = await this.#connection.json(`kv?${query}`);
      yield* keys.map((entry) => entry.key);
      if (cursor === null) return;
      query.set("cursor", cursor);
    }
  }

  watch(prefix = "", { after, signal, ...unknown } = {}) {
    refuseUnknown(unknown);
    const query = new URLSearchParams({ watch: true, consistency: "linearizable", prefix });
    if (after !== undefined) query.set("after", after);
    return this.#connection.events(`kv?${query}`, signal);
  }

  async lock(name, options, work) {
    if (typeof options === "function") return this.lock(name, {}, options);
    const { ttl = 20, timeout, signal, ...unknown } = options;
    refuseUnknown(unknown);
    keyPath(name);
    return this.#connection.lock(name, { ttl, timeout, signal }, work);
  }

  events({ signal } = {}) {
    return this.#connection.events("cluster/events", signal);
  }
}

for (const [name, question] of Object.entries(questions)) {
  Cluster.prototype[name] = function (...rest) {
    return question(this, ...rest);
  };
}
