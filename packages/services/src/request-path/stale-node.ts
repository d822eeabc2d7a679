/**
 * Ends the calls that would wait silently at a stale node: watches, waits for a lock or an election,
 * and logins. A node is stale if it knows a leader, but has not been current for a request timeout.
 * Reads that complete after their timeout keep a node current, so a wait also ends if its own keep failing.
 * New calls are still admitted, so that a client with one endpoint gets whatever this node applies.
 * The same registry holds the calls that `RequireLeaderCheck` ends at a node without a leader.
 */
import type { Freshness, NodeApi } from "@raftarium/node";
import { Status, type Call, type RpcError } from "@raftarium/protocol/rpc";
import { failed } from "../base/errors.ts";
import type { Cancel } from "@raftarium/client-core";
import type { ServiceHost } from "./host.ts";

const CAUSES: Readonly<Record<Freshness["suspect"], string>> = {
  "full-disk": "its disk is full",
  "stalled-disk": "its disk has stalled",
  link: "its link from the leader is too slow",
};
const NO_RESPONSE = "its messages get no timely response";

interface TrackedCall {
  readonly sinceMs: number;
  readonly requiresLeader: boolean;
  readonly endsIfStale: boolean;
  readonly end: (error: RpcError, cause: "stale" | "leaderless") => void;
  /** Returns true while the call retries a read that has failed. */
  readonly isBlocked: () => boolean;
  /** The number of timeouts for which the call has been blocked while the node knew a leader. */
  blockedTimeouts: number;
}

type CheckedNode = Pick<NodeApi<unknown>, "read" | "pollFreshness">;
type Host = Pick<
  ServiceHost,
  "nodeId" | "requestTimeoutMs" | "electionTimeoutMaxMs" | "log" | "endsStaleCalls"
>;

export class StaleNodeCheck {
  readonly #node: CheckedNode;
  readonly #host: Host;
  readonly #calls = new Set<TrackedCall>();
  /** The time of this check, which is paused while the node applies its own backlog. */
  #nowMs = 0;
  /** The last time at which the node was current, or had no call for which to find out. */
  #currentMs = 0;
  /** The last time at which the node advanced, or had no leader. */
  #advancedMs = 0;
  #timeoutMs: number | undefined;
  #isReading = false;
  #hasWarned = false;

  constructor(node: CheckedNode, host: Host) {
    this.#node = node;
    this.#host = host;
  }

  /** Calls `end` if the call should continue at another node. Returns a function that stops this. */
  track(
    call: Call,
    end: TrackedCall["end"],
    { endsIfStale = true, isBlocked = (): boolean => false } = {},
  ): Cancel {
    const times = { sinceMs: this.#nowMs, blockedTimeouts: 0 };
    const tracked = { ...times, requiresLeader: requiresLeader(call), endsIfStale, end, isBlocked };
    this.#calls.add(tracked);
    return () => void this.#calls.delete(tracked);
  }

  endCallsThatRequireLeader(error: RpcError): void {
    for (const call of this.#calls) {
      if (!call.requiresLeader) continue;
      this.#calls.delete(call);
      call.end(error, "leaderless");
    }
  }

  /** Must be called every `intervalMs`, unless cluster time is frozen. */
  poll(intervalMs: number, knowsLeader: boolean): void {
    const freshness = this.#node.pollFreshness();
    if (this.#host.endsStaleCalls === false) return;
    const { state, hasAdvanced, suspect } = freshness;
    // Time without a leader counts, because a node behind a slow link keeps losing its leader briefly.
    if (state !== "applying") this.#nowMs += intervalMs;
    if (hasAdvanced || !knowsLeader) this.#advancedMs = this.#nowMs;
    const hasCalls = [...this.#calls].some(({ endsIfStale }) => endsIfStale);
    if (state === "current" || !hasCalls) this.#currentMs = this.#nowMs;
    if (state === "current") this.#hasWarned = false;
    // A node that waits out its election timeout after the leader's crash is not stale.
    const electionMs = this.#host.electionTimeoutMaxMs();
    const timeoutMs = Math.max(this.#host.requestTimeoutMs(), electionMs, 2 * intervalMs);
    // The timeout follows a playground's speed, so the time at another speed is not comparable.
    if (timeoutMs !== (this.#timeoutMs ?? timeoutMs)) this.#currentMs = this.#nowMs;
    this.#timeoutMs = timeoutMs;
    // The reads begin after half a timeout without other evidence, and then get a whole one.
    const readingMs = this.#nowMs - this.#currentMs - timeoutMs / 2;
    if (!knowsLeader || state === "applying") return;
    if (readingMs >= 0) this.#read();
    for (const call of this.#calls) {
      const isBlocked = call.requiresLeader && call.isBlocked();
      call.blockedTimeouts = isBlocked ? call.blockedTimeouts + intervalMs / timeoutMs : 0;
      if (readingMs >= timeoutMs || call.blockedTimeouts > 1)
        this.#endCall(call, this.#nowMs - timeoutMs, suspect);
    }
  }

  /** Starts a read, whose success the next poll reports. */
  #read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#node.read(() => (this.#isReading = false));
  }

  /** Ends the call if it began by `cutoffMs`. */
  #endCall(call: TrackedCall, cutoffMs: number, suspect: Freshness["suspect"]): void {
    if (!call.endsIfStale || call.sinceMs > cutoffMs) return;
    const isStuck = this.#advancedMs <= cutoffMs;
    // A client without `hasleader` may never reconnect, so late events are better than an error.
    if (!call.requiresLeader && !isStuck) return;
    const { nodeId, log } = this.#host;
    const cause = suspect === "link" && isStuck ? NO_RESPONSE : CAUSES[suspect];
    const problem = `node ${nodeId} is not keeping up with the cluster, probably because ${cause}`;
    if (!this.#hasWarned) log?.warn({}, `${problem}; it sends watches and lock waiters elsewhere`);
    this.#hasWarned = true;
    this.#calls.delete(call);
    // etcd's Go client retries this forever, but gives a watch up after some of etcd's own messages.
    const error = failed(Status.UNAVAILABLE, `raftarium: ${problem}; use another node`, "stale");
    call.end(error, "stale");
  }
}

export function requiresLeader({ caller }: Call): boolean {
  return caller.header("hasleader") === "true";
}
