/**
 * Limits the handovers of a node whose clock is wrong, so that leadership cannot circle. A transfer may
 * fail, and a successor hands back if it lacks memory or reaches other voters with other clocks. Such a
 * voter is tried again only after a delay, or after another leader has run a command.
 */
import type { NodeId, Term } from "@raftarium/raft";
import type { CoordinatorPorts } from "../base/ports.ts";
import { CLOCK_TOLERANCE_MS } from "./clock.ts";

/** The delay before a voter is tried again doubles between these bounds. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [60_000, 3_600_000];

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
        if (!isLeading()) this.#attempts.clear();
      },
    });
  }

  /** @param ledTerm the voter's `Report.ledTerm`, which tells whether the last transfer has succeeded */
  mayTry(id: NodeId, ledTerm: Term): boolean {
    if (ledTerm > (this.#attempts.get(id)?.term ?? Infinity)) this.#attempts.delete(id);
    const last = this.#attempts.get(id);
    return last === undefined || this.#ports.clusterMs() >= last.atMs + last.delayMs;
  }

  recordAttempt(id: NodeId, term: Term): void {
    const last = this.#attempts.get(id);
    const delayMs = last === undefined ? RETRY_MS_MIN : Math.min(2 * last.delayMs, RETRY_MS_MAX);
    this.#attempts.set(id, { term, atMs: this.#ports.clusterMs(), delayMs });
  }
}
