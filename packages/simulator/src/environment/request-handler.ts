/**
 * Handles direct and forwarded client requests on a virtual node, using the real request logic from
 * packages/node.
 */
import { labelOf } from "@raftarium/bytes";
import { describeRequest, REJECTION_MESSAGES as TEXT, ADVICE_BY_ERROR } from "@raftarium/kv";
import type { KvResult, RangeRequest } from "@raftarium/kv";
import {
  confirmLeadership,
  isSessionNotice,
  LongReadLimiter,
  OpenRequest,
  RequestTracker,
} from "@raftarium/node";
import type {
  RequestDispatcher,
  IndeterminateReason,
  FailureReason,
  ProposalOutcome,
  RequestEnd,
  RequestDescription,
  RequestHost,
  RequestMetadata,
  SessionNotice,
  Steps,
  CooperativeScheduler,
  ForwardFailure,
  RoutedWrite,
} from "@raftarium/node";
import type { ObservationBody } from "@raftarium/observer";
import { clientIdentityOf } from "./requests.ts";
import type {
  NodeResponse,
  NodeRequest,
  NodeRejection,
  NodeReply,
  ServedNode,
} from "./requests.ts";
import type { NodeCauseMonitor } from "../causes/monitor.ts";
import type { FaultCounts } from "../base/fault-counts.ts";
import { KvServices, type KvServicePorts } from "./kv-services.ts";
import type { Timeline } from "../base/timeline.ts";
import { withCpuCost, isRangeScan } from "./cpu-cost.ts";

const FAILURE_MESSAGES: Readonly<Record<FailureReason, string>> = {
  "no-leader": TEXT.noLeader,
  "not-leader": TEXT.notLeader,
  transferring: TEXT.noLeader,
  "leader-changed": TEXT.leaderChanged,
  "timed-out": TEXT.timedOut,
  stopped: TEXT.stopped,
  overloaded: TEXT.tooManyRequests,
  "disk-full": TEXT.noSpace,
  "configuration-pending": TEXT.changing,
  invalid: TEXT.changing,
};
const INDETERMINATE_MESSAGES: Readonly<Record<IndeterminateReason, string>> = {
  "leader-failed": TEXT.leaderFailed,
  "connection-lost": TEXT.connectionLost,
  "timed-out": TEXT.timedOut,
  stopped: TEXT.stopped,
};

const REQUEST_MS_MAX = 5000;

type Result = KvResult | SessionNotice;

export interface RequestHandlerPorts extends Pick<
  KvServicePorts,
  "tickUs" | "ticks" | "serviceObserver" | "Lessor" | "WatchStream" | "waitForTurn" | "abandonEntry"
> {
  readonly timeline: Timeline;
  readonly counts: FaultCounts;
  readonly monitor: NodeCauseMonitor | null;
  /**
   * Runs a call into the process. The call is dropped after a crash, and queued while the process
   * is paused or busy.
   */
  readonly enter: (task: () => void) => void;
  readonly observing: boolean;
  /**
   * Forwards a request to the leader. The callback receives null if the connection breaks. Returns
   * false if the request could not be sent.
   */
  readonly forward: (
    leaderId: number,
    nodeRequest: NodeRequest,
    callback: (reply: NodeReply | null) => void,
  ) => boolean;
  /** Delay before a request that found no leader is retried. */
  readonly retryUs: number;
  /** Number of steps of simulated CPU time that a read of all keys takes. */
  readonly wideSteps: number;
  readonly occupy: (us: number) => void;
  readonly clockUs: () => number;
  readonly Turns: typeof CooperativeScheduler;
  readonly Attempts: typeof RequestDispatcher;
}

interface ReadResult {
  readonly index: number;
  readonly result: KvResult;
}

interface SentWrite extends RoutedWrite<NodeRejection, Request> {
  readonly nodeRequest: NodeRequest;
}

export class RequestHandler extends RequestTracker<NodeRejection> {
  readonly #served: ServedNode;
  readonly #ports: RequestHandlerPorts;
  readonly #attempts: RequestDispatcher<SentWrite, NodeRejection>;
  readonly #longReads: LongReadLimiter;
  readonly services: KvServices;
  /** Time of the next sweep for expired requests. */
  #sweepMs = Infinity;

  constructor(
    host: Pick<RequestHost, "nodeId" | "incarnation">,
    served: ServedNode,
    ports: RequestHandlerPorts,
  ) {
    const hostDefaults = {
      requestTimeoutMs: () => REQUEST_MS_MAX,
      observing: () => ports.observing,
      showsRequest: () => true,
    };
    super({ ...host, ...hostDefaults }, ports.timeline.nowUs() / 1000);
    this.#served = served;
    this.#ports = ports;
    const turns = new ports.Turns({
      nowMs: () => ports.clockUs() / 1000,
      soon: (task) => ports.timeline.soon(() => ports.enter(task)),
    });
    this.#longReads = new LongReadLimiter(turns);
    const ask: KvServicePorts["ask"] = (...request) => this.ask(...request);
    this.services = new KvServices(served, { ...ports, turns, ask, requestMs: REQUEST_MS_MAX });
    this.#attempts = new ports.Attempts<SentWrite, NodeRejection>(served.node, {
      later: (task) => ports.timeline.after(ports.retryUs, () => ports.enter(task)),
      forward: (write, leaderId, ended) => this.#forward(write, leaderId, ended),
      exclusion: () =>
        served.node.status().exclusion === undefined
          ? null
          : { ...this.failed("no-leader"), isRemoved: true },
    });
  }

  nowMs(): number {
    return this.#ports.timeline.nowUs() / 1000;
  }

  observe(body: ObservationBody): void {
    this.#served.node.observe(body);
  }

  failed(reason: FailureReason): NodeRejection {
    if (reason === "overloaded") this.#ports.counts.add("refused: too much is uncommitted");
    else if (reason === "disk-full") this.#ports.counts.add("refused: the disk is full");
    const text = FAILURE_MESSAGES[reason];
    const advice = ADVICE_BY_ERROR[text];
    const isRetryable = reason !== "overloaded" && reason !== "disk-full" && reason !== "invalid";
    const message = advice === undefined ? text : `${text}: ${advice}`;
    return { outcome: "failed", message, isRetryable };
  }

  unknown(reason: IndeterminateReason): NodeRejection {
    return { outcome: "unknown", message: INDETERMINATE_MESSAGES[reason], isRetryable: true };
  }

  endOf({ outcome, message }: NodeRejection): RequestEnd {
    return { outcome, detail: message };
  }

  /** Handles a request. `forwardedBy` is the forwarding node, or null for a direct request. */
  ask(
    nodeRequest: NodeRequest,
    forwardedBy: number | null,
    callback: (reply: NodeReply) => void,
  ): void {
    const { requestId: name, timeoutMs, command, range, renews } = nodeRequest;
    const request: Request = new Request(
      this,
      { forwardedBy, name, clientTimeoutMs: timeoutMs, hasClientTimeout: true },
      (reply) => {
        const isFailure = reply.outcome === "failed" && reply.isFinal !== true;
        if (isFailure) this.#expectNoDoubt(request, "reports a write as failed");
        callback(reply);
      },
    );
    request.start(() => this.#factsOf(nodeRequest));
    this.#sweepAt(Math.min(request.rejectAtMs, request.deadlineMs));
    if (renews !== undefined || command !== null) {
      const write: SentWrite = {
        nodeRequest,
        request,
        ownCall: false,
        isIdempotent: renews !== undefined,
        attempt: () => this.#attempt(write),
      };
      return write.attempt();
    }
    const read = (readIndex: number): void =>
      this.#longReads.read(
        request,
        () => this.#executeRead(range!, readIndex),
        ({ index, result }) => request.respond(index, result),
      );
    if (nodeRequest.serializable) read(0);
    else this.#attempts.read(request, read);
  }

  #attempt(write: SentWrite): void {
    if (this.#attempts.forwardToLeader(write)) return;
    const { request, nodeRequest } = write;
    const { command, renews, client } = nodeRequest;
    const { node, kv } = this.#served;
    const onOutcome = (outcome: ProposalOutcome<unknown>): void => {
      if (outcome.kind !== "applied") return this.#attempts.retryOrFail(write, outcome);
      if (renews === undefined) return this.#respond(request, outcome);
      const ttl = this.services.renew(renews, client);
      request.succeed(outcome.index, { kind: "renewed", revision: kv.stats().revision, ttl });
    };
    if (renews === undefined) this.#propose(command!, request, onOutcome);
    else confirmLeadership(node, onOutcome);
  }

  /**
   * Executes a read, incrementally if it covers a key range and such reads are configured to be
   * slow.
   */
  #executeRead(range: RangeRequest, readIndex: number): ReadResult | Steps<ReadResult> {
    const { kv, machine } = this.#served;
    const { wideSteps, occupy } = this.#ports;
    // The state machine's applied index counts only commands, so it may be below the read index.
    // The no-ops in between change no state.
    const execute = (): ReadResult => ({
      index: Math.max(readIndex, machine.appliedIndex),
      result: kv.range(range),
    });
    return wideSteps > 0 && isRangeScan(range)
      ? withCpuCost(wideSteps, occupy, execute)
      : execute();
  }

  /**
   * Schedules a check for timed-out requests at `dueMs`, unless an earlier check is pending. All
   * requests share one timer.
   */
  #sweepAt(dueMs: number): void {
    if (dueMs >= this.#sweepMs) return;
    this.#sweepMs = dueMs;
    const { timeline, enter } = this.#ports;
    timeline.after(Math.ceil((dueMs - this.nowMs()) * 1000), () =>
      enter(() => {
        if (this.#sweepMs !== dueMs) return;
        this.#sweepMs = Infinity;
        this.#sweepAt(this.sweep(this.nowMs()));
      }),
    );
  }

  /** Checks that no earlier attempt of the write can take effect. */
  #expectNoDoubt({ mayTakeEffect }: Request, decision: string): void {
    if (!mayTakeEffect) return;
    const detail = `${decision}, although its last attempt may take effect`;
    this.#ports.monitor?.fail("request outcome", detail);
  }

  #propose(
    command: Uint8Array,
    request: Request,
    done: (outcome: ProposalOutcome<Result>) => void,
  ): void {
    this.#expectNoDoubt(request, "proposes a write again");
    request.mayTakeEffect = true;
    const onOutcome = (outcome: ProposalOutcome<Result>): void => {
      request.mayTakeEffect = outcome.kind === "applied" || outcome.kind === "unknown";
      done(outcome);
    };
    const { node, coordinator } = this.#served;
    (coordinator ?? node).propose(command, onOutcome, (index, term) => {
      if (request.forwardedBy !== null)
        this.#ports.monitor?.reach("a leader appends a forwarded write");
      request.proposed(index, term);
    });
  }

  #respond(
    request: Request,
    { result, index }: Extract<ProposalOutcome<unknown>, { kind: "applied" }>,
  ): void {
    const applied = result as Result;
    if (!isSessionNotice(applied)) return request.respond(index, applied);
    const { session } = applied;
    if (session === "opened" || session === "closed") return request.succeed(index, null);
    const message = session === "forgotten" ? TEXT.answerForgotten : TEXT.sessionExpired;
    const notice = { index, session };
    request.fail({ outcome: "unknown", message, isRetryable: false, isFinal: true, notice });
  }

  #forward(
    { nodeRequest, request }: SentWrite,
    leaderId: number,
    ended: (how: ForwardFailure<NodeRejection>) => void,
  ): void {
    this.#expectNoDoubt(request, "forwards a write again");
    const timeoutMs = request.deadlineMs - this.nowMs();
    const forwarded = { ...nodeRequest, requestId: request.name, timeoutMs };
    const isSent = this.#ports.forward(leaderId, forwarded, (reply) =>
      this.#ports.enter(() => {
        if (request.finished) return;
        const outcome = reply ?? this.unknown("connection-lost");
        request.mayTakeEffect &&= outcome.outcome !== "failed";
        if (outcome.outcome === "ok") request.succeed(outcome.index, outcome.response);
        else
          ended({ outcome: outcome.outcome, failure: outcome, isRetryable: outcome.isRetryable });
      }),
    );
    request.mayTakeEffect = isSent && nodeRequest.command !== null;
    if (isSent) request.forwarded(leaderId);
    else ended({ outcome: "failed", failure: this.failed("no-leader"), isRetryable: true });
  }

  #factsOf(nodeRequest: NodeRequest): RequestDescription {
    const { client } = nodeRequest;
    const facts = this.#describe(nodeRequest);
    return client === undefined ? facts : { ...facts, client: clientIdentityOf(client) };
  }

  #describe({ command, range, serializable, renews }: NodeRequest): RequestDescription {
    if (renews !== undefined) {
      const leaseId = renews.toString(16);
      const intent = { writes: [], conditional: false, leaseId };
      return { description: `renew lease ${leaseId}`, write: true, intent };
    }
    if (command === null) {
      const key = labelOf(range!.key);
      return { description: describeRequest(range!), write: false, serializable, key };
    }
    const { machine } = this.#served;
    const intent = machine.intent?.(command);
    const facts = { description: machine.describe(command), write: true };
    return intent === undefined ? facts : { ...facts, intent };
  }
}

class Request extends OpenRequest<NodeRejection> {
  /** True while an attempt of this write is in flight, succeeded or has an unknown outcome. */
  mayTakeEffect = false;
  readonly #callback: (reply: NodeReply) => void;

  constructor(
    handler: RequestHandler,
    terms: RequestMetadata,
    callback: (reply: NodeReply) => void,
  ) {
    super(handler, terms);
    this.#callback = callback;
  }

  get over(): boolean {
    return this.finished;
  }

  /**
   * Uses the request's start time as the client ID, so that each request counts as a separate
   * client.
   */
  get client(): string {
    return String(this.startedMs);
  }

  /** Runs `go` immediately, because simulated responses have no backpressure. */
  whenWritable(go: () => void): void {
    go();
  }

  /** The request ID that is forwarded to the leader. */
  get name(): string | null {
    return this.observedId;
  }

  respond(index: number, result: KvResult): void {
    if (result.ok) return this.succeed(index, result.response);
    this.fail({ outcome: "failed", message: result.message, isRetryable: false, isFinal: true });
  }

  succeed(index: number, response: NodeResponse | null): void {
    if (!this.finish()) return;
    this.#callback({ outcome: "ok", index, response });
    this.observeEnd({ outcome: "ok", detail: "" });
  }

  protected refuse(refusal: NodeRejection): void {
    this.#callback(refusal);
  }
}
