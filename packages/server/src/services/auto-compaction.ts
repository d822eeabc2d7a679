/**
 * Keeps what is younger than a time out of the machine's own compactions: programs go on from where they were
 * some minutes ago. Every node knows since when it has had which revision, so a new leader does, too.
 */
import type { KvMachine } from "@raftarium/kv";

/** How often it looks, milliseconds of cluster time. */
const LOOK_MS = 1000;
/** Marks for the time that is kept. */
const MARKS = 30;

interface Mark {
  readonly atMs: number;
  readonly revision: number;
}

export class HistoryKeeper {
  readonly #machine: Pick<KvMachine, "keepFrom" | "stats">;
  readonly #keptMs: number;
  readonly #marks: Mark[] = [];
  #lookAtMs = -Infinity;

  constructor(machine: Pick<KvMachine, "keepFrom" | "stats">, keptMs: number) {
    this.#machine = machine;
    this.#keptMs = keptMs;
  }

  /** To be called now and then. `nowMs`: cluster time. */
  look(nowMs: number): void {
    if (this.#keptMs === 0 || nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_MS;
    const marks = this.#marks;
    const { revision } = this.#machine.stats();
    const last = marks.at(-1);
    if (last === undefined || nowMs - last.atMs >= this.#keptMs / MARKS) {
      marks.push({ atMs: nowMs, revision });
    }
    while (marks.length > 1 && nowMs - marks[1]!.atMs >= this.#keptMs) marks.shift();
    const [oldest] = marks;
    const isOldEnough = oldest !== undefined && nowMs - oldest.atMs >= this.#keptMs;
    this.#machine.keepFrom(isOldEnough ? oldest.revision : 0);
  }
}
