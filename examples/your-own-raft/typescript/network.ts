/**
 * A simulated network that drops, delays and reorders messages. Its virtual clock jumps to the next
 * timer.
 */
import { Raft, type Bug, type Disk, type Network } from "./raft.ts";

interface Timer {
  readonly dueMs: number;
  readonly run: () => void;
}

export class LossyNetwork implements Network {
  nowMs = 0;
  readonly bug: Bug | null;
  readonly disks: readonly Disk[];
  readonly nodes: Raft[] = [];
  readonly #cut = new Set<number>();
  readonly #timers: Timer[] = [];
  #seed: number;

  constructor(count: number, seed: number, bug: Bug | null) {
    this.#seed = seed;
    this.bug = bug;
    this.disks = Array.from({ length: count }, () => ({ term: 0, votedFor: null, log: [] }));
    for (const me of this.disks.keys()) this.start(me);
  }

  /**
   * Returns a pseudorandom number in [0, 1). The sequence depends only on the seed (mulberry32).
   */
  random(): number {
    this.#seed = (this.#seed + 0x6d2b79f5) | 0;
    let bits = Math.imul(this.#seed ^ (this.#seed >>> 15), 1 | this.#seed);
    bits ^= bits + Math.imul(bits ^ (bits >>> 7), 61 | bits);
    return ((bits ^ (bits >>> 14)) >>> 0) / 2 ** 32;
  }

  after(ms: number, run: () => void): void {
    const dueMs = this.nowMs + ms;
    const later = this.#timers.findIndex((timer) => timer.dueMs > dueMs);
    this.#timers.splice(later === -1 ? this.#timers.length : later, 0, { dueMs, run });
  }

  advance(ms: number): void {
    const endMs = this.nowMs + ms;
    for (
      let [next] = this.#timers;
      next !== undefined && next.dueMs <= endMs;
      [next] = this.#timers
    ) {
      this.#timers.shift();
      this.nowMs = next.dueMs;
      next.run();
    }
    this.nowMs = endMs;
  }

  start(me: number): void {
    const disk = this.disks[me];
    if (disk !== undefined) this.nodes[me] = new Raft(me, this, disk);
  }

  cut(node: number): void {
    this.#cut.add(node);
  }

  crash(node: number): void {
    this.nodes[node]?.kill();
  }

  /** Restarts a crashed node, or reconnects a partitioned one. */
  heal(node: number): void {
    this.#cut.delete(node);
    if (this.nodes[node]?.role === "dead") this.start(node);
  }

  #deliver(source: number, target: number, arrive: (node: Raft) => void): void {
    const delayMs = this.random() < 0.05 ? this.random() * 300 : 1 + this.random() * 9;
    this.after(delayMs, () => {
      const isLost = this.#cut.has(source) || this.#cut.has(target) || this.random() < 0.1;
      const node = this.nodes[target];
      if (!isLost && node !== undefined && node.role !== "dead") arrive(node);
    });
  }

  call<Reply>(
    source: number,
    target: number,
    handle: (node: Raft) => Reply,
    onReply: (reply: Reply) => void,
  ): void {
    const caller = this.nodes[source];
    this.#deliver(source, target, (node) => {
      const reply = handle(node);
      // Drop the reply if the caller has restarted since it sent the request.
      this.#deliver(target, source, (now) => {
        if (now === caller) onReply(reply);
      });
    });
  }
}
