/** Describes the events that lead to a broken rule. */
import { plainTerm, richText } from "@raftarium/narration";
import type { NodeId, Term } from "@raftarium/raft";
import { formatIndexes } from "../explain/format.ts";
import type { InboxRequest } from "../rpc/inbox.ts";
import type { FindingStep } from "../run.ts";
import type { RuleContext } from "./rule.ts";

/** Describes the election of a term's leader, if it was printed. */
export function leaderElectedSteps(
  term: Term,
  { history, naming }: RuleContext,
): readonly FindingStep[] {
  const leader = history.leaderOf(term);
  if (leader === undefined) return [];
  const { atUs, nodeId } = leader;
  return [
    { atUs, nodeId, words: richText`${naming.Node(nodeId)} becomes leader of ${plainTerm(term)}.` },
  ];
}

function describeRequest({ rpc, summary, hasPosition }: InboxRequest): string {
  const { prevLogIndex, prevLogTerm, entryCount } = summary;
  if (rpc === "snapshot") return `a snapshot through index ${prevLogIndex}`;
  if (rpc !== "append") return "RequestVote";
  if (!hasPosition) return "AppendEntries";
  const entries =
    entryCount === 0 ? "no entries" : formatIndexes(prevLogIndex + 1, prevLogIndex + entryCount);
  return `AppendEntries with prevLogIndex ${prevLogIndex}, prevLogTerm ${prevLogTerm} and ${entries}`;
}

/** Describes how a request was sent and received. */
export function requestSteps(
  request: InboxRequest | undefined,
  nodeId: NodeId,
  { naming }: RuleContext,
): readonly FindingStep[] {
  if (request === undefined) return [];
  const { id: messageId, sentAtUs, atUs, summary } = request;
  const { source } = messageId;
  const sends = richText`In ${plainTerm(summary.term)}, ${naming.node(source)} sends ${naming.node(nodeId)} ${describeRequest(request)}.`;
  const receives = richText`${naming.Node(nodeId)} receives that request.`;
  return [
    { atUs: sentAtUs, nodeId: source, words: sends, messageId },
    { atUs, nodeId, words: receives, messageId },
  ];
}

export function mergeStepsByTime(
  ...steps: readonly (readonly FindingStep[])[]
): readonly FindingStep[] {
  return steps.flat().toSorted((a, b) => a.atUs - b.atUs);
}
