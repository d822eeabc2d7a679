/**
 * Lets the command feeds of a node wait. A silent history looks the same in an idle cluster and at a
 * node that is cut off, so the monitor makes linearizable reads while feeds wait, and ends a wait during
 * which none succeeds and the node makes no progress under a leader.
 */
import { waitFor } from "@raftarium/client-core";
import type { Cancel, Coroutine, Executor, Signal } from "@raftarium/client-core";
import type { NodeApi } from "@raftarium/node";
import type { QueryResponse } from "@raftarium/protocol/machine";
import type { RpcError } from "@raftarium/protocol/rpc";
import type { Replica } from "@raftarium/state-machine/replica";
import { exclusionErrorOf } from "../base/errors.ts";
import type { ServiceHost } from "../request-path/host.ts";
import { RaftError, withoutEtcdPrefix } from "./errors.ts";
import { createRequestError } from "./local-client.ts";
import { differenceText } from "./reports.ts";
import { FEED_ACTION, SharedReloads, type SharedReloadsParts } from "./shared-reloads.ts";

const READ_INTERVAL_MS_MAX = 1000;

export interface FeedMonitorParts extends SharedReloadsParts {
  readonly node: NodeApi<unknown>;
  readonly replica: Replica;
  readonly host: Pick<ServiceHost, "loop" | "retryMs" | "guard">;
  /** The longest wait without a successful read. It must allow for an election. */
  readonly timeoutMs: number;
}

export class FeedMonitor {
  readonly replica: Replica;
  readonly #parts: FeedMonitorParts;
  readonly #reloads: SharedReloads;
  readonly #waiters = new Set<() => void>();
  /** The time in whole intervals of the timer, so that a blocked event loop ends no wait. */
  #nowMs = 0;
  #startedReadCount = 0;
  #endedReadCount = 0;
  /** The position of the last read that has succeeded, among the started ones. */
  #confirmedReadCount = 0;
  /** The last time at which a read succeeded, or the node was catching up with a leader. */
  #connectedMs = 0;
  /** The node's progress at the timer's last run. Only its changes have a meaning. */
  #progress = 0;
  /** The reason why this node was no member at the timer's last run, or null. */
  #exclusion: RpcError | null = null;
  /** Stops the timer, which runs only while feeds wait. */
  #cancelTimer: Cancel | null = null;
  #isWakeScheduled = false;
  #isClosed = false;

  constructor(parts: FeedMonitorParts) {
    this.#parts = parts;
    this.replica = parts.replica;
    this.#reloads = new SharedReloads(parts);
    parts.node.follow(this.#notify);
    parts.replica.listeners.add({ onRestored: this.#notify, onDiverged: this.#notify });
  }

  /** The stamp in the cursor of a cluster without commands. It is null until the cluster has an id, and never 0. */
  get originStamp(): number | null {
    const { identities } = this.#parts.node.configuration("committed");
    return identities === undefined ? null : (identities.clusterId % (2 ** 32 - 1)) + 1;
  }

  /** Ends all present and later waits with the code `stopped`. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#wake();
  }

  /** @throws RaftError if the signal is aborted, or the node has stopped */
  requireOpen({ aborted, reason }: Signal): void {
    if (aborted) throw createRequestError(FEED_ACTION, "aborted", false, { cause: reason });
    if (this.#isClosed) throw createRequestError(FEED_ACTION, "stopped", false);
  }

  /** @throws RaftError if this node has diverged or the voters are tied, even if settings ignore that */
  requireAgreement(): void {
    const { node, replica } = this.#parts;
    if (replica.health.divergedIndex === null && replica.state.tiedIndex === 0) return;
    const message = `cannot ${FEED_ACTION}: ${differenceText(node, replica)}`;
    throw new RaftError("diverged", "failed", message);
  }

  /** Waits until this node has applied everything that was committed before the call. */
  *catchUp(signal: Signal): Coroutine {
    this.requireOpen(signal);
    const earlierCount = this.#startedReadCount;
    this.#read();
    yield* this.waitUntil(() => this.#confirmedReadCount > earlierCount, signal);
  }

  /** Waits for the answer of a reload, which has no timeout, because it may take long on a healthy node. */
  *query(question: Uint8Array, signal: Signal): Coroutine<QueryResponse> {
    this.requireOpen(signal);
    let outcome: Executor<QueryResponse> | undefined;
    this.#reloads.ask(question, signal, (ended) => {
      outcome = ended;
      this.#notify();
    });
    yield* this.waitUntil(() => outcome !== undefined, signal);
    return yield* waitFor(outcome!);
  }

  /** Checks the condition after each change of the replica. It throws a RaftError if the wait is futile. */
  *waitUntil(isMet: () => boolean, signal: Signal): Coroutine {
    const startMs = this.#nowMs;
    for (this.requireOpen(signal); !isMet(); this.requireOpen(signal)) {
      if (this.#exclusion !== null) {
        const message = `cannot ${FEED_ACTION}: ${withoutEtcdPrefix(this.#exclusion.details)}`;
        throw new RaftError("refused", "failed", message);
      }
      if (this.#nowMs - Math.max(startMs, this.#connectedMs) > this.#parts.timeoutMs) {
        // A node that waits for its repair applies nothing, so its reads do not end.
        this.requireAgreement();
        throw createRequestError(FEED_ACTION, "no-leader", false);
      }
      yield* this.#nextChange(signal);
    }
  }

  #nextChange(signal: Signal): Coroutine {
    const { host, timeoutMs } = this.#parts;
    const intervalMs = Math.min(READ_INTERVAL_MS_MAX, timeoutMs / 4);
    this.#cancelTimer ??= host.loop.every(intervalMs, () => this.#onTimer(intervalMs));
    return waitFor((resolve) => {
      const resume = (): void => {
        this.#waiters.delete(resume);
        signal.removeEventListener("abort", resume);
        resolve();
      };
      this.#waiters.add(resume);
      signal.addEventListener("abort", resume);
    });
  }

  #onTimer(intervalMs: number): void {
    if (this.#checkProgress()) this.#connectedMs = this.#nowMs;
    this.#nowMs += intervalMs;
    this.#exclusion = this.#waiters.size > 0 ? exclusionErrorOf(this.#parts.node) : null;
    this.#readIfNeeded();
    this.#notify();
    if (this.#waiters.size > 0) return;
    this.#cancelTimer!();
    this.#cancelTimer = null;
  }

  /** Returns true if the node has worked on its backlog since the last call, which delays its reads. */
  #checkProgress(): boolean {
    const { node, replica } = this.#parts;
    const { leaderId, appliedIndex } = node.basicStatus();
    const before = this.#progress;
    this.#progress = appliedIndex + node.transferCount();
    const isWorking = this.#progress !== before || !replica.isAtRest;
    return isWorking && leaderId !== null && !replica.isPaused;
  }

  #readIfNeeded(): void {
    if (this.#waiters.size > 0 && this.#endedReadCount === this.#startedReadCount) this.#read();
  }

  #read(): void {
    const { node, host } = this.#parts;
    this.#startedReadCount += 1;
    const count = this.#startedReadCount;
    const read = (): void =>
      node.read(({ kind }) => {
        this.#endedReadCount += 1;
        if (kind !== "ready") return void host.loop.after(host.retryMs, () => this.#readIfNeeded());
        this.#confirmedReadCount = Math.max(count, this.#confirmedReadCount);
        this.#connectedMs = this.#nowMs;
        this.#notify();
      });
    (host.guard?.(read) ?? read)();
  }

  /** Wakes the feeds in a later turn, because it may be called in the middle of a step of the node. */
  readonly #notify = (): void => {
    if (this.#waiters.size === 0 || this.#isWakeScheduled) return;
    this.#isWakeScheduled = true;
    this.#parts.host.loop.soon(() => this.#wake());
  };

  #wake(): void {
    this.#isWakeScheduled = false;
    for (const resume of Array.from(this.#waiters)) resume();
  }
}
