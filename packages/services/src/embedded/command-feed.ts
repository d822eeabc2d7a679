/**
 * The decisions of `node.commands`: where a feed continues, when it reloads, and when it fails. A feed
 * holds only its position in the replica's history, so a slow consumer holds nothing back.
 */
import type { Coroutine, Signal } from "@raftarium/client-core";
import { formatValue } from "@raftarium/state-machine";
import { parseCursor } from "@raftarium/state-machine/replica";
import type { PageCache, PastCommand, Position } from "@raftarium/state-machine/replica";
import { RaftError } from "./errors.ts";
import type { FeedMonitor } from "./feed-monitor.ts";
import { FEED_ACTION } from "./shared-reloads.ts";

/** A feed fails if the commands after this many reloads in a row are gone before it can read them. */
const FUTILE_RELOADS_MAX = 3;

export interface FeedRequest {
  readonly after: string | null;
  /** The encoded query of a reload, or null if the feed must fail instead. */
  readonly question: Uint8Array | null;
  /** Must be aborted when the feed has ended, which releases its query. */
  readonly signal: Signal;
  readonly cache?: PageCache;
}

export type FeedPage =
  | { readonly kind: "commands"; readonly commands: readonly PastCommand[] }
  | {
      readonly kind: "reloaded";
      readonly position: Position;
      readonly version: number;
      readonly answer: Uint8Array;
    };

export class CommandFeed {
  readonly #monitor: FeedMonitor;
  readonly #request: FeedRequest;
  #hasStarted = false;
  /** The position after the last page. It is null if the request has no usable one. */
  #position: Position | null = null;
  /** The number of reloads since the position was last found in the history. */
  #reloadCount = 0;

  /** @throws RaftError if `after` is no cursor, and there is no query to reload with */
  constructor(monitor: FeedMonitor, request: FeedRequest) {
    this.#monitor = monitor;
    this.#request = request;
    const { after, question } = request;
    if (after === null) return;
    this.#position = parseCursor(after);
    if (this.#position !== null || question !== null) return;
    throw feedError("invalid", `expected after to be a record's cursor, got ${formatValue(after)}`);
  }

  /** Waits for the next page. It throws a RaftError, after which the feed must not be used. */
  *next(): Coroutine<FeedPage> {
    const monitor = this.#monitor;
    const { history } = monitor.replica;
    const { question, signal, cache } = this.#request;
    // A node that lags, or that still replays its log, cannot check a cursor.
    if (!this.#hasStarted) yield* monitor.catchUp(signal);
    this.#hasStarted = true;
    for (;;) {
      yield* monitor.waitUntil(() => this.#checkState(), signal);
      const position = this.#findPosition();
      const missesMigration =
        question !== null && (position?.number ?? 0) < history.migrationNumber;
      if (position === null || missesMigration || !history.has(position)) {
        const page = yield* this.#reload();
        if (page !== null) return page;
        continue;
      }
      this.#reloadCount = 0;
      const { head } = history;
      if (position.number === head.number) {
        yield* monitor.waitUntil(() => !this.#checkState() || history.head !== head, signal);
        continue;
      }
      const { commands, last } = history.readAfter(position.number, cache);
      this.#position = last;
      if (commands.length > 0) return { kind: "commands", commands };
    }
  }

  /** Returns the history's position for the last cursor, or null if no history can have that cursor. */
  #findPosition(): Position | null {
    const monitor = this.#monitor;
    const { after, question } = this.#request;
    if (after === null && question === null)
      return (this.#position ??= monitor.replica.history.floor);
    if (this.#position?.number !== 0) return this.#position;
    // All histories begin with the same position, so its cursor has a stamp of the cluster.
    return this.#position.stamp === monitor.originStamp ? { number: 0, stamp: 0 } : null;
  }

  /**
   * Returns false until a majority has confirmed the state that this node's `initial` or `migrate` has
   * computed. A consumer that had loaded a wrong state could otherwise resume with its cursor after the
   * node was corrected.
   *
   * @throws RaftError if this node has no history that a consumer can rely on
   */
  #checkState(): boolean {
    const { history, health, isEmpty, storesEffects } = this.#monitor.replica;
    this.#monitor.requireAgreement();
    if (isEmpty) return this.#monitor.originStamp !== null;
    if (storesEffects) return health.verifiedIndex >= history.switchIndex;
    throw feedError(
      "refused",
      "expected cluster version 5, whose log has the results of commands, found an earlier one; " +
        "wait for the switch, which status().switchObstacle explains",
    );
  }

  /** Returns null if the state was migrated or replaced meanwhile, so that the answer is unconfirmed. */
  *#reload(): Coroutine<FeedPage | null> {
    const monitor = this.#monitor;
    const { question, signal } = this.#request;
    if (question === null) {
      throw feedError(
        "compacted",
        "expected this node to retain the commands after the cursor, found that they are gone, or " +
          "that the cursor precedes a restore or a repair, or is another cluster's; pass reload",
      );
    }
    if (this.#reloadCount === FUTILE_RELOADS_MAX) {
      throw feedError(
        "compacted",
        `expected to catch up after a reload, found ${FUTILE_RELOADS_MAX} times that the later commands ` +
          "were already gone; handle the answer faster, or raise limits.historyBytesMax",
      );
    }
    const { baseIndex } = monitor.replica;
    const { answer, cursor } = yield* monitor.query(question, signal);
    if (monitor.replica.baseIndex !== baseIndex) return null;
    this.#reloadCount += 1;
    const head = parseCursor(cursor)!;
    const position = head.number === 0 ? { number: 0, stamp: monitor.originStamp! } : head;
    this.#position = position;
    return { kind: "reloaded", position, version: monitor.replica.versions.current(), answer };
  }
}

function feedError(code: RaftError["code"], problem: string): RaftError {
  return new RaftError(code, "failed", `cannot ${FEED_ACTION}: ${problem}`);
}
