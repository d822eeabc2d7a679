/** Tests the checks of a state machine module's exports. */
import { expect, expectTypeOf, test } from "vitest";
import type { StateMachine } from "@raftarium/node";
import { defineStateMachine } from "./define.ts";
import { readStateMachineModule } from "./module.ts";

const NODE = { id: 1, dataDir: "/data" };

test.each<[string, Record<string, unknown>]>([
  ["to export a function by default", {}],
  ['got "a b"', { default() {}, stateMachineName: "a b" }],
  ["to be synchronous", { default: () => ({ async apply() {} }) }],
  ["it lacks query", { default: () => ({ apply() {} }) }],
])("a malformed module is rejected with '%s'", (message, exports) => {
  expect(() => readStateMachineModule(exports, "machine.js").create(NODE)).toThrow(message);
});

const definition = defineStateMachine({ name: "a", initial: () => ({ total: 7 }), apply() {} });
const ROWS = [{ key: "total", value: "7" }];

test("a definition's replica is built by this release, and not by the module's library", () => {
  const exports = { default: { ...definition, create: () => expect.fail("another release") } };
  expect(readStateMachineModule(exports, "machine.js").create(NODE).rows(1)).toMatchObject(ROWS);
});

test("a wrapper can still call a definition's create, which its type omits", () => {
  expectTypeOf(definition).not.toHaveProperty("create");
  const wrapped = definition as unknown as { create(): StateMachine };
  const exports = { default: () => wrapped.create() };
  expect(readStateMachineModule(exports, "machine.js").create(NODE).rows(1)).toMatchObject(ROWS);
});
