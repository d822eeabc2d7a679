/**
 * Checks the rules of Figure 2 that affect progress but not safety. Violations leave no evidence in
 * the log, so every step of the core is inspected.
 */
import { isMember } from "@raftarium/raft";
import type { Addresses, LogIndex, Message, NodeId, Raft, Term } from "@raftarium/raft";
import type { ViolationReporter } from "../base/violation-reporter.ts";

export function createServerInvariants(
  raft: Pick<Raft, "basicStatus" | "status">,
  report: ViolationReporter,
) {
  /** The latest term that this node has both seen in a message and reached itself. */
  let termEntered: Term = 0;
  /** The latest term in which this node received a message from the leader and followed it. */
  let termFollowed: Term = 0;
  let highestCommit: LogIndex = 0;
  const fail = (detail: string): void => report("rules of Figure 2", detail);
  const { recordMatch, ...matchChecks } = createMatchChecks(
    raft.status().configuration.addresses,
    fail,
  );

  /**
   * Checks after each step that the core's internal commit index has not decreased. The core's
   * effects would not reveal a decrease.
   */
  function afterStep(): void {
    const { commitIndex } = raft.basicStatus();
    if (commitIndex < highestCommit) {
      report("monotonic", `lowered its commit index to ${commitIndex} from ${highestCommit}`);
    }
    highestCommit = commitIndex;
  }

  /** Checks a step whose input was a message. */
  function onReceived(from: NodeId, message: Message): void {
    switch (message.type) {
      case "append-entries":
        checkTerm(from, message);
        if (message.term > termFollowed) checkFollower(from, message.term);
        return;
      case "append-entries-response":
        checkTerm(from, message);
        if (message.success) recordMatch(from, message.term, message.matchIndex);
        return;
      default:
      // Other messages need not raise the node's term: a pre-vote carries a term that has not
      // started, and a node with an active leader ignores vote requests.
    }
  }

  /** Checks the rule for all servers: adopt a higher term seen in any request or response. */
  function checkTerm(from: NodeId, { type, term }: Message): void {
    if (term <= termEntered) return;
    const found = raft.basicStatus().term;
    if (found >= term) termEntered = term;
    else if (!mayIgnore(from)) {
      fail(`received term ${term} in an ${type} from ${from}, but is still in term ${found}`);
    }
  }

  /** An excluded node ignores all messages, and any node may ignore those of a removed member. */
  function mayIgnore(from: NodeId): boolean {
    const { exclusion, configuration, configurationIndex } = raft.status();
    return exclusion !== undefined || (configurationIndex > 0 && !isMember(configuration, from));
  }

  /** Checks the rule for candidates: become a follower on AppendEntries from the current leader. */
  function checkFollower(from: NodeId, leaderTerm: Term): void {
    const { role, term } = raft.basicStatus();
    if (term !== leaderTerm) return;
    termFollowed = term;
    if (role === "follower" || role === "learner") return;
    fail(
      `received AppendEntries from node ${from}, the leader of term ${term}, but is still a ${role}`,
    );
  }

  return { afterStep, onReceived, ...matchChecks };
}

/** Tracks the acknowledgments of each peer, and checks the leader's requests against them. */
function createMatchChecks(initialAddresses: Addresses, fail: (detail: string) => void) {
  /** The match index that each peer has acknowledged in `termAcknowledged`. */
  const acknowledged = new Map<NodeId, LogIndex>();
  let termAcknowledged: Term = 0;
  let addresses = initialAddresses;

  function recordMatch(from: NodeId, term: Term, matchIndex: LogIndex): void {
    if (term > termAcknowledged) {
      termAcknowledged = term;
      acknowledged.clear();
    }
    const known = acknowledged.get(from) ?? 0;
    if (term === termAcknowledged && matchIndex > known) {
      acknowledged.set(from, matchIndex);
    }
  }

  /** Checks an outgoing message against the rule that a leader's matchIndex never decreases. */
  function sent(to: NodeId, message: Message): void {
    if (message.type !== "append-entries" || message.term !== termAcknowledged) return;
    const known = acknowledged.get(to) ?? 0;
    if (message.prevLogIndex === 0 || message.prevLogIndex >= known) return;
    fail(
      `sends ${to} the entries after index ${message.prevLogIndex}, ` +
        `though ${to} has acknowledged everything up to ${known}`,
    );
  }

  /** Resets the match index of each moved peer, which may be a copy with a shorter log. */
  function addressesChanged(next: Addresses): void {
    for (const nodeId of acknowledged.keys()) {
      if (next[nodeId] !== addresses[nodeId]) acknowledged.delete(nodeId);
    }
    addresses = next;
  }

  return { recordMatch, addressesChanged, sent };
}
