/** Interprets the exports of a module that provides a custom state machine. */
import type { StateMachine } from "../ports.ts";
import {
  isStateMachineDefinition,
  isStateMachineName,
  type StateMachineDefinition,
} from "./define.ts";

const METHODS = ["apply", "query", "snapshot", "restore", "describe", "rows"] as const;

export interface StateMachineModule {
  /** The state machine's name, or undefined if the module declares none. */
  readonly name: string | undefined;
  /** The result of `defineStateMachine`, or null for a byte-level state machine. */
  readonly definition: StateMachineDefinition | null;
  /**
   * Creates a replica in the initial state.
   *
   * @throws Error if the module's function throws, or if its result lacks a method
   */
  readonly create: () => StateMachine;
}

/**
 * Accepts a module whose default export is the result of `defineStateMachine`, or a function that
 * returns a new `StateMachine`.
 *
 * @param file the module's path, for error messages
 * @throws Error if the module does not have the required shape
 */
export function readStateMachineModule(
  exports: Readonly<Record<string, unknown>>,
  file: string,
): StateMachineModule {
  const { default: exported, stateMachineName: name } = exports;
  if (isStateMachineDefinition(exported)) {
    return { name: exported.name, definition: exported, create: () => exported.create() };
  }
  if (typeof exported !== "function") {
    throw new Error(
      `expected ${file} to export a function by default, got ${typeof exported}; ` +
        "export the result of defineStateMachine, or a function that returns a StateMachine",
    );
  }
  if (name !== undefined && !isStateMachineName(name)) {
    throw new Error(
      `expected stateMachineName in ${file} to be a string of 1 to 64 letters, ` +
        `digits or _ . / @ -, got ${typeof name === "string" ? JSON.stringify(name) : typeof name}`,
    );
  }
  const create = (): StateMachine => {
    const machine = (exported as () => Partial<StateMachine> | undefined)();
    const missing = METHODS.filter((method) => typeof machine?.[method] !== "function");
    if (missing.length === 0) return machine as StateMachine;
    throw new Error(
      `expected ${file} to create an object with the methods ${METHODS.join(", ")}; ` +
        `it lacks ${missing.join(", ")}`,
    );
  };
  return { name, definition: null, create };
}
