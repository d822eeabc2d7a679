/**
 * The final checks of a chaos run: no write was lost, the stores agree, and the history is
 * linearizable.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { checkLinearizable, formatHistory, historyPage } from "@raftarium/linearizability";
import type { ChaosCluster } from "./cluster.ts";
import type { Programs } from "./programs.ts";
import type { Record } from "./record.ts";
import type { Sharers } from "./sharers.ts";
import { compareStores, untilAllServe } from "./stores.ts";
import type { OnceWriters } from "./writers.ts";

export interface Verdict {
  /** Descriptions of the violations that were found, including lost writes. */
  readonly wrong: string[];
  /** The checks that could not be completed, each with its reason. */
  readonly unjudged: string[];
}

const SERVE_MS_MAX = 60_000;
const CHECK_MS_MAX = 120_000;

/** Checks the cluster's final state. All faults must be healed and all writers stopped. */
export async function judgeCluster(
  { clients, anyNode }: ChaosCluster,
  sharers: Sharers,
  writers: OnceWriters,
  programs: Programs,
): Promise<Verdict> {
  const startMs = performance.now();
  const isOver = (): boolean => performance.now() - startMs > SERVE_MS_MAX;
  const revision = await untilAllServe(clients, isOver);
  const verdict: Verdict = { wrong: [], unjudged: [] };
  if (revision === null) {
    verdict.wrong.push(
      `some nodes were still not serving ${SERVE_MS_MAX / 1000} s after all faults were healed`,
    );
  }
  const silent = await sharers.readAll();
  if (silent > 0)
    verdict.unjudged.push(`${silent} nodes did not respond to all of the final reads`);
  const lost = await writers.judge(anyNode);
  if (lost === null) verdict.unjudged.push("the acknowledged writes could not be read back");
  else verdict.wrong.push(...lost, ...(await programs.judge(writers.found)));
  if (revision !== null) {
    const differences = await compareStores(clients, revision);
    if (differences === null) verdict.unjudged.push("the nodes' stores could not be compared");
    else verdict.wrong.push(...differences);
  }
  return verdict;
}

/**
 * Checks the history for linearizability, and writes it and its HTML visualization to `directory`.
 */
export async function judgeHistory(
  { title, note, directory }: { title: string; note: string; directory: string },
  { operations }: Sharers,
  { faults }: Record,
): Promise<Verdict & { readonly files: readonly string[] }> {
  const history = operations.toSorted((left, right) => left.call - right.call);
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
  const result = checkLinearizable(history, { thorough: true, isOutOfTime });
  const lines = history.map((_, index) => index + 1);
  const files = ["history.jsonl", "history.html"].map((name) => join(directory, name));
  const [text = "", page = ""] = files;
  await writeFile(text, formatHistory(history, faults));
  await writeFile(page, historyPage({ title, history, result, faults, lines, note }));
  const { verdict, sentence } = result;
  return {
    wrong: verdict === "illegal" ? [`the history is not linearizable: ${sentence}`] : [],
    unjudged:
      verdict === "unknown" ? [`the linearizability check did not finish: ${sentence}`] : [],
    files,
  };
}
