/** Tests which clusters the load generator is offered for. */
import type { ClusterView } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { canGenerateLoad, describeLoad } from "./load.ts";

test("load is offered unless attached nodes run a custom state machine", () => {
  const custom = { stateMachine: { name: "seats", usesJson: true } };
  const attach = (node: object): ClusterView =>
    clusterOf([node], [[1, { kind: "attached", clockErrorUs: 1 }]]);
  expect([clusterOf([custom]), attach({}), attach(custom)].map(canGenerateLoad)).toEqual([
    true,
    true,
    false,
  ]);
  expect(describeLoad(attach(custom))).toContain("Send commands from your program");
});
