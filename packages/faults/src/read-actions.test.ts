/** Tests the validation of action lists from external sources. */
import { expect, test } from "vitest";
import { NO_DISK_FAULT } from "./host-faults.ts";
import { CUT } from "./link.ts";
import { NODE_ACTIONS } from "./node-actions.ts";
import { readActions } from "./read-actions.ts";
import { DEFAULT_TIMING } from "./timing.ts";

const request = {
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  once: true,
  requestId: "a",
  timeoutMs: 5000,
} as const;

/** Sample fields for each action kind that is not in NODE_ACTIONS. */
const OTHER_ACTION_FIELDS = {
  "add-node": {},
  heal: {},
  link: { link: { source: 1, target: 2, ...CUT } },
  links: { links: [{ source: 1, target: 2, ...CUT }] },
  partition: { groups: [[1, 2], [3]] },
  disk: { nodeId: 1, disk: NO_DISK_FAULT },
  clock: { nodeId: 1, clock: { rate: 2 } },
  "set-voters": { nodeIds: [1, 2] },
  timing: { timing: DEFAULT_TIMING },
  load: { requestsPerSecond: 10 },
  request: { request },
  client: { client: { name: "w1", does: "watch", key: "fruit", nodeId: null } },
  "client-fault": { clientId: "pid-812", fault: "hold-responses" },
  "name-client": { clientId: "pid-812", name: "orders" },
  "cancel-request": { requestId: "page-1" },
  "revoke-lease": { leaseId: "694d" },
  compact: { revision: 0 },
  step: { step: { what: "drop", messageId: { source: 1, incarnation: 1, sequence: 4 } } },
};

test("readActions accepts every kind of action unchanged after a JSON round trip", () => {
  const all = [
    ...Object.keys(NODE_ACTIONS).map((kind) => ({ kind, nodeId: 1 })),
    ...Object.entries(OTHER_ACTION_FIELDS).map(([kind, rest]) => ({ kind, ...rest })),
  ];
  const actions = all.map((action, at) => ({ atUs: at * 1000, action }));
  expect(readActions(JSON.parse(JSON.stringify(actions)))).toEqual(actions);
});

test.each([
  [{}, "cannot read a list of actions: expected it to be array"],
  [
    [{ atUs: 1, action: { kind: "Crash", nodeId: 1 } }],
    /expected 0\.action\.kind to be one of crash, .*, step, got "Crash"/,
  ],
  [
    [{ atUs: 1, action: { kind: "request", request: { ...request, operation: "PUT" } } }],
    'expected 0.action.request.operation to be one of put, get, delete, got "PUT"',
  ],
  [[{ atUs: 1, action: { kind: "crash" } }], "expected 0.action.nodeId to be number, got nothing"],
  [[{ atUs: -1, action: { kind: "heal" } }], "expected 0.atUs to be at least 0, got -1"],
  [
    [
      { atUs: 5, action: { kind: "heal" } },
      { atUs: 4, action: { kind: "heal" } },
    ],
    "cannot read action 1: expected atUs of 5 or more, got 4",
  ],
])("readActions rejects the invalid list %j and reports where the error is", (input, message) => {
  expect(() => readActions(input)).toThrow(message);
});
