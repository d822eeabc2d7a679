/** Runs the table of disturbances on two packages, and prints the outcomes that differ. */
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import { freePorts } from "../../packages/supervisor/src/ports.ts";
import { ProcessTree } from "../../packages/system/src/process-tree.ts";
import { withStopSignal } from "../../packages/system/src/stop-signal.ts";
import { startChildProcess } from "../e2e/processes/spawn.ts";
import { print } from "../support/command.ts";
import { DISTURBANCES, type Sandbox } from "./disturbances.ts";

const ALL_KEYS = { key: "\0", rangeEnd: "\0" };

/** An unpacked package, with one of its nodes. */
class Installation {
  readonly #directory: string;
  readonly #endpoint: string;
  readonly #connection: ReturnType<typeof connectNodes>;
  /** The prefix of the markers in the environment of the processes that were started here. */
  readonly #marker = randomUUID();

  constructor(tarball: string, parent: string, port: number) {
    this.#directory = mkdtempSync(join(parent, "package-"));
    const address = `127.0.0.1:${port}`;
    this.#endpoint = address;
    execFileSync("tar", ["-xzf", tarball, "-C", this.#directory]);
    const main = join(this.#directory, "package/dist/raftarium.js");
    const shim = `#!/bin/sh\necho $$ >tool; exec "${process.execPath}" "${main}" "$@"`;
    writeFileSync(join(this.#directory, "raftarium"), shim, { mode: 0o755 });
    this.#connection = connectNodes([address], { timeoutMs: 60_000 });
    const sandbox = this.#createSandbox("node");
    const config = { cluster: "c", id: 1, listen: address, dataDir: "data" };
    sandbox.write("node.json", JSON.stringify({ ...config, peers: [{ id: 1, address }] }));
    sandbox.start("raftarium node --config node.json");
  }

  async run(name: string): Promise<string> {
    const cleared = await this.#connection.client.deleteRange(ALL_KEYS);
    if (cleared.outcome !== "ok") throw new Error(cleared.message);
    try {
      return await DISTURBANCES.get(name)!(this.#createSandbox("row"));
    } finally {
      new ProcessTree({ marker: `${this.#marker} row` }).kill();
    }
  }

  close(): void {
    this.#connection.close();
    new ProcessTree({ marker: this.#marker }).kill();
  }

  #createSandbox(purpose: "node" | "row"): Sandbox {
    const cwd = mkdtempSync(join(this.#directory, `${purpose}-`));
    const env = {
      PATH: `${this.#directory}${delimiter}${process.env["PATH"]}`,
      HOME: this.#directory,
      TMPDIR: cwd,
      RAFTARIUM_ENDPOINTS: this.#endpoint,
      COMPARISON_MARKER: `${this.#marker} ${purpose}`,
    };
    return {
      endpoint: this.#endpoint,
      start: (line) => startChildProcess("sh", ["-c", `ulimit -c 0; exec ${line}`], cwd, env, true),
      read: (file) =>
        existsSync(join(cwd, file)) ? readFileSync(join(cwd, file), "utf8").trim() : "",
      write: (file, text) => writeFileSync(join(cwd, file), text),
      countKeys: async () => {
        const found = await this.#connection.client.range(ALL_KEYS);
        if (found.outcome !== "ok") throw new Error(found.message);
        return found.value.kvs.length;
      },
    };
  }
}

/** Returns the exit code. A difference is no failure, because it may be a correction. */
export async function comparePackages(
  directory: string,
  tarballs: readonly string[],
  pattern = "",
): Promise<number> {
  if (process.platform !== "linux") throw new Error(`expected Linux, found ${process.platform}`);
  const names = [...DISTURBANCES.keys()].filter((name) => new RegExp(pattern).test(name));
  const ports = await freePorts(tarballs.length);
  const installations: Installation[] = [];
  const close = (): void => installations.forEach((each) => each.close());
  // The processes have sessions of their own, which Ctrl-C does not reach.
  process.once("exit", close);
  return withStopSignal(async (signal) => {
    for (const tarball of tarballs)
      installations.push(new Installation(tarball, directory, ports.pop()!));
    let differenceCount = 0;
    for (const name of names) {
      const [before, after] = await Promise.all(installations.map((each) => each.run(name)));
      if (signal.aborted) return 1;
      if (before === after) continue;
      differenceCount += 1;
      print(`${name}\n  old: ${before}\n  new: ${after}`);
    }
    print(`${differenceCount} of ${names.length} outcomes differ.`);
    return names.length > 0 ? 0 : 1;
  }).finally(close);
}
