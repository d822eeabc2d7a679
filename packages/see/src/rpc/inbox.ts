/**
 * Tracks the requests that a node has received but whose effects may not have been printed yet.
 *
 * Handlers run concurrently, and a program prints neither which request a reply answers nor which
 * request changed its state. A rule is therefore broken only if every candidate request breaks it.
 */
import type { MessageId, MessageSummary } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { LogEnd, PrintedLog } from "../printed-log.ts";
import type { Rpc } from "./printed-message.ts";

export interface InboxRequest {
  readonly rpc: Rpc;
  readonly id: MessageId;
  readonly sentAtUs: number;
  readonly atUs: number;
  readonly summary: MessageSummary;
  /** True if `summary.prevLogIndex` was printed, in a numbering that is understood. */
  readonly hasPosition: boolean;
  /** False if the program does not print the entries of its requests. */
  readonly hasEntryCount: boolean;
  readonly isHeartbeat: boolean;
  /** The receiver's term, vote and end of log when the request arrived. */
  readonly receiver: {
    readonly term: Term;
    readonly votedFor: NodeId | null;
    readonly end: LogEnd | null;
  };
  /**
   * False if the receiver's log has provably failed the consistency check since the request
   * arrived.
   */
  mayMatch: boolean;
}

/** Limit on unanswered requests. A program that prints no replies reaches it. */
const PENDING_MAX = 256;
const ACCEPTED_MAX = 64;

/** Returns the last index that an AppendEntries covers, or Infinity if that is unknown. */
export function lastIndexCoveredBy({
  summary,
  hasPosition,
  hasEntryCount,
}: InboxRequest): LogIndex {
  return hasPosition && hasEntryCount ? summary.prevLogIndex + summary.entryCount : Infinity;
}

export function hasStaleTerm({ summary, receiver }: InboxRequest): boolean {
  return summary.term < receiver.term;
}

function isAcceptable(request: InboxRequest): boolean {
  return request.mayMatch && !hasStaleTerm(request);
}

export class Inbox {
  /** False once requests were dropped, after which replies cannot be attributed. */
  isComplete = true;
  #pending: InboxRequest[] = [];
  /** The requests that were accepted since the node last printed its state. */
  #accepted: InboxRequest[] = [];

  /** Returns the requests that may have caused the next state that the node prints. */
  unsettled(): readonly InboxRequest[] {
    return [...this.#accepted, ...this.#pending];
  }

  pendingFrom(sourceId: NodeId): readonly InboxRequest[] {
    return this.#pending.filter(({ id }) => id.source === sourceId);
  }

  add(request: InboxRequest, log: PrintedLog): void {
    this.#pending.push(request);
    if (this.#pending.length > PENDING_MAX) {
      this.#pending.shift();
      this.isComplete = false;
    }
    this.#check(request, log);
  }

  /** Records that the node has printed its state. */
  settle(log: PrintedLog): void {
    this.#accepted = [];
    for (const request of this.#pending) this.#check(request, log);
  }

  #check(request: InboxRequest, log: PrintedLog): void {
    const { prevLogIndex, prevLogTerm } = request.summary;
    request.mayMatch ||=
      request.rpc !== "append" ||
      !request.hasPosition ||
      log.mayContain(prevLogIndex, prevLogTerm) ||
      this.#accepted.some((other) => mayDeliverEntry(other, prevLogIndex));
  }

  /**
   * Removes the request that a reply answers. Among several candidates, picks the one that implies
   * the least about the node's log, so that a wrong guess cannot cause a false positive.
   */
  answer(candidates: readonly InboxRequest[], isSuccess: boolean): InboxRequest | undefined {
    const fitting = candidates.filter((request) => isAcceptable(request) === isSuccess);
    const sorted = (fitting.length > 0 ? fitting : candidates).toSorted(
      (a, b) => lastIndexCoveredBy(a) - lastIndexCoveredBy(b) || 0,
    );
    const request = isSuccess || fitting.length > 0 ? sorted[0] : sorted.at(-1);
    if (request === undefined) return undefined;
    this.#pending = this.#pending.filter((other) => other !== request);
    const isEmpty = request.hasEntryCount && request.summary.entryCount === 0;
    const changesLog =
      request.rpc === "snapshot" || (request.rpc === "append" && isSuccess && !isEmpty);
    if (!changesLog) return request;
    this.#accepted = [...this.#accepted.slice(-ACCEPTED_MAX), request];
    for (const other of this.#pending) {
      other.mayMatch ||= mayDeliverEntry(request, other.summary.prevLogIndex);
    }
    return request;
  }
}

/** Returns true if a request may give its receiver the entry at `index`. */
export function mayDeliverEntry(request: InboxRequest, index: LogIndex): boolean {
  if (request.rpc !== "append") return request.rpc === "snapshot";
  const isEmpty = request.hasEntryCount && request.summary.entryCount === 0;
  return !isEmpty && lastIndexCoveredBy(request) >= index;
}
