/**
 * Runs the Quint tool. It is installed on first use, because a dependency of the workspace would
 * slow down the first `pnpm dev`.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  openSync,
  readFileSync,
  renameSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { installTool } from "@raftarium/system/install-tool";
import type { Module } from "./translate.ts";

export const SPEC_DIRECTORY = join(import.meta.dirname, "../../packages/raft/spec");
export const SPEC_FILES = ["raft.qnt", "cluster.qnt"] as const;

const PROJECT = join(import.meta.dirname, "quint");
const PROGRAM = join(PROJECT, "node_modules/@informalsystems/quint/dist/src/cli.js");
const CACHE = join(PROJECT, "node_modules/.cache");

export interface QuintResult {
  readonly isSuccess: boolean;
  readonly output: string;
}

/** Pass `--backend typescript` to `run` and `test`, because the default backend is a download. */
export function runQuint(args: readonly string[]): QuintResult {
  if (!existsSync(PROGRAM)) installTool("Quint", PROJECT);
  // Quint exits without waiting for a pipe, which can cut off its output.
  using directory = mkdtempDisposableSync(join(tmpdir(), "raftarium-quint-"));
  const file = join(directory.path, "output");
  const fd = openSync(file, "w");
  const { status } = spawnSync(process.execPath, [PROGRAM, ...args], { stdio: ["ignore", fd, fd] });
  closeSync(fd);
  return { isSuccess: status === 0, output: readFileSync(file, "utf8") };
}

/**
 * Returns the syntax trees of the specification's modules. Parsing takes seconds, so the result is
 * cached until a file changes.
 *
 * @throws Error if the specification has a syntax error or an unknown name.
 */
export function parseSpec(): readonly Module[] {
  const hash = createHash("sha256").update(readFileSync(join(PROJECT, "package.json")));
  for (const file of SPEC_FILES) hash.update(readFileSync(join(SPEC_DIRECTORY, file)));
  const cached = join(CACHE, `${hash.digest("hex")}.json`);
  if (!existsSync(cached)) {
    mkdirSync(CACHE, { recursive: true });
    const partial = `${cached}.${process.pid}`;
    const source = join(SPEC_DIRECTORY, "cluster.qnt");
    // With `--out`, Quint writes its errors to the file too.
    if (!runQuint(["parse", "--out", partial, source]).isSuccess) {
      throw new Error(
        `expected a valid specification, got:\n${runQuint(["parse", source]).output}`,
      );
    }
    renameSync(partial, cached);
  }
  return (JSON.parse(readFileSync(cached, "utf8")) as { modules: Module[] }).modules;
}
