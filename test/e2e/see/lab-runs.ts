/** Copies, edits and runs the small lab in ./lab. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { onTestFinished } from "vitest";
import { missingCommand } from "../../support/requirements.ts";

export const program = join(import.meta.dirname, "../../../apps/see/src/main.ts");
export const LAB = join(import.meta.dirname, "lab/src");
export const missingGo = missingCommand("go", "version");
/** The first test compiles the instrumenting program, and parts of the standard library. */
export const TIMEOUT_MS = 240_000;

/** Returns the `src` folder of a fresh copy of the lab. */
export function copyLab(): string {
  const folder = mkdtempSync(join(tmpdir(), "raftarium-see-lab-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(LAB, join(folder, "src"), { recursive: true });
  return join(folder, "src");
}

export function edit(file: string, from: string | RegExp, to: string): void {
  writeFileSync(file, readFileSync(file, "utf8").replaceAll(from, to));
}

export function contentsOf(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => `${name}\n${readFileSync(join(parentPath, name), "utf8")}`)
    .toSorted();
}

export function see(cwd: string, args: readonly string[], env = process.env) {
  const options = { cwd, env, encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [program, "--check", ...args],
    options,
  );
  // The report wraps its lines and aligns its columns.
  return { code: status, out: stdout.replaceAll(/\s+/g, " "), err: stderr };
}

/** Returns the position of the line of a file that ends with `// line: NAME`. */
export function lineOf(name: string, file = join(LAB, "raft/raft.go")): string {
  const lines = readFileSync(file, "utf8").split("\n");
  return `${basename(file)}:${lines.findIndex((line) => line.endsWith(`// line: ${name}`)) + 1}`;
}
