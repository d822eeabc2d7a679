/**
 * The final checks of a chaos run: no write was lost, the stores agree, and the history is
 * linearizable.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { checkLinearizable, formatHistory, historyPage } from "@raftarium/linearizability";
import type { ChaosCluster } from "./cluster.ts";
import type { WatchAndLockWorkload } from "./watch-lock-workload.ts";
import type { RunLog } from "./run-log.ts";
import type { RegisterWorkload } from "./register-workload.ts";
import { compareStores, untilAllServe } from "./stores.ts";
import type { UniqueWriteWorkload } from "./unique-write-workload.ts";

export interface Verdict {
  /** Descriptions of the violations that were found, including lost writes. */
  readonly violations: string[];
  /** The checks that could not be completed, each with its reason. */
  readonly inconclusive: string[];
}

const SERVE_TIMEOUT_MS = 60_000;
const CHECK_TIMEOUT_MS = 120_000;

/** Checks the cluster's final state. All faults must be healed and all writers stopped. */
export async function checkCluster(
  { clients, anyNode }: ChaosCluster,
  registers: RegisterWorkload,
  writers: UniqueWriteWorkload,
  watchesAndLocks: WatchAndLockWorkload,
): Promise<Verdict> {
  const startMs = performance.now();
  const isOver = (): boolean => performance.now() - startMs > SERVE_TIMEOUT_MS;
  const revision = await untilAllServe(clients, isOver);
  const verdict: Verdict = { violations: [], inconclusive: [] };
  if (revision === null) {
    verdict.violations.push(
      `some nodes were still not serving ${SERVE_TIMEOUT_MS / 1000} s after all faults were healed`,
    );
  }
  const unresponsiveCount = await registers.readAll();
  if (unresponsiveCount > 0)
    verdict.inconclusive.push(
      `${unresponsiveCount} nodes did not respond to all of the final reads`,
    );
  const lost = await writers.check(anyNode);
  if (lost === null) verdict.inconclusive.push("the acknowledged writes could not be read back");
  else verdict.violations.push(...lost, ...(await watchesAndLocks.check(writers.found)));
  if (revision !== null) {
    const differences = await compareStores(clients, revision);
    if (differences === null) verdict.inconclusive.push("the nodes' stores could not be compared");
    else verdict.violations.push(...differences);
  }
  return verdict;
}

/**
 * Checks the history for linearizability, and writes it and its HTML visualization to `directory`.
 */
export async function checkHistory(
  { title, note, directory }: { title: string; note: string; directory: string },
  { operations }: RegisterWorkload,
  { faults }: RunLog,
): Promise<Verdict & { readonly files: readonly string[] }> {
  const history = operations.toSorted((left, right) => left.call - right.call);
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_TIMEOUT_MS;
  const result = checkLinearizable(history, { thorough: true, isOutOfTime });
  const lines = history.map((_, index) => index + 1);
  const files = ["history.jsonl", "history.html"].map((name) => join(directory, name));
  const [text = "", page = ""] = files;
  await writeFile(text, formatHistory(history, faults));
  await writeFile(page, historyPage({ title, history, result, faults, lines, note }));
  const { verdict, sentence } = result;
  return {
    violations: verdict === "illegal" ? [`the history is not linearizable: ${sentence}`] : [],
    inconclusive:
      verdict === "unknown" ? [`the linearizability check did not finish: ${sentence}`] : [],
    files,
  };
}
