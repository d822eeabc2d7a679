/** Records the faults, unexpected exits and availability of a chaos run against one clock. */
import type { FaultBand } from "@raftarium/linearizability";
import { Availability } from "./availability.ts";

const STALL_PROBE_MS = 20;

export class RunLog {
  availability = new Availability();
  /** The faults in the order in which they began. `to` is null while a fault is active. */
  readonly faults: { readonly label: string; readonly from: number; to: number | null }[] = [];
  /**
   * The unexpected exits, grouped by reason, with the first message and the count of each group.
   */
  readonly unexpectedExits = new Map<string, { readonly reason: string; count: number }>();
  /** The longest event loop stall of this process, which shows how overloaded the host was. */
  longestStallMs = 0;
  #startNs = process.hrtime.bigint();
  readonly #stallProbe: NodeJS.Timeout;

  constructor() {
    let lastMs = performance.now();
    this.#stallProbe = setInterval(() => {
      const nowMs = performance.now();
      this.longestStallMs = Math.max(this.longestStallMs, nowMs - lastMs - STALL_PROBE_MS);
      lastMs = nowMs;
    }, STALL_PROBE_MS);
  }

  /** Restarts the clock and resets the availability and stall statistics. */
  begin(): void {
    this.#startNs = process.hrtime.bigint();
    this.availability = new Availability();
    this.longestStallMs = 0;
  }

  readonly nowNs = (): number => Number(process.hrtime.bigint() - this.#startNs);
  readonly nowMs = (): number => this.nowNs() / 1e6;

  /** Records the start of a fault and returns a function that records its end. */
  recordFault(label: string): () => void {
    const band: FaultBand & { to: number | null } = { label, from: this.nowNs(), to: null };
    this.faults.push(band);
    return () => void (band.to = this.nowNs());
  }

  /**
   * Records a node's unexpected exit. Returns true if no earlier exit had the same reason, ignoring
   * any numbers in the reason.
   */
  recordUnexpectedExit(reason: string): boolean {
    const kind = reason.replaceAll(/\d+/g, "N");
    const known = this.unexpectedExits.get(kind);
    if (known === undefined) this.unexpectedExits.set(kind, { reason, count: 1 });
    else known.count += 1;
    return known === undefined;
  }

  stop(): void {
    clearInterval(this.#stallProbe);
  }
}
