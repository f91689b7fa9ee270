// The static site's service worker. It serves one version of all files, and a new version waits until no tab uses the old one.

/** @type {{ version: string, files: string[] }} */
const { version, files } = JSON.parse("{release}");

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));

// Other folders of the same host can have other copies of the site.
const family = `wordraft ${worker.registration.scope} `;
const cacheName = family + version;

worker.addEventListener("install", (event) => event.waitUntil(install()));
worker.addEventListener("activate", (event) => event.waitUntil(activate()));
worker.addEventListener("fetch", (event) => {
  if (event.request.url === new URL("offline-copy", worker.registration.scope).href) {
    event.respondWith(missingFiles().then((missing) => new Response(missing.length ? "partial" : "whole")));
    event.waitUntil(restore());
    return;
  }
  event.respondWith(answer(event.request));
  if (event.request.mode === "navigate") {
    event.waitUntil(restore());
  }
});

/** @type {Promise<void> | undefined} */
let restoring;

/** Sites that share a host name share its caches, and many of them delete all that they don't know. */
function restore() {
  restoring ??= saveMissingFiles()
    // Without a connection, the next visit tries again.
    .catch(() => {})
    .finally(() => (restoring = undefined));
  return restoring;
}

async function missingFiles() {
  const cache = await caches.open(cacheName);
  const saved = new Set((await cache.keys()).map((request) => request.url));
  return files.filter((file) => !saved.has(new URL(file, worker.location.href).href));
}

async function saveMissingFiles() {
  const cache = await caches.open(cacheName);
  for (const file of await missingFiles()) {
    await cache.put(file, await download(file));
  }
}

/** A version is saved whole or not at all. After a failure, the browser tries again at the next visit. */
async function install() {
  try {
    await saveMissingFiles();
  } catch (error) {
    await caches.delete(cacheName);
    throw error;
  }
}

/** @param {string} file */
async function download(file) {
  // A file in the version's folder never changes. The others may be stale in a cache, or newer than this script.
  const isFixed = file.startsWith(version);
  const response = await fetch(file, { cache: isFixed ? "default" : "reload" });
  const isOtherVersion = file.endsWith("/") && !(await response.clone().text()).includes(version);
  if (!response.ok || isOtherVersion) {
    throw new Error(`the host lacks ${file} of version ${version}`);
  }
  // A page refuses a response that was redirected, as by hosts that drop ".html".
  return new Response(response.body, response);
}

async function activate() {
  for (const name of await caches.keys()) {
    if (name.startsWith(family) && name !== cacheName) {
      await caches.delete(name);
    }
  }
  await worker.clients.claim();
}

/** @param {Request} request */
async function answer(request) {
  const url = request.url.replace(/[?#].*/, "");
  const alias = url.endsWith("/") ? `${url}index.html` : url.replace(/\/index\.html$/, "/");
  const saved = (await caches.match(url, { cacheName })) ?? (await caches.match(alias, { cacheName }));
  return saved ?? fetch(request);
}
