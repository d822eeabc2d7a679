/** Parses the command line of `pnpm chaos`. */
import { existsSync, readdirSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import type { TimedAction } from "@raftarium/faults";
import { readActionFile } from "@raftarium/faults/action-file";
import { readFileUpTo } from "@raftarium/system/bounded-files";
import { TEXT_BYTES_MAX, textOfFile } from "@raftarium/bytes/file-text";
import { FAULT_KINDS, type FaultKind, type PlanOptions } from "./plan.ts";
import { parseIntegerOption } from "../../test/support/command.ts";

export const USAGE = `usage: pnpm chaos [options]

Injects faults into real raft-node processes, each on its own virtual host: kills, pauses, partitions
(two-sided, one-way and bridged), packet loss, full disks and lost data directories. Clients record
their requests and responses. At the end all faults are healed, and the history, the acknowledged
writes and the nodes' stores are checked.

  --minutes M   how long to inject faults (default 1); healing and checking take a little longer
  --seed S      seed of the fault schedule (default: a random seed, which is printed)
  --nodes N     number of nodes, from 3 to 9 (default 5)
  --only KINDS  inject only these faults, such as kill,pause. Kinds: ${FAULT_KINDS.join(", ")}
  --actions F   take the faults from an action file saved in the web UI instead of from the seed
  --connect     run the nodes with peerTransport: connect, as the playground does
  --plan        print the fault schedule without starting any node
  --out DIR     directory for the history, its visualization and the logs (default .raftarium/chaos-SEED)
  --help        print this help

The same seed gives the same fault schedule, but the processes behave differently in each run. Ctrl-C
stops a run early and checks the results so far. The command requires Linux, root, ip and nft.

Exit codes: 0 if all checks passed; 1 after an invariant violation, a lost write or an unexpected exit
of a node; 2 if the result is inconclusive; 64 for invalid options.
`;

export interface Options {
  readonly help: boolean;
  readonly connect: boolean;
  readonly plan: boolean;
  readonly minutes: number;
  readonly seed: number;
  readonly nodes: number;
  readonly only: readonly FaultKind[];
  readonly out: string;
  /** The actions saved from the web UI, or null if the faults are generated from the seed. */
  readonly actions: readonly TimedAction[] | null;
}

/** Returns the options that determine the fault schedule. */
export function planOptionsOf({ seed, nodes, minutes, only }: Options): PlanOptions {
  return { seed, hostCount: nodes, totalMs: minutes * 60_000, kinds: only };
}

const SEED_MAX = 2 ** 32 - 1;
const MINUTES_MAX = 24 * 60;

/** @throws Error with a message for the user if an option is invalid */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: "string", default: "1" },
      seed: { type: "string", default: String(Math.floor(Math.random() * 1e6)) },
      nodes: { type: "string", default: "5" },
      only: { type: "string", default: FAULT_KINDS.join(",") },
      out: { type: "string" },
      actions: { type: "string" },
      connect: { type: "boolean", default: false },
      plan: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const seed = parseIntegerOption("--seed", values.seed, 0, SEED_MAX);
  return {
    help: values.help,
    connect: values.connect,
    plan: values.plan,
    minutes: readMinutes(values.minutes),
    seed,
    nodes: parseIntegerOption("--nodes", values.nodes, 3, 9),
    only: values.only.split(",").map(readKind),
    actions: values.actions === undefined ? null : readFile(values.actions),
    out: values.out === undefined ? `.raftarium/chaos-${seed}` : readOut(values.out),
  };
}

/** A run replaces each `data-N`, which is an earlier run's only if `host-N.log` is beside it. */
function readOut(directory: string): string {
  const names = existsSync(resolve(directory)) ? readdirSync(resolve(directory)) : [];
  const foreign = names.find(
    (name) => /^data-\d$/.test(name) && !names.includes(`${name.replace("data", "host")}.log`),
  );
  if (foreign === undefined) return directory;
  throw new Error(
    `cannot use --out: expected only an earlier run's data, found ${foreign}; choose another directory`,
  );
}

function readFile(file: string): readonly TimedAction[] {
  let text: string;
  try {
    text = textOfFile(readFileUpTo(file, TEXT_BYTES_MAX));
  } catch (error) {
    const found = (error as Error).message;
    throw new Error(`cannot read --actions ${file}: ${found}`, { cause: error });
  }
  return readActionFile(text).actions;
}

function readMinutes(text: string): number {
  const value = Number(text);
  if (text.trim() !== "" && value > 0 && value <= MINUTES_MAX) return value;
  throw new Error(
    `cannot read --minutes: expected a number above 0, up to ${MINUTES_MAX}, got "${text}"`,
  );
}

function readKind(text: string): FaultKind {
  const kind = FAULT_KINDS.find((each) => each === text.trim());
  if (kind !== undefined) return kind;
  throw new Error(
    `cannot read --only: expected one or more of ${FAULT_KINDS.join(", ")}, got "${text}"`,
  );
}
