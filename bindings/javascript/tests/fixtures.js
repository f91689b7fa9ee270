import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { gzipSync } from "node:zlib";

export const SECRET = "correct-horse-battery";

/** Runs the command line without a cluster, and returns its JSON. */
export const command = (...words) => JSON.parse(execFileSync(process.env.WORDRAFT, [...words, "--local", "--json"]));

/** A folder that is removed when the process ends. */
export function folder() {
  const path = mkdtempSync(`${tmpdir()}/wordraft-`);
  process.once("exit", () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }));
  return path;
}

/** Starts a program that is killed after the test. `stop` kills it earlier. */
export function start(test, program, words) {
  const child = spawn(program, words, { stdio: ["ignore", "pipe", "ignore"] });
  const exited = once(child, "exit");
  const stop = () => {
    child.kill("SIGKILL");
    return exited;
  };
  test.after(stop);
  return { stdout: child.stdout, stop };
}

export async function startRelay(test, { data = folder(), listen = "127.0.0.1:0" } = {}) {
  writeFileSync(`${data}/secret`, SECRET);
  const options = ["--listen", listen, "--data", `${data}/relay`, "--secret-file", `${data}/secret`];
  const { stdout, stop } = start(test, process.env.WORDRAFT, ["relay", "--nodes", "1", "--json", ...options]);
  for await (const line of createInterface(stdout)) {
    const relay = JSON.parse(line);
    while (!hasFinalLevel(relay.link)) await setTimeout(50);
    return { ...relay, data, stop };
  }
  throw new Error("the relay did not start");
}

/** A new cluster refuses some requests until it has raised its level. */
function hasFinalLevel(link) {
  const { stdout } = spawnSync(process.env.WORDRAFT, ["status", "--json", "--relay", link], { encoding: "utf8" });
  const { level, members = [] } = JSON.parse(stdout || "{}");
  return members.some((member) => member.program?.to === level);
}

/** A folder with 30 letters by two authors, in three formats. Ash writes more about the sea each year. */
export function letters() {
  const path = `${folder()}/letters`;
  mkdirSync(path);
  for (let number = 0; number < 30; number++) {
    const [author, year] = [number % 2 ? "Birch" : "Ash", 1901 + Math.floor(number / 2)];
    const subject = number % 2 ? "A rose grew by the barn. ".repeat(9) : "We saw the open sea. ".repeat(year - 1900);
    const text = `Letter ${number} from the café in 北京大学. ${subject}`;
    const [extension, content] = [
      ["txt", Buffer.from(`\ufeff${text}`, "utf16le")],
      ["txt.gz", gzipSync(text)],
      ["html", `<html><script>track()</script><p>${text}`],
    ][number % 3];
    writeFileSync(`${path}/${author} ${year}.${extension}`, content);
  }
  return path;
}
