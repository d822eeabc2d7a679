/** Compares the CPU time and peak memory of the published commands with those of their peers. */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { formatHistory } from "@raftarium/linearizability";
import { DEFAULT_SHAPE, generateHistory } from "@raftarium/linearizability/testing";
import { createRandom } from "@raftarium/node";
import { fill } from "../fill.ts";
import { buildGoProgram } from "../go-build.ts";
import { formatRatio, geometricMean, ratioOf } from "../ratio.ts";
import {
  alternate,
  requireBuild,
  requireProgram,
  startSingleNode,
  type RowContext,
} from "./row.ts";

type Command = readonly string[];

interface Usage {
  readonly cpuSeconds: number;
  readonly peakMb: number;
}

interface Repetition {
  readonly rounds: number;
  /** Short commands run repeatedly in each round, because GNU time has a resolution of 10 ms. */
  readonly runs: number;
}

const KEYS = 100_000;
const VALUE = new Uint8Array(110).fill(120);
const HISTORY_SHAPE = {
  ...DEFAULT_SHAPE,
  operations: 100_000,
  clients: 4,
  // Every write gets a response, because the Porcupine model has no unknown outcomes.
  unknownOneIn: 2 ** 30,
  mix: { put: 1, get: 1, delete: 0, cas: 0 },
};
const REPEAT_SCRIPT = 'runs=$1; shift; for _ in $(seq "$runs"); do "$@" >/dev/null || exit; done';

/** Returns the mean CPU time of a command's runs, and their peak memory. Rejects if a run fails. */
async function measureUsage(directory: string, command: Command, runs: number): Promise<Usage> {
  const report = join(directory, "usage");
  const repeated = ["sh", "-c", REPEAT_SCRIPT, "sh", String(runs), ...command];
  // Variables such as NODE_EXTRA_CA_CERTS would slow down the start of every Node.js program.
  const env = { PATH: process.env["PATH"], XDG_CACHE_HOME: join(directory, "cache") };
  await promisify(execFile)("time", ["-f", "%U %S %M", "-o", report, ...repeated], { env });
  const [user, system, peakKb] = readFileSync(report, "utf8").split(" ").map(Number);
  return { cpuSeconds: (user! + system!) / runs, peakMb: peakKb! / 1024 };
}

const cpuSeconds = (usages: Usage[]): number[] => usages.map((usage) => usage.cpuSeconds);
const peakMb = (usages: Usage[]): string =>
  geometricMean(usages.map((usage) => usage.peakMb)).toFixed(0);

/** Runs `raftarium ARGS` and a peer's command in alternating rounds, and describes the result. */
async function compareCommands(
  { directory, dist }: RowContext,
  args: Command,
  peer: { readonly name: string; readonly command: Command },
  { rounds, runs }: Repetition,
): Promise<string> {
  requireProgram("GNU time", "time", "--version");
  const command = [process.execPath, join(dist, "raftarium.js"), ...args];
  // The first run fills the compile cache.
  await measureUsage(directory, command, 1);
  const [ours, theirs] = await alternate(
    rounds,
    () => measureUsage(directory, command, runs),
    () => measureUsage(directory, peer.command, runs),
  );
  const ratio = formatRatio(ratioOf(cpuSeconds(ours), cpuSeconds(theirs)));
  return `${ratio} times the CPU time of ${peer.name}, with ${peakMb(ours)} MB against ${peakMb(theirs)} MB`;
}

export async function measureClientStart(context: RowContext): Promise<string> {
  await using node = await startSingleNode(context.directory);
  await fill(node.client, 1, () => "key", { value: VALUE });
  const args = ["client", "--endpoints", node.address, "get", "key"];
  const peer = { name: "an empty Node.js program", command: [process.execPath, "-e", "0"] };
  return await compareCommands(context, args, peer, { rounds: 6, runs: 10 });
}

export async function measurePrefixGet(context: RowContext): Promise<string> {
  const name = requireProgram("etcdctl", "etcdctl", "version").replace(" version:", "");
  await using node = await startSingleNode(context.directory);
  await fill(node.client, KEYS, (at) => `key/${at}`, { value: VALUE });
  const args = ["--endpoints", node.address, "get", "--prefix", "key/"];
  const peer = { name, command: ["etcdctl", ...args] };
  return await compareCommands(context, ["client", ...args], peer, { rounds: 8, runs: 1 });
}

export async function measureCheckHistory(context: RowContext): Promise<string> {
  const { directory } = context;
  const build = buildGoProgram(
    join(import.meta.dirname, "porcupine"),
    join(directory, "porcupine"),
  );
  const porcupine = await requireBuild("Porcupine", build);
  const compare = (keys: number, rounds: number): Promise<string> => {
    const file = join(directory, "history.jsonl");
    writeFileSync(
      file,
      formatHistory(generateHistory({ ...HISTORY_SHAPE, keys }, createRandom(1))),
    );
    const peer = { name: "Porcupine", command: [porcupine, file] };
    const args = ["check-history", file, "--timeout", "300s"];
    return compareCommands(context, args, peer, { rounds, runs: 1 });
  };
  return `${await compare(100, 6)}; on one register, ${await compare(1, 3)}`;
}
