/** Remembers what the rules need to know about the past: leaders, commits and stored entries. */
import { dropOldest } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { NodeState } from "../node-state.ts";
import type { PrintedLog } from "../printed-log.ts";
import { mayDeliverEntry } from "../rpc/inbox.ts";
import type { NodeStep } from "../step.ts";

export interface Leadership {
  readonly nodeId: NodeId;
  readonly atUs: number;
  /** The terms of the last entries in the leader's log at its election, keyed by log index. */
  readonly inherited: ReadonlyMap<LogIndex, Term>;
}

export const REMEMBERED_TERMS_MAX = 1000;
const INHERITED_MAX = 1000;

export class ClusterHistory {
  /** The highest index that any node is known to have committed. */
  commitIndex: LogIndex = 0;
  readonly #nodes: ReadonlyMap<NodeId, NodeState>;
  readonly #leaders = new Map<Term, Leadership>();
  /** For each node, the highest index of each term that it has ever stored. */
  readonly #stored = new Map<NodeId, Map<Term, LogIndex>>();
  /** For each term, the nodes that have shown any sign of a candidacy, and whether they have led it. */
  readonly #campaigns = new Map<Term, Map<NodeId, boolean>>();
  readonly #senders = new Set<NodeId>();
  /** Nodes whose output is incomplete: a peer has received a message that they have not printed. */
  readonly #lagging = new Set<NodeId>();

  constructor(nodes: ReadonlyMap<NodeId, NodeState>) {
    this.#nodes = nodes;
  }

  /** Records a step. Call this after the rules have checked it. */
  take(step: NodeStep, atUs: number): void {
    const { node } = step;
    const { nodeId, log } = node;
    this.#lagging.delete(nodeId);
    if (step.kind === "sent") this.#senders.add(nodeId);
    if (step.kind === "received") {
      const { peer, isMatched, summary } = step;
      if (!isMatched && this.#senders.has(peer.nodeId)) this.#lagging.add(peer.nodeId);
      this.commitIndex = Math.max(this.commitIndex, summary.leaderCommit);
    }
    if (step.kind === "sent" || step.kind === "received") return;
    const stored = this.#stored.get(nodeId) ?? new Map<Term, LogIndex>();
    this.#stored.set(nodeId, stored);
    for (const { index, term } of step.kind === "started" ? log.views() : step.appended) {
      stored.set(term, Math.max(index, stored.get(term) ?? 0));
    }
    dropOldest(stored, REMEMBERED_TERMS_MAX);
    this.commitIndex = Math.max(this.commitIndex, node.commitIndex, log.firstIndex - 1);
    if (node.role === "candidate" || node.role === "leader" || node.votedFor === nodeId) {
      const campaigns = this.#campaigns.get(node.term) ?? new Map<NodeId, boolean>();
      campaigns.set(nodeId, node.role === "leader" || this.hasLed(nodeId, node.term));
      this.#campaigns.set(node.term, campaigns);
      dropOldest(this.#campaigns, REMEMBERED_TERMS_MAX);
    }
    if (node.role !== "leader" || this.#leaders.has(node.term)) return;
    this.#leaders.set(node.term, { nodeId, atUs, inherited: lastTermsOf(log) });
    dropOldest(this.#leaders, REMEMBERED_TERMS_MAX);
  }

  leaderOf(term: Term): Leadership | undefined {
    return this.#leaders.get(term);
  }

  hasCampaigned(nodeId: NodeId, term: Term): boolean {
    return this.#campaigns.get(term)?.has(nodeId) === true;
  }

  hasLed(nodeId: NodeId, term: Term): boolean {
    return this.#campaigns.get(term)?.get(nodeId) === true;
  }

  nodeOf(nodeId: NodeId): NodeState | undefined {
    return this.#nodes.get(nodeId);
  }

  /** Returns true if the node's output is known to be behind that of its peers. */
  isLagging(nodeId: NodeId): boolean {
    return this.#lagging.has(nodeId);
  }

  /** Returns true if the output proves that a node does not have an entry now. */
  lacks(nodeId: NodeId, index: LogIndex, term: Term): boolean {
    const node = this.#nodes.get(nodeId);
    if (node === undefined || node.log.mayContain(index, term) || this.isLagging(nodeId))
      return false;
    return !node.inbox
      .unsettled()
      .some((request) => request.mayMatch && mayDeliverEntry(request, index));
  }

  /** Returns true if the output proves that a node has never had an entry. */
  neverHad(nodeId: NodeId, index: LogIndex, term: Term): boolean {
    return (this.#stored.get(nodeId)?.get(term) ?? 0) < index && this.lacks(nodeId, index, term);
  }
}

function lastTermsOf(log: PrintedLog): ReadonlyMap<LogIndex, Term> {
  const terms = new Map<LogIndex, Term>();
  const count = Math.min(INHERITED_MAX, log.lastIndex - log.firstIndex + 1);
  for (let back = 0; back < count; back += 1) {
    terms.set(log.lastIndex - back, log.termAt(log.lastIndex - back));
  }
  return terms;
}
