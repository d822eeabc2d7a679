/**
 * Connects a command's run on a leader's tip with the moments at which replicas apply its effects. A
 * discarded tip's successor reuses its command numbers, so the effects carry an id through the log.
 */
import type { VersionedMachine } from "@raftarium/state-machine/replica";

export type Effects = Parameters<VersionedMachine["applyEffects"]>[0];

export class Executions<Execution> {
  readonly #all: Execution[] = [];

  /** Returns the text that the log holds in place of `effects`. */
  tag(effects: string, execution: Execution): string {
    return `[${this.#all.push(execution) - 1},${effects}]`;
  }

  read(tagged: Effects): { readonly execution: Execution; readonly effects: Effects } {
    const [id, effects] = tagged as unknown as [number, Effects];
    return { execution: this.#all[id]!, effects };
  }
}
