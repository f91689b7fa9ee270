// The file system, as the Wasm module sees it. Browsers have none.

/** The name is in a variable, so that bundlers for browsers do not look for the module. */
export async function nodeFs() {
  const name = "node:fs";
  return globalThis.process?.versions?.node
    ? await import(/* @vite-ignore */ /* webpackIgnore: true */ name)
    : undefined;
}

export async function disk() {
  const fs = await nodeFs();
  const stat = (path) => {
    try {
      return fs.statSync(path);
    } catch {
      return undefined;
    }
  };
  // Links to folders are left out, because they can form a cycle.
  const listed = (folder, entry) => {
    if (entry.isDirectory()) return [`${entry.name}/`];
    return stat(`${folder}/${entry.name}`)?.isFile() ? [entry.name] : [];
  };
  return {
    exists: fs !== undefined,
    isFolder: (path) => stat(path || ".")?.isDirectory(),
    list: (folder) =>
      fs.readdirSync(folder || ".", { withFileTypes: true }).flatMap((entry) => listed(folder || ".", entry)),
    read: (path) => fs.readFileSync(path),
  };
}

/** Flattens a source into `{path}`, `{name, text}` and `{name, bytes}`. `isUnnamed` marks a name that was made up here. */
export async function inputs(source, disk, all = []) {
  const name = source?.name ?? `text ${all.length + 1}`;
  const isUnnamed = name !== source?.name;
  if (typeof source === "string") {
    if (!disk.exists) throw new TypeError('a browser cannot open paths: pass a File, or a string as { text: "..." }');
    all.push({ path: globalThis.process.platform === "win32" ? source.replaceAll("\\", "/") : source });
  } else if (source instanceof Blob) {
    const bytes = new Uint8Array(await source.arrayBuffer());
    all.push({ name: source.webkitRelativePath || name, isUnnamed, bytes });
  } else if (source instanceof Uint8Array) {
    all.push({ name, isUnnamed, bytes: source });
  } else if (typeof source?.text === "string") {
    all.push({ name: String(name), isUnnamed, text: source.text });
  } else if (source?.bytes instanceof Uint8Array || source?.bytes instanceof ArrayBuffer) {
    all.push({ name: String(name), isUnnamed, bytes: new Uint8Array(source.bytes) });
  } else if (source?.[Symbol.iterator]) {
    for (const item of source) await inputs(item, disk, all);
  } else {
    throw new TypeError("texts must be paths, files, { text } or { name, bytes }, or arrays of these");
  }
  return all;
}
