import nodeCrypto from "node:crypto";
import { readFileSync } from "node:fs";
import type { StateMachine } from "@raftarium/node";
import { afterEach, expect, test, vi } from "vitest";
import { CHECKED_COMMANDS, warnOfNondeterminism } from "./nondeterminism.ts";

/** The check reads the source, so this text must not be on the line of a call. */
const NEW_DATE = "new Date()";
const SAVED_DATE = Date;
const LINES = readFileSync(import.meta.filename, "utf8").split("\n");

// This file also runs on Node.js 22, which has no `using`.
afterEach(() => void vi.restoreAllMocks().unstubAllGlobals());

/** Applies commands, and returns their results and the warnings. */
function run(apply: () => unknown, count = 2) {
  const warn = vi.spyOn(process, "emitWarning").mockClear().mockReturnValue();
  const machine = { apply } as unknown as StateMachine;
  warnOfNondeterminism(machine);
  const results = Array.from({ length: count }, () => machine.apply(Uint8Array.of(), 1));
  return { results, warnings: warn.mock.calls.map(([text]) => String(text)) };
}

test.each([
  ["Date.now()", "context.timeMs", () => Date.now()],
  [NEW_DATE, "new Date(context.timeMs)", () => new Date().toISOString()],
  [NEW_DATE, "new Date(context.timeMs)", () => [new Date(1), new Date()]],
  ["Math.random()", "context.random", () => Array.from({ length: 2 }, Math.random)],
  ["randomUUID()", "context.random", () => nodeCrypto.randomUUID()],
  ["randomUUID()", "context.random", () => crypto.randomUUID()],
])("%s is reported once, with its line and %s", (call, replacement, apply) => {
  const line = LINES.findIndex((text) => text.includes(String(apply))) + 1;
  const { warnings } = run(apply);
  expect(warnings).toEqual([
    expect.stringContaining(`${call} at ${import.meta.filename}:${line},`),
  ]);
  expect(warnings[0]).toContain(`use ${replacement}`);
});

test("each method of Temporal.Now is reported, and then restored", () => {
  // Before Node.js 26, a program may install a polyfill.
  if (!("Temporal" in globalThis)) vi.stubGlobal("Temporal", { Now: { instant: () => 0 } });
  const { Now } = Reflect.get(globalThis, "Temporal") as { Now: Record<string, () => unknown> };
  const before = Object.getOwnPropertyDescriptors(Now);
  for (const name of Object.keys(before)) {
    expect(run(() => Now[name]!()).warnings).toEqual([
      expect.stringContaining(`Temporal.Now.${name}() at ${import.meta.filename}:`),
    ]);
  }
  expect(Object.getOwnPropertyDescriptors(Now)).toEqual(before);
});

test("deterministic uses of Date get no warning, and see the real class", () => {
  const apply = () => {
    const date = new Date(Date.UTC(2030));
    return date instanceof Date && Date === date.constructor && date.constructor === SAVED_DATE;
  };
  expect(run(apply)).toEqual({ results: [true, true], warnings: [] });
});

test("apply gets the real values", () => {
  vi.spyOn(Math, "random").mockReturnValue(0.25);
  expect(run(() => Math.random()).results).toEqual([0.25, 0.25]);
});

const globals = () => [
  Object.getOwnPropertyDescriptor(globalThis, "Date"),
  Object.getOwnPropertyDescriptor(Math, "random"),
  Object.getOwnPropertyNames(crypto),
  nodeCrypto.randomUUID,
];

test("the globals are restored after a command that throws, and untouched after the first commands", () => {
  const before = globals();
  expect(() => run(() => JSON.parse(""))).toThrow(SyntaxError);
  expect(globals()).toEqual(before);
  const { results } = run(globals, CHECKED_COMMANDS + 1);
  expect(results.at(-2)).not.toEqual(before);
  expect(results.at(-1)).toEqual(before);
});
