/**
 * Runs commands as a reader of the docs would, in a private checkout and a network namespace in
 * which all ports are free. `pnpm` and `npx` are replaced with stubs that skip package resolution,
 * and `raftarium` is the package's bundle.
 */
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openNamespace, type Namespace } from "../network/namespace.ts";
import { bundledCommand } from "../processes/bundled-command.ts";
import { stopChildProcess, startChildProcess, type RunningProcess } from "../processes/spawn.ts";

const root = join(import.meta.dirname, "../../..");

export class Terminals {
  readonly #folder: string;
  readonly #namespace: Namespace;
  readonly #open = new Set<RunningProcess>();

  private constructor(folder: string, namespace: Namespace) {
    this.#folder = folder;
    this.#namespace = namespace;
  }

  static async open(): Promise<Terminals> {
    const folder = mkdtempSync(join(tmpdir(), "raftarium-docs-"));
    for (const name of readdirSync(root)) {
      // Do not symlink the checkout's data directory, so that the nodes write their data into the
      // temporary folder.
      if (name !== ".raftarium") symlinkSync(join(root, name), join(folder, name));
    }
    // The guides copy this example from the installed package.
    symlinkSync(join(root, "examples/counter"), join(folder, "counter"));
    mkdirSync(join(folder, ".bin"));
    writeProgram(join(folder, ".bin/pnpm"), pnpmScript());
    writeProgram(join(folder, ".bin/npx"), 'shift 2; exec pnpm "$@"');
    writeProgram(join(folder, ".bin/raftarium"), raftariumScript(await bundledCommand(), folder));
    // The checkout stands in for a global installation of the package.
    mkdirSync(join(folder, ".global"));
    symlinkSync(root, join(folder, ".global/raftarium"));
    writeProgram(
      join(folder, ".bin/npm"),
      `[ "$*" = "root --global" ] && echo '${folder}/.global'`,
    );
    return new Terminals(folder, await openNamespace());
  }

  save(name: string, text: string): void {
    writeFileSync(join(this.#folder, name), text);
  }

  /** Starts a command and leaves it running. */
  start(command: string): RunningProcess {
    const path = `PATH=${join(this.#folder, ".bin")}:${process.env["PATH"]}`;
    const [program, ...args] = this.#namespace.inside("env", [path, "bash", "-c", command]);
    const running = startChildProcess(program, args, this.#folder);
    this.#open.add(running);
    void running.ended.then(() => this.#open.delete(running));
    return running;
  }

  /** Runs a command to completion and returns its output. Throws with that output if it fails. */
  async exec(command: string): Promise<string> {
    const running = this.start(command);
    running.child.stdin?.end();
    const exit = await running.ended;
    if (exit !== 0) throw new Error(`${command}: exit ${exit}\n${running.output()}`);
    return running.output();
  }

  /** Sends SIGINT to all processes of a command, as Ctrl-C does, and returns how it exited. */
  interrupt({ pid, ended }: RunningProcess): Promise<number | string> {
    process.kill(-pid, "SIGINT");
    return ended;
  }

  /** Sends SIGINT to every running command and returns how each one exited. */
  async interruptAll(): Promise<(number | string)[]> {
    const open = [...this.#open];
    for (const { child } of open) child.kill("SIGINT");
    return Promise.all(open.map(({ ended }) => ended));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open].map((running) => stopChildProcess(running)));
    await this.#namespace.close();
  }
}

function writeProgram(file: string, text: string): void {
  writeFileSync(file, `#!/bin/sh\n${text}\n`);
  chmodSync(file, 0o755);
}

function raftariumScript(bundled: string, folder: string): string {
  return `XDG_DATA_HOME='${folder}/.data' exec '${process.execPath}' '${bundled}' "$@"`;
}

/**
 * Returns a stub for `pnpm`: `pnpm NAME …` runs a script of package.json, and `pnpm exec PROGRAM …`
 * runs a package's binary.
 */
function pnpmScript(): string {
  const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly scripts: Readonly<Record<string, string>>;
  };
  const cases = Object.entries(scripts).map(
    ([name, text]) =>
      `${name}) exec ${text.replace(/ (?=(apps|packages|test|tools)\/)/, ` '${root}'/`)} "$@" ;;`,
  );
  return [
    `PATH=${join(root, "node_modules/.bin")}:$PATH`,
    "name=$1; shift",
    "case $name in",
    'exec) exec "$@" ;;',
    ...cases,
    '*) echo "package.json has no script $name" >&2; exit 1 ;;',
    "esac",
  ].join("\n");
}
