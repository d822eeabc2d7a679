/** Matches each received message to its send event, since programs print no message ids. */
import { dropOldest, type MessageId, type MessageSummary } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";

export interface SentMessage {
  readonly id: MessageId;
  readonly sentAtUs: number;
}

export interface Link {
  readonly source: NodeId;
  readonly target: NodeId;
  readonly message: MessageSummary;
}

/** Maximum number of identical undelivered messages that are remembered. */
const IDENTICAL_MAX = 100;
const KEYS_MAX = 20_000;
/** A message counts as lost after this multiple of the average latency. */
const LOSS_TIMEOUT_FACTOR = 8;
const LOSS_TIMEOUT_US_MIN = 50_000;

function keyOf({ source, target, message }: Link): string {
  const { kind, reply, term, success, prevLogIndex, prevLogTerm, entryCount } = message;
  const rest = [term, success, prevLogIndex, prevLogTerm, entryCount, message.leaderCommit];
  return `${source}>${target} ${kind} ${reply} ${rest.join(" ")}`;
}

export class InFlightMessages {
  readonly #sent = new Map<string, SentMessage[]>();
  #averageLatencyUs = 0;

  add(link: Link, sent: SentMessage): void {
    const key = keyOf(link);
    const identical = this.#sent.get(key);
    if (identical === undefined) this.#sent.set(key, [sent]);
    else identical.push(sent);
    if (identical !== undefined && identical.length > IDENTICAL_MAX) identical.shift();
    dropOldest(this.#sent, KEYS_MAX);
  }

  /**
   * Removes and returns the sent message that matches a received one. Picks the oldest identical
   * message that is not overdue, and drops older ones as lost. If all are overdue, picks the
   * newest. Returns null if no such message was sent.
   */
  take(link: Link, atUs: number): SentMessage | null {
    const key = keyOf(link);
    const identical = this.#sent.get(key);
    if (identical === undefined) return null;
    const sinceUs =
      atUs - Math.max(LOSS_TIMEOUT_US_MIN, this.#averageLatencyUs * LOSS_TIMEOUT_FACTOR);
    const found = identical.findIndex(({ sentAtUs }) => sentAtUs >= sinceUs);
    const at = found === -1 ? identical.length - 1 : found;
    const [sent] = identical.splice(0, at + 1).slice(-1);
    if (identical.length === 0) this.#sent.delete(key);
    if (sent === undefined) return null;
    this.#averageLatencyUs += (atUs - sent.sentAtUs - this.#averageLatencyUs) / 16;
    return sent;
  }
}
