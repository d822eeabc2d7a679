/**
 * The lifecycle of client requests on one node, without I/O: deadlines, the error that a failed
 * request gets, and observations. packages/services subclasses it to
 * receive requests and send responses.
 */
import type { OnAccepted } from "@raftarium/node";
import { STEADY_WRITER, STORE_TAB_REQUEST_ID } from "@raftarium/observer";
import type { BodyOf, ClientView, ObservationBody } from "@raftarium/observer";
import type { NodeId, ProposalRefusal } from "@raftarium/raft";
import { assert } from "@raftarium/raft/assert";

/** The reason why a request has definitely not taken effect and never will. */
export type FailureReason =
  | ProposalRefusal
  | "no-leader"
  /** Another leader's entry replaced the request's entry. */
  | "leader-changed"
  | "timed-out"
  | "stopped";

/** The reason why the outcome of a request is indeterminate. */
export type IndeterminateReason = "leader-failed" | "connection-lost" | "timed-out" | "stopped";

/** The outcome of a request as reported to observers. */
export type RequestEnd = Pick<
  BodyOf<"request-finished">,
  "outcome" | "detail" | "returned" | "isKeyMissing" | "txnSucceeded"
>;

/** The description of a request as reported to observers. */
export type RequestDescription = Omit<BodyOf<"request-started">, "kind" | "requestId">;

/** The node that receives the requests. */
export interface RequestHost {
  readonly nodeId: NodeId;
  /** The number of times the node has been started. It keeps request ids unique across restarts. */
  readonly incarnation: number;
  /** Returns the current request timeout in milliseconds, scaled by the speed of cluster time. */
  readonly requestTimeoutMs: () => number;
  /**
   * Returns true while cluster time is frozen, during which requests do not time out. Defaults to
   * never.
   */
  readonly frozen?: () => boolean;
  /** Returns true if an observer is attached. Requests are reported only then. */
  readonly observing: () => boolean;
  /**
   * Returns true if a request is reported individually, and false if it is only counted because of
   * sampling. `named` is true if the client or the forwarding node gave the request a name.
   */
  readonly showsRequest: (named: boolean) => boolean;
}

/** The metadata that arrives with a request. */
export interface RequestMetadata {
  /** The node that forwarded the request, or null if it came directly from a client. */
  readonly forwardedBy: NodeId | null;
  /** The name that the client or the forwarding node gave the request, or null if it has none. */
  readonly name: string | null;
  /** The client's timeout in milliseconds, or Infinity if it set none. */
  readonly clientTimeoutMs: number;
  /**
   * True if the client stated its timeout explicitly. That timeout stops while cluster time is
   * frozen, and follows a change of speed.
   */
  readonly hasClientTimeout: boolean;
}

/**
 * A request that is not in flight is rejected this many milliseconds before its client's timeout,
 * or `REJECT_EARLY_FRACTION` of the timeout if that is less. The client then gets a definite
 * failure instead of an unknown outcome.
 */
const REJECT_EARLY_MS_MAX = 300;
const REJECT_EARLY_FRACTION = 0.25;

/**
 * The set of open requests. `close` ends them all, with an unknown outcome for those that may have
 * taken effect.
 */
export abstract class RequestTracker<Failure> {
  readonly host: RequestHost;
  /**
   * The open requests, unordered. A Set is avoided because frequent inserts and deletes retain its
   * old contents until the next full garbage collection (see `SequenceMap`).
   */
  readonly #open: OpenRequest<Failure>[] = [];
  #sweptMs: number;
  #count = 0;
  /** True after `close`. New requests are then rejected. */
  closed = false;

  constructor(host: RequestHost, nowMs: number) {
    this.host = host;
    this.#sweptMs = nowMs;
  }

  abstract nowMs(): number;
  abstract observe(body: ObservationBody): void;
  /** Converts a failure reason to the subclass's error type. */
  abstract failed(reason: FailureReason, explanation?: string): Failure;
  abstract unknown(reason: IndeterminateReason): Failure;
  abstract endOf(failure: Failure): RequestEnd;

  add(request: OpenRequest<Failure>): void {
    // Expiry checks do not run while there are no open requests, so reset the time of the last
    // check.
    if (this.#open.length === 0) this.#sweptMs = request.startedMs;
    request.listIndex = this.#open.length;
    this.#open.push(request);
  }

  delete(request: OpenRequest<Failure>): void {
    assert(this.#open[request.listIndex] === request, "a request must finish only once");
    const last = this.#open.pop()!;
    if (last === request) return;
    // Fill the gap in the list with the last request.
    last.listIndex = request.listIndex;
    this.#open[last.listIndex] = last;
  }

  get openCount(): number {
    return this.#open.length;
  }

  nextId(): string {
    this.#count += 1;
    return `${this.host.nodeId}.${this.host.incarnation}.${this.#count}`;
  }

  close(): void {
    this.closed = true;
    // Iterates over a copy, because expired requests leave the list.
    for (const request of this.#open.slice()) request.expire("stopped");
  }

  /**
   * Expires the requests that are past their deadline; call it periodically. Returns the next
   * deadline, or Infinity if there is none.
   */
  sweep(nowMs: number): number {
    let nextMs = Infinity;
    const frozenMs = this.host.frozen?.() === true ? nowMs - this.#sweptMs : 0;
    this.#sweptMs = nowMs;
    const timeoutMs = this.host.requestTimeoutMs();
    for (const request of this.#open.slice()) {
      request.followClusterTime(nowMs, frozenMs, timeoutMs);
      // Nothing else would end a canceled request that has no deadline.
      const isAbandoned = request.deadlineMs === Infinity && request.over;
      if (nowMs >= request.dueMs || isAbandoned) request.expire("timed-out");
      else nextMs = Math.min(nextMs, request.dueMs);
    }
    return nextMs;
  }
}

export abstract class OpenRequest<Failure> {
  readonly requests: RequestTracker<Failure>;
  readonly startedMs: number;
  deadlineMs: number;
  /**
   * The time shortly before the client's timeout at which the request is rejected unless it is in
   * flight.
   */
  rejectAtMs: number;
  readonly hasClientTimeout: boolean;
  /** The host's request timeout from which the deadline derives. A change of speed changes it. */
  #timeoutMs: number;
  /** The node that forwarded the request, or null if it came directly from a client. */
  readonly forwardedBy: NodeId | null;
  readonly #name: string | null;
  /** The id under which the request is reported, or null if it is not observed. */
  protected observedId: string | null = null;
  finished = false;
  /** True if the client had canceled an observed request by the time that it finished. */
  #wasCanceled = false;
  /** True once the node has tried to propose the request or to forward it to the leader. */
  isWrite = false;
  /**
   * True if the request was proposed or forwarded, so that its outcome is unknown until a response
   * arrives.
   */
  inFlight = false;
  /** The error of the last attempt. It is sent if the request times out before the next attempt. */
  lastFailure: Failure | null = null;
  /** The branch of an applied transaction, which observers learn even if no response is sent. */
  txnSucceeded: boolean | undefined = undefined;
  /** The request's index in the list of open requests, maintained by `RequestTracker`. */
  listIndex = -1;

  constructor(requests: RequestTracker<Failure>, metadata: RequestMetadata) {
    const { clientTimeoutMs } = metadata;
    this.requests = requests;
    this.startedMs = requests.nowMs();
    this.#timeoutMs = requests.host.requestTimeoutMs();
    this.deadlineMs = this.startedMs + this.#timeoutMs;
    const earlyMs = Math.min(REJECT_EARLY_MS_MAX, clientTimeoutMs * REJECT_EARLY_FRACTION);
    this.rejectAtMs = this.startedMs + clientTimeoutMs - earlyMs;
    this.hasClientTimeout = metadata.hasClientTimeout;
    this.forwardedBy = metadata.forwardedBy;
    this.#name = metadata.name;
    requests.add(this);
  }

  /**
   * True if the request has finished or the client has canceled it, so that no further attempt is
   * useful.
   */
  abstract get over(): boolean;
  /** Sends an error to the client. */
  protected abstract refuse(failure: Failure): void;
  /** Returns the client that sent the request, if known. Used only for display. */
  protected describeClient?(): ClientView | undefined;

  /** Moves the timeouts that are in cluster time, after a freeze or a change of speed. */
  followClusterTime(nowMs: number, frozenMs: number, timeoutMs: number): void {
    if (frozenMs === 0 && timeoutMs === this.#timeoutMs) return;
    const stretch = timeoutMs / this.#timeoutMs;
    this.#timeoutMs = timeoutMs;
    const move = (atMs: number): number => nowMs + (atMs + frozenMs - nowMs) * stretch;
    this.deadlineMs = move(this.deadlineMs);
    if (this.hasClientTimeout) this.rejectAtMs = move(this.rejectAtMs);
  }

  /** The time at which the request expires in its current state. */
  get dueMs(): number {
    return this.inFlight ? this.deadlineMs : Math.min(this.deadlineMs, this.rejectAtMs);
  }

  /**
   * Reports the start of the request to the observer, if one is attached. A forwarded request is
   * reported only if it has a name.
   */
  start(describe: () => RequestDescription): void {
    const { requests } = this;
    if (requests.closed) return this.expire("stopped");
    const isNamed = this.#name !== null;
    if (!requests.host.observing() || (this.forwardedBy !== null && !isNamed)) return;
    if (this.#name === STEADY_WRITER.requestId || this.#name === STORE_TAB_REQUEST_ID) return;
    if (!requests.host.showsRequest(isNamed)) return;
    const requestId = this.#name ?? requests.nextId();
    this.observedId = requestId;
    if (this.forwardedBy !== null) return;
    const client = this.describeClient?.();
    const description = client === undefined ? describe() : { ...describe(), client };
    requests.observe({ kind: "request-started", requestId, ...description });
  }

  /** Records that the request was forwarded to the leader. */
  forwarded(leaderId: NodeId): void {
    this.inFlight = true;
    if (this.observedId === null) return;
    this.requests.observe({ kind: "request-forwarded", requestId: this.observedId, leaderId });
  }

  proposed(...[index, term, describe]: Parameters<OnAccepted>): void {
    const { observedId: requestId } = this;
    if (requestId === null) return;
    const outcome = describe && { command: describe() };
    this.requests.observe({ kind: "request-proposed", requestId, index, term, ...outcome });
  }

  /** Fails the request because it timed out or the node is stopping. */
  expire(reason: "timed-out" | "stopped"): void {
    const { requests } = this;
    if (this.inFlight) this.fail(requests.unknown(reason));
    else this.fail(this.lastFailure ?? requests.failed(reason));
  }

  fail(failure: Failure): void {
    if (!this.finish()) return;
    this.refuse(failure);
    this.observeEnd(this.requests.endOf(failure));
  }

  /** Marks the request as finished. Returns false if it had already finished. */
  protected finish(): boolean {
    if (this.finished) return false;
    this.#wasCanceled = this.observedId !== null && this.over;
    this.finished = true;
    this.requests.delete(this);
    return true;
  }

  protected observeEnd(end: RequestEnd): void {
    if (this.observedId === null || this.forwardedBy !== null) return;
    const requestId = this.observedId;
    const nowMs = this.requests.nowMs();
    const clientGaveUp = this.#wasCanceled || (end.outcome !== "ok" && nowMs >= this.rejectAtMs);
    const durationUs = Math.round((nowMs - this.startedMs) * 1000);
    this.requests.observe({
      kind: "request-finished",
      requestId,
      ...end,
      ...(this.txnSucceeded !== undefined && { txnSucceeded: this.txnSucceeded }),
      durationUs,
      ...(clientGaveUp && { clientGaveUp }),
    });
  }
}
