/**
 * Connects a command's run on a leader's tip with the moments at which replicas apply its effects. A
 * discarded tip's successor reuses its command numbers, so the effects carry an id through the log.
 */
import type { VersionedMachine } from "@raftarium/state-machine/replica";

export type Effects = Parameters<VersionedMachine["applyEffects"]>[0];

const LIST_COUNT = 4;

export class Executions<Execution> {
  readonly #all: Execution[] = [];

  /** Appends the id behind the four lists of `effects`, so that observers can still describe them. */
  tag(effects: string, execution: Execution): string {
    const { length } = JSON.parse(effects) as Effects;
    const lists = `${effects.slice(0, -1)}${length > 0 ? "," : ""}${"[],".repeat(LIST_COUNT - length)}`;
    return `${lists}${this.#all.push(execution) - 1}]`;
  }

  read(tagged: Effects): { readonly execution: Execution; readonly effects: Effects } {
    const id = (tagged as readonly unknown[])[LIST_COUNT] as number;
    return { execution: this.#all[id]!, effects: tagged };
  }
}
