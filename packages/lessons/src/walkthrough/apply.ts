/** Describes how a node learns that an entry is committed, and how its state machine reaches it. */
import type { LogIndex } from "@raftarium/raft";
import { formatEntries, type Decision } from "../rules/decision.ts";
import { mark, operand } from "../rules/evidence.ts";
import { formatLearnedCommit } from "../rules/state-changes.ts";
import type { Moment } from "./decision.ts";

/** Returns the decision if AppendEntries raises a follower's commitIndex to `index` or beyond. */
export function followedCommit(
  { nodeId, body, before, inbox }: Moment,
  index: LogIndex,
): Decision | null {
  const request = inbox.at(-1);
  if (body.kind !== "commit-advanced" || request?.source !== before.leaderId) return null;
  const { leaderCommit } = request.message;
  if (before.commitIndex >= index || Math.min(body.commitIndex, leaderCommit) < index) return null;
  const left = operand("leaderCommit", leaderCommit, request.source);
  const right = operand("previous commitIndex", before.commitIndex, nodeId);
  return {
    action: formatLearnedCommit(index),
    reason: `: node ${request.source} sends its commitIndex as leaderCommit in AppendEntries, so {it|they} can now apply the entry too`,
    rule: "follow-commit",
    code: "follow-commit",
    isShareable: true,
    mark: mark(`committed entry ${index}`, "yes"),
    comparisons: [{ left, right, result: "newly committed", tone: "yes" }],
    messages: [request],
    entries: [{ nodeId, index }],
    isInferred: true,
  };
}

/** Returns the decision if the node's state machine reaches `index` at this moment. */
export function applyDecision(
  { nodeId, body, before, inbox }: Moment,
  index: LogIndex,
  appliedIndex: LogIndex = before.appliedIndex,
): Decision | null {
  const { commitIndex, commitAtUs, role } = before;
  if (appliedIndex >= index) return null;
  if (body.kind === "restored" && body.snapshotIndex >= index) {
    return {
      action: `resets its state machine to the snapshot of entry ${body.snapshotIndex}`,
      reason: ", without applying the entries that the snapshot covers",
      rule: "install-snapshot",
      mark: mark("restored the snapshot", "yes"),
    };
  }
  if (body.kind === "node-view" && body.view.appliedIndex >= index)
    return {
      action: `reports that its state includes entry ${index}`,
      mark: mark("caught up", "yes"),
    };
  if (body.kind !== "applied" || body.appliedIndex < index) return null;
  const request =
    role === "leader"
      ? undefined
      : inbox.find(({ message }) => message.leaderCommit === commitIndex);
  const cause = request
    ? `leaderCommit in the leader's AppendEntries has raised its commitIndex to`
    : "its commitIndex has reached";
  const left = operand("commitIndex", commitIndex, nodeId);
  const right = operand("previous lastApplied", appliedIndex, nodeId);
  return {
    action: `applies ${formatEntries(appliedIndex + 1, index)}`,
    reason: ` to its state machine, because ${cause} ${commitIndex}`,
    rule: "apply",
    code: request ? "follow-commit-and-apply" : "apply",
    ifBusy: { comparisons: [] },
    fromUs: commitAtUs,
    mark: mark(`applied entry ${index}`, "yes"),
    comparisons: [{ left, right, result: "entries to apply", tone: "yes" }],
    entries: [{ nodeId, index }],
  };
}
