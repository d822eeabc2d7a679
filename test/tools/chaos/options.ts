/** The command line of `pnpm chaos`. */
import { parseArgs } from "node:util";
import type { TimedAction } from "@raftarium/faults";
import { readActionFile } from "@raftarium/faults/action-file";
import { readFileUpTo } from "@raftarium/system/bounded-files";
import { TEXT_BYTES_MAX, textOfFile } from "@raftarium/protocol/file-text";
import { FAULT_KINDS, type FaultKind, type PlanOptions } from "./plan.ts";
import { wholeNumber } from "../../support/command.ts";

export const USAGE = `usage: pnpm chaos [options]

Real raft-node processes, each on a host of its own, under every fault: killed, paused, cut off (two
sides, one way, bridged), with packets lost, full disks and lost directories. Clients write down what
they were answered; in the end all faults are healed, and the history, the acknowledged writes and the
nodes' stores are judged.

  --minutes M   how long faults come (default 1); healing and judging take a little more
  --seed S      which faults, and when (default: by chance, and printed)
  --nodes N     3 to 9 (default 5)
  --only KINDS  only these faults, as in kill,pause: of ${FAULT_KINDS.join(", ")}
  --actions F   in place of a seed's faults, those of a list that was saved on the page
  --plan        print the faults of this seed, and start nothing
  --out DIR     where the history, its page and the nodes' logs go (default .raftarium/chaos-SEED)
  --help        this text

The same seed gives the same plan of faults; what the processes make of it differs each time. Ctrl-C
ends a run early, with a verdict on what was seen so far. Needs Linux, root, ip and nft.

Exit code 0: nothing was violated or lost, and no node ended by itself. 1: something was. 2: it could
not be judged. 64: bad options.
`;

export interface Options {
  readonly help: boolean;
  readonly plan: boolean;
  readonly minutes: number;
  readonly seed: number;
  readonly nodes: number;
  readonly only: readonly FaultKind[];
  readonly out: string;
  /** What was done by hand; null: the seed says what comes. */
  readonly actions: readonly TimedAction[] | null;
}

/** What of it decides which faults come when. */
export function planOptionsOf({ seed, nodes, minutes, only }: Options): PlanOptions {
  return { seed, hostCount: nodes, totalMs: minutes * 60_000, kinds: only };
}

const SEED_MAX = 2 ** 32 - 1;
const MINUTES_MAX = 24 * 60;

/** @throws Error in words for the user. */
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
      plan: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  const seed = wholeNumber("--seed", values.seed, 0, SEED_MAX);
  return {
    help: values.help,
    plan: values.plan,
    minutes: readMinutes(values.minutes),
    seed,
    nodes: wholeNumber("--nodes", values.nodes, 3, 9),
    only: values.only.split(",").map(readKind),
    actions: values.actions === undefined ? null : readFile(values.actions),
    out: values.out ?? `.raftarium/chaos-${seed}`,
  };
}

function readFile(file: string): readonly TimedAction[] {
  let text: string;
  try {
    text = textOfFile(readFileUpTo(file, TEXT_BYTES_MAX));
  } catch (error) {
    const found = (error as Error).message;
    throw new Error(`cannot read --actions: expected a file, got ${found}`, { cause: error });
  }
  return readActionFile(text);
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
  throw new Error(`cannot read --only: expected some of ${FAULT_KINDS.join(", ")}, got "${text}"`);
}
