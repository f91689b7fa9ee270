// The IO of the Wasm client, which decides where a request goes and whether it is repeated.

/** Longer timers would fire at once. */
const TIMER_MILLISECONDS_MAX = 2 ** 31 - 1;

/** Node's codes for failures that prove that nothing was sent. Browsers do not tell. */
const UNSENT = /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT|SIGNATURE/;

const running = new Set();

/** After a trap, nothing may call back into the Wasm instance that has started these. */
export function abandonAll() {
  for (const operation of running) operation.abandon();
}

/** One request, timer or wait. Closing it settles its promises, so that Wasm can free their callbacks. */
export class Operation {
  #controller = new AbortController();
  #reader;
  #isAbandoned = false;

  constructor() {
    running.add(this);
  }

  send(method, url, headers, body) {
    const request = { method, headers: JSON.parse(headers), signal: this.#controller.signal };
    const head = fetch(url, method === "GET" ? request : { ...request, body }).then((response) => {
      // Safari cannot iterate over a stream.
      this.#reader = response.body?.getReader();
      return JSON.stringify([response.status, [...response.headers]]);
    });
    return this.#forWasm(head);
  }

  read() {
    return this.#forWasm(Promise.resolve(this.#reader?.read()).then((next) => next?.value));
  }

  sleep(milliseconds) {
    return this.#wait((end) => {
      const timer = milliseconds <= TIMER_MILLISECONDS_MAX ? setTimeout(end, milliseconds) : undefined;
      return () => clearTimeout(timer);
    });
  }

  until(signal) {
    return this.#wait((end) => {
      if (signal?.aborted) end();
      signal?.addEventListener("abort", end);
      return () => signal?.removeEventListener("abort", end);
    });
  }

  close() {
    running.delete(this);
    this.#controller.abort();
  }

  abandon() {
    this.#isAbandoned = true;
    this.close();
  }

  /** `begin` gets a function that ends the wait, and returns one that cleans up. */
  #wait(begin) {
    const waiting = new Promise((resolve) => {
      const cleanUp = begin(() => resolve());
      this.#controller.signal.addEventListener("abort", () => resolve(cleanUp()));
    });
    return this.#forWasm(waiting);
  }

  #forWasm(promise) {
    return new Promise((resolve, reject) =>
      promise.then(
        (value) => this.#isAbandoned || resolve(value),
        ({ cause, message }) => {
          const kind = UNSENT.test(cause?.code) ? "unsent" : "lost";
          if (!this.#isAbandoned) reject({ kind, reason: String(cause?.message || cause?.code || message) });
        },
      ),
    );
  }
}

/** A smaller step of the date is a correction of the clock. */
const SUSPENSION_MIN_MS = 2000;

/**
 * A monotonic clock in milliseconds. `performance.now()` alone stands still while the machine sleeps and locks expire.
 * @returns {() => number}
 */
function clockWithSleep() {
  let origin = Date.now() - performance.now();
  let slept = 0;
  return () => {
    const awake = performance.now();
    const step = Date.now() - awake - origin;
    origin += step;
    if (step >= SUSPENSION_MIN_MS) slept += step;
    return awake + slept;
  };
}

export function host({ authority, has_token }) {
  const hints = ["check the link, and that the relay is running"];
  if (authority) hints.push("Trust its certificate first: in Node, name its /wordraft.pem in NODE_EXTRA_CA_CERTS");
  else if (globalThis.location && !has_token) hints.push("Pages of other sites need a room with a secret");
  return {
    begin: () => new Operation(),
    now: clockWithSleep(),
    random: () => crypto.getRandomValues(new Uint8Array(16)),
    hint: hints.join(". "),
  };
}
