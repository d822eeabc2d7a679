/** What a run remembers while it goes on, by one clock. */
import type { FaultBand } from "@raftarium/linearizability";
import { Availability } from "./availability.ts";

const BEAT_MS = 20;

export class Record {
  availability = new Availability();
  /** In the order in which they began; `to` is null while it goes on. */
  readonly faults: { readonly label: string; readonly from: number; to: number | null }[] = [];
  /** Why nodes ended that nobody had ended: the first words of each kind, and how often. */
  readonly endings = new Map<string, { readonly why: string; count: number }>();
  /** For how long this process itself stood still: a busy machine makes everybody wait. */
  longestStallMs = 0;
  #startNs = process.hrtime.bigint();
  readonly #beat: NodeJS.Timeout;

  constructor() {
    let lastMs = performance.now();
    this.#beat = setInterval(() => {
      const nowMs = performance.now();
      this.longestStallMs = Math.max(this.longestStallMs, nowMs - lastMs - BEAT_MS);
      lastMs = nowMs;
    }, BEAT_MS);
  }

  /** Time is counted from now on; what was before is forgotten. */
  begin(): void {
    this.#startNs = process.hrtime.bigint();
    this.availability = new Availability();
    this.longestStallMs = 0;
  }

  readonly nowNs = (): number => Number(process.hrtime.bigint() - this.#startNs);
  readonly nowMs = (): number => this.nowNs() / 1e6;

  /** Something is wrong from now on, until what is handed back is called. */
  fault(label: string): () => void {
    const band: FaultBand & { to: number | null } = { label, from: this.nowNs(), to: null };
    this.faults.push(band);
    return () => void (band.to = this.nowNs());
  }

  /** Returns whether it is the first of its kind: words that differ in numbers only are one. */
  endedByItself(why: string): boolean {
    const kind = why.replaceAll(/\d+/g, "N");
    const known = this.endings.get(kind);
    if (known === undefined) this.endings.set(kind, { why, count: 1 });
    else known.count += 1;
    return known === undefined;
  }

  stop(): void {
    clearInterval(this.#beat);
  }
}
