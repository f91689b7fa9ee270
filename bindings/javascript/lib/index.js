export { connect } from "./cluster.js";
export {
  ask,
  changes,
  collocates,
  compare,
  count,
  dispersion,
  find,
  frequencies,
  keywords,
  mentions,
  ngrams,
  parts,
  passage,
  preview,
  read,
  texts,
  trend,
  variety,
  words,
} from "./questions.js";
export { init, WordraftError } from "./wasm.js";
