/** Tests when a node's value for a key is known, and which request a node's mark describes. */
import {
  appended,
  clusterOf,
  committed,
  entry,
  intentTo,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { appliedValueOf, nodeOutcomesOf } from "./outcomes.ts";

test("a node that has lost its data does not know that a key is missing", () => {
  const { nodes } = clusterOf([{}, { exclusion: "forgotten" }]);
  expect(nodes.map((node) => appliedValueOf(node, "k"))).toEqual([null, undefined]);
});

test("a leader's mark describes a read or a committed write, whichever ended later", () => {
  const started = { kind: "request-started", description: "", key: "k" } as const;
  const get: ObservationSpec[] = [
    [1, { ...started, requestId: "get", write: false }],
    [1, { kind: "request-finished", requestId: "get", outcome: "ok", detail: "", durationUs: 1 }],
  ];
  const put: ObservationSpec[] = [
    [1, appended({ ...entry(1), intent: intentTo("k", "plum") })],
    [1, committed(1)],
  ];
  const markAfter = (...specs: readonly ObservationSpec[]) => {
    const view = clusterOf([{ role: "leader", leaderId: 1 }], specs);
    const read = { request: view.requests.get("get")!, value: "plum" };
    return nodeOutcomesOf(view, "k", read)[0]?.mark?.wordings[0];
  };
  expect(markAfter(...put, ...get)).toBe("read plum");
  expect(markAfter(...get, ...put)).toContain("committed");
});
