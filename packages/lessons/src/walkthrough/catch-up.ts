/** Selects the decisions with which a leader repairs one follower's log. */
import { nodeById, type BodyOf, type Observation } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { mark, operand } from "../rules/evidence.ts";
import { decided, type Moment, type Selector, type TimedDecision } from "./decision.ts";
import { applyDecision } from "./apply.ts";
import { replyDecision } from "./replies.ts";
import { roleDecision } from "./roles.ts";

export function catchUpSelector(followerId: NodeId, index: LogIndex, toUs: number): Selector {
  let previousAppliedIndex = 0;
  /** True while the follower applies a long range that includes `index` over several turns. */
  let isApplying = false;
  function takeApply(moment: Moment): Decision | null {
    const { body, before } = moment;
    if (before.appliedIndex >= index) return null;
    if (!isApplying) previousAppliedIndex = before.appliedIndex;
    if (body.kind === "applied") isApplying = before.commitIndex >= index;
    if (body.kind === "node-view" || body.kind === "restored") isApplying = false;
    return applyDecision(moment, index, previousAppliedIndex);
  }
  return {
    take(moment) {
      // A follower may apply entries before its disk has them and it replies.
      if ((moment.request?.atUs ?? moment.timeUs) > toUs) return [];
      const applied = moment.nodeId === followerId ? takeApply(moment) : null;
      const decision = applied ? { ...applied, isOutcome: true } : repairOf(moment, followerId);
      return decided(moment, decision);
    },
    /** Ends at the installation of a snapshot that covers the index, which includes the restore. */
    prune(decisions) {
      const restore = decisions.find(
        ({ isOutcome, rule }) => isOutcome && rule === "install-snapshot",
      );
      const at = decisions.findLastIndex(({ code }) => code === "install-snapshot");
      if (restore === undefined || at < 0) return withApplyLast(decisions, previousAppliedIndex);
      const earlier = decisions.slice(0, at).filter((each) => each !== restore);
      // The restore confirms the installation, even if other messages are missing.
      return [...earlier, { ...decisions[at]!, view: restore.view, isInferred: false }];
    },
  };
}

/**
 * Moves the step that applies the entries behind the one that stores them, which is known only from
 * the follower's later reply. The steps that it passes show the previous lastApplied.
 */
function withApplyLast(
  decisions: readonly TimedDecision[],
  appliedIndex: LogIndex,
): readonly TimedDecision[] {
  const at = decisions.findLastIndex(({ rule }) => rule === "apply");
  const apply = decisions[at];
  if (apply === undefined) return decisions;
  const passed = decisions.slice(at + 1).map((each) => {
    const nodes = each.view.nodes.map((node) =>
      node.nodeId === apply.nodeId ? { ...node, appliedIndex } : node,
    );
    return { ...each, view: { ...each.view, nodes } };
  });
  const { view, atUs } = decisions.at(-1)!;
  return [...decisions.slice(0, at), ...passed, { ...apply, view, atUs }];
}

/** Shows a restore from the step that installs its snapshot on, because a node replies before it. */
export function settleRestore(
  decisions: readonly TimedDecision[],
  { nodeId, body }: Observation,
): void {
  if (body.kind !== "restored") return;
  const at = decisions.findLastIndex(
    (each) => each.nodeId === nodeId && each.code === "install-snapshot",
  );
  if (at < 0) return;
  for (const { view } of decisions.slice(at)) {
    const node = nodeById(view, nodeId);
    // Each decision has its own copy of the nodes.
    if (node?.snapshotIndex === body.snapshotIndex && node.appliedIndex < body.snapshotIndex)
      Object.assign(node, { appliedIndex: body.snapshotIndex });
  }
}

/** Returns the decision if the follower or its leader works on the follower's log at this moment. */
export function repairOf(moment: Moment, followerId: NodeId): Decision | null {
  const { nodeId, body, request, before } = moment;
  if (nodeId === followerId) {
    if (request === undefined) return before.role === "leader" ? roleDecision(moment) : null;
    return request.message.kind.endsWith("vote") ? null : replyDecision(moment);
  }
  const isAboutFollower = body.kind === "progress-changed" && body.progress.peerId === followerId;
  return isAboutFollower ? backtracking(moment, body) : null;
}

function backtracking(moment: Moment, { progress }: BodyOf<"progress-changed">): Decision | null {
  const { nodeId, before, inbox } = moment;
  const { peerId, nextIndex, state } = progress;
  const earlier = before.progress.find((each) => each.peerId === peerId);
  if (earlier === undefined) return null;
  const messages = inbox.slice(-1).filter((each) => each.source === peerId && each.message.reply);
  const common = { messages, series: state, progressOf: peerId, isInferred: true };
  if (state === "snapshot" && earlier.state !== "snapshot") {
    const left = operand(`nextIndex for node ${peerId}`, nextIndex, nodeId);
    const right = operand("first index in the log", before.firstIndex, nodeId);
    return {
      ...common,
      action: `starts sending its snapshot to node ${peerId}`,
      reason: `, because it has compacted the entries before ${before.firstIndex}`,
      rule: "snapshot",
      code: "send-snapshot",
      note: explainSnapshotTrigger(messages[0]?.message, nextIndex),
      mark: mark("sends its snapshot"),
      comparisons: [{ left, right, result: "compacted", tone: "no" }],
    };
  }
  if (nextIndex >= earlier.nextIndex || messages[0]?.message.success !== false) return null;
  const origin =
    earlier.state === "replicate"
      ? "This leader pipelines: it raises nextIndex when it sends an entry, whereas Figure 2 waits for the acknowledgment."
      : "nextIndex is a guess, which starts at the end of the leader's log. The rejection's hint can lower it by several entries at once.";
  return {
    ...common,
    action: `lowers nextIndex to ${nextIndex} for node ${peerId}`,
    reason: `, because the rejection says that their logs match at most up to index ${messages[0].message.matchIndex}`,
    rule: "backtrack",
    mark: mark(`retries from entry ${nextIndex}`),
    code: "backtrack",
    note: `Before the rejection, nextIndex was ${earlier.nextIndex} and matchIndex was ${earlier.matchIndex}. ${origin}`,
    entries: [{ nodeId, index: nextIndex }],
  };
}

/** Says why this reply leads to a snapshot, which its fields alone do not show. */
function explainSnapshotTrigger(
  reply: { readonly success: boolean; readonly matchIndex: LogIndex } | undefined,
  nextIndex: LogIndex,
): string | undefined {
  if (reply?.success === false) return `After this rejection, nextIndex is ${nextIndex}.`;
  if (reply?.matchIndex !== 0) return undefined;
  return "The leader has compacted the entry before nextIndex, so its heartbeat had prevLogIndex 0, which matches every log. The reply shows only that the follower is reachable.";
}
