// Answers the requests on standard input from files and from a cluster, for `test_interfaces.py`.

import { readFileSync } from "node:fs";
import * as wordraft from "wordraft";

const { folder, link, fields, requests } = JSON.parse(readFileSync(0, "utf8"));
const cluster = await wordraft.connect(link);
const functions = { ...wordraft };
const inCamelCase = ([name, value]) => [name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), value];

async function answer({ name, first, options }, sides, reading) {
  const warnings = [];
  const given = Object.fromEntries(Object.entries(options).map(inCamelCase));
  const all = { ...given, ...reading, onWarning: (warning) => warnings.push(warning) };
  try {
    return { rows: await functions[name](...sides, ...Object.values(first), all), warnings };
  } catch (error) {
    if (!(error instanceof wordraft.WordraftError)) throw error;
    // The hint follows in a second line.
    return { error: error.message.split("\n")[0] };
  }
}

const answers = [];
for (const request of requests) {
  const authors = request.name === "compare" ? ["Ash", "Birch"] : null;
  const files = authors?.map((author) => `${folder}/${author}*`) ?? [folder];
  const stored = authors?.map((author) => cluster.where(`author=${author}`)) ?? [cluster];
  answers.push([await answer(request, files, { fields }), await answer(request, stored, {})]);
}
console.log(JSON.stringify(answers));
