/** Selects the decisions with which a leader repairs one follower's log. */
import type { BodyOf } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { decided, mark, operand } from "./decision.ts";
import type { Decision, Moment, Selector } from "./decision.ts";
import { applyDecision } from "./entry.ts";
import { replyDecision } from "./replies.ts";
import { roleDecision } from "./roles.ts";

export function catchUpSelector(followerId: NodeId, index: LogIndex, toUs: number): Selector {
  return {
    take(moment) {
      // A follower may apply entries before its disk has them and it replies.
      if ((moment.request?.atUs ?? moment.timeUs) > toUs) return [];
      const applied = moment.nodeId === followerId ? applyDecision(moment, index) : null;
      const decision = applied ? { ...applied, isOutcome: true } : repairOf(moment, followerId);
      return decided(moment, decision);
    },
  };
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
  const left = operand(`nextIndex for node ${peerId}`, nextIndex, nodeId);
  const common = { messages, series: state, isInferred: true };
  if (state === "snapshot" && earlier.state !== "snapshot") {
    const right = operand("first index in the log", before.firstIndex, nodeId);
    return {
      ...common,
      action: `turns to its snapshot for node ${peerId}`,
      reason: `, because it has compacted the entries before ${before.firstIndex}`,
      rule: "snapshot",
      mark: mark("sends its snapshot"),
      comparisons: [{ left, right, result: "compacted", tone: "no" }],
    };
  }
  if (nextIndex >= earlier.nextIndex || messages[0]?.message.success !== false) return null;
  const right = operand("previous nextIndex", earlier.nextIndex);
  return {
    ...common,
    action: `lowers nextIndex to ${nextIndex} for node ${peerId}`,
    reason: `, because the rejection says that their logs match at most up to index ${messages[0].message.matchIndex}`,
    rule: "backtrack",
    mark: mark(`retries from entry ${nextIndex}`),
    comparisons: [{ left, right, result: "lowered" }],
    entries: [{ nodeId, index: nextIndex }],
  };
}
