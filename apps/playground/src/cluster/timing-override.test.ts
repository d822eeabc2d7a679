/** Tests which timing attached nodes receive. */
import { type ClusterView, type RaftTiming } from "@raftarium/observer";
import { clusterOf, type ObservationSpec } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { createTimingOverride } from "./timing-override.ts";

const SLOW = { heartbeatMs: 200, electionTimeoutMinMs: 4000, electionTimeoutMaxMs: 5000 };
const FAST = { heartbeatMs: 100, electionTimeoutMinMs: 900, electionTimeoutMaxMs: 1000 };

const configured = (nodeId: number, configuredTiming: RaftTiming): ObservationSpec => [
  nodeId,
  { kind: "attached", clockErrorUs: 1, configuredTiming },
];
const MIXED = clusterOf([{}, {}], [configured(1, SLOW), configured(2, FAST)]);
const send = (requested: RaftTiming, view: ClusterView) =>
  view.nodes.map(createTimingOverride(requested, view));

test("each node keeps its own value of a setting that is unchanged", () => {
  expect(send(SLOW, MIXED)).toEqual([null, null]);
  for (const change of [{ preVote: false }, { heartbeatMs: 20 }]) {
    const expected = [SLOW, FAST].map((own) => ({ ...own, ...change }));
    expect(send({ ...SLOW, ...change }, MIXED)).toEqual(expected);
  }
});

test("a change that does not fit one node's configuration is refused", () => {
  expect(() => send({ ...SLOW, heartbeatMs: 1000 }, MIXED)).toThrow("above heartbeat_ms");
});

test("a node keeps its configuration until it has reported its timeouts", () => {
  expect(send(FAST, clusterOf([{}, {}], [configured(1, SLOW)]))).toEqual([FAST, null]);
});
