/**
 * Texts. A string is the path of a file or folder, or a pattern such as `novels/*.docx` (not in browsers). Pass a
 * string itself as `{ text }`. The name of `{ name, bytes }` helps to detect its format.
 */
export type Source =
  | string
  | Blob
  | Uint8Array
  | { text: string; name?: string }
  | { bytes: Uint8Array | ArrayBuffer; name?: string }
  | Iterable<Source>;

/** Rows, with the names of their columns and the rest of the answer. */
export type Table<Row, Summary = object> = Row[] & {
  readonly columns: string[];
  readonly summary: Summary & { forms?: Forms };
};

/** The fields of a text, such as author and year, as further columns. */
export type Fields = { [field: string]: unknown };

/** The options of every function. */
export interface Options {
  /** The word rules: `words`, `words,case`, `unicode`, `ascii` and others. By default the room's, or `words` for files. */
  mode?: string;
  /** Takes fields from file names: `author year` for `Austen 1815.txt`, or `author/title` to use the folder. */
  fields?: string;
  /** The encoding of plain texts, if it is not detected correctly. */
  encoding?: string;
  /** Reads only this column of tables. */
  column?: string | number;
  /** Reads only this sheet of workbooks. */
  sheet?: string | number;
  /** With `column`: each row is a text, and its other cells are its fields. */
  rows?: boolean;
  /** `transcript` leaves out the speakers' labels of interviews and plays, and `prose` keeps them. By default, it is detected. */
  readAs?: "transcript" | "prose";
  /** Selects texts by names or conditions, such as `year<1815`. Not for `compare`, `preview` and `add`. */
  documents?: string;
  /**
   * Keeps the texts that have a hit of a search, such as `delet*`. Of several searches, in a list or separated by commas,
   * one is enough. Not for `preview` and `add`.
   */
  mentioning?: string | Iterable<string>;
  /** Receives warnings about what was guessed or left out. By default `console.warn`. */
  onWarning?: (message: string) => void;
}

/** The options of functions that list words. Hiding words changes no total. */
export interface ListOptions extends Options, FormOptions {
  /** The maximum number of rows. By default there is none. */
  limit?: number;
  /** The minimum frequency. By default 1, but 3 for `collocates` and 2 for `compare`. */
  min?: number;
  /** Hides the function words of languages such as `english`. */
  stopWords?: string | Iterable<string>;
  /** Shows words such as `not`, although `stopWords` has them. Phrases always keep them. */
  keepNegations?: boolean;
  /** Shows these words, although `stopWords` has them: `war,die`. */
  keepWords?: string;
  /** Hides these words. */
  without?: string | Iterable<string>;
}

/** With these, the summary's `forms` has the members of each group, except in `count` and `ngrams`. */
export interface FormOptions {
  /** Groups word forms by the stemmer of a language such as `english`. */
  forms?: string;
  /** Groups word forms by a file with lines such as `go -> goes, went`. */
  lemmas?: Source;
}

export interface SearchOptions extends FormOptions {
  /** Reads each word of the search as a regular expression. */
  regex?: boolean;
  /** When the summary's `searches` lists the words that matched, and those that nearly did. */
  matches?: "auto" | "always" | "never";
}

export interface PartOptions {
  /** Takes each chapter, or each of so many equal parts, as a text. */
  parts?: "chapters" | number;
  /** Begins a part at each line that matches this regular expression. */
  headings?: string;
}

export interface PhraseOptions {
  /** Lists phrases of so many words, up to 5. By default 1. */
  length?: number;
}

export interface RowOptions {
  /** Gives each row of a table its own figures. Otherwise a table stands for its rows. */
  byText?: boolean;
}

/** The forms that each word stands for, most frequent first. */
export type Forms = { [word: string]: { word: string; count: number }[] };

export interface CompareOptions extends ListOptions, FormOptions, PhraseOptions {
  /** Instead of `b`: a file with a word and its frequency in each row. */
  referenceList?: Source;
}

export interface WordsOptions extends ListOptions, FormOptions, PhraseOptions {
  /** Only words that begin with this. */
  prefix?: string;
  /** By frequency, alphabetically, or by the bytes of the words in UTF-8. */
  order?: "count" | "word" | "bytes";
  /** With these, the rows have other columns. See {@link GroupedWordsOptions}. */
  by?: undefined;
  byText?: false;
}

/** Makes a list for each value of the field `by`, or for each text or row. `limit` and `min` apply to each list. */
export type GroupedWordsOptions = Omit<WordsOptions, "by" | "byText"> & ({ by: string } | { byText: true });

export interface FindOptions extends Options, SearchOptions {
  /** Reads the search as a list such as `open sea, ship*`, and finds all of its entries. */
  any?: boolean;
  /** Words of context on each side. By default 8. */
  width?: number;
  sort?: "text" | "left" | "right";
  /** Draws this many hits at random. The same `seed` draws the same hits. */
  sample?: number;
  seed?: number;
  /** The maximum number of rows. By default there is none. */
  limit?: number;
}

export interface CollocatesOptions extends ListOptions, SearchOptions {
  /** Words before a hit. By default 5. */
  left?: number;
  /** Words after a hit. By default 5. */
  right?: number;
  sort?: "log_dice" | "mi" | "g2" | "together";
}

export interface GroupOptions extends Options, SearchOptions, PartOptions, RowOptions {
  /** Groups the texts by this field, which becomes a column instead of `name`. */
  by?: string;
}

export interface VarietyOptions extends Options, PartOptions, RowOptions {
  /** The number of words that the standardised and the moving ratio look at. By default 1,000. */
  window?: number;
}

/** `total` is the number of tokens, and `unique` the number of types. */
export type Counts = Table<{ word: string; count: number }, { mode: string; total: number; unique: number }>;

export interface Word {
  word: string;
  count: number;
  per_million: number;
  /** The number of texts that have it. */
  texts: number;
  /** Gries' DP: 0 is even. `null` for a single text. */
  dp: number | null;
}

/** A cell of a document-term matrix. */
export interface GroupedWord {
  /** The name of the text, or the value of the field. */
  group: string;
  word: string;
  count: number;
}

export interface Hit extends Fields {
  /** The name of the text. */
  name: string;
  /** The byte offset. */
  at: number;
  left: string;
  match: string;
  right: string;
}

export interface Collocate {
  word: string;
  /** Its frequency near the hits, which is `left + right`. */
  together: number;
  left: number;
  right: number;
  /** Its frequency in the texts. */
  count: number;
  log_dice: number;
  mi: number;
  g2: number;
  t: number;
}

/** The hits in a text, or in a group of texts. */
export interface Frequency extends Fields {
  /** The name of the text. */
  name?: string;
  /** The number of its words. */
  total: number;
  hits: number;
  per_million: number | null;
}

export interface Variety {
  name: string;
  total: number;
  different: number;
  /** The number of words that occur once (hapaxes). */
  once: number;
  ttr: number;
  /** `null` if the text is shorter than the window. */
  standardised_ttr: number | null;
  moving_ttr: number | null;
}

export interface Keyword {
  /** The side where it is more frequent. */
  side: "a" | "b";
  word: string;
  count_a: number;
  count_b: number;
  per_million_a: number;
  per_million_b: number;
  /** The evidence. Like `log_ratio`, it is positive for the keywords of `a`. */
  g2: number;
  /** The effect size: 1 is twice as often. */
  log_ratio: number;
}

/** A stored text, or a table that stands for its rows. Only a table has `rows`, which is their number. */
export type Document = { id: string; name: string; kind: string | null; bytes: number; rows?: number | null } & Fields;

/** Returns the text of a file. Several texts are joined by blank lines. */
export function read(source: Source | Cluster, options?: Options): Promise<string>;

/**
 * Shows what is understood of files: a row for each column. `is_text` marks the one that most likely has the texts.
 * The summary's `files` also have the kind, the sheets, the first `records`, and notes on what is left out.
 */
export function preview(
  source: Source,
  options?: Options & { records?: number },
): Promise<
  Table<{
    name: string;
    table: string;
    column: string;
    label: string;
    filled: number;
    is_text: boolean;
    examples: string;
    type: "date" | "number" | "category" | "text";
  }>
>;

/**
 * Returns a row for each selected text, with the whole text and its fields. Each row of a table is a text. Files keep
 * their order, and stored texts are sorted by name. The summary's `total` includes those beyond `limit`.
 */
export function texts(
  source: Source | Cluster,
  options?: Options & { limit?: number },
): Promise<Table<{ name: string; text: string } & Fields, { total: number }>>;

/** Counts words, most frequent first. */
export function count(source: Source | Cluster, options?: ListOptions): Promise<Counts>;

/** Counts phrases of 2 to 5 words, by default 3. A phrase is hidden if it begins or ends with a hidden word. */
export function ngrams(source: Source | Cluster, length?: number, options?: ListOptions): Promise<Counts>;

/** Lists words with their frequency, range and dispersion. */
export function words(
  source: Source | Cluster,
  options?: WordsOptions,
): Promise<Table<Word, { total: number; texts: number }>>;

/** Lists the words of each text or group. Together they are a document-term matrix. */
export function words(
  source: Source | Cluster,
  options?: GroupedWordsOptions,
): Promise<Table<GroupedWord, { total: number; texts: number }>>;

/** Finds a word or phrase in context. `*` matches any letters or a whole word, `?` one letter, and `|` either side. */
export function find(
  source: Source | Cluster,
  phrase: string,
  options?: FindOptions,
): Promise<Table<Hit, { hits: number | null }>>;

/** Finds the words that occur near another more often than by chance. */
export function collocates(
  source: Source | Cluster,
  word: string,
  options?: CollocatesOptions,
): Promise<Table<Collocate, { hits: number; total: number }>>;

/** Shows how often a word or phrase occurs in each text or group. `places` has positions from 0 (the start) to 1. */
export function dispersion(
  source: Source | Cluster,
  phrase: string,
  options?: GroupOptions,
): Promise<
  Table<
    Frequency & { places?: number[]; texts?: number },
    { hits: number; dp: number | null; dp_norm: number | null; juilland_d: number | null }
  >
>;

/** Finds the words that rise, fall or peak along a field of numbers or dates, such as `by: "date:month"`. */
export function changes(
  source: Source | Cluster,
  options: Omit<ListOptions, "limit"> & FormOptions & PhraseOptions & { by: string; top?: number },
): Promise<
  Table<{ word: string; change: "rises" | "falls" | "peaks"; period: string; p: number } & Fields, { headline: string }>
>;

/** Shows the share of texts that mention a word. Dates take a period, as in `by: "date:month"`. */
export function mentions(
  source: Source | Cluster,
  words: string | Iterable<string>,
  options?: GroupOptions & { group?: string },
): Promise<Table<{ texts: number; mentions: number; percent: number | null } & Fields, { headline: string }>>;

/** Returns a row for each of the words or phrases in each text or group. Commas always separate words. */
export function frequencies(
  source: Source | Cluster,
  words: string | Iterable<string>,
  options?: GroupOptions & { names?: boolean },
): Promise<Table<Frequency & { word: string }>>;

/** Follows words along the field `by`, for each value of `group`. A row can have a name: `war = battle|army`. */
export function trend(
  source: Source | Cluster,
  words: string | Iterable<string>,
  options?: GroupOptions & { group?: string },
): Promise<Table<Frequency & { word: string }, { headline: string }>>;

/** Lists the chapters or other parts of texts. `at` is a byte offset. */
export function parts(
  source: Source | Cluster,
  options?: Options & PartOptions,
): Promise<Table<{ name: string; title: string; at: number; total: number }>>;

/** Returns about `bytes` (8,000) of one text as paragraphs, with the offsets of the hits of `mark`. */
export function passage(
  source: Source | Cluster,
  options?: Options & SearchOptions & { at?: number; bytes?: number; mark?: string },
): Promise<Table<{ at: number; text: string; hits: number[] }, { next: number | null; hits: number }>>;

/** Finds the `top` (5) keywords of each text, part or value of the field `by`, compared with all the others. */
export function keywords(
  source: Source | Cluster,
  options?: Omit<ListOptions, "limit"> &
    FormOptions &
    PartOptions &
    PhraseOptions &
    RowOptions & { by?: string; top?: number; exclusive?: boolean },
): Promise<
  Table<{ word: string; count: number; elsewhere: number; g2: number; log_ratio: number; texts: number } & Fields>
>;

/** Asks a question by the name of its command. The question's own options are those of the HTTP API. */
export function ask(
  source: Source | Cluster,
  question: string,
  options?: Options & Record<string, unknown>,
): Promise<Table<Record<string, unknown>>>;

/** Measures each text's vocabulary. */
export function variety(
  source: Source | Cluster,
  options?: VarietyOptions,
): Promise<
  Table<Variety, { together: Pick<Variety, "total" | "different" | "once" | "ttr">; zipf: { slope: number | null } }>
>;

/**
 * Finds up to `limit` keywords of each side: words that are significantly more frequent there (p < 0.05). `mentioning`
 * selects on both sides. Without a reference, it divides `a` into the texts that have a hit and those that have none.
 */
export function compare(
  a: Source | Cluster,
  b: Source | Cluster | null,
  options?: ListOptions | CompareOptions,
): Promise<Table<Keyword, { texts: { total: number; unique: number }[] }>>;

/**
 * Connects to the room of a link, such as `http://127.0.0.1:3000/r/lobby#SECRET`. It may name several relays, as in
 * `http://a:3000,b:3000/r/lobby`. `timeout` is the number of seconds that a relay may be silent, and that an upload
 * waits for one to return.
 */
export function connect(link: string | URL, options?: { timeout?: number }): Promise<Cluster>;

/** Loads the Wasm module. Other functions do this themselves; call it first to load it early, or from another place. */
export function init(module?: string | URL | Response | BufferSource | WebAssembly.Module): Promise<void>;

/** A call failed. `code` is that of the HTTP API, such as `not_found`, and `hint` says what to do. */
export class WordraftError extends Error {
  readonly code: string;
  readonly hint: string;
}

type Method<F> = F extends (source: Cluster, ...rest: infer Rest) => infer Result ? (...rest: Rest) => Result : never;

/** The texts and keys of a room. It has the package's functions as methods. */
export interface Cluster {
  ask: Method<typeof ask>;
  read: Method<typeof read>;
  texts: Method<typeof texts>;
  count: Method<typeof count>;
  ngrams: Method<typeof ngrams>;
  words: ((options?: WordsOptions) => Promise<Table<Word, { total: number; texts: number }>>) & Method<typeof words>;
  find: Method<typeof find>;
  collocates: Method<typeof collocates>;
  dispersion: Method<typeof dispersion>;
  frequencies: Method<typeof frequencies>;
  trend: Method<typeof trend>;
  mentions: Method<typeof mentions>;
  changes: Method<typeof changes>;
  parts: Method<typeof parts>;
  passage: Method<typeof passage>;
  keywords: Method<typeof keywords>;
  variety: Method<typeof variety>;
  /** `cluster.where(a).compare(cluster)` compares a selection with the other texts that have its fields. */
  compare: Method<typeof compare>;
  /** Selects texts by ids, names or conditions, such as `author=Austen & year<1815`. A comma means "or". */
  where(selection: string): Cluster;
  /**
   * Stores texts, and lists them. Texts with the same name and content count once, but `documents` lists each copy.
   * A text that may be a new version of a stored one fails with the code `may_be_version`. With `replace`, it takes the
   * place and the fields of that. With `keepBoth`, both count.
   */
  add(source: Source, options?: Options & { replace?: boolean; keepBoth?: boolean }): Promise<Table<Document>>;
  /** Lets the earlier version with this id count again, instead of the current one. */
  restore(document: string): Promise<void>;
  /** Lists the stored texts. If all rows of a table are selected, the table stands for them. `texts` returns each row. */
  documents(): Promise<Table<Document>>;
  /** Renames the text with this id. It keeps its fields and results. */
  rename(document: string, name: string): Promise<void>;
  /** Deletes the text with this id, its earlier versions, and the results of its counts unless `keepResults` is set. */
  remove(document: string, options?: { keepResults?: boolean }): Promise<void>;
  /** Returns the members, the leader and the health of the cluster. */
  status(): Promise<Status>;
  /** Returns the word rules of the room, which each count and question without `mode` uses. */
  wordRules(): Promise<string>;
  /** Sets the word rules of the room for everyone, such as `words,elision`. */
  setWordRules(mode: string): Promise<void>;
  /** Reads a key, linearizably. */
  get(key: string): Promise<{ value: Uint8Array; version: number } | undefined>;
  /**
   * Sets a key for `ttl` seconds or for good, and returns its version. With `ifVersion`, it fails with the code
   * `conflict` unless the key has that version. 0 means that it must not exist.
   */
  put(key: string, value: string | Uint8Array, options?: { ttl?: number; ifVersion?: number }): Promise<number>;
  /** Deletes a key. It fails with the code `not_found` if there is none. */
  delete(key: string): Promise<void>;
  /** Lists the keys in order. */
  keys(prefix?: string): AsyncGenerator<string>;
  /**
   * Yields each change after a version, once and in order. Without `after`, the changes start with the loop. It ends
   * when the loop is left, or `signal` aborts.
   */
  watch(prefix?: string, options?: { after?: number; signal?: AbortSignal }): AsyncGenerator<KeyEvent>;
  /**
   * Waits for the lock with this key, and holds it until `work` has ended. If the lock is lost, the work's `signal`
   * aborts, and the call fails with the code `conflict`.
   */
  lock<T>(name: string, work: (lock: Lock) => T | Promise<T>): Promise<T>;
  lock<T>(name: string, options: LockOptions, work: (lock: Lock) => T | Promise<T>): Promise<T>;
  /** Yields what happens, starting with the state of the cluster. */
  events(options?: { signal?: AbortSignal }): AsyncGenerator<ClusterEvent>;
}

export interface LockOptions {
  /** Seconds that the lock outlives a holder that has died; 20 by default. It survives an outage of half as long. */
  ttl?: number;
  /** Seconds to wait for the lock, before the call fails with the code `timeout`. */
  timeout?: number;
  /** Ends the wait. */
  signal?: AbortSignal;
}

export interface Lock {
  /** Larger for each later holder. Pass it to whatever the lock protects, so that it can refuse earlier ones. */
  token: number;
  /** Aborts when the lock is lost. Pass it to `fetch` or `spawn`. */
  signal: AbortSignal;
}

/** The main properties. A relay describes all of them at `/api/openapi.json`. */
export interface Status extends Fields {
  term: number;
  leader: string | null;
  quorum: { voters: number; online: number; needed: number };
  members: ({ id: string; name: string } & Fields)[];
}

export type KeyEvent =
  | { name: "put" | "delete" | "expire"; data: { key: string; version: number } & Fields }
  | { name: "watching" | "missed" | "cut"; data: { version: number } & Fields };

export type ClusterEvent =
  | { name: "cluster"; data: Status }
  | { name: "document"; data: { id: string; name: string; bytes: number } & Fields }
  | { name: "job"; data: { id: string; state: "running" | "done" | "cancelled" | "failed" } & Fields }
  | { name: "progress" | "forgotten" | "removed" | "fields" | "happened"; data: unknown };
