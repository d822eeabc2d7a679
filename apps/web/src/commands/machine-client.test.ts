/** Tests the validation of input for a custom state machine, and the formatting of its results. */
import { expect, test } from "vitest";
import { formatMachineResult, formatRejection, validateMachineInput } from "./machine-client.ts";

test.each([
  ["command", '{"add": 2}', true, null],
  [
    "command",
    "{add: 2}",
    true,
    "The command is not valid JSON: line 1: expected JSON, got add: 2}",
  ],
  [
    "query",
    '{"add":2',
    true,
    "The query is not valid JSON: line 1: unexpected end of JSON: is the query complete?",
  ],
  ["command", "add apples 2", false, null],
  ["command", "", true, "Enter a command to propose."],
  ["query", "", true, null],
] as const)("the %s '%s' (JSON: %s) is validated as: %s", (kind, text, usesJson, problem) => {
  expect(validateMachineInput(kind, text, { usesJson })).toBe(problem);
});

test.each([
  ['{"total":2}', true, '{"total":2}'],
  ["", true, "undefined"],
  ['{"$error":', false, '{"$error":'],
])("the result %j (JSON: %s) is shown as %s", (text, usesJson, shown) => {
  expect(formatMachineResult(new TextEncoder().encode(text), { usesJson })).toBe(shown);
});

test.each([
  ['{"$error":{"name":"Error","message":"no"}}', "the state machine rejected it: Error: no"],
  ['{"$error":null,"b":2}', null],
  ['{"total":2}', null],
])("the result %s has the rejection %s", (text, reason) => {
  expect(formatRejection(new TextEncoder().encode(text))).toBe(reason);
});
