/** The `stateMachine` option of `simulate`, which accepts the methods of every release. */
import type { Omittable } from "@raftarium/node";
import type { SimulatedStateMachine } from "./machine.ts";

interface VaryingMethods extends Pick<SimulatedStateMachine, "rejectionOf" | "versionsOf"> {
  /** @deprecated Implement `rejectionOf`. */
  isRejection(result: Uint8Array): boolean;
}

export interface StateMachineOption
  extends
    Omit<SimulatedStateMachine, keyof VaryingMethods | "upgradeFrom" | "generateCommandFromState">,
    Omittable<VaryingMethods> {
  /** An earlier release of the state machine, from which every run performs a rolling upgrade. */
  readonly upgradeFrom?: StateMachineOption;
}

/** Supplies the methods that the option omits. */
export function completeMachine(option: StateMachineOption): SimulatedStateMachine {
  const given: Partial<VaryingMethods> = option;
  return {
    create: () => option.create(),
    generateCommand: (rng) => option.generateCommand(rng),
    generateQuery: (rng) => option.generateQuery(rng),
    checkInvariant: (machine, onUnchecked) => option.checkInvariant(machine, onUnchecked),
    formatResult: (result) => option.formatResult(result),
    runOn: (host, run) => option.runOn(host, run),
    versionsOf: (machine) => given.versionsOf?.(machine) ?? null,
    rejectionOf(result) {
      if (given.rejectionOf !== undefined) return given.rejectionOf(result);
      if (given.isRejection?.(result) !== true) return null;
      return { text: option.formatResult(result), isBug: false };
    },
    ...(option.upgradeFrom !== undefined && { upgradeFrom: completeMachine(option.upgradeFrom) }),
  };
}
