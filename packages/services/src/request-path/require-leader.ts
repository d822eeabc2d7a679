/**
 * Implements etcd's `hasleader: true` header, with which a client prefers failing over to waiting
 * at a node without a leader. As in etcd, a unary request is rejected immediately, while a stream
 * survives an election. Unlike in etcd, a call that waits for a lock or an election ends like a stream.
 */
import type { DescService } from "@bufbuild/protobuf";
import type { NodeApi, NodeId } from "@raftarium/node";
import { Auth } from "@raftarium/protocol/etcd";
import { Status, withPrecheck } from "@raftarium/protocol/rpc";
import type { Call, ServerStreamCall, ServiceHandlers, RpcError } from "@raftarium/protocol/rpc";
import { failed, failureOf, exclusionErrorOf } from "../base/errors.ts";
import type { ServiceHost } from "./host.ts";
import { requiresLeader, type StaleNodeCheck } from "./stale-node.ts";
import type { Cancel } from "@raftarium/client-core";

/** The interval at which the node checks whether it has a leader. */
const POLL_INTERVAL_MS = 500;
/** etcd's Go client retries this without limit, unlike "etcdserver: no leader". */
const CANNOT_LOG_IN = failed(
  Status.UNAVAILABLE,
  "raftarium: cannot log in, because this node has no leader; use another node",
);

/** The checks that send a waiting call to another node. */
export interface FailoverChecks {
  readonly requireLeader: RequireLeaderCheck;
  readonly staleNode: StaleNodeCheck;
}

/** Tracks how long the node has had no leader. */
class LeaderlessTimer {
  #durationMs = 0;

  /**
   * Updates the timer. Returns true if there has been no leader for a whole request timeout.
   *
   * @param elapsedMs the time since the last call
   */
  update(leaderId: NodeId | null, elapsedMs: number, requestTimeoutMs: number): boolean {
    this.#durationMs = leaderId === null ? this.#durationMs + elapsedMs : 0;
    return leaderId === null && this.#durationMs >= requestTimeoutMs;
  }
}

export class RequireLeaderCheck {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus" | "status">;
  readonly #host: Pick<ServiceHost, "requestTimeoutMs" | "frozen">;
  readonly #staleNode: StaleNodeCheck;
  /** The connections whose waiting login was ended since this node lost its leader. */
  readonly #turnedAwayPeers = new Set<string>();
  readonly #leaderless = new LeaderlessTimer();
  readonly close: Cancel;
  #isLeaderlessTooLong = false;
  /** True once this node has known a leader since it started. */
  #hadLeader = false;

  constructor(
    node: Pick<NodeApi<unknown>, "basicStatus" | "status">,
    host: Pick<ServiceHost, "loop" | "requestTimeoutMs" | "frozen">,
    staleNode: StaleNodeCheck,
  ) {
    this.#staleNode = staleNode;
    this.#node = node;
    this.#host = host;
    this.close = host.loop.every(POLL_INTERVAL_MS, () => this.#poll());
  }

  wrap<S extends DescService>(service: S, handlers: ServiceHandlers<S>): ServiceHandlers<S> {
    return withPrecheck(service, handlers, (method) => (call) => {
      if (!requiresLeader(call)) return;
      if (method === Auth.method.authenticate) this.#admitLogin(call);
      else this.#admit(call, method.methodKind !== "unary");
    });
  }

  /** Returns true if the call requires a leader, and the node has had none for too long. */
  isStranded(call: Call): boolean {
    if (!this.#isLeaderlessTooLong || !requiresLeader(call)) return false;
    return this.#node.basicStatus().leaderId === null && this.#host.frozen?.() !== true;
  }

  /** Returns the error that ends a waiting login, and also its retries until there is a leader. */
  turnAwayLogin({ caller }: Call): RpcError {
    if (this.#hadLeader) this.#turnedAwayPeers.add(caller.peer);
    return CANNOT_LOG_IN;
  }

  /**
   * Admits a call, and tracks it if it is a stream.
   *
   * @throws RpcError if the node has no leader
   */
  #admit(call: Call, isStream: boolean): void {
    const isMissing =
      this.#node.basicStatus().leaderId === null && (!isStream || this.#isLeaderlessTooLong);
    if (isMissing && this.#host.frozen?.() !== true) throw this.#noLeaderError();
    if (!isStream) return;
    const stream = call as ServerStreamCall;
    call.onClose(this.#staleNode.track(call, (error) => stream.end(error), { endsIfStale: false }));
  }

  /**
   * Lets a login wait for a leader, as a stream does. etcd's Go client logs in before it reopens a
   * stream, using that stream's headers, and ends its watches if the login keeps failing. A login
   * is therefore admitted during an election, and also after a restart, when etcd would not accept
   * the connection yet.
   * @throws RpcError if this node lost its leader too long ago
   */
  #admitLogin(call: Call): void {
    if (!this.#hadLeader || !this.isStranded(call)) return;
    throw this.#turnedAwayPeers.has(call.caller.peer) ? CANNOT_LOG_IN : this.#noLeaderError();
  }

  #poll(): void {
    if (this.#host.frozen?.() === true) return;
    const { leaderId } = this.#node.basicStatus();
    this.#staleNode.poll(POLL_INTERVAL_MS, leaderId !== null);
    this.#hadLeader ||= leaderId !== null;
    if (leaderId !== null) this.#turnedAwayPeers.clear();
    this.#isLeaderlessTooLong = this.#leaderless.update(
      leaderId,
      POLL_INTERVAL_MS,
      this.#host.requestTimeoutMs(),
    );
    if (this.#isLeaderlessTooLong) this.#staleNode.endCallsThatRequireLeader(this.#noLeaderError());
  }

  #noLeaderError(): RpcError {
    return exclusionErrorOf(this.#node) ?? failureOf("no-leader");
  }
}
