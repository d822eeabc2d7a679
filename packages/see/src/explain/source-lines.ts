/**
 * Finds the source lines responsible for a finding, using the `at` field of the program's events.
 */
import { isJsonObject, type JsonObject } from "../events.ts";
import type { NodeState, StatePart } from "../node-state.ts";
import type { Finding, SourceLines } from "../run.ts";

const PARTS: readonly StatePart[] = ["term", "vote", "role", "commit", "log"];
const TEXT_MAX = 300;

/** For each rule, the part of a node's state whose change breaks it. */
const PART_BY_FINDING: Partial<Record<Finding["name"], StatePart>> = {
  "vote for a less up-to-date log": "vote",
  "election safety": "vote",
  "election without a majority": "role",
  "append despite a mismatch": "log",
  "truncation without a conflict": "log",
  "wrong snapshot index": "log",
  "commit without a majority": "commit",
  "commit of an earlier term": "commit",
  "commit of an unverified entry": "commit",
};

/** For each kind of invariant violation (`facts.kind`), the part of the state that causes it. */
const PART_BY_FACTS: Readonly<Record<string, StatePart>> = {
  "two-leaders": "role",
  "committed-missing": "role",
  "term-back": "term",
  "commit-back": "commit",
  "committed-differs": "commit",
  "committed-beyond-log": "commit",
};

/** Records the source lines that a `state` event reports for each part of the state. */
export function recordSourceLines({ changedAt }: NodeState, { at }: JsonObject): void {
  if (!isJsonObject(at)) return;
  for (const part of PARTS) {
    const lines = at[part];
    if (typeof lines === "string" && lines !== "") changedAt[part] = lines.slice(0, TEXT_MAX);
  }
}

/** Returns the source lines that last changed a part of a node's state. */
export function sourceLinesOfState(
  node: NodeState | undefined,
  part: StatePart,
): SourceLines | null {
  const lines = node?.changedAt[part];
  return lines === undefined ? null : { action: part, lines };
}

/** Returns the source lines that caused a `send` or `applied` event. */
export function sourceLinesOfEvent({ raft, at }: JsonObject): SourceLines | null {
  if (typeof at !== "string" || at === "") return null;
  return { action: raft === "applied" ? "apply" : "message", lines: at.slice(0, TEXT_MAX) };
}

export function sourceLinesOfRule(
  name: Finding["name"],
  node: NodeState | undefined,
  event: JsonObject,
): SourceLines | null {
  const part = PART_BY_FINDING[name];
  return sourceLinesOfEvent(event) ?? (part === undefined ? null : sourceLinesOfState(node, part));
}

export function sourceLinesOfInvariant(
  factsKind: string,
  node: NodeState | undefined,
): SourceLines | null {
  return sourceLinesOfState(node, PART_BY_FACTS[factsKind] ?? "log");
}

export function formatSourceLines({ action, lines }: SourceLines): string {
  if (action === "message") return `The message comes from ${lines}.`;
  if (action === "apply") return `The entry is sent to applyCh at ${lines}.`;
  return `The ${action === "commit" ? "commit index" : action} was changed at ${lines}.`;
}
