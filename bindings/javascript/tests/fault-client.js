// Imitates some commands of the command line, for the table of faults in `client_faults.rs`.

import { readFileSync } from "node:fs";
import { connect } from "wordraft";

const [first, second, ...words] = process.argv.slice(2);
const read = async (cluster, key) => new TextDecoder().decode((await cluster.get(key)).value);

const commands = {
  "kv get": async (cluster, [key]) => console.log(await read(cluster, key)),
  "kv put": (cluster, [key, value]) => cluster.put(key, value),
  "kv watch": async (cluster, [prefix, , after]) => {
    for await (const { name, data } of cluster.watch(prefix, { after })) {
      if (name === "put") console.log(data.key, "=", await read(cluster, data.key));
    }
  },
  "documents add": (cluster, [path, , name]) => cluster.add({ name, bytes: readFileSync(path) }),
  "count --csv": async (cluster, [, texts]) => {
    for (const { word, count } of await cluster.where(texts).count()) console.log(`${word},${count}`);
  },
};

try {
  await commands[`${first} ${second}`](await connect(process.env.WORDRAFT_RELAY), words);
} catch (error) {
  console.log(error.message);
  process.exitCode = error.message.includes("may have happened") ? 6 : error.code === "no_quorum" ? 3 : 1;
}
