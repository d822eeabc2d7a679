/** The instances of the program under test, which start and stop together. */
import type { ProgramController } from "../scenarios/scenario.ts";
import { trySendSignal } from "@raftarium/system/process-tree";
import type { ProgramProcess } from "./program.ts";

export class ProgramInstances implements ProgramController {
  readonly #all: readonly ProgramProcess[];

  constructor(all: readonly ProgramProcess[]) {
    this.#all = all;
  }

  exit(): string | null {
    return this.#all.map((each) => each.exit()).find((exit) => exit !== null) ?? null;
  }

  rootPids(): readonly number[] {
    return this.#all.map((each) => each.pid()).filter((pid) => pid !== 0);
  }

  pids(): readonly number[] {
    return this.#all.flatMap((each) => each.pids());
  }

  isRunning(pid: number): boolean {
    return trySendSignal(pid, 0);
  }

  async restart(): Promise<void> {
    await this.stop();
    await Promise.all(this.#all.map((each) => each.restart()));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#all.map((each) => each.stop()));
  }

  markSteady(): void {
    for (const each of this.#all) each.markSteady();
  }

  pause(pids?: readonly number[]): void {
    if (pids === undefined) for (const each of this.#all) each.pause();
    else for (const pid of pids) trySendSignal(pid, "SIGSTOP");
  }

  resume(): void {
    for (const each of this.#all) each.resume();
  }

  cpuMs(): number | null {
    const times = this.#all.map((each) => each.cpuMs());
    return times.reduce((sum, ms) => (sum === null || ms === null ? null : sum + ms), 0);
  }
}
