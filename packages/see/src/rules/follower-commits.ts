/** Checks that a follower commits only entries that are known to match its leader's log. */
import { plainTerm, richText } from "@raftarium/narration";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { entriesStoredStep } from "../explain/commits.ts";
import type { NodeState } from "../node-state.ts";
import { lastIndexCoveredBy, type InboxRequest } from "../rpc/inbox.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { StateChangeStep, NodeStep } from "../step.ts";
import { mergeStepsByTime, requestSteps } from "./steps.ts";

/** A follower's replication state under the leader of one term. */
interface Replication {
  readonly term: Term;
  /** The highest index through which a request may have passed the consistency check. */
  matchIndex: LogIndex;
  /** The AppendEntries with the highest leaderCommit, and the latest one among equals. */
  request: InboxRequest | null;
}

export class FollowerCommitRules implements RuleCheck {
  readonly #context: RuleContext;
  /** Kept across restarts, because a leader remembers what a follower has acknowledged. */
  readonly #byNode = new Map<NodeId, Replication>();
  /** False once an AppendEntries did not show which entries it covers. */
  #isCoverageKnown = true;

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    const { node } = step;
    const requests = step.kind === "sent" ? step.candidates : node.inbox.unsettled();
    for (const request of requests) this.#record(node, request);
    const replication = this.#byNode.get(node.nodeId);
    if (replication === undefined) return null;
    if (step.kind === "sent" && step.summary.success) {
      replication.matchIndex = Math.max(replication.matchIndex, step.summary.matchIndex);
    }
    return step.kind === "changed" ? this.#check(step, replication) : null;
  }

  #record({ nodeId, log }: NodeState, request: InboxRequest): void {
    const { rpc, summary, hasPosition, mayMatch } = request;
    const { term, prevLogIndex, prevLogTerm, leaderCommit } = summary;
    if (rpc !== "append" && rpc !== "snapshot") return;
    let replication = this.#byNode.get(nodeId);
    if (replication === undefined || replication.term < term) {
      replication = { term, matchIndex: 0, request: null };
      this.#byNode.set(nodeId, replication);
    }
    if (replication.term > term) return;
    // One state may show the effects of several requests, each of which follows the previous one.
    if (mayMatch || log.mayContain(prevLogIndex, prevLogTerm)) {
      const covered = rpc === "append" ? lastIndexCoveredBy(request) : prevLogIndex;
      replication.matchIndex = Math.max(replication.matchIndex, covered);
    }
    if (rpc !== "append") return;
    this.#isCoverageKnown &&= hasPosition;
    if (leaderCommit >= (replication.request?.summary.leaderCommit ?? 0)) {
      replication.request = request;
    }
  }

  #check(
    { node, before }: StateChangeStep,
    { term, matchIndex, request }: Replication,
  ): BrokenRule | null {
    const { nodeId, commitIndex: index, log } = node;
    const isFollowing = node.role === "follower" && before.role !== "leader" && node.term === term;
    if (!isFollowing || request === null || !this.#isCoverageKnown || !node.inbox.isComplete) {
      return null;
    }
    // A state that spans two terms may include a commit under the previous leader.
    if (before.term !== term && node.inbox.unsettled().some((each) => each.summary.term < term)) {
      return null;
    }
    const verified = Math.max(matchIndex, before.commitIndex, log.firstIndex - 1);
    if (index <= verified || index > request.summary.leaderCommit) return null;
    // An entry of the current term can only have come from this leader.
    if (log.termAt(index) === 0 || log.termAt(index) === term) return null;
    const { naming, timeline } = this.#context;
    const stored = timeline.storedBefore(nodeId, index);
    return {
      ...describeRule("commit of an unverified entry"),
      nodeIds: [request.id.source, nodeId],
      sentence: richText`${naming.Node(nodeId)} commits index ${index}, an entry of ${plainTerm(log.termAt(index))}, although its log is known to match that of the leader of ${plainTerm(term)} only through index ${verified}.`,
      steps: mergeStepsByTime(
        stored === undefined ? [] : [entriesStoredStep(stored, naming)],
        requestSteps(request, nodeId, this.#context),
      ),
      ...LIKELY_CAUSES.beyondAppend,
    };
  }
}
