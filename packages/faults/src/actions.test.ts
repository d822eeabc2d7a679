/** Tests the validation and the descriptions of actions. */
import { link } from "@raftarium/observer/testing";
import { describe, expect, test } from "vitest";
import type { ClientRequest, ClusterAction } from "./action.ts";
import { formatAction, validateAction } from "./actions.ts";
import { FaultError } from "./fault-error.ts";
import { CUT } from "./link.ts";
import { DEFAULT_TIMING } from "./timing.ts";
import { NO_DISK_FAULT } from "./host-faults.ts";

const NODES = [1, 2];
const PUT: ClientRequest = {
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  once: true,
  requestId: "page.1-a",
  timeoutMs: 5000,
};

describe("invalid actions", () => {
  const invalidActions: readonly (readonly [ClusterAction, string])[] = [
    [
      { kind: "link", link: link(1, 7, CUT) },
      "cannot set the link from 1 to 7: expected a node out of 1, 2, got 7",
    ],
    [
      { kind: "link", link: link(1, 1, CUT) },
      "cannot set the link from 1 to 1: expected two different nodes, got 1 twice",
    ],
    [
      { kind: "link", link: link(1, 2, { dropRate: 1.5 }) },
      "cannot set the link from 1 to 2: expected drop_rate to be a number from 0 to 1, got 1.5",
    ],
    [
      { kind: "link", link: link(1, 2, { duplicateRate: Number.NaN }) },
      "cannot set the link from 1 to 2: " +
        "expected duplicate_rate to be a number from 0 to 1, got NaN",
    ],
    [
      { kind: "link", link: link(1, 2, { delayMs: -1 }) },
      "cannot set the link from 1 to 2: expected delay_ms to be a number of 0 or more, got -1",
    ],
    [
      { kind: "link", link: link(1, 2, { jitterMs: Number.POSITIVE_INFINITY }) },
      "cannot set the link from 1 to 2: " +
        "expected jitter_ms to be a number of 0 or more, got Infinity",
    ],
    [
      { kind: "link", link: link(1, 2, { messageKinds: ["gossip" as never] }) },
      "cannot set the link from 1 to 2: expected message_kinds out of append, heartbeat, vote, " +
        "pre-vote, snapshot, transfer, read-index, got gossip",
    ],
    [
      { kind: "partition", groups: [[1], [2, 1]] },
      "cannot partition: expected each node in one group, got node 1 in two places",
    ],
    [{ kind: "partition", groups: [[3]] }, "cannot partition: expected a node out of 1, 2, got 3"],
    [{ kind: "crash", nodeId: 3 }, "cannot crash node 3: expected a node out of 1, 2, got 3"],
    [
      { kind: "disk", nodeId: 1, disk: { delayMs: -2, fail: false, full: false } },
      "cannot set the disk of node 1: expected delay_ms to be a number of 0 or more, got -2",
    ],
    [
      { kind: "clock", nodeId: 2, clock: { rate: 0 } },
      "cannot set the clock of node 2: expected rate to be from 0.01 to 100, got 0",
    ],
    [{ kind: "campaign", nodeId: 7 }, "cannot time out node 7: expected a node out of 1, 2, got 7"],
    [
      { kind: "set-voters", nodeIds: [] },
      "cannot change who votes: expected at least one voter, got none",
    ],
    [
      { kind: "timing", timing: { ...DEFAULT_TIMING, heartbeatMs: 300 } },
      "cannot set Raft's times: expected election_timeout_min_ms above heartbeat_ms (300), got 300",
    ],
    [
      { kind: "timing", timing: { ...DEFAULT_TIMING, electionTimeoutMaxMs: 200 } },
      "cannot set Raft's times: expected election_timeout_max_ms of election_timeout_min_ms (300) or more, got 200",
    ],
    [
      { kind: "load", requestsPerSecond: -1 },
      "cannot set the load: expected from 0 to 100000 requests a second, got -1",
    ],
    [{ kind: "request", request: { ...PUT, key: "" } }, "cannot put: expected a key, got none"],
    [
      { kind: "request", request: { ...PUT, requestId: "a b" } },
      "cannot put fruit: expected requestId of 1 to 100 letters, digits, dots and dashes, got a b",
    ],
    [
      { kind: "step", step: { what: "fire-timer", nodeId: 0 } },
      "cannot fire the timer of node 0: expected a node out of 1, 2, got 0",
    ],
  ];
  test.each(invalidActions)("validateAction rejects %j and explains why", (action, message) => {
    expect(() => validateAction(action, NODES)).toThrow(new FaultError(message));
  });
});

test("validateAction accepts valid actions", () => {
  const actions: readonly ClusterAction[] = [
    { kind: "crash", nodeId: 1 },
    { kind: "resume", nodeId: 1 },
    { kind: "add-node" },
    { kind: "heal" },
    { kind: "partition", groups: [[1], [2]] },
    { kind: "link", link: link(1, 2, { dropRate: 1, delayMs: 1e9 }) },
    { kind: "clock", nodeId: 2, clock: { rate: 1.2 } },
    { kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, fail: true } },
    { kind: "set-voters", nodeIds: [1, 2] },
    { kind: "timing", timing: DEFAULT_TIMING },
    { kind: "load", requestsPerSecond: 2000 },
    { kind: "request", request: PUT },
    { kind: "step", step: { what: "hold", messageId: { source: 1, incarnation: 1, sequence: 9 } } },
  ];
  for (const action of actions) expect(() => validateAction(action, NODES)).not.toThrow();
});

test.each<readonly [ClusterAction, string]>([
  [{ kind: "crash", nodeId: 1 }, "crash node 1"],
  [{ kind: "campaign", nodeId: 3 }, "time out node 3"],
  [{ kind: "link", link: link(1, 2, CUT) }, "cut the link from 1 to 2"],
  [{ kind: "link", link: link(1, 2, { delayMs: 9 }) }, "disturb the link from 1 to 2"],
  [{ kind: "link", link: link(1, 2, {}) }, "heal the link from 1 to 2"],
  [
    {
      kind: "partition",
      groups: [
        [1, 2],
        [3, 4, 5],
      ],
    },
    "part 1, 2 | 3, 4, 5",
  ],
  [{ kind: "partition", groups: [[4], [1, 2, 3, 5]] }, "cut off node 4"],
  [{ kind: "disk", nodeId: 2, disk: { ...NO_DISK_FAULT, full: true } }, "fill the disk of node 2"],
  [{ kind: "clock", nodeId: 2, clock: { rate: 0.5 } }, "slow down the clock of node 2"],
  [
    {
      kind: "step",
      step: { what: "drop", messageId: { source: 4, incarnation: 1, sequence: 2 } },
    },
    "drop a message of node 4",
  ],
])("the action %j is described as: %s", (action, description) => {
  expect(formatAction(action)).toBe(description);
});
