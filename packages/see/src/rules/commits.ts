/** Checks the commit rule: a majority has stored the entry, and it is of the leader's own term. */
import { plainTerm, richText } from "@raftarium/narration";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { entriesStoredStep } from "../explain/commits.ts";
import type { NodeState } from "../node-state.ts";
import type { FindingStep } from "../run.ts";
import type { Proof } from "./absences.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { ReceiveStep, StateChangeStep, NodeStep } from "../step.ts";
import { leaderElectedSteps, mergeStepsByTime } from "./steps.ts";

export interface CommitContext extends RuleContext {
  /** Returns true if the program's real commit index may be one higher than the parsed value. */
  readonly mayUnderstateCommit: () => boolean;
}

export class CommitRules implements RuleCheck {
  readonly #context: CommitContext;
  /** The highest leaderCommit that each node has received. */
  readonly #learned = new Map<NodeId, LogIndex>();
  /** The last reply to AppendEntries that has arrived from each node. */
  readonly #replies = new Map<NodeId, ReceiveStep & { readonly atUs: number }>();

  constructor(context: CommitContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    const { node } = step;
    const learned = this.#learned.get(node.nodeId) ?? 0;
    if (step.kind === "received") {
      this.#learned.set(node.nodeId, Math.max(learned, step.summary.leaderCommit));
      if (step.rpc === "append" && step.summary.reply)
        this.#replies.set(step.peer.nodeId, { ...step, atUs: this.#context.nowUs() });
    }
    if (step.kind !== "changed") return null;
    const term = node.log.termAt(node.commitIndex);
    const known = Math.max(step.before.commitIndex, node.log.firstIndex - 1);
    if (node.commitIndex <= known || term === 0) return null;
    const isNew = node.commitIndex > this.#context.history.commitIndex;
    const broken = isNew ? this.#checkMajority(node, term) : null;
    return broken ?? (node.commitIndex > learned ? this.#checkTerm(step, term) : null);
  }

  #checkMajority(node: NodeState, term: Term): BrokenRule | null {
    const { history, membership, naming } = this.#context;
    const { nodeId, commitIndex: index } = node;
    const proof = this.#claimNoMajority(index, term);
    if (proof === null) return null;
    const holders = membership.voters.filter((other) => !history.neverHad(other, index, term));
    const only =
      holders.length === 1 && holders[0] === nodeId
        ? "it has"
        : `${naming.nodes(holders)} ${holders.length === 1 ? "has" : "have"}`;
    return {
      ...describeRule("commit without a majority"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} commits index ${index} in ${plainTerm(node.term)}, which only ${only}: ${holders.length} of ${membership.size} nodes is not a majority.`,
      steps: mergeStepsByTime(this.#stepsOf(node, membership.voters), this.#replySteps(node)),
      ...(node.role === "follower" ? LIKELY_CAUSES.beyondAppend : LIKELY_CAUSES.majority),
      proof,
    };
  }

  #claimNoMajority(index: LogIndex, term: Term): (() => Proof) | null {
    const { absences, history, membership } = this.#context;
    return absences.claim(
      (other) => history.neverHad(other, index, term),
      (lacks) => membership.hasNoMajorityWithout(lacks),
    );
  }

  #checkTerm({ node, before }: StateChangeStep, term: Term): BrokenRule | null {
    const { history, membership, naming } = this.#context;
    const { nodeId, commitIndex: index, log } = node;
    const isLeader = node.role === "leader" && before.role !== "follower";
    if (!isLeader || term >= node.term || membership.size === 1) return null;
    if (this.#context.mayUnderstateCommit() && log.termAt(index + 1) === node.term) return null;
    // A leader may advance its commit index in small steps, through entries of earlier terms, once
    // a majority has an entry of its own term.
    let own = index + 1;
    while (own <= log.lastIndex && log.termAt(own) !== node.term) own += 1;
    const proof = own <= log.lastIndex ? this.#claimNoMajority(own, node.term) : undefined;
    if (proof === null) return null;
    const holders = membership.voters.filter((other) => !history.neverHad(other, index, term));
    return {
      ...describeRule("commit of an earlier term"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} leads ${plainTerm(node.term)} and commits index ${index}, an entry of the earlier ${plainTerm(term)}, by counting replicas. No entry of its own term is on a majority yet, so the count does not prove that the entry is safe (Figure 8).`,
      steps: this.#stepsOf(node, holders),
      ...LIKELY_CAUSES.earlierTerm,
      ...(proof && { proof }),
    };
  }

  /** Lists the replies from which a leader has counted its replicas. */
  #replySteps(leader: NodeState): readonly FindingStep[] {
    const { naming } = this.#context;
    const replies = [...this.#replies.values()].filter(
      ({ node }) => node === leader && node.role === "leader",
    );
    return replies.map(({ atUs, id, summary: { success, matchIndex, term } }) => {
      const result = success
        ? `a success${matchIndex > 0 ? ` through index ${matchIndex}` : ""}`
        : "a rejection";
      const words = richText`${naming.Node(leader.nodeId)} receives ${result} from ${naming.node(id.source)}, sent in ${plainTerm(term)}.`;
      return { atUs, nodeId: leader.nodeId, words, messageId: id };
    });
  }

  /**
   * Lists the leader's election, and when each of `nodeIds` stored the committed entry. For a node
   * that never stored it, lists its last append instead.
   */
  #stepsOf({ term, commitIndex }: NodeState, nodeIds: readonly NodeId[]): readonly FindingStep[] {
    const { timeline, naming } = this.#context;
    const stored = nodeIds.flatMap(
      (nodeId) =>
        timeline.storedBefore(nodeId, commitIndex) ?? timeline.lastStored.get(nodeId) ?? [],
    );
    return mergeStepsByTime(
      leaderElectedSteps(term, this.#context),
      stored.map((each) => entriesStoredStep(each, naming)),
    );
  }
}
