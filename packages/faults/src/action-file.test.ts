/** Tests writing and parsing of action files. */
import { expect, test } from "vitest";
import type { TimedAction } from "./action.ts";
import { actionFileText, readActionFile } from "./action-file.ts";

test("an action file parses to the list of actions that was written", () => {
  const actions: readonly TimedAction[] = [
    { atUs: 0, action: { kind: "crash", nodeId: 1 } },
    { atUs: 5, action: { kind: "step", step: { what: "next" } } },
  ];
  expect(readActionFile(actionFileText(actions))).toEqual(actions);
  expect(readActionFile(actionFileText([]))).toEqual([]);
});

test.each([
  ["{", "cannot read this list of actions: line 1: unexpected end of JSON"],
  ['{"raftariumActions":1,\n"actions":[],\n}', "line 2: JSON does not allow a trailing comma"],
  ["null", "expected a file that the page saved"],
  ['{"raftariumActions":2}', "expected version 1, or a newer Raftarium, got 2"],
  ['{"raftariumActions":1,"actions":[{"atUs":0,"action":{"kind":"explode"}}]}', "cannot read"],
])("readActionFile rejects %s and explains why", (text, reason) => {
  expect(() => readActionFile(text)).toThrow(reason);
});
