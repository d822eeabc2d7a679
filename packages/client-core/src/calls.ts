/** Unary calls with retries and failover between endpoints. A write is never applied twice. */
import {
  create,
  toBinary,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { Cluster } from "@raftarium/protocol/etcd";
import { ADVICE_HEADER, REASON_HEADER } from "@raftarium/protocol/refusal";
import { RpcError, Status, type HeaderMap } from "@raftarium/protocol/rpc";
import { sleep, spawn, waitFor, type Coroutine } from "./coroutine.ts";
import type { Timers } from "./timers.ts";
import type { Controller, Signal } from "./signal.ts";
import { untilAbandoned, type Channel } from "./channel.ts";
import { causeOfAttempt, nameOfCode, outcomeOfAttempt } from "./outcome.ts";
import type { AttemptError, Failure, Outcome } from "./outcome.ts";
import type { CallKind } from "./call-state.ts";
import { findEndpointWithLeader, isRefusedWithoutLeader, needsLeader } from "./leader-search.ts";
import { Retries, type FailedRemoteAttempt, type RetryRules } from "./retries.ts";
import { REQUIRE_LEADER } from "./watch.ts";

export interface AttemptSettings {
  readonly timeoutMs: number;
  /** The time that a read may take instead, if the endpoint can tell that its response is arriving. */
  readonly transferMs?: number | undefined;
  readonly signal: Signal | undefined;
  readonly headers: HeaderMap | undefined;
  readonly closed?: InternalCallSettings["closed"];
}

/** A connection to one node. Both methods throw an AttemptError. */
export interface CallEndpoint {
  readonly name: string;
  /** Returns true while a connection finishes its calls after a GOAWAY, and so cannot be probed. */
  readonly isDraining?: (() => boolean) | undefined;
  /** Waits until the node is known to respond. A client's only endpoint returns its connection. */
  ready(timeoutMs: number, signal: Signal | undefined, closed?: Signal): Coroutine<Channel | void>;
  unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    settings: AttemptSettings,
  ): Coroutine<MessageShape<O>>;
}

export interface RetryOptions {
  /** The timeout for a call, including all retries. Defaults to 10 seconds. */
  readonly timeoutMs?: number;
  /**
   * The timeout for one attempt of a read, after which the next endpoint is tried. The timeout
   * grows each time all endpoints have been tried. With `connectNodes`, it starts over whenever a
   * part of the response arrives.
   */
  readonly readAttemptMs?: number;
  /**
   * A call fails once no endpoint has accepted a connection for this long. Defaults to `timeoutMs`.
   */
  readonly connectMs?: number;
  /** The delay after all endpoints have been tried, before they are tried again. */
  readonly retryMs?: number;
}

/** The endpoint that a client's next call or watch tries first. */
export class PreferredEndpoint {
  index = 0;
  /** The last endpoint that reported itself as stale. */
  #staleIndex: number | null = null;
  readonly #count: number;

  constructor(count: number) {
    this.#count = count;
  }

  /** Moves on from an endpoint that failed, unless another one is already preferred. */
  avoid(index: number, error?: AttemptError): void {
    if (error?.trailers[REASON_HEADER] === "stale") this.#staleIndex = index % this.#count;
    if (this.index === index % this.#count) this.index = (index + 1) % this.#count;
  }

  onSuccess(index: number, hasFailedOver: boolean): void {
    // A stale node still completes writes, which must not bring back a waiter that has left it.
    if (hasFailedOver || index !== this.#staleIndex) this.index = index;
  }
}

export interface CallerOptions extends RetryOptions {
  readonly endpoints: readonly CallEndpoint[];
  readonly timers: Timers;
  readonly signal?: Signal;
  readonly preferred?: PreferredEndpoint;
  /** If true, a write leaves a node without a leader for one that has a leader. Otherwise it waits. */
  readonly searchesForLeader: boolean;
  /** Creates the controller that cancels the remaining reads of such a search. */
  readonly createController: () => Controller;
}

export interface CallSettings {
  readonly timeoutMs?: number;
  readonly signal?: Signal;
  /** Sends the request only to the endpoint with this name. */
  readonly endpoint?: string;
  /** Request headers to send with each attempt. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The maximum number of attempts, even if the timeout has not expired. */
  readonly attemptsMax?: number;
}

/** The settings that only the library's own sessions and leases use. */
export interface InternalCallSettings extends CallSettings {
  /** Gives a session's write a new sequence number, and returns the headers that replace `headers`. */
  readonly renumber?: () => HeaderMap;
  /** Called just before each attempt is sent. */
  readonly onSend?: (endpoint: string, channel?: Channel, isDraining?: () => boolean) => void;
  /** Sends the request only over this connection of `endpoint`. */
  readonly channel?: Channel | undefined;
  /** True if the call waits for other clients, so that its timeout says nothing about the node. */
  readonly isWait?: boolean;
  /** The number of endpoints to skip, starting with the preferred one. */
  readonly skipCount?: number;
  /** Aborted if the client was closed and the first attempt continues. No retry or login follows. */
  readonly closed?: Signal | undefined;
}

/** Makes a unary call, retrying as `Retries` allows. Failures are returned as outcomes, not thrown. */
export type UnaryCaller = <I extends DescMessage, O extends DescMessage>(
  method: DescMethodUnary<I, O>,
  request: MessageInitShape<I>,
  kind: CallKind,
  settings?: InternalCallSettings,
) => Coroutine<Outcome<MessageShape<O>>>;

export const DEFAULT_TIMEOUT_MS = 10_000;
export const DEFAULT_READ_ATTEMPT_MS = 2000;
const RETRY_MS = 50;
/** How long a unary call waits for an endpoint to become ready before it tries the next one. */
const READY_TIMEOUT_MS = 1000;
/** A call that is aborted sooner than this says nothing about its node. */
const EARLY_ABORT_MS = 200;
/** The grpc-timeout header has at most eight digits. */
const ATTEMPT_MS_MAX = 99_999_999;

const ABORTED = new RpcError(Status.CANCELLED, "This operation was aborted");

/**
 * Creates the function that makes unary calls. Each call first tries the endpoint that responded
 * most recently.
 */
export function createCaller(options: CallerOptions): UnaryCaller {
  const { endpoints } = options;
  if (endpoints.length === 0) {
    throw new Error("cannot create a client: expected at least one endpoint, got none");
  }
  const { preferred = new PreferredEndpoint(endpoints.length) } = options;
  const shared = { ...options, preferred };
  return function* (method, request, kind, settings = {}) {
    return yield* new RetryingCall(shared, method, request, kind, settings).run();
  };
}

/** The options that all calls of one caller share. */
type SharedOptions = CallerOptions & { readonly preferred: PreferredEndpoint };

/**
 * What a call does at a node without a leader.
 * - `wait`: every attempt waits there for a leader.
 * - `search`: the node refuses the attempt, and a search selects the next endpoint.
 * - `found`: a search has just selected the endpoint, so this one attempt waits there.
 */
type LeaderState = "wait" | "search" | "found";

interface Attempt {
  /** The number of attempts so far, including this one. */
  readonly count: number;
  readonly endpoint: CallEndpoint;
  /** True if another endpoint may be tried after this one. */
  readonly hasAlternative: boolean;
  /** True if a node without a leader must refuse the request. */
  readonly requiresLeader: boolean;
  /** A request that was `refused` for lack of a leader has not taken effect. */
  state: "connecting" | "sent" | "refused";
  channel: Channel | undefined;
}

/** One call, from its first attempt to its outcome. */
class RetryingCall<I extends DescMessage, O extends DescMessage> {
  readonly #options: SharedOptions;
  readonly #method: DescMethodUnary<I, O>;
  readonly #request: MessageInitShape<I>;
  readonly #settings: InternalCallSettings;
  readonly #rules: RetryRules;
  readonly #retries: Retries;
  readonly #signal: Signal | undefined;
  #headers: HeaderMap | undefined;
  /** The index of the current attempt's endpoint. */
  #at: number;
  #leaderState: LeaderState;
  /** The advice of the last error that was not a timeout. A short last attempt often times out. */
  #advice: string | undefined;

  constructor(
    options: SharedOptions,
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    kind: CallKind,
    settings: InternalCallSettings,
  ) {
    const { endpoints, preferred } = options;
    const { signal = options.signal, headers, channel, endpoint, skipCount = 0 } = settings;
    this.#options = options;
    this.#method = method;
    this.#request = request;
    this.#settings = settings;
    this.#rules = createRetryRules(options, kind, settings);
    this.#retries = new Retries(this.#rules);
    this.#signal = signal;
    this.#headers = channel === undefined ? headers : { ...headers, ...channel.pinHeaders };
    this.#at =
      endpoint === undefined
        ? (preferred.index + skipCount) % endpoints.length
        : findEndpoint(endpoints, endpoint);
    // A caller that sends `hasleader` itself has chosen whether to wait for a leader.
    const searches =
      options.searchesForLeader &&
      kind !== "read" &&
      this.#headers?.["hasleader"] === undefined &&
      needsLeader(method, request);
    this.#leaderState = searches ? "search" : "wait";
  }

  *run(): Coroutine<Outcome<MessageShape<O>>> {
    for (;;) {
      const attempt = this.#planAttempt();
      try {
        const value = yield* this.#sendAttempt(attempt);
        const hasFailedOver = attempt.count > 1 || (this.#settings.skipCount ?? 0) > 0;
        if (!this.#isPinned()) this.#options.preferred.onSuccess(this.#at, hasFailedOver);
        return { outcome: "ok", value, endpoint: attempt.endpoint.name, attempts: attempt.count };
      } catch (error) {
        const failure = yield* this.#prepareRetry(attempt, error as AttemptError);
        if (failure !== null) return failure;
      }
    }
  }

  #planAttempt(): Attempt {
    const count = this.#retries.attempts;
    const hasAlternative = this.#rules.endpointCount > 1 && count < this.#rules.attemptsMax;
    return {
      count,
      endpoint: this.#options.endpoints[this.#at]!,
      hasAlternative,
      requiresLeader: this.#leaderState === "search" && hasAlternative,
      state: "connecting",
      channel: this.#settings.channel,
    };
  }

  /** Connects and sends the request. Returns the response, or throws an AttemptError. */
  *#sendAttempt(attempt: Attempt): Coroutine<MessageShape<O>> {
    if (this.#isAborted()) throw ABORTED;
    const { endpoint, hasAlternative, requiresLeader } = attempt;
    const { kind, attemptsMax, readAttemptMs } = this.#rules;
    const readyMs = Math.min(this.#remainingMs(), hasAlternative ? READY_TIMEOUT_MS : Infinity);
    const { closed } = this.#settings;
    attempt.channel ??= (yield* endpoint.ready(readyMs, this.#signal, closed)) ?? undefined;
    attempt.state = "sent";
    const { channel } = attempt;
    this.#settings.onSend?.(endpoint.name, channel, endpoint.isDraining);
    const timeoutMs = this.#attemptTimeoutMs();
    const sent = endpoint.unary(this.#method, this.#request, {
      signal: this.#signal,
      closed,
      timeoutMs,
      transferMs: kind === "read" ? this.#remainingMs() : undefined,
      headers: requiresLeader ? { ...this.#headers, ...REQUIRE_LEADER } : this.#headers,
    });
    const canRepeat = kind !== "write" && attempt.count < attemptsMax;
    if (channel === undefined || !canRepeat) return yield* sent;
    const stallMs = Math.min(readAttemptMs, timeoutMs);
    return yield* untilAbandoned(this.#options.timers, channel, stallMs, sent);
  }

  /** Waits until the next attempt is due and returns null, or returns the failure that ends the call. */
  *#prepareRetry(attempt: Attempt, error: AttemptError): Coroutine<Failure | null> {
    const { timers } = this.#options;
    if (attempt.requiresLeader && isRefusedWithoutLeader(error)) attempt.state = "refused";
    const { input } = this.#method;
    const measureRequest = (): number => toBinary(input, create(input, this.#request)).length;
    const classified = classifyAttempt(error, attempt.state === "sent", measureRequest);
    if (classified.cause === "temporary") this.#avoidNode(attempt, error);
    const failed = this.#renumberIfOvertaken(classified, error);
    yield* this.#selectNextEndpoint(attempt);
    const pauseMs = this.#retries.next(failed, timers.nowMs(), this.#leaderState === "found");
    if (error.code !== Status.DEADLINE_EXCEEDED) this.#advice = error.trailers[ADVICE_HEADER];
    const failure: Failure = {
      outcome: this.#retries.outcome,
      ...(this.#advice !== undefined && { advice: this.#advice }),
      ...describeError(attempt.state === "refused" && this.#isAborted() ? ABORTED : error),
      endpoint: attempt.endpoint.name,
      attempts: attempt.count,
    };
    if (pauseMs === null || this.#isAborted()) return failure;
    if (pauseMs > 0) yield* sleep(timers, pauseMs, this.#signal);
    return this.#retries.isTooLate(pauseMs, timers.nowMs()) ? failure : null;
  }

  /** Makes the next call start at another node, even if this call cannot be retried. */
  #avoidNode({ channel }: Attempt, error: AttemptError): void {
    if (!this.#isPinned()) this.#options.preferred.avoid(this.#at, error);
    const elapsedMs = this.#options.timers.nowMs() - this.#rules.startedMs;
    if (implicatesNode(error, this.#settings, elapsedMs)) channel?.replace();
  }

  /**
   * Gives a write a new sequence number if later writes have overtaken it, so that the session has
   * discarded its number. This is safe only if no earlier attempt can have been applied.
   */
  #renumberIfOvertaken(failed: FailedRemoteAttempt, { code }: AttemptError): FailedRemoteAttempt {
    const { renumber } = this.#settings;
    const isOvertaken = code === Status.ALREADY_EXISTS && this.#retries.outcome === "failed";
    if (!isOvertaken || renumber === undefined) return failed;
    this.#headers = renumber();
    return { ...failed, outcome: "failed", cause: "temporary" };
  }

  /** Selects the endpoint that a search finds after a refusal, and otherwise the next in turn. */
  *#selectNextEndpoint({ state }: Attempt): Coroutine {
    if (this.#isPinned()) return;
    const foundAt = state === "refused" && !this.#isAborted() ? yield* this.#searchLeader() : null;
    this.#at = foundAt ?? (this.#at + 1) % this.#options.endpoints.length;
    if (this.#leaderState !== "wait") this.#leaderState = foundAt === null ? "search" : "found";
  }

  /** Searches with MemberList, which every user may call on a cluster with any state machine. */
  #searchLeader(): Coroutine<number | null> {
    const options = this.#options;
    const { memberList } = Cluster.method;
    const once = {
      timeoutMs: this.#attemptTimeoutMs(),
      headers: this.#headers ?? {},
      attemptsMax: 1,
    };
    return findEndpointWithLeader({
      endpoints: options.endpoints.map(({ name }) => name),
      refusedAt: this.#at,
      controller: options.createController(),
      signal: this.#signal,
      read(endpoint, signal) {
        const settings = { ...once, endpoint, signal };
        return new RetryingCall(
          options,
          memberList,
          { linearizable: true },
          "read",
          settings,
        ).run();
      },
    });
  }

  /** Returns true if the caller has chosen the endpoint. */
  #isPinned(): boolean {
    return this.#settings.endpoint !== undefined;
  }

  #isAborted(): boolean {
    return this.#signal?.aborted === true || this.#settings.closed?.aborted === true;
  }

  #remainingMs(): number {
    const leftMs = Math.ceil(this.#rules.deadlineMs - this.#options.timers.nowMs());
    return Math.min(Math.max(1, leftMs), ATTEMPT_MS_MAX);
  }

  #attemptTimeoutMs(): number {
    return Math.min(this.#remainingMs(), this.#retries.attemptTimeoutMs);
  }
}

function createRetryRules(
  options: CallerOptions,
  kind: CallKind,
  { timeoutMs, endpoint, attemptsMax = Infinity }: CallSettings,
): RetryRules {
  const {
    retryMs = RETRY_MS,
    readAttemptMs = DEFAULT_READ_ATTEMPT_MS,
    connectMs = Infinity,
  } = options;
  const startedMs = options.timers.nowMs();
  const deadlineMs = startedMs + (timeoutMs ?? options.timeoutMs ?? DEFAULT_TIMEOUT_MS);
  const endpointCount = endpoint === undefined ? options.endpoints.length : 1;
  return {
    kind,
    endpointCount,
    startedMs,
    deadlineMs,
    retryMs,
    readAttemptMs,
    connectMs,
    attemptsMax,
  };
}

function findEndpoint(endpoints: readonly CallEndpoint[], name: string): number {
  const index = endpoints.findIndex((endpoint) => endpoint.name === name);
  if (index >= 0) return index;
  const known = endpoints.map((endpoint) => endpoint.name).join(", ");
  throw new Error(`unknown endpoint ${name}: expected one of ${known}`);
}

function classifyAttempt(
  error: AttemptError,
  mayBeAccepted: boolean,
  measureRequest: () => number,
): FailedRemoteAttempt {
  return {
    outcome: mayBeAccepted ? outcomeOfAttempt(error, measureRequest) : "failed",
    cause: causeOfAttempt(error),
    isConnected: error.isUnsent !== true,
    isRemoved: error.trailers[REASON_HEADER] === "removed",
  };
}

function describeError(error: AttemptError): Pick<Failure, "code" | "message" | "advice"> {
  const advice = error.trailers[ADVICE_HEADER];
  return {
    code: nameOfCode(error.code),
    message: error.details,
    ...(advice !== undefined && { advice }),
  };
}

/** Returns false if a call ended for its caller's own reasons, which justify no new connection. */
function implicatesNode(
  { code }: AttemptError,
  { isWait = false }: InternalCallSettings,
  elapsedMs: number,
): boolean {
  if (code === Status.CANCELLED) return !isWait && elapsedMs >= EARLY_ABORT_MS;
  return !isWait || code !== Status.DEADLINE_EXCEEDED;
}

interface HedgeLimits {
  readonly timeoutMs: number;
  readonly intervalMs: number;
  /** The latency of the previous call. A connection is kept for twice as long. */
  readonly latencyMs?: number;
}

/**
 * Makes a hedged call, which must be safe to repeat: after each `intervalMs` without a result, the
 * call is also sent to the next endpoint, or over a new connection. Returns the first result. Unlike
 * a short timeout, this passes over a paused node without discarding the response of a slow one.
 */
export function hedge<Result>(
  timers: Timers,
  { timeoutMs, intervalMs, latencyMs = 0 }: HedgeLimits,
  send: (settings: InternalCallSettings) => Coroutine<Result>,
): Coroutine<Result> {
  const deadlineMs = timers.nowMs() + timeoutMs;
  return waitFor((resolve, reject) => {
    let cancelNext: (() => void) | undefined;
    let lastChannel: Channel | undefined;
    const onSend: InternalCallSettings["onSend"] = (_endpoint, channel) => (lastChannel = channel);
    const finish = (result: Result): void => {
      cancelNext?.();
      resolve(result);
    };
    const start = (skipCount: number): void => {
      const leftMs = deadlineMs - timers.nowMs();
      if (leftMs > intervalMs) cancelNext = timers.after(intervalMs, () => start(skipCount + 1));
      if (skipCount * intervalMs > 2 * latencyMs) lastChannel?.replace(true);
      spawn(send({ timeoutMs: leftMs, skipCount, onSend }), finish, reject);
    };
    start(0);
  });
}
