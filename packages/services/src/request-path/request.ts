/**
 * Adapts the node's request tracking to gRPC calls, and adds auth, backpressure and incremental
 * responses.
 */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import {
  Status,
  Chunks,
  RpcError,
  encodeMessage,
  toRpcError,
  statusName,
  type Call,
  type Respond,
} from "@raftarium/protocol/rpc";
import { RESPONSE_BYTES_MAX, type Principal } from "@raftarium/kv";
import { CooperativeScheduler } from "./cooperative-scheduler.ts";
import { LongReadLimiter } from "./long-reads.ts";
import {
  OpenRequest,
  RequestTracker,
  type IndeterminateReason,
  type FailureReason,
  type RequestEnd,
  type RequestMetadata,
} from "./open-request.ts";
import type { NodeId, Steps } from "@raftarium/node";
import type { ClientView, ObservationBody } from "@raftarium/observer";
import type { Header } from "@raftarium/protocol";
import { KV } from "@raftarium/protocol/etcd";
import {
  CLIENT_HEADER,
  FORWARDED_HEADER,
  MEMBER_ID_HEADER,
  TIMEOUT_HEADER,
  PLAYGROUND_AGENT,
  REQUEST_ID_HEADER,
  SESSION_HEADERS,
  TOKEN_HEADER,
  isRequestId,
} from "@raftarium/protocol/headers";
import { clientOf, formatClientHeader } from "./client-info.ts";
import { indeterminateErrorOf, requestEndOf, failed, failureOf, unknown } from "../base/errors.ts";
import type { AccessGuard } from "../access-control/guard.ts";
import type { Authenticator } from "../access-control/principals.ts";
import { describeResponse } from "./observed-response.ts";
import type { ServiceHost } from "./host.ts";
import { Backpressure } from "./backpressure.ts";
import type { Cancel } from "@raftarium/client-core";
import type { EventLoop } from "../base/event-loop.ts";

/** The interval at which open requests are checked for timeouts. */
const SWEEP_INTERVAL_MS = 100;

/** The open RPCs of a node, and the resources that they share. */
export class RpcTracker extends RequestTracker<RpcError> {
  declare readonly host: ServiceHost;
  readonly backpressure: Backpressure;
  readonly scheduler: CooperativeScheduler;
  readonly longReads: LongReadLimiter;
  readonly observe: (body: ObservationBody) => void;
  readonly guard: AccessGuard;
  readonly authenticator: Authenticator;
  /** Cancels the next timeout check. It is null if no request is open. */
  #cancelSweep: Cancel | null = null;

  constructor(host: ServiceHost, guard: AccessGuard, observe: (body: ObservationBody) => void) {
    super(host, host.loop.nowMs());
    this.scheduler = new CooperativeScheduler(host.loop);
    this.longReads = new LongReadLimiter(this.scheduler);
    this.guard = guard;
    this.authenticator = guard.authenticator;
    this.observe = observe;
    this.backpressure = new Backpressure(host.backpressureLimits, host.loop);
  }

  override add(request: Rpc): void {
    super.add(request);
    this.#sweepSoon();
  }

  nowMs(): number {
    return this.host.loop.nowMs();
  }

  failed(reason: FailureReason, explanation?: string): RpcError {
    return failureOf(reason, explanation);
  }

  unknown(reason: IndeterminateReason): RpcError {
    return indeterminateErrorOf(reason);
  }

  endOf(failure: RpcError): RequestEnd {
    return requestEndOf(failure);
  }

  override close(): void {
    this.#cancelSweep?.();
    super.close();
  }

  #sweepSoon(): void {
    this.#cancelSweep ??= this.host.loop.after(SWEEP_INTERVAL_MS, () => {
      this.#cancelSweep = null;
      this.sweep(this.nowMs());
      this.backpressure.sweep();
      if (this.openCount > 0 || this.backpressure.size > 0) this.#sweepSoon();
    });
  }
}

/** Sets the member id in a response header to the node that the client contacted, as etcd does. */
export function setHeaderMemberId(response: unknown, nodeId: NodeId): void {
  const { header } = response as { header?: { memberId?: bigint } };
  if (header?.memberId !== undefined) header.memberId = BigInt(nodeId);
}

function metadataOf(call: Call, loop: EventLoop): RequestMetadata {
  const { caller } = call;
  const source = Number(caller.header(FORWARDED_HEADER) ?? 0);
  const headerMs = Number(caller.header(TIMEOUT_HEADER) ?? Number.NaN);
  const name = caller.header(REQUEST_ID_HEADER) ?? "";
  const hasTimeoutHeader = headerMs > 0;
  // A local call has no deadline, and may come from `apply`, where reading the clock causes a warning.
  const remainingMs = call.deadlineMs === Infinity ? Infinity : call.deadlineMs - loop.wallMs();
  return {
    // Any client can send this header, so ignore values that are not valid node ids.
    forwardedBy: Number.isSafeInteger(source) && source > 0 ? source : null,
    name: isRequestId(name) ? name : null,
    clientTimeoutMs: hasTimeoutHeader ? headerMs : remainingMs,
    hasClientTimeout: hasTimeoutHeader,
  };
}

/**
 * A call from the node's own process. It receives its `Rpc` through `track`, so that it can tell
 * whether the request may have taken effect.
 */
export interface InProcessCall extends Call {
  track(request: Rpc): void;
}

/** A unary call from a client, from its arrival until its response. */
export class Rpc extends OpenRequest<RpcError> {
  declare readonly requests: RpcTracker;
  readonly method: DescMethodUnary;
  readonly call: Call;
  readonly #done: Respond<never>;
  #isBackpressured = false;

  constructor(requests: RpcTracker, method: DescMethodUnary, call: Call, done: Respond<never>) {
    super(requests, metadataOf(call, requests.host.loop));
    this.method = method;
    this.call = call;
    this.#done = done;
    (call as Partial<InProcessCall>).track?.(this);
  }

  /** Identifies the client's connection. */
  get client(): string {
    return this.call.caller.peer;
  }

  get over(): boolean {
    return this.finished || this.call.cancelled;
  }

  protected override describeClient(): ClientView | undefined {
    const client = clientOf(this.call);
    return client.agent === PLAYGROUND_AGENT ? undefined : client;
  }

  /** The caller's principal, or an error if its credentials are invalid. */
  get principal(): Principal | RpcError {
    return this.requests.authenticator.authenticate(this.call);
  }

  /** Returns the headers to send with the request when it is forwarded. */
  forwardingHeaders(): Header[] {
    const headers: Header[] = [];
    const token = this.requests.authenticator.forwardingToken(this.call, this.principal);
    if (token !== undefined) headers.push({ name: TOKEN_HEADER, value: token });
    if (this.observedId !== null) headers.push({ name: REQUEST_ID_HEADER, value: this.observedId });
    for (const name of [MEMBER_ID_HEADER, ...SESSION_HEADERS]) {
      const value = this.call.caller.header(name);
      if (value !== undefined) headers.push({ name, value });
    }
    // Forward the client's identity so that the leader can show who owns a lease. KV calls skip
    // this, because they are the hot path.
    if (this.method.parent !== KV) {
      headers.push({ name: CLIENT_HEADER, value: formatClientHeader(clientOf(this.call)) });
    }
    return headers;
  }

  /**
   * Calls `proceed` once backpressure allows it, which is immediately unless the client reads
   * slowly. Only the client's own deadline applies during the wait.
   */
  whenWritable(proceed: () => void): void {
    if (this.requests.backpressure.bytes === 0 && !this.#isBackpressured) proceed();
    else this.#waitUntilWritable(proceed);
  }

  #waitUntilWritable(proceed: () => void): void {
    const { backpressure, host } = this.requests;
    const resume = (): void => {
      if (this.#isBackpressured) {
        this.#isBackpressured = false;
        this.deadlineMs = this.requests.nowMs() + host.requestTimeoutMs();
      }
      proceed();
    };
    if (backpressure.whenWritable(this.call, () => this.over, resume)) return;
    this.#isBackpressured = true;
    this.deadlineMs = Infinity;
  }

  override expire(reason: "timed-out" | "stopped"): void {
    if (this.inFlight || !this.#isBackpressured || reason === "stopped")
      return super.expire(reason);
    const text = this.requests.backpressure.reason(this.call);
    this.fail(failed(Status.RESOURCE_EXHAUSTED, text));
  }

  /** Completes the request with a response or an error. */
  respond(result: object | RpcError): void {
    if (result instanceof RpcError) this.fail(result);
    else this.succeed(result);
  }

  /** Completes the request with a large response, which is encoded over several turns. */
  respondInSteps(steps: Steps<Chunks>): void {
    // The outcome is already known, so the request must not time out while its response is built.
    this.deadlineMs = Infinity;
    this.requests.scheduler.run(
      steps,
      () => this.over,
      (response) => {
        if (response !== null) this.succeed(response);
      },
    );
  }

  succeed(response: unknown): void {
    if (this.finished) return;
    if (this.forwardedBy !== null && !(response instanceof Chunks)) {
      setHeaderMemberId(response, this.forwardedBy);
    }
    let bytes: Uint8Array | Chunks;
    try {
      bytes =
        response instanceof Chunks
          ? response
          : encodeMessage(this.method.output, response as Record<string, unknown>);
    } catch (error) {
      const text = `cannot send the response: ${toRpcError(error).details}`;
      this.fail(this.inFlight ? unknown(text, Status.INTERNAL) : failed(Status.INTERNAL, text));
      return;
    }
    if (bytes.length > RESPONSE_BYTES_MAX) {
      const text =
        `cannot send the response: expected at most ${RESPONSE_BYTES_MAX} bytes, got ${bytes.length}; ` +
        "request less at a time";
      const code = Status.RESOURCE_EXHAUSTED;
      this.fail(this.inFlight ? unknown(text, code) : failed(code, text));
      return;
    }
    if (!this.admitResponse(bytes.length)) {
      const text = this.requests.backpressure.reason(this.call);
      const code = Status.RESOURCE_EXHAUSTED;
      this.fail(
        this.inFlight ? unknown(`${text}; the write took effect`, code) : failed(code, text),
      );
      return;
    }
    this.finish();
    this.#done(null, bytes as never);
    this.onEnded("OK");
    if (this.observedId !== null)
      this.observeEnd(describeResponse(this.method, this.call.request, response));
  }

  /** Counts the response as buffered, or returns false if backpressure refuses it. */
  protected admitResponse(bytes: number): boolean {
    return this.requests.backpressure.add(this.call, bytes);
  }

  protected refuse(error: RpcError): void {
    this.#done(error);
    this.onEnded(statusName(error.code));
  }

  /** Counts the finished request in the metrics. */
  protected onEnded(code: string): void {
    // An in-process call is only one attempt, and its client counts the whole request.
    if ("track" in this.call) return;
    const { requestEnded } = this.requests.host;
    requestEnded?.(this.method.name, code, (this.requests.nowMs() - this.startedMs) / 1000, this);
  }
}
