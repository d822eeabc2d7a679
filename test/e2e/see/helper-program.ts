/** Compiles and runs a program that uses a logging helper of `raftarium see`. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { missingCommand } from "../../support/requirements.ts";

export const HELPERS = join(import.meta.dirname, "../../../apps/see/helpers");

export interface Language {
  readonly helper: string;
  /** The file name of the program that uses the helper. */
  readonly file: string;
  readonly program: string;
  readonly commands: readonly (readonly [string, ...string[]])[];
}

export function missingCompiler({ commands: [[compiler] = [""]] }: Language): string | undefined {
  return missingCommand(compiler, compiler === "go" ? "version" : "--version");
}

export function compileAndRun({ helper, file, program, commands }: Language): string {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-helpers-"));
  copyFileSync(join(HELPERS, helper), join(directory, helper));
  writeFileSync(join(directory, file), program);
  let printed = "";
  for (const [command, ...args] of commands) {
    const done = spawnSync(command, args, { cwd: directory, encoding: "utf8" });
    expect(done.status, `${command}: ${done.stderr}${done.stdout}`).toBe(0);
    printed = done.stdout;
  }
  return printed;
}
