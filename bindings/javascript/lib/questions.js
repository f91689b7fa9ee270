// The functions that read texts and answer questions about them, in Wasm or on a cluster. index.d.ts describes them.

import { disk, inputs } from "./disk.js";
import { table } from "./wasm.js";

/** The key of a cluster's `{connection, selection}`. */
export const STORED = Symbol("stored texts");

const joined = (words) => (typeof words === "string" ? words : [...words].join(","));

export async function run(name, sides, { lemmas, referenceList, ...options } = {}) {
  options.parts = options.parts?.toString();
  options.mentioning &&= joined(options.mentioning);
  for (const [option, source] of Object.entries({ lemmas, reference_list: referenceList })) {
    if (source != null) options[option] = (await run("list", [source])).summary.list;
  }
  const stored = sides.map((side) => side?.[STORED]);
  if (stored.some(Boolean)) {
    const connection = stored[0]?.connection;
    if (!stored.every((side) => side?.connection === connection)) {
      throw new TypeError("both sides must be files, or both be texts of the same connection");
    }
    const selections = JSON.stringify(stored.map((side) => side.selection));
    return table(options, (wasm, encoded) => connection.client(wasm).ask(name, selections, encoded));
  }
  const files = await disk();
  const [a, b] = await Promise.all(sides.map((side) => inputs(side, files)));
  return table(options, (wasm, encoded) => wasm.onFiles(files, name, a, b, encoded));
}

export const ask = (source, question, options) => run(question, [source], options);
export const texts = (source, options) => run("texts", [source], options);
export const read = async (source, options) => (await texts(source, options)).map((row) => row.text).join("\n\n");
export const preview = (source, options) => run("preview", [source], options);
export const count = (source, options) => run("count", [source], options);
export const ngrams = (source, length, options) =>
  run("ngrams", [source], typeof length === "object" ? length : { ...options, length });
export const words = (source, options) => run("words", [source], options);
export const find = (source, phrase, options) => run("find", [source], { ...options, phrase });
export const collocates = (source, word, options) => run("collocates", [source], { ...options, word });
export const dispersion = (source, phrase, options) => run("dispersion", [source], { ...options, phrase });
export const variety = (source, options) => run("variety", [source], options);
export const compare = (a, b, options) => run("compare", b == null ? [a] : [a, b], options);
export const keywords = (source, options) => run("keywords", [source], options);
export const parts = (source, options) => run("parts", [source], options);
export const passage = (source, options) => run("passage", [source], options);
export const trend = async (source, words, options) => run("trend", [source], { ...options, words: joined(words) });
export const frequencies = async (source, words, options) =>
  run("frequencies", [source], { ...options, words: joined(words) });
export const changes = (source, options) => run("changes", [source], options);
export const mentions = async (source, words, options) =>
  run("mentions", [source], { ...options, words: joined(words) });
