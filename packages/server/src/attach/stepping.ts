/** One thing at a time, while this node's time is frozen. */
import type { NodeApi } from "@raftarium/node";
import type { MessageId, ObservationBody } from "@raftarium/observer";
import type { LinkGate, StepAction } from "@raftarium/transport";
import type { TickSource } from "../runtime/tick-source.ts";

export interface SteppingOptions {
  readonly node: Pick<NodeApi<never>, "tick" | "campaign" | "waitsFor" | "basicStatus" | "observe">;
  readonly ticks: Pick<TickSource, "pass" | "usUntil">;
  readonly gate: Pick<LinkGate, "step" | "pass">;
  /** With lease reads nobody's time may run ahead of the leader's. */
  readonly leaseReads: boolean;
  readonly isFrozen: () => boolean;
}

/** What follows from a step is done when the disk is; a broken or very slow one is not waited for. */
const SETTLE_MS_MAX = 1000;

export class Stepping {
  readonly #options: SteppingOptions;
  #reportedUs: number | null = null;

  constructor(options: SteppingOptions) {
    this.#options = options;
  }

  /** False: no such message waits here. */
  message(id: MessageId, action: StepAction): boolean {
    return this.#options.gate.step(id, action);
  }

  /** The election timeout, or a leader's next heartbeat. False: this node has no timer. */
  fireTimer(): boolean {
    const { node, leaseReads } = this.#options;
    const { timerTicks } = node.waitsFor();
    if (timerTicks === null) return false;
    if (leaseReads && node.basicStatus().role !== "leader") node.campaign();
    else for (let tick = 0; tick < timerTicks; tick += 1) node.tick();
    return true;
  }

  pass(us: number): void {
    this.#options.ticks.pass(us);
    this.#options.gate.pass(us);
  }

  /** Resolves once what this node was given has had its effect and its timer is reported. */
  async settled(): Promise<void> {
    const { node } = this.#options;
    const untilMs = performance.now() + SETTLE_MS_MAX;
    do {
      // A turn, in which the core hears what is durable, and messages leave.
      await new Promise<void>((resolve) => setTimeout(resolve, 1));
    } while (node.waitsFor().writes && performance.now() < untilMs);
    this.reportTimer();
  }

  /** @param again even if nothing has changed. */
  reportTimer(again = false): void {
    const { node, ticks, isFrozen } = this.#options;
    if (!isFrozen()) return;
    const { timerTicks } = node.waitsFor();
    const leftUs = timerTicks === null ? null : ticks.usUntil(timerTicks);
    if (leftUs === this.#reportedUs && !again) return;
    this.#reportedUs = leftUs;
    const body: ObservationBody = { kind: "timer-held", leftUs };
    node.observe(body);
  }
}
