/** Tests the checks of a state machine module's exports. */
import { expect, test } from "vitest";
import { readStateMachineModule } from "./module.ts";

test.each<[string, Record<string, unknown>]>([
  ["to export a function by default", {}],
  ['got "a b"', { default() {}, stateMachineName: "a b" }],
  ["to be synchronous", { default: () => ({ async apply() {} }) }],
  ["it lacks query", { default: () => ({ apply() {} }) }],
])("a malformed module is rejected with '%s'", (message, exports) => {
  expect(() => readStateMachineModule(exports, "machine.js").create()).toThrow(message);
});
