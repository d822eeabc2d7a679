/** Wakes a leader when the next timer is due. */
import type { CoordinatorPorts } from "../base/ports.ts";

/** The host's timers cannot wait for weeks. */
const ALARM_MS_MAX = 60_000;

export class Alarm {
  /** The due time for which the alarm is set, or Infinity. */
  dueMs = Infinity;
  readonly #ports: Pick<CoordinatorPorts, "after">;
  readonly #wake: () => void;
  #cancel: (() => void) | null = null;

  constructor(ports: Pick<CoordinatorPorts, "after">, wake: () => void) {
    this.#ports = ports;
    this.#wake = wake;
  }

  /** Sets the alarm, unless it is set for that time or an earlier one. */
  set(dueMs: number, nowMs: number): void {
    if (dueMs >= this.dueMs) return;
    this.cancel();
    this.dueMs = dueMs;
    this.#cancel = this.#ports.after(Math.min(Math.ceil(dueMs - nowMs), ALARM_MS_MAX), () => {
      [this.dueMs, this.#cancel] = [Infinity, null];
      this.#wake();
    });
  }

  cancel(): void {
    this.#cancel?.();
    [this.dueMs, this.#cancel] = [Infinity, null];
  }
}
