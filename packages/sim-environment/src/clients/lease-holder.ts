/** A model of another project's client, which holds a lease and a lock and may renew too late. */
import type { KeyCommand } from "@raftarium/kv";
import { Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import type { AttemptError } from "@raftarium/client-core";
import type { Timeline } from "../base/timeline.ts";
import type { VirtualClient, CallPlan, Reply } from "./virtual-client.ts";
import type { Fleet } from "../environment/fleet.ts";

export interface LeaseHolderPorts {
  readonly timeline: Timeline;
  readonly fleet: Pick<Fleet, "all">;
  readonly client: VirtualClient;
  /** Returns the node to contact in the given attempt. */
  readonly nodeOf: (attempt: number) => number | null;
  /** Returns true if the next renewal should use a keep-alive stream. */
  readonly usesStream?: () => boolean;
  /** Returns the time that link faults add to a round trip between the leader and a quorum. */
  readonly roundTripMs?: () => number;
}

export interface LeaseHolderListener {
  /** Called before a grant or renewal is sent. Returns a callback to invoke if it succeeds. */
  renewing(): () => void;
  /** Called when a renewal fails after the lease's local expiry time has passed. */
  lost(): void;
}

const RENEWALS_PER_TTL = 3;
const RETRY_MS = 200;
const PAUSE_US_MIN = 50_000;
/** Up to this round trip, renewals need no extra time, which would change the runs of released links. */
const FAST_ROUND_TRIP_MS_MAX = 200;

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
    const renewed = this.#beginRenewal();
    this.put({ kind: "lease-grant", id: this.id, ttl }, ({ outcome }) => {
      const isRenewed = outcome === "ok";
      if (isRenewed) renewed();
      this.isHolding = isRenewed;
      if (isRenewed) this.#scheduleRenewal();
      granted(isRenewed);
    });
  }

  /** Returns the callback for a successful grant or renewal, whose TTL counts from now. */
  #beginRenewal(): () => void {
    const sentUs = this.#ports.timeline.nowUs();
    const renewed = this.#listener.renewing();
    return () => {
      this.aliveUntilUs = sentUs + this.#ttlUs;
      renewed();
    };
  }

  #sendRenewal(done: (isRenewed: boolean) => void): void {
    const { client, nodeOf, usesStream } = this.#ports;
    const request = { ID: this.id };
    if (usesStream?.() !== true) {
      return client.call(RenewalService.method.renew, request, this.#plan(), (reply) =>
        done(reply.outcome === "ok" && reply.value.TTL > 0n),
      );
    }
    let isRenewed = false;
    const stream = client.open(
      nodeOf(1),
      { method: Lease.method.leaseKeepAlive },
      {
        response: ({ TTL }) => void (isRenewed ||= TTL > 0n),
        end: () => done(isRenewed),
      },
    );
    for (const message of [request, request, null]) stream.send(message);
  }

  /** A renewal can wait for three read rounds before its own. The fifth round trip is a margin. */
  #renewalMsMax(): number {
    const roundTripMs = this.#ports.roundTripMs?.() ?? 0;
    return roundTripMs > FAST_ROUND_TRIP_MS_MAX ? 5 * roundTripMs : 0;
  }

  #scheduleRenewal(): void {
    const slackUs = Math.max(PAUSE_US_MIN, this.#ttlUs - 1000 * this.#renewalMsMax());
    this.#ports.timeline.after(
      Math.round(Math.min(this.#ttlUs / RENEWALS_PER_TTL, slackUs)),
      () => {
        if (!this.isHolding) return;
        if (this.isPaused) this.#scheduleRenewal();
        else this.renew(() => this.#scheduleRenewal());
      },
    );
  }

  /**
   * Renews the lease, and then calls `alive` if the client still believes that it holds the lease.
   */
  renew(alive: () => void): void {
    const renewed = this.#beginRenewal();
    this.#sendRenewal((isRenewed) => {
      if (isRenewed) renewed();
      if (!this.isHolding) return;
      // On slow links, one attempt at a failed leader can last the whole TTL, which a new leader resets.
      const giveUpUs = this.aliveUntilUs + 1000 * this.#renewalMsMax();
      if (isRenewed || this.#ports.timeline.nowUs() < giveUpUs) return alive();
      this.isHolding = false;
      this.#listener.lost();
    });
  }

  /** Sends a write that is safe to retry. */
  put(command: KeyCommand, callback?: (reply: Reply<unknown>) => void): void {
    this.#ports.client.send(command, this.#plan(), callback);
  }

  #plan(): CallPlan {
    const { nodeOf, fleet } = this.#ports;
    const timeoutMs = this.#ttlUs / 1000;
    const attemptMs = Math.max(timeoutMs / 4, this.#renewalMsMax());
    const times = { timeoutMs, attemptMs, retryMs: RETRY_MS, attemptsMax: Infinity };
    return { kind: "repeatable", nodeOf, nodeCount: fleet.all.length, ...times };
  }

  /**
   * Waits for a lock at one node, and calls back with its key. After an error, the client can retry
   * at another node and keeps its position in the wait queue.
   */
  lock(
    nodeId: number,
    name: Uint8Array,
    callback: (result: Uint8Array | AttemptError) => void,
  ): void {
    const request = { method: Lock.method.lock, message: { name, lease: this.id } };
    const call = this.#ports.client.open(nodeId, request, {
      response: ({ key }) => callback(key),
      end: (error) => error && callback(error),
    });
    this.#cancelLock = () => call.cancel();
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
