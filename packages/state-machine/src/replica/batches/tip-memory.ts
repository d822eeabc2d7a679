/**
 * Keeps a leader's copy of the state within the memory of its process. The host program shares that
 * memory, so the size of the state cannot tell whether the copy fits. The leader therefore tries, gives
 * up shortly before a limit, and tries again later, or once it has clearly more room.
 */
import { formatSize } from "@raftarium/bytes";
import type { CoordinatorPorts, MemoryUse } from "../base/ports.ts";

const MIB = 1024 * 1024;
/** A copy may fill this share of a limit. V8 aborts a process whose collections free too little. */
const USABLE_SHARE = 0.9;
/** Garbage may fill this further share before it is collected. A smaller gain of room counts as none. */
const MARGIN_SHARE = 0.05;
/** The most memory that two copies take, as a multiple of one, while a large Map of the second grows. */
const PEAK_FACTOR = 2.5;
/** The interval between collections while a leader lacks room. */
const MEASUREMENT_INTERVAL_MS = 10_000;
/** A copy may have failed only because of a passing peak. This delay of the next one doubles each time. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [60_000, 3_600_000];

export interface Shortage {
  /** A copy is worth trying only with more room than this. */
  readonly roomBytesMin: number;
  /** Says how much memory is needed. */
  readonly explanation: string;
}

type Ports = Pick<CoordinatorPorts, "memory" | "clusterMs" | "defer" | "log">;

/** Belongs to a node, and outlasts its terms. */
export class TipMemory {
  /** True from a copy that did not fit until the next attempt. */
  lacksRoom = false;
  /** Null unless the node lacks room, and has measured how much. */
  shortage: Shortage | null = null;
  readonly #ports: Ports;
  /** The kind of memory that the last failed copy has exhausted. */
  #exhausted: MemoryUse["kind"] = "heap";
  #measured = { roomBytes: 0, atMs: -Infinity };
  #isMeasuring = false;
  #retry = { atMs: 0, nextDelayMs: RETRY_MS_MIN };

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /**
   * Calls `proceed` in a later turn if the next step of a copy fits. Otherwise it calls `abandon`, which
   * must release the copy.
   *
   * @param bytes the size of a large allocation in that step, or 0
   */
  reserve(bytes: number, proceed: () => void, abandon: () => void): void {
    const { memory, defer } = this.#ports;
    const findExceeded = (share: number): MemoryUse | undefined =>
      memory?.measure().find(({ usedBytes, limitBytes }) => usedBytes + bytes > share * limitBytes);
    if (findExceeded(USABLE_SHARE + MARGIN_SHARE) === undefined) return defer(proceed);
    memory!.collect(() => {
      const exceeded = findExceeded(USABLE_SHARE);
      if (exceeded === undefined) return proceed();
      [this.lacksRoom, this.shortage, this.#exhausted] = [true, null, exceeded.kind];
      this.#measured.atMs = -Infinity;
      abandon();
    });
  }

  /** Returns the room for a copy after a recent collection, or 0 until one has ended. */
  measureRoom(): number {
    const { memory, clusterMs } = this.#ports;
    if (memory === undefined) return Infinity;
    const ageMs = clusterMs() - this.#measured.atMs;
    if (ageMs >= MEASUREMENT_INTERVAL_MS && !this.#isMeasuring) {
      this.#isMeasuring = true;
      memory.collect(() => this.#record(memory.measure()));
    }
    return ageMs < 2 * MEASUREMENT_INTERVAL_MS ? this.#measured.roomBytes : 0;
  }

  #record(uses: readonly MemoryUse[]): void {
    const rooms = uses.map(({ usedBytes, limitBytes }) => USABLE_SHARE * limitBytes - usedBytes);
    const roomBytes = Math.max(1, Math.min(...rooms));
    const nowMs = this.#ports.clusterMs();
    this.#measured = { roomBytes, atMs: nowMs };
    this.#isMeasuring = false;
    if (!this.lacksRoom) return;
    if (this.shortage === null) {
      const use = uses.find(({ kind }) => kind === this.#exhausted)!;
      const explanation = explainShortage(use);
      this.shortage = { roomBytesMin: roomBytes + MARGIN_SHARE * use.limitBytes, explanation };
      const delayMs = this.#retry.nextDelayMs;
      this.#retry = { atMs: nowMs + delayMs, nextDelayMs: Math.min(2 * delayMs, RETRY_MS_MAX) };
      const message = `this node cannot run commands and timers as the leader: ${explanation}`;
      this.#ports.log("error", message, { warning: "RAFTARIUM_LOW_MEMORY" });
    } else if (roomBytes > this.shortage.roomBytesMin || nowMs >= this.#retry.atMs)
      [this.lacksRoom, this.shortage] = [false, null];
  }
}

/** @param use the memory with one copy of the state, which is an upper bound for the size of the second */
function explainShortage(use: MemoryUse): string {
  const neededMib = Math.ceil((PEAK_FACTOR * use.usedBytes) / USABLE_SHARE / MIB);
  const flag = use.formatFlag(neededMib);
  return (
    `expected ${use.kind === "heap" ? "a heap" : "a memory limit"} of ${neededMib} MiB for the leader's two ` +
    `copies of the state, found ${formatSize(use.limitBytes)}; ` +
    (flag === null ? "give the voters' processes more memory" : `restart the voters with ${flag}`)
  );
}
