/** Finds the lines of the program that are responsible for a finding, from the `at` of its events. */
import { isJsonObject, type JsonObject } from "../events.ts";
import type { NodeState, StatePart } from "../node-state.ts";
import type { Finding, SourceLines } from "../run.ts";

const PARTS: readonly StatePart[] = ["term", "vote", "role", "commit", "log"];
const TEXT_MAX = 300;

/** The part of the state whose change breaks each rule. */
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

/** The same for the invariants, by the kind of the checker's facts. */
const PART_BY_FACTS: Readonly<Record<string, StatePart>> = {
  "two-leaders": "role",
  "committed-missing": "role",
  "term-back": "term",
  "commit-back": "commit",
  "committed-differs": "commit",
  "committed-beyond-log": "commit",
};

/** Remembers the lines that a `state` event names. */
export function recordLines({ changedAt }: NodeState, { at }: JsonObject): void {
  if (!isJsonObject(at)) return;
  for (const part of PARTS) {
    const lines = at[part];
    if (typeof lines === "string" && lines !== "") changedAt[part] = lines.slice(0, TEXT_MAX);
  }
}

/** Returns the lines that last changed a part of a node's state. */
export function linesOfPart(node: NodeState | undefined, part: StatePart): SourceLines | null {
  const lines = node?.changedAt[part];
  return lines === undefined ? null : { action: part, lines };
}

/** Returns the lines at which a `send` or `applied` event was caused. */
export function linesOfEvent({ raft, at }: JsonObject): SourceLines | null {
  if (typeof at !== "string" || at === "") return null;
  return { action: raft === "applied" ? "apply" : "message", lines: at.slice(0, TEXT_MAX) };
}

export function linesOfRule(
  name: Finding["name"],
  node: NodeState | undefined,
  event: JsonObject,
): SourceLines | null {
  const part = PART_BY_FINDING[name];
  return linesOfEvent(event) ?? (part === undefined ? null : linesOfPart(node, part));
}

export function linesOfInvariant(
  factsKind: string,
  node: NodeState | undefined,
): SourceLines | null {
  return linesOfPart(node, PART_BY_FACTS[factsKind] ?? "log");
}

export function formatSource({ action, lines }: SourceLines): string {
  if (action === "message") return `The message comes from ${lines}.`;
  if (action === "apply") return `The entry is sent to applyCh at ${lines}.`;
  return `The ${action === "commit" ? "commit index" : action} was changed at ${lines}.`;
}
