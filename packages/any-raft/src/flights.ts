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
const EQUAL_MAX = 100;
const KEYS_MAX = 20_000;
/** A message counts as lost after this multiple of the average latency. */
const PATIENCE = 8;
const PATIENCE_US_MIN = 50_000;

function keyOf({ source, target, message }: Link): string {
  const { kind, reply, term, success, prevLogIndex, prevLogTerm, entryCount } = message;
  const rest = [term, success, prevLogIndex, prevLogTerm, entryCount, message.leaderCommit];
  return `${source}>${target} ${kind} ${reply} ${rest.join(" ")}`;
}

export class Unreceived {
  readonly #sent = new Map<string, SentMessage[]>();
  #usualUs = 0;

  add(link: Link, sent: SentMessage): void {
    const key = keyOf(link);
    const equal = this.#sent.get(key);
    if (equal === undefined) this.#sent.set(key, [sent]);
    else equal.push(sent);
    if (equal !== undefined && equal.length > EQUAL_MAX) equal.shift();
    dropOldest(this.#sent, KEYS_MAX);
  }

  /**
   * Removes and returns the oldest identical message that is not overdue, dropping older ones as
   * lost. If all are overdue, returns the newest. Returns null if no such message was sent.
   */
  take(link: Link, atUs: number): SentMessage | null {
    const key = keyOf(link);
    const equal = this.#sent.get(key);
    if (equal === undefined) return null;
    const sinceUs = atUs - Math.max(PATIENCE_US_MIN, this.#usualUs * PATIENCE);
    const found = equal.findIndex(({ sentAtUs }) => sentAtUs >= sinceUs);
    const at = found === -1 ? equal.length - 1 : found;
    const [sent] = equal.splice(0, at + 1).slice(-1);
    if (equal.length === 0) this.#sent.delete(key);
    if (sent === undefined) return null;
    this.#usualUs += (atUs - sent.sentAtUs - this.#usualUs) / 16;
    return sent;
  }
}
