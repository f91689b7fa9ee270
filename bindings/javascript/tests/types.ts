// Compiled, but not run.

import { compare, connect, count, find, WordraftError } from "wordraft";

export const total: number = (await count([new File([], "a.docx"), { text: "sea" }], { limit: 5 })).summary.total;
export const side: "a" | "b" = (await compare("a", "b"))[0].side;
export const isMissing = (error: unknown) => error instanceof WordraftError && error.code === "not_found";

const cluster = await connect("link");
export const left: string = (await cluster.where("year<1910").find("sea", { width: 3 }))[0].left;
for await (const event of cluster.events()) {
  if (event.name === "cluster") event.data.quorum.needed satisfies number;
}

// @ts-expect-error: the phrase is missing.
await find("letters");
// @ts-expect-error: there is no such order.
await cluster.find("sea", { sort: "middle" });
