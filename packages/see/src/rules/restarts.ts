/**
 * Checks that a restarted node has kept the persistent state that other nodes rely on.
 *
 * A test harness often cannot stop an instance at once: it disconnects the instance and discards
 * its later writes. What such an instance prints proves nothing, so only messages that a peer has
 * received oblige a node to remember anything.
 */
import { INVARIANTS } from "@raftarium/checker";
import { plainTerm, richText, type TextSpan } from "@raftarium/narration";
import { dropOldest, type MessageId } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { LIKELY_CAUSES } from "../explain/causes.ts";
import { commitStep } from "../explain/commits.ts";
import { sourceLinesOfState } from "../explain/source-lines.ts";
import type { NodeState } from "../node-state.ts";
import { lastIndexCoveredBy } from "../rpc/inbox.ts";
import type { FindingStep } from "../run.ts";
import { REMEMBERED_TERMS_MAX } from "./history.ts";
import { describeRule, type BrokenRule, type RuleCheck, type RuleContext } from "./rule.ts";
import type { StateChangeStep, ReceiveStep, SendStep, NodeStep } from "../step.ts";

/** A message whose term, vote or acknowledgment its sender must still honor after a restart. */
interface Evidence {
  readonly atUs: number;
  readonly messageId: MessageId;
  readonly peerId: NodeId;
  readonly term: Term;
}

interface Acknowledgment extends Evidence {
  index: LogIndex;
}

class Obligations {
  term: Evidence | null = null;
  vote: (Evidence & { readonly candidateId: NodeId }) | null = null;
  entries: Acknowledgment | null = null;
  /** The highest index that the node has committed as a leader. */
  ledCommitIndex: LogIndex = 0;
  /**
   * The highest index that the node committed as a leader with a majority that needed its own copy.
   */
  countedIndex: LogIndex = 0;
  /** The last term that the node printed before it was stopped. */
  printedTerm: Term = 0;
  /** The `votedFor` value that the node printed before it was stopped, by term. */
  readonly printedVotes = new Map<Term, NodeId>();
  /** The acknowledgments of the latest term that have not been received yet, oldest first. */
  undelivered: Acknowledgment[] = [];
}

const UNDELIVERED_MAX = 1000;

export class RestartRules implements RuleCheck {
  readonly #context: RuleContext;
  readonly #byNode = new Map<NodeId, Obligations>();

  constructor(context: RuleContext) {
    this.#context = context;
  }

  take(step: NodeStep): BrokenRule | null {
    if (step.kind === "sent") this.#sent(step);
    else if (step.kind === "received") this.#delivered(step.peer, step.node, step);
    else if (step.kind === "changed") this.#changed(step);
    else {
      const { node, previous } = step;
      const broken =
        previous === null
          ? null
          : (this.#checkHardState(node, previous) ?? this.#checkLog(node, previous));
      this.#byNode.delete(node.nodeId);
      this.#recordHardState(node);
      return broken;
    }
    return null;
  }

  #of(nodeId: NodeId): Obligations {
    const obligations = this.#byNode.get(nodeId) ?? new Obligations();
    this.#byNode.set(nodeId, obligations);
    return obligations;
  }

  #recordHardState({ nodeId, term, votedFor, isStopped }: NodeState): void {
    if (isStopped) return;
    this.#of(nodeId).printedTerm = term;
    const { printedVotes } = this.#of(nodeId);
    if (votedFor !== null) printedVotes.set(term, votedFor);
    dropOldest(printedVotes, REMEMBERED_TERMS_MAX);
  }

  #changed({ node, before, removed, compaction }: StateChangeStep): void {
    const obligations = this.#of(node.nodeId);
    this.#recordHardState(node);
    if (node.role === "leader" && node.commitIndex > before.commitIndex && !node.isStopped) {
      const { nodeId, commitIndex: index, log } = node;
      const { history, membership, isMerged } = this.#context;
      const isExcluded = (other: NodeId): boolean =>
        other === nodeId || history.neverHad(other, index, log.termAt(index));
      obligations.ledCommitIndex = index;
      // Another file may yet show a copy that preceded this commit.
      if (!isMerged && membership.hasNoMajorityWithout(isExcluded))
        obligations.countedIndex = index;
    }
    // A node need not keep entries that a later leader has replaced.
    const isReplaced = compaction?.isLocal === false;
    const kept = isReplaced ? before.commitIndex : (removed[0]?.index ?? Infinity) - 1;
    if (kept === Infinity) return;
    for (const each of [obligations.entries, ...obligations.undelivered]) {
      if (each !== null) each.index = Math.min(each.index, kept);
    }
  }

  #sent(step: SendStep): void {
    const { node, peer, rpc, summary, request, id: messageId, sentAtUs: atUs } = step;
    const { reply, success, term, matchIndex } = summary;
    if (!reply || node.isStopped) return;
    const obligations = this.#of(node.nodeId);
    if (rpc === "append" && success) {
      const covered = request === undefined ? Infinity : lastIndexCoveredBy(request);
      const index = node.inbox.isComplete ? Math.min(matchIndex, covered) : 0;
      if (obligations.undelivered[0]?.term !== term) obligations.undelivered = [];
      if (obligations.undelivered.length < UNDELIVERED_MAX) {
        obligations.undelivered.push({ atUs, messageId, peerId: peer.nodeId, term, index });
      }
    }
    // If the peer's output is not part of the input, a reply is the best evidence there is.
    if (peer.incarnation === 0 && peer.sequence === 0) this.#delivered(node, peer, step);
  }

  #delivered(
    sender: NodeState,
    { nodeId: peerId }: NodeState,
    message: SendStep | ReceiveStep,
  ): void {
    const { rpc, summary, id: messageId, sentAtUs: atUs } = message;
    const { reply, success, term } = summary;
    // A pre-vote carries a term that the node has not entered yet.
    if (rpc !== "vote" && rpc !== "append") return;
    if (!message.isBinding || (sender.isKnown && messageId.incarnation !== sender.incarnation))
      return;
    const obligations = this.#of(sender.nodeId);
    const evidence = { atUs, messageId, peerId, term };
    if (term > (obligations.term?.term ?? 0)) obligations.term = evidence;
    if (rpc === "vote" && (!reply || success) && term >= (obligations.vote?.term ?? 0)) {
      obligations.vote = { ...evidence, candidateId: reply ? peerId : sender.nodeId };
    }
    if (rpc !== "append" || !reply || !success || obligations.undelivered[0]?.term !== term) return;
    // Replies look alike, so it is unknown which one has arrived. But if n have arrived, at least
    // the first n were sent before the node was stopped.
    const acknowledged = obligations.undelivered.shift()!;
    if (acknowledged.index > (obligations.entries?.index ?? 0)) obligations.entries = acknowledged;
  }

  #checkHardState(node: NodeState, previous: NodeState): BrokenRule | null {
    const { naming } = this.#context;
    const { nodeId, term } = node;
    const { term: sent, vote, printedTerm, printedVotes } = this.#of(nodeId);
    const name = naming.Node(nodeId);
    if (!node.isTermKnown) return null;
    if (sent !== null && term < Math.min(sent.term, printedTerm)) {
      const was = plainTerm(Math.min(sent.term, printedTerm));
      const words = richText`${name} sends ${naming.node(sent.peerId)} a message in ${plainTerm(sent.term)}.`;
      const sentence = richText`${name} was in ${was}, but restarts in ${plainTerm(term)}.`;
      return {
        ...lostState(nodeId, sentence, sent, words),
        source: sourceLinesOfState(previous, "term"),
      };
    }
    if (vote?.term !== term || !node.isVoteKnown || node.votedFor === vote.candidateId) return null;
    if (printedVotes.get(term) !== vote.candidateId) return null;
    const candidate = vote.candidateId === nodeId ? "itself" : naming.node(vote.candidateId);
    const words = richText`${name} votes for ${candidate} in ${plainTerm(term)}.`;
    const sentence = richText`${name} voted for ${candidate} in ${plainTerm(term)}, but restarts without that vote, so it could vote twice.`;
    return {
      ...lostState(nodeId, sentence, vote, words),
      source: sourceLinesOfState(previous, "vote"),
    };
  }

  #checkLog(node: NodeState, previous: NodeState): BrokenRule | null {
    const { naming } = this.#context;
    const { nodeId, log } = node;
    const { entries } = this.#of(nodeId);
    // A later leader may have replaced entries just before the crash, or just after the restart.
    const isReplaced = [...previous.inbox.unsettled(), ...node.inbox.unsettled()].some(
      ({ rpc, summary }) =>
        (rpc === "append" || rpc === "snapshot") && summary.term > (entries?.term ?? 0),
    );
    if (entries === null || isReplaced || !hasLost(node, previous, entries.index)) {
      return this.#checkCommitted(node, previous);
    }
    const { index, peerId } = entries;
    const name = naming.Node(nodeId);
    const words = richText`${name} acknowledges index ${index} to ${naming.node(peerId)}.`;
    const found =
      index > log.lastIndex
        ? richText`a log that ends at index ${log.lastIndex}`
        : richText`an entry of another term at index ${index}: ${plainTerm(log.termAt(index))} instead of ${plainTerm(previous.log.termAt(index))}`;
    const sentence = richText`${name} acknowledged index ${index}, but restarts with ${found}.`;
    return {
      ...lostState(nodeId, sentence, entries, words),
      dependsOnLog: true,
      source: sourceLinesOfState(previous, "log"),
    };
  }

  /** Detects a node that has lost entries that it committed as a leader, or that a majority needs. */
  #checkCommitted(node: NodeState, previous: NodeState): BrokenRule | null {
    const { absences, history, membership, naming, timeline } = this.#context;
    const { nodeId, log } = node;
    const { ledCommitIndex, countedIndex } = this.#of(nodeId);
    const isOwn = hasLost(node, previous, ledCommitIndex);
    const index = isOwn ? ledCommitIndex : Math.min(previous.commitIndex, previous.log.lastIndex);
    const term = previous.log.termAt(index);
    const lacks = (other: NodeId): boolean => other === nodeId || history.lacks(other, index, term);
    if (!hasLost(node, previous, index)) return null;
    // A leader may commit on the followers' copies while its own write is in flight (thesis 10.2.1).
    const isEvident = hasLost(node, previous, countedIndex) || (isOwn && log.lastIndex === 0);
    const proof = isEvident
      ? null
      : absences.claim(lacks, (each) => membership.hasNoMajorityWithout(each));
    const isProven = isEvident || proof !== null;
    if (!isProven && !isOwn) return null;
    const commit = timeline.commitOf(index);
    const found =
      index > log.lastIndex
        ? richText`a log that ${log.lastIndex === 0 ? "is empty" : `ends at index ${log.lastIndex}`}`
        : richText`an entry of another term at index ${index}`;
    const role = isOwn ? " as the leader" : "";
    return {
      ...describeRule("restart without committed entries"),
      nodeIds: [nodeId],
      sentence: richText`${naming.Node(nodeId)} committed index ${index}${role}, but restarts with ${found}.`,
      steps: commit === null ? [] : [commitStep(commit, naming)],
      ...LIKELY_CAUSES.logNotPersisted,
      source: sourceLinesOfState(previous, "log"),
      isSuspicion: !isProven,
      ...(proof && { proof }),
    };
  }
}

/** Returns true if a node had an entry before its restart, and provably lacks it now. */
function hasLost(node: NodeState, previous: NodeState, index: LogIndex): boolean {
  const hadEntry = previous.log.isKnown && index > 0 && index <= previous.log.lastIndex;
  return hadEntry && !node.log.mayContain(index, previous.log.termAt(index));
}

function lostState(
  nodeId: NodeId,
  sentence: readonly TextSpan[],
  { atUs, messageId }: Evidence,
  words: FindingStep["words"],
): BrokenRule {
  return {
    name: "persist before promise",
    promise: INVARIANTS["persist before promise"],
    nodeIds: [nodeId],
    sentence,
    steps: [{ atUs, nodeId, words, messageId }],
    ...LIKELY_CAUSES.stableStorage,
  };
}
