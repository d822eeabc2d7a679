/** Packs the npm package and provides a project outside the checkout in which to install it. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { startChildProcess, type RunningProcess } from "../processes/spawn.ts";

export const root = join(import.meta.dirname, "../../..");

/**
 * Packs the checkout and returns the tarball's path. If the variable `PACKED` is set, returns that
 * path instead.
 */
export function packTarball(directory: string): string {
  const prebuilt = process.env["PACKED"];
  if (prebuilt !== undefined) return prebuilt;
  runToCompletion(process.execPath, [
    join(root, "apps/raftarium/pack/main.ts"),
    "--out",
    directory,
  ]);
  const name = readdirSync(directory).find((each) => each.endsWith(".tgz"));
  if (name === undefined) throw new Error(`expected a .tgz in ${directory}, found none`);
  return join(directory, name);
}

/**
 * A temporary npm project outside the checkout, with its own data and cache directories and none of
 * the checkout's binaries on its PATH.
 */
export class ExternalProject {
  readonly directory: string;
  readonly #env: NodeJS.ProcessEnv;

  /** @param node the Node.js executable that runs the project's programs */
  constructor(node = process.execPath) {
    this.directory = mkdtempSync(join(tmpdir(), "raftarium package "));
    writeFileSync(join(this.directory, "package.json"), '{ "private": true, "type": "module" }\n');
    const { PATH = "", ...others } = process.env;
    this.#env = {
      ...Object.fromEntries(
        Object.entries(others).filter(
          ([name]) => !/^(npm_|NODE_(ENV|OPTIONS|COMPILE_CACHE)$)/.test(name),
        ),
      ),
      PATH: [dirname(node), ...PATH.split(delimiter).filter((path) => !path.startsWith(root))].join(
        delimiter,
      ),
      XDG_DATA_HOME: join(this.directory, "data"),
      XDG_CACHE_HOME: join(this.directory, "cache"),
    };
  }

  path(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }

  write(name: string, text: string): void {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text);
  }

  /** Copies a file into the project. `source` is relative to the repository root. */
  copy(source: string, name: string): void {
    cpSync(join(root, source), this.path(name));
  }

  /** Runs a command to completion and returns its standard output. */
  exec(program: string, ...args: readonly string[]): string {
    return runToCompletion(program, args, { cwd: this.directory, env: this.#env });
  }

  start(program: string, ...args: readonly string[]): RunningProcess {
    return startChildProcess(program, args, this.directory, this.#env);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}

interface SpawnOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
}

function runToCompletion(
  program: string,
  args: readonly string[],
  options: SpawnOptions = {},
): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    ...options,
    encoding: "utf8",
  });
  if (status === 0) return stdout;
  throw new Error(
    `${[program, ...args].join(" ")} exited with ${error?.message ?? status}:\n${stdout}${stderr}`,
  );
}
