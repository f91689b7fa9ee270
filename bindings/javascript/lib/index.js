export { connect } from "./cluster.js";
export {
  collocates,
  compare,
  count,
  dispersion,
  find,
  frequencies,
  ngrams,
  preview,
  read,
  texts,
  variety,
  words,
} from "./questions.js";
export { init, WordraftError } from "./wasm.js";
