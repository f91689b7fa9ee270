// Loads the Wasm module, and converts what crosses its boundary.

import instantiate, * as exported from "../wasm/wordraft.js";
import { nodeFs } from "./disk.js";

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
  const url = new URL("../wasm/wordraft_bg.wasm", import.meta.url);
  const fs = url.protocol === "file:" ? await nodeFs() : undefined;
  await instantiate({ module_or_path: module ?? fs?.readFileSync(url) ?? url });
}

/** Calls `use` with the module's functions, which throw their errors as JSON. */
export async function withWasm(use) {
  await init();
  try {
    return await use(exported);
  } catch (error) {
    if (typeof error === "string") throw new WordraftError(JSON.parse(error));
    if (!(error instanceof WebAssembly.RuntimeError)) throw error;
    // A trap leaves the module's memory in an unknown state.
    exported.__wbg_reset_state();
    throw new WordraftError({
      code: "internal",
      message: "the texts need more memory than Wasm has, or a file could not be parsed",
      hint: "pass fewer files at a time, or use the command line",
    });
  }
}

/** Calls `use` with the module's functions and the options as JSON, and returns its result as a table. */
export async function table({ onWarning = console.warn, stopWords, without, column, ...options }, use) {
  const list = (words) => (typeof words === "string" ? [words] : words && [...words]);
  const encoded = {
    ...options,
    stop_words: list(stopWords ?? options.stop_words),
    without: list(without),
    column: column?.toString(),
  };
  const { columns, rows, summary, warnings } = JSON.parse(await withWasm((wasm) => use(wasm, JSON.stringify(encoded))));
  for (const warning of warnings) onWarning(warning);
  const objects = rows.map((row) => Object.fromEntries(columns.map((name, at) => [name, row[at]])));
  return Object.defineProperties(objects, { columns: { value: columns }, summary: { value: summary } });
}
