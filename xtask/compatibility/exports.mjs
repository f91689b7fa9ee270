// Prints the exports of the npm package as an outline, in the form that xtask/src/compatibility/listing.rs reads: what the
// modules export when they are loaded, and what index.d.ts declares. Arguments: the package's folder, and an empty folder.

import fs from "node:fs";
import { pathToFileURL } from "node:url";

const [source, copy] = process.argv.slice(2);
const BRACKETS = { "(": ")", "[": "]", "{": "}", "<": ">" };

/** @type {(line: string, children: string[]) => string[]} */
const nested = (line, children) => [line, ...children.map((child) => `  ${child}`)];

/**
 * Loads a copy with an empty Wasm module, so that nothing has to be built.
 * @returns {Promise<string[]>}
 */
async function loaded() {
  for (const name of ["lib", "package.json"]) fs.cpSync(`${source}/${name}`, `${copy}/${name}`, { recursive: true });
  fs.mkdirSync(`${copy}/wasm`);
  fs.writeFileSync(`${copy}/wasm/wordraft.js`, "export default null;");
  fs.appendFileSync(`${copy}/lib/cluster.js`, "export const methods = Object.getOwnPropertyNames(Cluster.prototype);");
  const { exports } = JSON.parse(fs.readFileSync(`${copy}/package.json`, "utf8"));
  const main = await import(pathToFileURL(`${copy}/${exports["."].default}`).href);
  const { methods } = await import(pathToFileURL(`${copy}/lib/cluster.js`).href);
  return [
    ...nested("entry point", Object.keys(exports)),
    ...nested("export", Object.keys(main)),
    ...nested("method of Cluster", methods),
  ];
}

/**
 * Splits at separators that are outside of brackets and strings.
 * @type {(text: string, separators: string) => string[]}
 */
function split(text, separators) {
  const [parts, open] = [[""], []];
  for (const token of text.match(/=>|"[^"]*"|./g) ?? []) {
    if (token === open.at(-1)) open.pop();
    else if (token in BRACKETS) open.push(BRACKETS[token]);
    if (open.length === 0 && separators.includes(token)) parts.push("");
    else parts[parts.length - 1] += token;
  }
  return parts.map((part) => part.trim()).filter(Boolean);
}

/**
 * A line for each alternative of a type, and for each member of an object.
 * @type {(text: string) => string[]}
 */
function type(text) {
  const parts = split(text, "|&");
  if (parts.length !== 1 || parts[0] !== text) return parts.flatMap(type);
  const [, body] = text.match(/^\{(.*)\}$/) ?? [];
  if (body !== undefined) return split(body, ";").flatMap(member);
  const [, item] = text.match(/^\((.*)\)\[\]$/) ?? text.match(/^(.*)\[\]$/) ?? [];
  if (item !== undefined) return nested("[]", type(item));
  const [, name, list] = text.match(/^(\w+)<(.*)>$/) ?? [];
  if (name === undefined) return [`: ${text}`];
  return split(list, ",").flatMap((argument, index) => nested(`: ${name}<${index + 1}>`, type(argument)));
}

/**
 * A property, a method or a function.
 * @type {(text: string) => string[]}
 */
function member(text) {
  const [head, ...rest] = split(text.replace(/^readonly /, ""), ":");
  const [result, [, name, list]] = [type(rest.join(":")), head.match(/^(\w+)\((.*)\)$/) ?? []];
  if (name === undefined) return nested(`.${head}`, result);
  const parameters = split(list, ",").flatMap((parameter, index) => {
    const [label, ...kind] = split(parameter, ":");
    const lines = nested(`argument ${index + 1}`, type(kind.join(":")));
    return label.endsWith("?") ? lines : [...lines, `! requires argument ${index + 1}`];
  });
  return nested(`${name}()`, [...parameters, ...nested("returns", result)]);
}

/** @type {(text: string) => string[]} */
function declaration(text) {
  const [, keyword, name, rest] = text.match(/^(function|type|interface|class) (\w+)(.*?);?$/) ?? [];
  if (keyword === undefined) throw new Error(`exports.mjs cannot read this declaration: ${text}`);
  if (keyword === "function") return member(name + rest);
  if (keyword === "type") return nested(name, type(split(` _${rest}`, "=").slice(1).join("=")));
  const start = rest.indexOf("{");
  const bases = split(rest.slice(0, start).replace("extends", ""), ",").map((base) => `extends ${base}`);
  return nested(name, [...bases, ...type(rest.slice(start))]);
}

/** @returns {string[]} */
function declared() {
  const text = fs.readFileSync(`${source}/lib/index.d.ts`, "utf8").replace(/\/\*.*?\*\/|^ *\/\/.*?$/gms, "");
  const exported = text.split(/^(?=\w)/m).filter((statement) => statement.startsWith("export "));
  return exported.flatMap((statement) => declaration(statement.slice("export ".length).trim().replace(/\s+/g, " ")));
}

console.log([...(await loaded()), ...nested("index.d.ts", declared())].join("\n"));
