/** Decides whether the goal of an exercise can be reached, where that can be proved. */
import { capitalized } from "@raftarium/narration";
import {
  canWin,
  latestTermOf,
  parseLogs,
  quorumOf,
  startsWith,
  type Logs,
} from "../questions/logs.ts";
import { findHistory, structuralContradictionsOf } from "../questions/possible-logs.ts";
import { safePrefixOf } from "../questions/safe-entries.ts";
import { explainElection } from "../questions/solve.ts";
import { propertyBrokenBy, type Goal } from "./goals.ts";
import type { RunWithEndTime } from "./observed-run.ts";
import { CLUSTER_STARTED_US } from "./read-exercise.ts";

export type Feasibility =
  | { readonly kind: "possible" | "unknown" }
  | { readonly kind: "impossible"; readonly reason: string };

const impossible = (reason: string): Feasibility => ({ kind: "impossible", reason });
const possibleIf = (isProved: boolean): Feasibility => ({
  kind: isProved ? "possible" : "unknown",
});

function prefixesOf(logs: Logs): Logs {
  return logs.flatMap((log) => log.map((_, at) => log.slice(0, at + 1)));
}

function feasibilityOfLogs(goal: Logs, start: Logs, isNextElection: boolean): Feasibility {
  const latestTerm = latestTermOf(start);
  const stale = prefixesOf(goal).find(
    (prefix) => prefix.at(-1)! <= latestTerm && !start.some((log) => startsWith(log, prefix)),
  );
  if (stale !== undefined)
    return impossible(
      `No node starts with the entries ${stale.join(" ")}, and term ${stale.at(-1)} is over.`,
    );
  if (isNextElection && new Set(goal.flat().filter((term) => term > latestTerm)).size > 1)
    return impossible("Entries of two new terms need two elections.");
  const { prefix } = safePrefixOf(start);
  if (goal.filter((log) => startsWith(log, prefix)).length < quorumOf(start))
    return impossible(`The entries ${prefix.join(" ")} are safe, so they stay on a majority.`);
  return possibleIf(latestTerm === 0 && findHistory(goal) !== null);
}

export function feasibilityOf(goal: Goal, { run, atUs }: RunWithEndTime): Feasibility {
  if (run.missingRule !== undefined) return { kind: "unknown" };
  const property = propertyBrokenBy(goal);
  if (property !== undefined) return impossible(`Correct Raft guarantees ${property}.`);
  const wanted = goal.kind === "produce-logs" ? parseLogs(goal.logs) : [];
  const [contradiction] = structuralContradictionsOf(wanted);
  if (contradiction !== undefined) return impossible(capitalized(contradiction.text));
  const { logs, actions } = run;
  if (logs === undefined || actions.length > 0 || atUs > CLUSTER_STARTED_US || logs.length === 1)
    return { kind: "unknown" };
  const isNextElection = goal.isNextElection === true;
  if (goal.kind === "produce-logs") return feasibilityOfLogs(wanted, logs, isNextElection);
  if (goal.kind === "elect" && isNextElection && !canWin(logs, goal.nodeId))
    return impossible(`Node ${goal.nodeId} cannot win. ${explainElection(logs, goal.nodeId)}`);
  if (goal.kind !== "overwrite-majority") return { kind: "possible" };
  const winners = logs.filter((_, at) => canWin(logs, at + 1));
  const isAtRisk = prefixesOf(logs)
    .filter((prefix) => logs.filter((log) => startsWith(log, prefix)).length >= quorumOf(logs))
    .some((prefix) => winners.some((log) => !startsWith(log, prefix)));
  return isNextElection && !isAtRisk
    ? impossible("Every node that can win has all entries that are on a majority.")
    : possibleIf(isAtRisk);
}
