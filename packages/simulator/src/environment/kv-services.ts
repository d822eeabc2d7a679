/** Serves watches, leases and locks on a virtual node, using the real logic from packages/kv. */
import {
  encodeCommand,
  ClientStateReporter,
  type abandonEntry,
  enqueue,
  type KvResponse,
  type Lessor,
  type QueueProcedure,
  type QueueWait,
  type QueueTxn,
  type QueueEntry,
  type WrittenQueueEntry,
  type RangeRequest,
  type Watch,
  type Watches,
  type WatchEvents,
  type WatchStream,
  type WatchSender,
  type waitUntilFirst,
} from "@raftarium/kv";
import { LeaderlessTimer, type CooperativeScheduler } from "@raftarium/node";
import type { ClientView } from "@raftarium/observer";
import { clientIdentityOf } from "./requests.ts";
import type { NodeRequest, NodeRejection, NodeReply, ServedNode } from "./requests.ts";
import type { Timeline } from "../base/timeline.ts";

/** Interval at which a node checks whether it has been without a leader for too long. */
const LEADER_CHECK_MS = 500;
/** Delay before a failed read of a lock's wait queue is retried. */
const RETRY_US = 100_000;

/** Number of ticks that a process has counted across all its incarnations. */
export interface TickCount {
  count: number;
}

/** Receives the commands that nodes generate themselves, before they are proposed. */
export interface ServiceObserver {
  /** Called for a transaction on a lock's wait queue. */
  writes(txn: QueueTxn): void;
  /**
   * Called for a lease revocation. `ledTicks` is how long the node has been the leader of `term`.
   */
  revokes(command: Uint8Array, by: { term: number; ledTicks: number; ticks: TickCount }): void;
}

export interface KvServicePorts {
  readonly timeline: Timeline;
  readonly enter: (task: () => void) => void;
  readonly turns: CooperativeScheduler;
  readonly ask: (
    nodeRequest: NodeRequest,
    forwardedBy: null,
    callback: (reply: NodeReply) => void,
  ) => void;
  readonly tickUs: number;
  readonly ticks: TickCount;
  readonly requestMs: number;
  readonly observing: boolean;
  /** Receives the commands that this node generates, or null if they are not checked. */
  readonly serviceObserver: ServiceObserver | null;
  readonly Lessor: typeof Lessor;
  readonly WatchStream: typeof WatchStream;
  readonly waitForTurn: typeof waitUntilFirst;
  readonly abandonEntry: typeof abandonEntry;
}

export type LockResult = ({ readonly outcome: "ok" } & QueueEntry) | NodeRejection;

/** A client that is waiting for a lock. */
interface LockWaiter {
  isOver: boolean;
  /** Interrupts the client's wait for a change in the queue. */
  wake: () => void;
  readonly callback: (response: LockResult) => void;
  /** The client's name, if it has one. */
  readonly client: string | undefined;
}

const IGNORE = (): void => undefined;

const EXPIRED: NodeRejection = {
  outcome: "failed",
  message: "mutex: session is expired",
  isRetryable: false,
  isFinal: true,
};

export class KvServices {
  readonly #served: ServedNode;
  readonly #ports: KvServicePorts;
  readonly lessor: Lessor;
  #watches: Watches | null = null;
  /** Maps each open watch stream to the function that terminates it. */
  readonly #streams = new Map<WatchStream, () => void>();
  readonly #activity: ClientStateReporter;
  readonly #leaderless = new LeaderlessTimer();
  #sinceCheckMs = 0;
  #ticks = 0;
  readonly #led = { term: 0, sinceTicks: 0 };
  readonly #leaseNode: Parameters<Lessor["keepTime"]>[1];

  constructor(served: ServedNode, ports: KvServicePorts) {
    this.#served = served;
    this.#ports = ports;
    const { node, kv } = served;
    this.lessor = new ports.Lessor(() => kv.leases());
    this.#activity = new ClientStateReporter({
      machine: kv,
      lessor: this.lessor,
      streams: { [Symbol.iterator]: () => this.#streams.keys() },
      node,
      observing: () => ports.observing,
      // The simulator's observer is attached from the start, so views are never resent.
      viewsSent: () => 0,
    });
    this.#leaseNode = {
      basicStatus: () => node.basicStatus(),
      propose: (command, done) => {
        const { term, sinceTicks } = this.#led;
        const ledTicks = this.#ticks - sinceTicks;
        ports.serviceObserver?.revokes(command, { term, ledTicks, ticks: ports.ticks });
        node.propose(command, done);
      },
    };
  }

  /**
   * Advances the node's watch and lease services by one tick. Must be called after each tick of the
   * node.
   */
  tick(): void {
    this.#ticks += 1;
    this.#ports.ticks.count += 1;
    if (this.#ports.observing) this.#activity.poll();
    if (this.#served.kv.leases().wereUsed) this.#keepTime();
    if (this.#streams.size > 0) this.#checkLeader();
  }

  #keepTime(): void {
    const { role, term } = this.#served.node.basicStatus();
    if (role === "leader" && term !== this.#led.term) {
      this.#led.term = term;
      this.#led.sinceTicks = this.#ticks;
    }
    this.lessor.keepTime((this.#ticks * this.#ports.tickUs) / 1000, this.#leaseNode);
  }

  #checkLeader(): void {
    const { tickUs, requestMs } = this.#ports;
    this.#sinceCheckMs += tickUs / 1000;
    if (this.#sinceCheckMs < LEADER_CHECK_MS) return;
    const { leaderId } = this.#served.node.basicStatus();
    const isTooLong = this.#leaderless.update(leaderId, this.#sinceCheckMs, requestMs);
    this.#sinceCheckMs = 0;
    if (isTooLong) for (const end of this.#streams.values()) end();
  }

  /** Renews a lease on the leader. Returns its TTL in seconds, or 0 if the lease does not exist. */
  renew(id: bigint, client: string | undefined): number {
    this.#keepTime();
    if (client !== undefined) this.lessor.heldBy(id, clientIdentityOf(client));
    return this.lessor.renew(id);
  }

  /** Opens a watch stream. `end` is called if the client should reconnect to another node. */
  watch<Events extends WatchEvents>(
    sender: WatchSender<Events>,
    end: () => void,
    client: ClientView,
  ): WatchStream<Events> {
    const stream = new this.#ports.WatchStream(this.#getWatches(), sender, client);
    if (this.#ports.observing) stream.sent = { count: 0, last: null };
    this.#streams.set(stream, () => {
      this.closeStream(stream);
      end();
    });
    return stream;
  }

  closeStream(stream: WatchStream): void {
    stream.close();
    this.#streams.delete(stream);
  }

  #getWatches(): Watches {
    if (this.#watches !== null) return this.#watches;
    const { kv, node } = this.#served;
    const { turns } = this.#ports;
    const watches = kv.watches((steps) => turns.run(steps, () => false, IGNORE));
    node.follow(() => watches.advance());
    this.#watches = watches;
    return watches;
  }

  /**
   * Joins a lock's wait queue. Returns a function that cancels the wait when the client
   * disconnects.
   */
  lock(
    name: Uint8Array,
    lease: bigint,
    callback: (response: LockResult) => void,
    client?: string,
  ): () => void {
    const waiting: LockWaiter = { isOver: false, wake: IGNORE, callback, client };
    let queueEntry: WrittenQueueEntry | null = null;
    const refused = (response: LockResult): void => {
      if (!waiting.isOver) callback(response);
    };
    const taking: LockWaiter = { isOver: false, wake: IGNORE, callback: refused, client };
    this.#runLockSteps(enqueue(name, lease, new Uint8Array(0)), taking, (taken) => {
      if (waiting.isOver) return this.#leaveQueue(taken, false);
      queueEntry = taken;
      this.#runLockSteps(this.#ports.waitForTurn(name, taken), waiting, (isFirst) => {
        waiting.isOver = true;
        callback(isFirst ? { outcome: "ok", ...taken } : EXPIRED);
      });
    });
    return () => {
      if (waiting.isOver) return;
      waiting.isOver = true;
      waiting.wake();
      if (queueEntry !== null) this.#leaveQueue(queueEntry, true);
    };
  }

  #leaveQueue(queueEntry: WrittenQueueEntry, wasThere: boolean): void {
    const leaving = this.#ports.abandonEntry(queueEntry, wasThere);
    if (leaving !== null) this.#send(leaving, undefined, IGNORE);
  }

  #runLockSteps<Result>(
    steps: QueueProcedure<Result>,
    waiting: LockWaiter,
    done: (result: Result) => void,
  ): void {
    const resume = (response?: KvResponse): void => {
      if (waiting.isOver) return;
      const step = steps.next(response);
      if (step.done === true) done(step.value);
      else if (step.value.kind === "change") this.#waitForChange(step.value, waiting, resume);
      else ask(step.value);
    };
    const ask = (nodeRequest: QueueTxn | RangeRequest): void =>
      this.#send(nodeRequest, waiting.client, (reply) => {
        if (reply.outcome === "ok") return resume(reply.response as KvResponse);
        const { timeline, enter } = this.#ports;
        // Retry failed reads, because they have no side effects and the client may already have
        // waited a long time for the lock.
        if (nodeRequest.kind === "range") {
          return timeline.after(RETRY_US, () => enter(() => waiting.isOver || ask(nodeRequest)));
        }
        waiting.isOver = true;
        waiting.callback(reply);
      });
    resume();
  }

  #send(
    nodeRequest: QueueTxn | RangeRequest,
    client: string | undefined,
    callback: (reply: NodeReply) => void,
  ): void {
    const { ask, requestMs, serviceObserver: watch } = this.#ports;
    if (nodeRequest.kind === "txn") watch?.writes(nodeRequest);
    const command = nodeRequest.kind === "txn" ? encodeCommand(nodeRequest) : null;
    const range = nodeRequest.kind === "range" ? nodeRequest : null;
    const defaults = { serializable: false, requestId: null, timeoutMs: requestMs };
    ask({ command, range, client, ...defaults }, null, callback);
  }

  #waitForChange(
    { watched, fromRevision }: QueueWait,
    waiting: LockWaiter,
    changed: () => void,
  ): void {
    const { timeline, enter } = this.#ports;
    const open: Watch[] = [];
    const end = (): void => {
      for (const watch of open) watch.close();
      changed();
    };
    const wake = (): void => {
      waiting.wake = IGNORE;
      timeline.soon(() => enter(end));
    };
    waiting.wake = wake;
    const add = (): void => waiting.wake();
    const listener = { isFull: false, add, flush: IGNORE, compacted: add, synced: IGNORE };
    for (const request of watched) {
      open.push(this.#getWatches().open({ ...request, startRevision: fromRevision }, listener));
    }
  }
}
