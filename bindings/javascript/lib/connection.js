// The Wasm client of a link, with its event streams and locks.

import { host, Operation } from "./io.js";
import { traps, withWasm } from "./wasm.js";

export class Connection {
  #link;
  #timeout;
  #client;
  #traps;

  constructor(link, timeout) {
    this.#link = link;
    this.#timeout = timeout;
  }

  /** A trap in any call ends the module's instance, and the client with it. */
  client(wasm) {
    if (this.#traps !== traps) {
      this.#client = new wasm.Client(this.#link, host(JSON.parse(wasm.address(this.#link))), this.#timeout);
      this.#traps = traps;
    }
    return this.#client;
  }

  /** Returns the body, and a key's version if the response has one. */
  async fetch(path, { method = "GET", headers = {}, body = "" } = {}) {
    const request = JSON.stringify({ method, path, headers });
    // A copy, since the caller may reuse its buffer at once.
    const bytes = typeof body === "string" ? new TextEncoder().encode(body) : new Uint8Array(body);
    const [version, value] = await withWasm((wasm) => this.client(wasm).fetch(request, bytes));
    return { value, version };
  }

  async json(path, request) {
    return JSON.parse(new TextDecoder().decode((await this.fetch(path, request)).value));
  }

  /** Yields `{name, data}`, and continues in a new instance after a trap. */
  async *events(path, signal) {
    for (let lastId = ""; !signal?.aborted; ) {
      const events = await withWasm((wasm) => this.client(wasm).events(path, lastId));
      const before = traps;
      try {
        while (traps === before) {
          const event = await cancellable(signal, (cancel) => events.next(cancel));
          if (event === undefined) return;
          lastId = event[2];
          yield { name: event[0], data: JSON.parse(event[1]) };
        }
      } catch (error) {
        if (traps === before) throw error;
      } finally {
        if (traps === before) events.free();
      }
    }
  }

  async lock(name, { ttl, timeout, signal }, work) {
    const holder = `JavaScript, ${globalThis.location?.host ?? `process ${globalThis.process?.pid}`}`;
    const lease = await withWasm((wasm) => this.client(wasm).lease(name, holder, ttl));
    const [done, lost, before] = [new AbortController(), new AbortController(), traps];
    let keeping;
    try {
      const token = await cancellable(signal, (cancel) => lease.acquire(timeout, cancel));
      signal?.throwIfAborted();
      keeping = cancellable(done.signal, (cancel) => lease.keep(cancel)).catch((error) => lost.abort(error));
      const result = await work({ token, signal: lost.signal });
      lost.signal.throwIfAborted();
      await withWasm(() => lease.check());
      return result;
    } catch (error) {
      throw lost.signal.aborted ? lost.signal.reason : error;
    } finally {
      done.abort();
      await keeping;
      if (traps === before) await withWasm(() => lease.release());
    }
  }
}

/** Calls a method of the module with a promise that settles when the signal aborts. */
async function cancellable(signal, use) {
  const operation = new Operation();
  try {
    return await withWasm(() => use(operation.until(signal)));
  } finally {
    operation.close();
  }
}
