// Compiled, but not run.

import { compare, connect, count, find, keywords, WordraftError, words } from "wordraft";

export const total: number = (await count([new File([], "a.docx"), { text: "sea" }], { limit: 5 })).summary.total;
export const side: "a" | "b" = (await compare("a", "b"))[0].side;
export const isMissing = (error: unknown) => error instanceof WordraftError && error.code === "not_found";

const cluster = await connect("link");
export const left: string = (await cluster.where("year<1910").find("sea", { width: 3 }))[0].left;
for await (const event of cluster.events()) {
  if (event.name === "cluster") event.data.quorum.needed satisfies number;
}

export const range: number = (await words("letters", { length: 2, mentioning: ["sea"] }))[0].texts;
export const storedRange: number = (await cluster.words())[0].texts;
export const author: string = (await words("letters", { by: "author", limit: 5 }))[0].group;
export const row: string = (await cluster.words({ byText: true }))[0].group;
export const selected: number = (await cluster.texts({ mentioning: "sea", limit: 5 })).summary.total;
await keywords("letters", { byText: true, length: 2 });
await cluster.changes({ by: "year", length: 2 });
await compare("letters", null, { mentioning: "sea", length: 2 });
await cluster.find("sea, ship", { any: true });

// @ts-expect-error: a grouped list has no dispersion.
(await cluster.words({ by: "author" }))[0].dp;
// @ts-expect-error: phrases are counted by `ngrams`.
await count("letters", { length: 2 });
// @ts-expect-error: the phrase is missing.
await find("letters");
// @ts-expect-error: there is no such order.
await cluster.find("sea", { sort: "middle" });
