/**
 * Detects peers that restart from an older copy of their data directory. For each peer, the
 * detector records the latest term in which the peer responded and the highest index acknowledged
 * in that term. A peer that restarts behind that point has lost data, so it could vote twice or
 * deny having entries that it acknowledged.
 */
import type { LogIndex, NodeId, RecoveredState, Term } from "@raftarium/raft";
import { hasHost, isSameAddress } from "../addresses/endpoints.ts";
import type { Sender } from "../addresses/types.ts";
import type { Envelope } from "../ports.ts";
import type { ProcessHello } from "./known-processes.ts";

interface Acknowledged {
  readonly sender: Sender;
  readonly term: Term;
  readonly index: LogIndex;
}

/** Returns the term and the last log index that a process announces to have started with. */
export function startPositionOf({ hardState, snapshot, entries }: RecoveredState): {
  readonly term: Term;
  readonly index: LogIndex;
} {
  return {
    term: Math.max(hardState.term, snapshot?.term ?? 0),
    index: entries.at(-1)?.index ?? snapshot?.index ?? 0,
  };
}

export class StaleDirectoryDetector {
  readonly #acknowledged = new Map<NodeId, Acknowledged>();

  /**
   * Records the term and index that a message acknowledges. Must be called for every received
   * message.
   */
  observe({ source, message, sender }: Envelope): void {
    if (sender === undefined) return;
    const isAppendResponse = message.type === "append-entries-response";
    // Ignore pre-vote responses, because a pre-vote is not persisted.
    if (!isAppendResponse && !(message.type === "request-vote-response" && !message.preVote))
      return;
    const { term } = message;
    const index = isAppendResponse ? message.matchIndex : 0;
    const before = this.#acknowledged.get(source);
    if (before?.sender.directoryId === sender.directoryId) {
      if (term < before.term || (term === before.term && index <= before.index)) return;
    }
    this.#acknowledged.set(source, { sender, term, index });
  }

  /**
   * Returns the reason for rejecting the peer if it restarted with an older term or a shorter log
   * than it had acknowledged. Returns null otherwise.
   *
   * @param dialed the endpoint at which the peer responded, if this node opened the connection
   */
  checkHello({ source, sender, started, instance }: ProcessHello, dialed?: string): string | null {
    const acknowledged = this.#acknowledged.get(source);
    if (started === undefined || acknowledged === undefined) return null;
    // Leave a changed directory id to the Raft core, which knows each member's registered data
    // directory.
    const earlier = acknowledged.sender;
    if (earlier.directoryId !== sender?.directoryId || earlier.instance === instance) return null;
    // A copy at another address is another server, which has acknowledged nothing.
    const address = dialed ?? sender.address ?? "";
    if (!hasHost(address) || !isSameAddress(address, earlier.address ?? address)) return null;
    const { term, index } = acknowledged;
    if (started.term > term || (started.term === term && started.index >= index)) return null;
    return (
      `cannot talk to node ${source}: its data directory is an older copy: expected entry ${index} ` +
      `of term ${term}, which it acknowledged, and found entry ${started.index} of term ` +
      `${started.term}; start it with the directory on which it last ran, or replace the member`
    );
  }
}
