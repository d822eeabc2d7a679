/**
 * Rules of Figure 2 that safety does not rest on: who breaks them loses time, and keeps all
 * promises. No log shows that, so each step is looked at.
 */
import type { LogIndex, Message, NodeId, Raft, Term } from "@raftarium/raft";
import type { NodeReport } from "../base/node-report.ts";

export function createServerRules(raft: Pick<Raft, "basicStatus" | "status">, report: NodeReport) {
  /** The latest term that others were in, and this node then, too. */
  let termEntered: Term = 0;
  /** Its leader was heard, and followed. */
  let termFollowed: Term = 0;
  /** What each peer has acknowledged to this node in the latest term in which any did. */
  const acknowledged = new Map<NodeId, LogIndex>();
  let termAcknowledged: Term = 0;
  let highestCommit: LogIndex = 0;
  const fail = (what: string): void => report("rules of Figure 2", what);

  /** After each step. The commit index in a core's effects never falls; this is the one that it goes by. */
  function stepped(): void {
    const { commitIndex } = raft.basicStatus();
    if (commitIndex < highestCommit) {
      report("monotonic", `goes by commit index ${commitIndex}, and was at ${highestCommit}`);
    }
    highestCommit = commitIndex;
  }

  /** A message was what went into the step. */
  function heard(from: NodeId, message: Message): void {
    switch (message.type) {
      case "append-entries":
        demandTerm(from, message);
        if (message.term > termFollowed) demandFollower(from, message.term);
        return;
      case "append-entries-response":
        demandTerm(from, message);
        if (message.success) noteMatch(from, message.term, message.matchIndex);
        return;
      default:
      // Nobody is yet in the term that a pre-vote is about, and who hears a leader hears no
      // candidate.
    }
  }

  /** Rules for all servers: a later term, in a request or a response, is entered. */
  function demandTerm(from: NodeId, { type, term }: Message): void {
    if (term <= termEntered) return;
    const found = raft.basicStatus().term;
    if (found >= term) termEntered = term;
    // A node that knows it is no member takes no part in anything.
    else if (raft.status().exclusion === undefined)
      fail(`heard of term ${term} in an ${type} from ${from}, and is in term ${found}`);
  }

  /** Rules for candidates: who hears the leader of its term follows it. */
  function demandFollower(from: NodeId, leaderTerm: Term): void {
    const { role, term } = raft.basicStatus();
    if (term !== leaderTerm) return;
    termFollowed = term;
    if (role === "follower" || role === "learner") return;
    fail(`heard the leader of term ${term}, ${from}, and is a ${role}`);
  }

  function noteMatch(from: NodeId, term: Term, matchIndex: LogIndex): void {
    if (term > termAcknowledged) {
      termAcknowledged = term;
      acknowledged.clear();
    }
    const known = acknowledged.get(from) ?? 0;
    if (term === termAcknowledged && matchIndex > known) {
      acknowledged.set(from, matchIndex);
    }
  }

  /** A message came of the step. State on leaders: matchIndex never falls. */
  function sent(to: NodeId, message: Message): void {
    if (message.type !== "append-entries" || message.term !== termAcknowledged) return;
    const known = acknowledged.get(to) ?? 0;
    if (message.prevLogIndex === 0 || message.prevLogIndex >= known) return;
    fail(
      `sends ${to} what follows index ${message.prevLogIndex}, ` +
        `though ${to} has acknowledged everything up to ${known}`,
    );
  }

  /** It spoke from elsewhere: if it has moved, it may have forgotten what it acknowledged. */
  function ignored(from: NodeId): void {
    acknowledged.delete(from);
  }

  return { stepped, heard, ignored, sent };
}
