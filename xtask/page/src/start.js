function cannotStart(why) {
  const show = () => Object.assign(document.body, { textContent: why, style: "margin: 2rem auto; padding: 1rem; max-width: 36rem" });
  if (document.readyState == "loading") addEventListener("DOMContentLoaded", show);
  else show();
}

// Returns the download of the module, unless this browser cannot run it.
function download(url) {
  if (!self.WebAssembly) return cannotStart("wordraft needs WebAssembly, which is turned off in this browser. In Safari, exclude this site from Lockdown Mode.");
  // The smallest module with an instruction of 128 bits, which all of ours have.
  const vector = [0, 97, 115, 109, 1, 0, 0, 0, 1, 5, 1, 96, 0, 1, 123, 3, 2, 1, 0, 10, 10, 1, 8, 0, 65, 0, 253, 15, 253, 98, 11];
  // Chrome got this unit together with synchronous flushes, which only a worker could test for.
  const hasFiles = CSS.supports("height: 1dvh") && (!navigator.storage || navigator.storage.getDirectory);
  if (hasFiles && WebAssembly.validate(new Uint8Array(vector))) return fetch(url);
  cannotStart("This browser is too old for wordraft. It works in Chrome and Edge from version 109 on, Firefox from 111 and Safari from 16.4.");
}
