/** Single-steps a frozen node: one message, timer or time interval at a time. */
import { isDeepStrictEqual } from "node:util";
import type { NodeApi } from "@raftarium/node";
import { DELAYED_EVENTS_MAX, createHeldReport, type MessageId } from "@raftarium/observer";
import type { LinkGate, StepAction } from "@raftarium/transport";
import type { TickSource } from "@raftarium/services";

export interface NodeStepperOptions {
  readonly node: Pick<NodeApi<never>, "tick" | "campaign" | "waitsFor" | "basicStatus" | "observe">;
  readonly ticks: Pick<TickSource, "pass" | "usUntil">;
  readonly gate: Pick<LinkGate, "step" | "pass" | "deliverRelayed" | "delayedEvents">;
  /**
   * True if lease reads are enabled. A follower's clock must then not run ahead of the leader's.
   */
  readonly leaseReads: boolean;
  readonly isFrozen: () => boolean;
  /** Returns true while a slow disk holds back a write, which then needs a step of its own. */
  readonly isDiskDelayed: () => boolean;
}

/** The longest time that a step waits for its disk writes, in case the host's disk hangs. */
const SETTLE_MS_MAX = 1000;

export class NodeStepper {
  readonly #options: NodeStepperOptions;
  #reported = createHeldReport(null);

  constructor(options: NodeStepperOptions) {
    this.#options = options;
  }

  /** Applies an action to a held message. Returns false if the link gate holds no such message. */
  message(id: MessageId, action: StepAction): boolean {
    return this.#options.gate.step(id, action);
  }

  /**
   * Fires the election timeout, or a leader's next heartbeat. Returns false if the node has no
   * timer.
   */
  fireTimer(): boolean {
    const { node, ticks, leaseReads } = this.#options;
    const { timerTicks } = node.waitsFor();
    if (timerTicks === null) return false;
    if (leaseReads && node.basicStatus().role !== "leader") node.campaign();
    else {
      for (let tick = 1; tick < timerTicks; tick += 1) node.tick();
      // The clock completes its current tick, or the next timer would be one tick short.
      ticks.pass(ticks.usUntil(1));
    }
    return true;
  }

  deliverRelayed(): void {
    this.#options.gate.deliverRelayed();
  }

  pass(us: number): void {
    this.#options.ticks.pass(us);
    this.#options.gate.pass(us);
  }

  /** Resolves once the last step has taken effect and the node's timer has been reported. */
  async settled(): Promise<void> {
    const { node, isDiskDelayed } = this.#options;
    const untilMs = performance.now() + SETTLE_MS_MAX;
    do {
      // Yield to the event loop, so that the core learns of completed writes and messages are sent.
      await new Promise<void>((resolve) => setTimeout(resolve, 1));
    } while (node.waitsFor().writes && !isDiskDelayed() && performance.now() < untilMs);
    this.reportTimer();
  }

  /**
   * Reports the time left on a frozen node's timer and on its delayed events.
   *
   * @param force reports it even if it has not changed
   */
  reportTimer(force = false): void {
    const { node, ticks, gate, isFrozen } = this.#options;
    if (!isFrozen()) return;
    const { timerTicks } = node.waitsFor();
    const leftUs = timerTicks === null ? null : ticks.usUntil(timerTicks);
    const report = createHeldReport(leftUs, gate.delayedEvents(DELAYED_EVENTS_MAX));
    if (!force && isDeepStrictEqual(report, this.#reported)) return;
    this.#reported = report;
    node.observe(report);
  }
}
