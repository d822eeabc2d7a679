/**
 * The release gate, which compares the CPU time per request with that of another checkout. Both
 * clusters are under load at once on one CPU, so that changes in its speed cancel. Each trial has new
 * processes, because V8 optimizes equal code differently from one process to the next. The gate also
 * limits the garbage that a leader leaves in the old generation, which needs no baseline.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { startCluster } from "../../test/e2e/processes/cluster.ts";
import type { Baseline } from "./baseline.ts";
import { RATIOS, benchClusters, measureRound } from "./compare.ts";
import { buildLibrary, measurePromotedBytes, runRound, startWorkers } from "./embedded/measure.ts";
import { createLoadClient, type LoadClient } from "./go-client.ts";
import { formatRatio, ratioOf, type Ratio } from "./ratio.ts";

const CLIENTS = 64;
/** The first workload also waits for V8 to optimize the code that all of them share. */
const FIRST_WARM_UP_SECONDS = 12;
const WARM_UP_SECONDS = 4;
const SECONDS = 6;
const TRIALS_MIN = 6;
const TRIALS_MAX = 16;
/** A ratio above this fails once its interval excludes equal cost. */
const RATIO_MAX = 1.05;
/** A pass requires an interval that excludes this ratio. */
const REGRESSION_RATIO = 1.1;
/** The limit of the bytes that a leader promotes for each proposal. */
export const PROMOTED_BYTES_MAX = 100;

type Log = (line: string) => void;
type Verdict = "passed" | "slower" | "inconclusive";

export interface GateResult {
  readonly rows: readonly GateRow[];
  readonly promotedBytes: number;
}

interface GateRow {
  readonly workload: string;
  readonly ratio: Ratio;
  readonly verdict: Verdict;
}

interface Subject<Workload> extends AsyncDisposable {
  /** Runs a workload, and returns the CPU time of the whole cluster per request. */
  cpuUs(workload: Workload, seconds: number): Promise<number>;
}

type Starter<Workload> = (directory: string) => Promise<Subject<Workload>>;

export function verdictOf({ value, low, high }: Ratio): Verdict {
  if (value > RATIO_MAX) return low > 1 ? "slower" : "inconclusive";
  return high < REGRESSION_RATIO ? "passed" : "inconclusive";
}

export function hasPassed({ rows, promotedBytes }: GateResult): boolean {
  return promotedBytes <= PROMOTED_BYTES_MAX && rows.every(({ verdict }) => verdict === "passed");
}

export async function runGate(
  directory: string,
  baseline: Baseline,
  log: Log,
): Promise<GateResult> {
  const client = await createLoadClient(directory);
  const stores = [startCluster, baseline.startCluster].map((start) => storeStarter(start, client));
  const ours = await buildLibrary(join(directory, "ours"));
  const theirs = await buildLibrary(join(directory, "theirs"), baseline.directory);
  const embedded = [ours, theirs].map(embeddedStarter);
  const promotedBytes = await measurePromotedBytes(ours, join(directory, "promotion"));
  pinToOneCpu();
  log(`CPU time per request from ${CLIENTS} clients, as a ratio to ${baseline.commit}`);
  const data = join(directory, "data");
  const rows = [
    ...(await runTrials(["leader", "follower"], embedded, data, log)),
    ...(await runTrials(["put", "get", "cas"], stores, data, log)),
  ];
  for (const { workload, ratio, verdict } of rows) {
    log(`${workload.padEnd(10)}${formatRatio(ratio)}  ${verdict}`);
  }
  const verdict = hasPassed({ rows: [], promotedBytes }) ? "passed" : "failed";
  log(
    `promoted  ${promotedBytes.toFixed(0)} bytes per proposal, at most ${PROMOTED_BYTES_MAX}  ${verdict}`,
  );
  return { rows, promotedBytes };
}

/** Pins this process and its later children, because virtual CPUs differ in speed at any moment. */
function pinToOneCpu(): void {
  const status = readFileSync("/proc/self/status", "utf8");
  const [, cpu = "0"] = /^Cpus_allowed_list:\s*(\d+)/m.exec(status) ?? [];
  execFileSync("taskset", ["--all-tasks", "--cpu-list", "--pid", cpu, String(process.pid)]);
}

/** Repeats trials until every workload has a verdict. The first starter is ours. */
async function runTrials<Workload extends string>(
  workloads: readonly Workload[],
  starters: readonly Starter<Workload>[],
  directory: string,
  log: Log,
): Promise<GateRow[]> {
  const samples = workloads.map((workload) => ({
    workload,
    ours: [] as number[],
    theirs: [] as number[],
  }));
  for (let trial = 1; ; trial += 1) {
    rmSync(directory, { recursive: true, force: true });
    await using stack = new AsyncDisposableStack();
    const subjects: Subject<Workload>[] = [];
    // The order alternates, so that neither cluster always starts first.
    const inOrder = <Item>(items: readonly Item[]): readonly Item[] =>
      trial % 2 === 0 ? items.toReversed() : items;
    for (const start of inOrder(starters)) {
      subjects.push(stack.use(await start(join(directory, String(subjects.length)))));
    }
    for (const { workload, ours, theirs } of samples) {
      const load = (seconds: number): Promise<number[]> =>
        Promise.all(subjects.map((subject) => subject.cpuUs(workload, seconds)));
      await load(workload === workloads[0] ? FIRST_WARM_UP_SECONDS : WARM_UP_SECONDS);
      const [oursUs = Number.NaN, theirsUs = Number.NaN] = inOrder(await load(SECONDS));
      ours.push(oursUs);
      theirs.push(theirsUs);
      log(`  trial ${trial}, ${workload}: ${oursUs.toFixed(1)} µs to ${theirsUs.toFixed(1)} µs`);
    }
    const rows = samples.map(({ workload, ours, theirs }) => {
      const ratio = ratioOf(ours, theirs);
      return { workload, ratio, verdict: verdictOf(ratio) };
    });
    const isDecided = rows.every(({ verdict }) => verdict !== "inconclusive");
    if (trial >= (isDecided ? TRIALS_MIN : TRIALS_MAX)) return rows;
  }
}

function storeStarter(
  start: typeof startCluster,
  client: LoadClient,
): Starter<"put" | "get" | "cas"> {
  return async (directory) => {
    const nodes = await start(3, { log: { level: "warn" } }, directory);
    const cluster = benchClusters(nodes, null)[0]!;
    return {
      async cpuUs(operation, seconds) {
        const workload = { operation, target: "all", clients: CLIENTS } as const;
        const measured = await measureRound(cluster, client, workload, seconds);
        if (measured.errors > 0) {
          throw new Error(
            `expected every request to succeed, got "${measured.firstError}"; use an idle host`,
          );
        }
        return RATIOS["processor time"](measured);
      },
      [Symbol.asyncDispose]: () => nodes.close(),
    };
  };
}

function embeddedStarter(command: readonly string[]): Starter<"leader" | "follower"> {
  return async (directory) => {
    const cluster = await startWorkers([...command, "defined"], directory);
    return {
      cpuUs: async (role, seconds) => (await runRound({ cluster, role }, CLIENTS, seconds)).cpuUs,
      [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
    };
  };
}
