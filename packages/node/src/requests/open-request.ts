/**
 * Clients' requests at one node, each from its arrival to its one answer, as far as that is decided
 * without I/O: how long it may take, what its client hears if nothing comes of it, and what is
 * observed. How requests come and answers leave is added by the node (apps/node) and by the simulator.
 */
import type { BodyOf, ClientView, ObservationBody } from "@raftarium/observer";
import type { LogIndex, NodeId, ProposalRefusal, Term } from "@raftarium/raft";

/** Why a request has not taken effect, and never will. */
export type FailureReason =
  | ProposalRefusal
  | "no-leader"
  /** Another leader's entry took its place. */
  | "leader-changed"
  | "timed-out"
  | "stopped";

/** Why nobody knows whether it has. */
export type DoubtReason = "leader-failed" | "connection-lost" | "timed-out" | "stopped";

/** How a request has ended, as viewers hear of it. */
export type RequestEnd = Pick<BodyOf<"request-finished">, "outcome" | "detail">;

/** What viewers hear of a request. */
export type RequestFacts = Omit<BodyOf<"request-started">, "kind" | "requestId">;

/** The node that requests come to. */
export interface RequestHost {
  readonly nodeId: NodeId;
  /** How often the node was started; keeps request ids apart. */
  readonly incarnation: number;
  /** How long a request may wait for its outcome now, milliseconds (the speed counted in). */
  readonly requestTimeoutMs: () => number;
  /** Time stands still, and nobody's request runs out of it. Left out: it never does. */
  readonly frozen?: () => boolean;
  /** Whether anybody watches: only then are requests observed. */
  readonly observing: () => boolean;
  /**
   * Whether this request is shown, or only counted because there are too many. `named`: its client,
   * or the node that forwarded it, gave it a name.
   */
  readonly showsRequest: (named: boolean) => boolean;
}

/** What comes with a request. */
export interface RequestTerms {
  /** null: it came from a client. */
  readonly forwardedBy: NodeId | null;
  /** What its client, or who forwarded it, calls it; null: it has no name. */
  readonly name: string | null;
  /** How long its client waits, milliseconds; infinite: it did not say. */
  readonly patienceMs: number;
  /** The client said so itself, and does not count frozen time. */
  readonly hasPatience: boolean;
}

/**
 * How long before the client gives up a request that is not under way is refused: the error says
 * "failed", while a client that gave up knows nothing about the outcome. Milliseconds, and at most this
 * share of the time that the client gives.
 */
const REFUSE_EARLY_MS_MAX = 300;
const REFUSE_EARLY_PART = 0.25;

/** The requests under way. `close` ends them all: those that may have taken effect as unknown. */
export abstract class OpenRequests<Failure> {
  readonly host: RequestHost;
  /**
   * In no order. Not a Set: one that much is added to and deleted from keeps what it held in memory
   * until the next full collection (see Window).
   */
  readonly #open: OpenRequest<Failure>[] = [];
  #sweptMs: number;
  #count = 0;
  /** What comes now is refused. */
  closed = false;

  constructor(host: RequestHost, nowMs: number) {
    this.host = host;
    this.#sweptMs = nowMs;
  }

  abstract nowMs(): number;
  abstract observe(body: ObservationBody): void;
  /** In the words of whoever answers. */
  abstract failed(reason: FailureReason): Failure;
  abstract unknown(reason: DoubtReason): Failure;
  abstract endOf(failure: Failure): RequestEnd;

  add(request: OpenRequest<Failure>): void {
    // While there is none, nobody needs to sweep.
    if (this.#open.length === 0) this.#sweptMs = request.startedMs;
    request.place = this.#open.length;
    this.#open.push(request);
  }

  delete(request: OpenRequest<Failure>): void {
    const last = this.#open.pop();
    if (last === undefined || last === request) return;
    // The last request takes its place in the list.
    last.place = request.place;
    this.#open[last.place] = last;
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

  /** To be called now and then: ends those whose time is up. Gives when the next is; infinite: none. */
  sweep(nowMs: number): number {
    let nextMs = Infinity;
    const stoodMs = this.host.frozen?.() === true ? nowMs - this.#sweptMs : 0;
    this.#sweptMs = nowMs;
    for (const request of this.#open.slice()) {
      request.deadlineMs += stoodMs;
      if (request.hasPatience) request.refuseMs += stoodMs;
      if (nowMs >= request.dueMs) request.expire("timed-out");
      else nextMs = Math.min(nextMs, request.dueMs);
    }
    return nextMs;
  }
}

export abstract class OpenRequest<Failure> {
  readonly requests: OpenRequests<Failure>;
  readonly startedMs: number;
  deadlineMs: number;
  /** When its client is about to give up: a request that is not under way is refused then. */
  refuseMs: number;
  readonly hasPatience: boolean;
  /** null: it came from a client. */
  readonly forwardedBy: NodeId | null;
  readonly #name: string | null;
  /** null: nobody watches. */
  protected observedId: string | null = null;
  finished = false;
  /** True once the node has tried to propose the request or to forward it to the leader. */
  isWrite = false;
  /** It is in a log, or was sent to another node: without an answer its outcome is unknown. */
  underWay = false;
  /** Why the last attempt came to nothing: the answer if time runs out before the next. */
  lastFailure: Failure | null = null;
  /** Its place in the list of open requests, kept by `OpenRequests`. */
  place = -1;

  constructor(requests: OpenRequests<Failure>, terms: RequestTerms) {
    const { patienceMs } = terms;
    this.requests = requests;
    this.startedMs = requests.nowMs();
    this.deadlineMs = this.startedMs + requests.host.requestTimeoutMs();
    const earlyMs = Math.min(REFUSE_EARLY_MS_MAX, patienceMs * REFUSE_EARLY_PART);
    this.refuseMs = this.startedMs + patienceMs - earlyMs;
    this.hasPatience = terms.hasPatience;
    this.forwardedBy = terms.forwardedBy;
    this.#name = terms.name;
    requests.add(this);
  }

  /** Finished, or given up by the client: no further attempt makes sense. */
  abstract get over(): boolean;
  /** Its client hears this instead of an answer. */
  protected abstract refuse(failure: Failure): void;
  /** For people: who asks. Left out: nobody knows. */
  protected askedBy?(): ClientView | undefined;

  /** When it expires, as things are. */
  get dueMs(): number {
    return this.underWay ? this.deadlineMs : Math.min(this.deadlineMs, this.refuseMs);
  }

  /**
   * Reports the request if somebody watches. A forwarded one was reported where it came in, or it
   * has no name.
   */
  start(describe: () => RequestFacts): void {
    const { requests } = this;
    if (requests.closed) return this.expire("stopped");
    const isNamed = this.#name !== null;
    if (!requests.host.observing() || (this.forwardedBy !== null && !isNamed)) return;
    if (!requests.host.showsRequest(isNamed)) return;
    const requestId = this.#name ?? requests.nextId();
    this.observedId = requestId;
    if (this.forwardedBy !== null) return;
    const client = this.askedBy?.();
    const facts = client === undefined ? describe() : { ...describe(), client };
    requests.observe({ kind: "request-started", requestId, ...facts });
  }

  /** It is on its way to the leader. */
  forwarded(leaderId: NodeId): void {
    this.underWay = true;
    if (this.observedId === null) return;
    this.requests.observe({ kind: "request-forwarded", requestId: this.observedId, leaderId });
  }

  proposed(index: LogIndex, term: Term): void {
    if (this.observedId === null) return;
    this.requests.observe({ kind: "request-proposed", requestId: this.observedId, index, term });
  }

  /** The time is up, or the node stops. */
  expire(reason: "timed-out" | "stopped"): void {
    const { requests } = this;
    if (this.underWay) this.fail(requests.unknown(reason));
    else this.fail(this.lastFailure ?? requests.failed(reason));
  }

  fail(failure: Failure): void {
    if (!this.finish()) return;
    this.refuse(failure);
    this.observeEnd(this.requests.endOf(failure));
  }

  /** False: it had its answer before. */
  protected finish(): boolean {
    if (this.finished) return false;
    this.finished = true;
    this.requests.delete(this);
    return true;
  }

  protected observeEnd(end: RequestEnd): void {
    if (this.observedId === null || this.forwardedBy !== null) return;
    const requestId = this.observedId;
    const durationUs = Math.round((this.requests.nowMs() - this.startedMs) * 1000);
    this.requests.observe({ kind: "request-finished", requestId, ...end, durationUs });
  }
}
