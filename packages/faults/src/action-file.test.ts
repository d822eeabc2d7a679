/** Tests writing and parsing of action files. */
import { expect, test } from "vitest";
import type { TimedAction } from "./action.ts";
import { actionFileText, readActionFile } from "./action-file.ts";
import { CUT } from "./link.ts";

test("an action file parses to the list of actions that was written", () => {
  const actions: readonly TimedAction[] = [
    { atUs: 0, action: { kind: "crash", nodeId: 1 } },
    { atUs: 5, action: { kind: "step", step: { what: "next" } } },
  ];
  expect(readActionFile(actionFileText(actions, 3))).toEqual({ actions, nodeCount: 3 });
  expect(readActionFile(actionFileText([]))).toEqual({ actions: [] });
});

test.each([
  ['"crash"', "crash", "line 5: expected JSON, got crash"],
  ['"crash"', '"crash', "line 5: expected a comma or }, got nodeId"],
  ['"crash"', '"cr\\ash"', 'line 5: expected JSON, got "cr'],
  ['"nodeId":2', '"nodeId":,', "line 5: JSON does not allow a trailing comma"],
  ['"nodeId":2', '"nodeId":two', "line 5: expected JSON, got two"],
  ['"nodeId":2', '"nodeId":02', "line 5: expected a comma or }, got 2"],
  ['"nodeId":2', "nodeId:2", "line 5: expected JSON, got nodeId:2"],
  ["2}},", "2}},,", "line 5: expected JSON, got ,"],
  ["2}},", "2}}", 'line 6: expected a comma or ], got {"atUs":9'],
])("replacing %s with %s in an action file is reported as: %s", (from, to, reason) => {
  const text = actionFileText([
    { atUs: 0, action: { kind: "heal" } },
    { atUs: 5, action: { kind: "crash", nodeId: 2 } },
    { atUs: 9, action: { kind: "heal" } },
  ]);
  expect(() => readActionFile(text.replace(from, to))).toThrow(reason);
  // A second error further down does not hide the first.
  expect(() => readActionFile(`${text.replace(from, to)}// the end of it`)).toThrow(reason);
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

function read(action: object): unknown {
  const text = JSON.stringify({ raftariumActions: 1, actions: [{ atUs: 0, action }] });
  return readActionFile(text).actions[0]!.action;
}

test("a handwritten request or link needs only the fields that matter", () => {
  const request = { operation: "put", key: "fruit", value: "pear" };
  expect(read({ kind: "request", request })).toMatchObject({
    request: { ...request, nodeId: null },
  });
  const link = { source: 1, target: 2, cut: true };
  expect(read({ kind: "link", link })).toMatchObject({ link: CUT });
  expect(read({ kind: "links", links: [link] })).toMatchObject({ links: [CUT] });
});

test("a default hides neither a misspelled field nor the missing value of a put", () => {
  const link = { source: 1, target: 2, delay: 50 };
  expect(() => read({ kind: "link", link })).toThrow(/delayMs.*got delay$/);
  expect(read({ kind: "link", link: { ...link, ...CUT } })).toMatchObject({ link: CUT });
  const request = { operation: "put", key: "fruit" };
  expect(() => read({ kind: "request", request })).toThrow("request.value to be string");
});
