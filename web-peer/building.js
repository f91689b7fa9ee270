// Stands in for a worker's loader while `cargo xtask run` compiles that worker, and runs the real loader once it has this address.

const POLL_INTERVAL_MS = 1000;

async function loadWhenBuilt() {
  for (;;) {
    const response = await fetch(location.href, { cache: "no-store" });
    if (!response.ok) {
      throw new Error("its build has failed, as the terminal explains");
    }
    if (!(await response.text()).includes(loadWhenBuilt.name)) {
      // The browser may have cached this script under the plain address.
      return importScripts(`${location.href}?built`);
    }
    await new Promise((resume) => setTimeout(resume, POLL_INTERVAL_MS));
  }
}

postMessage("building");
// A rejected promise would not reach the worker's `onerror`.
loadWhenBuilt().catch((error) => reportError(error.message));
