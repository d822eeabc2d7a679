/**
 * Runs the steps of an API script at random nodes. A step is repeated after a failure that had no
 * effect. After an unknown outcome the script no longer knows the state, so it is abandoned.
 */
import type {
  DescMessage,
  DescMethod,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { REJECTION_MESSAGES, prefixEnd } from "@raftarium/kv";
import { Auth } from "@raftarium/protocol/etcd";
import { OPERATOR_HEADER } from "@raftarium/protocol/headers";
import { Status, type HeaderMap } from "@raftarium/protocol/rpc";
import { sleep, waitFor } from "@raftarium/client-core";
import type { AttemptError, Controller, Coroutine } from "@raftarium/client-core";
import { NO_LINK_FAULT } from "@raftarium/faults";
import { createController } from "@raftarium/sim-environment/base/controller";
import { decodeAscii, encodeAscii } from "@raftarium/sim-environment/base/text";
import type { OpenCall } from "@raftarium/sim-environment/base/calls";
import {
  VirtualClient,
  onceAt,
  type Reply,
} from "@raftarium/sim-environment/clients/virtual-client";
import { OPERATOR_KEY } from "@raftarium/sim-environment/server/virtual-server";
import type { RunContext } from "../clients/run-context.ts";

/** A fault may have kept the script from continuing. */
export class Abandoned extends Error {}

export interface StepOptions {
  /** Defaults to the operator's credentials. */
  readonly headers?: HeaderMap;
  /** Defaults to a random member. */
  readonly nodeId?: number;
  /** The time that the client takes to read each response of a stream. */
  readonly readUs?: number;
}

export interface ScriptedStream<Response> extends OpenCall {
  readonly responses: Response[];
  /** The responses that crossed the cancellation on the network. A real client never sees them. */
  readonly discarded: Response[];
  /** The status, which is null for OK and undefined while the call is open. */
  error: AttemptError | null | undefined;
}

export const AS_OPERATOR: HeaderMap = { [OPERATOR_HEADER]: OPERATOR_KEY };
const ATTEMPTS_MAX = 30;
const PAUSE_MS = 200;
const POLL_MS = 25;
const WAIT_MS_MAX = 4000;

export class ApiClient {
  readonly run: RunContext;
  readonly connection: VirtualClient;
  stepCount = 0;
  /** Aborted when the scripts have to end. */
  readonly stopping: Controller = createController();
  /** The node that the script has cut off, at which a step runs only on request. */
  #isolatedId = 0;

  constructor(run: RunContext, peer = "script") {
    this.run = run;
    this.connection = new VirtualClient(run, peer);
  }

  get isStopped(): boolean {
    return this.stopping.signal.aborted;
  }

  /** Makes a call that must succeed. */
  *call<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: StepOptions = {},
  ): Coroutine<MessageShape<O>> {
    const reply = yield* this.attempt(method, request, options);
    if (reply.outcome === "ok") return reply.value;
    throw new Error(`expected ${method.name} to succeed, got "${reply.message}"`);
  }

  /** Makes a call that must fail with a matching message, or must succeed if `error` is null. */
  *rejects<I extends DescMessage>(
    error: RegExp | null,
    method: DescMethodUnary<I>,
    request: MessageInitShape<I>,
    options: StepOptions = {},
  ): Coroutine {
    if (error === null) return void (yield* this.call(method, request, options));
    const reply = yield* this.attempt(method, request, options, error);
    const found = reply.outcome === "ok" ? "a success" : reply.message;
    if (!error.test(found))
      throw new Error(`expected ${method.name} to fail with ${error}, got ${found}`);
  }

  /** Makes a call until its result no longer depends on a fault, or is the `expected` error. */
  *attempt<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    options: StepOptions = {},
    expected?: RegExp,
  ): Coroutine<Reply<MessageShape<O>>> {
    for (let count = 0; count < ATTEMPTS_MAX; count += 1) {
      const { nodeId, hasRestarted } = yield* this.#findCurrentNode(options);
      const plan = {
        ...onceAt(nodeId, "write", WAIT_MS_MAX),
        headers: options.headers ?? AS_OPERATOR,
      };
      const reply = yield* waitFor<Reply<MessageShape<O>>>((resolve) =>
        this.connection.call(method, request, plan, resolve),
      );
      const text = reply.outcome === "ok" ? "ok" : reply.message;
      this.run.log?.(`script calls ${method.name} at node ${nodeId}: ${text}`);
      if (hasRestarted()) throw new Abandoned(`node ${nodeId} restarted`);
      // The liveness phase also starts the nodes that the script expects to be down.
      if (this.isStopped) throw new Abandoned("the faults have ended");
      if (reply.outcome === "ok" || expected?.test(text) === true) return reply;
      if (reply.outcome === "unknown" || text === REJECTION_MESSAGES.timedOut)
        throw new Abandoned(`${method.name} ended with "${text}"`);
      if (reply.code !== "unavailable" && text !== REJECTION_MESSAGES.tooManyRequests) return reply;
      yield* this.sleep(PAUSE_MS);
    }
    throw new Abandoned(`${method.name} kept failing`);
  }

  /** Finds a node that has applied all earlier steps, because nodes check some requests locally. */
  *#findCurrentNode(
    options: StepOptions,
  ): Coroutine<{ nodeId: number; hasRestarted: () => boolean }> {
    const { fleet, chain, rng } = this.run;
    this.stepCount += 1;
    for (let count = 0; count < ATTEMPTS_MAX && !this.isStopped; count += 1) {
      const nodeId =
        options.nodeId ??
        rng.pick(chain.committed.configuration.voters.filter((id) => id !== this.#isolatedId));
      const process = fleet.find(nodeId)!;
      const { running } = process;
      const found = { nodeId, hasRestarted: (): boolean => process.running !== running };
      if (nodeId === this.#isolatedId) return found;
      const plan = onceAt(nodeId, "read", 2 * PAUSE_MS);
      const { outcome } = yield* waitFor<Reply<unknown>>((resolve) =>
        this.connection.call(Auth.method.authStatus, {}, plan, resolve),
      );
      if (outcome === "ok" && !this.isStopped) return found;
      yield* this.sleep(PAUSE_MS);
    }
    throw new Abandoned("no node served a read");
  }

  /** Opens a call without waiting for its responses. A stream of requests begins with `message`. */
  *open<I extends DescMessage, O extends DescMessage>(
    method: DescMethod & { readonly input: I; readonly output: O },
    message: MessageInitShape<I>,
    options: StepOptions = {},
  ): Coroutine<ScriptedStream<MessageShape<O>>> {
    const { nodeId, hasRestarted } = yield* this.#findCurrentNode(options);
    this.run.log?.(`script opens ${method.name} at node ${nodeId}`);
    const { headers = AS_OPERATOR, readUs = 0 } = options;
    const call = this.connection.open<O>(
      nodeId,
      { method, message, headers },
      {
        response: (response) => void (hasRestarted() || stream.responses.push(response)),
        discarded: (response) => void stream.discarded.push(response),
        end: (error) => {
          if (!hasRestarted()) stream.error = error;
        },
        readUs: () => readUs,
      },
    );
    const stream: ScriptedStream<MessageShape<O>> = {
      ...call,
      responses: [],
      discarded: [],
      error: undefined,
    };
    if (method.methodKind === "bidi_streaming") stream.send(message);
    return stream;
  }

  /** Runs steps while one follower is cut off. Returns undefined if no majority would remain. */
  *withIsolatedNode<Result>(
    steps: (nodeId: number) => Coroutine<Result>,
    chosenId?: number,
  ): Coroutine<Result | undefined> {
    const { fleet, network, rng } = this.run;
    const followers = fleet.all.filter((process) => !process.isLeader());
    if (fleet.all.length < 3 || followers.length === 0) return undefined;
    const { nodeId } = yield* this.#findCurrentNode({
      nodeId: chosenId ?? rng.pick(followers).nodeId,
    });
    if (fleet.find(nodeId)!.isLeader()) throw new Abandoned(`node ${nodeId} became the leader`);
    const links = fleet.all
      .filter((other) => other.nodeId !== nodeId)
      .flatMap((other) => [
        { ...NO_LINK_FAULT, cut: true, source: nodeId, target: other.nodeId },
        { ...NO_LINK_FAULT, cut: true, source: other.nodeId, target: nodeId },
      ]);
    network.addFaults(links);
    this.#isolatedId = nodeId;
    try {
      return yield* steps(nodeId);
    } finally {
      this.#isolatedId = 0;
      network.endFaults(links);
    }
  }

  /** Waits for the end of a call, and returns its error message, or "" for OK. */
  *statusOf(stream: ScriptedStream<unknown>): Coroutine<string> {
    yield* this.until("a call to end", () => stream.error !== undefined);
    const details = stream.error?.details ?? "";
    // After a fault, earlier writes may still exceed the limit of uncommitted bytes.
    if (stream.error?.code === Status.UNAVAILABLE || details === REJECTION_MESSAGES.tooManyRequests)
      throw new Abandoned(details);
    return details;
  }

  /** Waits for a call that must succeed, and returns its responses. */
  *responsesOf<Response>(stream: ScriptedStream<Response>): Coroutine<Response[]> {
    this.expect("the error of a call", yield* this.statusOf(stream), "");
    return stream.responses;
  }

  *until(description: string, isMet: () => boolean): Coroutine {
    for (let waitedMs = 0; !isMet(); waitedMs += POLL_MS) {
      if (waitedMs >= WAIT_MS_MAX) throw new Abandoned(`timed out waiting for ${description}`);
      yield* this.sleep(POLL_MS);
    }
  }

  sleep(ms: number): Coroutine {
    return sleep(this.connection.timers, ms);
  }

  /** Compares two values as text, in which bytes equal their string and a bigint equals its number. */
  expect(subject: string, found: unknown, expected: unknown): void {
    const [actual, wanted] = [textOf(found), textOf(expected)];
    if (actual === wanted) return;
    throw new Error(
      `expected ${subject} to be ${wanted.slice(0, 200)}, got ${actual.slice(0, 200)}`,
    );
  }
}

function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return decodeAscii(value);
  if (typeof value !== "object" || value === null) return String(value);
  return `[${Object.values(value).map(textOf).join(", ")}]`;
}

/** Returns the range of all keys with a prefix. */
export function under(prefix: string): { key: Uint8Array; rangeEnd: Uint8Array } {
  return { key: encodeAscii(prefix), rangeEnd: prefixEnd(encodeAscii(prefix)) };
}

export function watchOf<Value>(value: Value): {
  requestUnion: { case: "createRequest"; value: Value };
} {
  return { requestUnion: { case: "createRequest", value } };
}
