/** Formats times, counts, findings and messages for `raftarium see`. */
import { RULE_STATEMENTS, type Finding, type Run } from "@raftarium/see";
import { invariantName, capitalized } from "@raftarium/narration";
import type { ReferencedMessage } from "./run-collector.ts";
import { hasViolation } from "./output-controller.ts";

/** Formats a time since the start of the run, such as "1.143 s". */
export function formatRunTime(us: number): string {
  return `${(Math.max(0, us) / 1_000_000).toFixed(3)} s`;
}

export function findingTitle({ kind, name }: Finding): string {
  if (kind !== "promise") return capitalized(name);
  return name in RULE_STATEMENTS
    ? "A rule of Raft is broken"
    : `${capitalized(invariantName(name))} is broken`;
}

export function countRunsByOutcome(runs: readonly Run[]) {
  const count = (predicate: (run: Run) => boolean): number => runs.filter(predicate).length;
  return {
    passed: count(({ outcome }) => outcome === "passed"),
    failed: count(({ outcome }) => outcome === "failed"),
    broken: count(hasViolation),
  };
}

/** Returns the short label of a message's arrow. */
export function messageLabel({ message }: ReferencedMessage): string {
  const { kind, reply, success, entryCount, prevLogIndex } = message;
  if (reply) return success ? "yes" : "no";
  if (kind === "vote" || kind === "pre-vote") return "vote?";
  if (kind !== "append") return kind;
  const [first, last] = [prevLogIndex + 1, prevLogIndex + entryCount];
  return first === last ? `index ${last}` : `index ${first} to ${last}`;
}
