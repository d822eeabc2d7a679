/** Runs the client library's calls over simulated connections, and checks the outcomes that it reports. */
import type { DescMessage, DescMethodUnary, MessageShape } from "@bufbuild/protobuf";
import type { KvResponse } from "@raftarium/kv";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { Status, type HeaderMap } from "@raftarium/protocol/rpc";
import {
  createCaller,
  spawn,
  waitFor,
  type CallKind,
  type AttemptError,
  type CallEndpoint,
  type CallerOptions,
  type Channel,
  type Outcome,
  type RetryOptions,
  type Signal,
  type Timers,
  type UnaryCaller,
} from "@raftarium/client-core";
import type { CallRequest, Dial, OpenCall } from "../base/calls.ts";
import { createController } from "../base/controller.ts";
import type { Environment } from "../base/environment.ts";
import type { Rng } from "../base/rng.ts";
import type { Swarm } from "../base/swarm-settings.ts";
import type { Fleet } from "../environment/fleet.ts";
import { dialerOf } from "../server/dial.ts";
import { responseOf, rpcOf, type KvRequest } from "./kv-requests.ts";

export interface VirtualClientPorts extends Pick<Environment, "timeline" | "monitor"> {
  readonly fleet: Fleet;
  /** Without it, a write waits at a node without a leader, as in the runs of released links. */
  readonly swarm?: Pick<Swarm, "searchesForLeader">;
  /** Samples the latency between the client and a node. Without it, there is no latency. */
  readonly rng?: Rng;
  /** Defaults to direct connections. */
  readonly dial?: Dial;
  /** The headers of every call. */
  readonly headers?: HeaderMap;
  /** The name under which observers see the client, if they do. */
  readonly name?: string;
}

/** Where a call goes, and for how long it is retried. */
export interface CallPlan {
  readonly kind: CallKind;
  readonly headers?: HeaderMap | undefined;
  /** Returns the node for the given 1-based attempt, or null if no node is available. */
  readonly nodeOf: (attempt: number) => number | null;
  /** Number of nodes that the attempts rotate through. */
  readonly nodeCount: number;
  readonly timeoutMs: number;
  /** Timeout of one attempt, after which the client tries the next node if a retry is safe. */
  readonly attemptMs: number;
  readonly retryMs: number;
  readonly attemptsMax: number;
  readonly signal?: Signal;
}

/** Returns the plan for a single attempt at one node. */
export function onceAt(nodeId: number, kind: CallKind, timeoutMs = 5000): CallPlan {
  return {
    kind,
    nodeOf: () => nodeId,
    nodeCount: 1,
    timeoutMs,
    attemptMs: timeoutMs,
    retryMs: 0,
    attemptsMax: 1,
  };
}

/** The outcome of a call, and the node of its last attempt. */
export type Reply<Value> = Outcome<Value> & { readonly nodeId: number | null };

export interface StreamListener<Response> {
  response(message: Response): void;
  /** Receives a response that the node sent before the client's cancellation reached it. */
  discarded?(message: Response): void;
  end(error: AttemptError | null): void;
  /** Returns the time that the client takes to read a response before it reads the next. */
  readUs?(message: Response): number;
}

type Request<O extends DescMessage> = Omit<CallRequest, "peer"> & {
  readonly method: { readonly output: O };
};

const TIMED_OUT = {
  code: Status.DEADLINE_EXCEEDED,
  details: "no answer came in time",
  trailers: {},
};
const CANCELED = { code: Status.CANCELLED, details: "the call was canceled", trailers: {} };

export class VirtualClient {
  readonly timers: Timers;
  readonly #ports: VirtualClientPorts;
  readonly #peer: string;
  readonly #dial: Dial;
  readonly #searchesForLeader: boolean;

  /** @param peer identifies the client's connections, which have budgets of their own */
  constructor(ports: VirtualClientPorts, peer: string) {
    const { timeline, dial, fleet } = ports;
    this.#ports = ports;
    this.#peer = peer;
    this.#dial = dial ?? dialerOf(fleet);
    this.#searchesForLeader = ports.swarm?.searchesForLeader === true;
    this.timers = {
      nowMs: () => timeline.nowUs() / 1000,
      after(ms, task) {
        let isCanceled = false;
        timeline.after(Math.ceil(ms * 1000), () => isCanceled || task());
        return () => (isCanceled = true);
      },
    };
  }

  /** Opens a call of any kind. Messages keep their order in each direction. */
  open<O extends DescMessage>(
    nodeId: number | null,
    request: Request<O>,
    listener: StreamListener<MessageShape<O>>,
  ): OpenCall {
    const { name, headers } = this.#ports;
    const [toNode, toClient] = [this.#createLink(), this.#createLink()];
    let call: OpenCall | null = null;
    let isOver = false;
    const cancel = (): void => {
      if (!isOver) toNode(() => call?.cancel());
      isOver = true;
    };
    const end = (error: AttemptError | null): void => {
      if (isOver) return;
      cancel();
      listener.end(error);
    };
    const response = (message: MessageShape<O>, onRead: () => void): void =>
      toClient(() => {
        if (isOver) return listener.discarded?.(message);
        listener.response(message);
        if (!isOver) onRead();
      }, listener.readUs?.(message));
    const sent = {
      ...request,
      peer: this.#peer,
      name,
      headers: { ...headers, ...request.headers },
    };
    toNode(() => {
      if (nodeId !== null)
        call = this.#dial(nodeId, sent, { response, end: (error) => toClient(() => end(error)) });
      if (call === null) end(refusedBy(nodeId));
    });
    return { send: (message) => toNode(() => call?.send(message)), cancel };
  }

  #createLink(): (arrive: () => void, extraUs?: number) => void {
    const { timeline, rng } = this.#ports;
    let lastUs = 0;
    return (arrive, extraUs = 0) => {
      const latencyUs = rng === undefined ? 0 : 20 + rng.tail(300);
      lastUs = Math.max(lastUs, timeline.nowUs() + latencyUs) + extraUs;
      timeline.after(lastUs - timeline.nowUs(), arrive);
    };
  }

  /**
   * Returns the client library's function for unary calls, with `known` as its endpoints.
   *
   * @param firstId the node to try first, by default a random one
   */
  createCaller(
    options: RetryOptions & Partial<Pick<CallerOptions, "searchesForLeader">> = {},
    firstId?: number,
    known: readonly { readonly nodeId: number }[] = this.#ports.fleet.all,
  ): UnaryCaller {
    const { rng } = this.#ports;
    const nodes = (rng?.shuffled(known) ?? known).toSorted(
      (a, b) => Number(b.nodeId === firstId) - Number(a.nodeId === firstId),
    );
    const endpoints = nodes.map(({ nodeId }) => this.#endpoint(String(nodeId), () => nodeId));
    return this.#createCallerOf(endpoints, options);
  }

  /** Like `createCaller`, with one address whose load balancer chooses `firstId` only once. */
  createBalancedCaller(options: RetryOptions, firstId: number): UnaryCaller {
    const { fleet } = this.#ports;
    const others = fleet.all.filter(({ nodeId }) => nodeId !== firstId);
    let replacedCount = 0;
    const connect = (nodeId: number): Channel => ({
      pinHeaders: { node: String(nodeId) },
      isBusy: false,
      replace() {
        if (this === current) current = connect(others[replacedCount++ % others.length]!.nodeId);
      },
      onAbandoned: () => () => {},
    });
    let current = connect(firstId);
    const endpoint: CallEndpoint = {
      name: "balancer",
      ready: () => waitFor<Channel>((resolve) => resolve(current)),
      unary: (method, message, settings) => {
        const { node } = { ...current.pinHeaders, ...settings.headers };
        return this.#endpoint("", () => Number(node)).unary(method, message, settings);
      },
    };
    return this.#createCallerOf([endpoint], options);
  }

  #createCallerOf(endpoints: readonly CallEndpoint[], options: RetryOptions): UnaryCaller {
    return createCaller({
      searchesForLeader: this.#searchesForLeader,
      ...options,
      endpoints,
      createController,
      timers: this.timers,
    });
  }

  #endpoint(
    name: string,
    nodeOf: () => number | null,
    onError?: (error: AttemptError) => void,
  ): CallEndpoint {
    return {
      name,
      *ready() {},
      unary: (method, message, { signal, ...settings }) =>
        waitFor((resolve, reject) =>
          this.#attempt(nodeOf(), { method, message, ...settings }, signal, resolve, (error) => {
            onError?.(error);
            reject(error);
          }),
        ),
    };
  }

  #attempt<O extends DescMessage>(
    nodeId: number | null,
    request: Request<O>,
    signal: Signal | undefined,
    resolve: (response: MessageShape<O>) => void,
    reject: (error: AttemptError) => void,
  ): void {
    const finish = <Value>(settle: (value: Value) => void, value: Value): void => {
      cancelTimeout();
      signal?.removeEventListener("abort", onAbort);
      call.cancel();
      settle(value);
    };
    const onAbort = (): void => finish(reject, CANCELED);
    signal?.addEventListener("abort", onAbort);
    const cancelTimeout = this.timers.after(request.timeoutMs!, () => finish(reject, TIMED_OUT));
    const call = this.open<O>(nodeId, request, {
      response: (message) => finish(resolve, message),
      end: (error) => finish(reject, error!),
    });
  }

  /** Makes a unary call with retries. */
  call<O extends DescMessage>(
    method: DescMethodUnary<DescMessage, O>,
    message: object,
    plan: CallPlan,
    done: (reply: Reply<MessageShape<O>>) => void,
  ): void {
    const { monitor } = this.#ports;
    const { kind, nodeCount, retryMs, attemptMs: readAttemptMs, headers = {} } = plan;
    let nodeId: number | null = null;
    const errors: AttemptError[] = [];
    const isInDoubt = (): boolean => kind !== "read" && errors.some(mayTakeEffect);
    const nodeOf = (at: number): number | null => {
      if (isInDoubt()) {
        monitor?.probes.reach("a client retries after an unknown outcome");
        if (kind === "write") this.#report("repeats a write without a session");
      }
      // A search selects any endpoint, so each endpoint then keeps the node of the first round.
      nodeId = plan.nodeOf(1 + (this.#searchesForLeader ? at : errors.length));
      return nodeId;
    };
    const endpoints = Array.from({ length: nodeCount }, (_, at): CallEndpoint => {
      const attempts = this.#endpoint(
        String(at),
        () => nodeOf(at),
        (error) => errors.push(error),
      );
      const searches = this.#endpoint("", () => {
        monitor?.probes.reach("a client searches for a node with a leader");
        return plan.nodeOf(1 + at);
      });
      return {
        ...attempts,
        unary: (sent, ...rest) =>
          (sent.name === method.name ? attempts : searches).unary(sent, ...rest),
      };
    });
    const caller = this.#createCallerOf(endpoints, { retryMs, readAttemptMs });
    spawn(caller(method, message as never, kind, { ...plan, headers }), (reply) => {
      if (reply.outcome !== "ok" && isInDoubt())
        this.#checkGivingUp(kind, errors.at(-1)!, reply.outcome);
      done({ ...reply, nodeId });
    });
  }

  /** Like `call`, for a request in the store's own types. */
  send(request: KvRequest, plan: CallPlan, done?: (reply: Reply<KvResponse>) => void): void {
    const { method, message } = rpcOf(request);
    this.call(method, message, plan, (reply) =>
      done?.(
        reply.outcome === "ok" ? { ...reply, value: responseOf(request, reply.value) } : reply,
      ),
    );
  }

  /** Checks the outcome that is reported for a write after an attempt that may have taken effect. */
  #checkGivingUp(kind: CallKind, last: AttemptError, reported: "failed" | "unknown"): void {
    // In a session, a rejection by the state machine is the definite result of all attempts.
    const isRejected = last.code === Status.NOT_FOUND || last.code === Status.OUT_OF_RANGE;
    if (isRejected && kind === "session") return;
    if (!mayTakeEffect(last)) {
      this.#ports.monitor?.probes.reach("a client gives up after an unknown outcome and a failure");
    }
    if (reported === "failed") this.#report("reports a write as failed");
  }

  #report(decision: string): void {
    const explanation = `a client ${decision}, although an earlier attempt may have taken effect`;
    this.#ports.monitor?.report({ invariant: "request outcome", explanation, nodeIds: [] });
  }
}

function mayTakeEffect({ code, trailers, isUnsent }: AttemptError): boolean {
  // A node calls the outcome in a lost session unknown only because there may be earlier attempts.
  const isSessionLost = code === Status.FAILED_PRECONDITION || code === Status.ALREADY_EXISTS;
  return isUnsent !== true && trailers[OUTCOME_HEADER] !== "failed" && !isSessionLost;
}

function refusedBy(nodeId: number | null): AttemptError {
  const details =
    nodeId === null
      ? "cannot ask any node: none is running; restart one"
      : `cannot ask node ${nodeId}: expected it to be running, but it is not`;
  return { code: Status.UNAVAILABLE, details, trailers: {}, isUnsent: true, isUnprocessed: true };
}
