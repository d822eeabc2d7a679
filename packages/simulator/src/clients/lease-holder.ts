/** A simulated client that keeps a lease alive and uses it to acquire a lock. */
import { encodeCommand, type Command } from "@raftarium/kv";
import type { NodeRequest, NodeReply } from "../environment/requests.ts";
import type { LockResult } from "../environment/kv-services.ts";
import type { Timeline } from "../base/timeline.ts";
import type { Endpoints } from "./endpoints.ts";
import type { ClientCall, VirtualClient } from "./virtual-client.ts";

export interface LeaseHolderPorts {
  readonly timeline: Timeline;
  readonly fleet: Endpoints;
  readonly client: VirtualClient;
  readonly linkUs: () => number;
  /** Returns the node to contact in the given attempt. */
  readonly nodeOf: (attempt: number) => number | null;
  /** Optional client name, shown in the web UI. */
  readonly name?: string;
}

export interface LeaseHolderListener {
  /** Called before a grant or renewal is sent. Returns a callback to invoke if it succeeds. */
  renewing(): () => void;
  /** Called when a renewal fails after the lease's local expiry time has passed. */
  lost(): void;
}

const RENEWALS_PER_TTL = 3;
const RETRY_MS = 200;
const EMPTY_REQUEST = { command: null, range: null, serializable: false, requestId: null };

export class LeaseHolder {
  readonly id: bigint;
  readonly #ports: LeaseHolderPorts;
  readonly #ttlUs: number;
  readonly #listener: LeaseHolderListener;
  /** The time until which the client believes that its lease is valid. */
  aliveUntilUs = 0;
  /** True while the client holds and renews the lease. */
  isHolding = false;
  isPaused = false;
  /** Cancels the pending lock request, if there is one. */
  #cancelLock: (() => void) | null = null;

  /** @param ttl the lease's time to live in seconds. */
  constructor(ports: LeaseHolderPorts, id: bigint, ttl: number, listener: LeaseHolderListener) {
    this.#ports = ports;
    this.id = id;
    this.#ttlUs = ttl * 1_000_000;
    this.#listener = listener;
  }

  /** Requests the lease and calls `granted` with the outcome. */
  grant(granted: (isGranted: boolean) => void): void {
    const ttl = this.#ttlUs / 1_000_000;
    this.#requestLease(this.#write({ kind: "lease-grant", id: this.id, ttl }), (isRenewed) => {
      this.isHolding = isRenewed;
      if (isRenewed) this.#scheduleRenewal();
      granted(isRenewed);
    });
  }

  /**
   * Sends a grant or renewal. On success, the TTL is counted from the time the request was sent.
   */
  #requestLease(
    nodeRequest: ClientCall["nodeRequest"],
    callback: (isRenewed: boolean) => void,
  ): void {
    const sentUs = this.#ports.timeline.nowUs();
    const renewed = this.#listener.renewing();
    this.call(nodeRequest, this.#ttlUs / 1000, (reply) => {
      const isOver = reply.outcome !== "ok" || isExpired(reply);
      if (!isOver) {
        this.aliveUntilUs = sentUs + this.#ttlUs;
        renewed();
      }
      callback(!isOver);
    });
  }

  #scheduleRenewal(): void {
    this.#ports.timeline.after(Math.round(this.#ttlUs / RENEWALS_PER_TTL), () => {
      if (!this.isHolding) return;
      if (this.isPaused) this.#scheduleRenewal();
      else this.renew(() => this.#scheduleRenewal());
    });
  }

  /**
   * Renews the lease, and then calls `alive` if the client still believes that it holds the lease.
   */
  renew(alive: () => void): void {
    this.#requestLease({ ...EMPTY_REQUEST, renews: this.id }, (isRenewed) => {
      if (!this.isHolding) return;
      if (isRenewed || this.#ports.timeline.nowUs() < this.aliveUntilUs) return alive();
      this.isHolding = false;
      this.#listener.lost();
    });
  }

  /** Sends a write that is safe to retry. */
  put(command: Command, callback: (reply: NodeReply) => void): void {
    this.call(this.#write(command), this.#ttlUs / 1000, callback);
  }

  #write(command: Command): ClientCall["nodeRequest"] {
    return { ...EMPTY_REQUEST, command: encodeCommand(command) };
  }

  call(
    nodeRequest: Omit<NodeRequest, "timeoutMs">,
    timeoutMs: number,
    callback: (reply: NodeReply) => void,
  ): void {
    const { client, nodeOf, fleet, name } = this.#ports;
    const times = { timeoutMs, attemptMs: timeoutMs / 4, retryMs: RETRY_MS, attemptsMax: Infinity };
    const nodeCount = fleet.all.length;
    client.call(
      {
        kind: "repeatable",
        nodeRequest: { ...nodeRequest, client: name },
        nodeOf,
        nodeCount,
        ...times,
      },
      callback,
    );
  }

  /**
   * Waits for a lock at one node. The callback receives null if the connection fails. The client
   * can then retry at another node and keeps its position in the wait queue.
   */
  lock(nodeId: number, name: Uint8Array, callback: (result: LockResult | null) => void): void {
    const { timeline, fleet, linkUs, name: client } = this.#ports;
    let isOver = false;
    let leave: (() => void) | null = null;
    const end = (result: LockResult | null): void => {
      timeline.after(linkUs(), () => {
        if (isOver) return;
        isOver = true;
        this.#cancelLock = null;
        hangUp?.();
        callback(result);
      });
    };
    const process = fleet.find(nodeId);
    const hangUp = process?.connect(() => end(null)) ?? null;
    if (hangUp === null) return end(null);
    this.#cancelLock = () => {
      isOver = true;
      hangUp();
      process?.inside(() => leave?.());
    };
    process?.inside(({ handler }) => {
      if (!isOver) leave = handler.services.lock(name, this.id, end, client);
    });
  }

  cancelLock(): void {
    this.#cancelLock?.();
    this.#cancelLock = null;
  }

  /** Stops renewing the lease and waiting for the lock, without revoking the lease. */
  abandon(): void {
    this.isHolding = false;
    this.cancelLock();
  }
}

function isExpired(reply: Extract<NodeReply, { outcome: "ok" }>): boolean {
  return reply.response?.kind === "renewed" && reply.response.ttl === 0;
}
