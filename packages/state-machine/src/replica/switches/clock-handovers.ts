/**
 * Limits the handovers of a node whose clock is wrong, so that leadership cannot circle. A transfer may
 * fail, a successor may crash, and it hands back if it lacks memory or reaches other voters with other
 * clocks. Such a voter is tried again only after a delay, which grows with each attempt.
 */
import type { NodeId, Term } from "@raftarium/raft";
import type { CoordinatorPorts, Report } from "../base/ports.ts";
import { CLOCK_TOLERANCE_MS } from "./clock.ts";

const [RETRY_MS_MIN, RETRY_FACTOR, RETRY_MS_MAX] = [1000, 4, 3_600_000];
/** Commands wait for a retry after a delay of at most this long, as in a rolling restart. */
const AWAITED_RETRY_MS_MAX = 4000;
/** A voter that has handed back waits at least this long. An attempt also expires after such a calm. */
const CALM_MS = 60_000;

interface Replica {
  readonly state: { readonly timeMs: number };
  readonly listeners: { add(listener: { onCommand(): void }): void };
}
type Ports = Pick<CoordinatorPorts, "clusterMs" | "wallMs">;

/** Belongs to a node, and outlasts its terms. */
export class ClockHandovers {
  /** True if this node found a better clock when it last led, until a command's time agrees with its own. */
  isClockWrong = false;
  readonly #ports: Ports;
  /** The last transfer to each voter, unless it is known to have succeeded. */
  readonly #attempts = new Map<NodeId, { term: Term; atMs: number; delayMs: number }>();

  constructor({ state, listeners }: Replica, ports: Ports, isLeading: () => boolean) {
    this.#ports = ports;
    listeners.add({
      onCommand: () => {
        if (!this.isClockWrong) return;
        // The stricter limit allows for the time that the command took to arrive.
        this.isClockWrong = Math.abs(state.timeMs - ports.wallMs()) > CLOCK_TOLERANCE_MS / 2;
        if (isLeading()) return;
        for (const [id, { atMs }] of this.#attempts)
          if (ports.clusterMs() >= atMs + CALM_MS) this.#attempts.delete(id);
      },
    });
  }

  /** Returns when a voter may be tried. The leader runs commands beside it only if that is "later". */
  findTurn(
    id: NodeId,
    report: Pick<Report, "ledTerm" | "avoidsLeadership"> | undefined,
  ): "now" | "soon" | "later" {
    const last = this.#attempts.get(id);
    if (last === undefined) return "now";
    if (report?.avoidsLeadership === true) last.delayMs = Math.max(last.delayMs, CALM_MS);
    const overdueMs = this.#ports.clusterMs() - (last.atMs + last.delayMs);
    if ((report?.ledTerm ?? 0) > last.term || overdueMs >= CALM_MS) this.#attempts.delete(id);
    else if (overdueMs < 0) return last.delayMs <= AWAITED_RETRY_MS_MAX ? "soon" : "later";
    return "now";
  }

  recordAttempt(id: NodeId, term: Term): void {
    const lastDelayMs = this.#attempts.get(id)?.delayMs ?? 0;
    const delayMs = Math.min(Math.max(RETRY_FACTOR * lastDelayMs, RETRY_MS_MIN), RETRY_MS_MAX);
    this.#attempts.set(id, { term, atMs: this.#ports.clusterMs(), delayMs });
  }
}
