/** Compares what a request claims with the state of its sender. */
import { plainTerm, richText } from "@raftarium/narration";
import type { NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { entriesStoredStep } from "../explain/commits.ts";
import { formatLogEnd } from "../explain/format.ts";
import { mayDeliverEntry } from "../rpc/inbox.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { SendStep, NodeStep } from "../step.ts";
import { leaderElectedSteps } from "./steps.ts";

export class RequestRules implements RuleCheck {
  readonly #context: RuleContext;
  /**
   * The term in which each node was last reported. This avoids one finding for each peer that
   * receives the same request.
   */
  readonly #reported = new Map<NodeId, Term>();
  /**
   * The difference between lastLogIndex and the end of the log. A program may consistently send the
   * length of its array instead, which is harmless.
   */
  #indexShift: number | null = null;

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    if (step.kind !== "sent" || step.summary.reply) return null;
    const { node, rpc, summary } = step;
    // A request may be printed before the state in which it was built.
    if (!node.isTermKnown || node.term < summary.term || summary.term === 0) return null;
    if (this.#reported.get(node.nodeId) === summary.term) return null;
    const isFromLeader = rpc === "append" || rpc === "snapshot";
    const broken = isFromLeader
      ? this.#checkRole(step)
      : rpc === "vote"
        ? this.#checkLog(step)
        : null;
    if (broken !== null) this.#reported.set(node.nodeId, summary.term);
    return broken;
  }

  #checkRole({ node, peer, rpc, summary: { term }, id: messageId }: SendStep): BrokenRule | null {
    const { history, naming, nowUs } = this.#context;
    const { nodeId } = node;
    // A delayed request of a term that the node has led is fine. Two leaders are reported elsewhere.
    if (history.hasLed(nodeId, term)) return null;
    const leaderId = history.leaderOf(term)?.nodeId;
    const isBystander =
      node.term === term &&
      node.role === "follower" &&
      node.isVoteKnown &&
      !history.hasCampaigned(nodeId, term);
    if (leaderId === undefined && !isBystander) return null;
    const request = rpc === "append" ? "AppendEntries" : "InstallSnapshot";
    const truth =
      leaderId === undefined ? "in which it is a follower" : `which ${naming.node(leaderId)} leads`;
    const words = richText`${naming.Node(nodeId)} sends ${request} to ${naming.node(peer.nodeId)}.`;
    return {
      ...describeRule("request from a non-leader"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} sends ${request} in ${plainTerm(term)}, ${truth}.`,
      steps: [
        ...leaderElectedSteps(term, this.#context),
        { atUs: nowUs(), nodeId, words, messageId },
      ],
      ...LIKELY_CAUSES.deposedSender,
    };
  }

  #checkLog({ node, peer, summary, hasPosition, id: messageId }: SendStep): BrokenRule | null {
    const { nodeId, log, term, role, inbox } = node;
    // The log cannot change while the node is a candidate, unless a leader has just reached it.
    if (!hasPosition || !log.isKnown || role !== "candidate" || term !== summary.term) return null;
    if (inbox.unsettled().some((request) => mayDeliverEntry(request, 0))) return null;
    const { end } = log;
    const claimed = { index: summary.prevLogIndex, term: summary.prevLogTerm };
    if (end.term === 0) return null;
    const shift = claimed.index - end.index;
    if (claimed.term === end.term && Math.abs(shift) <= 1) this.#indexShift ??= shift;
    if (claimed.term === end.term && shift === this.#indexShift) return null;
    const { naming, timeline, nowUs } = this.#context;
    const stored = timeline.lastStored.get(nodeId);
    const words = richText`${naming.Node(nodeId)} sends RequestVote to ${naming.node(peer.nodeId)}.`;
    return {
      ...describeRule("RequestVote misstates the log"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} requests votes in ${plainTerm(term)} with lastLogIndex ${claimed.index} and lastLogTerm ${claimed.term}, but its log ${formatLogEnd(end)}.`,
      steps: [
        ...(stored === undefined ? [] : [entriesStoredStep(stored, naming)]),
        { atUs: nowUs(), nodeId, words, messageId },
      ],
      ...LIKELY_CAUSES.lastLogEntry,
    };
  }
}
