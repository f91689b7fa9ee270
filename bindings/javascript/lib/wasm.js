// Loads the Wasm module, and converts what crosses its boundary.

import instantiate, * as exported from "../wasm/wordraft.js";
import { nodeFs } from "./disk.js";
import { abandonAll } from "./io.js";

export class WordraftError extends Error {
  name = "WordraftError";

  constructor({ code, message, hint = "" }) {
    super(hint ? `${message}\n  ${hint}` : message);
    this.code = code;
    this.hint = hint;
  }
}

let loading;

export function init(module) {
  loading ??= load(module).catch((error) => {
    loading = undefined;
    throw error;
  });
  return loading;
}

async function load(module) {
  await instantiate({ module_or_path: module ?? (await packaged()) });
}

/** Only called if needed: in some bundles, `import.meta.url` is not a URL. */
async function packaged() {
  const url = new URL("../wasm/wordraft_bg.wasm", import.meta.url);
  return (url.protocol === "file:" && (await nodeFs())?.readFileSync(url)) || url;
}

/** How often the module's instance has been replaced. */
export let traps = 0;

/** The `reject` functions of the calls in progress, which would never end after a trap. */
const pending = new Set();

/** Calls `use` with the module's functions, which throw their errors as JSON. */
export async function withWasm(use) {
  await init();
  let interrupt;
  try {
    return await new Promise((resolve, reject) => {
      interrupt = reject;
      pending.add(reject);
      Promise.resolve(use(exported)).then(resolve, reject);
    });
  } catch (error) {
    if (typeof error === "string") throw new WordraftError(JSON.parse(error));
    if (!(error instanceof WebAssembly.RuntimeError)) throw error;
    // A trap leaves the module's memory in an unknown state.
    abandonAll();
    exported.__wbg_reset_state();
    traps++;
    const message = "another call has needed more memory than Wasm has";
    for (const reject of pending) reject(new WordraftError({ code: "internal", message, hint: "try again" }));
    throw new WordraftError({
      code: "internal",
      message: "the texts need more memory than Wasm has, or a file could not be parsed",
      hint: "pass fewer files at a time, or use the command line",
    });
  } finally {
    pending.delete(interrupt);
  }
}

/** Calls `use` with the module's functions and the options as JSON, and returns its result as a table. */
export async function table({ onWarning = console.warn, stopWords, without, column, sheet, ...options }, use) {
  const list = (words) => (typeof words === "string" ? [words] : words && [...words]);
  const inSnakeCase = ([name, value]) => [name.replace(/(?<=[a-z])[A-Z]/g, (it) => `_${it.toLowerCase()}`), value];
  const encoded = {
    ...Object.fromEntries(Object.entries(options).map(inSnakeCase)),
    stop_words: list(stopWords ?? options.stop_words),
    without: list(without),
    column: column?.toString(),
    sheet: sheet?.toString(),
  };
  const { columns, rows, summary, warnings } = JSON.parse(await withWasm((wasm) => use(wasm, JSON.stringify(encoded))));
  for (const warning of warnings) onWarning(warning);
  const objects = rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])));
  return Object.defineProperties(objects, { columns: { value: columns }, summary: { value: summary } });
}
