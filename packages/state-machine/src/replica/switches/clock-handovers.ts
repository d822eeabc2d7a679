/**
 * Limits the handovers of a node whose clock is wrong, so that leadership cannot circle. A transfer may
 * fail, and a successor that lacks memory hands back. Each voter is therefore tried once, and again only
 * after a delay, or after another leader has run a command.
 */
import type { NodeId } from "@raftarium/raft";
import type { CoordinatorPorts } from "../base/ports.ts";
import { CLOCK_TOLERANCE_MS } from "./clock.ts";

/** The delay before the voters are tried again doubles between these bounds. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [60_000, 3_600_000];

interface Replica {
  readonly state: { readonly timeMs: number };
  readonly listeners: { add(listener: { onCommand(): void }): void };
}
type Ports = Pick<CoordinatorPorts, "clusterMs" | "wallMs">;

/** Belongs to a node, and outlasts its terms. */
export class ClockHandovers {
  /** True from a majority's contradiction until the time of a command agrees with this node's clock. */
  isClockWrong = false;
  readonly #ports: Ports;
  readonly #triedIds = new Set<NodeId>();
  #retry = { atMs: -Infinity, nextDelayMs: RETRY_MS_MIN };

  constructor({ state, listeners }: Replica, ports: Ports, isLeading: () => boolean) {
    this.#ports = ports;
    listeners.add({
      onCommand: () => {
        if (!this.isClockWrong) return;
        // The stricter limit allows for the time that the command took to arrive.
        this.isClockWrong = Math.abs(state.timeMs - ports.wallMs()) > CLOCK_TOLERANCE_MS / 2;
        if (!isLeading()) this.#retry = { atMs: -Infinity, nextDelayMs: RETRY_MS_MIN };
      },
    });
  }

  /**
   * Starts a transfer to the first successor that may be tried. Returns false if there is none.
   *
   * @param transfer returns false if the core refuses the successor
   */
  start(successors: readonly NodeId[], transfer: (id: NodeId) => boolean): boolean {
    this.isClockWrong = true;
    const nowMs = this.#ports.clusterMs();
    if (nowMs >= this.#retry.atMs) this.#triedIds.clear();
    const successor = successors.find((id) => !this.#triedIds.has(id) && transfer(id));
    if (successor === undefined) return false;
    if (this.#triedIds.size === 0) {
      const delayMs = this.#retry.nextDelayMs;
      this.#retry = { atMs: nowMs + delayMs, nextDelayMs: Math.min(2 * delayMs, RETRY_MS_MAX) };
    }
    this.#triedIds.add(successor);
    return true;
  }
}
