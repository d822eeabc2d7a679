/** Matches each received message to its send event, since programs print no message ids. */
import { dropOldest, type MessageId, type MessageSummary } from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import type { PrintedMessage, Rpc } from "./printed-message.ts";

export interface SentMessage {
  readonly id: MessageId;
  readonly sentAtUs: number;
  readonly rpc: Rpc;
  readonly summary: MessageSummary;
  /** For a reply, the term of its request, or null if that is ambiguous. */
  readonly requestTerm: Term | null;
  /**
   * False if a stopped instance may have sent the message, which then cannot be held against the
   * restarted node.
   */
  readonly isBinding: boolean;
}

export interface AddressedMessage {
  readonly source: NodeId;
  readonly target: NodeId;
  readonly message: PrintedMessage;
}

/** Maximum number of identical undelivered messages that are remembered. */
const IDENTICAL_MAX = 100;
const KEYS_MAX = 20_000;
/** A message counts as lost after this multiple of the average latency. */
const LOSS_TIMEOUT_FACTOR = 8;
const LOSS_TIMEOUT_US_MIN = 50_000;

/** Treats absent values as defaults, because only one side of a link may omit them. */
export function formatValues(message: PrintedMessage): string {
  const { term, success, index, logTerm, entryCount, leaderCommit, matchIndex } = message;
  return [term, success, index, logTerm, entryCount, leaderCommit, matchIndex]
    .map(Number)
    .join(" ");
}

function keyOf({ source, target, message }: AddressedMessage): string {
  return `${source}>${target} ${formatValues(message)}`;
}

export class InFlightMessages {
  readonly #sent = new Map<string, SentMessage[]>();
  #averageLatencyUs = 0;

  add(link: AddressedMessage, sent: SentMessage): void {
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
   *
   * @param mayBeVote false if the message cannot be a vote, although its values may equal those of one.
   */
  take(link: AddressedMessage, atUs: number, mayBeVote: boolean): SentMessage | null {
    const key = keyOf(link);
    const all = this.#sent.get(key) ?? [];
    const { rpc, isReply } = link.message;
    const identical = all.filter(
      (sent) =>
        (mayBeVote || sent.rpc !== "vote") &&
        sent.rpc === (rpc ?? sent.rpc) &&
        // The fields of an InstallSnapshot message do not prove its direction.
        (rpc === "snapshot" || sent.summary.reply === (isReply ?? sent.summary.reply)),
    );
    const sinceUs =
      atUs - Math.max(LOSS_TIMEOUT_US_MIN, this.#averageLatencyUs * LOSS_TIMEOUT_FACTOR);
    const sent = identical.find(({ sentAtUs }) => sentAtUs >= sinceUs) ?? identical.at(-1);
    if (sent === undefined) return null;
    const gone = new Set(identical.slice(0, identical.indexOf(sent) + 1));
    const left = all.filter((other) => !gone.has(other));
    if (left.length === 0) this.#sent.delete(key);
    else this.#sent.set(key, left);
    this.#averageLatencyUs += (atUs - sent.sentAtUs - this.#averageLatencyUs) / 16;
    return sent;
  }
}
