/** The client that sends a user's requests to an interactive cluster, optionally in a session. */
import { STALE_FENCING_TOKEN_REASON, type ClientRequest } from "@raftarium/faults";
import { bytesOf, decodedText, type KvResponse } from "@raftarium/kv";
import { SessionPool, type SessionSlot } from "@raftarium/services";
import type { RequestOutcome } from "@raftarium/observer";
import { REQUEST_ID_HEADER } from "@raftarium/protocol/headers";
import { SessionService } from "@raftarium/protocol/machine";
import { sessionHeadersOf } from "@raftarium/client-core";
import type { Controller, Signal } from "@raftarium/client-core";
import { createController } from "@raftarium/sim-environment/base/controller";
import { leaderOf, type Fleet } from "@raftarium/sim-environment/environment/fleet";
import { VirtualClient } from "@raftarium/sim-environment/clients/virtual-client";
import type {
  VirtualClientPorts,
  CallPlan,
  Reply,
} from "@raftarium/sim-environment/clients/virtual-client";
import type { KvRequest } from "@raftarium/sim-environment/clients/kv-requests";
import type { ClusterServices } from "./options.ts";

export interface RequestResult {
  readonly outcome: RequestOutcome;
  /** The reason for a failed or unknown outcome. It is empty on success. */
  readonly message: string;
  /** Duration of the request in cluster time. */
  readonly tookUs: number;
  /** The store's revision in the response, or null if there was no response. */
  readonly revision: number | null;
  /** The value that a get returned, or null if the key does not exist. */
  readonly value: string | null;
  /** Number of keys found by a get or removed by a delete. */
  readonly count: number;
  /** The node that received the request, or null if none was available. */
  readonly nodeId: number | null;
  /** The session and attempt count of an exactly-once write, otherwise null. */
  readonly once: { readonly session: number; readonly attempts: number } | null;
}

const RETRY_MS = 300;
const NO_CONTENT = { revision: null, value: null, count: 0 };

export class InteractiveClient {
  readonly #ports: Pick<VirtualClientPorts, "timeline" | "fleet">;
  readonly #client: VirtualClient;
  readonly #sessions = new SessionPool(Infinity);
  readonly #pending = new Map<string, Controller>();
  readonly #emit: ClusterServices["emit"];
  #opened = 0;

  constructor(ports: VirtualClientPorts, emit: ClusterServices["emit"]) {
    this.#emit = emit;
    this.#ports = ports;
    this.#client = new VirtualClient(ports, "");
  }

  cancel(requestId: string): void {
    this.#pending.get(requestId)?.abort();
  }

  ask(request: ClientRequest, done: (result: RequestResult) => void): void {
    const { timeline } = this.#ports;
    const startedUs = timeline.nowUs();
    const tookUs = (): number => timeline.nowUs() - startedUs;
    const command = commandOf(request);
    const controller = createController();
    const { signal } = controller;
    this.#pending.set(request.requestId, controller);

    const end = (reply: Reply<KvResponse>, once: RequestResult["once"] = null): void => {
      const { requestId } = request;
      this.#pending.delete(requestId);
      if (reply.outcome !== "ok" && (signal.aborted || reply.code === "deadline exceeded"))
        this.#emit(0, { kind: "request-canceled", requestId });
      const result = { tookUs: tookUs(), ...NO_CONTENT, nodeId: reply.nodeId, once };
      // The node's advice is omitted, because it concerns real hosts, such as their firewalls.
      if (reply.outcome !== "ok")
        done({ ...result, outcome: reply.outcome, message: reply.message });
      else if (reply.value.kind === "txn" && !reply.value.succeeded)
        done({ ...result, outcome: "failed", message: STALE_FENCING_TOKEN_REASON });
      else done({ ...result, outcome: "ok", message: "", ...contentOf(reply.value) });
    };
    if (command.kind === "range")
      return this.#client.send(command, this.#planOf(request, "read", signal), end);
    if (!request.once)
      return this.#client.send(command, this.#planOf(request, "write", signal), end);

    const write = (slot: SessionSlot): void => {
      const timeoutMs = request.timeoutMs - tookUs() / 1000;
      const plan = this.#planOf({ ...request, timeoutMs }, "session", signal);
      const headers = { ...plan.headers, ...sessionHeadersOf(slot) };
      this.#client.send(command, { ...plan, headers, attemptsMax: Infinity }, (reply) => {
        this.#sessions.release(slot);
        if (reply.outcome !== "ok" && reply.code === "failed precondition")
          this.#sessions.remove(slot);
        end(reply, { session: slot.session, attempts: reply.attempts });
      });
    };
    const slot = this.#sessions.take();
    if (slot !== null) return write(slot);
    this.#opened += 1;
    const opening = { ...request, requestId: `session-${this.#opened}`, nodeId: null };
    this.#client.call(
      SessionService.method.openSession,
      {},
      this.#planOf(opening, "write", signal),
      (reply) => {
        // The write itself was never sent, so it definitely failed, even if the request to open the
        // session has an unknown outcome.
        if (reply.outcome !== "ok") return end({ ...reply, outcome: "failed" });
        // Concurrent writes may each have opened a session. All of them use the first one.
        this.#sessions.add(Number(reply.value.session));
        write(this.#sessions.take()!);
      },
    );
  }

  #planOf(
    { requestId, nodeId, timeoutMs }: ClientRequest,
    kind: CallPlan["kind"],
    signal: Signal,
  ): CallPlan {
    return {
      kind,
      signal,
      headers: { [REQUEST_ID_HEADER]: requestId },
      nodeOf: () => nodeId ?? pickNode(this.#ports.fleet),
      nodeCount: 1,
      timeoutMs,
      attemptMs: timeoutMs,
      retryMs: RETRY_MS,
      attemptsMax: 1,
    };
  }
}

function contentOf(response: KvResponse): Pick<RequestResult, "revision" | "value" | "count"> {
  const { revision } = response;
  if (response.kind === "delete-range") return { revision, value: null, count: response.deleted };
  if (response.kind !== "range") return { revision, value: null, count: 0 };
  const found = response.kvs[0];
  return {
    revision,
    value: found === undefined ? null : decodedText(found.value),
    count: response.kvs.length,
  };
}

function commandOf({ operation, key, value, fence, serializable }: ClientRequest): KvRequest {
  if (operation === "get") return { kind: "range", key: bytesOf(key), serializable };
  if (fence !== undefined) {
    const isHeld = { target: "create", result: "equal", operand: fence.revision } as const;
    return {
      kind: "txn",
      compare: [{ ...isHeld, key: bytesOf(fence.key) }],
      success: [{ kind: "put", key: bytesOf(key), value: bytesOf(value) }],
      failure: [],
    };
  }
  if (operation === "put") return { kind: "put", key: bytesOf(key), value: bytesOf(value) };
  return { kind: "delete-range", key: bytesOf(key) };
}

/** Returns the ID of the leader, or else of any running node, or null if none is running. */
function pickNode(fleet: Fleet): number | null {
  const found = leaderOf(fleet) ?? fleet.all.find(({ health }) => health === "running");
  return found?.nodeId ?? null;
}
