/**
 * Lets local reads wait until this node has applied the writes that it acknowledged to clients.
 *
 * A follower relays the leader's response to a forwarded write without waiting to apply the write itself.
 * In etcd the follower applies it first, so clients expect a later serializable read or watch at the same
 * member to reflect it.
 */
import type { LogIndex, NodeApi } from "@raftarium/node";
import type { ServiceHost } from "./host.ts";

type FollowedNode = Pick<NodeApi<unknown>, "basicStatus" | "follow">;

interface Waiter {
  readonly index: LogIndex;
  readonly giveUpMs: number;
  readonly task: () => void;
}

export class AcknowledgedWrites {
  readonly #node: FollowedNode;
  readonly #host: ServiceHost;
  #highestIndex: LogIndex = 0;
  /**
   * The time at which waiting for writes to be applied ends, so that a partitioned node still
   * serves serializable reads.
   */
  #giveUpMs = 0;
  #waiters: Waiter[] = [];
  /** Removes the apply listener and the timer, which exist only while there are waiters. */
  #unsubscribe: (() => void) | null = null;

  constructor(node: FollowedNode, host: ServiceHost) {
    this.#node = node;
    this.#host = host;
  }

  /** Records the log index of a forwarded write before its client receives the response. */
  record(index: LogIndex): void {
    if (index <= this.#highestIndex) return;
    this.#highestIndex = index;
    this.#giveUpMs = Math.max(
      this.#giveUpMs,
      this.#host.loop.nowMs() + this.#host.requestTimeoutMs() / 2,
    );
  }

  /**
   * Runs `task` once all writes recorded so far are applied, or at the latest half a request
   * timeout after the last write was recorded. Tasks without `latestMs` run in the order in which
   * they were added.
   * @param latestMs the monotonic time at which `task` runs in any case
   */
  whenApplied(task: () => void, latestMs: number = Infinity): void {
    const index = this.#highestIndex;
    if (this.#appliedIndex() >= index || this.#host.loop.nowMs() >= this.#giveUpMs) {
      this.#release(index);
      task();
      return;
    }
    this.#waiters.push({ index, giveUpMs: Math.min(this.#giveUpMs, latestMs), task });
    if (this.#unsubscribe !== null) return;
    const unfollow = this.#node.follow((appliedIndex) => this.#release(appliedIndex));
    const { loop, retryMs } = this.#host;
    const stopPolling = loop.every(retryMs, () => this.#release(this.#appliedIndex()));
    this.#unsubscribe = () => {
      unfollow();
      stopPolling();
    };
  }

  /** Runs all tasks that are waiting for writes to be applied. */
  close(): void {
    this.#release(Infinity);
  }

  #appliedIndex(): LogIndex {
    return this.#node.basicStatus().appliedIndex;
  }

  /**
   * Runs the waiting tasks whose log index is at most `throughIndex`, and those whose wait has
   * timed out.
   */
  #release(throughIndex: LogIndex): void {
    const waiters = this.#waiters;
    if (waiters.length === 0) return;
    const nowMs = this.#host.loop.nowMs();
    const isDue = ({ index, giveUpMs }: Waiter): boolean =>
      index <= throughIndex || giveUpMs <= nowMs;
    this.#waiters = waiters.filter((waiter) => !isDue(waiter));
    if (this.#waiters.length === 0) {
      this.#unsubscribe?.();
      this.#unsubscribe = null;
    }
    for (const waiter of waiters) if (isDue(waiter)) waiter.task();
  }
}
